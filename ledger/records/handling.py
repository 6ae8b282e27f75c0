"""Marked records: those whose `handling` requires that every reading is logged (SPEC.md 12)."""

from collections.abc import Container
from typing import Final

from ledger.records.document import FIELD, Document
from protocol.codec import Value

_TLP: Final = ("RED", "AMBER+STRICT", "AMBER")  # above GREEN, the strictest first
_CODES: Final = ("H0", "H1", "H2", "H3")


def handling_level(*handlings: Value) -> str:
    """The mark that these `handling` values give above GREEN, such as "AMBER H1"; "" if unmarked."""
    said: set[Value] = set()
    for handling in handlings:
        if isinstance(handling, dict):
            codes = handling.get("codes")
            said |= {word for word in (handling.get("tlp"), *(codes if isinstance(codes, list) else ())) if _text(word)}
    return _level(said)


def strictest(*marks: str) -> str:
    """Combine several marks: the strictest TLP word, and every code."""
    return _level({word for mark in marks for word in mark.split()})


def _level(said: Container[Value]) -> str:
    tlp = [word for word in _TLP if word in said][:1]
    return " ".join([*tlp, *(code for code in _CODES if code in said)])


def _text(value: Value) -> bool:
    return isinstance(value, str)


def document_mark(document: Document) -> str:
    """A record's current mark. If its `handling` is in conflict, all values are combined."""
    return handling_level(*(said.value for said in document.slots.get(f"{FIELD}handling", {}).values()))
