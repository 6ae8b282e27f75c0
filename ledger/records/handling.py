"""Finds the handling mark of a record. Every reading of a marked record must be logged (SPEC.md 12)."""

from collections.abc import Container
from typing import Final

from ledger.records.document import FIELD, Document
from protocol.codec import Value

MARK_PARTS: Final = frozenset({"tlp", "codes"})  # of the field `handling`
_TLP: Final = ("RED", "AMBER+STRICT", "AMBER")  # the Traffic Light Protocol levels above GREEN, strictest first
_CODES: Final = ("H0", "H1", "H2", "H3")


def handling_level(*handlings: Value) -> str:
    """Return the combined mark of these `handling` field values, such as "AMBER H1", or "" if they are unmarked.

    The mark consists of the strictest TLP level above GREEN and all handling codes.
    """
    words: set[Value] = set()
    for handling in handlings:
        if isinstance(handling, dict):
            codes = handling.get("codes")
            candidates = [handling.get("tlp"), *(codes if isinstance(codes, list) else ())]
            words.update(word for word in candidates if isinstance(word, str))
    return _format_mark(words)


def strictest(*marks: str) -> str:
    """Combine several marks into one that has their strictest TLP level and all their handling codes."""
    return _format_mark({word for mark in marks for word in mark.split()})


def with_mark(handling: Value, mark: str) -> dict[str, Value]:
    """Return a `handling` value whose level is at least as strict as that of `mark`, and that has its codes too."""
    marked = dict(handling) if isinstance(handling, dict) else {}
    words = strictest(handling_level(handling), mark).split()
    if words != handling_level(handling).split():
        if codes := [word for word in words if word in _CODES]:
            marked["codes"] = [*codes]
        if words[0] in _TLP:
            marked["tlp"] = words[0]
    return marked


def is_weaker(mark: str, other: str) -> bool:
    """Return whether `mark` lacks the level or one of the codes of `other`."""
    return strictest(mark, other) != strictest(mark)


def keep_mark(handling: Value, mark: str, named_parts: Container[str]) -> Value:
    """Return a `handling` value with the level and the codes of `mark`, unless that part is among `named_parts`."""
    kept_words = " ".join(word for word in mark.split() if ("tlp" if word in _TLP else "codes") not in named_parts)
    return with_mark(handling, kept_words) if is_weaker(handling_level(handling), kept_words) else handling


def list_stated_parts(handling: Value) -> frozenset[str]:
    """Return which of `MARK_PARTS` a `handling` value has."""
    return MARK_PARTS.intersection(handling) if isinstance(handling, dict) else frozenset()


def _format_mark(words: Container[Value]) -> str:
    """Join the strictest TLP level and all handling codes among `words` into a mark."""
    tlp = [word for word in _TLP if word in words][:1]
    return " ".join([*tlp, *(code for code in _CODES if code in words)])


def document_mark(document: Document) -> str:
    """Return a record's current handling mark. If its `handling` field is in conflict, all values are combined."""
    values = document.slots.get(f"{FIELD}handling")
    return handling_level(*(slot_value.value for slot_value in values.values())) if values else ""
