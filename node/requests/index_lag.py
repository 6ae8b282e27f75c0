"""Flags answers from a lagging search index, so that nobody takes "none known here" as final.

The node says beside such an answer how many entries are missing, and why. The command line shows the answer, says so on
standard error, and ends with a status of its own, which is neither "found" nor "nothing known".
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final

from keys.errors import IndexBehindError
from node.i18n import _, spoken
from node.requests.table import row_of
from protocol.codec import Value


@dataclass(frozen=True, slots=True)
class Partial:
    """An answer for which `missing` entries were not searched. why: what keeps the index from them, if known."""

    value: Value
    missing: int
    why: str = ""

    def beside(self) -> dict[str, Value]:
        """The note that is sent with the answer."""
        return {"missing": self.missing, "why": self.why}


def with_missing(op: object, answer: Value, missing: int, why: str) -> "Value | Partial":
    """The answer to `op`, which says how many entries were not searched, where there is a place for it."""
    asked = row_of(op)
    if asked.counts and isinstance(answer, dict):
        answer = {**answer, "not_searched": missing}
    return Partial(answer, missing, why) if missing and asked.answers else answer


class _Heard:
    """The lag note that came with an answer to this command."""

    beside: Mapping[str, Value] | None = None


def hear(beside: Value) -> None:
    """Keep an answer's lag note until the command ends."""
    if isinstance(beside, dict):
        _Heard.beside = beside


def told_behind(beside: Mapping[str, Value]) -> str:
    """The sentence for a person."""
    text = _("not all searched: the search index lacks {count} of the entries held here").format(
        count=beside.get("missing")
    )
    why = str(beside.get("why") or "")
    return f"{text}; {spoken(why)}" if why else text


def is_partial() -> bool:
    """Whether any answer to this command came from a lagging index."""
    return _Heard.beside is not None


def heard() -> str:
    """Take the warning about a lagging index, clearing it; "" if there is none."""
    beside, _Heard.beside = _Heard.beside, None
    return "" if beside is None else told_behind(beside)


STATUS: Final = IndexBehindError.exit_code
