"""Where a ledger is stored. `contract.py` is the interface, and `lmdb_store.py` implements it."""

from ledger.storage.contract import KEY_BYTES_MAX, TABLES, Reader, Storage, Writer, check_keys

__all__ = ["KEY_BYTES_MAX", "TABLES", "Reader", "Storage", "Writer", "check_keys"]
