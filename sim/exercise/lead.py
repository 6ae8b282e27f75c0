"""What the instructor of a live exercise sees and can do. `screen.py` draws it and reads the keys."""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Final

from keys.errors import HamkorError, UsageError
from node.text.formatting import fit, span
from node.text.i18n import _, noted, translate
from protocol.charter import CONTROL
from protocol.zone import local
from sim.exercise.case import Inject, Move
from sim.exercise.conduct import Conductor

SPEED_MAX: Final = 600
_LOG_MAX: Final = 200
_FIXED_LINES: Final = 9  # lines that are always on the screen, besides one for each team
_SPACIOUS_LINES: Final = 12  # with more free lines than this, more events are shown
_URGENT: Final = 4  # open expectations that take priority over the players' lines
_HELP: Final = noted(
    "pause                  stop the clock; go: start it again\n"
    "speed 20               run twenty times as fast\n"
    "tell NAME              send an event now\n"
    "say imt-4,oct TEXT     send teams a message that is not in the file\n"
    "cut imt-4              disconnect a team; back imt-4: reconnect it\n"
    "teams                  show what the players type to begin\n"
    "end                    finish and show the debrief"
)


@dataclass(slots=True)
class Lead:
    """The instructor's view of a running exercise, and the commands that control it.

    `unopened` holds the injects that each team has received but not read. `seats` are the lines that tell players how
    to begin, and `seat_of` is what the player of each local team types.
    """

    conductor: Conductor
    speed: float = 1
    paused: bool = False
    ended: bool = False
    log: list[str] = field(default_factory=list)
    unopened: dict[str, list[str]] = field(default_factory=dict)
    seats: list[str] = field(default_factory=list)
    seat_of: dict[str, str] = field(default_factory=dict)

    # -- what goes on -----------------------------------------------------------------------------

    def begin(self) -> None:
        """Start the exercise clock."""
        self.conductor.pace(self.speed)

    def go_on(self) -> None:
        """Run `tick`. An error is logged once, and the next call tries again."""
        try:
            self.tick()
        except HamkorError as error:
            message = translate(error.told)
            if not self.log or not self.log[-1].endswith(message):
                self._append_log(message)

    def tick(self) -> None:
        """Update the teams' results, and carry out the events that are due."""
        conductor = self.conductor
        conductor.look()
        for event in [] if self.paused else conductor.course.due(conductor.network.now_ms()):
            self._append_log(conductor.carry_out(event))
        answer = conductor.network.ask("consultations", "--limit", 1000, unit=CONTROL)
        read = {(row["node"]["unit"], record["id"]) for row in answer["rows"] for record in row["records"]}
        deliveries = [name for name in conductor.ids if isinstance(name, tuple)]
        unread = [(name, unit) for name, unit in deliveries if (unit, conductor.ids[name, unit]) not in read]
        self.unopened = {
            team.unit: [name for name, unit in unread if unit == team.unit] for team in conductor.case.teams
        }

    def _append_log(self, text: str) -> None:
        """Add text to the instructor's log, with the exercise time in front of each line."""
        time = local(self.conductor.network.now_ms()).strftime("%H:%M")
        self.log += [f"{time}  {line}" for line in text.splitlines()]
        del self.log[:-_LOG_MAX]

    # -- what the instructor says -----------------------------------------------------------------

    def obey(self, line: str) -> None:
        """Run a typed command. Errors go to the log."""
        word, _space, rest = line.strip().partition(" ")
        handlers: dict[str, Callable[[str], None]] = {
            "pause": self._pause,
            "go": self._go,
            "speed": self._set_speed,
            "tell": self._trigger_inject,
            "say": self._say,
            "cut": self._cut,
            "back": self._back,
            "teams": self._show_seats,
            "end": self._end,
        }
        if not word:
            return
        if word not in handlers:
            self.log += _(_HELP).splitlines()
            return
        try:
            handlers[word](rest.strip())
        except HamkorError as error:
            self._append_log(translate(error.told))

    def _pause(self, _rest: str) -> None:
        self.paused = True
        self.conductor.pace(0)
        self._append_log(_("the clock is paused"))

    def _go(self, _rest: str) -> None:
        self.paused = False
        self.conductor.pace(self.speed)
        self._append_log(_("the clock is running"))

    def _set_speed(self, rest: str) -> None:
        if not rest.isdecimal() or not 1 <= int(rest) <= SPEED_MAX:
            raise UsageError("the speed must be from 1 to {most}", most=SPEED_MAX)
        self.speed = int(rest)
        self._go("")

    def _trigger_inject(self, rest: str) -> None:
        remaining = {event.name: event for event in self.conductor.course.left()}
        if rest not in remaining:
            raise UsageError(
                "there is no unsent event {name}; the remaining events are {names}",
                name=repr(rest),
                names=", ".join(remaining),
            )
        self._append_log(self.conductor.carry_out(remaining[rest]))

    def _say(self, rest: str) -> None:
        names, _space, text = rest.partition(" ")
        units = self._parse_units(names)
        if not text.strip():
            raise UsageError("add the message: say imt-4 TEXT")
        self._append_log(self.conductor.say(units, text.strip()))

    def _cut(self, rest: str) -> None:
        self._append_log(self.conductor.link(self._parse_units(rest), up=False))

    def _back(self, rest: str) -> None:
        self._append_log(self.conductor.link(self._parse_units(rest), up=True))

    def _show_seats(self, _rest: str) -> None:
        self.log += self.seats

    def _end(self, _rest: str) -> None:
        self.ended = True

    def _parse_units(self, names: str) -> tuple[str, ...]:
        """Parse a comma-separated list of teams. Raises UsageError for an unknown one."""
        units = tuple(name.strip() for name in names.split(",") if name.strip())
        team_units = [team.unit for team in self.conductor.case.teams]
        if not units or not set(units) <= set(team_units):
            raise UsageError(
                "name one or more of these teams, separated by commas: {known}", known=", ".join(team_units)
            )
        return units

    # -- what the instructor sees -----------------------------------------------------------------

    def view(self, width: int, height: int) -> list[str]:
        """Return the lines of the screen: the clock, the teams, open expectations, the next events, and the log.

        Together with the input line and the hint above it they fit `height`, as long as the teams do.
        """
        free_lines = height - _FIXED_LINES - len(self.conductor.case.teams)
        events = self._upcoming_events()[: 3 if free_lines > _SPACIOUS_LINES else 1]
        next_ = [self._event_line(event) for event in events] or ["  -"]
        waiting = self._expectation_lines()
        message = _(_HELP).splitlines()
        message = self.seats if self.seats and self.log[-len(self.seats) :] == self.seats else message
        is_message_last = self.log[-len(message) :] == message  # then all of it must be visible
        spare = (
            free_lines
            - len(next_)
            - (len(message) + len(waiting) if is_message_last else 3 + min(len(waiting), _URGENT))
        )
        next_[1:1] = self._player_lines(events[0])[: max(0, spare)] if events else []
        visible = waiting[: max(1, free_lines - len(next_) - (len(message) if is_message_last else 3))]
        if len(visible) < len(waiting):
            visible[-1] = "  " + _("and {count} more").format(count=len(waiting) - len(visible) + 1)
        log = self.log[-max(1, free_lines - len(visible) - len(next_)) :]
        lines = [
            self._header_line(),
            "",
            *self._team_lines(),
            "",
            _("expected responses"),
            *visible,
            "",
            _("next events"),
            *next_,
        ]
        return [fit(line, width) for line in [*lines, "", *log]]

    def _header_line(self) -> str:
        conductor = self.conductor
        pace = _("PAUSED") if self.paused else f"x{self.speed:g}"
        points = sum(outcome.points for outcome in conductor.came)
        most = sum(outcome.expected.points for outcome in conductor.came if outcome.told_ms is not None)
        time = local(conductor.network.now_ms()).strftime("%H:%M:%S")
        scored = _("{points} of {most} points").format(points=points, most=most)
        return f"EXERCISE  {time}  {pace}  {scored}  {conductor.case.title.in_(conductor.language)}"

    def _team_lines(self) -> list[str]:
        lines = []
        for team in self.conductor.case.teams:
            node = self.conductor.network.nodes.get(team.unit)
            link = _("remote") if node is None else _("CUT OFF") if node.cut else _("connected")
            unread = ", ".join(self.unopened.get(team.unit, []))
            reading_state = _("has not opened: {names}").format(names=unread) if unread else _("nothing unread")
            lines.append(f"  {team.unit:<10} {link}, {reading_state}")
        return lines

    def _expectation_lines(self) -> list[str]:
        """Return a line for each open expectation, the most urgent first."""
        now_ms, language = self.conductor.network.now_ms(), self.conductor.language
        waiting = [
            (outcome.due_ms, outcome)
            for outcome in self.conductor.came
            if outcome.due_ms is not None and outcome.deed is None
        ]
        lines = []
        for due_ms, outcome in sorted(waiting, key=lambda item: item[0]):
            template = _("OVERDUE by {time}") if due_ms < now_ms else _("{time} left")
            remaining = template.format(time=span(abs(due_ms - now_ms)))
            lines.append(f"  {outcome.expected.by:<10} [{remaining}]  {outcome.expected.say.in_(language)}")
        return lines or ["  -"]

    def _upcoming_events(self) -> list[Inject | Move]:
        course = self.conductor.course
        return sorted(course.left(), key=lambda event: course.time_of(event) or 1 << 62)

    def _event_line(self, event: Inject | Move) -> str:
        due_ms, units = self.conductor.course.time_of(event), ", ".join(_recipients(event))
        time = _("waiting for a response") if due_ms is None else local(due_ms).strftime("%H:%M")
        return f"  {event.name:<16} {time}" + ("  " + _("for {units}").format(units=units) if units else "")

    def _player_lines(self, event: Inject | Move) -> list[str]:
        """Return the lines that the players who receive an event type to begin."""
        text = _("the player of {unit} types:")
        return [
            f"    {text.format(unit=unit)}  {self.seat_of[unit]}" for unit in _recipients(event) if unit in self.seat_of
        ]


def _recipients(event: Inject | Move) -> tuple[str, ...]:
    return event.to if isinstance(event, Inject) else ()
