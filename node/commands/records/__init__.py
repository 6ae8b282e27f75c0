"""Reading and writing records. Begin with `find.py` and `add.py`; `write.py` is what all writing commands share."""
