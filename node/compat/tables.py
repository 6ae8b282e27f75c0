"""Released functions of import and export that printed their outcome and returned an exit status."""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from itertools import islice
from pathlib import Path

from keys.errors import StorageError
from ledger.entries.ledger import Ledger
from node.app.core.store import damage_notices
from node.app.tables.column_formats import cleaned, is_total_label, number_in
from node.app.tables.import_rows import plan_rows, show_preview, sign_plan
from node.app.tables.importing.checked_rows import RowChecker
from node.app.tables.importing.options import ImportOptions
from node.app.tables.importing.plan import RowSource
from node.app.tables.importing.preview_text import problem_notice, sample_notices, total_notice
from node.app.tables.table_rows import ImportedRow
from node.cli.commands.import_export.importing import print_import
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.text.notices import Notice
from protocol.frame import Draft
from protocol.ids import EntryId


def take(
    session: TerminalSession,
    brought: Iterable[ImportedRow],
    header: Sequence[str],
    rows: int,
    name: str,
    *,
    left_out: int = 0,
    options: ImportOptions,
) -> int:
    plan, preview = plan_rows(session, RowSource(brought, rows, name), options)
    show_preview(preview, is_whole=options.dry_run and not session.json)
    result = sign_plan(session, plan, replace(preview, header=tuple(header)))
    notices = (*result.notices, total_notice(left_out)) if left_out else result.notices
    return print_import(session, replace(result, notices=notices), options)


def show_first(session: TerminalSession, brought: Iterable[ImportedRow], name: str, *, options: ImportOptions) -> None:
    """Show the first records of the file `name` as they would be signed, or say why they would be refused."""
    checker = RowChecker(session, name, options, {})
    for row in islice(brought, 3):
        if isinstance(checked := checker.check(row), Notice):
            print_notices([problem_notice(row.line, checked)])
        else:
            print_notices([*sample_notices(row.line, checked.fields)])


def write_all(session: TerminalSession, kind: str, drafts: list[Draft]) -> list[EntryId]:
    return session.write(kind, drafts, show_progress=False)


def told_damage(ledger: Ledger, file: Path) -> int:
    print_notices(damage_notices(ledger.damage, file))
    return StorageError.exit_code if ledger.damage else 0


def is_total(cells: Sequence[str], width: int) -> bool:
    """Return whether a row holds totals: a label that says so, and otherwise only numbers. `width` is the header's."""
    values = [cleaned(cell) for cell in cells if cell.strip()]
    words = [cell for cell in values if all(number_in(cell, mark) is None for mark in ".,")]
    return len(words) == 1 and is_total_label(words[0]) and 1 < len(values) < max(3, width)
