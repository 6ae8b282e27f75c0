"""Answers about keys, agencies, units and teams."""
