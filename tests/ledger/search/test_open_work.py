"""Screens read the records that they show, and the index tells them which those are."""

from collections.abc import Iterable, Iterator
from typing import Any

import pytest

from ledger.search.sqlite.projection import MemoryIndex
from protocol.entry import EntryId
from tests.support.changing_ledger import ChangingLedger, drug

PAST, FUTURE = "2001-01-01T00:00:00Z", "2201-01-01T00:00:00Z"
AREA = {"point": {"latitude": "38.3", "longitude": "67.9"}, "radius_m": 500}


@pytest.fixture
def world() -> ChangingLedger:
    return ChangingLedger()


@pytest.fixture
def read_ids(monkeypatch: pytest.MonkeyPatch) -> list[bytes]:
    """The records whose documents were read from the index."""
    ids: list[bytes] = []
    documents = MemoryIndex.documents

    def noting(index: MemoryIndex, ledger: Any, records: Iterable[bytes]) -> Iterator[Any]:
        for stored in documents(index, ledger, records):
            ids.append(stored[1].id)
            yield stored

    monkeypatch.setattr(MemoryIndex, "documents", noting)
    return ids


def listed(answer: Any) -> list[bytes]:
    return [bytes.fromhex(row["id"]) for row in answer["rows"]]


def add_alert(world: ChangingLedger, until: str, **more: object) -> EntryId:
    return world.add(world.mia, "alert", kind="alert", to=["post"], instruction="Stop it.", valid_until=until, **more)


def test_an_ended_operation_is_not_read_until_it_is_prolonged(world: ChangingLedger, read_ids: list[bytes]) -> None:
    ended = world.add(world.mia, "operation", window={"from": PAST, "to": PAST}, area=AREA)
    without_place = world.add(world.mia, "operation", window={"from": PAST, "to": PAST})
    assert listed(world.ask("operations")) == read_ids == [without_place]
    assert listed(world.ask("operations", all=True)) == [without_place, ended]
    world.step(world.mia, ended, "amend", set={"window": {"from": PAST, "to": FUTURE}})
    assert listed(world.ask("operations")) == [without_place, ended]


def test_an_old_alert_in_force_comes_before_expired_ones(world: ChangingLedger) -> None:
    in_force = add_alert(world, FUTURE)
    expired = [add_alert(world, PAST) for _ in range(3)]
    answer = world.ask("alerts", settled_max=1)
    assert (listed(answer), answer["total"]) == ([in_force, expired[-1]], 4)
    assert listed(world.ask("alerts")) == listed(world.ask("alerts", settled_max=4)) == [*expired[::-1], in_force]
    world.step(world.mia, expired[0], "amend", set={"valid_until": FUTURE})
    assert listed(world.ask("alerts", settled_max=0)) == [expired[0], in_force]


def test_a_short_list_does_not_tell_that_a_marked_alert_has_expired(world: ChangingLedger) -> None:
    marked = add_alert(world, PAST, handling={"tlp": "RED"})
    assert world.state(marked).mark
    assert world.index.open_records("alert", world.now_ms) == [marked]


def test_expired_alerts_are_not_read_to_find_what_waits(world: ChangingLedger, read_ids: list[bytes]) -> None:
    in_force = add_alert(world, FUTURE)
    add_alert(world, PAST)
    assert listed(world.ask("waiting", unit="post")) == read_ids == [in_force]


def test_only_seizures_whose_names_may_be_mixed_are_read(world: ChangingLedger, read_ids: list[bytes]) -> None:
    def add_seizure(grams: int, *suspects: str) -> EntryId:
        return world.add(world.mia, "seizure", place="yuk mashina", suspects=[*suspects], items=[drug("opium", grams)])

    def counted_grams(words: str) -> list[str]:
        return [row["mass_g"] for row in world.ask("stats", words=words, by="region")["rows"]]

    alone = add_seizure(1, "Boboyev Botir")
    add_seizure(10, "Boboyev Botir", "Rasulov Tohir")
    mixed = add_seizure(100, "Boboyev Tohir", "Rasulov Botir")
    assert (counted_grams("yuk mashina"), read_ids) == (["111"], [])
    assert (counted_grams("Boboyev Botir"), read_ids) == (["11"], [])
    world.step(world.mia, mixed, "comment", text="Boboyev was the driver")
    assert (counted_grams("Boboyev Botir"), read_ids) == (["11"], [mixed])
    world.step(world.mia, alone, "amend", set={"suspects": ["Boboyev Olim", "Karimov Botir"]})
    world.step(world.mia, mixed, "amend", set={"suspects": ["Boboyev Botir"]})
    assert counted_grams("Boboyev Botir") == ["110"]


def test_seizure_reports_are_the_same_when_they_are_looked_up_one_by_one(world: ChangingLedger) -> None:
    ids: list[bytes] = [world.add(author, "seizure", items=[drug("opium", 5)]) for author in (world.mia, world.scc)]
    ids += [add_alert(world, FUTURE), bytes(32)]
    reports = world.index.seizure_reports(ids, ledger=world.ledger)
    assert [*reports] == ids[:2]
    assert reports == world.index.seizure_reports(ids)
