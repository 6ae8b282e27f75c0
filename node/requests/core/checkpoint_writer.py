"""Drafts a node's own checkpoints, and its alarms about other nodes' checkpoints (SPEC.md 15.1, 15.2).

The drafts depend only on the store and the index, so a restart changes nothing: the last checkpoint and
the alarms that were raised are read from the node's own log.
"""

from typing import Final

from keys.errors import FormatError
from keys.signing import PublicKey, SigningKey
from ledger.entries import checkpoint_store
from ledger.entries.ledger import Ledger
from ledger.entries.rows import log_of, read_row_content, seqs_of
from protocol.body import Alarm, encode_alarm, parse_alarm
from protocol.entry import EntryId
from protocol.frame import Draft
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

ALARM: Final = "alarm"
ALARMS_MAX: Final = 100  # that are written together


def is_due(ledger: Ledger, me: PublicKey) -> bool:
    """Return whether anything but checkpoints has changed since this node's last checkpoint.

    No checkpoint is due while the ledger has an act that this version does not know: it may change what counts.
    """
    if not ledger.authority.is_node(me) or ledger.authority.unknown:
        return False
    with ledger.storage.read() as view:
        return checkpoint_store.is_due(view, me)


def last_ms(ledger: Ledger, me: PublicKey) -> int:
    """Return when this node wrote its last checkpoint, by its own clock; 0 if it has written none."""
    with ledger.storage.read() as view:
        last = checkpoint_store.latest(view, me)
    return 0 if last is None else last.time_ms


def draft_checkpoint(ledger: Ledger, signer: SigningKey) -> list[Draft]:
    """Return the entries of a checkpoint of what counts now; none if nothing has changed. Cost: O(logs).

    There are none either while the ledger has an unknown act, which may have arrived after `is_due` was called.
    """
    if ledger.authority.unknown:
        return []
    with ledger.storage.read() as view:
        bodies = checkpoint_store.draft_next(view, signer, ledger.network_id)
        return [(checkpoint_store.KIND, body, ()) for body in bodies]


def draft_alarms(ledger: Ledger, search: SearchIndex, me: PublicKey) -> list[Draft]:
    """Return an alarm for each checkpoint of another node that differs, unless this node has raised one already.

    A node that needs an upgrade raises none, because it may be the one that is wrong.
    """
    differing = sorted(checkpoint for checkpoint in search.judged("differs") if checkpoint.node != me)
    if not differing or not ledger.authority.may_write(me) or ledger.authority.unknown:
        return []
    reported_ids = _reported_checkpoints(ledger, me)
    alarms = [
        Alarm(checkpoint.id, checkpoint.here)
        for checkpoint in differing
        if checkpoint.id not in reported_ids and checkpoint.here is not None
    ]
    return [(ALARM, encode_alarm(alarm), (alarm.checkpoint,)) for alarm in alarms[:ALARMS_MAX]]


def _reported_checkpoints(ledger: Ledger, node: PublicKey) -> set[EntryId]:
    """Return the ids of the checkpoints on which a node has raised an alarm."""
    checkpoint_ids = set()
    with ledger.storage.read() as view:
        log = log_of(view, node)
        if log is None:
            return set()
        for seq in seqs_of(view, log, ALARM, 0, log.held):
            try:
                checkpoint_ids.add(parse_alarm(read_row_content(view, log, seq).body or b"").checkpoint)
            except FormatError:
                continue  # another program wrote it, and a malformed alarm says nothing
    return checkpoint_ids
