"""Released functions for writing, on top of today's one path."""

from collections.abc import Mapping, Sequence

from ledger.records.field_values import names
from node.app.core.interaction import notify
from node.app.core.plain_text_rules import Readers
from node.app.core.results import WriteResult
from node.app.sealing import seal
from node.app.writing import path
from node.app.writing.addressees import list_units, unknown_unit_errors
from node.app.writing.change import RecordChange, apply_step
from node.app.writing.read import read_correction, read_record
from node.app.writing.target import Target
from node.cli.terminal.session import TerminalSession
from node.cli.views.written import print_ids
from node.client import Node
from node.text.notices import notice_of
from protocol.codec import Value
from protocol.frame import Draft
from protocol.ids import EntryId


def tell_ids(session: TerminalSession, ids: Sequence[EntryId]) -> int:
    print_ids(session, WriteResult(tuple(ids)))
    return 0


def write_records(
    session: TerminalSession,
    type_name: str,
    records: Sequence[tuple[Mapping[str, Value], Draft]],
    *,
    readers: Readers = None,
) -> list[EntryId]:
    changes = [RecordChange(type_name, fields, draft, fields, readers=readers) for fields, draft in records]
    return list(path.write_changes(session, changes).ids)


def write_record(
    session: TerminalSession,
    type_name: str,
    fields: Mapping[str, Value],
    *,
    to_units: bool = False,
    readers: Readers = None,
) -> WriteResult:
    record = read_record(session, type_name, fields, readers=readers)
    if to_units:
        with session.node() as node:
            check_units(node, record.fields)
    return path.write_changes(session, [record])


def check_units(node: Node, fields: Mapping[str, Value], *, refuse: bool = True) -> None:
    for error in unknown_unit_errors(list_units(node), names(fields.get("to"))):
        if refuse:
            raise error
        notify(notice_of(error))


def write_steps(session: TerminalSession, target: Target, drafts: list[Draft]) -> list[EntryId]:
    return list(path.write_changes(session, [apply_step(target, draft, session.key[1].agency) for draft in drafts]).ids)


def write_changes(
    session: TerminalSession, target: Target, step_name: str, changed: Mapping[str, Value], proposal: str = ""
) -> WriteResult:
    accepted = proposal if step_name == "accept" else ""
    return path.write_changes(session, [read_correction(session, target, changed, proposal=accepted)])


def write_sealed(
    session: TerminalSession,
    type_name: str,
    records: Sequence[tuple[Mapping[str, Value], Draft]],
    *,
    readers: Readers = None,
) -> list[EntryId]:
    return list(seal.write_sealed(session, type_name, records, readers=readers).ids)
