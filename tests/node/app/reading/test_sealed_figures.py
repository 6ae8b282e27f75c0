"""Figures over marked records that only the officer's own key opens."""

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
