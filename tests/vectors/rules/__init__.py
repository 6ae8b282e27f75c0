"""Vectors for the rules that decide which entries count and what they mean."""
