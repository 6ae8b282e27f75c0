"""`hamkor report`: the paper on a period's seizures, to print and sign."""

import shlex
import sys
from pathlib import Path

from keys.errors import LocalError, UsageError
from keys.files import written_file
from keys.paths import exists
from ledger.search.language.periods import parse_last_hours, parse_period
from node.app.analysis.report import gather_report
from node.app.core.files import check_target, numbered_paths
from node.app.core.interaction import can_ask
from node.app.network.freshness import warn_if_stale
from node.cli.parsing.arguments import Parser, add_own_key, add_why, list_of, runs
from node.cli.terminal.output import alarm, note, print_json, say
from node.cli.terminal.prompt import line
from node.cli.terminal.session import TerminalSession
from node.cli.views.gaps import count_masked
from node.reports.paper import no_match_warning, paper_lines, render_paper
from node.reports.seizures import render_report
from node.system.clock import wall_ms
from node.text.formatting import when
from node.text.i18n import _, language


def declare(parser: Parser) -> None:
    runs(parser, report, _("hamkor report last month"))
    text = _("a period, and search words as for find; the annex lists seizures, or the type given with type:")
    list_of(parser, "words", str, "QUERY", nargs="*", text=text)
    parser.add_argument(
        "-o",
        "--output",
        type=Path,
        metavar="FILE",
        help=_("the file to write (default: named after the date and time)"),
    )
    parser.add_argument(
        "--sealed", action="store_true", help=_("include sealed records; each sheet names their readers")
    )
    parser.add_argument(
        "--full", action="store_true", help=_("write the detailed version, with ids, conflicts and requests")
    )
    add_why(parser)
    add_own_key(parser)


def report(
    session: TerminalSession, *, words: list[str], output: Path | None, sealed: bool = False, full: bool = False
) -> int:
    """Write the report as one self-contained HTML file, and print a summary of it."""
    is_new, output = output is None, output or _unused_file_name()
    check_target(output)
    query = _ask_period() if not words and can_ask() and not session.json else " ".join(words)
    is_paper_seen = sys.stdout.isatty() and not full and not session.json
    content = gather_report(session, query, sealed=sealed, full=full, counts_all_types=not is_paper_seen)
    page = render_report(content, _, language()) if full else render_paper(content)
    mode = 0o600 if content["marked"] or content["sealed"] else 0o666
    try:
        with written_file(output, mode=mode, fresh=is_new) as file:
            file.write(page.encode())
    except OSError as error:
        raise LocalError("{file} cannot be written: {why}", file=output, why=error) from None
    if session.json:
        print_json({"file": str(output), "records": content["match_count"]})
        return 0
    say(
        "\n".join(paper_lines(content))
        if is_paper_seen
        else _("{file}: {count} records").format(file=output, count=content["match_count"])
    )
    count_masked(content["masked"])
    if content["cut"]:
        note(content["cut"])
    if sys.stdout.isatty():
        say(_("Open it in a browser, and print it there with Ctrl-P:"))
        say(f"  xdg-open {shlex.quote(str(output))}")
    if warning := no_match_warning(content):
        alarm(warning)
        note(_("For all seizures of a period, type only: hamkor report"))
    warn_if_stale(session)
    return 0


def _unused_file_name() -> Path:
    stem = f"report-{when(wall_ms()).replace(' ', '-').replace(':', '')}"
    return next(path for path in numbered_paths(Path(stem), ".html") if not exists(path))


def _ask_period() -> str:
    """Ask for a period, and return it as the words of a query; "" for all time."""
    offered = (_("this month"), _("last month"), _("last week"), _("this year"), _("all time"))
    note(_("For which period? Type a number, or a period: December, 2025, from 1 to 15 March"))
    note("  " + "  ".join(f"{number} {words}" for number, words in enumerate(offered, 1)))
    numbered = {str(number): words for number, words in enumerate(offered, 1)}
    while True:
        try:
            typed = line("  [1] > ") or "1"
        except EOFError:
            raise UsageError("no text was given; nothing was done") from None
        typed = numbered.get(typed, typed)
        if typed.casefold() == offered[-1]:
            return ""
        if hours := parse_last_hours(typed):
            return f"since:{hours}h"
        if days := parse_period(typed, wall_ms()):
            return f"since:{days[0]} until:{days[1]}"
        note("  " + _("{text} is not recognised as a period; try: 01.03.2026 - 15.03.2026").format(text=repr(typed)))
