"""`hamkor stick`: import what is on a stick, and write on it what other nodes lack."""

from collections.abc import Mapping, Sequence
from pathlib import Path

from keys.errors import StorageError
from node.app.stick.exchange import exchange_with_stick
from node.app.stick.summary import (
    describe_imported,
    describe_urgent,
    describe_written,
    exchange_notes,
    exchange_warnings,
)
from node.app.stick.sync import ExchangeReport
from node.cli.parsing.arguments import Parser, add_passphrase, runs
from node.cli.terminal.output import hanging_lines, print_json, red, say_lines
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, stick, "hamkor stick /media/stick")
    parser.add_argument("folder", type=Path, metavar="FOLDER", help=_("the USB drive, or a folder on it"))
    add_passphrase(parser)


def stick(session: TerminalSession, *, folder: Path) -> int:
    """Exchange entries with a stick. Exits with 1 if anything was not imported or did not fit.

    If no new file could be written, its error is raised after the summary is printed.
    """
    result = exchange_with_stick(session, folder)
    report, urgent_counts = result.report, result.urgent_counts
    warnings = list(exchange_warnings(report))
    if session.json:
        print_json(_json_answer(report, urgent_counts))
    else:
        rows = [(_("imported"), _imported_text(report, urgent_counts))]
        rows += [(_("exported"), describe_written(report))] if report.path is not None else []
        rows += [(_("note"), text) for text in exchange_notes(report)]
        rows += [(_("now"), _next_step(report.path, is_here=result.is_on_own_disk))] if report.path is not None else []
        _print_rows(rows, warnings)
    if report.failure is not None:
        raise report.failure
    return StorageError.exit_code if report.store_damage else int(bool(warnings))


def _json_answer(report: ExchangeReport, urgent_counts: Mapping[str, int]) -> dict[str, object]:
    load = report.load
    new_file = {
        "file": str(report.path),
        "bytes": report.size_bytes,
        "entries": load.entries,
        "files": load.files,
        "for": report.lacking,
        "no_room": {"entries": load.entries_over, "files": load.files_over},
        "files_elsewhere": load.files_elsewhere,
    }
    stays = {
        **dict.fromkeys(report.closed, "closed"),
        **dict.fromkeys(report.damaged, "damaged"),
        **dict.fromkeys(report.kept_for_others, "kept"),
        **dict.fromkeys(report.stuck, "stuck"),
    }
    return {
        "took": {"entries": report.entries, "files": report.files, "heard_ms": report.heard_ms, **urgent_counts},
        "left": None if report.path is None else new_file,
        "stays": {str(path): why for path, why in stays.items()},
        "behind": report.is_behind,
        "no_receipts": report.no_receipts,
        "damage": report.store_damage,
    }


def _print_rows(rows: Sequence[tuple[str, str]], warnings: Sequence[str]) -> None:
    """Print (label, text) rows in two columns. The warnings go before the last row, but never first."""
    label = _("warning")
    width = max(len(name) for name in (label, *(name for name, _text in rows))) + 3
    lines = [hanging_lines(name.ljust(width), text, width) for name, text in rows]
    position = max(1, len(lines) - 1)
    lines[position:position] = [hanging_lines(label.ljust(width), text, width, red) for text in warnings]
    say_lines(line for row in lines for line in row)


def _imported_text(report: ExchangeReport, urgent_counts: Mapping[str, int]) -> str:
    """Describe what was imported, from which nodes, and what in it is urgent."""
    text, counts = describe_imported(report), describe_urgent(urgent_counts)
    return f"{text}. " + _("For you: {counts}. To read them: hamkor news").format(counts=counts) if counts else text


def _next_step(path: Path, *, is_here: bool) -> str:
    if is_here:
        return _("this folder is on the node's own disk, not on a USB drive: take {file} to the next node").format(
            file=path
        )
    return _("unplug the USB drive; run the same command at the next node")
