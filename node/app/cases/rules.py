"""The rules for writing cases: whoever closes one is told what in it is still open."""

from collections.abc import Iterator, Sequence
from copy import copy

from node.api.incomplete import Coverage
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.app.writing.change import RecordChange
from node.app.writing.rules.common import RuleFinding, Rules
from node.app.writing.target import Target
from node.text.coverage import explain_doubts
from node.text.i18n import _
from node.text.notices import Notice


class CaseRules(Rules):
    def check(self, change: RecordChange) -> Iterator[RuleFinding]:
        yield from super().check(change)
        is_closing = change.assigned.get("status") == "closed" and change.alters("status")
        if change.target is None or change.is_imported or not is_closing:
            return
        reading = copy(self.session)
        reading.coverage = Coverage()  # what it leaves out is said now, to a program too, and not after signing
        tasks = _describe_tasks(reading, change.target)
        yield from map(RuleFinding, explain_doubts(reading.coverage))
        if tasks:
            question = _("These items are still open. Conclude the case anyway?")
            yield RuleFinding(Notice("\n".join(tasks), is_alarm=True, kind="still_open"), question=question)


def _describe_tasks(session: Session, case: Target) -> Sequence[str]:
    """Return the most pressing last, where it stands next to the question."""
    from node.app.cases.case_file import load_case_file  # imported late, like the next: few changes close a case
    from node.app.records.show import load_entry

    with open_reading(session) as node:
        shown = load_entry(session, node, case.record.hex(), asks_purpose=False).entry
        tasks = load_case_file(session, node, shown).tasks if shown is not None else ()
    return [task.text for task in reversed(tasks)]
