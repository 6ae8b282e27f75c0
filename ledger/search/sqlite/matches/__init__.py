"""The matches of a search: `finder.py` finds them, and `tally.py` sorts and counts them."""
