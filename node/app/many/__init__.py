"""Makes one change to many records: `selection.py` finds them, `actions.py` has the changes, and `plan.py` signs."""
