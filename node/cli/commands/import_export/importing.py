"""Imports a table or a bundle and prints the outcome, for `hamkor import` and `add`."""

import shutil
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import asdict, replace
from pathlib import Path
from shlex import join

from keys.errors import LocalError, UsageError
from keys.paths import is_file
from keys.translatable import translatable
from node.app.tables.column_maps import written_map
from node.app.tables.editions import UndoneEdition, undo_edition
from node.app.tables.import_file import import_records
from node.app.tables.importing.edition_list import list_editions
from node.app.tables.importing.options import ImportOptions, ImportResult, PlannedRow
from node.cli.terminal.output import note, print_json, say
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.cli.views.bundles import print_admitted
from node.cli.views.outcome_json import print_outcome_json
from node.home.command_lines import command_for
from node.text.formatting import when
from node.text.i18n import _
from protocol.codec import Value
lazy from node.app.admin.bundle_files import admit_bundle
lazy from node.app.stick.folder import has_our_name


def import_file(
    session: TerminalSession, *, file: Path | None, undo: str | None, list_: bool, options: ImportOptions
) -> int:
    if list_:
        return print_editions(session)
    if undo is not None:
        return undo_import(session, undo, options=options)
    if file is None:
        raise UsageError("which file? give its name, or - for standard input")
    if _is_bundle_or_missing(file):
        if options.readers and is_file(file):
            raise UsageError("a bundle is imported as it was signed, so it cannot be sealed")
        return import_bundle(session, file=file)
    with named_file(file) as (path, file_name):
        try:
            result = import_records(session, path, file_name, with_consent(session, options))
        except LocalError as error:
            raise _explain_stick_file(session, file, error) from None
        return print_import(session, result, options)


def with_consent(session: TerminalSession, options: ImportOptions) -> ImportOptions:
    """Return the options with the second meaning that --yes has for an import: the source is not cut off."""
    return replace(options, confirms_retractions=session.yes)


def _explain_stick_file(session: TerminalSession, file: Path, error: LocalError) -> LocalError:
    """Return `error`, or better advice with the same exit status if `hamkor stick` wrote the file."""
    if not has_our_name(file):
        return error
    command = command_for(session.home_path, join(["stick", str(file.parent)]))
    text = translatable("{file} was written by hamkor stick; to import it: {command}", file=file, command=command)
    return UsageError(text) if isinstance(error, UsageError) else LocalError(text)


def import_bundle(session: TerminalSession, *, file: Path) -> int:
    answer = admit_bundle(session, file)
    if session.json:
        print_json(answer)
    else:
        print_admitted(answer)
    return 0


def print_editions(session: TerminalSession) -> int:
    editions = list_editions(session)
    if session.json:
        print_json({"editions": [asdict(edition) for edition in editions]})
        return 0 if editions else 1
    for edition in editions:
        say(f"{edition.id}  {when(edition.time_ms)}  {edition.author}  {edition.title}  {edition.describe_counts()}")
    return 0 if editions else 1


def undo_import(session: TerminalSession, name: str, *, options: ImportOptions) -> int:
    """Take back an edition. Exits with 1 if there is none, or the person declines."""
    undone = undo_edition(session, name, is_dry_run=options.dry_run)
    if session.json:
        print_outcome_json(asdict(undone or UndoneEdition(name, 0, 0, 0)))
    elif undone:
        say(undone.describe(is_dry_run=options.dry_run))
    return 0 if undone else 1


def print_import(session: TerminalSession, result: ImportResult, options: ImportOptions) -> int:
    """Print the outcome of an import. Return 1 if rows were refused or left undecided, or the person stopped."""
    if result.declined_map is not None:
        note(_("nothing was written; edit this column map, and give it with --map:"))
        say(written_map(result.declined_map).rstrip())
        return 1
    if session.json:
        print_outcome_json(
            {
                "rows": result.counts.rows,
                "written": result.written,
                "known": result.counts.known,
                "refused": result.counts.refused,
                "would_write": result.counts.new,
                "problems": [{"line": line, "reason": reason} for line, reason in result.problems],
                "corrected": result.counts.corrected,
                "withdrawn": result.counts.gone,
                "restored": result.counts.restored,
                "hidden": result.counts.hidden,
                "withheld": [_set_aside_json(row) for row in result.set_aside if row.why != "changed"],
                "withheld_count": result.counts.withheld,
                "changed": [_set_aside_json(row) for row in result.set_aside if row.why == "changed"],
                "changed_count": result.counts.changed,
                "corrections": [*map(_set_aside_json, result.corrections)],
                "gone": [{"key": row.key, "id": row.record.hex(), "summary": row.changes[0]} for row in result.gone],
                "ended": result.counts.ended,
                "register": result.register,
                "edition": result.edition or None,
                "left_out_columns": [*result.left_out_columns],
                "left_out": [row._asdict() for row in result.left_out],
                "left_out_counts": dict(result.left_out_counts),
                "warnings": [warning.text for warning in result.warnings],
            },
            result.notices,
        )
    else:
        print_notices(result.notices)
        say(result.summary(is_dry_run=options.dry_run))
    return int(result.is_unsettled)


def _set_aside_json(row: PlannedRow) -> dict[str, Value]:
    details: dict[str, Value] = {"why": row.why}
    if row.why == "changed":
        details = {"fields": [*row.fields], "changes": [*row.changes]}
    return {"line": row.line, "key": row.key, "id": row.record.hex(), **details}


@contextmanager
def named_file(path: Path) -> Iterator[tuple[Path, str]]:
    """Yield a file that can be read several times, and its name. For "-", that is a copy of standard input.

    The copy has no name, so nothing is left of a table that was to be sealed, however the command ends.
    """
    if str(path) != "-":
        yield path, path.name
        return
    with tempfile.TemporaryFile() as file:
        try:
            shutil.copyfileobj(sys.stdin.buffer, file)
            file.flush()
        except OSError as error:
            raise LocalError("a temporary file cannot be written: {why}", why=error) from None
        yield Path(f"/proc/self/fd/{file.fileno()}"), _("standard input")


def _is_bundle_or_missing(path: Path) -> bool:
    """Return whether the path is one of hamkor's own files, or no file at all. The bundle import reports errors."""
    if str(path) == "-":
        return False
    if not is_file(path):
        return True
    with path.open("rb") as file:
        return file.read(7) == b"hamkor "
