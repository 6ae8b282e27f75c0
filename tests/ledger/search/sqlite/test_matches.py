"""The shortcuts for broad searches give the same matches, in the same order, as reading everything."""

from collections import Counter
from dataclasses import replace
from decimal import Decimal
from itertools import product
from pathlib import Path
from random import Random

import pytest

from ledger.search.index import MatchKind, MatchOrder, PlacedMatch
from ledger.search.query import parse_query
from ledger.search.sqlite.projection import Projection
from protocol.entry import EntryId
from protocol.zone import local
from tests.support.search_suite import Office

PLACES = ("Qodirov", "Kadirov", "Boysun")  # the first two sound alike


class BusyOffice(Office):
    """Seizures on few days, of which some are marked, corrected, retracted or commented on."""

    def __init__(self, seed: int) -> None:
        super().__init__()
        rng = Random(seed)
        self.marked: set[EntryId] = set()
        self.lone_step = self.step(self.mia, EntryId(bytes(32)), "comment", text="Qodirov")
        records = []
        for _ in range(90):
            seized_at = f"202{rng.randrange(2)}-{rng.choice(('01-01', '06-30', '12-31'))}T00:00:00+05:00"
            mark = {"handling": {"tlp": "AMBER"}} if rng.random() < 0.05 else {}
            records.append(self.record(self.mia, place=rng.choice(PLACES), seized_at=seized_at, **mark))
            self.marked |= {records[-1]} if mark else set()
            step, fields = rng.choice(
                [
                    ("amend", {"set": {"place": rng.choice(PLACES)}}),
                    ("comment", {"text": rng.choice(PLACES)}),
                    ("retract", {"reason": "a mistake"}),
                ]
            )
            if rng.random() < 0.6:
                self.step(self.mia, rng.choice(records), step, **fields)


@pytest.fixture(scope="module", params=[1, 2])
def indexed(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> tuple[BusyOffice, Projection]:
    office, index = BusyOffice(request.param), Projection(tmp_path_factory.mktemp("matches") / "search.db")
    office.follow(index)
    return office, index


def list_first(matches: list[PlacedMatch], order: MatchOrder) -> list[PlacedMatch]:
    matches = sorted(matches, key=lambda match: (match.at_ms, match.id), reverse=True)
    matches.sort(key=lambda match: match.key, reverse=not order.ascending)
    return sorted(matches, key=lambda match: match.rank)[: order.limit]


@pytest.mark.medium
@pytest.mark.parametrize("has_purpose", [False, True])
def test_any_limit_gives_the_beginning_of_the_whole_list(
    indexed: tuple[BusyOffice, Projection], has_purpose: bool
) -> None:
    office, index = indexed
    query = replace(parse_query("qodirov", 0), marked=has_purpose)
    whole = index.match_kinds(query, 1000, now_ms=0)
    ids = index.ids_of(whole)
    assert {MatchKind.EXACT, MatchKind.ALIKE} <= {*whole.values()}
    assert [ids[number] for number, kind in whole.items() if kind == MatchKind.LONE_STEP] == [office.lone_step]
    assert office.marked.isdisjoint(ids.values()) != has_purpose
    for limit in range(1, len(whole) + 1):
        assert [*index.match_kinds(query, limit, now_ms=0).items()] == [*whole.items()][:limit]
    filtered = index.match_kinds(replace(query, types=("seizure",)), 1000, now_ms=0)  # which reads every record's row
    assert [*filtered.items()] == [match for match in whole.items() if match[1] != MatchKind.LONE_STEP]


@pytest.mark.parametrize(("words", "has_purpose"), [*product(("qodirov", "type:seizure"), (False, True))])
def test_listing_fewer_matches_changes_neither_order_nor_counts(
    indexed: tuple[BusyOffice, Projection], words: str, has_purpose: bool
) -> None:
    index, query = indexed[1], replace(parse_query(words, 0), marked=has_purpose)
    kinds = index.match_kinds(query, 1000, now_ms=0)
    everything = index.tally(kinds, query, MatchOrder("date", False, 1000))
    assert everything.total == len(everything.first)
    assert everything.counts["month"] == Counter(f"{local(match.at_ms):%Y-%m}" for match in everything.first)
    for by, ascending, limit in product(("date", "amount", "unit"), (False, True), (0, 1, 2, 5, 30)):
        order = MatchOrder(by, ascending, limit)
        brief = index.tally(kinds, query, order)
        assert brief.first == list_first(index.tally(kinds, query, order._replace(limit=1000)).first, order)
        assert (brief.total, brief.marked) == (everything.total, everything.marked)
        assert brief.counts == everything.counts


def test_heaviest_are_found_among_many_by_the_sum_of_their_items(tmp_path: Path) -> None:
    office, index = Office(), Projection(tmp_path / "search.db")
    masses_mg: dict[EntryId, int] = {}

    def seize(*grams: str, **fields: object) -> EntryId:
        items = [{"substance": "hashish", "amount": amount, "unit": "g"} for amount in grams]
        record = office.record(office.mia, place="Angor", items=items, **fields)
        masses_mg[record] = round(sum(map(Decimal, grams)) * 1000)
        return record

    seize("40", "40", "40")  # no item is as heavy as those of the latest records
    seize("99.9996", seized_at="2100-01-01T00:00:00+05:00")  # rounded, it equals the next, and its date is later
    seize("0.0025")
    for number in range(1, 101):
        seize(str(number))
    retracted, marked = seize("900"), seize("800", handling={"tlp": "AMBER"})
    office.step(office.mia, retracted, "retract", reason="a mistake")
    office.follow(index)
    query = replace(parse_query("angor", 0), marked=True)
    kinds = index.match_kinds(query, 1000, now_ms=0)
    for has_purpose in (True, False):
        query, masses_mg[marked] = replace(query, marked=has_purpose), 800_000 * has_purpose
        everything = index.tally(kinds, query, MatchOrder("amount", False, 1000)).first
        assert {match.id: match.key for match in everything} == masses_mg
        assert everything[-1].id == retracted
        for limit in range(1, 6):
            order = MatchOrder("amount", False, limit)
            assert index.tally(kinds, query, order).first == list_first(everything, order)


def test_one_type_gives_the_same_records_as_a_list_of_types(tmp_path: Path) -> None:
    office, index = BusyOffice(3), Projection(tmp_path / "search.db")
    for type_name in ("case", "contact", "person"):
        office.add(office.scc, type_name, title="Termiz")
    office.follow(index)
    with index.connection() as db:
        db.execute("UPDATE docs SET counts = 0 WHERE arrival % 5 = 0")  # void records are missing from an index
    for name, filters, limit in product(("seizure", "ca", "c", "rfi"), ("", "since:2021"), (3, 1000)):
        one = replace(parse_query(f"type:seizure {filters}", 0), types=(name,))
        expected = index.match_kinds(replace(one, types=(name, "unknown")), limit, now_ms=0)
        assert [*index.match_kinds(one, limit, now_ms=0)] == [*expected]
