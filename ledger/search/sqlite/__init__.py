"""The search index in SQLite. `projection.py` writes it and `sqlite_index.py` reads it."""
