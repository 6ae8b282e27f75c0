"""Finds the steps that saw a step which arrives after them (SPEC.md 10.1).

A step says by `saw` how far it has read each author's log, so that it replaces values whose ids it cannot name. Steps
mostly arrive after all that they saw, and `ReadPositions` is enough to notice the exceptions. For those, `Sightings`
remembers what the earlier arrivals claimed.
"""

from bisect import insort
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from protocol.body import last_seen
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.limits import SAW_MAX, SEQ_MAX

_ANYBODY: Final = b""  # in place of a key, once steps have claimed to know too many logs that are not here


@dataclass(slots=True)
class ReadPositions:
    """How far the steps that change one record reach in each author's log."""

    written: dict[bytes, int] = field(default_factory=dict)  # the seq of each author's last step
    awaited: dict[bytes, int] = field(default_factory=dict)  # what a step saw beyond that

    def add(self, author: bytes, seq: int, saw: Mapping[bytes, int] | None) -> None:
        self.written[author] = max(seq, self.written.get(author, seq))
        if self.awaited.get(author, SEQ_MAX) <= seq:
            del self.awaited[author]
        for key, seen_seq in saw.items() if saw else ():
            if not self.includes(key, seen_seq):
                self.awaited[key] = seen_seq
        if len(self.awaited) > SAW_MAX:
            self.awaited = {_ANYBODY: SEQ_MAX}

    def includes(self, author: bytes, seq: int) -> bool:
        """Return whether one of the steps so far may have seen this one."""
        return seq <= max(self.written.get(author, -1), self.awaited.get(author, -1)) or _ANYBODY in self.awaited


class Sighting(NamedTuple):
    """A step that sets a slot, without its values."""

    id: EntryId
    author: bytes
    seq: int
    agency: str
    saw: Mapping[bytes, int] | None


class Sightings:
    """The steps of one record so far, by the slots that they set."""

    def __init__(self) -> None:
        self._by_slot: dict[str, list[tuple[Sighting, bool]]] = {}
        # For each slot and author that was asked for: how far each step saw that log, and its index. Ascending.
        self._claims: dict[tuple[str, bytes], list[tuple[int, int]]] = {}

    def add(self, step: Sighting, values: Iterable[tuple[str, Value]]) -> None:
        for slot, value in values:
            self._by_slot.setdefault(slot, []).append((step, value is None))

    def find(self, slot: str, author: bytes, seq: int) -> Iterator[tuple[Sighting, bool]]:
        """Yield each step that sets the slot and saw this place of a log, and whether it removes the slot's value."""
        steps = self._by_slot.get(slot, [])
        claims = self._claims.setdefault((slot, author), []) if steps else []
        for index in range(len(claims), len(steps)):
            step = steps[index][0]
            insort(claims, (last_seen(step.author, step.seq, step.saw, author), index))
        for seen_seq, index in reversed(claims):
            if seen_seq < seq:
                return
            yield steps[index]
