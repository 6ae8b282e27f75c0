"""An export has the records that count, as they stand now."""

import csv
from pathlib import Path

from tests.support.custody_desk import Bag
from tests.support.writing_officers import town

__all__ = ["town"]


def export(town, query):
    said = town.ok(f"export table.csv {query} --format csv", "Karimov")
    rows = {row["id"]: row for row in csv.DictReader(Path("table.csv").read_text("utf-8-sig").splitlines())}
    Path("table.csv").unlink()
    return rows, " ".join(said.split())


def test_exhibit_has_its_present_holder_seal_mass_and_alarms(town):
    moved, destroyed = Bag(town), Bag(town)
    moved.do("Karimov", "give", "--to scc-hq --seal A1 --mass 1000")
    assert export(town, "type:evidence")[0][moved.id]["custody.given_to"] == "scc-hq"
    moved.do("Tosheva", "take", "--seal B2 --mass 700")
    destroyed.do("Karimov", "record", "--what destroyed --seal A1 --mass 1000")
    rows, _said = export(town, "type:evidence")
    cells = [rows[moved.id][f"custody.{name}"] for name in ("holder", "seal_no", "net_mass_g", "gone", "given_to")]
    assert cells == ["scc-hq", "B2", "700", "", ""]
    assert "700 g" in rows[moved.id]["custody.alarms"]
    assert (rows[destroyed.id]["custody.gone"], rows[destroyed.id]["custody.alarms"]) == ("destroyed", "")


def test_retracted_record_comes_only_when_it_is_asked_for(town):
    kept, retracted = (town.json(f"add case title=Inventory{name} --yes", "Karimov")["ids"][0] for name in "AB")
    town.ok(f"retract {retracted} mistake --yes", "Karimov")
    rows, said = export(town, "type:case")
    assert ([*rows], "retracted records left out: 1" in said) == ([kept], True)
    assert [*export(town, "type:case status:retracted")[0]] == [retracted]


def test_export_warns_of_what_may_be_counted_twice(town):
    seizure = "add seizure seized_at=2026-03-14T21:15 region=UZ-SU vehicles=75A666AA items='opium 8504 g' --yes"
    first, second = (town.json(seizure, name)["ids"][0] for name in ("Karimov", "Tosheva"))
    assert "counted twice" in export(town, "type:seizure")[1]
    for name in ("Karimov", "Tosheva"):
        town.ok(f"same {first} {second} --yes", name)
    said = export(town, "type:seizure")[1]
    assert ("second reports of a joint seizure: 1" in said, "counted twice" in said) == (True, False)


def test_lost_exhibit_says_so_until_it_is_handled_again(town):
    bag = Bag(town)
    bag.do("Karimov", "record", "--what lost")
    assert export(town, "type:evidence")[0][bag.id]["custody.gone"] == "lost"
    bag.do("Karimov", "record", "--what weighed --seal A1 --mass 1000 --allow custody")
    assert export(town, "type:evidence")[0][bag.id]["custody.gone"] == ""


def test_export_of_all_types_has_the_custody_too(town):
    bag = Bag(town)
    assert export(town, "")[0][bag.id]["custody.holder"] == "mia-hq"
