"""Links records, and declares two seizures to be one event."""

from collections.abc import Sequence
from dataclasses import replace

from ledger.records.case_words import CONTINUES
from ledger.records.causes import ENDING_RELATIONS
from ledger.search.likeness import OTHER_EVENT, SAME_EVENT
from node.api.calls.records import ShowAnswer, ShowRequest
from node.api.calls.seizures import SeizureBrief, SeizureQuestionsAnswer, SeizureQuestionsRequest
from node.api.request import send
from node.app.core.input_errors import parse_id_prefix
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.purpose import ask_to_write
from node.app.reading.reader import open_reading
from node.app.writing.change import RecordChange
from node.app.writing.duplicates import ask_same, report_text
from node.app.writing.path import write_changes
from node.app.writing.read import read_step
from node.app.writing.rules.common import list_other_links
from node.app.writing.target import Target, target_of
from protocol.codec import Value


def write_link(session: Session, prefix: str, other: str, relation: str, *, remove: bool) -> WriteResult:
    """Write the step that links the record `prefix` to the record `other`, or removes that link."""
    return write_changes(session, [read_link(session, prefix, other, relation, remove=remove)])


def read_link(session: Session, prefix: str, other: str, relation: str, *, remove: bool = False) -> RecordChange:
    """Return the step of `write_link`. Raises UsageError if the link to remove leads in the other direction."""
    if remove and (gone_id := find_gone_id(session, other)):
        removal: dict[str, Value] = {"to": gone_id, "relation": relation, "remove": True}
        return read_step(session, target_of(session, prefix, content=True), "link", removal)
    source, target = target_of(session, prefix, content=remove), target_of(session, other)
    fields: dict[str, Value] = {"to": target.record.hex(), "relation": relation} | ({"remove": True} if remove else {})
    if remove and source.members is not None and not any(slot.endswith(target.record.hex()) for slot in source.members):
        for error in list_other_links(target_of(session, other, content=True), source.record.hex()):
            raise error
    return read_step(session, source, "link", fields)


def find_gone_id(session: Session, prefix: str) -> str:
    """Return the whole id of a record that is erased, closed or void, and otherwise "". Links to it can be removed."""
    entry = send(session, ShowRequest(prefix=parse_id_prefix(prefix), is_unshown=True))
    return entry["id"] if entry is not None and ("gone" in entry or entry["status"] != "ok") else ""


def find_remaining_end(session: Session, prefix: str, other: str) -> tuple[Target, str] | None:
    """If one of two records is gone, return the other with its links, and the id of the one that is gone."""
    for remaining, gone_prefix in ((prefix, other), (other, prefix)):
        if gone_id := find_gone_id(session, gone_prefix):
            return target_of(session, remaining, content=True), gone_id
    return None


def _find_reports(session: Session, prefix: str, other: str) -> tuple[Target, Target]:
    """Return two seizures, first the one that gets the link. A plain one cannot name a sealed one."""
    reports = target_of(session, prefix), target_of(session, other)
    return reports[::-1] if reports[0].mine is None and reports[1].mine is not None else reports


def removable_links(record: ShowAnswer, agency: str) -> set[tuple[str, str]]:
    """Return (relation, id) for the links that an agency can remove: all on its own record, and elsewhere its own.

    The link by which an alert ends another, or a case continues another, is not among them.
    """
    is_own = record["author"]["agency"] == agency
    links = [link for link in record["links"] if is_own or agency in link["by"]]
    return {(link["relation"], link["to"]) for link in links if link["relation"] not in (*ENDING_RELATIONS, CONTINUES)}


def declare_same_seizure(session: Session, *, id_: str, other: str, remove: bool, no: bool = False) -> WriteResult:
    """Declare two seizures to be one event, or with `no` two. They count once when both agencies have said so.

    The answer replaces the opposite one of the officer's agency, in whichever of the two records that stands. `remove`
    takes the answer back. What other agencies have said is never touched.
    """
    relation, opposite = (OTHER_EVENT, SAME_EVENT) if no else (SAME_EVENT, OTHER_EVENT)
    source, target = _find_reports(session, id_, other)
    withdrawn = relation if remove else opposite
    # Only a yes changes a count, so a marked record is not read just to find an earlier no.
    reads_marked = no or remove
    steps = [
        *_read_withdrawal(session, source, target, withdrawn, reads_marked=reads_marked),
        *_read_withdrawal(session, target, source, withdrawn, reads_marked=reads_marked),
    ]
    if not remove or not steps:
        answer: dict[str, Value] = {"to": target.record.hex(), "relation": relation} | (
            {"remove": True} if remove else {}
        )
        steps.insert(0, read_step(session, replace(source, saw={}), "link", answer, source.refs(())))
    return write_changes(session, steps)


def _read_withdrawal(
    session: Session, source: Target, target: Target, relation: str, *, reads_marked: bool
) -> list[RecordChange]:
    """Return the step that removes the agency's own link from `source` to `target`; none if it has no such link."""
    request, agency = ShowRequest(prefix=source.record.hex()), session.key[1].agency
    if source.mine is not None:
        record = request.answer_from(source.mine.desk.look_up(request.as_map()))
    elif source.marked and not reads_marked:
        return []
    else:
        with session.node() as node:
            record = request.answer_from(ask_to_write(session, node, request.op, **request.fields(), plain=True))
    link: dict[str, Value] = {"to": target.record.hex(), "relation": relation}
    links = record.get("links", ()) if record is not None else ()
    if record is None or not any(link.items() <= row.items() and agency in row["by"] for row in links):
        return []
    link_steps = (step for step in record["steps"] if step["type"] == "link" and step["author"]["agency"] == agency)
    own_steps = [step["id"] for step in link_steps if link.items() <= step["fields"].items()]
    naming_only = replace(source, saw={})  # as the originator, it would also remove the others' links that it saw
    return [read_step(session, naming_only, "link", link | {"remove": True}, source.refs((), *reversed(own_steps)))]


def find_open_pairs(session: Session) -> SeizureQuestionsAnswer:
    """Return this agency's seizures that another agency calls the same as its own, or that look the same."""
    with open_reading(session) as node:
        return send(node, SeizureQuestionsRequest(agency=session.key[1].agency, alike=True, **session.purpose()))


def answer_open_pairs(session: Session, pairs: Sequence[Sequence[SeizureBrief]]) -> WriteResult:
    """Ask whether each pair (our report, their report) is one seizure, and write the answers as links."""
    relations = ask_same([(report_text(own_report), report_text(twin)) for own_report, twin in pairs])
    steps = []
    for (own_report, twin), relation in zip(pairs, relations, strict=True):
        if relation:
            source, target = _find_reports(session, own_report["id"], twin["id"])
            steps.append(read_step(session, source, "link", {"to": target.record.hex(), "relation": relation}))
    return write_changes(session, steps)
