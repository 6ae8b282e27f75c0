"""Answers about single entries and records."""
