"""Reports, proofs and audits as self-contained HTML pages, to print or to open in a browser.

Begin with `page.py`, which they share.
"""
