"""What the stages of the write path have to say about a change: a notice, a question or an error."""

from dataclasses import dataclass, field, replace

from keys.errors import UsageError
from node.app.core.interaction import RISKS, QuestionKind
from node.app.writing.change import RecordChange
from node.text.notices import Notice, notice_of


@dataclass(frozen=True, slots=True)
class RuleFinding:
    """What a rule has to say about a change. An `error` stops it, and a `kind` makes a question of it.

    With neither, it is only shown.
    """

    notice: Notice
    kind: QuestionKind | None = None
    question: str = ""  # if not the usual one
    is_yes_usual: bool = False  # so that Enter gives that answer
    error: UsageError | None = field(default=None, compare=False, kw_only=True)

    @classmethod
    def refusal(cls, error: UsageError) -> "RuleFinding":
        return cls(notice_of(error), error=error)

    def of(self, change: RecordChange) -> "RuleFinding":
        """Return the finding with the place of its change in a file. Among many rows, only a risk is a question."""
        if not change.position:
            return self
        notice = replace(self.notice, text=f"{change.position}: {self.notice.text}")
        return replace(self, notice=notice, kind=self.kind if self.kind in RISKS else None)
