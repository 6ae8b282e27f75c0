"""Answers about questions and procedures, and about what waits for a unit."""
