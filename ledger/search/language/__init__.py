"""Reads names, places, dates, phones and plates, however they are spelled."""
