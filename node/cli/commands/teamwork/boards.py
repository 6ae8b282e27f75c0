"""What the commands for requests, alerts, exhibits and operations share: their lists and their fields."""

import sys
from collections.abc import Sequence
from typing import Any, Final

from keys.errors import UsageError
from ledger.records.field_values import message_of
from node.app.core.interaction import Unranked, choose
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.gaps import cut_sentence
from node.app.reading.reader import answer_map, answer_rows, open_reading
from node.app.records.write import Target, write_record
from node.app.teamwork.boards import given_values
from node.app.teamwork.inbox import own_unit, waiting_for
from node.cli.terminal.output import field_shown, height, note, print_json, room, table
from node.cli.views.gaps import tell_cut, tell_masked, tell_missing, tell_nothing, tell_unread
from node.cli.views.news_lines import row_text
from node.requests.handlers.waiting import units_owing
from node.text.formatting import fit, masked_text
from node.text.i18n import _
from node.text.labels import code_label, step_label
from node.text.record_state import sender
from protocol.codec import Value

_OFFERED_MAX: Final = 12


def read_board(session: Session, op: str, **query: Value) -> tuple[dict[str, Value], list[dict[str, Any]]]:
    """The answer to a request for a board, and its rows; printed already where JSON is wanted or there is none."""
    with open_reading(session) as node:
        answer = answer_map(node.ask(op, **query, **session.purpose()))
        rows = answer_rows(answer["rows"])
        if session.json:
            print_json(answer)
            return answer, []
        tell_unread(answer)
        if not rows:
            tell_nothing(node, missing=answer.get("not_heard"))
    tell_masked(rows)
    if cut := cut_sentence(len(rows), answer.get("total"), counted=True):
        session.memory.last_words.append(cut)  # below the list, where it is seen
    return answer, rows


def listing(session: Session, *, type_: str, columns: Sequence[str]) -> int:
    """`asset list`, `roster list`, `sitrep list`: the fields of every record of a type. Exit 1 when there is none."""
    answer, rows = read_board(session, "records", type=type_)
    if session.json:
        return 0 if answer["rows"] else 1
    lines = []
    for row in rows:
        fields = row["fields"]
        step, blank, by = row["latest"].partition(" ")
        cells = ["" if fields.get(name) is None else code_label(name, fields[name]) for name in columns]
        lines.append((row["short"], *cells, masked_text(row) or step_label(step) + blank + by))
    if lines:
        table((_("id"), *map(field_shown, columns), _("latest")), lines)
        tell_missing(answer.get("not_heard"))
    return 0 if rows else 1


def add_typed(session: Session, *, fields: list[str], type_: str) -> WriteResult:
    """`asset add`, `roster add`, `sitrep add`: as `add`, with the type known."""
    return write_record(session, type_, given_values(fields))


def tell_answered(session: Session, target: Target) -> None:
    """Say which question or alert is being answered, before anything is signed."""
    if not session.json:
        marked = _("marked {mark}").format(mark=target.marked) if target.marked else ""
        text = marked or message_of(target.type, target.values).replace("\n", " ")
        text = f"[{target.state}] {text}" if target.state else text
        units = ", ".join(target.to) if is_own(session, target) else target.unit or target.agency
        note(_("To {unit}, on: {text}").format(unit=units, text=text))


def is_own(session: Session, target: Target) -> bool:
    """Whether the officer's unit wrote a question or an alert, so that their word on it is for its addressees."""
    owner = session.key[1]
    return bool(target.to) and (owner.unit or owner.agency) == (target.unit or target.agency)


def chosen_id(question: str, rows: Sequence[dict[str, Any]], nothing: str) -> str:
    """Which of these alerts or questions a person means. Raises UsageError, saying `nothing`, where there is none."""
    if not rows:
        raise UsageError(nothing)
    options = [fit(f"{row['short']} {sender(row)}: {row_text(row)}", room() - 12) for row in rows[:_OFFERED_MAX]]
    tell_cut(len(options), len(rows), counted=True, more="")
    return str(rows[choose(question, options if len(options) == 1 else Unranked(options))]["id"])


def waiting_rows(session: Session, type_name: str) -> list[dict[str, Any]]:
    """The alerts or questions on which the officer's unit owes a word."""
    with open_reading(session) as node:
        unit = own_unit(session, answer_map(node.ask("status")))
        rows = answer_rows(waiting_for(node, unit, session.purpose())["rows"])
    return [row for row in rows if row["type"] == type_name and unit in units_owing(row)]


def in_sight(rows: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Rows of several lines each, turned round where the first would scroll off a terminal."""
    return rows[::-1] if sys.stdout.isatty() and 4 * len(rows) > height() else rows
