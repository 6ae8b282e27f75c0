"""Reads the names of units as a person types them: "IMT 4", «всем», or a list such as "imt 5 va imt 6"."""

import re
from collections.abc import Mapping
from typing import Final

from keys.patterns import LazyPattern
from ledger.search.language.folding import fold, words_of

AND: Final = frozenset({"and", "и", "va", "ва", "hamda", "ҳамда", "&", "+"})
_EVERY_UNIT: Final = LazyPattern(  # folded
    r"(?:to )?(?:all|every(?:one|body)?)(?: units?| teams?)?|vsem?(?: podrazdeleni[a-z]+| grupp[a-z]+)?"
    r"|(?:[hx]amma|barcha)(?:si)?(?:ga)?(?: (?:bolinma|guru[hx])[a-z]*)?"
)


def split_phrases(text: str) -> list[str]:
    """Split a typed list at commas, semicolons and words for "and"."""
    words = ["," if word.casefold() in AND else word for word in re.findall(r"[,;]|[^\s,;]+", text)]
    return [part.strip() for part in re.split("[,;]", " ".join(words)) if part.strip()]


def means_every_unit(phrase: str) -> bool:
    """Return whether a phrase says "all units", «всем» or "hammaga"."""
    return bool(_EVERY_UNIT.fullmatch(" ".join(words_of(fold(phrase)))))


def unit_code(text: str, units: Mapping[str, str]) -> str:
    """Return the code for a unit as a person writes it: "IMT 4" and «ИМТ №4» are imt-4.

    `units` has the titles of the known units by code. One of them is meant if it differs only in spelling or order.
    """

    def parts_of(name: str) -> list[str]:
        return re.findall(r"[^\W\d_]+|\d+", fold(name.replace("№", " ")))

    typed, parts = text.strip().lower(), parts_of(text)
    matching_units = [
        unit for unit, title in units.items() if sorted(parts) in map(sorted, map(parts_of, (unit, title or unit)))
    ]
    if len(matching_units) == 1:
        return matching_units[0]
    return typed if re.fullmatch("[a-z0-9-]*", typed) else "-".join(parts) or typed
