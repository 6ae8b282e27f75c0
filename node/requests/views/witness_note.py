"""A checkpoint of this node as a note that witnesses can follow: its log is a tree that only grows (SPEC.md 15.1)."""

from collections.abc import Mapping

from keys.errors import UsageError
from keys.signing import SigningKey
from ledger.entries.ledger import Ledger
from protocol.checkpoint import parse_checkpoint, sign_followed, witness_request
from protocol.codec import Value
from protocol.merkle import consistency_proof, tree_root


def followed_note(signer: SigningKey, ledger: Ledger, request: Mapping[str, Value]) -> Value:
    """The note of the checkpoint `id` as text, signed now; None where it is not this node's.

    request "old": the log size that a witness last saw; if given, the result is the request to that witness.
    Cost: O(own log), 1 us an entry.
    """
    known, old = request.get("id"), request.get("old")
    entry = ledger.entry(bytes.fromhex(known)) if isinstance(known, str) else None
    if entry is None or entry.key != signer.public or entry.plain is None or ledger.status(entry) != "ok":
        return None
    leaves = [leaf for _, leaf in ledger.ids_at(entry.key, range(entry.seq + 1))]
    said = parse_checkpoint(entry.plain)
    note = sign_followed(signer, ledger.network_id, said, len(leaves), tree_root(leaves))
    if not isinstance(old, int):
        return note.decode()
    if not 0 <= old <= len(leaves):
        raise UsageError("this log has {size} entries up to that checkpoint, not {old}", size=len(leaves), old=old)
    return witness_request(old, consistency_proof(leaves, old) if old else [], note).decode()
