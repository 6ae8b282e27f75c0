"""Lays out records, news and forms for the terminal."""
