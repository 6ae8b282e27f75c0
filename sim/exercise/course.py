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
from sim.exercise.score import Came


@dataclass(slots=True)
class Course:
    """How far an exercise has come. played: whether the moves in its file are made, since nobody plays the teams."""

    case: Case
    played: bool
    happened: dict[str, int] = field(default_factory=dict)  # inject, move or expectation -> when
    found: dict[str, int] = field(default_factory=dict)  # search -> when it first found anything

    def look(self, came: Iterable[Came], board: Board) -> None:
        """Take in what teams have done."""
        for one in came:
            if one.deed is not None:
                self.happened.setdefault(one.expected.name, one.deed.time_ms)
        for event in self.left():
            words = event.when.found
            if words and words not in self.found and (records := board.records(words)):
                self.found[words] = records[0].time_ms

    def left(self) -> list[Inject | Move]:
        """The events that have not happened yet."""
        events: Iterable[Inject | Move] = self.case.events() if self.played else self.case.injects
        return [event for event in events if event.name not in self.happened]

    def time_of(self, event: Inject | Move) -> int | None:
        """When it is due; None: that hangs on something that has not happened."""
        when, begins_ms = event.when, self.case.begins_ms
        if when.at_ms is not None:
            since: int | None = begins_ms + when.at_ms
        elif when.found:
            since = self.found.get(when.found)
        elif when.upon:
            since = self.happened.get(when.upon)
        else:
            wanted = [when.answered, *(one.name for one in self.case.expected if one.of == when.answered)]
            times = [self.happened.get(name) for name in wanted]
            known = [time for time in times if time is not None]
            since = max(known) if len(known) == len(times) else None
        due = [] if since is None else [since + when.wait_ms]
        due += [] if when.latest_ms is None else [begins_ms + when.latest_ms]
        return min(due, default=None)

    def due(self, now_ms: int) -> list[Inject | Move]:
        """The events that are due now, in order."""
        times = [(time, at, event) for at, event in enumerate(self.left()) if (time := self.time_of(event)) is not None]
        return [event for time, _at, event in sorted(times, key=lambda item: item[:2]) if time <= now_ms]

    def next_ms(self) -> int | None:
        """When the next of it is due, as far as that is known; None: nothing more is."""
        return min((time for event in self.left() if (time := self.time_of(event)) is not None), default=None)
