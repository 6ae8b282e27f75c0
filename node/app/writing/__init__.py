"""The one path on which every record and every step is written, from the terminal, the page and imports.

    typed words -> values -> record before and after -> readers and mark -> the type's rules -> shown -> signed
                   read.py   change.py                  protection.py       rules/              path.py  signing.py

An action says what it wants by reading its words into changes, and passes them to `path.write_changes`. It cannot leave
out a stage, and nothing else signs a record or a step. Start with `path.py`.
"""
