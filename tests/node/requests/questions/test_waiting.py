"""Alerts that have ended say so in every answer; what is open is found behind any number of newer records."""

import pytest

from node.requests.questions import waiting
from node.text.record_state import event_and_writing_days, message_text, state_sentences, state_word
from protocol import list_limits
from protocol.acts import Certify, encode_act
from protocol.body import encode_step
from sim.machines.founding import key_of
from tests.support.news_world import HOUR, MINE, NAME, OTHER, World, comment, record

PLATE = "60C414DA"


@pytest.fixture
def world(tmp_path):
    return World(tmp_path)


def alert(**more):
    return record("alert", **{"kind": "alert", "to": ["imt-4"], "instruction": f"Stop {PLATE}", **more})


def later(kind, earlier, **more):
    return alert(kind=kind, instruction="Child found", links=[{"to": earlier.hex(), "relation": f"{kind}s"}], **more)


def step(on, name, **fields):
    return ("step", encode_step(on, name, fields))


def ask(world, op, **fields):
    return world.desk.answer({"op": op, **fields})


def shown(world, known):
    return ask(world, "show", prefix=known.hex())


def waits(world, unit="imt-4"):
    return [bytes.fromhex(row["id"]) for row in ask(world, "waiting", unit=unit)["rows"]]


def test_cancelled_alert_says_so_in_every_answer_and_to_who_watches_its_plate(world):
    (first,) = world.write(OTHER, alert())
    seen = world.news()["cursor"]
    (cancel,) = world.write(OTHER, later("cancel", first))
    lists = (
        ask(world, "find", words=PLATE)["hits"], ask(world, "find", words=PLATE, after=seen)["hits"],
        ask(world, "alerts")["rows"], world.news()["rows"], ask(world, "log")["entries"], [shown(world, first)],
        [ask(world, "history", prefix=first.hex())],
    )  # fmt: skip
    for rows in lists:
        (row,) = (row for row in rows if row["id"] == first.hex())
        assert state_sentences(row, HOUR) == [f"CANCELLED 06:00, hq ({cancel.hex()[:7]}): Child found"]
    assert message_text(shown(world, cancel)) == f"CANCELLATION ({first.hex()[:7]}): Child found"
    assert waits(world) == [cancel]
    world.write(OTHER, step(cancel, "retract", reason="wrong child"))
    assert (state_word(shown(world, first)), state_word(shown(world, cancel))) == ("", "RETRACTED")
    assert waits(world) == [first]


@pytest.mark.parametrize("named", [0, 1])
def test_cancelling_any_alert_of_a_chain_ends_all(world, named):
    chain = world.write(OTHER, alert())
    chain += world.write(OTHER, later("update", chain[0]), hour=2)
    assert [state_word(shown(world, one)) for one in chain] == ["REPLACED", ""]
    world.write(MINE, later("cancel", chain[named]), hour=(3, 1)[named])  # the second by a clock that is behind
    assert [state_word(shown(world, one)) for one in chain] == ["CANCELLED", "CANCELLED"]


def test_another_agency_ends_no_alert_but_is_heard(world):
    stranger = key_of(NAME, "stranger")
    world.write(key_of(NAME, "mia"), ("act", encode_act(Certify(stranger.public, "officer", "S", "mia", "post", ()))))
    first, second = world.write(OTHER, alert(), alert(headline="another"))
    (cancel,) = world.write(OTHER, later("cancel", second))
    world.write(stranger, later("cancel", first), step(cancel, "link", to=first.hex(), relation="cancels"))
    (sentence,) = state_sentences(shown(world, first), HOUR)
    assert sentence.startswith("CANCELLED BY ANOTHER AGENCY, not confirmed by hq; 06:00, post")
    assert first in waits(world)


@pytest.mark.parametrize(("kind", "word"), [("cancel", "CANCELLED"), ("update", "REPLACED")])
def test_marked_alert_ends_an_alert_for_everybody_and_keeps_its_text(world, kind, word):
    (first,) = world.write(OTHER, alert())
    seen = world.news()["cursor"]
    (marked,) = world.write(OTHER, later(kind, first, handling={"tlp": "AMBER"}))
    for rows in (
        ask(world, "find", words=PLATE)["hits"], ask(world, "find", words=PLATE, after=seen)["hits"],
        ask(world, "alerts")["rows"], world.news()["rows"], ask(world, "log")["entries"], [shown(world, first)],
        [ask(world, "history", prefix=first.hex())], ask(world, "waiting", unit="imt-4")["rows"],
    ):  # fmt: skip
        (row,) = (row for row in rows if row["id"] == first.hex())
        (sentence,) = state_sentences(row, HOUR)
        assert sentence.startswith(word)
        assert f"hamkor show {marked.hex()[:7]} --why" in sentence
        assert "Child" not in str(rows)
    assert waiting.units_owing(row) == ["imt-4"]
    assert waits(world) == [marked, first]
    assert not ask(world, "find", words="Child")["hits"]


def test_cancelling_a_marked_update_ends_the_first_alert(world):
    (first,) = world.write(OTHER, alert())
    (update,) = world.write(OTHER, later("update", first, handling={"tlp": "AMBER"}))
    world.write(OTHER, later("cancel", update))
    assert state_word(shown(world, first)) == state_word(shown(world, update)) == "CANCELLED"


def test_alert_waits_until_the_unit_acknowledges_it_or_it_expires(world):
    first, _expired = world.write(OTHER, alert(to=["imt-4", "imt-5"]), alert(valid_until="1970-01-02T00:00:00Z"))
    assert waits(world) == waits(world, "hq") == [first]
    world.write(MINE, step(first, "ack"))
    assert (waits(world), waits(world, "imt-5")) == ([], [first])
    world.write(OTHER, later("update", first, to=["imt-9"]))
    assert waits(world, "imt-5") == [first], "it was not sent the update"
    assert waiting.units_owing(ask(world, "waiting", unit="hq")["rows"][-1]) == ["imt-5"]


def operation(unit, year, latitude="38.4"):
    window = {"from": f"{year}-03-14T22:00:00Z", "to": f"{year}-03-15T06:00:00Z"}
    area = {"point": {"latitude": latitude, "longitude": "67.9"}, "radius_m": 100}
    return record("operation", kind="search", lead_unit=unit, window=window, area=area)


def test_nothing_is_concluded_from_a_cut_list(world):
    question = record("rfi", question="Whose?", to=["imt-4"])
    old, asked = world.write(OTHER, operation("hq", 2999), question)
    world.write(OTHER, *[operation("hq", 2001)] * 5, *[operation("hq", 2999, "41")] * 5)
    answered = world.write(OTHER, *[question] * 5)
    new, *_ = world.write(MINE, operation("imt-4", 2999), *(step(one, "reply", answer="Mine") for one in answered))
    board = ask(world, "operations")
    assert (board["answer"], board["total"], len(board["rows"])) == ("conflict", 7, 7)
    assert {row["id"] for row in board["rows"] if row["meets"]} == {old.hex(), new.hex()}
    assert [row["id"] for row in ask(world, "requests", due=True, limit=3)["rows"]] == [asked.hex()]
    assert (ask(world, "requests")["total"], ask(world, "find", words="whose", limit=2, total=True)["total"]) == (6, 6)


def test_answer_is_not_lost_behind_an_import(world, monkeypatch):
    monkeypatch.setattr(list_limits, "NEWS_ROWS", 3)
    asked, mine = world.write(MINE, record("rfi", question="Whose?", to=["hq"]), record("seizure", place="Denov"))
    world.write(OTHER, step(asked, "reply", answer="He is armed"), comment(mine, "More"), *[record("seizure")] * 9)
    answer = world.news()
    assert [row["id"] for row in answer["rows"][3:]] == [mine.hex(), asked.hex()]
    assert answer["total"] == 11


def test_rows_have_the_day_when_it_happened(world):
    world.write(OTHER, record("seizure", seized_at="2025-01-11T20:00:00Z"), record("case", title="x"))
    for rows in (world.news()["rows"], ask(world, "find", words="unit:hq")["hits"]):
        assert [event_and_writing_days(row) for row in rows] == [("1970-01-01", ""), ("2025-01-12", "1970-01-01")]


def test_exhibit_waits_for_whom_it_was_given_until_it_is_taken(world):
    def given(*takers):
        return [bytes.fromhex(row["id"]) for row in ask(world, "waiting", unit="imt-4", given=[*takers])["rows"]]

    exhibit, marked = world.write(OTHER, record("evidence"), record("evidence", handling={"tlp": "AMBER"}))
    seal = {"seal_no": "A1", "net_mass_g": "5"}
    give, _ = world.write(OTHER, *(step(one, "give", to="IMT-4", **seal) for one in (exhibit, marked)))
    assert (given("imt-4"), given("imt-5"), waits(world)) == ([exhibit], [], [])
    world.write(MINE, step(exhibit, "take", give=give.hex(), **seal))
    assert given("imt-4") == []
