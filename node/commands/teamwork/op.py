"""`hamkor op`: operations, and whether two overlap in place and time."""

from collections.abc import Mapping
from typing import Any

from keys.errors import UsageError
from ledger.records.field_values import time_ms
from ledger.records.view import plain_map
from node.cli.arguments import Each, Parser, add_more_fields, add_why, command, subcommands
from node.clock import wall_ms
from node.commands.records.fit_to_type import local_time
from node.commands.records.write import write_record
from node.commands.teamwork.boards import given_values, read_board
from node.i18n import _
from node.render import hanging, masked_text, note, red, say_lines
from node.requests.index_lag import is_partial
from node.row_lines import row_lines
from node.session import Session
from node.session.answers import tell_missing
from node.values import code_label, time_text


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
        raise UsageError(_("--at takes LATITUDE,LONGITUDE, such as 38.4147,67.9589"))
    values = given_values(
        fields,
        kind=kind,
        window={"from": from_time, "to": to_time},
        lead_unit=unit,
        area={"point": {"latitude": latitude.strip(), "longitude": longitude.strip()}, "radius_m": radius},
        participants=list(participant),
    )
    check_window(from_time, to_time)
    status = write_record(session, "operation", values)
    if not session.json:
        op_list(session, all_=False)
    return status


def check_window(from_time: str, to_time: str) -> None:
    """Raise UsageError where an operation would end before it begins."""
    now_ms = wall_ms()
    begin, end = time_ms(local_time(from_time, now_ms)), time_ms(local_time(to_time, now_ms, tense="future"))
    if begin is not None and end is not None and end < begin:
        raise UsageError(_("the operation ends before it begins: {begin} – {end}").format(begin=from_time, end=to_time))


def op_list(session: Session, *, all_: bool) -> int:
    """`op list`: operations, which of them overlap, and how sure that is. Exit 1 when there is none."""
    answer, rows = read_board(session, "operations", all=all_)
    if session.json:
        return 0 if answer["rows"] else 1
    for row in rows:
        say_lines(operation_lines(row))
    if rows:
        note(verdict_sentence(answer))
        tell_missing(answer.get("not_heard"))
    return 0 if rows else 1


def verdict_sentence(answer: Mapping[str, Any]) -> str:
    """Whether any of the operations in an answer meet, and how sure that is."""
    verdict = {
        "conflict": _("operations overlap: talk to the other unit before you move"),
        "unknown": _("UNKNOWN whether others overlap these: not heard from"),
        "none": _("no operation known here overlaps another; every node is heard"),
    }
    is_whole = not is_partial() and (answer["answer"] != "unknown" or answer["not_heard"])
    partly = _("UNKNOWN whether others meet these: not all could be compared")
    return verdict[str(answer["answer"])] if is_whole or answer["answer"] == "conflict" else partly


def operation_lines(row: Mapping[str, Any], indent: int = 0) -> list[str]:
    """An operation, and those that meet it."""
    what = masked_text(row) or operation_text(row)
    lines = row_lines(row, f"{row['lead_unit']}  {what}", wall_ms(), indent)
    for other in row["meets"]:
        met = _("overlaps {id} of {unit} in place and time").format(id=other["short"], unit=other["lead_unit"])
        lines += hanging(" " * (indent + 4), met, indent + 4, red)
    return lines


def operation_text(row: Mapping[str, Any]) -> str:
    """An operation's kind, time and place."""
    window, area = plain_map(row["window"]), plain_map(row["area"])
    point = plain_map(area.get("point"))
    return (
        f"{code_label('kind', row['kind'])}  {time_text(window.get('from'))} – {time_text(window.get('to'))}  "
        f"{point.get('latitude')},{point.get('longitude')} ± " + _("{metres} m").format(metres=area.get("radius_m"))
    )
