"""Decides which records may be written in plain, and which are sealed (`seal.py`) or refused."""

from argparse import ArgumentParser
from collections.abc import Mapping
from typing import TYPE_CHECKING, Final, TypeAlias

from keys.errors import UsageError
from node.i18n import _
from protocol.codec import Value

if TYPE_CHECKING:
    from protocol.compartment import Definition

Readers: TypeAlias = "list[str] | Definition | None"  # names as typed after --to, or the readers of an earlier record
_NEVER_PLAIN: Final = ("RED", "AMBER+STRICT")


def add_readers(parser: ArgumentParser) -> None:
    """The option that says for whom to seal."""
    parser.add_argument(
        "--to",
        dest="readers",
        action="append",
        metavar="NAME,...",
        help=_("seal it for a list, or for your own unit and these units, agencies or persons"),
    )


def add_hit(parser: ArgumentParser) -> None:
    """The options that say whether the other agencies are asked about what a sealed record names."""
    choice = parser.add_mutually_exclusive_group()
    for flag, mode, text in (
        ("--hit", "keep", _("with --to: keep its plates, phones and persons as targets; at a terminal the default")),
        ("--silent", "mute", _("the same, but who asks about them is told nothing")),
        ("--no-hit", "", _("do not ask other agencies about them")),
    ):
        choice.add_argument(flag, dest="hit", action="store_const", const=mode, default="auto", help=text)


def never_plain(fields: Mapping[str, Value]) -> str:
    """The record's TLP level if that forbids writing it in plain; else ""."""
    handling = fields.get("handling")
    tlp = handling.get("tlp") if isinstance(handling, dict) else None
    return tlp if isinstance(tlp, str) and tlp in _NEVER_PLAIN else ""


def is_sealed(fields: Mapping[str, Value], *, readers: Readers = None) -> bool:
    """Whether a new record with these fields is to be sealed."""
    return bool(readers or never_plain(fields))


def refuse_mark(before: Mapping[str, Value], changed: Mapping[str, Value]) -> None:
    """Raise UsageError if a change gives a plain record a TLP level that requires sealing."""
    tlp = never_plain(changed)
    if tlp and not never_plain(before):
        raise UsageError(
            _(
                "this record was written in plain, and every agency has it: TLP {tlp} cannot take that back. Write a "
                "new one with: hamkor add --to; or mark this AMBER, so that every reading is logged"
            ).format(tlp=tlp)
        )


def refuse_editor(*, sealed: bool) -> None:
    """Raise UsageError if a sealed text would be handed to an editor."""
    if sealed:
        raise UsageError(
            _(
                "an editor would leave sealed text on the disk. Leave out --edit and the text, and you are "
                "asked for it;"
                " for a new record: hamkor new TYPE --to WHO"
            )
        )
