"""What is kept, and what does it mean? A floor of nine rooms; each says in its `__init__` where to begin.

    storage      the disk: tables, blocks, LMDB            authority    who may write, and up to which entry
    entries      the ledger, and the one door into it      records      records, merged from their entries
    search       what an officer finds                     proof        proof of one record, checked without a node
    compartments  who can read what is sealed              hits         who else is after a target
    audit        recomputes all from the bytes, and imports `storage` alone: it shares no code with admission

Imports `protocol` and `keys`. Begin with `entries/ledger.py` (reading) and `entries/ingest.py` (admission). Only
`storage/lmdb_store.py` touches LMDB, and only `search` touches SQLite; the rest is pure.
"""

import keys.moved  # noqa: F401  # finds modules under their released names
