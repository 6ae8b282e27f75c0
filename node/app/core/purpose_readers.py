"""Decides who reads the purpose of a command. `docs/sealing.md` has the same cases as a table.

A purpose is logged with the marked records that were read for it, and so reaches the readers of those records: every
agency, unless they are sealed. Where that would be too many, the log has a fixed text instead. So has every search that
shows no marked record, which only the node can know (`node/requests/readings/disclosure.py`).
"""

from dataclasses import dataclass
from enum import Enum, auto


class Errand(Enum):
    """Why a command reads marked records."""

    ANSWER = auto()  # the officer has asked for them
    CHECK = auto()  # for a warning before she signs, or because her answer leads to them
    HINT = auto()  # to say why her search has found nothing


@dataclass(slots=True)
class PurposeUse:
    """What one command has done so far that matters to its purpose."""

    errand: Errand = Errand.ANSWER
    is_about_sealed: bool = False  # it has shown a sealed record, or writes one
    writes_sealed: bool = False  # so even which records it checks is a secret from other agencies
    opened_id: bytes | None = None  # the first marked sealed record that it has opened by its id


def gets_purpose(use: PurposeUse, *, is_opened_record: bool) -> bool:
    """Return whether the readers of some marked records get the purpose. `is_opened_record`: they are `opened_id`."""
    if use.errand is Errand.HINT:
        return False
    if is_opened_record or not use.is_about_sealed:
        return True
    return use.errand is Errand.ANSWER and use.opened_id is None
