"""Figures over marked records that only the officer's own key opens."""

import pytest

from node.app.reading import sealed
from node.client.sealed_access import fetch
from tests.support.sealed_town import Town, town

__all__ = ["town"]
SEIZURE = "add seizure seized_at=2026-03-14T22:40 region=UZ-SU place=Termiz 'items=heroin powder 2 kg'"


def test_marked_records_are_counted_for_a_purpose_alone_and_that_is_logged(town: Town) -> None:
    record = town.json(f"{SEIZURE} handling.tlp=AMBER --to Tosheva --yes", "Umarov")["ids"][0]
    unasked = town.json("stats", "Tosheva")
    assert (unasked["rows"], unasked["marked_left_out"]) == ([], 1)
    figures = town.json("stats --why 'monthly report'", "Tosheva")
    assert [(row["key"], row["mass_g"]) for row in figures["rows"]] == [("heroin", "2000")]
    assert "counted" not in figures
    assert "monthly report" in town.ok(f"consultations {record}", "Umarov")


def test_a_reading_is_logged_even_if_its_record_was_not_fetched(town: Town, monkeypatch: pytest.MonkeyPatch) -> None:
    record = town.json(f"{SEIZURE} handling.tlp=AMBER --to Tosheva --yes", "Umarov")["ids"][0]
    note_reading = sealed.note_reading

    def note_without_entries(session, node, mine, *reading):
        note_reading(session, node, fetch(session.home, node, []).open(session.signer(session.key[0])[0]), *reading)

    monkeypatch.setattr(sealed, "note_reading", note_without_entries)
    town.ok("stats --why 'monthly report'", "Tosheva")
    assert "monthly report" in town.ok(f"consultations {record}", "Umarov")
