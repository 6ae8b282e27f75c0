"""Turns the rows of an import into the changes that the write path checks and signs."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final, cast

from ledger.records.field_values import expiry_ms
from ledger.records.handling import handling_level
from node.api.calls.tables import ImportedRecordRow
from node.app.core.session import Session
from node.app.tables.importing.changed_rows import Correction
from node.app.tables.importing.checked_rows import NewRow
from node.app.tables.importing.record_facts import RecordReader
from node.app.tables.limits import batches
from node.app.writing.change import CommandNames, RecordChange, apply_step
from node.app.writing.large_plan import PlanPart
from node.app.writing.read import step_draft
from node.app.writing.retraction import retraction_fields
from node.app.writing.target import Target
from node.system.clock import wall_ms
from node.text.i18n import _
from protocol.body import encode_step
from protocol.codec import Value
from protocol.compartment import Space
from protocol.entry import EntryId
from protocol.frame import Draft
lazy from ledger.search.named_targets import list_wanted
lazy from node.app.writing.gate.alert_targets import to_wanted_alert
lazy from node.client.sealed_threads import complete_threads, fetch_threads

_STEPS_AT_ONCE: Final = 1000  # between two displays of the progress

type Step = tuple[bytes, str, Mapping[str, Value]]  # a record, the name of a step on it, and that step's fields


def to_record(new: NewRow, readers: list[str]) -> RecordChange:
    fields = new.row.fields
    position = new.row.key or _("line {line}").format(line=new.row.line)
    draft = "record", new.body, ()
    return RecordChange(new.row.type, fields, draft, fields, readers=readers, position=position, is_imported=True)


def list_correcting_steps(change: Correction, bookkeeping: Mapping[str, Value]) -> Iterator[Step]:
    """The index finds an edition's change of tags by the correction that follows it."""
    tags = {*change.facts.target.tags}
    if differences := {
        name: [*sorted(one)] for name, one in (("add", change.tags - tags), ("remove", tags - change.tags)) if one
    }:
        yield change.record, "tag", cast("dict[str, Value]", differences)
    yield change.record, "amend", {"set": {**bookkeeping, **change.values}}


def read_steps_in_parts(
    session: Session, reader: RecordReader, steps: Sequence[Step], names: CommandNames
) -> Iterator[PlanPart]:
    """Yield steps on records that the reader has loaded. `names` is as for `read_row_steps`."""
    reader.list_touched(record for record, _name, _fields in steps)  # all at once, and not one for each step
    for batch in batches(steps, _STEPS_AT_ONCE):
        yield PlanPart(read_row_steps(session, reader, batch, names))


def read_row_steps(
    session: Session, reader: RecordReader, steps: Sequence[Step], names: CommandNames
) -> list[RecordChange]:
    """Return the changes that these steps make, in their order. Raises UsageError if one is too large.

    Unless `names` has no targets, each step names those that the source has given its alert.
    """
    targets, changes = load_row_targets(session, reader, steps), []
    for record, name, fields in steps:
        target, own_names = targets[record], names
        if name == "retract" and "undo" not in fields:
            step_fields = {**fields, **retraction_fields(target, reader.agency, str(fields["reason"]))}
        else:
            step_fields = dict(fields)
        if target.type == "alert" and names.targets is not None:
            own_names = names._replace(targets=list_wanted(to_wanted_alert(reader.imported_fields(record))))
        change = apply_step(
            target, _draft(target, name, step_fields), reader.agency, reader.rows[record]["key"] or target.short
        )
        change.is_imported, change.names = True, own_names
        changes.append(change)
        if name == "retract" and "undo" in fields:  # a correction may follow
            targets[record] = replace(target, cause=target.end_cause, retraction="")
        elif name == "decline":  # and here the opposite proposal
            still_open = {id_: row for id_, row in target.proposals.items() if id_ != fields["proposal"]}
            targets[record] = replace(target, proposals=still_open)
    return changes


def _may_end_others(row: ImportedRecordRow) -> bool:
    return row["type"] == "alert" and row["fields"].get("kind") != "alert"


def _draft(target: Target, name: str, fields: Mapping[str, Value]) -> Draft:
    if name == "retract" and target.saw is None:  # no step has changed it, so there is nothing to replace
        return "step", encode_step(target.record, name, fields), (target.record,)
    return step_draft(target, name, fields)


def load_row_targets(session: Session, reader: RecordReader, steps: Sequence[Step]) -> dict[bytes, Target]:
    """Return the records of these steps. Most that are only retracted need not be read a second time."""
    rows = {row["record"]: row for row in reader.load([record for record, _name, _fields in steps], with_fields=True)}
    changed = {record for record, name, _fields in steps if name != "retract"}
    changed.update(record for record, row in rows.items() if row["is_touched"] or _may_end_others(row))
    targets = {
        facts.record: facts.target for facts in reader.list_facts(record for record in rows if record in changed)
    }
    for record, row in rows.items():
        if record not in targets:
            targets[record] = _to_untouched_target(row, reader.agency)
    if sealed_ids := [EntryId(record) for record in targets if record in reader.sealed]:
        with session.node() as node:
            threads = fetch_threads(session.home, node, session.key[1].public, sealed_ids)
            view = complete_threads(node, threads.open(session.signer(session.key[0])[0]), sealed_ids)
        spaces = {arrived.entry.id: Space(arrived.entry.space or b"") for arrived in view.sealed.entries}
        for record in sealed_ids:
            targets[record] = replace(targets[record], mine=view, readers=view.sealed.held.definitions[spaces[record]])
    return targets


def _to_untouched_target(row: ImportedRecordRow, agency: str) -> Target:
    record, values = EntryId(row["record"]), dict(row["fields"])
    ends_ms = expiry_ms(row["type"], values)
    cause = "expired" if ends_ms is not None and ends_ms <= wall_ms() else ""
    return Target(
        record, row["type"], agency, handling_level(row["handling"]), record.hex(), {}, values, {}, {}, cause=cause
    )
