"""Records: their current state after all steps, and who must still answer.

May import `ledger.entries` and `ledger.authority`. Begin with `document.py`, the CRDT; `workflow.py` reads requests,
alerts and exhibits off documents, `view.py` makes plain maps of entries for people and programs.
"""
