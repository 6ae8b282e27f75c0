"""The file of an exercise, its course and its scores, without any network."""

import base64
import json
import zipfile
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from keys.errors import FormatError
from node.system import clock
from node.system.clock import Pace, set_clock
from protocol.charter import exercise_name
from protocol.country import LANGUAGES
from sim.exercise.board import Deed
from sim.exercise.case import Case, Text, spoken_in
from sim.exercise.cexf import convert, draft
from sim.exercise.command import case_of, shipped
from sim.exercise.conduct import Conductor
from sim.exercise.course import Course
from sim.exercise.file import parse_case
from sim.exercise.lead import Lead
from sim.exercise.network import ExerciseNode, Network
from sim.exercise.remote_teams import unpack
from sim.exercise.schedule import planned
from sim.exercise.score import ExpectationResult, came_of
from sim.exercise_scenario import scenario
from sim.scenario import draw, run_case
from tests.support.small_exercise import SMALL

CASE = parse_case(SMALL.encode(), "small.toml")
BEGINS_MS = 1_773_509_400_000
MINUTE_MS = 60_000


@pytest.mark.parametrize(
    ("old", "new", "said"),
    [
        ('at = "5m"', 'at = "5 minutes"', "small.toml, line 15: at: expected a duration"),
        ('at = "5m"', 'att = "5m"', "line 13: set the time with exactly one of: at, upon, answered, found"),
        ('wait = "2m"', 'wiat = "2m"', "line 25: wiat: unknown key; did you mean wait?"),
        ('cut = "imt-1"', 'cut = "imt-2"', "line 27: cut: there is no 'imt-2' in this exercise; did you mean imt-4?"),
        ('answered = "truck"', 'answered = "turck"', "line 24: answered: there is no 'turck'"),
        (
            'answered = "truck"',
            'upon = "next"',
            "line 22: these can never happen, because each waits for the next: next < next",
        ),
        ('as = "scc@imt-4"', 'as = "mia@imt-4"', "line 43: as: there is no 'mia@imt-4'"),
        ('kind = "alert"', 'kind = "alarm"', 'line 46: kind: "alarm" is not one of'),
        ("type:alert 01B", "type: 01B", "line 34: find: type: needs a value"),
        ('agency = "scc"\n[teams.imt-4]', 'agency = "sss"\n[teams.imt-4]', "line 9: agency: there is no 'sss'"),
        ('lasts = "1h"', 'lasts = "1h', "small.toml is not valid TOML: Illegal character"),
        ("points = 3", "points = true", "line 37: points: expected a whole number"),
        ('lasts = "1h"', 'lasts = "15d"', "line 3: lasts: an exercise can last at most 14 days"),
    ],
)
def test_mistake_is_named_with_its_line(old: str, new: str, said: str) -> None:
    assert old in SMALL
    with pytest.raises(FormatError) as refused:
        parse_case(SMALL.replace(old, new, 1).encode(), "small.toml")
    assert said in str(refused.value)


def test_text_in_three_quotes_is_no_part_of_the_file() -> None:
    assert [inject.name for inject in CASE.injects] == ["truck", "next"]
    assert CASE.injects[0].text.in_("uz").startswith("[[inject]]")
    assert parse_case(b"\xef\xbb\xbf" + SMALL.replace("\n", "\r\n").encode(), "small.toml") == CASE


@pytest.mark.parametrize("name", shipped())
def test_shipped_case_is_whole_in_every_language(name: str) -> None:
    case, _raw = case_of(name)
    texts = [case.title, case.about, *(one.say for one in (*case.expected, *case.facts))]
    texts += [inject.text for inject in case.injects if inject.to]
    for text in texts:
        assert set(text.said) == set(LANGUAGES), text
    for move in (*case.known, *case.moves):
        assert_spoken(move.fields)
    assert {one.name for one in case.expected}, "something is expected"
    assert case.moves, "it can be played by itself"


def assert_spoken(value: object) -> None:
    """Refuse a text that is there in some languages and not in others."""
    if isinstance(value, dict):
        assert not value.keys() & set(LANGUAGES) or value.keys() == set(LANGUAGES), value
        for item in value.values():
            assert_spoken(item)


def test_fields_are_spoken_in_one_language() -> None:
    fields = {"place": {"en": "depot", "ru": "склад"}, "items": [{"note": {"en": "x"}}], "to": ["imt-1"]}
    assert spoken_in(fields, "ru") == {"place": "склад", "items": [{"note": "x"}], "to": ["imt-1"]}
    assert Text({"en": "depot"}).in_("uz") == "depot"


def deed(**changed: object) -> Deed:
    about = {"id": "ab" * 32, "type": "alert", "step": "", "agency": "scc", "unit": "imt-4", "to": ("imt-1", "oct")}
    return Deed(**{**about, "time_ms": BEGINS_MS + 9 * MINUTE_MS, "summary": "", **changed})  # type: ignore[arg-type]


def board(*deeds: Deed) -> SimpleNamespace:
    """A ledger in which every search finds the same."""
    return SimpleNamespace(records=lambda _: deeds, steps=lambda record: [replace(record, step="ack")])


@pytest.mark.parametrize(
    ("changed", "points", "late_min"),
    [
        ({}, 3, 0),
        ({"time_ms": BEGINS_MS + 15 * MINUTE_MS}, 3, 0),
        ({"time_ms": BEGINS_MS + 17 * MINUTE_MS}, 0, 2),
        ({"time_ms": BEGINS_MS + 4 * MINUTE_MS}, 0, 0),  # before it was asked for
        ({"unit": "imt-1"}, 0, 0),
        ({"agency": "mia"}, 0, 0),
        ({"to": ("oct",)}, 0, 0),
    ],
)
def test_score_is_for_what_came_in_time(changed: dict[str, object], points: int, late_min: int) -> None:
    (came,) = came_of(CASE, {"truck": BEGINS_MS + 5 * MINUTE_MS}, board(deed(**changed)))  # type: ignore[arg-type]
    assert (came.points, came.late_ms) == (points, late_min * MINUTE_MS)


def test_nothing_is_judged_that_was_not_told() -> None:
    (came,) = came_of(CASE, {}, board(deed()))  # type: ignore[arg-type]
    assert (came.deed, came.due_ms, came.points) == (None, None, 0)


@pytest.mark.parametrize(("ended_min", "judged"), [(None, True), (15, True), (14, False)])
def test_what_had_not_all_its_time_is_not_judged(ended_min: int | None, judged: bool) -> None:
    ended_ms = None if ended_min is None else BEGINS_MS + ended_min * MINUTE_MS
    came = ExpectationResult(CASE.expected[0], BEGINS_MS + 5 * MINUTE_MS, None, ended_ms)
    assert came.is_judged == judged
    assert replace(came, deed=deed()).is_judged
    assert not replace(came, told_ms=None).is_judged


def test_step_is_what_is_expected_where_one_is_named() -> None:
    case = replace(CASE, expected=(replace(CASE.expected[0], step="reply"),))
    told = {"truck": BEGINS_MS}
    assert came_of(case, told, board(deed()))[0].deed is None  # type: ignore[arg-type]
    case = replace(case, expected=(replace(case.expected[0], step="ack"),))
    assert came_of(case, told, board(deed()))[0].points == 3  # type: ignore[arg-type]


ADMIN = SMALL.replace('[teams.imt-4]\nagency = "scc"', '[teams.imt-4]\nagency = "scc"\nadmins = ["scc"]').replace(
    'find = "type:alert 01B204CA"\nto = "imt-1"', 'do = "revoke"\nkey = "scc@imt-1"'
)


def test_act_of_an_admin_scores() -> None:
    case = parse_case(ADMIN.encode(), "small.toml")
    asked = []

    def acts(name: str, key: str) -> list[Deed]:
        asked.append((name, key))
        return [deed(type="revoke", agency="sss"), deed(type="revoke", id="cd" * 32)]

    (came,) = came_of(case, {"truck": BEGINS_MS + 5 * MINUTE_MS}, SimpleNamespace(acts=acts))  # type: ignore[arg-type]
    assert asked == [("revoke", "scc@imt-1")]
    assert (came.points, came.deed and came.deed.id) == (3, "cd" * 32)


@pytest.mark.parametrize(
    ("old", "new", "said"),
    [
        ('admins = ["scc"]', "", "by: there is no 'scc' in this exercise"),
        ('do = "revoke"', 'do = "revok"', "do: there is no 'revok' in this exercise; did you mean revoke?"),
        ('key = "scc@imt-1"', 'key = "scc@imt-2"', "key: there is no 'scc@imt-2'"),
        ('key = "scc@imt-1"', "", "key is missing"),
    ],
)
def test_mistake_in_an_act_is_named(old: str, new: str, said: str) -> None:
    with pytest.raises(FormatError) as refused:
        parse_case(ADMIN.replace(old, new, 1).encode(), "small.toml")
    assert said in str(refused.value)


def test_everybody_who_plays_has_a_file_for_the_shell(tmp_path: Path) -> None:
    text = ADMIN.replace('admins = ["scc"]', 'admins = ["scc"]\nofficers = ["scc", "mia"]', 1)
    case = parse_case(text.replace('scc = "Customs"', 'scc = "Customs"\nmia = "Ministry"').encode(), "small.toml")
    network = Network(tmp_path, {"imt-4": ExerciseNode("imt-4", tmp_path / "imt-4")})  # the other team is elsewhere
    seats = {path.name: path.read_text() for path in network.seats(case)}
    assert list(seats) == ["imt-4.sh", "mia@imt-4.sh", "scc-admin@imt-4.sh"]
    assert f"HAMKOR_KEY={tmp_path}/keys/scc@imt-4.key" in seats["imt-4.sh"]
    assert f"HAMKOR_KEY={tmp_path}/keys/mia@imt-4.key" in seats["mia@imt-4.sh"]
    assert (tmp_path / "scc@imt-4.sh").read_text() == seats["imt-4.sh"], "the name under which the screen expects it"


def happen(course: Course, minute: int) -> list[str]:
    """What is due by then, taken as happening at once."""
    now_ms = BEGINS_MS + minute * MINUTE_MS
    due = [event.name for event in course.due(now_ms)]
    course.happened |= dict.fromkeys(due, now_ms)
    return due


def answered(case: Case, minute: int) -> list[ExpectationResult]:
    return [ExpectationResult(case.expected[0], BEGINS_MS, deed(time_ms=BEGINS_MS + minute * MINUTE_MS))]


def test_course_goes_on_when_it_is_answered_or_at_the_latest() -> None:
    course = Course(CASE, played=False)
    assert course.next_ms() == BEGINS_MS + 5 * MINUTE_MS
    assert (happen(course, 4), happen(course, 5)) == ([], ["truck"])
    late = replace(course, happened=dict(course.happened))
    course.look(answered(CASE, 9), board())  # type: ignore[arg-type]
    assert (happen(course, 10), happen(course, 11)) == ([], ["next"])
    assert course.next_ms() is None
    assert (happen(late, 39), happen(late, 40)) == ([], ["next"])


def test_moves_are_made_only_where_nobody_plays() -> None:
    assert [event.name for event in Course(CASE, played=True).left()] == ["truck", "next", "warn"]
    assert [event.name for event in Course(CASE, played=False).left()] == ["truck", "next"]


def test_search_sets_off_what_waits_for_it() -> None:
    case = parse_case(SMALL.replace('answered = "truck"', 'found = "type:seizure"').encode(), "small.toml")
    course = Course(case, played=False)
    happen(course, 5)
    course.look([], board())  # type: ignore[arg-type]
    assert course.next_ms() == BEGINS_MS + 40 * MINUTE_MS
    course.look([], board(deed()))  # type: ignore[arg-type]
    assert course.next_ms() == BEGINS_MS + 11 * MINUTE_MS


def test_clock_of_an_exercise_goes_faster_stands_and_is_left_again(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    real_ms = 1_800_000_000_000
    monkeypatch.setattr(clock, "machine_ms", lambda: real_ms)
    path = tmp_path / "clock"
    try:
        clock.follow_clock_file(path)
        assert clock.wall_ms() == real_ms  # nobody has set it yet
        set_clock(path, Pace(real_ms - 1000, BEGINS_MS, 20))
        assert clock.wall_ms() == clock.now().wall_ms == BEGINS_MS + 20_000
        set_clock(path, Pace(real_ms - 5000, BEGINS_MS, 0))
        assert clock.wall_ms() == BEGINS_MS
        path.write_text("{")
        assert clock.wall_ms() == BEGINS_MS  # what was read last
    finally:
        clock.follow_clock_file(None)
    assert clock.wall_ms() == real_ms


@pytest.mark.parametrize(
    ("network", "exercise"),
    [("EXERCISE Surxon", True), ("EXERCISE", True), ("Exercise Surxon", False), ("EXERCISES", False), ("x", False)],
)
def test_network_says_by_its_first_word_that_it_is_an_exercise(network: str, exercise: bool) -> None:
    assert exercise_name(network) == (network if exercise else "")


@pytest.mark.parametrize(
    "names", [["x"], ["a/hamkor.toml", "b/hamkor.toml"], ["a/hamkor.toml", "../x"], ["a/hamkor.toml", "/x"]]
)
def test_file_that_holds_no_team_writes_nothing(tmp_path: Path, names: list[str]) -> None:
    with zipfile.ZipFile(tmp_path / "a.team", "w") as packed:
        for name in names:
            packed.writestr(zipfile.ZipInfo(name), "x")
    (tmp_path / "b.team").write_bytes(b"PK")
    for file in ("a.team", "b.team"):
        with pytest.raises(FormatError, match="does not contain an exercise team"):
            unpack(tmp_path / file, tmp_path / "new")
    assert {path.name for path in tmp_path.rglob("*")} == {"a.team", "b.team"}


def test_exercise_of_misp_becomes_a_draft() -> None:
    told = {"content-type": "base64", "content": base64.b64encode('Хат: "salom"'.encode()).decode()}
    scored = [
        {"parameters": [{"Event.info": {"comparison": "contains", "values": ["phishing", "CEO"]}}],
         "result": "an event", "score_range": [0, 10]},
        {"parameters": [{"Event.published": {"comparison": "is", "values": [1]}}], "result": "Publishing"},
    ]  # fmt: skip
    seen = [{"parameters": [{"source-ip": {"comparison": "is", "values": ["192.0.2.104"]}}], "result": "alert",
             "score_range": [0, 50]}]  # fmt: skip
    mail = {"uuid": "a", "name": "mail", "inject_evaluation": scored, "action_payload_resource_uuid": "p"}
    injects = [{"uuid": "b", "name": "flow", "inject_evaluation": seen}, mail]
    whole = {
        "exercise": {"name": "Phishing", "total_duration": "7200"}, "injects": injects,
        "inject_flow": [{"inject_uuid": "a"}, {"inject_uuid": "b"}],
        "inject_payloads": [{"uuid": "p", "parameters": told}],
    }  # fmt: skip
    text, left_out = draft(json.dumps(whole).encode(), "x.json")
    case = parse_case(text.encode(), "x.toml")
    assert [inject.text.in_("en") for inject in case.injects] == ['mail\n\nХат: "salom"', "flow"]
    assert (case.lasts_ms, case.injects[1].when.answered) == (120 * MINUTE_MS, "inject-1")
    assert [(one.find, one.points) for one in case.expected] == [("phishing CEO", 10), ("192.0.2.104", 50)]
    assert left_out == ["Publishing"]
    for bad in (b"{", b"[]", b'{"exercise": {}}', b"\xff", b"[" * 100_000):
        with pytest.raises(FormatError):
            draft(bad, "x.json")


def test_converter_keeps_descriptions_and_times_and_names_all_that_it_drops() -> None:
    looked_for = [
        {"to": {"comparison": "contains", "values": ["invoice {{user_email}}"]}},
        {"size": {"comparison": "count", "values": [">3"]}},
    ]
    whole = {
        "exercise": {"name": "Border", "total_duration": "7200", "expanded": "More"},
        "injects": [
            {"uuid": "a", "name": "First", "description": "Stop the white truck", "target_tool": "MISP"},
            {"uuid": "b", "name": "Second", "inject_evaluation": [{"result": "found", "parameters": looked_for}]},
        ],
        "inject_flow": [
            {"inject_uuid": "a", "sequence": {"followed_by": ["b"]}},
            {"inject_uuid": "b", "timing": {"triggered_at": 1800, "periodic_run_every": 60}},
        ],
    }
    text, unsearchable, dropped = convert(json.dumps(whole).encode(), "x.json")
    case = parse_case(text.encode(), "x.toml")
    assert case.injects[0].text.in_("en") == "First\n\nStop the white truck"
    assert (case.injects[1].when.at_ms, case.expected[0].find, unsearchable) == (30 * MINUTE_MS, "invoice", [])
    assert dropped == [
        "exercise.expanded", "injects.target_tool", "inject_flow.sequence", "inject-2: timing.periodic_run_every",
        "inject-2-1: {{user_email}}, comparison count",
    ]  # fmt: skip


@pytest.mark.medium
def test_simulator_plays_the_records_and_cuts_of_a_case(tmp_path: Path) -> None:
    assert [(time_ms // MINUTE_MS, event.name) for time_ms, event in planned(CASE)] == [
        (5, "truck"), (6, "warn"), (17, "next"),
    ]  # fmt: skip
    path = tmp_path / "small.toml"
    path.write_text(SMALL.replace('lasts = "1h"', 'lasts = "20m"'))
    case = scenario(str(path), 3)
    outcome = run_case(case)
    assert (outcome.violations, outcome.converged, outcome.faults["cut"]) == ([], True, 1)
    assert case.line() == f"hamkor sim --seed 3 --exercise {path}"
    assert outcome.entries > run_case(replace(case, exercise="")).entries
    day = scenario("two-borders", 3)
    assert day.line() == "hamkor sim --seed 3 --exercise two-borders"
    assert day.weather.write_every_s == 10 * draw(3, day.nodes, 600).weather.write_every_s  # no more than in an hour


@pytest.mark.parametrize("height", [24, 42])
@pytest.mark.parametrize("name", ["joint-seizure", "controlled-delivery"])
def test_instructors_screen_fits_the_terminal(name: str, height: int) -> None:
    case, _raw = case_of(name)
    came = [ExpectationResult(one, BEGINS_MS + at * MINUTE_MS, None) for at, one in enumerate(case.expected)]
    network = SimpleNamespace(now_ms=lambda: BEGINS_MS + 20 * MINUTE_MS, nodes={"oct": SimpleNamespace(cut=True)})
    course = Course(case, played=False)
    conductor = SimpleNamespace(case=case, came=came, network=network, course=course, language="ru")
    told = {"oct": ["how-much", "owner"]}
    lead = Lead(conductor, log=[f"line {at}" for at in range(99)], unopened=told)  # type: ignore[arg-type]
    lines = lead.view(79, height)
    assert len(lines) == height - 2
    assert max(map(len, lines)) <= 79
    assert "EXERCISE  22:50:00  x1  0 of" in lines[0]
    assert "CUT OFF" in lines[2]
    assert "how-much, owner" in lines[2]
    assert "OVERDUE by" in "\n".join(lines)
    assert lines[-1] == "line 98"
    first = min(case.injects, key=lambda one: course.time_of(one) or 1 << 62)
    lead.seat_of = {team.unit: f". {team.unit}.sh" for team in case.teams}
    lines = lead.view(79, height)
    at = lines.index("next events")
    assert lines[at + 1].endswith(f"for {', '.join(first.to)}")
    assert (lines[at + 2].endswith(f"types:  . {first.to[0]}.sh"), len(lines)) == (True, height - 2)
    lead.obey("what")
    lines = lead.view(79, height)
    assert len(lines) == height - 2
    assert lines[-7].startswith("pause ")
    assert lines[-1].startswith("end ")


def test_command_for_a_remote_team_is_not_cut_off_the_screen(monkeypatch: pytest.MonkeyPatch) -> None:
    case, _raw = case_of("joint-seizure")
    network = SimpleNamespace(now_ms=lambda: BEGINS_MS, nodes={}, away={"imt-3"})
    conductor = Conductor(network, case, "en", played=False)  # type: ignore[arg-type]
    monkeypatch.setattr(conductor, "_write_inject", lambda *_arguments: "")
    lead = Lead(conductor)
    lead.obey("cut imt-3")
    assert lead.view(79, 24)[-1].endswith("hamkor offline")
