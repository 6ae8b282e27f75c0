"""`hamkor op`: operations, and whether two overlap in place and time."""

from functools import partial

from keys.errors import UsageError
from node.api.calls.operations import OperationsAnswer, OperationsRequest
from node.app.operations.overlap_text import describe_overlaps
from node.app.writing.path import write_record
from node.app.writing.rules.operation import OverlapNotice
from node.cli.commands.boards import option_fields, print_board
from node.cli.parsing.arguments import Each, Parser, add_more_fields, add_why, command, subcommands
from node.cli.terminal.output import note, say_lines
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.cli.views.news_lines import operation_lines
from node.cli.views.written import print_delivery, print_ids
from node.text.i18n import _


def declare(parser: Parser) -> None:
    commands = subcommands(parser)

    sub = command(
        commands,
        "add",
        op_add,
        _("announce an operation, and check whether others overlap it"),
        "hamkor op add --kind search --from '2026-03-14 22:00' --to '2026-03-15 06:00' --at 38.41,67.96 --radius 2000",
    )
    sub.add_argument("--kind", required=True, choices=("controlled_delivery", "surveillance", "search", "checkpoint"))
    sub.add_argument("--from", dest="from_time", required=True, metavar="TIME")
    sub.add_argument("--to", dest="to_time", required=True, metavar="TIME")
    sub.add_argument("--at", required=True, metavar="LATITUDE,LONGITUDE")
    sub.add_argument("--radius", required=True, type=int, metavar="METRES")
    sub.add_argument("--unit", help=_("the lead unit (default: yours)"))
    sub.add_argument("--participant", action=Each, default=[], metavar="UNIT,...")
    add_more_fields(sub)

    sub = command(
        commands, "list", op_list, _("list operations, their overlaps, and how certain these are"), "hamkor op list"
    )
    sub.add_argument("--all", action="store_true", help=_("include operations that have ended"))
    add_why(sub)


def op_add(
    session: TerminalSession,
    *,
    kind: str,
    from_time: str,
    to_time: str,
    at: str,
    radius: int,
    unit: str | None,
    participant: list[str],
    fields: list[str],
) -> int:
    """Announce an operation, then list all operations, so that the officer sees an overlap at once."""
    latitude, comma, longitude = at.partition(",")
    if not comma:
        raise UsageError("--at takes LATITUDE,LONGITUDE, such as 38.4147,67.9589")
    operation = option_fields(
        fields,
        kind=kind,
        lead_unit=unit,
        area={"point": {"latitude": latitude.strip(), "longitude": longitude.strip()}, "radius_m": radius},
        participants=[*participant],
    )
    written = write_record(session, "operation", {"window": {"from": from_time, "to": to_time}, **operation})
    print_ids(session, written)
    print_notices([notice for notice in written.notices if not isinstance(notice, OverlapNotice)])
    if not session.json:
        op_list(session, all_=False)
    print_delivery(session, written)
    return 0


def op_list(session: TerminalSession, *, all_: bool) -> int:
    """List the operations, which of them overlap, and how sure that is. Exit with 1 if there is none."""
    return print_board(session, OperationsRequest(all=all_), partial(_print_operations, session))


def _print_operations(session: TerminalSession, board: OperationsAnswer) -> None:
    for operation in board["rows"]:
        say_lines(operation_lines(operation, board["now_ms"]))
    note(describe_overlaps(session, board))
