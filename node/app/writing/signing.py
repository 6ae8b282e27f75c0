"""Signs changes, unencrypted or sealed for their readers. Only `path.py` calls this."""

from collections.abc import Container, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from typing import TYPE_CHECKING, Final

from keys.errors import HamkorError, UsageError
from keys.translatable import translatable
from node.app.core.interaction import can_ask, notify
from node.app.core.officer_files import changing_seen, read_seen
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.writing.change import RecordChange
from node.text.i18n import _
from node.text.notices import Notice, notice_of
from protocol.body import CORRECTING_STEPS
from protocol.entry import EntryId
lazy from node.app.hits.auto_watch import warn_of_unwatched
lazy from node.app.hits.keeping import follow_changed_records
lazy from node.app.sealing.seal import confirm_sealing, write_sealed
lazy from node.app.sealing.sealed_writing import seal
lazy from node.app.sealing.share import share_as_agreed
lazy from node.app.writing.case_ties import read_pending_ties
lazy from node.client.sealed_threads import refetch_threads

if TYPE_CHECKING:
    from node.client.writing import BeforeSubmit
    from protocol.compartment import Definition

_FINDING_STEPS: Final = ("attach", "comment")  # steps whose writer may have no other copy
_CHANGING_STEPS: Final = (*CORRECTING_STEPS, "retract")  # steps after which a record may name other targets
_WARNED_KEY: Final = "warned of erasure"  # in the officer's "seen" file


def settle_sealing(session: Session, changes: Sequence[RecordChange]) -> frozenset[object]:
    """Put the questions about what is newly sealed, and return the groups whose targets are to be watched."""
    is_plain = not any(change.is_sealed for change in changes)
    if is_plain and session.hit not in ("", "auto") and any(not change.step for change in changes):
        raise UsageError(
            "every agency can already search unencrypted records", hint=translatable("--hit and --silent require --to")
        )
    groups: dict[object, list[RecordChange]] = {}
    for change in changes:
        if change.is_sealed and (change.target is None or change.target.mine is None):
            groups.setdefault(_group_of(change), []).append(change)
    return frozenset(key for key, group in groups.items() if _confirm_group(session, group))


def _confirm_group(session: Session, changes: Sequence[RecordChange]) -> bool:
    first, records = changes[0], [change.assigned for change in changes]
    return confirm_sealing(session, first.step or first.type, records, readers=first.readers, told=first.told)


def sign_changes(
    session: Session,
    changes: Sequence[RecordChange],
    before_submit: "BeforeSubmit | None" = None,
    *,
    watched: Container[object] = (),
) -> WriteResult:
    """Sign changes, and return their ids in the same order. The sealed ones go first, since readers can be refused.

    `watched` is from `settle_sealing`.
    """
    groups: dict[tuple[object, ...], list[int]] = {}  # the indexes of the changes that are signed together
    for index, change in enumerate(changes):
        groups.setdefault(_group_of(change), []).append(index)
    written, ids = WriteResult(), dict[int, EntryId]()
    session.writing.before_submit = before_submit
    try:
        for key, indexes in sorted(groups.items(), key=lambda group: not changes[group[1][0]].is_sealed):
            result = _sign_group(session, [changes[index] for index in indexes], is_watched=key in watched)
            ids.update(zip(indexes, result.ids, strict=True))
            written += result
    finally:
        session.writing.before_submit = None
    for index, change in enumerate(changes):
        written = written.with_notices(*_sign_what_follows(session, change, ids[index]))
    records = {change.target.record if change.target else None for change in changes}
    steps_on = records.pop() if len(records) == 1 else None
    return replace(written, ids=tuple(ids[index] for index in range(len(changes))), steps_on=steps_on)


def _sign_what_follows(session: Session, change: RecordChange, entry_id: EntryId) -> list[Notice]:
    """Sign a change's ties and share what was agreed to. As in `_share`, a failure is only a notice."""
    notices: list[Notice] = []
    with session.writing.signed.leaving_out():
        if change.ties:
            try:
                sign_changes(session, [*read_pending_ties(session, entry_id.hex(), change.ties)])
                case_ids = [tie.other_id for tie in change.ties if tie.relation == "part_of" and can_ask()]
                text = _("{id} is now in the case {case}.")
                notices += (Notice(text.format(id=entry_id.hex()[:7], case=case_id[:7])) for case_id in case_ids)
            except HamkorError as error:
                text = _("{id} is written, but its link between case and record is not: {why}")
                text = text.format(id=entry_id.hex()[:7], why=notice_of(error).text)
                notices.append(Notice(text, command="hamkor link", is_alarm=True))
        for sharing in change.sharings:
            notices += _share(session, *sharing)
    return notices


def _group_of(change: RecordChange) -> tuple[object, ...]:
    if not change.is_sealed:
        return (change.draft[0],)
    if change.target is not None and change.target.mine is not None:
        return change.target.readers, id(change.target.mine)
    return change.step, change.type, repr(change.readers), change.told


def _sign_group(session: Session, changes: Sequence[RecordChange], *, is_watched: bool) -> WriteResult:
    first = changes[0]
    if not first.is_sealed:
        return _sign_plain(session, changes)
    if first.target is not None and first.target.mine is not None:
        written = _sign_on_sealed_records(session, changes)
        for told in dict.fromkeys(change.told for change in changes if change.told):
            shared = [change.target.record for change in changes if change.target and change.told == told]
            written = written.with_notices(*_share(session, [*dict.fromkeys(shared)], told))
        return written
    records = [(change.assigned, change.draft) for change in changes]
    written = write_sealed(session, first.step or first.type, records, readers=first.readers, is_watched=is_watched)
    notices = _share(session, written.ids, first.told) if first.told else ()
    return written.with_notices(*(notice for notice in notices if notice.is_alarm))  # its readers have been named


def _share(session: Session, records: Sequence[EntryId], audiences: "Sequence[Definition]") -> Sequence[Notice]:
    """Share what has just been signed with the readers who were agreed to, and say so.

    A failure is only a notice, because whoever tried the whole command again would sign it twice.
    """
    before_submit, session.writing.before_submit = session.writing.before_submit, None  # it expects only the changes
    try:
        return share_as_agreed(session, records, audiences).notices
    except HamkorError as error:
        text = _("It is written, but not shared with all of its readers yet: {why}").format(why=notice_of(error).text)
        return [Notice(text, command=f"hamkor tell {records[0].hex()[:7]}", is_alarm=True)]
    finally:
        session.writing.before_submit = before_submit


def _sign_plain(session: Session, changes: Sequence[RecordChange]) -> WriteResult:
    drafts = [change.draft for change in changes]
    with _erasure_warning(session, changes):
        return WriteResult(tuple(session.write(drafts[0][0], drafts, show_progress=not changes[0].is_imported)))


def _sign_on_sealed_records(session: Session, changes: Sequence[RecordChange]) -> WriteResult:
    """Seal steps for the readers of their records, and bring the watched targets of those records up to date."""
    target = changes[0].target
    if target is None or target.mine is None or target.readers is None:
        raise AssertionError("the group is of steps on sealed records")
    changed_records = [
        change.target.record
        for change in filter(_changes_record, changes)
        if change.target is not None and change.target.agency == session.key[1].agency  # another agency only proposes
    ]
    with session.node() as node:
        view = target.mine
        if session.writing.signed.ids:  # an earlier part of the plan may have made the key that this one needs
            view = refetch_threads(
                session.home, node, view, [change.target.record for change in changes if change.target]
            )
        ids = seal(session, node, view, target.readers, [change.draft for change in changes])
        if not changed_records:
            return WriteResult(tuple(ids))
        related_alerts = target.mine.opened.records.related_alerts  # they may be in force again
        records = dict.fromkeys(related for record in changed_records for related in related_alerts(record))
        notices = follow_changed_records(session, node, [*records])
    first = changes[0]
    if not notices and first.assigned and not first.position:  # only a record with a watch is followed
        notices = warn_of_unwatched(session, first.type, first.before, first.after)
    return WriteResult(tuple(ids)).with_notices(*notices)


def _changes_record(change: RecordChange) -> bool:
    """Return whether a step changes its record, or puts an alert back in force."""
    return change.step in _CHANGING_STEPS or (change.step == "end" and "undo" in change.fields)


@contextmanager
def _erasure_warning(session: Session, changes: Sequence[RecordChange]) -> Iterator[None]:
    """Warn that what an officer adds to another agency's record is erased with it, until one such step is written."""
    agencies = {change.target.agency for change in changes if change.target and change.step in _FINDING_STEPS}
    agencies -= {session.key[1].agency}
    is_due = agencies and can_ask() and _WARNED_KEY not in read_seen(session)
    if is_due:
        risk = _("If {agency} erases this record, your comments, replies and files on it are erased too.")
        remedy = _("Keep your findings in a record of your own, and link the two.")
        notify(Notice(f"{risk.format(agency=min(agencies))} {remedy}", command="hamkor link"))
    yield
    if is_due:
        with changing_seen(session) as seen:
            seen[_WARNED_KEY] = True
