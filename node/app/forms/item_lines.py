"""Reads a seized drug with its rarer parts, which follow it on the line: "tramadol 500 tablets = 120 g (scale) 80%"."""

import re
from collections.abc import Sequence
from typing import Final

from keys.errors import UsageError
from ledger.records.qualifiers import add_qualifiers
from ledger.search.language.folding import fold
from ledger.search.language.unused_words import WordReading, accept_reading, denies
from ledger.search.language.word_lists import WordPattern
from node.app.core.interaction import choose
from node.app.forms.amount_doubts import check_stated_mass, says_each
from node.app.forms.amount_phrases import split_amount_qualifiers
from node.app.forms.amounts import parse_amount
from node.app.forms.parse_values import parse_item_with_checks
from node.app.forms.substances import read_drug
from node.text.labels import amount_text, describe_item, stated_mass_text
from protocol.codec import Value

_PURITY: Final = re.compile(r",? (100|[0-9]{1,2}(?:[.,][0-9]{1,6})?) ?%$")
_BEFORE_MOISTURE: Final = WordPattern(r"\b@moisture$")  # «влажная 12%» has no purity
_STATED_MASS: Final = re.compile(r"=([^=()]{1,40})(?:\(([^=]{1,500})\))?$")


def parse_item_line(text: str, earlier: Sequence[Value] = ()) -> Value:
    """Parse a seized drug. A percentage at the end is its purity. "=" gives its mass, and brackets how that is known.

    `earlier` holds the drugs that this line corrects. Raises UsageError.
    """
    rare_parts: dict[str, Value] = {}
    if (purity := _PURITY.search(text)) and not _BEFORE_MOISTURE.search(fold(text[: purity.start()])):
        text, rare_parts["purity_pct"] = text[: purity.start()], purity[1].replace(",", ".")
    if mass := _STATED_MASS.search(text):
        if not any(map(str.isalpha, mass[1])):
            raise UsageError("{text}: give the amount in one of these units: {units}", text=mass[0], units="kg, g, mg")
        text, rare_parts["mass_g"] = text[: mass.start()], parse_grams(mass[1])
        rare_parts |= {"mass_from": mass[2]} if mass[2] else {}
    qualifiers = _read_source_of_mass(str(rare_parts.get("mass_from", "")), earlier)
    drug = add_qualifiers(parse_item_with_checks(text.strip(), choose, earlier), qualifiers) | rare_parts
    if mass and not any(isinstance(old, dict) and stated_mass_text(old) == stated_mass_text(drug) for old in earlier):
        check_stated_mass(text + mass[0], drug, choose)
    return drug


def _read_source_of_mass(source: str, earlier: Sequence[Value]) -> Sequence[str]:
    """Return the qualifiers in the brackets after a mass. Raises UsageError if they may change the item."""
    if not source or any(isinstance(drug, dict) and drug.get("mass_from") == source for drug in earlier):
        return ()
    is_for_each = says_each(source) and not any(map(str.isdigit, source))  # "0.24 g each" says how the total was found
    rest, qualifiers, _declared = split_amount_qualifiers(source)
    if is_for_each or any(map(denies, rest.split())) or read_drug(rest).value.code:
        accept_reading(WordReading(source, (source,)), "item", source)
    return qualifiers


def item_line(drug: Value) -> str:
    """Return the line from which `parse_item_line` reads this drug."""
    if not isinstance(drug, dict):
        return describe_item(drug)
    purity = f" {amount_text(str(drug['purity_pct']))}%" if "purity_pct" in drug else ""
    return describe_item(drug) + stated_mass_text(drug) + purity


def parse_grams(text: str) -> str:
    """Parse a typed mass into grams. "2.410" is asked about, like "2,410". Raises UsageError."""
    amount = parse_amount(text.strip(), "g", choose)
    if amount is None:
        raise UsageError("{text} is not a valid mass; write 2410.5 or 2 kg 410 g", text=repr(text))
    return amount[0]
