"""Writes a ledger, or the ends of its logs, as a bundle."""

from collections.abc import Callable, Mapping

from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from protocol.bundle import BundleWriter
from protocol.frame import encode_frame
from protocol.message import Frame


def write_bundle(
    ledger: Ledger, put: Callable[[bytes], object], logs: Mapping[PublicKey, int], *, whole: bool = False
) -> int:
    """Pass a bundle to `put`, piece by piece, and return the number of its entries.

    `logs` has the first seq to write for each log. The logs of keys that certify come first, and fork proofs last. For
    `whole`, see `Ledger.run`. Memory: one frame.
    """
    writer = BundleWriter(put, ledger.network_id)

    def certifiers_first(key: PublicKey) -> tuple[int, PublicKey]:
        standing = ledger.authority.of(key)
        return {"agency": 0, "admin": 1}.get(standing.rank, 2) if standing else 3, key

    count = frame_number = 0
    for key in sorted(logs, key=certifiers_first):
        first = logs[key]
        while run := ledger.run(key, first, ledger.heads.get(key).size, whole=whole):
            writer.add(Frame(frame_number, encode_frame([run], compress=False)))
            count += len(run.rows)
            frame_number += 1
            first = run.end
    for key, _seq, proof in ledger.forks():
        if key in logs:
            writer.add(proof)
    writer.close()
    return count
