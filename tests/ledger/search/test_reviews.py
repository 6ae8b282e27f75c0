"""Records are looked at again in time: when they are due, who answers, and what becomes of them when nobody does."""

from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest

from keys.signing import SigningKey
from ledger.search.reviews import DAY_MS, MONTH_MS, day_of
from ledger.search.sqlite.projection import Projection
from node.requests.router import RequestRouter
from protocol.body import encode_record
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.erasure import Erasure, encode_erasure
from sim.machines.founding import START_WALL_MS
from tests.support.ledgers import World

YEAR_MS = 12 * MONTH_MS


class Office(World):
    """Two agencies with an officer each, and a desk whose clock tests set."""

    def __init__(self, path: Path) -> None:
        super().__init__("reviews")
        self.officer = self.certify(self.key("mia"), "officer", "mia")
        self.other = self.certify(self.key("scc"), "officer", "scc")
        self.time_ms = self.now_ms
        self.index = Projection(path / "search.db")
        self.desk = RequestRouter(self.ledger, self.index, self.officer.public, clock=lambda: self.time_ms)

    def ask(self, op: str, **fields: Value) -> Any:
        while self.index.catch_up(self.ledger):
            continue
        return self.desk.answer({"op": op, **fields})

    def add(self, kind: str, by: SigningKey | None = None, **fields: object) -> EntryId:
        return self.write(by or self.officer, [("record", encode_record(kind, fields), ())])[0]

    def due(self, after_ms: int = 0, **fields: Value) -> list[str]:
        """The ids that are due so long after the network was founded."""
        self.time_ms = START_WALL_MS + after_ms
        return [row["id"] for row in self.ask("review", **fields)["rows"]]

    def found(self, words: str) -> list[str]:
        return [row["id"] for row in self.ask("find", words=words)["hits"]]


@pytest.fixture
def office(tmp_path: Path) -> Office:
    return Office(tmp_path)


def test_each_type_has_its_time(office: Office) -> None:
    person = office.add("person", names=[{"name": "Karimov"}]).hex()
    alert = office.add("alert", instruction="Stop it").hex()
    theirs = office.add("person", office.other, names=[{"name": "Olimov"}]).hex()
    assert office.due(YEAR_MS - DAY_MS) == []
    assert office.due(YEAR_MS + DAY_MS) == [alert]
    assert office.due(5 * YEAR_MS + DAY_MS) == [alert, person]
    assert office.due(5 * YEAR_MS + DAY_MS, agency="scc") == [theirs]
    assert set(office.due(5 * YEAR_MS + DAY_MS, agency="*")) == {alert, person, theirs}
    assert office.ask("status")["review_due"] == 2


def test_who_looked_at_it_answers_until_the_day_that_they_name(office: Office) -> None:
    known = office.add("person", names=[{"name": "Karimov"}])
    office.now_ms = START_WALL_MS + 5 * YEAR_MS + 3 * DAY_MS
    office.step(office.other, known, "review", reason="ours, too", review_at="2040")
    assert office.due(5 * YEAR_MS + 4 * DAY_MS) == [known.hex()], "only its own agency answers"
    said = office.step(office.officer, known, "review", reason="the case is open", review_at="2032-05")
    assert office.due(5 * YEAR_MS + 4 * DAY_MS) == []
    assert office.ask("show", prefix=known.hex())["reviewed"]["reason"] == "the case is open"
    assert office.due(7 * YEAR_MS) == [known.hex()]
    office.step(office.officer, known, "review", [said], reason="still open", review_at="2039-01-01")
    assert office.due(7 * YEAR_MS) == []


def test_a_day_named_in_handling_counts_until_somebody_looked(office: Office) -> None:
    known = office.add("person", names=[{"name": "Karimov"}], handling={"review_at": "2026-03-01"})
    assert office.due(59 * DAY_MS - 6 * 3_600_000) == []
    assert office.due(59 * DAY_MS) == [known.hex()], "from its beginning in Uzbekistan"
    late = office.add("person", names=[{"name": "Olimov"}], handling={"review_at": "2020"})
    assert office.due(59 * DAY_MS) == [late.hex(), known.hex()]
    assert office.found("olimov") == [late.hex()], "nobody had time to look at it"
    office.step(office.officer, late, "review", reason="needed", review_at="2028-01-01")
    office.now_ms = START_WALL_MS + 60 * DAY_MS
    office.step(office.officer, known, "review", reason="needed", review_at="2028-01-01")
    assert office.due(61 * DAY_MS) == []
    fields = {"handling": {"review_at": "2027-01-01"}}
    office.step(office.officer, known, "amend", set=fields)
    assert office.due(366 * DAY_MS) == [known.hex()], "an earlier day that is still to come"


def test_what_nobody_looked_at_is_closed_to_searches_until_somebody_does(office: Office) -> None:
    known = office.add("seizure", place="Sariosiyo", items=[{"substance": "heroin", "amount": "1", "unit": "kg"}])
    office.time_ms = START_WALL_MS + 5 * YEAR_MS + 89 * DAY_MS
    assert office.found("sariosiyo") == [known.hex()]
    office.time_ms += 2 * DAY_MS
    assert office.found("sariosiyo") == []
    assert office.found("type:seizure") == []
    assert office.ask("find", words="sariosiyo")["closed"] == 1
    assert office.ask("stats", words="sariosiyo", by="region")["rows"] == []
    assert office.ask("stats", words="", by="region")["rows"][0]["count"] == 1, "figures name nobody"
    view = office.ask("show", prefix=known.hex())
    assert (view["due"], view["closed"]) == (True, True)
    office.now_ms = office.time_ms
    office.step(office.officer, known, "review", reason="needed", review_at="2040")
    assert office.found("sariosiyo") == [known.hex()]


def test_an_agency_gives_a_type_another_time(office: Office) -> None:
    known = office.add("person", names=[{"name": "Karimov"}]).hex()
    theirs = office.add("person", office.other, names=[{"name": "Olimov"}]).hex()
    said = office.add("retention", record_type="person", review_months=24, closed_days=0)
    assert office.due(2 * YEAR_MS + DAY_MS, agency="*") == [known]
    assert office.found("type:person") == [theirs], "closed at once"
    office.add("retention", record_type="person", review_months=36)
    assert office.due(2 * YEAR_MS + DAY_MS, agency="*") == []
    assert office.due(3 * YEAR_MS + DAY_MS, agency="*") == [known]
    assert office.found("type:person") == [theirs, known]
    office.step(office.officer, said, "retract", reason="old")
    assert office.due(3 * YEAR_MS + DAY_MS) == [known]


@pytest.mark.parametrize("fields", [{"review_months": -1}, {"review_months": "24"}, {"review_months": 10**9}, {}])
def test_nonsense_about_times_says_nothing(office: Office, fields: Mapping[str, object]) -> None:
    rule = office.add("retention", record_type="person", **fields).hex()
    known = office.add("person", names=[{"name": "Karimov"}], handling={"review_at": "2026-02-31"}).hex()
    assert office.due(YEAR_MS) == []
    assert office.due(5 * YEAR_MS + DAY_MS) == [rule, known]


def test_a_clock_that_stood_at_1970_closes_nothing(office: Office) -> None:
    office.now_ms = 1000
    known = office.add("person", names=[{"name": "Karimov"}]).hex()
    assert office.due(DAY_MS) == []
    assert office.found("karimov") == [known]


def test_what_is_past_its_time_says_so(office: Office) -> None:
    until = "2026-02-01T00:00:00+05:00"
    alert = office.add("alert", instruction="Stop the truck", valid_until=until, to=["imt-1"])
    intel = office.add("intel", narrative="The truck comes", expires_at=until)
    for at_ms, ended in ((30 * DAY_MS, False), (32 * DAY_MS, True)):
        office.time_ms = START_WALL_MS + at_ms
        assert [bool(hit.get("ended_ms")) for hit in office.ask("find", words="truck")["hits"]] == [ended, ended]
        assert [bool(office.ask("show", prefix=known.hex()).get("ended_ms")) for known in (alert, intel)] == [ended] * 2


def test_figures_say_how_many_records_were_erased(office: Office) -> None:
    known = office.add("seizure", place="Sariosiyo", items=[{"substance": "heroin", "amount": "1", "unit": "kg"}])
    admin = office.certify(office.key("mia"), "admin", "mia")
    assert office.ask("stats", words="", by="region")["erased"] == 0
    for key in (office.key("mia"), admin):
        office.write(key, [("erasure", encode_erasure(Erasure((known,), "expired", "old")), ())])
    found = office.ask("stats", words="", by="region")
    assert (found["rows"], found["erased"]) == ([], 1)


def test_a_day_is_written_as_it_is_read() -> None:
    assert day_of(START_WALL_MS) == "2026-01-01"
    assert day_of(START_WALL_MS + 20 * 3_600_000) == "2026-01-02"


def test_how_long_agencies_keep_records_is_read_without_looking_at_each(office: Office) -> None:
    """Every search asks for it, more than once."""
    office.add("retention", record_type="person", review_months=6)
    office.ask("review")
    with office.index.connection() as db:
        values = [(1000 + at, bytes([at % 256]) * 32, at) for at in range(3000)]
        db.executemany(
            "INSERT INTO docs SELECT ?, ?, author, ?, type, at_ms, region, counting, status, due_ms, retracted,"
            " conflicts, proposals, counts, state, marked_ms, review_ms, plates FROM docs LIMIT 1",
            values,
        )
        looked: list[int] = []
        db.set_progress_handler(lambda: looked.append(1), 1000)  # in steps of SQLite's machine
        terms = office.index.read_terms(db)
        db.set_progress_handler(None, 0)
    assert len(terms.said) == 1
    assert not looked
