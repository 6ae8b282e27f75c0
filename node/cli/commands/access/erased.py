"""`hamkor erased`: show who erased a text and why, and which nodes have erased it; or list all removals."""

from keys.errors import UsageError
from node.api.calls.auditing import RemovedRequest
from node.api.calls.erasures import ErasureAnswer
from node.api.incomplete import Claim
from node.api.request import send
from node.app.reading.reader import open_reading
from node.app.records.erase import erasure_rows, foreign_steps_text, lost_node_lines, state_line
from node.cli.parsing.arguments import Parser, add_limit, add_why, runs
from node.cli.parsing.options import add_cursor, add_period
from node.cli.terminal.output import note, print_json, say, say_row
from node.cli.terminal.session import TerminalSession
from node.cli.views.erasure_page import print_orders
from node.cli.views.gaps import choose_limit, print_page_notice
from node.text.formatting import when, who_of
from node.text.i18n import _, translate
from protocol import list_limits
from protocol.sentences import GROUND_DESCRIPTIONS


def declare(parser: Parser) -> None:
    """Declare the arguments of `erased`."""
    runs(parser, erased, "hamkor erased 3fa9c1d")
    parser.add_argument("id", nargs="?", metavar="ID", help=_("a record or step (default: list all that was erased)"))
    parser.add_argument("--all", action="store_true", help=_("also list what was retracted or is void"))
    add_period(parser)
    add_limit(parser)
    add_cursor(parser)
    add_why(parser)


def erased(
    session: TerminalSession,
    *,
    id_: str | None,
    all_: bool = False,
    since: str | None = None,
    until: str | None = None,
    limit: int | None = None,
    cursor: int = 0,
) -> int:
    """Print the state of a text and the orders to erase it, or list the removals. Exits with 1 if nothing is erased."""
    if id_ is None:
        limit = choose_limit(session, limit, list_limits.AUDITED_ROWS)
        return _list_removals(session, RemovedRequest(all=all_, since=since, until=until, limit=limit, cursor=cursor))
    if all_ or since or until or cursor:
        raise UsageError("these options are for the list; leave out the id {id}", id=id_)
    (row,) = erasure_rows(session, [id_])
    status = 0 if row["state"] == "erased" else 1
    if session.json:
        print_json(row)
        return status
    say_row(state_line(row))
    print_orders(row["words"])
    if row["state"] != "kept" and (foreign_steps := foreign_steps_text(row)):
        say("  " + _("this includes steps by other agencies: {agencies}").format(agencies=foreign_steps))
    if row["state"] == "erased":
        _print_progress(row)
    return status


def _list_removals(session: TerminalSession, request: RemovedRequest) -> int:
    """Print each removed entry, and below it who removed it and why."""
    with open_reading(session) as node:
        answer = send(node, request.with_purpose(session.purpose()))
    session.coverage.claims(Claim.MATCHES)
    status = 0 if answer["total"] else 1
    if session.json:
        print_json(answer)
        return status
    for row in answer["rows"]:
        text = _("{kind} by {who}, {time}").format(kind=_(row["kind"]), who=who_of(row), time=when(row["time_ms"]))
        say_row(f"{row['short']}  {_(row['status'])}: {text}")
        for remover in row["by"]:
            author, ground = remover["author"], remover["ground"]
            who = _("the council") if author is None else who_of({"author": author})
            why = ": ".join(filter(None, [ground and translate(GROUND_DESCRIPTIONS[ground]), remover["reason"]]))
            say(f"  {when(remover['time_ms'])}  {who}  {' '.join(why.split())}")
    print_page_notice(answer["rows"], answer["total"], answer["cursor"])
    if status:
        note(_("no removal is known here"))
    if request.all:
        note(_("Retractions of sealed records are not listed. Void entries are not passed on: a node may hold more."))
    return status


def _print_progress(row: ErasureAnswer) -> None:
    """Print how many nodes have erased the text, and name those that have not confirmed it."""
    peers, lost_nodes = row["nodes"], lost_node_lines(row)
    erased_count = sum(peer["state"] == "gone" for peer in peers)
    say(_("erased on {gone} of {count} nodes").format(gone=erased_count, count=len(peers) + len(lost_nodes)))
    for line in lost_nodes:
        say("  " + line)
    for peer in peers:
        if peer["state"] == "unheard" and peer["last_ms"] is None:
            say("  " + _("{node} has not been heard from yet").format(node=peer["node"]["name"]))
        elif peer["state"] == "unheard":
            message = _("{node} has not confirmed the erasure yet; its last entry is from {time}")
            say("  " + message.format(node=peer["node"]["name"], time=when(peer["last_ms"])))
