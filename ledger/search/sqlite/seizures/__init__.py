"""The tables for statistics of seizures. Start with `rows.py`, which keeps them; `selection.py` reads them."""
