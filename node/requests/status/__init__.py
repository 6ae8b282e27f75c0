"""The answer to `status`, and the sentences that explain it."""
