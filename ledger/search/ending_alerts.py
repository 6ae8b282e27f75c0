"""Works out which alerts would end, or want less, if some entries were erased or became void."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from ledger.entries.ledger import Ledger
from ledger.records.causes import alert_is_in_force
from ledger.records.document import Document
from ledger.records.handling import document_mark
from ledger.search.alert_outline import AlertOutline, list_all_targets
from ledger.search.current import CurrentStates
lazy from ledger.search.sqlite.sqlite_index import SearchIndex


class EndingAlert(NamedTuple):
    """An alert in force that would end or lose targets. Of a marked one, only what is no secret is said."""

    id: bytes
    cause: str  # "" if it stays in force, or if a mark hides whether it does
    targets: Sequence[str] = ()  # that it would no longer want
    is_marked: bool = False


def find_ending_alerts(
    ledger: Ledger,
    index: SearchIndex,
    members: Iterable[AlertOutline],
    changed: Mapping[bytes, Document | None],
    now_ms: int,
) -> Iterator[EndingAlert]:
    """Compare the `members` of some chains as they are now, and with the `changed` alerts. None stands for void."""
    states, states_after = CurrentStates(ledger, index, now_ms), CurrentStates(ledger, index, now_ms, changed=changed)
    for member in members:
        if member.relation == "cancels" or states.chains.cause_of_end(member):
            continue
        if (before := states.chains.read_alert(member.record)) is None:
            continue
        after = changed.get(member.record, before)
        cause = states.of_document("alert", before).cause
        cause_after = "void" if after is None else states_after.of_document("alert", after).cause
        if member.is_marked or (after is not None and document_mark(after)):
            if cause != "unreviewed":
                yield from _compare_marked(before, after, cause_after)
        elif alert_is_in_force(before.fields().get("kind"), cause):
            kept_targets = set() if after is None or cause_after else set(list_all_targets(after))
            lost_targets = [target for target in list_all_targets(before) if target not in kept_targets]
            if cause_after or lost_targets:
                yield EndingAlert(member.record, cause_after, lost_targets)


def _compare_marked(before: Document, after: Document | None, cause_after: str) -> Iterator[EndingAlert]:
    """Its targets, its expiry and its retraction are secret, so any change of its content may end it."""
    if after is None or cause_after in ("cancelled", "replaced", "unreviewed"):
        yield EndingAlert(before.record, cause_after, is_marked=True)
    elif (before.fields(), before.retracted) != (after.fields(), after.retracted):
        yield EndingAlert(before.record, "", is_marked=True)
