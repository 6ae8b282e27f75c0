"""The mass of a seized item: one that a person has stated, or one that follows from its amount."""

from collections.abc import Iterable, Mapping
from decimal import Decimal
from typing import Final

from ledger.records.field_values import decimal
from protocol.codec import Value

FIGURE_FIELDS: Final = ("items", "seized_at", "region")  # what a seizure's figures are made of, and grouped by
GRAMS: Final = {"kg": Decimal(1000), "g": Decimal(1), "mg": Decimal("0.001")}


def has_calculated_mass(drug: Mapping[str, Value]) -> bool:
    """Return whether a drug's mass was only calculated from its amount, and not stated by a person."""
    return str(drug.get("mass_from", "")).startswith("amount in ")


def without_calculated_mass(drug: Mapping[str, Value]) -> dict[str, Value]:
    """Return only what a person has stated of a drug."""
    derived = ("mass_g", "mass_from") if has_calculated_mass(drug) else ()
    return {name: part for name, part in drug.items() if name not in derived}


def has_stale_mass(drug: Mapping[str, Value]) -> bool:
    """Return whether a drug's mass was calculated from an amount in another unit than it has now."""
    return has_calculated_mass(drug) and drug["mass_from"] != f"amount in {drug.get('unit')}"


def mass_of(drug: Mapping[str, Value]) -> Value:
    """Return a drug's "mass_g", or None if it has none or that is stale."""
    return None if has_stale_mass(drug) else drug.get("mass_g")


def sum_by_drug(items: Iterable[Value]) -> dict[str, dict[str, Decimal]]:
    """Return what these items add to the figures: by drug and unit, with every mass in grams."""
    sums: dict[str, dict[str, Decimal]] = {}
    for drug in (without_calculated_mass(drug) for drug in items if isinstance(drug, dict)):
        unit, amount, grams = str(drug.get("unit")), _bounded(drug.get("amount")), _bounded(drug.get("mass_g"))
        if grams is None and amount is not None and unit in GRAMS:
            grams = amount * GRAMS[unit]
        by_unit = sums.setdefault(str(drug.get("substance")), {})
        unit, amount = (unit, amount) if grams is None else ("g", grams)
        by_unit[unit] = by_unit.get(unit, Decimal()) + (amount or 0)
    return sums


def _bounded(value: Value) -> Decimal | None:
    """Return an amount, or None if it is none that figures count."""
    number = decimal(value)
    return number if number is not None and 0 <= number < 10**12 else None
