"""Decides which records may be written unencrypted, and which are sealed (`node/app/sealing/seal.py`) or refused."""

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.records.field_values import names
from ledger.records.sharing_limits import sealed_level
from protocol.codec import Value

if TYPE_CHECKING:
    from protocol.compartment import Definition

type Readers = list[str] | Definition | None  # names as typed after --to, or the readers of an earlier record


def never_plain(fields: Mapping[str, Value]) -> str:
    """Return the record's TLP level if that forbids writing it unencrypted, and otherwise ""."""
    handling = fields.get("handling")
    tlp = handling.get("tlp") if isinstance(handling, dict) else None
    return sealed_level(tlp) if isinstance(tlp, str) else ""


def list_stated_recipients(fields: Mapping[str, Value]) -> list[str]:
    """Return the names in the record's field "handling.recipients"."""
    handling = fields.get("handling")
    return names(handling.get("recipients")) if isinstance(handling, dict) else []


def is_sealed(fields: Mapping[str, Value], *, readers: Readers = None) -> bool:
    """Return whether a new record must be sealed, because readers or recipients are named, or for its TLP level."""
    return bool(readers or never_plain(fields) or list_stated_recipients(fields))


def check_named_readers(readers: Sequence[str] | None) -> None:
    """Raise UsageError for a list of readers without a name. Whoever gave one did not mean every agency."""
    if readers is not None and not any(name.strip(" ,") for name in readers):
        raise UsageError("the list of readers is empty; nothing was written")


def check_stated_recipients(fields: Mapping[str, Value], readers: "Readers | Sequence[str]") -> None:
    """Do `check_named_readers` for a new record's field "handling.recipients", unless its readers are named."""
    if isinstance(handling := fields.get("handling"), dict) and "recipients" in handling and not readers:
        check_named_readers(names(handling["recipients"]))


def refuse_mark(before: Mapping[str, Value], changed: Mapping[str, Value]) -> None:
    """Raise UsageError if a change gives an unencrypted record recipients, or a TLP level that requires sealing."""
    if list_stated_recipients(changed) not in ([], list_stated_recipients(before)):
        raise UsageError(
            "this record is unencrypted, and every agency already has it: naming recipients cannot undo that",
            hint=translatable("to seal a record: hamkor add TYPE --to WHO"),
        )
    tlp = never_plain(changed)
    if tlp and not never_plain(before):
        raise UsageError(
            "this record is unencrypted, and every agency already has it: TLP {tlp} cannot undo that. Write a new, "
            "sealed record, or mark this one AMBER so that every read is logged",
            hint=translatable("to seal a record: hamkor add TYPE --to WHO"),
            tlp=tlp,
        )


def refuse_editor(*, sealed: bool) -> None:
    """Raise UsageError if a sealed text would be handed to an editor."""
    if sealed:
        raise UsageError(
            "an editor would leave sealed text on the disk.",
            hint=translatable(
                "Leave out --edit and the text to be prompted for it; for a new record: hamkor new TYPE --to WHO"
            ),
        )
