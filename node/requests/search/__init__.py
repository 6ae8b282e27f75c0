"""Answers that search, select and count records."""
