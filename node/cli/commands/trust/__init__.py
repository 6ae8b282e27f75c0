"""Commands that unlock, revoke and replace keys, and those of the council."""
