"""Turns the rows of an import into the changes that the write path checks and signs."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final, cast

from node.app.core.interaction import notify, progress
from node.app.core.session import Session
from node.app.tables.importing.changed_rows import Correction
from node.app.tables.importing.checked_rows import NewRow
from node.app.tables.importing.record_facts import RecordReader
from node.app.tables.limits import batches
from node.app.writing.change import RecordChange, apply_step
from node.app.writing.path import write_changes
from node.app.writing.read import step_draft
from node.app.writing.target import Target
from node.text.i18n import _
from protocol.body import encode_step
from protocol.codec import Value
from protocol.compartment import Definition, Space
from protocol.entry import EntryId
from protocol.frame import Draft
lazy from node.client.sealed_threads import complete_threads, fetch_threads, refetch_threads

_STEPS_AT_ONCE: Final = 1000  # between two displays of the progress

type Step = tuple[bytes, str, Mapping[str, Value]]  # a record, the name of a step on it, and that step's fields


def to_record(new: NewRow, readers: list[str]) -> RecordChange:
    fields = new.row.fields
    return RecordChange(new.row.type, fields, ("record", new.body, ()), fields, readers=readers, is_imported=True)


def list_correcting_steps(change: Correction, bookkeeping: Mapping[str, Value]) -> Iterator[Step]:
    """The index finds an edition's change of tags by the correction that follows it."""
    tags = {*change.facts.target.tags}
    if differences := {
        name: [*sorted(one)] for name, one in (("add", change.tags - tags), ("remove", tags - change.tags)) if one
    }:
        yield change.record, "tag", cast("dict[str, Value]", differences)
    yield change.record, "amend", {"set": {**bookkeeping, **change.values}}


def draft_step(reader: RecordReader, step: Step) -> tuple[Target, Draft]:
    """Return a step with its record. Raises UsageError if it is too large."""
    record, name, fields = step
    if (name != "retract" or reader.rows[record]["is_touched"]) and (facts := reader.facts(record)):
        return facts.target, step_draft(facts.target, name, fields)
    target = Target(EntryId(record), "", reader.agency, "", record.hex(), {}, {}, {}, {})  # which saves reading it
    return target, ("step", encode_step(target.record, name, fields), (target.record,))


def write_steps(session: Session, reader: RecordReader, steps: Sequence[Step]) -> None:
    """Sign steps on records that the reader has loaded, and show the progress."""
    done = 0
    reader.list_touched(record for record, _name, _fields in steps)  # all at once, and not one for each step
    with progress(_("rows")) as bar:
        for batch in batches(steps, _STEPS_AT_ONCE):
            drafts = [draft_step(reader, step) for step in batch]
            bar.clear()
            for changes in read_row_steps(session, reader, drafts):
                for notice in write_changes(session, changes).notices:
                    notify(notice)
            bar.count(done := done + len(batch), len(steps))


def read_row_steps(
    session: Session, reader: RecordReader, steps: Sequence[tuple[Target, Draft]]
) -> Iterator[list[RecordChange]]:
    """Yield steps, each given with its record, in groups that have the same readers. Sign each before the next."""
    yield _to_changes(reader.agency, (step for step in steps if step[0].record not in reader.sealed))
    sealed_steps = [step for step in steps if step[0].record in reader.sealed]
    if not sealed_steps:
        return
    signer, ids = session.signer(session.key[0])[0], [target.record for target, _draft in sealed_steps]
    with session.node() as node:
        decrypted = complete_threads(node, fetch_threads(session.home, node, signer.public, ids).open(signer), ids)
    spaces = {arrived.entry.id: Space(arrived.entry.space or b"") for arrived in decrypted.sealed.entries}
    groups: dict[Definition, list[tuple[Target, Draft]]] = {}
    for target, draft in sealed_steps:
        groups.setdefault(decrypted.sealed.held.definitions[spaces[target.record]], []).append((target, draft))
    for index, (readers, group) in enumerate(groups.items()):
        if index:  # with the keys that were just made
            with session.node() as node:
                decrypted = refetch_threads(session.home, node, decrypted, [target.record for target, _draft in group])
        yield _to_changes(
            reader.agency, ((replace(target, mine=decrypted, readers=readers), draft) for target, draft in group)
        )


def _to_changes(agency: str, steps: Iterable[tuple[Target, Draft]]) -> list[RecordChange]:
    changes = [apply_step(target, draft, agency) for target, draft in steps]
    for change in changes:
        change.is_imported = True
    return changes
