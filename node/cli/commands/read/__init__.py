"""Commands that search and show records."""
