"""Sealed records whose targets follow them: officers write, correct, retract and restore them.

The officer's program is the real one (`ledger/hits/keeping.py`). The model only knows which things a record names.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from random import Random

from ledger.hits.keeping import TargetChanges, batch_selectors, follow_record
from ledger.hits.papers import HitMessages
from ledger.hits.record_targets import RecordVersion, read_history
from protocol.entry import EntryId
from protocol.hit import Selector
from tests.sim.hits.cast import Actor
from tests.sim.hits.judge import Wish


@dataclass(eq=False)
class StoryRecord:
    """An operation, the things that it names now, and all targets that were made from it."""

    id: EntryId
    officer: Actor
    mode: str
    things: dict[str, int] = field(default_factory=dict)  # a spelling -> the number of the thing
    versions: list[RecordVersion] = field(default_factory=list)
    wishes: list[Wish] = field(default_factory=list)
    dropped: set[EntryId] = field(default_factory=set)  # the targets for which an order was written
    is_deferred: bool = False  # an unwanted thing is kept until the rest of its target has passed the desk

    @property
    def is_retracted(self) -> bool:
        """Whether the record was retracted, and has not been restored."""
        return self.versions[-1].is_retracted

    def add_version(self, time_ms: int, *, is_retracted: bool = False) -> None:
        """Record that from this time on it names `things`, or is retracted."""
        self.versions.append(RecordVersion(time_ms, {"targets": [*self.things]}, is_retracted))

    def first_targets(self, rng: Random) -> list[tuple[Selector, ...]]:
        """Return the selectors of each first target: one each, or all in one as earlier versions wrote them."""
        return batch_selectors(read_history("operation", self.versions).selectors, of_record=rng.randrange(2) == 0)

    def is_visible(self, papers: HitMessages) -> bool:
        """Return True if the officer reads all that was written for the record, as they would at their own node."""
        has_targets = all(wish.id in papers.targets for wish in self.wishes)
        return has_targets and self.dropped <= {target_id for target_id, _ in papers.dropped}

    def plan(self, papers: HitMessages, room: int, now_ms: int) -> TargetChanges:
        """Return what the officer's program writes so that the targets follow the record."""
        targets = [target for target in papers.targets.values() if target.body.record == self.id]
        return follow_record(papers, targets, read_history("operation", self.versions), None, room, now_ms)

    def violations(self) -> Iterator[str]:
        """Yield a violation if the targets that were not dropped keep other things than the record names."""
        watched_things = {
            thing for wish in self.wishes if wish.id not in self.dropped for thing in wish.things.values()
        }
        named = set() if self.is_retracted else set(self.things.values())
        if named - watched_things:
            yield f"missed: record {self.id.hex()[:7]} names {sorted(named - watched_things)}, which nobody keeps"
        if watched_things - named and not self.is_deferred:
            yield f"invented: {sorted(watched_things - named)} is still kept for record {self.id.hex()[:7]}"


def correct(things: Mapping[str, int], count: int, spell: Callable[[int], str], rng: Random) -> dict[str, int]:
    """Return a record's things after a correction that removes one, adds one of `count`, or does both."""
    current_things: Sequence[int] = [*things.values()]
    removed = rng.sample(current_things, min(len(current_things), rng.choice((0, 1, 1))))
    others = [thing for thing in range(count) if thing not in current_things]
    added = rng.sample(others, min(len(others), rng.choice((0, 1, 1))))
    return {text: thing for text, thing in things.items() if thing not in removed} | {
        spell(added_thing): added_thing for added_thing in added
    }
