"""What the commands for requests, alerts, exhibits and operations share: their lists and their fields."""

from collections.abc import Sequence
from typing import Any

from node.commands.records.fields import parse_fields
from node.commands.records.write import write_record
from node.i18n import _
from node.render import masked_text, print_json, red, say_row, table
from node.session import Session
from node.session.answers import answer_map, answer_rows, open_reading, tell_missing, tell_nothing, tell_unread
from node.session.purpose import tell_masked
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
    return answer, rows


def given_values(words: list[str], **named: Value) -> dict[str, Value]:
    """The options that were given, and the fields beside them."""
    return {name: value for name, value in named.items() if value not in (None, [], "")} | parse_fields(words)


def tell_others(row: dict[str, Any]) -> None:
    """Print the steps written in a unit's name by people who may not speak for it."""
    for unit in row["units"]:
        for said in unit["others"]:
            told = _("{id}  {step} on {record} does not speak for {unit}: it is by {who}")
            say_row("    " + red(told.format(
                id=said["short"], step=_(said["step"]), record=row["short"], unit=unit["unit"],
                who=f"{said['author']['name']}, {said['author']['agency']}")))  # fmt: skip


def listing(session: Session, *, type_: str, columns: Sequence[str]) -> int:
    """`asset list`, `roster list`, `sitrep list`: the fields of every record of a type. Exit 1 when there is none."""
    answer, rows = read_board(session, "records", type=type_)
    if session.json:
        return 0 if answer["rows"] else 1
    lines = []
    for row in rows:
        fields = row["fields"]
        lines.append((row["short"], *(_cell(fields.get(name)) for name in columns), masked_text(row) or row["latest"]))
    if lines:
        table((_("id"), *(_(name) for name in columns), _("latest")), lines)
        tell_missing(answer.get("not_heard"))
    return 0 if rows else 1


def _cell(value: object) -> str:
    if isinstance(value, dict):
        return ", ".join(f"{name} {_cell(item)}" for name, item in value.items())
    if isinstance(value, list):
        return ", ".join(map(_cell, value))
    return "" if value is None else str(value)


def add_typed(session: Session, *, fields: list[str], type_: str) -> int:
    """`asset add`, `roster add`, `sitrep add`: as `add`, with the type known."""
    return write_record(session, type_, given_values(fields))
