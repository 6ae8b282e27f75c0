"""Writes the proof of a record. Start with `prove.py`."""
