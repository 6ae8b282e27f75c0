"""Drafts a node's own checkpoints, and its alarms about other nodes' (SPEC.md 15.1, 15.2).

The drafts depend only on the store and the index, so a restart changes nothing: the last checkpoint and
the alarms that were raised are read from the node's own log.
"""

from typing import Final

from keys.errors import FormatError
from keys.signing import PublicKey, SigningKey
from ledger.entries import checkpoint_store as attest
from ledger.entries.ledger import Ledger
from ledger.entries.rows import log_of, said_at, seqs_of
from ledger.search.index import Index
from protocol.body import Alarm, encode_alarm, parse_alarm
from protocol.entry import EntryId
from protocol.frame import Draft

ALARM: Final = "alarm"
ALARMS_MAX: Final = 100  # written together


def is_due(ledger: Ledger, me: PublicKey) -> bool:
    """Whether there is something to attest: anything but checkpoints has changed since this node's last one.

    Nothing is while an act is here that this program does not know: it may change what counts.
    """
    if not ledger.authority.is_node(me) or ledger.authority.unknown:
        return False
    with ledger.storage.read() as view:
        return attest.is_due(view, me)


def last_ms(ledger: Ledger, me: PublicKey) -> int:
    """When this node's last checkpoint was written, by its own clock; 0: never."""
    with ledger.storage.read() as view:
        mine = attest.latest(view, me)
    return 0 if mine is None else mine.time_ms


def draft_checkpoint(ledger: Ledger, signer: SigningKey) -> list[Draft]:
    """The entries of a checkpoint of what counts now; none where nothing has changed. O(logs).

    None either while an unknown act is here: it may have come while the checkpoint waited for its time.
    """
    if ledger.authority.unknown:
        return []
    with ledger.storage.read() as view:
        return [(attest.KIND, body, ()) for body in attest.draft_next(view, signer, ledger.network_id)]


def draft_alarms(ledger: Ledger, search: Index, me: PublicKey) -> list[Draft]:
    """An alarm on each checkpoint of another node that differs and on which this node has raised none.

    None by a node that has to be upgraded: it may be the one that is wrong.
    """
    found = sorted(one for one in search.judged("differs") if one.node != me)
    if not found or not ledger.authority.may_write(me) or ledger.authority.unknown:
        return []
    raised = _alarms_of(ledger, me)
    due = [Alarm(one.id, one.here) for one in found if one.id not in raised and one.here is not None][:ALARMS_MAX]
    return [(ALARM, encode_alarm(alarm), (alarm.checkpoint,)) for alarm in due]


def _alarms_of(ledger: Ledger, node: PublicKey) -> set[EntryId]:
    """The checkpoints on which a node has raised an alarm."""
    found = set()
    with ledger.storage.read() as view:
        log = log_of(view, node)
        if log is None:
            return set()
        for seq in seqs_of(view, log, ALARM, 0, log.held):
            try:
                found.add(parse_alarm(said_at(view, log, seq).body or b"").checkpoint)
            except FormatError:
                continue  # it was not written by this program, and says nothing
    return found
