"""Reads an exercise's TOML file, reporting each mistake with its line.

    case = read_case(path)

Each entry is read through `Part`, which knows its line in the file.
"""

import re
import tomllib
from collections.abc import Iterable, Mapping
from datetime import datetime
from difflib import get_close_matches
from pathlib import Path
from typing import Any, Final, NoReturn

from keys.errors import FormatError, HamkorError, LocalError, UsageError
from keys.keyfile import KeyOwner
from keys.signing import PublicKey
from keys.translatable import translatable
from ledger.search.query import parse_query
from node.app.forms.normalize import fill_record, fill_step
from protocol.charter import CONTROL
from protocol.schema import record_problems, step_problems
from sim.exercise.case import ACTS, MOVES, Case, ExerciseTeam, Expected, Fact, Inject, Move, When, spoken_in, with_ids
from sim.exercise.parts import CODE, Lines, Part

BYTES_MAX: Final = 1024 * 1024
TEAMS_MAX: Final = 12  # each is a node of its own; all may run on one machine
_REGION: Final = re.compile(r"[A-Z]{2}-[A-Z0-9]{1,3}")


def read_case(path: Path) -> Case:
    """Read an exercise from a file. Raises LocalError, or FormatError with the line of the mistake."""
    return parse_case(read_raw(path), path.name)


def read_raw(path: Path) -> bytes:
    """Return the bytes of an exercise file. Raises LocalError, or FormatError if it is too large."""
    try:
        with path.open("rb") as file:
            raw = file.read(BYTES_MAX + 1)
    except OSError as error:
        raise LocalError("{path} cannot be read: {strerror}", path=path, strerror=error) from None
    if len(raw) > BYTES_MAX:
        raise FormatError("{path} is too large for an exercise file (limit: {size} bytes)", path=path, size=BYTES_MAX)
    return raw


def parse_case(raw: bytes, name: str) -> Case:
    """Parse an exercise from the bytes of a file called `name`. Raises FormatError."""
    try:
        text = raw.decode("utf-8-sig").replace("\r\n", "\n")
    except UnicodeDecodeError:
        raise FormatError("{source} is not UTF-8 text", source=name) from None
    try:
        values = tomllib.loads(text)
    except tomllib.TOMLDecodeError as error:
        raise FormatError("{path} is not valid TOML: {error}", path=name, error=error) from None
    except RecursionError:
        raise FormatError("{path} is nested too deeply", path=name) from None
    return _CaseReader(values, name, Lines(text)).case()


class _CaseReader:
    """Reads the parts in order, checking each against the earlier ones."""

    def __init__(self, values: Mapping[str, Any], file: str, lines: Lines) -> None:
        self._top = Part(values, file, lines, "")
        self._agencies: dict[str, str] = {}
        self._teams: dict[str, ExerciseTeam] = {}
        self._begins_ms = 0
        self._names: dict[str, tuple[str, Part]] = {}  # each inject, expectation and move: its kind and table
        self._types: dict[str, str] = {}  # of the records that moves write

    def case(self) -> Case:
        """Read and check the whole exercise."""
        top = self._top
        title, about, lasts_ms = top.text("title"), top.text("about", ""), top.span_ms("lasts")
        self._begins_ms = self._read_start_time()
        self._read_agencies()
        self._read_teams()
        initial_moves = tuple(
            self._read_move(part, f"known-{number}", known=True) for number, part in enumerate(top.parts("known"), 1)
        )
        injects = tuple(self._read_inject(part) for part in top.parts("inject"))
        expected = tuple(self._read_expectation(part) for part in top.parts("expect"))
        facts = tuple(self._read_fact(part) for part in top.parts("fact"))
        moves = tuple(
            self._read_move(part, f"move-{number}", known=False) for number, part in enumerate(top.parts("move"), 1)
        )
        top.done()
        if not injects:
            top.refuse("", translatable("this exercise has no events: add an [[inject]]"))
        teams = tuple(self._teams.values())
        case = Case(
            title,
            about,
            self._begins_ms,
            lasts_ms,
            self._agencies,
            teams,
            initial_moves,
            injects,
            expected,
            facts,
            moves,
        )
        self._check_order(case)
        return case

    def _read_start_time(self) -> int:
        begins = self._top.take("begins")
        if not isinstance(begins, datetime) or begins.tzinfo is None:
            self._top.refuse("begins", translatable("expected a time with its zone, such as 2026-03-14T22:30:00+05:00"))
        return int(begins.timestamp() * 1000)

    def _read_agencies(self) -> None:
        part = self._top.part("agencies")
        for name in part.values:
            if CODE.fullmatch(name) is None or name == CONTROL:
                part.refuse(
                    name,
                    translatable(
                        "expected a short name of at most 24 characters (a-z, 0-9 and '-'), other than {control}",
                        control=CONTROL,
                    ),
                )
            self._agencies[name] = part.word(name)
        if not self._agencies:
            self._top.refuse("", translatable("{key} is missing", key="[agencies]"))

    def _read_teams(self) -> None:
        teams = self._top.part("teams")
        for unit in teams.values:
            part = teams.part(unit)
            if CODE.fullmatch(unit) is None or unit in self._agencies or unit == CONTROL:
                part.refuse("", translatable("each team needs its own short name, made of a-z, 0-9 and '-'"))
            agency = part.code("agency")
            officers = part.words("officers") or (agency,)
            for name in (agency, *officers):
                if name not in self._agencies:
                    self._refuse_unknown(part, "agency" if name == agency else "officers", name, self._agencies)
            admins = part.words("admins")
            for name in admins:
                if name not in self._agencies:
                    self._refuse_unknown(part, "admins", name, self._agencies)
            regions = part.words("regions")
            for region in regions:
                if _REGION.fullmatch(region) is None:
                    part.refuse("regions", translatable("{region} is not a region code, such as UZ-SU", region=region))
            self._teams[unit] = ExerciseTeam(
                unit, agency, part.word("title", unit), tuple(sorted(regions)), officers, admins
            )
            part.done()
        if not 1 < len(self._teams) <= TEAMS_MAX:
            self._top.refuse(
                "", translatable("an exercise must have 2 to {most} teams: [teams.imt-1] and so on", most=TEAMS_MAX)
            )

    # -- what happens -----------------------------------------------------------------------------

    def _register_name(self, part: Part, kind: str, name: str) -> str:
        """Reserve the name of an inject, expectation or move, and return it. A duplicate is refused."""
        if name in self._names:
            part.refuse("name", translatable("the name {name} is already in use", name=name))
        self._names[name] = (kind, part)
        return name

    def _read_trigger(self, part: Part) -> When:
        triggers = [key for key in ("at", "upon", "answered", "found") if part.has(key)]
        if len(triggers) != 1:
            part.refuse("", translatable("set the time with exactly one of: at, upon, answered, found"))
        wait_ms = part.span_ms("wait", "0s")
        latest_ms = part.span_ms("latest") if part.has("latest") else None
        if triggers == ["at"]:
            return When(part.span_ms("at"), wait_ms=wait_ms, latest_ms=latest_ms)
        if triggers == ["found"]:
            return When(found=self._read_query(part, "found"), wait_ms=wait_ms, latest_ms=latest_ms)
        name = part.word(triggers[0])
        upon, answered = (name, "") if triggers == ["upon"] else ("", name)
        return When(upon=upon, answered=answered, wait_ms=wait_ms, latest_ms=latest_ms)

    def _read_query(self, part: Part, key: str) -> str:
        words = part.word(key)
        try:
            parse_query(words, self._begins_ms)
        except UsageError as error:
            part.refuse(key, error.told)
        return words

    def _read_units(self, part: Part, key: str) -> tuple[str, ...]:
        units = part.words(key)
        for unit in units:
            if unit not in self._teams:
                self._refuse_unknown(part, key, unit, self._teams)
        return units

    def _read_inject(self, part: Part) -> Inject:
        name = self._register_name(part, "inject", part.code("name"))
        when, to = self._read_trigger(part), self._read_units(part, "to")
        cut, back = self._read_units(part, "cut"), self._read_units(part, "back")
        if not to and not cut and not back:
            part.refuse(
                "",
                translatable(
                    "this event does nothing: name the teams that receive it (to), or whose connections change "
                    "(cut, back)"
                ),
            )
        inject = Inject(name, when, to, part.text("text", None if to else ""), cut, back)
        part.done()
        return inject

    def _read_expectation(self, part: Part) -> Expected:
        of, by = part.word("of"), part.word("by")
        if self._names.get(of, ("",))[0] != "inject":
            self._refuse_unknown(part, "of", of, [name for name, (what, _) in self._names.items() if what == "inject"])
        agency, _at, unit = by.rpartition("@")
        if unit not in self._teams:
            self._refuse_unknown(part, "by", unit, self._teams)
        do = self._read_act(part, "do") if part.has("do") else ""
        people = self._teams[unit].admins if do else self._teams[unit].officers
        if agency and agency not in people:
            self._refuse_unknown(part, "by", agency, people)
        points = part.take("points", 1)
        if type(points) is not int or not 0 <= points <= 1000:
            part.refuse("points", translatable("expected a whole number from 0 to 1000"))
        early = part.take("early", default=False)
        if not isinstance(early, bool):
            part.refuse("early", translatable("expected true or false"))
        expectation = Expected(
            self._register_name(part, "expect", part.code("name")),
            of,
            by,
            part.text("say"),
            "" if do else self._read_query(part, "find"),
            "" if do else part.code("step", ""),
            () if do else self._read_units(part, "to"),
            part.span_ms("within"),
            points,
            early,
            do,
            self._read_subject(part, do),
        )
        part.done()
        return expectation

    def _read_act(self, part: Part, key: str) -> str:
        """Read the name of an act, which must be one of ACTS."""
        do = part.word(key)
        if do not in ACTS:
            self._refuse_unknown(part, key, do, ACTS)
        return do

    def _read_subject(self, part: Part, do: str) -> str:
        """Read the subject of an act, which is a team's node or agency@team. Return "" if `do` is not an act."""
        if do not in ACTS:
            return ""
        subjects = [
            *self._teams,
            *(f"{agency}@{team.unit}" for team in self._teams.values() for agency in team.officers),
        ]
        key = part.word("key")
        if key not in subjects:
            self._refuse_unknown(part, "key", key, subjects)
        return key

    def _read_fact(self, part: Part) -> Fact:
        fact = Fact(
            part.code("name"), part.text("say"), self._read_query(part, "find"), self._read_units(part, "teams")
        )
        part.done()
        return fact

    def _read_move(self, part: Part, name: str, *, known: bool) -> Move:
        """Read one move. `known` means that it belongs to the ledger's initial content, and so has no time."""
        name = self._register_name(part, "move", part.code("name", name))
        when = When(at_ms=0) if known else self._read_trigger(part)
        officer = part.word("as")
        do = part.word("do", "add")
        if do not in MOVES:
            self._refuse_unknown(part, "do", do, MOVES)
        people = [
            f"{agency}@{team.unit}"
            for team in self._teams.values()
            for agency in (team.admins if do in ACTS else team.officers)
        ]
        if officer not in people:
            self._refuse_unknown(part, "as", officer, people)
        on, other = part.word("on", ""), part.word("other", "")
        for key, reference in (("on", on), ("other", other)):
            if reference and reference not in self._types and not (do == "read" and reference in self._names):
                self._refuse_unknown(part, key, reference, self._types)
        if (do not in ("add", *ACTS) and not on) or (do == "same" and not other):
            part.refuse("", translatable("{key} is missing", key="other" if on else "on"))
        move = Move(
            name,
            when,
            officer,
            do,
            part.word("type", "") if do == "add" else "",
            part.code("step") if do == "step" else "",
            on,
            other,
            part.take("fields", {}),
            self._read_subject(part, do),
        )
        part.done()
        self._check_fields(part, move)
        if do == "add":
            self._types[name] = move.type
        return move

    def _check_fields(self, part: Part, move: Move) -> None:
        """Refuse a record or step with invalid fields now, rather than in the middle of the exercise."""
        agency, _at, unit = move.officer.partition("@")
        fields = with_ids(spoken_in(move.fields, "en"), dict.fromkeys(self._names, "0" * 64))
        try:
            if move.do == "add":
                owner = KeyOwner(PublicKey(b""), "officer", move.officer, agency, unit)
                problems = record_problems(move.type, fill_record(move.type, fields, owner, self._begins_ms))
            elif move.do == "step":
                type_name = self._types[move.on]
                problems = step_problems(type_name, move.step, fill_step(type_name, move.step, fields, self._begins_ms))
            else:
                return
        except HamkorError as error:
            part.refuse("type" if move.do == "add" else "step", error.told)
        for problem in problems:
            part.refuse(f"fields.{problem.field}", translatable(problem.template, **problem.values))

    # -- what waits for what ----------------------------------------------------------------------

    def _check_order(self, case: Case) -> None:
        """Refuse an event that waits for an unknown one, or for itself through a cycle."""
        after = {event.name: event.when for event in case.events()}
        after |= {expectation.name: When(upon=expectation.of) for expectation in case.expected}
        for name, when in list(after.items()):
            wanted, part = when.upon or when.answered, self._names[name][1]
            what = self._names.get(wanted, ("",))[0]
            if wanted and (not what or (when.answered and what != "inject")):
                kinds = ("inject",) if when.answered else ("inject", "move", "expect")
                candidates = [candidate for candidate, (kind, _) in self._names.items() if kind in kinds]
                self._refuse_unknown(part, "answered" if when.answered else "upon", wanted, candidates)
            seen = [name]
            while wanted:
                if wanted in seen:
                    chain = " < ".join([*seen, wanted])
                    part.refuse(
                        "",
                        translatable("these can never happen, because each waits for the next: {chain}", chain=chain),
                    )
                seen.append(wanted)
                next_ = after.get(wanted)
                wanted = "" if next_ is None or next_.latest_ms is not None else next_.upon or next_.answered

    def _refuse_unknown(self, part: Part, key: str, word: str, candidates: Iterable[str]) -> NoReturn:
        """Raise FormatError about an unknown name, suggesting the nearest of `candidates`."""
        near = get_close_matches(word, list(candidates), 1, 0.0)
        if not near:
            part.refuse(key, translatable("there is no {word} in this exercise", word=repr(word)))
        values = {"word": repr(word), "near": near[0]}
        part.refuse(key, translatable("there is no {word} in this exercise; did you mean {near}?", **values))
