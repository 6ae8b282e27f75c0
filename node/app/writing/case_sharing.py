"""Names the sealed records of a case that some of its readers cannot read, and offers to share them."""

from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from shlex import quote

from node.api.calls.records import ShowRequest
from node.api.request import send
from node.app.case_contents.alerts import find_case_alerts
from node.app.case_contents.contents import load_case_contents
from node.app.case_contents.pursuit import find_pursuing_alerts
from node.app.core.interaction import QuestionKind, accepts, notify
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.app.reading.sealed import decrypt_threads
from node.app.sealing.addressee_access import join_audiences, list_shut_out_readers
from node.app.sealing.share import (
    leave_out_red,
    may_share,
    name_sealed_record,
    notify_of_sharing,
    word_sharing_question,
)
from node.app.writing.change import AgreedSharing
from node.app.writing.takeover import read_all_for_writing
from node.client.sealed_access import DecryptedView
from node.requests.sealed.reader_names import compartment_text
from node.text.i18n import _
from node.text.notices import Notice
from node.text.prompter import id_and_name
from protocol.compartment import Definition
from protocol.entry import EntryId


def offer_case_records(
    session: Session, case_id: EntryId, audiences: Sequence[Definition], but: Container[EntryId] = ()
) -> list[AgreedSharing]:
    """Do `offer_records` for the sealed records that the officer reads in a case, which these audiences are to get.

    `but` are records that they get anyway.
    """
    reading = read_all_for_writing(session)
    with open_reading(reading) as node:
        case = send(node, ShowRequest(prefix=case_id.hex(), is_unshown=True, **reading.purpose()))
        assert case is not None, "the case has been found on the node"
        contents = load_case_contents(reading, node, case)
        alerts = find_pursuing_alerts(reading, node, contents, find_case_alerts(reading, node, contents)).rows
    rows = (*contents.members.earlier_cases, *contents.standing, *contents.exhibits, *alerts)
    marks = {EntryId(bytes.fromhex(row["id"])): row["marked"] for row in rows if row.get("sealed")}
    marks = {record: mark for record, mark in marks.items() if record not in but}
    return offer_records(session, marks, audiences, shows_ids=bool(case.get("sealed")))


def offer_records(
    session: Session, marks: Mapping[EntryId, str], audiences: Sequence[Definition], *, shows_ids: bool
) -> list[AgreedSharing]:
    """Say which of a case's readers cannot read which sealed records. Return what the person agrees to share.

    `marks` has the records with their marks. `shows_ids` says that the case names them. Nothing is signed.
    """
    if not marks:
        return []
    with session.node() as node:
        view = decrypt_threads(session, node, [*marks])
    sharings: list[AgreedSharing] = []
    for records, shut_out in _group_by_shut_out(view, marks, audiences):
        with session.node() as node:
            names = {record: name_sealed_record(session, node, view, record) for record in records}
        readers = [compartment_text(view.sealed.held, audience) for audience in shut_out]
        notify(_describe_unreadable(names, ", ".join(readers), shows_ids=shows_ids, is_asked=session.is_answering))
        if session.is_answering:
            sharings += _ask(session, view, {record: marks[record] for record in records}, shut_out)
    return sharings


def _group_by_shut_out(
    view: DecryptedView, records: Iterable[EntryId], audiences: Sequence[Definition]
) -> list[tuple[list[EntryId], list[Definition]]]:
    """Return the records that the same readers cannot read, each group with those readers."""
    groups: dict[tuple[Definition, ...], list[EntryId]] = {}
    for record in records:
        if shut_out := list_shut_out_readers(view.sealed, audiences, view.opened.list_compartments(record)):
            groups.setdefault(tuple(shut_out), []).append(record)
    return [(group, join_audiences(shut_out)) for shut_out, group in groups.items()]


def _ask(
    session: Session, view: DecryptedView, marks: Mapping[EntryId, str], audiences: Sequence[Definition]
) -> Iterator[AgreedSharing]:
    allowed = [record for record in marks if all(may_share(session, view, record, where) for where in audiences)]
    records = leave_out_red({record: marks[record] for record in allowed})
    if not records:
        return
    with session.node() as node:
        notify_of_sharing(session, node, view, records, audiences)
        question = word_sharing_question(session, node, view, records, audiences, _("Go on without sharing"))
    if accepts(session, QuestionKind.OFFER, question):
        yield AgreedSharing(records, audiences)


def describe_shown_ids() -> str:
    return _("They will see in the case that such a record exists, and its id.")


def _describe_unreadable(names: Mapping[EntryId, str], readers: str, *, shows_ids: bool, is_asked: bool) -> Notice:
    """The list is never cut, since it is what the person agrees to."""
    ids = [record.hex() for record in names]
    lines = [_("{unit} cannot read these sealed records of the case:").format(unit=readers)]
    lines += [f"  {id_and_name(record.hex()[:7], name)}" for record, name in names.items()]
    if shows_ids:
        lines.append(describe_shown_ids())
    command = f"hamkor tell {' '.join(id_[:10] for id_ in ids)} --to {quote(readers)}"
    advice = "" if is_asked else "\n" + _("To share it: {command}").format(command=command)
    return Notice("\n".join(lines), advice, is_alarm=True, kind="cannot_read", records=tuple(ids))
