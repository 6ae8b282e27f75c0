"""Builds the rows of answers from the ledger and the search index."""
