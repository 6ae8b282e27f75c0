"""Whose word counts for a unit: requests and alerts are answered by those who speak for it (SPEC.md 11.1)."""

from pathlib import Path
from typing import Any

import pytest

from keys.signing import SigningKey
from ledger.search.sqlite.projection import Projection
from node.cli.views.key_changes import key_warning_lines
from node.requests.router import RequestRouter
from protocol.acts import Certify, Unit
from protocol.body import encode_record
from protocol.entry import EntryId
from protocol.team import encode_team, team
from tests.support.ledgers import World


class Office:
    """A ledger with people of three agencies, and the desk of a node of one of them."""

    def __init__(self, folder: Path) -> None:
        self.world = World("units")
        self.mia = self.person("mia", "mia-hq")
        self.scc = self.person("scc", "scc-hq")
        self.hq = self.person("scc", "", name="scc-hq", rank="node")
        self.index = Projection(folder / "search.db")
        self.desk = RequestRouter(self.world.ledger, self.index, self.hq.public, clock=lambda: self.world.now_ms)

    def person(self, agency: str, unit: str, name: str = "", rank: str = "officer") -> SigningKey:
        key = self.world.key(rank, agency, unit, name)
        self.world.act(self.world.key(agency), Certify(key.public, rank, name or f"of {agency}", agency, unit, ()))
        return key

    def ask(self, kind: str, *to: str) -> EntryId:
        fields: dict[str, object] = {"to": list(to), "question": "whose?", "urgency": "urgent", "instruction": "stop"}
        return self.world.write(self.mia, [("record", encode_record(kind, fields), ())])[0]

    def rows(self, op: str) -> list[dict[str, Any]]:
        while self.index.catch_up(self.world.ledger):
            continue
        answer: Any = self.desk.answer({"op": op})
        return answer["rows"]

    def states(self) -> list[str]:
        return [unit["state"] for row in self.rows("requests") for unit in row["units"]]

    def found(self, words: str) -> int:
        answer: Any = self.desk.answer({"op": "find", "words": words})
        return len(answer["hits"])


@pytest.fixture
def office(tmp_path: Path) -> Office:
    return Office(tmp_path)


def test_an_outsider_answers_nothing_in_a_units_name(office: Office) -> None:
    stranger = office.person("mia", "scc-hq", name="Z. Tosheva")
    request, alert = office.ask("rfi", "scc-hq"), office.ask("alert", "scc-hq")
    said = office.world.step(stranger, request, "reply", answer="none")
    office.world.step(stranger, alert, "ack")
    [row] = office.rows("requests")
    [unit] = row["units"]
    assert (unit["state"], unit["received_ms"], row["open"]) == ("undelivered", None, True)
    [other] = unit["others"]
    assert said.hex().startswith(other["short"])
    assert (other["author"]["name"], other["author"]["unit"], other["author"]["claims"]) == ("Z. Tosheva", "", "scc-hq")
    assert office.rows("alerts")[0]["units"][0]["acknowledged_ms"] is None
    assert (office.found("status:unanswered"), office.found("unit:scc-hq")) == (1, 0)
    [[item, _]] = office.desk.answer({"op": "who", "name": "Z. Tosheva"})  # type: ignore[misc]
    assert ["certified for scc-hq" in line for line in key_warning_lines(item)] == [True]

    office.world.step(office.scc, request, "reply", answer="Karimov")
    assert office.states() == ["replied"]
    assert (office.found("status:unanswered"), office.found("status:answered")) == (0, 1)


def test_a_node_without_a_unit_is_one_by_its_name(office: Office) -> None:
    request = office.ask("rfi", "scc-hq")
    assert office.rows("requests")[0]["for_us"]
    office.world.step(office.hq, request, "receipt", unit="scc-hq")
    assert office.states() == ["open"]


def test_who_has_no_unit_speaks_for_the_one_of_their_agency(office: Office) -> None:
    officer = office.person("scc", "")
    one, two = office.ask("rfi", "scc-hq", "mia-hq"), office.ask("rfi", "scc-hq", "scc-termiz")
    for request in (one, two):
        office.world.step(officer, request, "ack")
    assert office.states() == ["undelivered", "undelivered", "acknowledged", "undelivered"]


def test_a_joint_team_answers_by_those_whom_the_asker_means(office: Office) -> None:
    ours, theirs = office.person("scc", "imt-4"), office.person("ncdc", "imt-4")
    request = office.ask("rfi", "imt-4")
    office.world.step(theirs, request, "reply", answer="none")
    assert office.states() == ["replied"], "nobody has said of which agencies it is made"

    roots = [office.world.key(agency).public for agency in ("mia", "scc")]
    named = ("team", encode_team(team("imt-4", roots)), ())
    office.world.write(office.world.key("ncdc"), [("team", encode_team(team("imt-4", roots[:1])), ())])
    assert office.states() == ["replied"], "another agency's word is for its own writers"
    office.world.write(office.world.key("mia"), [named])
    assert office.states() == ["undelivered"]
    assert office.found("status:unanswered") == 1, "the index hears of it too"

    office.world.step(ours, request, "ack")
    assert office.states() == ["acknowledged"]


def test_units_are_listed_with_those_who_serve_there(office: Office) -> None:
    office.world.act(office.world.key("mia"), Unit("scc-hq", "Disbanded", ()))
    office.world.act(office.world.key("scc"), Unit("scc-termiz", "Termiz", ("UZ-SU",)))
    office.person("mia", "scc-hq")
    assert office.desk.answer({"op": "units"}) == [
        {"unit": "mia-hq", "title": "", "agencies": ["mia"]},
        {"unit": "scc-hq", "title": "", "agencies": ["scc"]},
        {"unit": "scc-termiz", "title": "Termiz", "agencies": []},
    ]
