"""Finds and describes the operations that overlap in place and time."""
