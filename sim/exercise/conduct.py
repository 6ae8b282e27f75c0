"""Runs an exercise on its network: delivers injects, cuts links, and makes moves.

The ledger itself records what happened. The instructor's node has a sealed `inject` record for each event, tagged with
its name. Each team that received the event has a copy that only it and the instructor can read.
"""

import json
import time
from collections.abc import Mapping
from dataclasses import asdict
from typing import Any, Final

from keys.errors import BusyError
from node.app.network.local_nodes import until
from node.home import open_home
from node.text.i18n import _
from protocol.charter import CONTROL
from sim.exercise.board import board_of
from sim.exercise.case import Case, Inject, Move, Text, When, spoken_in, with_ids
from sim.exercise.course import Course
from sim.exercise.network import CHECKPOINT_S, Network
from sim.exercise.remote_teams import CLOCK
from sim.exercise.score import ExpectationResult, came_of

BY_HAND: Final = "by-hand-"  # with a number, names an inject that the instructor improvises
ENDED: Final = "exercise.end"  # no inject can have this name, because it contains a dot
_RECORD_WAIT_S: Final = 5.0  # for a record that a move is about
_SETTLE_WAIT_S: Final = 30.0
_SETTLE_POLL_S: Final = 0.1
_INSTRUCTOR: Final = f"{CONTROL}@{CONTROL}"


class Conductor:
    """Runs one exercise. `ids` holds the ids of the entries written, by move name or by (inject, team)."""

    def __init__(self, network: Network, case: Case, language: str, *, played: bool) -> None:
        self.network, self.case, self.language = network, case, language
        self.course = Course(case, played)
        self.came: list[ExpectationResult] = []
        self.ids: dict[str | tuple[str, str], str] = {}
        self._sent = ""  # the last entry by a team with links, until it is seen at the instructor's node
        self._read: set[tuple[str, str]] = set()  # the injects that a scripted team has opened

    # -- before -----------------------------------------------------------------------------------

    def prepare(self) -> None:
        """Write the initial records, dated an hour before the start. Then stop the clock at the start."""
        self.network.set(speed=0, shown_ms=self.case.begins_ms - 3_600_000)
        for move in self.case.known:
            self._make_move(move)
        self.settle()
        self.network.set(speed=0, shown_ms=self.case.begins_ms)

    def resume(self) -> None:
        """Resume a running exercise, reading the delivered injects from the ledger."""
        answer = self.network.ask("find", "type:inject", "--limit", 1000, unit=CONTROL)
        self.course.happened |= told_injects(answer)
        self.ids |= copies(answer)
        cut: set[str] = set()
        begun = [inject for inject in self.case.injects if inject.name in self.course.happened]
        for inject in sorted(begun, key=lambda inject: self.course.happened[inject.name]):
            cut = (cut | set(inject.cut)) - set(inject.back)
        for unit in sorted(cut - self.network.away):
            self.network.links(unit, up=False)

    # -- the course -------------------------------------------------------------------------------

    def look(self) -> None:
        """Update the results from the instructor's node. It cannot see the entries of a team that is cut off."""
        with board_of(open_home(self.network.nodes[CONTROL].home), self.network.now_ms()) as board:
            self.came = came_of(self.case, self.course.happened, board)
            self.course.look(self.came, board)

    def carry_out(self, event: Inject | Move) -> str:
        """Carry out an inject or a move now, and return a line that describes it."""
        now_ms = self.network.now_ms()
        line = self._deliver_inject(event) if isinstance(event, Inject) else self._make_move(event)
        self.course.happened[event.name] = now_ms
        return line

    def _deliver_inject(self, inject: Inject) -> str:
        """Cut or restore links and send the text as an inject says. Return a description of what was done."""
        text, lines = inject.text.in_(self.language), []
        for units, up in ((inject.back, True), (inject.cut, False)):
            for unit in units:
                template = _("{unit} is connected again") if up else _("{unit} is disconnected")
                if unit in self.network.away:
                    command = "hamkor online" if up else "hamkor offline"
                    template = _("{unit} plays on its own machine; call them and ask them to type: {command}")
                    template = template.replace("{command}", f"\n  {command}")  # the screen cuts long lines
                else:
                    self.network.links(unit, up=up)
                lines.append(template.format(unit=unit))
        for unit in inject.to:
            readers = f"unit {unit},unit {CONTROL}"
            officer = _INSTRUCTOR if unit in self.network.away else f"{CONTROL}@{unit}"
            self.ids[inject.name, unit] = self._write_inject(officer, inject.name, text, readers, unit)
        if text:
            lines.append(_("to {units}: {text}").format(units=", ".join(inject.to), text=text))
        self._sent = self._write_inject(_INSTRUCTOR, inject.name, "; ".join(lines), f"unit {CONTROL}")
        return "\n".join(lines)

    def _write_inject(self, officer: str, name: str, text: str, readers: str, player: str = "") -> str:
        """Write a sealed `inject` record for `readers`, tagged with `name`, and return its id."""
        fields = {"exercise": self.case.title.in_(self.language), "at": "now", "synopsis": text, "tags": [name]}
        fields |= {"player": player} if player else {}
        return self._write(officer, fields, "add", "inject", "--to", readers, "--yes")

    def say(self, units: tuple[str, ...], text: str) -> str:
        """Send teams an improvised inject that is not in the file."""
        return self.carry_out(Inject(self._next_manual_name(), When(at_ms=0), units, Text({"": text})))

    def link(self, units: tuple[str, ...], *, up: bool) -> str:
        """Cut or restore the links of teams, as an improvised inject."""
        changed = {"back": units} if up else {"cut": units}
        return self.carry_out(Inject(self._next_manual_name(), When(at_ms=0), (), Text({}), **changed))

    def pace(self, speed: float) -> None:
        """Set the speed of the exercise clock, also for teams that play on machines of their own."""
        pace = self.network.set(speed=speed)
        if self.network.away:
            readers = ",".join(f"unit {unit}" for unit in sorted(self.network.away))
            self._write_inject(_INSTRUCTOR, CLOCK, json.dumps(asdict(pace)), readers)

    def end(self) -> None:
        """Record the end of the exercise. Expectations that are not due by then are not judged."""
        self._write_inject(_INSTRUCTOR, ENDED, _("the exercise is over"), f"unit {CONTROL}")

    def _next_manual_name(self) -> str:
        return f"{BY_HAND}{sum(name.startswith(BY_HAND) for name in self.course.happened) + 1}"

    # -- moves ------------------------------------------------------------------------------------

    def _make_move(self, move: Move) -> str:
        """Make a move as the officer would: first read the team's injects and the record concerned."""
        unit = move.officer.partition("@")[2]
        team_injects = {name for name in self.ids if isinstance(name, tuple) and name[1] == unit}
        for name in sorted(team_injects - self._read):
            self.network.run("show", self.ids[name], "--why", "exercise", unit=unit)
        self._read |= team_injects
        on = self.ids.get(move.on) or self.ids.get((move.on, unit), "")
        if move.on:
            try:
                until(lambda: bool(on) and self.network.has(unit, on), _RECORD_WAIT_S, "")
            except BusyError:
                message = _("{officer} cannot continue: {name} has not reached them")
                return message.format(officer=move.officer, name=move.on)
            self.network.run("show", on, "--why", "exercise", unit=unit)
        fields = with_ids(spoken_in(move.fields, self.language), self.ids)
        match move.do:
            case "read":
                return _("{officer} reads {name}").format(officer=move.officer, name=move.on)
            case "add":
                written = self._write(move.officer, fields, "add", move.type)
            case "amend":
                words = [f"{name}:={json.dumps(value, ensure_ascii=False)}" for name, value in fields.items()]
                written = self.network.write(move.officer, "fix", on, *words, "--why", "exercise", "--yes")
            case "same":
                written = self.network.write(move.officer, "same", on, self.ids[move.other])
            case "revoke":
                written = self.network.revoke(move.officer, move.key)
            case "certify":
                written = self.network.renew(move.officer, move.key)
            case _:
                written = self._write(move.officer, fields, "step", on, move.step)
        self.ids[move.name] = written
        self._sent = "" if self.network.nodes[unit].cut else written
        what = f"{move.type or move.step or move.do} {written[:7]}"
        return _("{officer} writes {what}").format(officer=move.officer, what=what)

    def _write(self, officer: str, fields: Mapping[str, Any], *words: object) -> str:
        """Run a writing command as `officer` with `fields` in a temporary file, and return the entry's id."""
        path = self.network.folder / "fields.json"
        path.write_text(json.dumps(fields, ensure_ascii=False))
        try:
            return self.network.write(officer, *words, "--file", path)
        finally:
            path.unlink()

    # -- waiting ----------------------------------------------------------------------------------

    def settle(self) -> bool:
        """Wait until every linked team has attested its entries; False on timeout.

        Call it before the clock jumps, or the teams would seem to have received them only afterwards.
        """
        try:
            if self._sent:
                time.sleep(CHECKPOINT_S)  # no node attests sooner; asking meanwhile only slows them
                until(lambda: self.network.has(CONTROL, self._sent), _SETTLE_WAIT_S, "")
                self._sent = ""
            until(self._is_attested, _SETTLE_WAIT_S, "", _SETTLE_POLL_S)
        except BusyError:
            return False
        return True

    def _is_attested(self) -> bool:
        """Return whether the checkpoint of every connected, scored team covers all entries."""
        network = self.network
        linked = {node.unit for node in network.nodes.values() if not node.cut} - network.unscored
        return all(
            row["checkpoint"] is not None and row["behind"]["entries"] == 0
            for row in network.request(CONTROL, "checkpoints")
            if row["unit"] in linked
        )


def told_injects(found: Mapping[str, Any]) -> dict[str, int]:
    """Return when each inject was delivered, from the instructor's answer to `find type:inject`."""
    own = [hit for hit in found["hits"] if is_own(hit)]
    return {inject_name(hit): int(hit["time_ms"]) for hit in sorted(own, key=lambda hit: -int(hit["time_ms"]))}


def is_own(hit: Mapping[str, Any]) -> bool:
    """Return whether a hit is the instructor's own record of an inject, not a team's copy or a clock setting."""
    return hit["author"]["unit"] == CONTROL and "player" not in hit["fields"] and inject_name(hit) != CLOCK


def copies(found: Mapping[str, Any]) -> dict[tuple[str, str], str]:
    """Return the ids of the teams' copies of injects, by (inject, team)."""
    team_copies = [hit for hit in found["hits"] if "player" in hit["fields"]]
    return {(inject_name(hit), str(hit["fields"]["player"])): str(hit["id"]) for hit in team_copies}


def inject_name(hit: Mapping[str, Any]) -> str:
    """Return the name that an inject record has in the exercise's file."""
    return str((hit["fields"].get("tags") or hit["tags"] or [""])[0])


def play(conductor: Conductor, say: "Any", speed: float = 0) -> None:
    """Play a case to its end with scripted moves. With `speed` 0 the clock jumps from one event to the next."""
    case, network, course = conductor.case, conductor.network, conductor.course
    network.set(speed=speed or 1)
    while True:
        conductor.look()
        for event in course.due(network.now_ms()):
            say(network.now_ms(), conductor.carry_out(event))
            if not speed and _may_spread_facts(event, network):
                conductor.settle()
            conductor.look()
            break
        else:
            next_ms = course.next_ms()
            if next_ms is None:
                break
            if speed:
                try:
                    until(lambda: network.now_ms() >= next_ms, 0.5, "")  # noqa: B023  # it ends before the next
                except BusyError:
                    continue
            elif next_ms > network.now_ms():
                network.set(speed=1, shown_ms=next_ms)
    if not speed and network.now_ms() < case.begins_ms + case.lasts_ms:
        conductor.settle()
        network.set(speed=1, shown_ms=case.begins_ms + case.lasts_ms)
    conductor.settle()
    conductor.look()


def _may_spread_facts(event: Inject | Move, network: Network) -> bool:
    """Return whether the debrief may ask when teams received what this event wrote or let through."""
    if isinstance(event, Inject):
        return bool(event.back)
    return event.officer.partition("@")[2] not in network.unscored
