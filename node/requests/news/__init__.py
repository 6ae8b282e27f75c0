"""Answers about what has arrived, and what is due."""
