"""Describes the rows and records that a plan lists. Of a marked record it shows no value without a purpose."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

from ledger.records.field_values import names
from ledger.records.view import summary
from node.app.core.interaction import can_ask
from node.app.core.session import Session
from node.app.tables.importing.changed_rows import Correction
from node.app.tables.importing.options import PlannedRow, RowReason
from node.app.tables.importing.record_facts import RecordFacts, RecordReader
from node.app.writing.differences import describe_difference
from node.text.i18n import _
from node.text.labels import in_words, label
from node.text.notices import Notice
from protocol.codec import Value

ROWS_SHOWN: Final = 8  # of each kind, where the rest of the plan must stay in sight
_DAY_CHARS: Final = 10


def summarize_row(line: int, record: bytes, why: RowReason, fields: Mapping[str, Value]) -> PlannedRow:
    text = "; ".join(names(fields.get("targets"))) or in_words(summary(fields))
    text = f"{str(fields.get('seized_at', ''))[:_DAY_CHARS]} {text}".strip()
    return PlannedRow(line, str(fields.get("import_key", "")), record, why, changes=(text,))


def describe_gone(session: Session, reader: RecordReader, records: Sequence[bytes]) -> list[PlannedRow]:
    return [
        PlannedRow(0, "", row["record"], "gone", changes=(_("marked"),))
        if row["is_marked"] and not session.purpose()
        else summarize_row(0, row["record"], "gone", row["fields"])
        for row in reader.load(records, with_fields=True)
    ]


def describe_correction(session: Session, change: Correction) -> PlannedRow:
    lines = describe_changes(session, change.facts, change.changed)
    return PlannedRow(change.row.line, change.row.key, change.record, "changed", change.fields, tuple(lines))


def describe_changes(session: Session, facts: RecordFacts, values: Mapping[str, Value]) -> list[str]:
    target = replace(facts.target, values={**facts.values, "tags": [*sorted(facts.target.tags)]})
    return describe_difference(session, target, values)


def list_rows(heading: str, rows: Sequence[PlannedRow], count: int = 0) -> Iterator[Notice]:
    """Yield a heading with the count, and the first rows; all of them for a program."""
    shown = rows[:ROWS_SHOWN] if can_ask() else rows
    if rows:
        yield Notice(heading.format(count=count or len(rows)))
    yield from (Notice(f"    {describe_row(row).text}") for row in shown)
    if (more := (count or len(rows)) - len(shown)) and rows:
        yield Notice("    " + _("and {count} more").format(count=more))


def describe_row(row: PlannedRow) -> Notice:
    """Say what a row has or changes, or why it is withheld."""
    if row.changes:
        text = " ".join(filter(None, [row.record.hex()[:7], "; ".join(row.changes)]))
    else:
        text = {
            "outdated": _("the row has an earlier value of record {id}, which stays as it is"),
            "erased": _("withheld, because its record {id} was erased"),
            "closed": _("withheld, because its record {id} is closed and will be erased"),
            "retracted": _("withheld, because its record {id} was retracted"),
            "changed": _("the row has changed since it was imported as record {id}, and is left out"),
            "disputed": _("the row and an officer have changed the same value of record {id}; the officer's stays"),
        }[row.why].format(id=row.record.hex()[:10])
        if row.fields:
            field_names = map(label, row.fields) if can_ask() else row.fields
            text += f" ({', '.join(field_names)})"
    text = f"{row.key[:60]}: {text}" if row.key else text
    return Notice(_("line {line}: {reason}").format(line=row.line, reason=text) if row.line else text)
