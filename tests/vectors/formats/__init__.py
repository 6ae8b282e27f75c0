"""Vectors for encodings and file formats."""
