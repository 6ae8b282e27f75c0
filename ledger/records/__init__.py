"""Computes the current state of records from their steps, including which units still have to answer.

This package may import `ledger.entries` and `ledger.authority.evaluate`. Start with `document.py`, the CRDT that merges
the steps; `merge.py` joins concurrent changes to one list or map. `workflow.py` derives the progress of requests and
alerts, `amendments.py` which responses are outdated, and `exhibits.py` who holds an exhibit. `view.py` converts entries
and documents to plain maps for display and JSON.
"""
