"""What the items of a seizure add to the figures (SPEC.md 9.2)."""

import shlex
from decimal import Decimal

import pytest

from ledger.records.seized_items import mass_of, sum_by_drug, without_calculated_mass
from tests.support.sealed_town import town

__all__ = ["town"]


def item(substance, amount, unit, **more):
    return {"substance": substance, "amount": amount, "unit": unit, **more}


def test_items_add_up_by_drug_with_all_masses_in_grams_and_other_units_apart():
    items = [
        item("heroin", "2", "kg"),
        item("cannabis", "50", "plants"),
        item("heroin", "30", "g"),
        item("heroin", "500", "mg"),
        item("heroin", "4", "packets", mass_g="100", mass_from="weighed"),
        item("heroin", "1", "kg", mass_g="900"),
        item("heroin", "7", "packets"),
        item("cannabis", "3", "plants", mass_g="35000", mass_from="amount in kg"),
        "not an item",
    ]
    assert sum_by_drug(items) == {"heroin": {"g": Decimal("3030.5"), "packets": 7}, "cannabis": {"plants": 53}}


@pytest.mark.parametrize("number", ["-1", "1000000000000", "many", None])
def test_negative_absurd_or_missing_number_changes_no_total(number):
    items = [item("opium", "5", "g"), item("opium", number, "g"), item("opium", "2", "g", mass_g=number)]
    assert sum_by_drug(items) == {"opium": {"g": 7}}


@pytest.mark.parametrize(
    ("unit", "source", "mass"),
    [("kg", "amount in kg", "35000"), ("plants", "amount in kg", None), ("plants", "weighed", "35000")],
)
def test_calculated_mass_lapses_when_the_unit_is_corrected_and_a_stated_one_stays(unit, source, mass):
    assert mass_of(item("cannabis", "35", unit, mass_g="35000", mass_from=source)) == mass


def test_only_a_calculated_mass_is_left_out_of_what_a_person_has_stated():
    calculated = item("opium", "1", "kg", mass_g="1000", mass_from="amount in kg")
    weighed = calculated | {"mass_from": "weighed"}
    assert without_calculated_mass(calculated) == item("opium", "1", "kg")
    assert without_calculated_mass(weighed) == weighed


def test_correction_of_a_second_report_is_offered_to_the_counted_one_in_all_that_figures_are_made_of(town):
    seizure = "add seizure seized_at='2026-03-10 10:00' region=UZ-XO items='geroin 7 kg kukun' counting_agency=mia"
    counted, second = (town.json(f"{seizure} --yes", officer)["ids"][0] for officer in ("Karimov", "Tosheva"))
    for officer in ("Karimov", "Tosheva"):
        town.ok(f"same {second} {counted}", officer)
    changes = "items[0].amount=6 seized_at='2026-03-09 10:00' region=UZ-SU place=Denov"
    output = town.ok(f"fix {second} {changes}", "Tosheva")
    command = output.partition(f"hamkor fix {counted[:7]} ")[2].splitlines()[0]
    assert {word.partition("=")[0] for word in shlex.split(command)} == {"items[0].amount", "seized_at", "region"}
