"""Exhibits, what laboratories find in them, and equipment."""
