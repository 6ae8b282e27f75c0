"""Commands that write and correct records."""
