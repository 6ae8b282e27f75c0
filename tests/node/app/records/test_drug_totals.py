"""The totals of a case and of an import's preview."""

from decimal import Decimal

from node.app.records.drug_totals import DrugTotal, add_up_drugs

HEROIN = {"substance": "heroin", "form": "powder", "amount": "2", "unit": "kg", "mass_g": "2000"}


def test_suspected_and_gross_amounts_are_not_added_to_certain_ones():
    doubtful = {"items": [HEROIN], "items_as_written": [{"substance": "героин [suspected]", "amount": "2 [gross]"}]}
    assert add_up_drugs([{"items": [HEROIN]}, doubtful, {"items": [HEROIN]}, {}]) == [
        DrugTotal("heroin", "g", Decimal(4000), 2),
        DrugTotal("heroin", "g", Decimal(2000), 1, ("suspected", "gross")),
    ]
