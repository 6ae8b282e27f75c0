"""Vectors for audits and proofs."""
