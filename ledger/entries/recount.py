"""Measures all logs again if another version measured them last: it may have read the acts differently.

A log's size in the store is the part that counts. It is measured again when acts arrive, but an upgrade brings no act.
So the store records which program measured it, and up to which arrival. A temporary downgrade shows too: the older
program leaves that record alone while the arrivals advance.
"""

from ledger.entries.ingest import Admission
from ledger.entries.ledger import load
from ledger.storage import Storage
from ledger.storage.layout import MEASURED, encode_measured


def remeasure_logs(storage: Storage) -> int:
    """Measure all logs again, unless this program measured them last. Return how many logs changed.

    Cost: nothing if it did; else O(acts), and about 0.1 ms a log.
    """
    with storage.read() as view:
        if view.get("meta", MEASURED) == encode_measured(view.get("meta", b"arrival") or b""):
            return 0
    ledger = load(storage)
    with storage.write() as txn:
        admission = Admission(ledger.charter, ledger.authority, ledger.all_acts, txn)
        changed_count = admission.measure_all()
        admission.finish()
    return changed_count
