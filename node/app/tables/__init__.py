"""Imports records from tables, and exports them to tables. Start with `import_file.py` or `export_table.py`."""
