"""Finds the cells that are read as a program means them, although a person may have meant something else."""

from collections.abc import Iterator, Mapping, Sequence

from node.app.forms.amounts import SMALL_UNITS
from node.app.forms.drug_forms import counted_form
from node.app.forms.substances import STRENGTHS
from node.app.forms.value_doubts import describe_fraction, list_drugs
from node.app.tables.column_formats import Column
from node.text.i18n import _
from node.text.labels import describe_item
from protocol.codec import Value


def may_be_thousands(grams: str, columns: Sequence[Column]) -> bool:
    """Return whether nothing in its column says if grams such as 1.250 have a decimal point."""
    return any(column.counts_thousands is None and column.may_mean_thousands(grams) for column in columns)


def doubt_cells(fields: Mapping[str, Value], amount_columns: Sequence[Column]) -> Iterator[str]:
    """Yield a sentence for grams such as 1.250, and for what a medicine's box says, as in «Лирика; 300 мг»."""
    for drug in list_drugs(fields):
        amount = str(drug.get("amount"))
        if drug.get("unit") in SMALL_UNITS and may_be_thousands(amount, amount_columns):
            yield describe_fraction(amount)
        is_medicine_in_mg = drug.get("unit") == "mg" and counted_form(str(drug.get("substance")), "") == "tablet"
        if is_medicine_in_mg and amount in STRENGTHS:
            yield _("{text}: this may be the strength of one tablet").format(text=describe_item(drug))
