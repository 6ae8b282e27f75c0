"""Adds up the seized items of some records by drug, for the preview of an import and for a case."""

from collections.abc import Iterable, Mapping
from decimal import Decimal
from typing import Final, NamedTuple

from ledger.records.field_values import decimal
from ledger.records.qualifiers import listed_qualifiers, with_qualifiers
from ledger.records.seized_items import mass_of
from protocol.codec import Value

_GRAMS_PER_KG: Final = 1000


class DrugTotal(NamedTuple):
    """The total of one drug in one unit. All masses are in grams; each other unit, such as tablets, has its own."""

    substance: str
    unit: str
    amount: Decimal
    item_count: int
    qualifiers: tuple[str, ...] = ()  # what is only suspected, or weighed gross, is added up apart

    def for_reader(self) -> tuple[str, str]:
        """Return the exact amount as text, and its unit. From 1,000 g on, that is the kilogram."""
        if self.unit == "g" and self.amount >= _GRAMS_PER_KG:
            return f"{(self.amount / _GRAMS_PER_KG).normalize():f}", "kg"
        return f"{self.amount.normalize():f}", self.unit


def add_up_drugs(seizures: Iterable[Mapping[str, Value]]) -> list[DrugTotal]:
    """Return the totals of the items in the fields of seizures, in the order in which each drug and unit first occurs.

    What is not a list of maps is skipped, and an amount that is not a number counts as nothing.
    """
    totals: dict[tuple[str, str, tuple[str, ...]], tuple[Decimal, int]] = {}
    for fields in seizures:
        items = with_qualifiers(fields).get("items")
        for drug in items if isinstance(items, list) else ():
            if isinstance(drug, dict):
                grams = decimal(mass_of(drug))
                unit = "g" if grams is not None else str(drug.get("unit"))
                key = str(drug.get("substance")), unit, tuple(listed_qualifiers(drug))
                amount = grams if grams is not None else decimal(drug.get("amount"))
                total, count = totals.get(key, (Decimal(), 0))
                totals[key] = total + (amount or 0), count + 1
    return [DrugTotal(name, unit, *total, qualifiers) for (name, unit, qualifiers), total in totals.items()]
