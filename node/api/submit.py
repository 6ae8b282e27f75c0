"""Signs entries on this machine, and reports the result of submitting them. Used by the client and the daemon.

The order is what makes a signature safe: prepare (where does the log stand?), build and sign the rows, make
the high-water mark durable, and only then let the rows out. After a crash between the last two steps the mark
still holds the rows, and they are submitted again before anything else is signed.
"""

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, cast

from keys.entropy import Entropy
from keys.errors import AdmissionError, FormatError, LocalError, MarkError, StorageError
from keys.mark import Mark
from keys.signing import PublicKey, SigningKey, verify
from keys.translatable import told
from protocol.body import SALT_BYTES, with_acts, with_salt
from protocol.codec import Value, decode, pack
from protocol.entry import EntryId, NetworkId, Place, open_row, signed_bytes
from protocol.frame import Draft, Run, sign_run
from protocol.limits import (
    BODY_BYTES_MAX,
    FRAME_BYTES_MAX,
    FRAME_BYTES_TARGET,
    FRAME_ENTRIES_MAX,
    REFS_MAX,
    ROOT_ENTRIES_MAX,
)

if TYPE_CHECKING:  # the client signs, and admits nothing
    from ledger.entries.ingest import Outcome
    from ledger.entries.ledger import CommitResult, Ledger

_HEADER_BYTES = 400  # of an entry beside its body and refs, generously
_REF_BYTES = 34
BATCH_MAX = 500  # entries signed and submitted together
_REQUEST_BYTES_MAX = 2 * FRAME_BYTES_MAX


def naming(drafts: Sequence[Draft], acts: Sequence[EntryId]) -> list[Draft]:
    """The drafts, the first of which also names `acts` in its refs, as many as fit: what its writer knew."""
    (kind, body, refs), *rest = drafts
    named = [act for act in acts if act not in refs][: REFS_MAX - len(refs)]
    if kind == "step" and named:
        body = with_acts(body, named)
    return [(kind, body, (*refs, *named)), *rest]


def salted(drafts: Sequence[Draft], entropy: Entropy) -> list[Draft]:
    """Add random salt to records and steps, so that the hash of an erased text reveals nothing.

    A body with no room for salt stays as it is: it is too large to guess.
    """
    return [
        (kind, with_salt(body, entropy(SALT_BYTES)), refs)
        if kind in ("record", "step") and len(body) <= BODY_BYTES_MAX - 2 * SALT_BYTES
        else (kind, body, refs)
        for kind, body, refs in drafts
    ]


def batch_size(drafts: Sequence[Draft]) -> int:
    """How many of `drafts` go into one batch: one at least, then as many as fit in FRAME_BYTES_TARGET.

    A batch that the control socket or the mark could not hold would be signed and then never be handed in.
    """
    size_bytes = 0
    for count, (_, body, refs) in enumerate(drafts):
        size_bytes += len(body) + _HEADER_BYTES + _REF_BYTES * len(refs)
        if count and size_bytes > FRAME_BYTES_TARGET:
            return count
    return len(drafts)


def sign_batch(
    signer: SigningKey,
    network_id: NetworkId,
    mark: Mark,
    place: Place,
    drafts: Sequence[Draft],
    time_ms: int,
    spaces: Sequence[bytes | None] = (),
) -> tuple[Run, list[EntryId]]:
    """Sign `drafts` as the next entries at `place`; the mark is durable when this returns.

    time_ms: of all of them; not before the log's last entry. spaces: as for `sign_run`. Returns the run to submit and
    its entries' ids.
    Raises FormatError on a draft that is too large, and LocalError on too many.
    """
    if not 0 < len(drafts) <= FRAME_ENTRIES_MAX:
        raise LocalError("a batch is of 1 to {frame_entries_max} entries", frame_entries_max=FRAME_ENTRIES_MAX)
    run, ids = sign_run(signer, network_id, place, drafts, time_ms, spaces)
    remember(mark, run, ids)
    return run, ids


def remember(mark: Mark, run: Run, ids: Sequence[EntryId]) -> None:
    """Let the mark hold a run that was signed just now; durable when this returns, and only then may it be let out."""
    mark.advance(run.end - 1, ids[-1], (bytes(pack(run_request(run))),), first_seq=run.seq)


def run_request(run: Run) -> dict[str, Value]:
    """The request that submits a run, its keys in canonical order."""
    return {"key": run.key, "op": "submit", "prev": run.prev, "rows": list(run.rows), "seq": run.seq}


def read_run(request: Mapping[str, Value]) -> Run:
    """The run in a submit request. Raises FormatError on a wrong shape; its content is for admission to check."""
    match request:
        case {"key": bytes() as key, "seq": int() as seq, "prev": None | bytes() as prev, "rows": [*rows]} if rows:
            if len(key) != 32 or seq < 0 or not all(isinstance(row, bytes) for row in rows):
                raise FormatError("a submitted run has a 32-byte key, a seq, and rows of bytes")
            return Run(PublicKey(key), seq, cast("EntryId | None", prev), tuple(cast("list[bytes]", rows)))
        case _:
            raise FormatError('a submitted run is {"key", "seq", "prev", "rows"}')


def pending_runs(mark: Mark) -> list[Run]:
    """The runs that were signed last and may not have been admitted."""
    found = []
    for blob in mark.pending:
        value = decode(blob, size_max=_REQUEST_BYTES_MAX)
        if isinstance(value, dict):
            found.append(read_run(value))
    return found


def refuse_other_network(mark: Mark, network_id: NetworkId, size: int = 0) -> None:
    """Raise where the key signed last for another network. The mark names none, but a signature does."""
    for run in pending_runs(mark)[:1]:
        entry = open_row(run.rows[0], run.place)
        if not verify(entry.key, signed_bytes(network_id, entry.header), entry.signature):
            why = told(
                "key {public} has signed in another network, such as an exercise or an earlier founding. Nothing was "
                "signed. A key serves one network: check --home and --key, or make a key for this network",
                public=mark.public.hex()[:12],
            )
            raise other_network_error(mark, size, why)


def log_is_full(key: PublicKey) -> AdmissionError:
    """The refusal of an entry beyond the limit of a council key's log (SPEC.md 4.4.4)."""
    return AdmissionError(
        "revoked",
        "key {key} was proposed as a root key, so its log ends at {most} entries; make a new key (hamkor rekey), have "
        "it certified, and write the rest with that",
        key=key.hex()[:12],
        most=ROOT_ENTRIES_MAX,
    )


def other_network_error(mark: Mark, size: int, why: str) -> AdmissionError | MarkError:
    """The refusal, with the released exit status: the node's if the mark's rows would continue a log of `size`."""
    return AdmissionError("signature", why) if mark.pending and mark.first_seq == size else MarkError(why)


def submit_answer(outcome: "Outcome") -> dict[str, Value]:
    """The answer to a writer: how many entries are durable. Raises the reason if they were refused."""
    if outcome.refused is not None:
        raise outcome.refused
    for aside in outcome.set_aside:
        if aside.reason == "uncertified":
            raise AdmissionError(
                "uncertified",
                "key {key} has no certificate chain to the charter; have its card certified by its agency "
                "(hamkor certify) and the certificate synced here",
                key=aside.key.hex()[:12],
            )
        if aside.reason == "forked":
            raise AdmissionError("forked", "log {key} is forked; nothing can be added to it", key=aside.key.hex()[:12])
        if aside.reason == "void" and aside.seq == ROOT_ENTRIES_MAX:
            raise log_is_full(aside.key)
        if aside.reason == "void":
            raise AdmissionError(
                "revoked", "key {key} was revoked meanwhile; nothing was written", key=aside.key.hex()[:12]
            )
        if aside.reason == "room":
            raise StorageError(
                "the disk is nearly full, and log {key} takes more of it than is left, which is kept for others; "
                "nothing was written; free some space, or raise store_mib_max in hamkor.toml",
                key=aside.key.hex()[:12],
            )
    if outcome.set_aside or outcome.forks or outcome.diverged:
        raise AdmissionError("moved", "the log has moved on since the entry was prepared; prepare it again")
    return {"admitted": sum(stretch.count for stretch in outcome.new), "duplicates": outcome.duplicates}


def commit_bundle(ledger: "Ledger", path: str) -> "CommitResult":
    """Admit the bundle in a file wholly or not at all; the caller applies the result. See `Import.commit`."""
    from node.home.bundle_import import Import  # not above: the client signs, and reads no bundles

    return Import(path).commit(ledger)


def import_answer(outcome: "Outcome") -> dict[str, Value]:
    """The counts of a bundle's import."""
    reasons = outcome.aside()
    return {
        "admitted": sum(stretch.count for stretch in outcome.new),
        "duplicates": outcome.duplicates,
        "set_aside": {reason: reasons[reason] for reason in sorted(reasons)},
        "forks": len(outcome.forks),
        "diverged": len(outcome.diverged),
        "bodies": len(outcome.late),
    }
