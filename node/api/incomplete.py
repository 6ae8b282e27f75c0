"""Flags answers from a lagging search index, so that nobody takes "none known here" as final.

The node says beside such an answer how many entries are missing, and why. The command line shows the answer, says so on
standard error, and ends with a status of its own, which is neither "found" nor "nothing known".

The same note goes with an answer while entries are still on their way over a slow link. Then only `find` ends with that
status.
"""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import ClassVar, Final

from keys.errors import IndexBehindError
from node.api.table import row_of
from node.text.i18n import _, spoken
from node.text.notices import Notice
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
    if not (asked.index and asked.answers and asked.subject and not asked.action):
        return answer
    partial = answer if isinstance(answer, Partial) else Partial(answer, 0)
    value = {**partial.value, "coming": coming} if asked.counts and isinstance(partial.value, dict) else partial.value
    return replace(partial, value=value, coming=coming)


def told_behind(beside: Mapping[str, Value]) -> str:
    """Return the sentence that says how many entries the index lacks, and why."""
    return _lag_notice(beside).with_advice()


class Coverage:
    """What the answers to one command or one screen did not cover. A node adds to it as its answers arrive."""

    observers: ClassVar[list["Coverage"]] = []  # these also learn of every gap; only `node.compat` adds one

    def __init__(self) -> None:
        self._behind: Mapping[str, Value] | None = None
        self._coming: Mapping[str, Value] | None = None

    def add(self, behind: Value, coming: Value = None) -> None:
        """Record the notes that came with an answer: what the index lacks, and what peers have yet to send."""
        for coverage in (self, *self.observers):
            if isinstance(behind, dict):
                coverage._behind = behind  # noqa: SLF001
            if isinstance(coming, dict):
                coverage._coming = coming  # noqa: SLF001

    def clear(self) -> None:
        self._behind = self._coming = None

    @property
    def is_lagging(self) -> bool:
        """Whether an answer came from an index that lacks entries."""
        return self._behind is not None

    @property
    def is_partial(self) -> bool:
        """Whether any answer may be incomplete, also because entries are still on their way."""
        return self.is_lagging or self._coming is not None

    def warning(self) -> Notice | None:
        """Return the warning that not everything was searched, or None if everything was."""
        if self._coming is None:
            return None if self._behind is None else _lag_notice(self._behind)
        from node.text.transfers import coming_text  # imported late: every command loads this file

        fetching = _("not all searched: {why}").format(why=coming_text(self._coming))
        return _with_cause(fetching, self._behind or {})


def _lag_notice(behind: Mapping[str, Value]) -> Notice:
    text = _("not all searched: the search index lacks {count} of the entries held here")
    return _with_cause(text.format(count=behind.get("missing")), behind)


def _with_cause(text: str, behind: Mapping[str, Value]) -> Notice:
    """Add to a warning why the index lags, if the node has said."""
    cause = spoken(str(behind.get("why") or ""))
    return Notice(f"{text}; {cause}" if cause else text)


STATUS: Final = IndexBehindError.exit_code
