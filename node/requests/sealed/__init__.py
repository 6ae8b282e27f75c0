"""Decrypts sealed entries into an index of their own, and merges its results into answers."""
