"""The stages of an import. `import_file.py` and `import_rows.py` put them together.

1. `map_choice.py` finds the column map, and `complete_map.py` asks about what it leaves open.
2. `read_rows.py` checks each row, `registers.py` finds their register, and `pairing.py` their records.
3. `plan.py` decides what becomes of each row, and `decisions.py` asks about those that have changed or are gone.
4. `preview.py` describes that plan, and `preview_text.py` puts the description into sentences.
5. `signing.py` carries out exactly that plan.
"""
