"""What counts, measured anew where another program did it last: it may have read the acts otherwise, or not known all.

A log's size in the store says how much of it counts. It is measured again whenever acts come, but an upgrade brings no
entry. So the store says by which program it was measured, and up to which arrival: an older one, to which somebody went
back for a while, leaves that line as it is, and the arrivals have moved on.
"""

from ledger.entries.ingest import Admission
from ledger.entries.ledger import load
from ledger.storage import Storage
from ledger.storage.layout import MEASURED, measured


def measure_anew(storage: Storage) -> int:
    """Measure all logs where this program has not done it; how many have another size now.

    Cost: nothing where it has; else O(acts), and about 0.1 ms a log.
    """
    with storage.read() as view:
        if view.get("meta", MEASURED) == measured(view.get("meta", b"arrival") or b""):
            return 0
    before = load(storage)
    with storage.write() as txn:
        admission = Admission(before.charter, before.authority, before.all_acts, txn)
        changed = admission.measure_all()
        admission.finish()
    return changed
