"""Words what a signer claims has become of some grams of an exhibit, in the words that she has chosen."""

from collections.abc import Mapping
from decimal import Decimal
from typing import Any, Final

from ledger.records.field_values import decimal
from node.text.i18n import _, noted

_ANALYSED: Final = noted("declared as used in analysis: {mass}")
_KEPT: Final = noted("declared as kept as a sample: {mass}")
_CLAIMS: Final = {"analysed_g": _ANALYSED, "kept_g": _KEPT, "dried_g": noted("declared as lost by drying: {mass}")}
_USES: Final = {  # what `used_g` means in an account
    "sampled": noted("declared as taken as a sample: {mass}"),
    "came_back": noted("declared as used outside the network: {mass}"),
}


def list_claims(step: Mapping[str, Any]) -> list[tuple[str, Decimal, Decimal]]:
    """Return for each claim in a step its sentence with "{mass}", its grams, and their percentage of the whole."""
    use = _USES.get(str(step["what"]), noted("declared as used up: {mass}")) if step.get("what") else _ANALYSED
    stated = [(text, decimal(step.get(name))) for name, text in {"used_g": use, **_CLAIMS}.items()]
    claims = [(text, grams) for text, grams in stated if grams is not None]
    whole_g = sum((grams for _text, grams in claims), decimal(step.get("net_mass_g")) or Decimal(0))
    return [(_(text), grams, 100 * grams / whole_g if whole_g > 0 else Decimal(0)) for text, grams in claims]
