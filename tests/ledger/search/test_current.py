"""The current state of a record follows everything that happens to it."""

import random

import pytest

from ledger.records.field_values import time_ms
from ledger.search.current import CurrentStates
from ledger.search.query import Query
from tests.support.changing_ledger import ChangingLedger, drug

NOON = "2026-02-01T12:00:00+05:00"
NOON_MS = time_ms(NOON) or 0


@pytest.fixture
def world() -> ChangingLedger:
    return ChangingLedger()


def test_a_record_stands_with_its_corrections_until_it_is_retracted(world: ChangingLedger) -> None:
    record = world.add(world.mia, "vehicle", plate="01A777BC", make="Nexia")
    world.step(world.mia, record, "amend", set={"plate": "01A778BC"})
    world.step(world.scc, record, "amend", set={"make": "only proposed"})
    state = world.state(record)
    assert (state.status, state.type, state.fields) == ("stands", "vehicle", {"plate": "01A778BC", "make": "Nexia"})
    retraction = world.step(world.mia, record, "retract", reason="wrong car")
    assert world.state(record).status == "retracted"
    assert world.ask("states", records=[record])["rows"][0]["reason"] == "wrong car"
    world.step(world.mia, record, "retract", [retraction], undo=True)
    assert world.state(record).status == "stands"


def test_an_alert_ends_when_it_expires_or_its_own_agency_cancels_it(world: ChangingLedger) -> None:
    alert = world.add(world.mia, "alert", kind="alert", valid_until=NOON)
    assert (world.state(alert).status, world.state(alert).until_ms) == ("stands", NOON_MS)
    assert world.state(alert, now_ms=NOON_MS).cause == "expired"
    cancellation = {"kind": "cancel", "links": [{"to": alert.hex(), "relation": "cancels"}]}
    world.add(world.scc, "alert", **cancellation)
    assert world.state(alert).status == "stands"
    world.add(world.mia, "alert", **cancellation)
    assert (world.state(alert).status, world.state(alert).cause) == ("ended", "cancelled")


def test_a_record_is_gone_from_the_moment_that_until_ms_names(world: ChangingLedger) -> None:
    record = world.add(world.mia, "case", title="Termiz")
    until_ms = world.state(record).until_ms
    assert until_ms is not None
    assert world.state(record, now_ms=until_ms - 1).status == "stands"
    closed = world.state(record, now_ms=until_ms)
    assert (closed.status, closed.cause, closed.until_ms) == ("gone", "unreviewed", None)


def test_an_erased_or_void_record_has_no_content_even_before_the_index_follows(world: ChangingLedger) -> None:
    closed, erased, void = (world.add(world.mia, "case", title=title) for title in ("closed", "erased", "void"))
    stale_index = world.index
    world.order_erasure(world.key("mia"), closed)
    world.erase(erased)
    world.revoke(world.key("mia"), world.mia.public, erased)
    states = CurrentStates(world.ledger, stale_index, world.now_ms).with_entries([closed, erased, void])
    assert [(state.status, state.cause, state.fields) for _entry, state in states] == [
        ("gone", cause, {}) for cause in ("closed", "erased", "void")
    ]
    rows = world.ask("states", records=[erased, void])["rows"]
    assert [(row["reason"], row["fields"], row["summary"]) for row in rows] == [("order 7", {}, ""), ("lost", {}, "")]


def test_only_records_have_a_state(world: ChangingLedger) -> None:
    comment = world.step(world.mia, world.add(world.mia, "case", title="Termiz"), "comment", text="seen")
    assert world.ask("states", records=[comment, bytes(32), b"short"])["rows"] == []


def test_a_masked_row_shows_a_cancellation_but_no_retraction(world: ChangingLedger) -> None:
    alerts = [world.add(world.mia, "alert", kind="alert", handling={"tlp": "AMBER"}) for _ in range(3)]
    world.step(world.mia, alerts[1], "retract", reason="the source lied")
    world.add(world.mia, "alert", kind="cancel", links=[{"to": alerts[2].hex(), "relation": "cancels"}])
    rows = world.ask("states", records=alerts)["rows"]
    assert [(row["state"], row["cause"], row["reason"]) for row in rows] == [
        ("", "", ""),
        ("", "", ""),
        ("ended", "cancelled", ""),
    ]


@pytest.mark.parametrize("seed", range(8))
def test_a_seizure_counts_under_the_report_that_statistics_count(world: ChangingLedger, seed: int) -> None:
    choose = random.Random(seed).choice
    officers = {}
    for _ in range(7):
        officer, handling = choose([world.mia, world.scc]), {"tlp": choose(["GREEN"] * 4 + ["AMBER"])}
        report = world.record(
            officer, items=[drug("heroin", 5)], counting_agency=choose(["mia", "scc"]), handling=handling
        )
        officers[report] = officer
    reports = list(officers)
    for _ in range(12):
        world.say_same(choose([world.mia, world.scc]), choose(reports), choose(reports))
    world.say_same(officers[reports[0]], reports[0], reports[1])
    world.say_same(officers[reports[1]], reports[1], reports[0])
    world.step(officers[reports[-1]], reports[-1], "retract")
    assert world.index.doubles(Query(), now_ms=0).counted_as, "some reports are of one seizure"
    for marked in (True, False):
        counted_as = {report: world.state(report, marked=marked).counted_as for report in reports}
        doubles = world.index.doubles(Query(marked=marked), now_ms=0)
        assert {report: other for report, other in counted_as.items() if other} == doubles.counted_as
