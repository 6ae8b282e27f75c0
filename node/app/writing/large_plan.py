"""Takes a plan that is too large to keep, such as an import, through the write path: all is judged, then all signed."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from copy import copy
from functools import cache
from typing import TYPE_CHECKING, Final, NamedTuple

from node.app.core.interaction import RISKS, QuestionKind, notify, planning, progress
from node.app.core.session import Session
from node.app.writing.change import RecordChange
from node.app.writing.gate.effects import Gate
from node.app.writing.path import PlannedChanges, WriteBatch, plan_changes, sign_planned
from node.app.writing.review import ChangeRows, review_plan
from node.text.i18n import _
from node.text.notices import Notice

if TYPE_CHECKING:
    from node.client.writing import BeforeSubmit

_BATCH_CHANGES: Final = 10_000  # so many are kept, and need not be read a second time


class PlanPart(NamedTuple):
    """Changes that are signed at once."""

    changes: Sequence[RecordChange]
    before_submit: "BeforeSubmit | None" = None  # as in `WriteBatch`


class _CheckedPart(NamedTuple):
    # The index of each change that is signed as it was read, and each other one itself. None if all are the former.
    changes: Sequence[int | RecordChange] | None
    watched: frozenset[object]


class LargePlan:
    """`read_parts` may be called twice, and must give the same `size` changes both times."""

    def __init__(
        self, session: Session, read_parts: Callable[[], Iterable[PlanPart]], size: int, batch: WriteBatch
    ) -> None:
        self._session, self._size, self._batch = session, size, batch
        self._read_parts = cache(lambda: [*read_parts()]) if size <= _BATCH_CHANGES else read_parts
        self._checked: list[_CheckedPart] = []
        self.shortfalls: Sequence[Notice] = ()  # as in `Effects`

    def _read_with_progress(self) -> Iterator[PlanPart]:
        done = 0
        with progress(_("rows")) as bar:
            for part in self._read_parts():
                bar.clear()
                yield part
                bar.count(done := done + len(part.changes), self._size)

    def review(self) -> None:
        """Check all parts, and have their effects agreed to. Raises UsageError."""
        session, batch = self._session, self._batch
        gate, rows = Gate(session, batch.protector(session)), ChangeRows()
        with planning(session):
            for changes, _before_submit in self._read_with_progress():
                planned = plan_changes(session, changes, batch)
                gate.add(planned.changes, changes)
                rows.add(session, planned.changes)
                self._checked.append(_CheckedPart(_list_differing(changes, planned.changes), planned.watched))
                session.writing.shown.clear()
            self.shortfalls = review_plan(session, gate, rows, batch.shown).shortfalls

    def sign(self) -> None:
        """Sign what has passed the review. What the rules say afterwards is shown part by part."""
        for (read, before_submit), checked in zip(self._read_with_progress(), self._checked, strict=True):
            kept = range(len(read)) if checked.changes is None else checked.changes
            changes = [read[one] if isinstance(one, int) else one for one in kept]
            self._batch.before_submit = before_submit
            written = sign_planned(self._session, PlannedChanges(changes, watched=checked.watched), self._batch)
            for notice in written.notices:
                notify(notice)


def rehearse(session: Session, read_parts: Callable[[], Iterable[PlanPart]], size: int) -> None:
    """Say all that would be said before a plan is signed, and ask nothing: a dry run."""
    agreeing = copy(session)
    agreeing.yes = True
    agreeing.allowed |= {*RISKS} - {QuestionKind.PURPOSE}  # only a purpose would take effect without a signature
    LargePlan(agreeing, read_parts, size, WriteBatch()).review()


def _list_differing(read: Sequence[RecordChange], planned: Sequence[RecordChange]) -> list[int | RecordChange] | None:
    indexes = {id(change.draft): index for index, change in enumerate(read)}
    kept: list[int | RecordChange] = []
    for change in planned:
        index = indexes.get(id(change.draft))
        kept.append(index if index is not None and (read[index] is change or read[index] == change) else change)
    return None if kept == [*range(len(read))] else kept
