"""The matches of a search: `finder.py` finds them, `order.py` sorts them, and `tally.py` counts them."""
