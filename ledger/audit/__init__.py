"""The auditor, which shares no code with admission. `run.py` lists its checks in order."""

from ledger.audit.run import AS_USUAL, audit_bundle, audit_source, audit_storage

__all__ = ["AS_USUAL", "audit_bundle", "audit_source", "audit_storage"]
