"""What the name of a column, and a sample of its values, say about its field. `propose_map.py` builds on this."""
