"""Transfers and replicates attached files."""
