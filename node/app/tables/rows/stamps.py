"""Finds a restriction that is stamped on a table, such as "TLP:RED" or «Секретно» above its header."""

import re
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final

from ledger.records.handling import strictest

_TEXT_CHARS_MAX: Final = 2000  # of a cell that is searched
_TLP: Final = re.compile(r"(?i)\btlp\W{0,3}(red|amber(?:\W{1,3}strict)?)\b")
# These mean a restriction wherever they stand, unless they are denied.
_PHRASE: Final = re.compile(
    r"(?i)(?<!не )\b(?:для служебного пользования|секретно|конфиденциально|особой важности|for official use|top secret"
    r"|xizmat(?:da| doirasida) foydalanish|хизмат(?:да| доирасида) фойдаланиш|xdfu|хдфу"
    r"|mutlaqo maxfiy|мутлақо махфий)\b"
)
# These are ordinary words too, as in "secret compartment", so they must be a phrase of their own.
_WORD: Final = re.compile(
    r"(?i)(?:гриф\W*)?(?:дсп|(?:o\W?ta |ўта )?(?:maxfiy|махфий)|(?:strictly )?confidential|restricted|secret)"
    r"(?:\W+(?:экз|nusxa|нусха|copy|\d).*)?"
)
_PHRASE_END: Final = re.compile(r"[\n\r\t()\[\]«»\"*,;:!./|—–]| - ")
_SPACED_LETTERS: Final = re.compile(r"(?<=\b\w) (?=\w\b)")


@dataclass(frozen=True, slots=True)
class Stamp:
    """A restriction on a whole table. `mark` is its TLP level, or "" if it is of a kind that hamkor has no mark for."""

    line: int
    text: str
    mark: str = ""


def find_stamps(line: int, cells: Iterable[str]) -> list[Stamp]:
    """Return the stamps in a row that holds no record."""
    stamps = []
    for cell in filter(None, cells):
        text = _SPACED_LETTERS.sub("", cell[:_TEXT_CHARS_MAX])
        stamps += [Stamp(line, tlp[0], re.sub(r"\W+", "+", tlp[1].upper())) for tlp in _TLP.finditer(text)]
        phrases = (" ".join(phrase.split()) for phrase in _PHRASE_END.split(text))
        if stamp_match := _PHRASE.search(" ".join(text.split())) or next(
            filter(None, map(_WORD.fullmatch, phrases)), None
        ):
            stamps.append(Stamp(line, stamp_match[0]))
    return stamps


def stamped_mark(stamps: Iterable[Stamp]) -> str:
    """Return the mark that every record of the table gets."""
    return strictest(*(stamp.mark for stamp in stamps))
