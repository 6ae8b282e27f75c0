"""What the commands for requests, alerts, exhibits and operations share: their lists and their fields."""

import sys
from collections.abc import Sequence
from typing import Any

from ledger.records.field_values import message_of
from node.commands.records.addressees import check_units
from node.commands.records.fields import parse_fields
from node.commands.records.write import Target, write_record
from node.i18n import _
from node.render import field_shown, height, masked_text, note, print_json, red, say_row, table
from node.session import Session
from node.session.answers import (
    answer_map,
    answer_rows,
    cut_sentence,
    open_reading,
    tell_missing,
    tell_nothing,
    tell_unread,
)
from node.session.purpose import tell_masked
from node.values import code_label, step_label
from protocol.codec import Value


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


def given_values(words: list[str], **named: Value) -> dict[str, Value]:
    """The options that were given, and the fields beside them."""
    return {name: value for name, value in named.items() if value not in (None, [], "")} | parse_fields(words)


def tell_others(row: dict[str, Any]) -> None:
    """Print the steps written in a unit's name by people who may not speak for it."""
    for unit in row["units"]:
        for said in unit["others"]:
            message = _("{id}  {step} on {record} does not speak for {unit}: it is by {who}")
            say_row("    " + red(message.format(
                id=said["short"], step=step_label(said["step"]), record=row["short"], unit=unit["unit"],
                who=f"{said['author']['name']}, {said['author']['agency']}")))  # fmt: skip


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


def add_typed(session: Session, *, fields: list[str], type_: str) -> int:
    """`asset add`, `roster add`, `sitrep add`: as `add`, with the type known."""
    return write_record(session, type_, given_values(fields))


def tell_answered(session: Session, target: Target) -> None:
    """Say which question or alert is being answered, before anything is signed."""
    if not session.json:
        marked = _("marked {mark}").format(mark=target.marked) if target.marked else ""
        text = marked or message_of(target.type, target.values).replace("\n", " ")
        text = f"[{target.state}] {text}" if target.state else text
        note(_("To {unit}, on: {text}").format(unit=target.unit or target.agency, text=text))


def check_addressees(session: Session, units: Sequence[str]) -> None:
    """Refuse a mistyped unit before the text is asked for. Raises UsageError."""
    with session.node() as node:
        check_units(node, {"to": [*units]})


def in_sight(rows: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Rows of several lines each, turned round where the first would scroll off a terminal."""
    return rows[::-1] if sys.stdout.isatty() and 4 * len(rows) > height() else rows
