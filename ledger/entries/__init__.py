"""The ledger itself: stores entries, admits new ones, and works out which of them count.

Start with `ledger.py` (reading), then `ingest.py` (admission, the only way in, and the order of its checks).
`what_counts.py` computes how much of each log has effect, and `checkpoint_store.py` reads what nodes attest.
"""
