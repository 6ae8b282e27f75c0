"""Builds index tokens and query terms for parts of plates, phones, document numbers and names.

FTS5 finds a token by its beginning only. So the index also stores the endings of a number that people tend to remember.
KIND is `p`, `t` or `n`, as in `ledger/search/index_terms.py`. In these tokens the letter O is a zero.

| token                   | for                                       | example               |
|-------------------------|-------------------------------------------|-----------------------|
| `zqm` KIND TAIL         | a number from one of its groups on        | b443ka, 443ka         |
| `zqe` KIND REVERSED     | the last digits of a phone or a paper     | 765432109899          |
| `zqf` SOUND `0` INITIAL | a surname that has initials beside it     | Каримова Д.           |
"""

import re
from typing import Final

from keys.patterns import LazyPattern
from ledger.records.lookalikes import compact_number
from ledger.search.language.folding import Remembered, coarse, fold
from ledger.search.language.selectors import phone_written, plates
from ledger.search.language.sounds import passport_sound, sounds

_TAIL_START: Final = LazyPattern(r"(?:(?<=\d)(?=\D)|(?<=\D)(?=\d))(?=.{3})")
_TO_SHAPE: Final = bytes.maketrans(b"023456789bcdefghijklmnopqrstuvwxyz", b"1" * 9 + b"a" * 25)
_CAPITAL: Final = "[A-ZА-ЯЁЎҚҒҲ]"
_SURNAME: Final = rf"{_CAPITAL}(?:[^\W\d_]|['`‘’ʻʼ]){{2,30}}"
_INITIAL: Final = rf"{_CAPITAL}[hHaouж'`‘’ʻʼ]?"
_ANY_INITIAL: Final = LazyPattern(rf"{_CAPITAL}(?<!\w.).?(?:\.|$)")
_INITIALS: Final = (
    LazyPattern(rf"\b(?P<surname>{_SURNAME}),?\s(?P<initial>{_INITIAL})(?:\.|$)"),
    LazyPattern(rf"\b(?P<initial>{_INITIAL})\.\s?(?:{_INITIAL}\.\s?)?(?P<surname>{_SURNAME})"),
)
_GROUP: Final = LazyPattern(r"\d+|\D+")
_PART: Final = LazyPattern(r"(?=.*\d)[a-z\d]{3,20}", re.ASCII)


def _find_tail_starts(shape: bytes) -> list[int]:
    """Return where the groups of a number begin, except the first. Numbers have few shapes, so this is cached."""
    return [match.start() for match in _TAIL_START.finditer(shape.decode())]


_TAIL_STARTS: Final = Remembered(_find_tail_starts, 1 << 10)


def fragment_tokens(token: str) -> list[str]:
    """Return the index tokens for the parts of a `zqp`, `zqt` or `zqn` token, or [] for any other token."""
    kind, key = token[2], token[3:]
    if kind == "t":
        national = key[1:] if key[0] == "7" else key[-9:]
        return ["zqmt" + national, "zqmt" + key[-7:], "zqet" + key[::-1]]
    if kind not in "pn":
        return []
    tails = [key[start:] for start in _TAIL_STARTS[key.encode().translate(_TO_SHAPE)]]
    if "o" in key:
        tails = [tail.replace("o", "0") for tail in (key, *tails)]
    tokens = [f"zqm{kind}{tail}" for tail in tails]
    return tokens if kind == "p" else [*tokens, "zqen" + key[::-1].replace("o", "0")]


def list_inner_parts(number: str) -> list[str]:
    """Return the runs of a number's groups that have letters and digits, or seven digits, apart from the whole.

    >>> list_inner_parts("01A555BC")
    ['01A', '01A555', 'A555', 'A555BC', '555BC']
    """
    groups = _GROUP.findall(number)
    spans = ((start, end) for start in range(len(groups)) for end in range(start + 2, len(groups) + 1))
    runs = ["".join(groups[start:end]) for start, end in spans]
    return [part for part in (*runs, *re.findall(r"\d{7,}", number)) if part != number]


def fragment_terms(text: str, kinds: str = "ptn") -> list[str]:
    """Return FTS5 terms that match the numbers of which the text may be a part.

    `kinds` selects plates ("p"), phones ("t") and other numbers ("n").
    """
    tokens, is_beginning = list_fragment_keys(text, kinds)
    return [f'"{token}" *' if is_beginning else f'"{token}"' for token in tokens]


def list_fragment_keys(text: str, kinds: str) -> tuple[list[str], bool]:
    """Return the tokens that `fragment_terms` asks for, and whether a token matches if it only begins so."""
    key = compact_number(text).lower()
    if not _PART.fullmatch(key) or re.search(r"[.,:/]", text):  # an amount, a time or a date
        return [], False
    is_beginning = plates(text) != [key.upper()]  # A123BC77 is not a part of A123BC777
    kinds = kinds.replace("t", "") if "t" in kinds and phone_written(text) else kinds
    key = key.replace("o", "0")
    tokens = [token for kind in kinds for token in (f"zq{kind}{key}", f"zqm{kind}{key}", f"zqe{kind}{key[::-1]}")]
    return tokens, is_beginning


def initial_tokens(text: str) -> list[str]:
    """Return the index tokens for the surnames in a text that stand next to an initial."""
    return [token for surname, initial in find_initials(text) for token in name_tokens(surname, initial)]


def find_initials(text: str) -> list[tuple[str, str]]:
    """Return each word of a text that may be a surname with an initial beside it, and that initial."""
    if not _ANY_INITIAL.search(text):
        return []
    return [(match["surname"], match["initial"]) for pattern in _INITIALS for match in pattern.finditer(text)]


def name_tokens(surname: str, first_name: str) -> list[str]:
    """Return the tokens for a surname with the initial of a first name. Джасур has two initials: D and J."""
    initials = dict.fromkeys(coarse(start)[:1] for start in (first_name, first_name[:1]))
    keys = dict.fromkeys([*sounds(fold(surname)), passport_sound(fold(surname))])
    return [f"zqf{key}0{initial}" for key in keys for initial in initials]
