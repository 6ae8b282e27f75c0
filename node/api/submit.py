"""Signs entries on this machine, and reports the result of submitting them. Used by the client and the daemon.

The order of the steps is what makes a signature safe: ask where the log ends, build and sign the rows, make the
high-water mark durable, and only then submit the rows. After a crash between the last two steps, the mark
still holds the rows, and they are submitted again before anything else is signed.
"""

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, cast

from keys.entropy import Entropy
from keys.errors import AdmissionError, LocalError, MarkError, StorageError
from keys.mark import Mark
from keys.signing import PublicKey, SigningKey, verify
from keys.translatable import translatable, with_advice
from node.api.calls.writing import SubmitAnswer, SubmitRequest
from protocol.body import SALT_BYTES, with_acts, with_salt
from protocol.codec import Value, decode, pack
from protocol.correction import KIND as CORRECTION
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

if TYPE_CHECKING:  # a client only signs, so it should not load the code that admits entries
    from ledger.entries.ingest import Outcome
    from node.api.calls.tables import ImportAnswer

_HEADER_BYTES = 400  # a generous estimate of an entry's size without its body and refs
_REF_BYTES = 34
_NAMES_CERTIFICATE = frozenset({"record", "step", "sealed"})
BATCH_MAX = 500  # entries signed and submitted together
_REQUEST_BYTES_MAX = 2 * FRAME_BYTES_MAX


def naming(drafts: Sequence[Draft], acts: Sequence[EntryId], certificate: EntryId | None = None) -> list[Draft]:
    """Return the drafts with more refs, as far as they fit, to show what their writer knew (SPEC.md 4.3, 11.3).

    Each record and step, sealed or not, names the writer's `certificate`. The first draft also names `acts`.
    """
    own = () if certificate is None else (certificate,)
    return [
        _with_refs(draft, [*(own if draft[0] in _NAMES_CERTIFICATE else ()), *(acts if index == 0 else ())])
        for index, draft in enumerate(drafts)
    ]


def _with_refs(draft: Draft, acts: Sequence[EntryId]) -> Draft:
    kind, body, refs = draft
    added = [act for act in dict.fromkeys(acts) if act not in refs][: REFS_MAX - len(refs)]
    if not added or kind == CORRECTION:  # there, one more ref could correct one more certificate
        return draft
    return kind, with_acts(body, added) if kind == "step" else body, (*refs, *added)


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
    """Return how many of `drafts` go into one batch: at least one, then as many as fit in FRAME_BYTES_TARGET.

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

    All entries are dated `time_ms`, which must not be before the log's last entry. For `spaces`, see `sign_run`.
    Returns the run to submit and the ids of its entries.
    Raises FormatError if a draft is too large, and LocalError if there are too many.
    """
    if not 0 < len(drafts) <= FRAME_ENTRIES_MAX:
        raise LocalError("a batch must have 1 to {frame_entries_max} entries", frame_entries_max=FRAME_ENTRIES_MAX)
    run, ids = sign_run(signer, network_id, place, drafts, time_ms, spaces)
    remember(mark, run, ids)
    return run, ids


def remember(mark: Mark, run: Run, ids: Sequence[EntryId]) -> None:
    """Store a newly signed run in the mark, durably. Only after this returns may the run leave the process."""
    mark.advance(run.end - 1, ids[-1], (bytes(pack(run_request(run))),), first_seq=run.seq)


def run_request(run: Run) -> dict[str, Value]:
    """Return the message that submits a run, with its keys in canonical order."""
    return {"key": run.key, "op": "submit", "prev": run.prev, "rows": list(run.rows), "seq": run.seq}


def read_run(request: Mapping[str, Value]) -> Run:
    """Return the run in a "submit" message. Raises FormatError on a wrong shape; admission checks the content."""
    return submitted_run(SubmitRequest.parse(request))


def submitted_run(request: SubmitRequest) -> Run:
    """Return the signed entries that a request submits."""
    return Run(PublicKey(request.key), request.seq, cast("EntryId | None", request.prev), tuple(request.rows))


def pending_runs(mark: Mark) -> list[Run]:
    """Return the runs that were signed last and may not have been admitted."""
    messages = (decode(blob, size_max=_REQUEST_BYTES_MAX) for blob in mark.pending)
    return [read_run(message) for message in messages if isinstance(message, dict)]


def refuse_other_network(mark: Mark, network_id: NetworkId, size: int = 0) -> None:
    """Raise an error if the key last signed for another network. The mark names no network, but a signature does.

    `size` is the length of the key's log in this network.
    """
    for run in pending_runs(mark)[:1]:
        entry = open_row(run.rows[0], run.place)
        if not verify(entry.key, signed_bytes(network_id, entry.header), entry.signature):
            why = translatable(
                "key {public} has been used in another network, such as an exercise or a network founded earlier. "
                "Nothing was signed. A key can be used in only one network",
                public=mark.public.hex()[:12],
            )
            advice = translatable("check --home and --key, or create a key for this network")
            raise other_network_error(mark, size, with_advice(why, advice))


def log_is_full(key: PublicKey) -> AdmissionError:
    """Return the error for an entry beyond the limit of a council key's log (SPEC.md 4.4.4)."""
    return AdmissionError(
        "revoked",
        "key {key} was proposed as a root key, so its log is limited to {most} entries",
        key=key.hex()[:12],
        most=ROOT_ENTRIES_MAX,
        hint=translatable("create a new key (hamkor rekey), have it certified, and continue with the new key"),
    )


def other_network_error(mark: Mark, size: int, why: str) -> AdmissionError | MarkError:
    """Return the error for a key that has signed in another network, with the exit status that releases have used.

    That is the status of a refusal by the node if the mark's rows would continue a log of `size` entries.
    """
    return AdmissionError("signature", why) if mark.pending and mark.first_seq == size else MarkError(why)


def submit_answer(outcome: "Outcome") -> SubmitAnswer:
    """Return how many submitted entries are durable. Raises the reason if they were refused or set aside."""
    if outcome.refused is not None:
        raise outcome.refused
    for aside in outcome.set_aside:
        if aside.reason == "uncertified":
            raise AdmissionError(
                "uncertified",
                "key {key} has no certificate chain to the charter",
                key=aside.key.hex()[:12],
                hint=translatable(
                    "have its card certified by its agency ({command}), and let this node receive the certificate",
                    command="hamkor certify",
                ),
            )
        if aside.reason == "forked":
            raise AdmissionError("forked", "log {key} is forked; nothing can be added to it", key=aside.key.hex()[:12])
        if aside.reason == "void" and aside.seq == ROOT_ENTRIES_MAX:
            raise log_is_full(aside.key)
        if aside.reason == "void":
            raise AdmissionError("revoked", "key {key} has been revoked; nothing was written", key=aside.key.hex()[:12])
        if aside.reason == "room":
            raise StorageError(
                "the disk is nearly full, and log {key} has used up its share; the rest is reserved "
                "for other logs; nothing was written; free some space, or raise store_mib_max in hamkor.toml",
                key=aside.key.hex()[:12],
            )
    if outcome.set_aside or outcome.forks or outcome.diverged:
        raise AdmissionError("moved", "the log has new entries since this entry was prepared; prepare it again")
    return {"admitted": sum(stretch.count for stretch in outcome.new), "duplicates": outcome.duplicates}


def import_answer(outcome: "Outcome") -> "ImportAnswer":
    """Return how many entries of an imported bundle had each outcome."""
    reasons = outcome.aside()
    return {
        "admitted": sum(stretch.count for stretch in outcome.new),
        "duplicates": outcome.duplicates,
        "set_aside": {reason: reasons[reason] for reason in sorted(reasons)},
        "forks": len(outcome.forks),
        "diverged": len(outcome.diverged),
        "bodies": len(outcome.late),
    }
