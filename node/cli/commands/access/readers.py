"""`hamkor readers`: show or change named lists of readers (SPEC.md 13.9). `--to NAME` seals a record for one."""

from collections.abc import Sequence

from keys.errors import UsageError
from node.app.sealing.reader_lists import (
    NO_SUCH_LIST,
    ReaderListRow,
    change_reader_list,
    count_unreadable_entries,
    find_reader_lists,
)
from node.cli.parsing.arguments import Parser, add_key, add_yes, runs
from node.cli.terminal.output import alarm, bold, note, print_json, say, say_row
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.cli.views.written import print_delivery
from node.text.access import describe_crossed_change, reader_lines
from node.text.i18n import _, translate


def declare(parser: Parser) -> None:
    """Declare the arguments of `readers`."""
    runs(parser, readers, "hamkor readers shamol --add Tosheva,imt-4")
    parser.add_argument("name", nargs="?", metavar="LIST", help=_("the reader list (default: show all lists)"))
    parser.add_argument(
        "--add", action="append", metavar="NAME,...", help=_("add readers; they can also read earlier records")
    )
    parser.add_argument(
        "--remove", action="append", metavar="NAME,...", help=_("remove readers; they cannot read new records")
    )
    parser.add_argument(
        "--unread", action="store_true", help=_("show who to ask about entries that this node cannot decrypt")
    )
    add_yes(parser)
    add_key(parser)


def readers(
    session: TerminalSession, *, name: str | None, add: list[str] | None, remove: list[str] | None, unread: bool
) -> int:
    """Show lists, or change one. Exits with 1 if there is nothing to show, or the person declines the change."""
    if add or remove:
        if not name:
            raise UsageError("which list? For example: hamkor readers shamol --add Tosheva")
        change = change_reader_list(session, name, add=add or [], remove=remove or [])
        print_notices(change.notices)
        if change.is_declined:
            return 1
        _print_lists(session, change.lists)
        print_delivery(session, change)
        return 0
    if unread:
        return _print_unreadable(session)
    lists = find_reader_lists(session, name)
    _print_lists(session, lists)
    if not lists:
        note(translate(NO_SUCH_LIST))
    return 0 if lists else 1


def _print_unreadable(session: TerminalSession) -> int:
    """Print who can read the entries that this node cannot open, and return the exit status."""
    rows = count_unreadable_entries(session)
    if session.json:
        print_json({"unread": rows})
    else:
        for row in rows:
            say_row(_("{entries} for {readers}").format(entries=row["count"], readers=row["readers"]))
    return 0 if rows else 1


def _print_lists(session: TerminalSession, lists: Sequence[ReaderListRow]) -> None:
    if session.json:
        print_json({"lists": lists})
        return
    for row in lists:
        say_row(bold(row["list"]))
        members = [reader | {"list": ""} for reader in row["readers"]]  # the heading has named the list
        for line in reader_lines({"readers": members, "former": row["former"], "since_ms": None, "author": None}):
            say_row("  " + line)
        if row["waiting"]:
            text = _("waiting for the list's keys, which are sent when another reader next uses hamkor: {names}")
            say("  " + text.format(names=", ".join(row["waiting"])))
        for crossing in row["crossed"]:
            alarm(describe_crossed_change(crossing))
