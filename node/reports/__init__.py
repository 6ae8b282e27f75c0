"""Renders reports, proofs and audits as self-contained HTML. Nothing here prints. Start with `html.py`."""
