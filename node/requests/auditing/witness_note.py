"""Signs a checkpoint of this node as a note for witnesses, who check that its log only grows (SPEC.md 15.1)."""

from keys.errors import UsageError
from keys.signing import SigningKey
from ledger.entries.ledger import Ledger
from node.api.calls.checkpoints import NoteRequest
from protocol.checkpoint import parse_checkpoint, sign_followed, witness_request
from protocol.merkle import consistency_proof, tree_root


def sign_witness_note(signer: SigningKey, ledger: Ledger, request: NoteRequest) -> str | None:
    """Return the note of a checkpoint, signed now; None if it is not one of `signer`.

    If the request gives the log size that a witness last saw, return the whole request to that witness instead.
    Cost: O(own log), 1 us an entry.
    """
    entry = ledger.entry(bytes.fromhex(request.id)) if request.id is not None else None
    if entry is None or entry.key != signer.public or entry.plain is None or ledger.status(entry) != "ok":
        return None
    leaves = [leaf for _, leaf in ledger.ids_at(entry.key, range(entry.seq + 1))]
    note = sign_followed(signer, ledger.network_id, parse_checkpoint(entry.plain), len(leaves), tree_root(leaves))
    old_size = request.old
    if old_size is None:
        return note.decode()
    if not 0 <= old_size <= len(leaves):
        raise UsageError("this log has {size} entries up to that checkpoint, not {old}", size=len(leaves), old=old_size)
    return witness_request(old_size, consistency_proof(leaves, old_size) if old_size else [], note).decode()
