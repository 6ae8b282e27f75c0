"""Mark answers that may be incomplete, so that nobody takes "nothing found" as final.

If the search index lags, the node sends a note with each answer that says how many entries were not searched, and why.
The command line shows the answer, warns on standard error, and exits with `STATUS`, which means neither "found" nor
"not found".

The node also sends a note while entries are known to be missing, or are held back for lack of space. Then only `find`
exits with `STATUS`. The wording of the warnings is in `node/text/coverage.py`.
"""

from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any, ClassVar, Final, cast

from keys.errors import IndexBehindError
from node.api.table import spec_of
from protocol.codec import Value

if TYPE_CHECKING:
    from node.api.calls.rows import HeldLog, IncomingEntries
    from node.api.calls.search import IndexLag

STATUS: Final = IndexBehindError.exit_code


@dataclass(frozen=True, slots=True)
class Partial:
    """An answer that may be incomplete, with the reasons."""

    value: Value
    missing: int  # how many entries were not searched
    why: str = ""  # why the index lacks them, if that is known
    coming: Value = None  # what peers have and this node has not received yet (`Driver.coming`)
    held_back: Value = None  # the logs of which this node takes no more for lack of space

    def notes(self) -> dict[str, Value]:
        """Return the notes to send with the answer. Older programs read only "behind"."""
        notes = {"behind": self.beside() if self.missing else None, "coming": self.coming, "held_back": self.held_back}
        return {name: note for name, note in notes.items() if note is not None}

    def beside(self) -> dict[str, Value]:
        """Return the note about the lagging index."""
        return {"missing": self.missing, "why": self.why}


def with_missing(op: object, answer: Value, missing: int, why: str) -> "Value | Partial":
    """Add to the answer to `op` how many entries were not searched, if that kind of answer reports it."""
    spec = spec_of(op)
    if spec.counts and isinstance(answer, dict):
        answer = {**answer, "not_searched": missing}
    return Partial(answer, missing, why) if missing and spec.answers else answer


def depends_on_coming(op: object) -> bool:
    """Return whether entries that have yet to arrive could change the answer to `op`."""
    spec = spec_of(op)
    return bool(spec.index and spec.answers and spec.subject and not spec.action)


def with_lacking(op: object, answer: "Value | Partial", **notes: Any) -> "Value | Partial":
    """Add the notes `coming` or `held_back` to the answer to `op`, unless they are empty or could not change it."""
    if not any(notes.values()) or not depends_on_coming(op):
        return answer
    spec = spec_of(op)
    partial = answer if isinstance(answer, Partial) else Partial(answer, 0)
    value = {**partial.value, **notes} if spec.counts and isinstance(partial.value, dict) else partial.value
    return replace(partial, value=value, **notes)


class Coverage:
    """What the answers to one command or one screen did not cover. A node adds to it as its answers arrive."""

    observers: ClassVar[list["Coverage"]] = []  # these also learn of every gap; only `node.compat` adds one

    def __init__(self) -> None:
        self.behind: IndexLag | None = None
        self.coming: IncomingEntries | None = None
        self.held_back: list[HeldLog] = []

    def add(self, behind: Value, coming: Value = None, held_back: Value = None) -> None:
        """Record the notes that came with an answer: what the index lacks, and what the node itself lacks."""
        for coverage in (self, *self.observers):
            if isinstance(behind, dict):
                coverage.behind = cast("IndexLag", behind)
            if isinstance(coming, dict):
                coverage.coming = cast("IncomingEntries", coming)
            if isinstance(held_back, list):
                coverage.held_back = cast("list[HeldLog]", held_back)

    def clear(self) -> None:
        self.behind, self.coming, self.held_back = None, None, []

    @property
    def is_lagging(self) -> bool:
        """Whether an answer came from an index that lacks entries."""
        return self.behind is not None

    @property
    def is_partial(self) -> bool:
        """Whether any answer may be incomplete, also because entries are on their way or held back."""
        return self.is_lagging or self.coming is not None or bool(self.held_back)
