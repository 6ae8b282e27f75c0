"""What the stages of the write path have to say about a change: a notice, a question or an error."""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from keys.errors import UsageError
from node.app.core.interaction import RISKS, QuestionKind, insist
from node.app.core.session import Session
from node.app.writing.change import RecordChange
from node.app.writing.shown import notify_once
from node.text.cut_list import cut_list
from node.text.i18n import _
from node.text.notices import Notice, notice_of
from protocol import list_limits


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


def tell_findings(session: Session, findings: Sequence[RuleFinding]) -> None:
    """Show the findings, and ask each question among them. Raises UsageError at the first that stops the write.

    Of very many that are only shown, a person gets the first and a count.
    """
    findings = [*dict.fromkeys(findings)]
    remarks = [finding.notice for finding in findings if not finding.kind]
    listed = cut_list(
        [notice for notice in remarks if notice.text not in session.writing.shown], list_limits.DETAIL_ROWS
    )
    for finding in findings:
        if finding.kind:
            question = finding.question or _("Is that what you mean?")
            insist(session, finding.kind, finding.notice, question, default=finding.is_yes_usual)
        else:
            notify_once(session, [replace(finding.notice, is_cut_off=finding.notice not in listed.rows)])
    notify_once(session, listed.notices())
