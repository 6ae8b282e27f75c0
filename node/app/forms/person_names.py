"""Refuses an answer that cannot be a person's name, such as one that was meant for the next question of a form."""

import re
from typing import Final

from keys.errors import UsageError
from ledger.search.language.selectors import plates
from node.app.forms.parse_values import is_one_item
from node.app.forms.split_answers import split_items

_NAME_WORD: Final = re.compile(r"[^\W\d_]['‘’ʻʼ`]?[^\W\d_]")
_LONGER_THAN_PLATE_LETTERS: Final = re.compile(r"[^\W\d_]{4}")
_BIRTH_YEAR: Final = re.compile(r"(?<![\d.,])(?:19|20)\d\d(?!\d)")


def check_person_name(text: str) -> None:
    """Raise UsageError if the text is a seized drug or a plate, or has no word.

    Anything else passes, because nicknames and descriptions such as "the driver" are valid answers.
    """
    if is_seized_drug(text):
        raise UsageError("{text} is a drug, not a person; type a name, or leave the line empty", text=repr(text))
    is_plate = bool(plates(text)) and not _BIRTH_YEAR.search(text) and not _LONGER_THAN_PLATE_LETTERS.search(text)
    if is_plate or not _NAME_WORD.search(text):
        raise UsageError("{text} is not a name; an example is Karimov Olim 1985", text=repr(text))


def is_seized_drug(text: str) -> bool:
    """Return whether a text lists drugs with their amounts. In «Гашишев 1985 г.», the number is a year and no mass."""
    return not _BIRTH_YEAR.search(text) and is_one_item(split_items(text)[0])
