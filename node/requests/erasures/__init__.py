"""Answers about erased and void entries."""
