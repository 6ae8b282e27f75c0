"""The stages of an import. `import_file.py` and `import_rows.py` put them together.

1. `map_choice.py` finds the column map, and `complete_map.py` asks about what it leaves open.
2. `plan.py` decides what becomes of each row, with the help of `earlier_rows.py` and `changed_rows.py`.
3. `preview.py` describes that plan, and `preview_text.py` puts the description into sentences.
4. `signing.py` carries out exactly that plan.
"""
