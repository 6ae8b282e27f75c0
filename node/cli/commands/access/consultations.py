"""`hamkor consultations`: show who read marked records, when, why, and through which node."""

from typing import Final

from node.api.arguments import LIMIT_MAX
from node.api.calls.readings import ConsultationsRequest, ReadingRow
from node.api.request import send
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.cli.parsing.arguments import Parser, add_own_key, runs
from node.cli.terminal.output import note, print_json, red, say
from node.cli.views.gaps import print_cut_notice
from node.text.cut_list import cut_by_option
from node.text.formatting import abbreviate_list, when
from node.text.i18n import _

_RECORDS_SHOWN_MAX: Final = 8  # in the line of one reading


def declare(parser: Parser) -> None:
    """Declare the arguments of `consultations`."""
    runs(parser, consultations, "hamkor consultations tosheva --since 7d")
    parser.add_argument(
        "about",
        nargs="?",
        metavar="ID_OR_OFFICER",
        help=_("a record (the start of its id), an officer or an account (default: all)"),
    )
    parser.add_argument("--since", metavar="TIME", help=_("start time: 2026-03-14T22:00, 3d"))
    parser.add_argument("--until", metavar="TIME", help=_("end time"))
    parser.add_argument("--limit", type=int, default=100)
    add_own_key(parser)


def consultations(session: Session, *, about: str | None, since: str | None, until: str | None, limit: int) -> int:
    """List the readings, newest first. Exits with 1 if none is known here."""
    with open_reading(session) as node:
        answer = send(node, ConsultationsRequest(about=about, since=since, until=until, limit=limit))
    status = 0 if answer["rows"] or answer["pending"] else 1
    if session.json:
        print_json(answer)
        return status
    for pending in answer["pending"]:
        _print_reading(pending, _("through this node"), red("  " + _("not yet written to the node's log")))
    for row in answer["rows"]:
        state = "" if row["status"] == "ok" else red(f"  [{_(row['status'])}]")
        _print_reading(row, _("through {node}").format(node=f"{row['node']['agency']}/{row['node']['name']}"), state)
    print_cut_notice(cut_by_option(answer["rows"], answer.get("total", 0), LIMIT_MAX))
    if status:
        note(_("this node knows of no consultations"))
    return status


def _print_reading(row: ReadingRow, node_text: str, state: str) -> None:
    """Print who read which records, and their purpose on a second line."""
    reader = row["user"]
    if officer := row["officer"]:
        template = "{name} ({account})" if row["signed"] else _("{account}, as {name} without a signature")
        reader = template.format(account=row["user"], name=officer["name"] or officer["key"][:12])
    records = abbreviate_list([record["short"] for record in row["records"]], _RECORDS_SHOWN_MAX)
    records = records or _("searched, and found nothing")
    say(f"{when(row['time_ms'])}  {reader}  {row['command']}  {records}  {node_text}" + state)
    say("    " + row["why"].replace("\n", " "))
