"""Finds the entries that brought a plate or a name into a record, and whether the writer of a step can have seen it.

A record that names a plate today may not have named it when somebody acknowledged it. What a writer saw follows from
the step's `refs`, its `saw` and its own log (SPEC.md 10.1). Where those say nothing, the answer says so.
"""

from bisect import bisect_right
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cached_property
from typing import Final, Literal

from ledger.records.amendments import CONTENT_FIELDS, RESPONSE_STEPS
from ledger.records.document import Document, Operation, changes, fold
from protocol.body import last_seen
from protocol.codec import Value
from protocol.entry import EntryId

# Whether some of these fields name what is asked about. They are the sides of one version of a record, or one step's.
type NameTest = Callable[[Sequence[Mapping[str, Value]]], bool]

# "known": the writer saw it. "before": certainly not. "removed": the text that they saw had lost it again.
# Without evidence there is only the date: "dated_before" the first entry that brought it, or else "not_shown".
type Acquaintance = Literal["known", "not_shown", "removed", "dated_before", "before"]
_MEMBER_FIELDS: Final = ("tags", "links")  # of a new record; its document keeps them apart from the fields


class NamingHistory:
    """When one record has named one thing. Cost: a test for each step, and O(authors) for each step and field."""

    def __init__(self, type_name: str, creation: Operation, steps: Iterable[Operation], names_it: NameTest) -> None:
        self._type_name, self._creation, self._names_it = type_name, creation, names_it
        self._verdicts: dict[frozenset[EntryId], bool] = {}
        created, steps = Document.created(creation), sorted(steps, key=lambda step: step.seq)
        self._corrections = {step.id: step for step in steps if created.sets_fields(step)}
        self._corrections_by_slot: dict[str, _LogIndex] = {}
        for correction in self._corrections.values():
            for slot, _value in changes(correction):
                self._corrections_by_slot.setdefault(slot, _LogIndex()).add(correction)
        self.is_from_start = self._is_named_after(())
        bringing_steps = [step for step in steps if self._brings(step)]
        self.bringers = [creation, *bringing_steps] if self.is_from_start else bringing_steps
        self._bringing_steps = _LogIndex(bringing_steps)
        self._remarks = _LogIndex(step for step in bringing_steps if step.id not in self._corrections)
        self._first_ms = min((bringer.time_ms for bringer in self.bringers), default=0)

    def judge(self, step: Operation) -> Acquaintance:
        """Return whether the writer of the record's creation, or of a step on it, saw what is asked about."""
        if step.id == self._creation.id:
            return "known" if self.is_from_start else "before"
        seen = self._list_seen_corrections(step)
        if step.id in self._bringing_steps.by_id or self._remarks.list_seen(step) or self._is_named_after(seen):
            return "known"
        if self.is_from_start or any(self._bringing_steps.list_seen(later) for later in (step, *seen)):
            return "removed"
        if all(_has_seen(bringer, step) for bringer in self.bringers):
            return "before"
        by_date = self.judge_date(step.time_ms)
        # A response names the amendments that it saw. That of an older release names none, so the dates must agree.
        if by_date == "dated_before" and step.step in RESPONSE_STEPS and self._is_brought_only_into_content:
            return "before"
        return by_date

    def judge_date(self, time_ms: int) -> Acquaintance:
        """Judge an event of which only the time is known, by its signer's clock."""
        if self.is_from_start:
            return "known"
        return "dated_before" if time_ms < self._first_ms else "not_shown"

    def _brings(self, step: Operation) -> bool:
        if step.id not in self._corrections:
            changed = step.fields.get("set")  # of a proposal
            return self._names_it([changed if isinstance(changed, dict) else step.fields])
        seen = self._list_seen_corrections(step)
        if not self._is_named_after([*seen, step]):
            return False
        # A corrected year of birth brings a person too, although the step has no name.
        changed = step.fields["set"]
        return not self._is_named_after(seen) or (isinstance(changed, dict) and self._names_it([changed]))

    def _list_seen_corrections(self, step: Operation) -> list[Operation]:
        """Return the corrections that a step saw, without those that a later one of the same log has replaced."""
        by_slot = (corrections.list_seen(step) for corrections in self._corrections_by_slot.values())
        return [*{correction.id: correction for seen in by_slot for correction in seen}.values()]

    def _is_named_after(self, corrections: Sequence[Operation]) -> bool:
        """Return whether the record names it, as its creation and these corrections make it."""
        ids = frozenset(correction.id for correction in corrections)
        if ids not in self._verdicts:
            document, created_with = fold(self._creation, corrections), self._creation.fields
            fields = document.fields() | {name: created_with[name] for name in _MEMBER_FIELDS if name in created_with}
            sides = [fields | {name: side.value} for name, sides in document.conflicts().items() for side in sides]
            self._verdicts[ids] = self._names_it([fields, *sides])
        return self._verdicts[ids]

    @cached_property
    def _is_brought_only_into_content(self) -> bool:
        """Whether each entry that brought it is an amendment that a later response would have to name."""
        content_fields = set(CONTENT_FIELDS.get(self._type_name, ()))

        def amends_content(step: Operation) -> bool:
            changed = step.fields.get("set")
            return step.id in self._corrections and isinstance(changed, dict) and not content_fields.isdisjoint(changed)

        return all(map(amends_content, self.bringers))


class _LogIndex:
    """Some steps on a record, which are added in the order of each log."""

    def __init__(self, steps: Iterable[Operation] = ()) -> None:
        self.by_id: dict[EntryId, Operation] = {}
        self._by_author: dict[bytes, list[Operation]] = {}
        for step in steps:
            self.add(step)

    def add(self, step: Operation) -> None:
        self.by_id[step.id] = step
        self._by_author.setdefault(step.author, []).append(step)

    def list_seen(self, later: Operation) -> list[Operation]:
        """Return those that a step names, and of each log the last one that it saw."""
        seen = [self.by_id[ref] for ref in later.refs if ref in self.by_id]
        for author, steps in self._by_author.items():
            if count := bisect_right(steps, _find_last_seen(later, author), key=lambda step: step.seq):
                seen.append(steps[count - 1])
        return seen


def _has_seen(later: Operation, step: Operation) -> bool:
    return step.id in later.refs or step.seq <= _find_last_seen(later, step.author)


def _find_last_seen(step: Operation, author: bytes) -> int:
    """Return up to which seq a step's writer knew a log. They knew their own, whatever the step claims."""
    return step.seq - 1 if author == step.author else last_seen(step.author, step.seq, step.saw, author)
