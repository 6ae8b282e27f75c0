"""`hamkor consultations`: who read marked records, when, what for, and through which node."""

from typing import Any

from node.app.core.session import Session
from node.app.reading.reader import answer_map, answer_rows, open_reading
from node.cli.parsing.arguments import Parser, add_own_key, runs
from node.cli.terminal.output import note, print_json, red, say
from node.cli.views.gaps import tell_cut
from node.text.formatting import when
from node.text.i18n import _

_RECORDS_SHOWN = 8  # of one consultation, in a line


def declare(parser: Parser) -> None:
    """The arguments of `consultations`."""
    runs(parser, consultations, "hamkor consultations tosheva --since 7d")
    parser.add_argument(
        "about",
        nargs="?",
        metavar="ID_OR_OFFICER",
        help=_("a record, by its id's first digits, or an officer or account (default: all)"),
    )
    parser.add_argument("--since", metavar="TIME", help=_("from then on: 2026-03-14T22:00, 3d"))
    parser.add_argument("--until", metavar="TIME", help=_("up to then"))
    parser.add_argument("--limit", type=int, default=100)
    add_own_key(parser)


def consultations(session: Session, *, about: str | None, since: str | None, until: str | None, limit: int) -> int:
    """`consultations`: exit 1 when none is known here."""
    with open_reading(session) as node:
        answer = answer_map(node.ask("consultations", about=about, since=since, until=until, limit=limit))
    rows, waiting = answer_rows(answer["rows"]), answer_rows(answer["pending"])
    if session.json:
        print_json(answer)
        return 0 if rows or waiting else 1
    for row in waiting:
        _say(row, _("through this node"), red("  " + _("waits to be written into its log")))
    for row in rows:
        state = "" if row["status"] == "ok" else red(f"  [{_(str(row['status']))}]")
        _say(row, _("through {node}").format(node=f"{row['node']['agency']}/{row['node']['name']}"), state)
    tell_cut(len(rows), answer.get("total"))
    if not rows and not waiting:
        note(_("no consultation is known here"))
    return 0 if rows or waiting else 1


def _say(row: dict[str, Any], through: str, state: str) -> None:
    officer = row["officer"]
    who = row["user"]
    if officer:
        name = officer["name"] or officer["key"][:12]
        who = (
            f"{name} ({who})"
            if row["signed"]
            else _("{account}, as {name} without a signature").format(account=who, name=name)
        )
    shown = ", ".join(record["short"] for record in row["records"][:_RECORDS_SHOWN]) or _("searched, and found none")
    more = len(row["records"]) - _RECORDS_SHOWN
    tail = " " + _("and {count} more").format(count=more) if more > 0 else ""
    say(f"{when(row['time_ms'])}  {who}  {row['command']}  {shown}{tail}  {through}" + state)
    say("    " + row["why"].replace("\n", " "))
