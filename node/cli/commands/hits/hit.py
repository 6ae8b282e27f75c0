"""`hamkor hit`: ask whether another agency is watching a plate, a phone, a document, a device or a person."""

from dataclasses import dataclass
from pathlib import Path
from typing import Final

from keys.errors import IndexBehindError, UsageError
from ledger.hits.forms import forms_of, list_texts, unique_selectors
from node.app.core.typed_text import text_of
from node.app.hits.ask import ask_agencies, describe_compared, read_typed_target
from node.app.hits.summaries import is_answered
from node.cli.parsing.arguments import Parser, add_key, list_of, runs
from node.cli.terminal.output import hanging_lines, print_json, say, say_lines
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.cli.views.hit_lines import answer_lines, on_record_lines
from node.text.formatting import abbreviate_list
from node.text.i18n import _
from protocol.hit import KEEP, ONCE, SILENT, Selector
lazy from node.cli.commands.hits.selector_file import read_selector_file

_WAIT_S_MAX: Final = 3600


@dataclass
class HitOptions:
    """What to ask about, and how."""

    what: list[str]
    file: Path | None = None
    column: str | None = None
    mode: str = ONCE
    phone: str | None = None
    wait: int = 5
    sheet: str | None = None


def declare(parser: Parser) -> None:
    """Declare the arguments of `hit`."""
    runs(parser, hit, "hamkor hit 01A777BC --why 'stop at Sariosiyo, papers do not fit'")
    what = _("a plate, phone, document or device, or a name with the year of birth")
    list_of(parser, "what", str, "WHAT", nargs="*", text=what)
    parser.add_argument(
        "--why",
        metavar="TEXT",
        help=_("your purpose; your desk can read it, and so can anyone who watches the same target"),
    )
    parser.add_argument("--file", type=Path, help=_("a list or table with one target per row; - is standard input"))
    parser.add_argument(
        "--column", metavar="NAME", help=_("the column to use, by its heading or number; several are joined with +")
    )
    parser.add_argument("--sheet", metavar="NAME", help=_("which sheet of a workbook to read"))
    modes = parser.add_mutually_exclusive_group()
    for flag, mode, text in (
        (
            "--keep",
            KEEP,
            _("watch the target for 180 days: anyone who asks about it is told to call you, and you are notified"),
        ),
        ("--silent", SILENT, _("the same, but anyone who asks about them is told nothing")),
    ):
        modes.add_argument(flag, dest="mode", action="store_const", const=mode, default=ONCE, help=text)
    parser.add_argument("--phone", metavar="NUMBER", help=_("your phone number; it is saved for next time"))
    parser.add_argument("--wait", type=int, default=5, metavar="S", help=_("seconds to wait for answers (default: 5)"))
    add_key(parser)


def hit(session: TerminalSession, *, options: HitOptions) -> int:
    """Ask, and print the answers.

    Exits with 0 on a hit, which includes a colleague's target and an alert in force; with 9 while some agency has not
    answered; else with 1.
    """
    selectors = _read_selectors(options)
    if not 0 <= options.wait <= _WAIT_S_MAX:
        raise UsageError("--wait must be 0 to {most} seconds", most=_WAIT_S_MAX)
    compared = describe_compared(selectors)
    if not session.json:
        say(abbreviate_list(list_texts(selectors)))
        say_lines(line for text in compared for line in hanging_lines("  ", text, 4))
    mode, phone, wait_s = options.mode, options.phone, options.wait
    report = ask_agencies(session, selectors, mode=mode, phone=phone, wait_s=wait_s, searches=True)
    if session.json:
        extra_keys = {"compared": compared, "on_record": report.on_record.matches}
        extra_keys["near_alerts"] = report.on_record.near_alerts
        print_json({"ids": report.ids, "rows": report.rows, "no_desk": report.no_desk, **extra_keys})
    else:
        say_lines(on_record_lines(report.on_record.matches))
        say_lines(on_record_lines(report.on_record.near_alerts, _("Similar alerts in force")))
        say_lines(answer_lines(report.rows[0], report.answers) if report.rows else [])
        print_notices([*report.warnings, *report.on_record.notices])
        for notice in report.advice:
            say(notice.with_advice())
    if report.is_hit:
        return 0
    return 1 if report.rows and all(map(is_answered, report.rows)) else IndexBehindError.exit_code


def _read_selectors(options: HitOptions) -> list[Selector]:
    """Return the selectors on the command line and in the file, without duplicates.

    Words that are no selectors by themselves are read together as one, as in: Karimov Olim 1985.
    """
    if options.file is not None:
        typed = [selector for word in options.what for selector in read_typed_target(word)]
        return unique_selectors([*typed, *read_selector_file(options.file, options.column, options.sheet)])
    words = options.what or [text_of([], _("Plate, phone, or name with the year of birth"))]
    is_one_text = not any(" " in word for word in words) and sum(map(_looks_complete, words)) <= 1
    if is_one_text and not all(map(forms_of, words)):
        words = [" ".join(words)]
    return unique_selectors(selector for word in words for selector in read_typed_target(word))


def _looks_complete(word: str) -> bool:
    """Return whether a word has digits, and is too long to be just one group of a plate or a phone number."""
    return len(word) > 6 and any(map(str.isdigit, word))
