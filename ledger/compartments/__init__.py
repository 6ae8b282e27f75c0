"""Compartments: who can read sealed entries, with which keys, and how readers get those keys (SPEC.md 13).

Pure functions of the entries held; no node ever asks another for a key. Begin with `encryption.py`, which seals and
reads an entry. Below it, `key_repair.py` finds who lacks which key, `usable_keys.py` which keys are safe to write
under, `ring.py` which secrets one key opens, `scope.py` and `people.py` who the readers are, and `departures.py` who
has left. `catalogue.py` collects the entries about all this. `teams.py` has the agencies of joint teams.

Built on these: `audiences.py` hands a record on, `lists.py` changes named lists, `holders.py` says who was given which
key, and `shared_node.py` what a joint team's node may show.
"""
