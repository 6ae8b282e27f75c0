"""Finds a drug that is counted in what it does not come in, such as heroin in tablets or hashish in plants."""

from collections.abc import Mapping
from typing import Final

from keys.errors import UsageError
from keys.patterns import LazyPattern
from keys.translatable import translatable
from ledger.search.language.folding import fold
from ledger.search.language.gazetteer import substance_name
from node.app.forms.drug_forms import is_unlikely_form
from node.text.i18n import language
from protocol.codec import Value

_CAPSULE: Final = LazyPattern(r"[ck]apsul")  # folded
# People call a growing plant by its product too: «анаша 20 кустов», «кукнар 20 туп».
_PLANT_OF: Final = {"hashish": "cannabis", "opium": "poppy", "poppy_straw": "poppy"}


def has_wrong_count(drug: Mapping[str, Value]) -> bool:
    """Return whether an item's unit does not suit its drug."""
    substance, unit = str(drug.get("substance")), drug.get("unit")
    return (unit == "plant" and substance in _PLANT_OF) or (unit == "tablet" and is_unlikely_form(substance, "tablet"))


def describe_wrong_count(text: str, drug: Mapping[str, Value]) -> str:
    """Return the untranslated message for such an item."""
    if drug["unit"] == "tablet":
        return translatable(
            "{text}: this drug does not come in tablets; its pieces or capsules are packages", text=text
        )
    substance = str(drug["substance"])
    return translatable(
        "{text}: {product} is not counted in plants; for growing plants, write: {plant}",
        text=text,
        product=substance_name(substance, language()),
        plant=substance_name(_PLANT_OF[substance], language()),
    )


def refuse_wrong_count(text: str, drug: Mapping[str, Value]) -> None:
    """Raise UsageError if the words of an item were read as such a count. Whoever writes "tablets" may mean them."""
    names_stalks = "poya" in fold(text)  # "ko‘knor poyasi 4 tup" means what it says
    if drug.get("unit") == "plant" and not names_stalks and has_wrong_count(drug):
        raise UsageError(describe_wrong_count(text, drug))
    is_in_tablets = "tablet" in (drug.get("unit"), drug.get("form"))
    if is_in_tablets and is_unlikely_form(str(drug.get("substance")), "tablet") and _CAPSULE.search(fold(text)):
        raise UsageError(_describe_capsules(text))


def _describe_capsules(text: str) -> str:
    """A medicine's capsules count as tablets, but those in which a courier carries heroin are packages."""
    return translatable(
        "{text}: capsules of this drug are packages, not tablets; write: heroin 50 packages, in total 500 g", text=text
    )
