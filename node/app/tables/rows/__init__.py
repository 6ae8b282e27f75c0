"""The parts from which `table_rows.py` turns the cells of a row into the fields of a record."""
