"""A change of a seized drug names every part that a person has stated, and no part that was only calculated."""

from node.text.changes import change_lines, join_replaced
from node.text.labels import page_lines
from protocol.codec import Value

TABLETS: dict[str, Value] = {"substance": "tramadol", "form": "tablet", "amount": "500", "unit": "tablet"}
WEIGHED = TABLETS | {"mass_g": "120", "mass_from": "scale"}


def lines(old: list[Value], new: list[Value]) -> list[str]:
    return [*change_lines({"items": old}, {"items": new})]


def test_the_amount_hides_neither_the_weighed_mass_nor_the_purity() -> None:
    amount, mass, purity = lines([WEIGHED], [WEIGHED | {"amount": "600", "mass_g": "144", "purity_pct": "80"}])
    assert "500 → 600" in amount
    assert (mass.endswith("120 → 144"), purity.endswith("- → 80")) == (True, True)


def test_an_added_drug_is_shown_with_its_weighed_mass() -> None:
    assert lines([], [WEIGHED])[2].endswith(" 120")


def test_a_calculated_mass_is_not_repeated() -> None:
    heroin: dict[str, Value] = {"substance": "heroin", "form": "powder", "amount": "2", "unit": "kg"}
    stored = heroin | {"mass_g": "2000", "mass_from": "amount in kg"}
    for new in (stored | {"amount": "3", "mass_g": "3000"}, heroin | {"amount": "3"}):
        assert lines([stored], [new]) == ["heroin 2 → 3 kg"]


def test_a_record_shows_a_weighed_mass_but_not_a_calculated_one() -> None:
    assert page_lines("items", [WEIGHED]).endswith(" = 120 g (scale)")
    heroin: dict[str, Value] = {"substance": "heroin", "amount": "2", "unit": "kg"}
    assert page_lines("items", [heroin | {"mass_g": "2000", "mass_from": "amount in kg"}]) == "heroin 2 kg"


def test_resolving_a_conflict_adds_no_drug():
    drug = {"substance": "heroin", "form": "powder", "unit": "kg"}
    ours, theirs = ([drug | {"amount": amount}] for amount in ("3.24", "3.26"))
    [line] = change_lines({"items": join_replaced([ours, theirs])}, {"items": ours})
    assert line == "seized: heroin 3.24 kg powder / heroin 3.26 kg powder → heroin 3.24 kg powder"
