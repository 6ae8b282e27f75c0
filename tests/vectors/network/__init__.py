"""Vectors for what nodes send to each other."""
