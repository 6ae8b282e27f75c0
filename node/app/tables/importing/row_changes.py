"""Turns the rows of an import into the changes that the write path checks and signs."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from ledger.records.document import FIELD
from node.app.core.session import Session
from node.app.tables.importing.changed_rows import Correction
from node.app.tables.importing.checked_rows import CheckedRow
from node.app.tables.importing.record_facts import RecordReader
from node.app.writing.change import RecordChange, apply_step
from node.app.writing.target import Target
from protocol.compartment import Definition, Space
from protocol.entry import EntryId
from protocol.frame import Draft


def to_record(row: CheckedRow, readers: list[str]) -> RecordChange:
    return RecordChange(row.type, row.fields, ("record", row.body, ()), row.fields, readers=readers, is_imported=True)


def bare_target(session: Session, record: bytes) -> Target:
    """Return one of the agency's records for a step that needs none of its content, which saves reading it."""
    return Target(EntryId(record), "", session.key[1].agency, "", record.hex(), {}, {}, {}, {})


def corrected_target(session: Session, correction: Correction) -> Target:
    values, mark, cause = correction.before
    target = bare_target(session, correction.record)
    live = {FIELD + "handling": correction.handling_steps}
    return replace(target, type=correction.row.type, values=dict(values), marked=mark, cause=cause, live=live)


def read_row_steps(
    session: Session, reader: RecordReader, steps: Sequence[tuple[Target, Draft]]
) -> Iterator[list[RecordChange]]:
    """Yield steps, each given with its record, in groups that have the same readers. Sign each before the next."""
    yield _to_changes(step for step in steps if step[0].record not in reader.sealed)
    sealed_steps = [step for step in steps if step[0].record in reader.sealed]
    if not sealed_steps:
        return
    from node.client.sealed_threads import complete_threads, fetch_threads, refetch_threads  # few imports seal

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
        yield _to_changes((replace(target, mine=decrypted, readers=readers), draft) for target, draft in group)


def _to_changes(steps: Iterable[tuple[Target, Draft]]) -> list[RecordChange]:
    changes = [apply_step(target, draft, target.agency) for target, draft in steps]
    for change in changes:
        change.is_imported = True
    return changes
