"""Removes erased texts from the bundle of a vector."""

from ledger.entries.eraser import without_body
from protocol.frame import Run, encode_frame
from protocol.message import Frame
from tests.conformance.bundles import Case, entries_in
from tests.vectors.make_vectors import bundle_bytes


def without_texts(case: Case) -> bytes:
    """The case's bundle without the bodies of records and steps."""
    runs = [
        Run(entry.key, entry.seq, entry.prev, (without_body(row) if entry.kind in ("record", "step") else row,))
        for entry, row in entries_in(bytes.fromhex(case["hex"]))
    ]
    return bundle_bytes(Frame(0, encode_frame(runs, compress=False)))
