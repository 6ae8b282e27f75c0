"""Tables in and out. Begin with `import_.py` and `export.py`."""
