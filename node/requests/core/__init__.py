"""What the answers of all subjects are built from. Start with `sources.py`."""
