"""A qualifier is shown with its value and in the figures, sealed or not, until a correction takes it away."""

from pathlib import Path

import pytest

from tests.support.sealed_town import Town, answering, town

__all__ = ["town"]
pytestmark = pytest.mark.medium


def seize(town: Town, items: str, more: str = "", when: str = "10.03.2026 около 10:00") -> str:
    return str(
        town.json(f"add seizure seized_at='{when}' region=UZ-XO items='{items}' {more} --yes", "Karimov")["ids"][0]
    )


def qualified(town: Town, words: str = "", by: str = "") -> dict[str, object]:
    return {row["key"]: row.get("qualified") for row in town.json(f"stats {words}", by)["rows"]}


def test_a_qualifier_is_shown_and_counted_until_it_is_corrected(town: Town) -> None:
    record = seize(town, "опий 1 кг; предположительно героин 2 кг брутто")
    seize(town, "героин 5 г", when="2026-03-01 10:00")
    assert qualified(town) == {"heroin": {"suspected": {"g": "2000"}, "gross": {"g": "2000"}}, "opium": None}
    assert qualified(town, "since:2026-02-01 until:2026-03-05") == {"heroin": None}
    assert qualified(town, "since:2026-03-11 until:2026-04-30") == {}
    for line in (f"show {record}", f"history {record}", "find опий"):
        assert "(suspected, gross)" in town.ok(line), line
    assert "10:00 (approximate)" in town.ok(f"show {record}")
    assert "2000 g weighed with packaging" in town.ok("stats")
    town.ok("report since:2026-03 -o report.html")
    report = Path("report.html").read_text()
    assert "2000 g of a drug that is only suspected" in report
    assert "(suspected, gross)" in report
    town.ok(f"fix {record} items[1].form=powder", "Karimov")
    assert "→ heroin 2 kg powder (gross)" in town.ok(f"fix {record} items[1].substance=heroin", "Karimov")
    assert qualified(town)["heroin"] == {"gross": {"g": "2000"}}
    town.ok(f"fix {record} items='опий 1 кг; героин 2 кг порошок' seized_at='10.03.2026 10:00'", "Karimov")
    assert qualified(town) == {"heroin": None, "opium": None}
    assert "seized_at_as_written" not in town.json(f"show {record}")["fields"]


def test_sealed_amounts_add_to_the_qualified_part_for_their_readers(town: Town) -> None:
    seize(town, "трамадол около 200 шт")
    seize(town, "трамадол примерно 30 шт", "--to mia", when="2026-01-10 10:00")
    assert qualified(town, by="Karimov") == {"tramadol": {"approximate": {"tablet": "230"}}}
    town.ok("report since:2026 -o plain.html")  # it leaves sealed records out
    assert "includes 200 tablets stated approximately" in Path("plain.html").read_text()


def test_a_seizure_hours_in_the_future_is_asked_about(town: Town) -> None:
    line = "add seizure region=UZ-XO items='опий 5 г смола' seized_at="
    assert "is in the future" in town.refused(f"{line}+3h", "Karimov")
    assert "is in the future" not in town.ok(f"{line}+20min", "Karimov")
    with answering("no") as questions:
        town.run(f"{line}+3h", "Karimov")
    assert questions == ["Is that what you mean?"]
    assert town.json("stats")["rows"][0]["count"] == 1
