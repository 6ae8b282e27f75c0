"""Who can read what is sealed, by what keys, and what must be written so that all who should can (SPEC.md 13).

Pure functions over what is held and what counts; nobody is ever asked for a key. Begin with `encryption.py`: it seals
and reads an entry in a few lines. Below it, `key_repair.py` finds out who lacks which key, `usable_keys.py` which keys
are good, `ring.py` what one key opens, `scope.py` and `people.py` who reads, `departures.py` by what others read no
longer, and `catalogue.py` what entries say of all this. `teams.py` says of which agencies a joint team is made.
"""
