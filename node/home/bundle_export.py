"""Writes a ledger, or the ends of its logs, as a bundle."""

from collections.abc import Callable, Mapping
from dataclasses import replace

from keys.signing import PublicKey
from ledger.entries.eraser import without_body
from ledger.entries.ledger import Ledger
from protocol.bundle import BundleWriter
from protocol.frame import encode_frame
from protocol.message import Frame
from protocol.peeking import needs_body


def write_bundle(
    ledger: Ledger,
    put: Callable[[bytes], object],
    logs: Mapping[PublicKey, int],
    *,
    ends: Mapping[PublicKey, int] | None = None,
    withholds: bool = False,
    compresses: bool = False,
) -> int:
    """Pass a bundle to `put`, piece by piece, and return the number of its entries.

    `logs` has the first seq to write for each log. `ends` has the seq before which a log stops, if it is cut. The logs
    of keys that certify come first, and fork proofs last. With `withholds`, every body that may be left out is left
    out. Memory: one frame.
    """
    writer = BundleWriter(put, ledger.network_id)

    def certifiers_first(key: PublicKey) -> tuple[int, PublicKey]:
        standing = ledger.authority.of(key)
        return {"agency": 0, "admin": 1}.get(standing.rank, 2) if standing else 3, key

    count = frame_number = 0
    for key in sorted(logs, key=certifiers_first):
        first, end = logs[key], (ends or {}).get(key, ledger.heads.get(key).size)
        while run := ledger.run(key, first, end):
            if withholds:
                run = replace(run, rows=tuple(row if needs_body(row) else without_body(row) for row in run.rows))
            writer.add(Frame(frame_number, encode_frame([run], compress=compresses)))
            count += len(run.rows)
            frame_number += 1
            first = run.end
    for key, _seq, proof in ledger.forks():
        if key in logs:
            writer.add(proof)
    writer.close()
    return count
