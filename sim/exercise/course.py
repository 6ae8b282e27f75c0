"""Decides which events of an exercise are due: by the clock, by an answer, or by a record.

    course.look(came, board)        # what has happened meanwhile
    for event in course.due(now_ms): ...; course.happened[event.name] = now_ms
    course.next_ms(now_ms)          # when there is more, as far as that is known

It knows no network and no clock.
"""

from collections.abc import Iterable
from dataclasses import dataclass, field

from sim.exercise.board import Board
from sim.exercise.case import Case, Inject, Move
from sim.exercise.score import ExpectationResult


@dataclass(slots=True)
class Course:
    """The progress of an exercise. `played` means that the file's moves are made, since nobody plays the teams."""

    case: Case
    played: bool
    happened: dict[str, int] = field(default_factory=dict)  # inject, move or expectation -> when
    found: dict[str, int] = field(default_factory=dict)  # search -> when it first found anything

    def look(self, came: Iterable[ExpectationResult], board: Board) -> None:
        """Record which expectations were met and which searches have found a record."""
        for outcome in came:
            if outcome.deed is not None:
                self.happened.setdefault(outcome.expected.name, outcome.deed.time_ms)
        for event in self.left():
            words = event.when.found
            if words and words not in self.found and (records := board.records(words)):
                self.found[words] = records[0].time_ms

    def left(self) -> list[Inject | Move]:
        """Return the events that have not happened yet."""
        events: Iterable[Inject | Move] = self.case.events() if self.played else self.case.injects
        return [event for event in events if event.name not in self.happened]

    def time_of(self, event: Inject | Move) -> int | None:
        """Return when an event is due, or None if that depends on something that has not happened."""
        when, begins_ms = event.when, self.case.begins_ms
        if when.at_ms is not None:
            since: int | None = begins_ms + when.at_ms
        elif when.found:
            since = self.found.get(when.found)
        elif when.upon:
            since = self.happened.get(when.upon)
        else:
            wanted = [
                when.answered,
                *(expectation.name for expectation in self.case.expected if expectation.of == when.answered),
            ]
            times = [self.happened.get(name) for name in wanted]
            known_times = [time for time in times if time is not None]
            since = max(known_times) if len(known_times) == len(times) else None
        due = [] if since is None else [since + when.wait_ms]
        due += [] if when.latest_ms is None else [begins_ms + when.latest_ms]
        return min(due, default=None)

    def due(self, now_ms: int) -> list[Inject | Move]:
        """Return the events that are due at `now_ms`, in order."""
        times = [
            (time, index, event) for index, event in enumerate(self.left()) if (time := self.time_of(event)) is not None
        ]
        return [event for time, _at, event in sorted(times, key=lambda item: item[:2]) if time <= now_ms]

    def next_ms(self) -> int | None:
        """Return when the next event is due, or None if no event has a known time."""
        return min((time for event in self.left() if (time := self.time_of(event)) is not None), default=None)
