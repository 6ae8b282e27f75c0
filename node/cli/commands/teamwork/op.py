"""`hamkor op`: operations, and whether two overlap in place and time."""

from collections.abc import Mapping
from typing import Any

from keys.errors import UsageError
from node.app.core.session import Session
from node.app.records.write import write_record
from node.app.teamwork.boards import given_values
from node.app.teamwork.operations import check_window, operation_text, verdict_sentence
from node.cli.commands.teamwork.boards import read_board
from node.cli.parsing.arguments import Each, Parser, add_more_fields, add_why, command, subcommands
from node.cli.terminal.output import hanging, note, red, say_lines
from node.cli.terminal.row_lines import row_lines
from node.cli.views.gaps import tell_missing
from node.cli.views.written import print_delivery, print_ids
from node.system.clock import wall_ms
from node.text.formatting import masked_text
from node.text.i18n import _


def declare(parser: Parser) -> None:
    """The subcommands of `op`."""
    commands = subcommands(parser)

    sub = command(
        commands,
        "add",
        op_add,
        _("announce an operation; says at once whether another overlaps it"),
        "hamkor op add --kind search --from '2026-03-14 22:00' --to '2026-03-15 06:00' --at 38.41,67.96 --radius 2000",
    )
    sub.add_argument("--kind", required=True, choices=("controlled_delivery", "surveillance", "search", "checkpoint"))
    sub.add_argument("--from", dest="from_time", required=True, metavar="TIME")
    sub.add_argument("--to", dest="to_time", required=True, metavar="TIME")
    sub.add_argument("--at", required=True, metavar="LATITUDE,LONGITUDE")
    sub.add_argument("--radius", required=True, type=int, metavar="METRES")
    sub.add_argument("--unit", help=_("the unit that leads (default: yours)"))
    sub.add_argument("--participant", action=Each, default=[], metavar="UNIT,...")
    add_more_fields(sub)

    sub = command(
        commands, "list", op_list, _("operations, which of them overlap, and how sure that is"), "hamkor op list"
    )
    sub.add_argument("--all", action="store_true", help=_("those that have ended too"))
    add_why(sub)


def op_add(
    session: Session,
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
    """`op add`: then say at once whether another unit's operation meets it."""
    latitude, comma, longitude = at.partition(",")
    if not comma:
        raise UsageError("--at takes LATITUDE,LONGITUDE, such as 38.4147,67.9589")
    values = given_values(
        fields,
        kind=kind,
        window={"from": from_time, "to": to_time},
        lead_unit=unit,
        area={"point": {"latitude": latitude.strip(), "longitude": longitude.strip()}, "radius_m": radius},
        participants=list(participant),
    )
    check_window(from_time, to_time)
    written = write_record(session, "operation", values)
    print_ids(session, written)
    if not session.json:
        op_list(session, all_=False)
    print_delivery(session, written)
    return 0


def op_list(session: Session, *, all_: bool) -> int:
    """`op list`: operations, which of them overlap, and how sure that is. Exit 1 when there is none."""
    answer, rows = read_board(session, "operations", all=all_)
    if session.json:
        return 0 if answer["rows"] else 1
    for row in rows:
        say_lines(operation_lines(row))
    if rows:
        note(verdict_sentence(session, answer))
        tell_missing(answer.get("not_heard"))
    return 0 if rows else 1


def operation_lines(row: Mapping[str, Any], indent: int = 0) -> list[str]:
    """An operation, and those that meet it."""
    what = masked_text(row) or operation_text(row)
    lines = row_lines(row, f"{row['lead_unit']}  {what}", wall_ms(), indent)
    for other in row["meets"]:
        met = _("overlaps {id} of {unit} in place and time").format(id=other["short"], unit=other["lead_unit"])
        lines += hanging(" " * (indent + 4), met, indent + 4, red)
    return lines
