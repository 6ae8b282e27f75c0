"""Compartments: who can read sealed entries, with which keys, and how readers get those keys (SPEC.md 13).

Everything here is a pure function of the stored entries; no node ever asks another for a key. Start with
`encryption.py`, which seals and reads an entry. It builds on these modules:

- `key_repair.py` finds who lacks which key, and drafts the entries that supply it.
- `usable_keys.py` decides which keys are safe to write under.
- `ring.py` finds the secrets that one key can decrypt.
- `scope.py` and `people.py` say who the readers are, and `departures.py` who has left.
- `catalogue.py` collects the entries about all this. Many functions take that catalogue as the parameter `held`.
- `teams.py` says which agencies make up a joint team.

On top of these, `audiences.py` shares a record with more readers, `lists.py` changes named lists, `holders.py` says who
was given which key, and `shared_node.py` decides what a joint team's node may show.
"""
