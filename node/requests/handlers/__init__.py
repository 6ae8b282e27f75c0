"""The functions that answer requests, grouped by subject."""
