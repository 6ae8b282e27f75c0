"""What the commands for requests, alerts, exhibits and operations share: their lists and their fields."""

import sys
from collections.abc import Sequence
from contextlib import suppress
from typing import Any, Final, Literal

from keys.errors import UsageError
from ledger.records.field_values import message_of
from node.commands.records.addressees import check_units
from node.commands.records.fields import parse_fields
from node.commands.records.write import Target, write_record
from node.commands.teamwork.news_lines import row_text
from node.i18n import _
from node.record_state import sender
from node.render import field_shown, fit, height, masked_text, note, print_json, red, room, say_row, table
from node.requests.waiting import units_owing
from node.session import Session
from node.session.answers import (
    answer_map,
    answer_rows,
    cut_sentence,
    open_reading,
    tell_cut,
    tell_missing,
    tell_nothing,
    tell_unread,
)
from node.session.inbox import own_unit, waiting_for
from node.session.prompt import Unranked, agreed, can_type, choose
from node.session.purpose import tell_masked
from node.values import code_label, step_label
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


def given_values(words: list[str], **named: Value) -> dict[str, Value]:
    """The options that were given, and the fields beside them."""
    return {name: value for name, value in named.items() if value not in (None, [], "")} | parse_fields(words)


def tell_others(row: dict[str, Any]) -> None:
    """Print the steps written in a unit's name by people who may not speak for it."""
    for unit in row["units"]:
        for said in unit["others"]:
            message = _("{id}  {step} on {record} does not speak for {unit}: it is by {who}")
            say_row(
                "    "
                + red(
                    message.format(
                        id=said["short"],
                        step=step_label(said["step"]),
                        record=row["short"],
                        unit=unit["unit"],
                        who=f"{said['author']['name']}, {said['author']['agency']}",
                    )
                )
            )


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
        units = ", ".join(target.to) if is_own(session, target) else target.unit or target.agency
        note(_("To {unit}, on: {text}").format(unit=units, text=text))


def is_own(session: Session, target: Target) -> bool:
    """Whether the officer's unit wrote a question or an alert, so that their word on it is for its addressees."""
    owner = session.key[1]
    return bool(target.to) and (owner.unit or owner.agency) == (target.unit or target.agency)


def units_meant(session: Session, typed: Sequence[str]) -> list[str]:
    """The units that a person at a terminal means, or is asked for. A program's names stay as they are."""
    if not can_type() or (typed and (session.json or session.yes)):
        return [*typed]
    from node.commands.records.named_units import UnitNames  # not above: programs need none of it

    with session.node() as node:
        known = UnitNames(node, session.key[1].unit)
    return known.meant(", ".join(typed))


def tell_public(session: Session, units: Sequence[str], command: str) -> None:
    """At a terminal, say that every agency will read what is about to be typed. command: the one that seals it."""
    if can_type() and not session.json:
        if units:
            note(_("To {units}.").format(units=", ".join(units)))
        session.memory.readers_shown = _("Every agency can read it. For these units only: {command}")
        note(session.memory.readers_shown.format(command=f"\n  hamkor {command} --sealed").replace(" \n", "\n"))


def how_to_send(session: Session) -> Literal["plain", "sealed"] | None:
    """Ask after `tell_public` where nothing else would: the text was given, and the key needs no passphrase.

    None: not at all.
    """
    if not can_type() or session.json or session.yes or session.passphrase_fd is not None:
        return "plain"
    with suppress(EOFError):
        if session.open_signer(session.key[0]) is None or agreed(_("Send it?")):
            return "plain"
        if agreed(_("Send it sealed, for these units only?"), default=False):
            return "sealed"
    note(_("nothing was changed; nothing was written"))
    return None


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


def check_addressees(session: Session, units: Sequence[str]) -> None:
    """Refuse a mistyped unit before the text is asked for. Raises UsageError."""
    with session.node() as node:
        check_units(node, {"to": [*units]})


def in_sight(rows: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Rows of several lines each, turned round where the first would scroll off a terminal."""
    return rows[::-1] if sys.stdout.isatty() and 4 * len(rows) > height() else rows
