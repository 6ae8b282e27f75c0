"""Carries a ledger's entries out of a node and into it as files, and logs what leaves in them."""
