"""Answers about exhibits."""
