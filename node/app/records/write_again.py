"""Lets a colleague write a void record again, as it last stood, under their own key and without retyping it."""

import shlex
from collections.abc import Iterator, Sequence
from typing import cast

from keys.errors import UsageError
from ledger.records.document import LINK, MEMBER_FIELDS, TAG, Document, Operation, fold
from ledger.records.qualifiers import with_qualifiers
from node.api.calls.records import ShowAnswer
from node.api.calls.rows import EntryView
from node.api.calls.search import SearchMatch
from node.api.calls.status import WRITTEN_AGAIN
from node.app.core.interaction import QuestionKind, accepts, notify
from node.app.core.plain_text_rules import Readers
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.purpose import looking_aside
from node.app.reading.reader import open_reading
from node.app.records.show import load_entry
from node.app.writing.exhibit_protection import find_exhibits_for_writing
from node.app.writing.path import write_record
from node.app.writing.takeover import read_all_for_writing
from node.text.changes import change_lines
from node.text.i18n import _
from node.text.labels import is_bookkeeping, step_label
from node.text.notices import Notice
from protocol.codec import Value
from protocol.entry import EntryId

_COPIED_STEPS = ("amend", "accept", "decline", "tag", "link", "retract", "end")


def write_again(session: Session, id_prefix: str, readers: Readers) -> WriteResult:
    """Show and sign a copy of a void record, with a link to it. Raises UsageError."""
    record = _load_void_record(session, id_prefix)
    document = fold(_as_operation(record, ""), (_as_operation(step, step["type"]) for step in record["steps"]))
    if document.is_given_up:
        raise UsageError("{id} was retracted, cancelled or replaced, so it is not written again", id=record["short"])
    if document.conflicts():
        raise UsageError("the corrections of {id} disagree; write a new record", id=record["short"])
    fields = _copy_fields(document)
    if record["type"] == "evidence" and "record" in fields:
        fields["record"] = _find_copy(session, str(fields["record"])) or fields["record"]
    exhibits = find_exhibits_for_writing(session, [document.record] if record["type"] == "seizure" else [])
    for notice in _describe_copy(record, document):
        notify(notice)
    if not accepts(session, QuestionKind.CONFIRMATION, _("Sign this?")):
        raise UsageError("nothing was signed")
    written = write_record(session, record["type"], fields, readers=readers)
    return written.with_notices(*_list_ties_left(record, exhibits, written.ids[0].hex()[:7]))


def _load_void_record(session: Session, id_prefix: str) -> ShowAnswer:
    with open_reading(session) as node:
        record = load_entry(session, node, id_prefix).entry
    if record is None or record["kind"] != "record" or not record["fields"] or record.get("masked"):
        raise UsageError("{id} is not a record that you can read on this node", id=id_prefix)
    if record["status"] != "void":
        raise UsageError("{id} is not void, so it need not be written again", id=record["short"])
    if copy_id := _find_copy(session, record["id"]):
        raise UsageError("{id} has already been written again as {copy}", id=record["short"], copy=copy_id[:7])
    return record


def _find_copy(session: Session, record_id: str) -> str:
    """Return the id under which a void record was written again, or "". That copy may be marked."""
    reading = read_all_for_writing(session)
    with open_reading(reading) as node, looking_aside(session):
        record = load_entry(reading, node, record_id, asks_purpose=False).entry
    if record is None or record["status"] != "void":
        return ""
    return next((link["from"] for link in record.get("linked_from") or () if link["relation"] == WRITTEN_AGAIN), "")


def _as_operation(entry: EntryView, step: str) -> Operation:
    entry_id, *refs = (EntryId(bytes.fromhex(id_)) for id_ in (entry["id"], *entry["refs"]))
    key, agency = bytes.fromhex(entry["author"]["key"]), entry["author"]["agency"]
    fields = cast("dict[str, Value]", entry["fields"])
    return Operation(entry_id, key, agency, entry["time_ms"], step, fields, (*refs,), seq=entry["seq"], saw={})


def _copy_fields(document: Document) -> dict[str, Value]:
    fields = document.fields()
    if fields.get("counting_agency") == document.agency:
        del fields["counting_agency"]  # that was the default, and the new author's agency is the default now
    if tags := document.members(TAG):
        fields["tags"] = [*tags]
    ties = [name.rpartition(":")[::2] for name in document.members(LINK)]
    fields["links"] = [
        {"relation": relation, "to": to} for relation, to in (*ties, (WRITTEN_AGAIN, document.record.hex()))
    ]
    return fields


def _describe_copy(record: ShowAnswer, document: Document) -> Iterator[Notice]:
    """The corrections are shown apart, since a thief may have made them."""
    first, last = with_qualifiers(cast("dict[str, Value]", record["fields"])), with_qualifiers(document.fields())
    shown = {name: last.get(name) for name in first | last if not is_bookkeeping(name) and name not in MEMBER_FIELDS}
    yield from (Notice(line, is_detail=True) for line in change_lines({}, shown))
    for line in change_lines(first, shown):
        yield Notice(f"{step_label('amend')}: {line}")
    if steps := [step_label(step["type"]) for step in record["steps"] if step["type"] not in _COPIED_STEPS]:
        text = _("These steps are not copied: {steps}").format(steps=", ".join(dict.fromkeys(steps)))
        yield Notice(text, f"hamkor show {record['short']}", is_alarm=True)


def _list_ties_left(record: ShowAnswer, exhibits: Sequence[SearchMatch], copy_id: str) -> Iterator[Notice]:
    """Name the exhibits and other records that still point to the void one. They may be another agency's."""
    commands = {
        link["short"]: f"hamkor link {link['short']} {copy_id} --relation {shlex.quote(link['relation'])}"
        for link in record.get("linked_from") or ()
    }
    commands |= {row["short"]: f"hamkor fix {row['short']} record={copy_id}" for row in exhibits}
    for short_id, command in commands.items():
        text = _("{id} still names the void record. To tie it to the copy: {command}")
        yield Notice(text.format(id=short_id, command=command), is_alarm=True)
