"""Figures name each conflict by which a seizure would be in another row or period."""

from collections.abc import Iterator
from contextlib import chdir
from pathlib import Path

import pytest

from tests.support.two_correctors import Correctors


@pytest.fixture
def town(town_folder) -> Iterator[Correctors]:
    with chdir(town_folder):
        yield Correctors()


def fix_apart(town, place, here, there, more=""):
    """All tests share one ledger, so each has its own place."""
    return town.fix_apart(here, there, town.new_seizure(f"items='geroin 2 kg' place={place} {more}"))


def list_conflicts(town, words):
    return [
        (row["field"], {str(row["value"])[:10], str(row["other"])[:10]})
        for row in town.json(f"stats {words}")["conflicts"]
    ]


def test_conflict_of_region_is_named_in_both_regions_and_in_no_other(town):
    seizure = fix_apart(town, "Archazor", "region=Navoiy", "region=Xorazm")
    for words in ("", "region:UZ-NW", "region:UZ-XO"):
        assert list_conflicts(town, f"Archazor {words}") == [("region", {"UZ-NW", "UZ-XO"})]
    assert list_conflicts(town, "Archazor region:UZ-BU") == list_conflicts(town, "Archazor cocaine") == []
    assert f"IN CONFLICT: {seizure[:7]} is counted with region «" in " ".join(
        town.ok("stats Archazor --by region").split()
    )
    town.ok("report Archazor -o report.html")
    assert "but a conflicting correction says «" in Path("report.html").read_text()


def test_conflict_of_day_is_named_in_both_periods_and_in_no_other(town):
    fix_apart(town, "Bodomzor", "seized_at='2026-02-28 10:00'", "seized_at='2026-03-01 10:00'")
    for words in ("until:2026-02", "since:2026-03"):
        assert list_conflicts(town, f"Bodomzor {words}") == [("seized_at", {"2026-02-28", "2026-03-01"})]
    assert list_conflicts(town, "Bodomzor until:2026-01") == list_conflicts(town, "Bodomzor since:2026-04") == []


def test_conflict_is_named_only_if_it_moves_the_seizure(town):
    fix_apart(town, "Tutzor", "seized_at='2026-03-14 10:00' route=Denov", "seized_at='2026-03-14 11:00' route=Termiz")
    assert list_conflicts(town, "Tutzor") == []
    assert list_conflicts(town, "Tutzor --by route") == [("route", {"Denov", "Termiz"})]


def test_conflict_of_a_marked_seizure_needs_a_purpose_and_is_logged(town):
    seizure = fix_apart(
        town, "Gulzorli", "region=Navoiy --why 'a slip'", "region=Xorazm --why 'a slip'", "handling.tlp=AMBER"
    )
    [counted] = town.json("stats Gulzorli --by region --why 'to see'")["rows"]
    other_side = "region:UZ-XO" if counted["key"] == "UZ-NW" else "region:UZ-NW"
    assert list_conflicts(town, f"Gulzorli {other_side}") == []
    assert len(list_conflicts(town, f"Gulzorli {other_side} --why 'monthly figures'")) == 1
    assert "monthly figures" in town.ok(f"consultations {seizure}")
    town.run(f"report Gulzorli {other_side} -o report.html --why 'monthly report'")
    assert "TLP:AMBER" in Path("report.html").read_text()


def test_conflict_of_amount_is_named_with_both_amounts(town):
    seizure = fix_apart(town, "Tolzor", "items='geroin 3 kg'", "items='geroin 4 kg'")
    said = " ".join(town.ok("stats Tolzor --allow without-marked").split())
    assert (f"IN CONFLICT: {seizure[:7]}" in said, "3 kg" in said, "4 kg" in said) == (True, True, True)


def test_period_ends_before_the_midnight_with_which_the_next_begins(town):
    fix_apart(town, "Uzumzor", "seized_at='2026-03-01 00:00'", "seized_at='2026-03-05 10:00'")
    assert list_conflicts(town, "Uzumzor until:2026-02 --allow without-marked") == []
