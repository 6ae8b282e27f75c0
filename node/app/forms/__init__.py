"""Turns what people type into the fields of a record."""
