"""Answers the requests "changes" and "wanted", by which other systems follow the ledger.

Start with `reader.py`, which joins the changes of the plain and the sealed records. `ledger/search/changes.py` finds
them, and the request "states" gives their rows.
"""
