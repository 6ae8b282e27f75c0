"""Decides who may read a record, and encrypts it for them."""
