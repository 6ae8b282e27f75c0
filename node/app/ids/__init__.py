"""Turns what an officer types for a record into its id."""
