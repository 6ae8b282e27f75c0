"""What the commands for questions, alerts, exhibits and operations share: their lists, menus and arguments."""

import sys
from argparse import ArgumentParser
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any, cast

from keys.errors import UsageError
from node.api.calls.alerts import AlertRow, AlertsAnswer
from node.api.calls.exhibits import CustodyAnswer
from node.api.calls.operations import InventoryRow, OperationsAnswer, RecordsAnswer, RecordsRequest
from node.api.calls.questions import ProceduresAnswer, RfiRow, RfisAnswer, WaitingRequest, WaitingRow
from node.api.calls.rows import BoardAnswer
from node.api.calls.status import StatusRequest
from node.api.incomplete import Claim
from node.api.request import NodeRequest, as_value, send
from node.app.core.interaction import Unranked, choose
from node.app.core.results import WriteResult
from node.app.forms.fields import parse_fields
from node.app.presentation.steps import unauthorised_step_warnings
from node.app.questions.sending import Audience, stated_fields
from node.app.questions.waiting import load_duties, own_unit
from node.app.reading.gaps import nothing_notice
from node.app.reading.reader import open_reading
from node.app.writing.path import write_record
from node.cli.terminal.output import (
    alarm,
    format_field_name,
    print_json,
    red,
    say_row,
    screen_height,
    table,
    terminal_width,
)
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.cli.views.gaps import count_masked, print_cut_notice
from node.cli.views.news_lines import row_text
from node.text.cut_list import CutList
from node.text.formatting import fit, masked_text
from node.text.i18n import _
from node.text.labels import code_label, step_label
from node.text.record_state import sender_name
from node.text.summaries import stated_by_text
from node.text.uncounted import describe_uncounted
from protocol import list_limits
from protocol.codec import Value


@dataclass(frozen=True, slots=True)
class ShortList:
    """How a long list is cut down for a person at a terminal."""

    command: str  # that prints the whole list
    urgency_of: Callable[[Any], int | None]  # of a row; the least is the most urgent, and None needs no attention


def add_all(parser: ArgumentParser) -> None:
    parser.add_argument("--all", action="store_true", help=_("at a terminal, do not shorten a long list"))


def is_shortened(session: TerminalSession, *, all_: bool) -> bool:
    """Return whether a list is for a person who has not asked for all of it. Pipes and --json always get all."""
    return not all_ and not session.json and sys.stdout.isatty()


def print_board[Board: AlertsAnswer | RfisAnswer | CustodyAnswer | OperationsAnswer | ProceduresAnswer | RecordsAnswer](
    session: TerminalSession,
    request: NodeRequest[Board],
    print_rows: Callable[[Board], None],
    short: ShortList | None = None,
) -> int:
    """Print the answer to `request` as JSON, or with `print_rows` and the usual notices. Return 1 if it is empty."""
    with open_reading(session) as node:
        board = send(node, request.with_purpose(session.purpose()))
        rows = board["rows"]
        node.coverage.claims(Claim.LIST if rows and "answer" not in board else Claim.ALL)  # that key is a verdict
        if session.json:
            print_json(as_value(board))
            return 0 if rows else 1
        if not rows:
            print_notices([nothing_notice(node)])
    shown_rows, open_count = choose_urgent(rows, short.urgency_of) if short else (rows, 0)
    if rows:
        count_masked(shown_rows)
        print_rows(cast("Board", {**board, "rows": shown_rows}))
    print_cut_notice(CutList(shown_rows, board["total"], short.command if short else ""))
    if open_count := open_count + cast("BoardAnswer", board).get("open_unlisted", 0):
        alarm(_("Not shown, although they are still open: {count}").format(count=open_count))
    return 0 if rows else 1


def choose_urgent[Row](rows: Sequence[Row], urgency_of: Callable[[Row], int | None]) -> tuple[list[Row], int]:
    """Return the rows that a terminal shows, and how many of the others are still open.

    A list that fits stays as it is. Of a longer one, the most urgent rows come first; equals keep their order.
    """
    if len(rows) <= list_limits.BOARD_ROWS:
        return [*rows], 0
    open_rows = sorted((row for row in rows if urgency_of(row) is not None), key=lambda row: urgency_of(row) or 0)
    settled_rows = [row for row in rows if urgency_of(row) is None]
    return [*open_rows, *settled_rows][: list_limits.BOARD_ROWS], max(0, len(open_rows) - list_limits.BOARD_ROWS)


def listing(session: TerminalSession, *, type_: str, columns: Sequence[str]) -> int:
    """Print these fields of every record of a type: `asset list`, `roster list` and `sitrep list`."""

    def print_table(board: RecordsAnswer) -> None:
        lines = []
        for row in board["rows"]:
            step, space, unit = row["latest"].partition(" ")
            cells = [_field_cell(row, name) for name in columns]
            lines.append((row["short"], *cells, masked_text(row) or step_label(step) + space + unit))
        table((_("id"), *map(format_field_name, columns), _("latest")), lines)
        for row in board["rows"]:
            for line in describe_uncounted(row.get("uncounted")):
                say_row(red(f"{row['short']}: {line}"))

    return print_board(session, RecordsRequest(type=type_), print_table)


def _field_cell(row: InventoryRow, name: str) -> str:
    """Return a field's value. One that names somebody else's unit or agency is followed by who wrote that."""
    if row["fields"].get(name) is None:
        return ""
    text, writer = code_label(name, row["fields"][name]), row.get("stated_by", {}).get(name)
    return text if writer is None else stated_by_text(text, writer)


def add_typed(session: TerminalSession, *, fields: list[str], type_: str) -> WriteResult:
    """Write a record of a fixed type: `asset add`, `roster add` and `sitrep add`."""
    return write_record(session, type_, parse_fields(fields))


def option_fields(assignments: list[str], **options: Value) -> dict[str, Value]:
    """Return the fields that a command line sets: by options, and by FIELD=VALUE words, which take precedence."""
    return stated_fields(**options) | parse_fields(assignments)


def joined_words(words: Sequence[str]) -> str | None:
    """Return the text that a command line gives as words, or None if it gives none."""
    return " ".join(words) if words else None


def audience_of(*, sealed: bool) -> Audience:
    """Return the readers that a command line has chosen. Leaving out --sealed is not a choice: it may be forgotten."""
    return Audience.ADDRESSEES if sealed else Audience.NOT_CHOSEN


def choose_id(question: str, rows: Sequence[WaitingRow], if_none: UsageError) -> str:
    """Ask which of these alerts or questions is meant, and return its id. Raise `if_none` if there are no rows."""
    if not rows:
        raise if_none
    options = [
        fit(f"{row['short']} {sender_name(row)}: {row_text(row)}", terminal_width() - 12)
        for row in rows[: list_limits.MENU_ROWS]
    ]
    print_cut_notice(CutList(options, len(rows)))
    return rows[choose(question, options if len(options) == 1 else Unranked(options))]["id"]


def waiting_rows(session: TerminalSession, type_name: str) -> list[WaitingRow]:
    """Return the alerts that the officer's unit must acknowledge, or the questions that it must answer."""
    with open_reading(session) as node:
        status = send(node, StatusRequest())
        duties = load_duties(node, WaitingRequest(unit=own_unit(session, status), **session.purpose()))
    return [row for row in duties if row["type"] == type_name]


def print_unauthorised_steps(row: AlertRow | RfiRow) -> None:
    for warning in unauthorised_step_warnings(row):
        say_row("    " + red(warning))


def first_in_sight[Row](rows: list[Row]) -> list[Row]:
    """Return rows of about four lines each, reversed if the first would otherwise scroll off the terminal."""
    return rows[::-1] if sys.stdout.isatty() and 4 * len(rows) > screen_height() else rows
