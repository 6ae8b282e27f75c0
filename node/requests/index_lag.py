"""Flags answers from a lagging search index, so that nobody takes "none known here" as final.

The node says beside such an answer how many entries are missing, and why. The command line shows the answer, says so on
standard error, and ends with a status of its own, which is neither "found" nor "nothing known".

The same note goes with an answer while entries are still on their way over a slow link. Then only `find` ends with that
status.
"""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Final

from keys.errors import IndexBehindError
from node.i18n import _, spoken
from node.requests.table import row_of
from protocol.codec import Value


@dataclass(frozen=True, slots=True)
class Partial:
    """An answer for which `missing` entries were not searched. why: what keeps the index from them, if known.

    coming: what peers hold and this node has not got yet (`Driver.coming`).
    """

    value: Value
    missing: int
    why: str = ""
    coming: Value = None

    def notes(self) -> dict[str, Value]:
        """All that is sent with the answer. Older programs read "behind" alone."""
        notes = {"behind": self.beside() if self.missing else None, "coming": self.coming}
        return {name: note for name, note in notes.items() if note is not None}

    def beside(self) -> dict[str, Value]:
        """The note that is sent with the answer."""
        return {"missing": self.missing, "why": self.why}


def with_missing(op: object, answer: Value, missing: int, why: str) -> "Value | Partial":
    """The answer to `op`, which says how many entries were not searched, where there is a place for it."""
    asked = row_of(op)
    if asked.counts and isinstance(answer, dict):
        answer = {**answer, "not_searched": missing}
    return Partial(answer, missing, why) if missing and asked.answers else answer


def with_coming(op: object, answer: "Value | Partial", coming: dict[str, Value]) -> "Value | Partial":
    """The answer to `op`, with the note that entries are still to come if they could change it."""
    asked = row_of(op)
    if not (asked.index and asked.answers and asked.answer and not asked.action):
        return answer
    partial = answer if isinstance(answer, Partial) else Partial(answer, 0)
    value = {**partial.value, "coming": coming} if asked.counts and isinstance(partial.value, dict) else partial.value
    return replace(partial, value=value, coming=coming)


class _Heard:
    """The lag note that came with an answer to this command."""

    beside: Mapping[str, Value] | None = None
    coming: Mapping[str, Value] | None = None


def hear(beside: Value, coming: Value = None) -> None:
    """Keep an answer's notes until the command ends."""
    if isinstance(coming, dict):
        _Heard.coming = coming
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
    """Whether any answer to this command may be incomplete."""
    return is_lagging() or _Heard.coming is not None


def is_lagging() -> bool:
    """Whether any answer to this command came from a lagging index."""
    return _Heard.beside is not None


def heard() -> str:
    """Take the warning that not all was searched, clearing it; "" if there is none."""
    beside, coming, _Heard.beside, _Heard.coming = _Heard.beside, _Heard.coming, None, None
    if coming is not None:
        from node.link_text import coming_text  # not above: every command loads this file

        fetching = _("not all searched: {why}").format(why=coming_text(coming))
        return fetching if beside is None or not beside.get("why") else f"{fetching}; {spoken(str(beside['why']))}"
    return "" if beside is None else told_behind(beside)


STATUS: Final = IndexBehindError.exit_code
