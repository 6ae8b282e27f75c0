"""Leading an exercise that people play: what its instructor sees and can do. `screen.py` shows it and reads keys."""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Final

from keys.errors import HamkorError, UsageError
from node.text.formatting import fit, span
from node.text.i18n import _, noted, spoken
from protocol.charter import CONTROL
from protocol.zone import local
from sim.exercise.case import Inject, Move
from sim.exercise.conduct import Conductor

SPEED_MAX: Final = 600
_LOG_MAX: Final = 200
_AROUND: Final = 9  # lines of the screen that are always there, beside one for each team
_ROOMY: Final = 12  # for what else there is
_URGENT: Final = 4  # expectations that come before the players' lines
_SAID: Final = noted("""\
pause                  the clock stands; go: it goes on
speed 20               twenty times as fast
tell NAME              let an inject happen now
say imt-4,oct TEXT     tell teams something that is not in the file
cut imt-4              its links fail; back imt-4: they return
teams                  what the players type to begin
end                    to the debrief""")


@dataclass(slots=True)
class Lead:
    """A running exercise. unopened: the injects that each team has received and not read.

    seats: the lines that tell how players begin. seat_of: what the player of a team on this machine types.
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
        """Let the clock go."""
        self.conductor.pace(self.speed)

    def go_on(self) -> None:
        """Run `tick`. An error is logged once, and the next call tries again."""
        try:
            self.tick()
        except HamkorError as error:
            message = spoken(error.told)
            if not self.log or not self.log[-1].endswith(message):
                self._note(message)

    def tick(self) -> None:
        """Update the teams' results, and carry out the events that are due."""
        conductor = self.conductor
        conductor.look()
        for event in [] if self.paused else conductor.course.due(conductor.network.now_ms()):
            self._note(conductor.carry_out(event))
        answer = conductor.network.ask("consultations", "--limit", 1000, unit=CONTROL)
        read = {(row["node"]["unit"], record["id"]) for row in answer["rows"] for record in row["records"]}
        told = [name for name in conductor.ids if isinstance(name, tuple)]
        self.unopened = {
            team.unit: [
                name for name, unit in told if unit == team.unit and (unit, conductor.ids[name, unit]) not in read
            ]
            for team in conductor.case.teams
        }

    def _note(self, text: str) -> None:
        time = local(self.conductor.network.now_ms()).strftime("%H:%M")
        self.log += [f"{time}  {line}" for line in text.splitlines()]
        del self.log[:-_LOG_MAX]

    # -- what the instructor says -----------------------------------------------------------------

    def obey(self, line: str) -> None:
        """Run a typed command. Errors go to the log."""
        word, _space, rest = line.strip().partition(" ")
        known: dict[str, Callable[[str], None]] = {
            "pause": self._pause,
            "go": self._go,
            "speed": self._faster,
            "tell": self._tell,
            "say": self._say,
            "cut": self._cut,
            "back": self._back,
            "teams": self._seats,
            "end": self._end,
        }
        if not word:
            return
        if word not in known:
            self.log += _(_SAID).splitlines()
            return
        try:
            known[word](rest.strip())
        except HamkorError as error:
            self._note(spoken(error.told))

    def _pause(self, _rest: str) -> None:
        self.paused = True
        self.conductor.pace(0)
        self._note(_("the clock stands"))

    def _go(self, _rest: str) -> None:
        self.paused = False
        self.conductor.pace(self.speed)
        self._note(_("the clock goes on"))

    def _faster(self, rest: str) -> None:
        if not rest.isdecimal() or not 1 <= int(rest) <= SPEED_MAX:
            raise UsageError("a speed is from 1 to {most}", most=SPEED_MAX)
        self.speed = int(rest)
        self._go("")

    def _tell(self, rest: str) -> None:
        left = {event.name: event for event in self.conductor.course.left()}
        if rest not in left:
            raise UsageError(
                "there is no inject {name} left; there are {names}", name=repr(rest), names=", ".join(left)
            )
        self._note(self.conductor.carry_out(left[rest]))

    def _say(self, rest: str) -> None:
        names, _space, text = rest.partition(" ")
        units = self._units(names)
        if not text.strip():
            raise UsageError("say what: say imt-4 TEXT")
        self._note(self.conductor.say(units, text.strip()))

    def _cut(self, rest: str) -> None:
        self._note(self.conductor.link(self._units(rest), up=False))

    def _back(self, rest: str) -> None:
        self._note(self.conductor.link(self._units(rest), up=True))

    def _seats(self, _rest: str) -> None:
        self.log += self.seats

    def _end(self, _rest: str) -> None:
        self.ended = True

    def _units(self, names: str) -> tuple[str, ...]:
        units = tuple(name.strip() for name in names.split(",") if name.strip())
        known = [team.unit for team in self.conductor.case.teams]
        if not units or not set(units) <= set(known):
            raise UsageError("name one or more of these teams, with commas between: {known}", known=", ".join(known))
        return units

    # -- what the instructor sees -----------------------------------------------------------------

    def view(self, width: int, height: int) -> list[str]:
        """The screen: the clock, the teams, open expectations, the next events, and the log.

        With the line to type on, and the one above it, it fits `height`, as long as the teams do.
        """
        room = height - _AROUND - len(self.conductor.case.teams)
        events = self._coming()[: 3 if room > _ROOMY else 1]
        next_ = [self._event_line(event) for event in events] or ["  -"]
        waiting = self._waiting()
        said = _(_SAID).splitlines()
        said = self.seats if self.seats and self.log[-len(self.seats) :] == self.seats else said
        asked = self.log[-len(said) :] == said  # then all of that is to be seen
        spare = room - len(next_) - (len(said) + len(waiting) if asked else 3 + min(len(waiting), _URGENT))
        next_[1:1] = self._players(events[0])[: max(0, spare)] if events else []
        shown = waiting[: max(1, room - len(next_) - (len(said) if asked else 3))]
        if len(shown) < len(waiting):
            shown[-1] = "  " + _("and {count} more").format(count=len(waiting) - len(shown) + 1)
        log = self.log[-max(1, room - len(shown) - len(next_)) :]
        lines = [
            self._head(),
            "",
            *self._teams(),
            "",
            _("expected, and not there"),
            *shown,
            "",
            _("what comes next"),
            *next_,
        ]
        return [fit(line, width) for line in [*lines, "", *log]]

    def _head(self) -> str:
        conductor = self.conductor
        pace = _("PAUSED") if self.paused else f"x{self.speed:g}"
        points = sum(one.points for one in conductor.came)
        most = sum(one.expected.points for one in conductor.came if one.told_ms is not None)
        time = local(conductor.network.now_ms()).strftime("%H:%M:%S")
        scored = _("{points} of {most} points").format(points=points, most=most)
        return f"EXERCISE  {time}  {pace}  {scored}  {conductor.case.title.in_(conductor.language)}"

    def _teams(self) -> list[str]:
        lines = []
        for team in self.conductor.case.teams:
            node = self.conductor.network.nodes.get(team.unit)
            link = _("elsewhere") if node is None else _("CUT OFF") if node.cut else _("linked")
            unread = ", ".join(self.unopened.get(team.unit, []))
            opened = _("has not opened: {names}").format(names=unread) if unread else _("nothing unread")
            lines.append(f"  {team.unit:<10} {link}, {opened}")
        return lines

    def _waiting(self) -> list[str]:
        """Lines for the open expectations, the most urgent first."""
        now_ms, language = self.conductor.network.now_ms(), self.conductor.language
        waiting = [(one.due_ms, one) for one in self.conductor.came if one.due_ms is not None and one.deed is None]
        lines = []
        for due_ms, one in sorted(waiting, key=lambda item: item[0]):
            left = _("OVERDUE by {time}") if due_ms < now_ms else _("{time} left")
            said = left.format(time=span(abs(due_ms - now_ms)))
            lines.append(f"  {one.expected.by:<10} [{said}]  {one.expected.say.in_(language)}")
        return lines or ["  -"]

    def _coming(self) -> list[Inject | Move]:
        course = self.conductor.course
        return sorted(course.left(), key=lambda event: course.time_of(event) or 1 << 62)

    def _event_line(self, event: Inject | Move) -> str:
        due_ms, units = self.conductor.course.time_of(event), ", ".join(_told(event))
        time = _("waits for an answer") if due_ms is None else local(due_ms).strftime("%H:%M")
        return f"  {event.name:<16} {time}" + ("  " + _("for {units}").format(units=units) if units else "")

    def _players(self, event: Inject | Move) -> list[str]:
        """What the players whom an event is for type to begin."""
        text = _("the player of {unit} types:")
        return [f"    {text.format(unit=unit)}  {self.seat_of[unit]}" for unit in _told(event) if unit in self.seat_of]


def _told(event: Inject | Move) -> tuple[str, ...]:
    return event.to if isinstance(event, Inject) else ()
