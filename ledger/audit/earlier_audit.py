"""Finds the checkpoint that names an earlier audit, for `hamkor audit --since`, and judges a source that lacks it."""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from itertools import groupby
from typing import Final

from keys.errors import AdmissionError, NetworkMismatchError, UsageError
from keys.signing import PublicKey
from keys.translatable import translatable
from ledger.audit.authority import Judgement
from ledger.audit.checkpoint import read_chain
from ledger.audit.finding import Findings, short
from ledger.audit.log import Log
from protocol.checkpoint import Note, check_note, note_name, parse_checkpoint
from protocol.entry import EntryId, NetworkId

ID_DIGITS_MIN: Final = 12  # hexadecimal digits of a checkpoint's id; a shorter prefix could match another checkpoint

type CheckpointName = str | Note  # a hexadecimal prefix of a checkpoint's id, or its signed note


@dataclass(frozen=True, slots=True)
class AuditedBefore:
    """A checkpoint whose whole state an earlier audit has covered."""

    key: PublicKey  # the node that signed it
    seq: int
    id: EntryId
    root: bytes
    state: dict[PublicKey, tuple[int, EntryId]]


def find_mark(
    mark: CheckpointName, network_id: NetworkId, entries: Iterator[tuple[PublicKey, int, EntryId, bytes]]
) -> AuditedBefore:
    """Return the checkpoint that `mark` names, like `look_up_mark`. Raises UsageError if there is none."""
    if (marked_state := look_up_mark(mark, network_id, entries)) is None:
        raise UsageError(
            "the checkpoint given with --since was not found in this copy. If its id is right, the copy lacks entries "
            "that were audited before; give --since the checkpoint's signed note to prove that"
        )
    return marked_state


def look_up_mark(
    mark: CheckpointName, network_id: NetworkId, entries: Iterator[tuple[PublicKey, int, EntryId, bytes]]
) -> AuditedBefore | None:
    """Return the checkpoint that `mark` names, or None. `entries` are a source's checkpoint entries, log by log.

    The checkpoint is not trusted: the audit compares its state with the source. Raises UsageError if the prefix is
    short or ambiguous, and NetworkMismatchError if the note is of another network.
    """
    if isinstance(mark, Note) and mark.network_id != network_id:
        raise NetworkMismatchError("the note given with --since belongs to a different network than the charter")
    if isinstance(mark, str) and len(mark) < ID_DIGITS_MIN:
        raise UsageError(
            "give at least {id_digits_min} digits of the checkpoint's id after --since", id_digits_min=ID_DIGITS_MIN
        )
    matches: list[AuditedBefore] = []
    for key, group in groupby(entries, key=lambda entry: entry[0]):
        last_read: tuple[EntryId, bytes] | None = None

        def iter_bodies(
            entries: Iterator[tuple[PublicKey, int, EntryId, bytes]] = group,
        ) -> Iterator[tuple[int, bytes]]:
            nonlocal last_read
            for _, seq, entry_id, body in entries:
                last_read = entry_id, body
                yield seq, body

        for seq, checkpoint, _, chain in read_chain(iter_bodies()):
            if isinstance(mark, Note) and mark.log is not None and mark.log[0] != seq + 1:
                continue
            if checkpoint is not None and last_read is not None and _matches_name(mark, key, *last_read):
                matches.append(AuditedBefore(key, seq, last_read[0], checkpoint.root, dict(chain.state)))
    if isinstance(mark, str) and len(matches) > 1:
        raise UsageError("several checkpoints have an id that begins like this; give more digits after --since")
    return matches[-1] if matches else None


def report_absent_checkpoint(
    note: Note, named_keys: Iterable[PublicKey], logs: Mapping[PublicKey, Log], judgement: Judgement, findings: Findings
) -> None:
    """Report that a source lacks the checkpoint of a signed note. `named_keys` are all that it has certificates of.

    Raises UsageError if the note proves nothing: its signature is invalid, or its checkpoint would not count.
    """
    expected = translatable(
        "the checkpoint of {count} entries with root {root}", count=note.entries, root=short(note.root)
    )
    namesakes = [key for key in sorted(named_keys) if note_name(key) == note.name]
    if not namesakes:  # cutting a copy back even further must not make it pass
        observed = translatable(
            "this copy has neither the note's checkpoint nor a certificate of {node}", node=note.name
        )
        means = translatable(
            "either the copy ends before that node was certified, or the note is not of this network's nodes"
        )
        findings.fault("since", None, None, None, observed, expected, means)
        return
    signer = next((key for key in namesakes if _is_signed_by(note, key)), None)
    if signer is None:
        raise UsageError("the signature of the note given with --since is invalid; use the file as it was exported")
    log = logs.get(signer) or Log(signer)
    if findings.fault_count == 0 and _would_not_count(log, judgement):
        raise UsageError(
            "the note given with --since was signed after its node's key was revoked, or not by a node, so a copy "
            "need not have its checkpoint; give an earlier note, or one of another node"
        )
    observed = translatable("this copy lacks the checkpoint that the node signed in the note")
    means = translatable("the copy ends before the note, or has another history; all of it was audited again")
    findings.fault("since", signer, None, None, observed, expected, means)


def _would_not_count(log: Log, judgement: Judgement) -> bool:
    """Return True if no checkpoint of a log can count beyond those that the source has."""
    standing, cutoff = judgement.standing.get(log.key), judgement.cutoffs.get(log.key)
    if standing is None or standing.rank != "node":
        return True
    if cutoff is None:
        return False
    return cutoff.id is None or (log.size, log.head) == (cutoff.end, cutoff.id)


def _matches_name(mark: CheckpointName, key: PublicKey, entry_id: EntryId, body: bytes) -> bool:
    """Return True if `mark` is a prefix of this checkpoint entry's id, or a note of it that `key` validly signed."""
    if isinstance(mark, str):
        return entry_id.hex().startswith(mark)
    checkpoint = parse_checkpoint(body)
    # a note for witnesses has a signature of its own
    signature = mark.signature if mark.log is None else checkpoint.note
    if (checkpoint.note, checkpoint.root, checkpoint.logs, checkpoint.entries) != (
        signature,
        mark.root,
        mark.logs,
        mark.entries,
    ):
        return False
    return _is_signed_by(mark, key)


def _is_signed_by(note: Note, key: PublicKey) -> bool:
    try:
        check_note(note, key)
    except AdmissionError:
        return False
    return True
