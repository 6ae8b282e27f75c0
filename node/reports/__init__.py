"""Reports, proofs and audits as self-contained HTML documents. Start with `html.py`, which they share."""
