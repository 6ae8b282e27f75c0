"""Which corrections of an amount are doubted, and which are told that they do not reach the figures."""

import pytest

from node.app.writing.change import RecordChange
from node.app.writing.rules.amounts import doubt_large_changes, note_stated_masses
from node.app.writing.target import Target
from tests.support.writing_officers import describe_finding


def drug(text, **more):
    substance, amount, unit = text.split()
    return {"substance": substance, "amount": amount, "unit": unit, **more}


def correct(before, **assigned):
    target = Target(bytes(32), "seizure", "mia", "", "", {}, before, {}, {})
    return RecordChange("seizure", {"set": assigned}, ("step", b"", ()), before | assigned, "amend", target)


def doubt(text, factor):
    return f"doubt: {text}. The values differ by a factor of {factor}. Is that what you mean?"


@pytest.mark.parametrize(
    ("old", "new", "doubts"),
    [
        (["heroin 5 kg"], ["heroin 5 g"], [doubt("heroin: 5 kg → 5 g", 1000)]),
        (["heroin 5 g"], ["heroin 500 g"], [doubt("heroin: 5 g → 500 g", 100)]),
        (["heroin 5 g"], ["heroin 499 g"], []),
        (["heroin 5 kg"], ["heroin 5000 g"], []),
        (["heroin 5 kg"], ["opium 5 g"], []),
        (["mdma 5 g"], ["mdma 5000 tablet"], []),
        (["heroin 0 g"], ["heroin 5 kg"], []),
        (["heroin 5 kg"], ["heroin 0 g"], []),
        (["heroin 5 kg", "heroin 4 g"], ["heroin 5 kg", "heroin 5 g"], []),
        (
            ["heroin 5 kg", "opium 1 kg", "mdma 2 tablet"],
            ["mdma 400 tablet", "opium 2 kg", "heroin 5 g"],
            [doubt("MDMA: 2 tablets → 400 tablets", 200), doubt("heroin: 5 kg → 5 g", 1000)],
        ),
    ],
)
def test_amount_is_doubted_if_it_is_a_hundred_times_off_every_earlier_one_of_its_drug(old, new, doubts):
    change = correct({"items": [*map(drug, old)]}, items=[*map(drug, new)])
    assert [*map(describe_finding, doubt_large_changes(change))] == doubts


WEIGHED = drug("mdma 100 tablet", mass_g="30")
CALCULATED = drug("heroin 5 kg", mass_g="5000", mass_from="amount in kg")
COUNTED = drug("cannabis 7 plant")


@pytest.mark.parametrize(
    ("index", "corrected", "is_noted"),
    [
        (1, {"amount": "120"}, True),
        (1, {"unit": "piece"}, True),
        (1, {"amount": "120", "mass_g": "36"}, False),
        (1, {"form": "tablet"}, False),
        (0, {"amount": "6"}, False),
        (2, {"amount": "8"}, False),
    ],
)
def test_corrected_amount_is_told_that_a_stated_mass_still_counts(index, corrected, is_noted):
    old_items = [CALCULATED, WEIGHED, COUNTED]
    new_items = [*old_items]
    new_items[index] = old_items[index] | corrected
    findings = note_stated_masses(correct({"items": old_items}, items=new_items))
    advice = [finding.notice.advice for finding in findings]
    assert advice == ["If that has changed too, correct items[1].mass_g"] * is_noted


def test_correction_of_another_field_is_told_nothing_about_amounts():
    change = correct({"items": [WEIGHED]}, place="Boysun")
    assert [*doubt_large_changes(change), *note_stated_masses(change)] == []
