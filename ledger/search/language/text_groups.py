"""Says which typed texts of a seizure count as one in figures. Nothing that is signed depends on it."""

from typing import Final

from ledger.search.language.folding import fold, words_of
from ledger.search.language.gazetteer import concept_token, named
from ledger.search.language.word_lists import has_listed

# The meanings of the word files' groups. A text that names several gets the first, which is the closest to the drug.
MEANINGS: Final = {
    "concealment": (
        "in_body", "clothing", "parcel", "luggage", "fuel_tank", "wheel", "engine", "bodywork", "boot", "cabin",
        "goods", "warehouse", "home", "outdoors",
    ),
    "transport": ("post", "air", "train", "bus", "boat", "truck", "motorcycle", "car", "animal", "on_foot"),
}  # fmt: skip


def find_meaning(field: str, text: str) -> str:
    """Return the kind of hiding place or of transport that a text of that field names, or "".

    >>> find_meaning("concealment", "в топливном баке"), find_meaning("concealment", "yonilg‘i baki")
    ('fuel_tank', 'fuel_tank')
    """
    folded = " ".join(words_of(fold(text)))
    return next((meaning for meaning in MEANINGS.get(field, ()) if has_listed(folded, f"{field}.{meaning}")), "")


def to_spelling_key(text: str) -> str:
    """Return what the spellings of one text in either script share. A place counts as one in all its names.

    >>> to_spelling_key("Душанбе — Термез") == to_spelling_key("dushanbe-Termiz")
    True
    """
    words = words_of(fold(text))
    for start, end, concepts in reversed([*named(words)]):
        words[start:end] = [concept_token(concepts[0])]
    return " ".join(words) or text.strip()
