"""Decides which `end` steps of an alert hold, and whether its agency still answers for it (SPEC.md 11.2)."""

from collections.abc import Iterator

from keys.signing import PublicKey
from ledger.authority.evaluate import Standing
from ledger.entries.ledger import Ledger
from ledger.records.document import ENDED, Document, SlotValue
from ledger.records.state import AlertEnd
from protocol.body import END_CAUSES


def list_ends(ledger: Ledger, alert: Document) -> list[AlertEnd]:
    """Return the ends that hold on the alert itself: cancellations first, and each kind ascending by id."""
    return [
        AlertEnd(cause, step)
        for cause in END_CAUSES
        for _id, step in sorted(alert.slots.get(ENDED + cause, {}).items())
        if step.agency == alert.agency or _holds_from_other_agency(ledger, alert, step)
    ]


def is_unattended(ledger: Ledger, alert: Document) -> bool:
    """Return whether no officer of the sending agency can read the alert any more, as after its removal."""
    return next(_list_answering_officers(ledger, alert), None) is None


def _holds_from_other_agency(ledger: Ledger, alert: Document, end: SlotValue) -> bool:
    """Return whether a coordinator wrote this end when nobody answered for the alert.

    Neither the writer's demotion nor an officer whom the sending agency hires later brings the alert back. Nor does
    moving an officer who answered for it make the end hold.
    """
    entry = ledger.entry(end.op)
    writer = ledger.postings.at(entry.key, entry.seq) if entry is not None else None
    if writer is None or "coordinator" not in writer.roles:
        return False
    ended_ms, careers = max(end.time_ms, alert.time_ms), ledger.postings.careers
    return all(
        ledger.date_of(certificate) > ended_ms
        for officer in _list_answering_officers(ledger, alert)
        for certificate in careers.of(officer.key)
    )


def _list_answering_officers(ledger: Ledger, alert: Document) -> Iterator[Standing]:
    """Yield the unrevoked officers of the sending agency who can read the alert, beginning with its author."""
    authority, readers = ledger.authority, ledger.readers_of(alert.record)
    agency = authority.first_root(PublicKey(alert.author))
    for keys in ([PublicKey(alert.author)], authority.standings if readers is None else readers):
        for key in keys:
            standing = authority.of(key)
            is_serving = standing is not None and standing.rank == "officer" and standing.ended is None
            if standing and is_serving and (readers is None or key in readers) and authority.first_root(key) == agency:
                yield standing
