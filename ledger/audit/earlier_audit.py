"""Finds the checkpoint that names an earlier audit, for `hamkor audit --since`."""

from collections.abc import Iterator
from dataclasses import dataclass
from itertools import groupby
from typing import Final, TypeAlias

from keys.errors import AdmissionError, NetworkMismatchError, UsageError
from keys.signing import PublicKey
from ledger.audit.checkpoint import read_chain
from protocol.checkpoint import Note, check_note, parse_checkpoint
from protocol.entry import EntryId, NetworkId

ID_DIGITS_MIN: Final = 12  # hexadecimal digits of a checkpoint's id; a shorter prefix could match another checkpoint

CheckpointName: TypeAlias = str | Note  # a hexadecimal prefix of a checkpoint's id, or its signed note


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
    """Return the checkpoint that `mark` names. `entries` are a source's checkpoint entries, log by log in order.

    The checkpoint is not trusted: the audit compares its state with the source. Raises UsageError if there is no such
    checkpoint or the prefix is short or ambiguous, and NetworkMismatchError if the note is of another network.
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
    if not matches:
        raise UsageError("the checkpoint given with --since was not found; audit without --since")
    if isinstance(mark, str) and len(matches) > 1:
        raise UsageError("several checkpoints have an id that begins like this; give more digits after --since")
    return matches[-1]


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
    try:
        check_note(mark, key)
    except AdmissionError:
        return False
    return True
