"""The shortcuts for broad searches give the same matches, in the same order, as reading everything."""

from collections import Counter
from dataclasses import replace
from itertools import product
from random import Random

import pytest

from ledger.search.index import MatchKind, MatchOrder, MatchTally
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


def list_first(tally: MatchTally, order: MatchOrder) -> list[EntryId]:
    matches = sorted(tally.first, key=lambda match: (match.at_ms, match.id), reverse=True)
    matches.sort(key=lambda match: match.key, reverse=not order.ascending)
    return [match.id for match in sorted(matches, key=lambda match: match.rank)][: order.limit]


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
def test_counting_fewer_matches_changes_neither_order_nor_total(
    indexed: tuple[BusyOffice, Projection], words: str, has_purpose: bool
) -> None:
    index, query = indexed[1], replace(parse_query(words, 0), marked=has_purpose)
    kinds = index.match_kinds(query, 1000, now_ms=0)
    everything = index.tally(kinds, query, MatchOrder("date", False, 1000))
    assert (everything.total, everything.has_all_counts) == (len(everything.first), True)
    assert everything.counts["month"] == Counter(f"{local(match.at_ms):%Y-%m}" for match in everything.first)
    for by, ascending, limit in product(("date", "amount", "unit"), (False, True), (1, 5, 30)):
        order = MatchOrder(by, ascending, limit)
        whole, brief = index.tally(kinds, query, order), index.tally(kinds, query, order._replace(counts_max=20))
        assert list_first(brief, order) == list_first(whole, order)
        assert (brief.total, brief.marked, brief.has_all_counts) == (whole.total, whole.marked, False)
        assert brief.counts["type"] == {"seizure": 20}
