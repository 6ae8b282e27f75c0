"""Imports records from tables, and exports them to tables."""
