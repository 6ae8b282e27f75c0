"""Checks that alerts, requests and operations have in common."""

from collections.abc import Sequence
from contextlib import suppress
from typing import Any, Literal

from node.app.core.interaction import agreed, can_ask
from node.app.core.session import Session
from node.app.forms.fields import parse_fields
from node.app.records.addressees import check_units
from node.cli.terminal.output import note, red, say_row
from node.text.i18n import _
from node.text.labels import step_label
from protocol.codec import Value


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


def units_meant(session: Session, typed: Sequence[str]) -> list[str]:
    """The units that a person at a terminal means, or is asked for. A program's names stay as they are."""
    if not can_ask() or (typed and (session.json or session.yes)):
        return [*typed]
    from node.app.forms.unit_lookup import UnitNames  # not above: programs need none of it

    with session.node() as node:
        known = UnitNames(node, session.key[1].unit)
    return known.meant(", ".join(typed))


def tell_public(session: Session, units: Sequence[str], command: str) -> None:
    """At a terminal, say that every agency will read what is about to be typed. command: the one that seals it."""
    if can_ask() and not session.json:
        if units:
            note(_("To {units}.").format(units=", ".join(units)))
        session.memory.readers_shown = _("Every agency can read it. For these units only: {command}")
        note(session.memory.readers_shown.format(command=f"\n  hamkor {command} --sealed").replace(" \n", "\n"))


def how_to_send(session: Session) -> Literal["plain", "sealed"] | None:
    """Ask after `tell_public` where nothing else would: the text was given, and the key needs no passphrase.

    None: not at all.
    """
    if not can_ask() or session.json or session.yes or session.passphrase_fd is not None:
        return "plain"
    with suppress(EOFError):
        if session.open_signer(session.key[0]) is None or agreed(_("Send it?")):
            return "plain"
        if agreed(_("Send it sealed, for these units only?"), default=False):
            return "sealed"
    note(_("nothing was changed; nothing was written"))
    return None


def check_addressees(session: Session, units: Sequence[str]) -> None:
    """Refuse a mistyped unit before the text is asked for. Raises UsageError."""
    with session.node() as node:
        check_units(node, {"to": [*units]})
