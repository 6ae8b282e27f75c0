"""Says which handling marks limit who may have a record (SPEC.md 13). A mark is text such as "RED H1"."""

from collections.abc import Iterable
from typing import Final

_SEALED_LEVELS: Final = ("RED", "AMBER+STRICT")  # the strictest first
_OWN_AGENCY_CODES: Final = frozenset({"H1", "H2"})


def sealed_level(mark: str) -> str:
    """Return the strictest TLP level in a mark if it forbids writing the record unencrypted, and otherwise ""."""
    words = mark.split()
    return next((level for level in _SEALED_LEVELS if level in words), "")


def has_own_agency_code(mark: str) -> bool:
    """Return whether a mark has a handling code under which only the record's own agency may share it."""
    return not _OWN_AGENCY_CODES.isdisjoint(mark.split())


def limits_sharing(mark: str) -> bool:
    """Return whether a mark limits with whom a reader from another agency may share the record."""
    return bool(sealed_level(mark)) or has_own_agency_code(mark)


def forbids_sharing(mark: str, *, stays_in_agency: bool) -> bool:
    """Return whether a mark forbids a reader from another agency to share the record, within their agency or beyond."""
    level = sealed_level(mark)
    return has_own_agency_code(mark) or level == "RED" or (level == "AMBER+STRICT" and not stays_in_agency)


def needs_consent(mark: str, owner: str, agency: str, stay_in_agency: Iterable[bool]) -> bool:
    """Return whether an officer of `agency` needs the owner's consent to give a sealed record's words to more readers.

    `stay_in_agency` says for each further audience whether it has only people of `agency`.
    """
    return owner != agency and any(forbids_sharing(mark, stays_in_agency=stays) for stays in stay_in_agency)
