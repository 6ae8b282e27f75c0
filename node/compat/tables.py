"""Released functions of import and export that printed their outcome and returned an exit status."""

from collections.abc import Iterable, Sequence
from pathlib import Path

from keys.errors import StorageError
from ledger.entries.ledger import Ledger
from node.app.core.session import Session
from node.app.reading.store import damage_notices
from node.app.tables.column_formats import cleaned, is_total_label, number_in
from node.app.tables.import_rows import ImportOptions, import_rows
from node.app.tables.table_rows import ImportedRow
from node.cli.commands.import_export.importing import print_import
from node.cli.terminal.prompter import print_notices
from protocol.frame import Draft
from protocol.ids import EntryId


def take(
    session: Session,
    brought: Iterable[ImportedRow],
    header: Sequence[str],
    rows: int,
    name: str,
    *,
    left_out: int = 0,
    options: ImportOptions,
) -> int:
    result = import_rows(session, brought, name, options, row_count=rows, header=header, total_line=left_out)
    return print_import(session, result, options)


def write_all(session: Session, kind: str, drafts: list[Draft]) -> list[EntryId]:
    return session.write(kind, drafts, show_progress=False)


def told_damage(ledger: Ledger, file: Path) -> int:
    print_notices(damage_notices(ledger.damage, file))
    return StorageError.exit_code if ledger.damage else 0


def is_total(cells: Sequence[str], width: int) -> bool:
    """Return whether a row holds totals: a label that says so, and otherwise only numbers. `width` is the header's."""
    values = [cleaned(cell) for cell in cells if cell.strip()]
    words = [cell for cell in values if all(number_in(cell, mark) is None for mark in ".,")]
    return len(words) == 1 and is_total_label(words[0]) and 1 < len(values) < max(3, width)
