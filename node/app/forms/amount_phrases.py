"""Takes the phrases out of a text that qualify a drug or an amount, or that only say how it was packed."""

import re
from collections.abc import Sequence
from functools import cache, lru_cache
from typing import Final, NamedTuple

from ledger.search.language import word_kinds as kinds
from ledger.search.language.folding import fold
from ledger.search.language.unused_words import multiplier_of
from node.app.forms.amounts import PIECES, read_unit

_TOKEN: Final = re.compile(r"[^\W\d_](?:[^\W\d_]|['‘’ʻʼ`])*|\d(?:[\d.,]*\d)?|[~≈×(),;:]")
_UZBEK_SUFFIX: Final = re.compile(r"(?<=\d)( ?[^\W\d_]+?)(gacha|гача|dan|дан|ga|га|cha|ча|lik|лик)\b", re.IGNORECASE)
_EMPTY_BRACKETS: Final = re.compile(r"\([\s,;]*\)")
_MASS: Final = r"(?:\d+ kg )?\d[\d.,]* (?:kg|gr?|(?:kilo)?gram[a-z]*)"
_PATTERNS: Final = {  # for folded tokens with a space between them
    "net": kinds.NET,
    "gross": kinds.GROSS,
    "suspected": kinds.SUSPECTED,
    "approximate": f"{kinds.ABOUT}|ga yaqin|cha",
    "material": f"(?:(?:{kinds.COLOUR}|{kinds.MATERIAL}) )+(?={kinds.CONTAINER}(?!\\S))",
    "packages": rf"(?:\d{{1,4}}|{'|'.join(kinds.COUNT_WORDS)})(?: (?:dona|ta|sht|x))? {kinds.CONTAINER}",
    "each": r"po|kajd[a-z]+|each|apiece|per|[hx]ar|dan(?! ortiq| kop)|lik|[x×](?= \d)",
    "number word": "|".join(word for word in kinds.COUNT_WORDS if word not in ("a", "an")),
    "net label": f"netto|net|sof|chist[a-z]+|{kinds.NET}",
    "gross, then its mass": f"(?:{kinds.GROSS})(?: {kinds.MASS_LABEL}| :)* {_MASS}",
    "mass, then gross": f"{_MASS} (?:{kinds.GROSS})",
    "adjective ending": "lik",  # "980 grammlik"
}
_TOTAL_MARKS: Final = frozenset(("(", "vsego", "itogo", "obshim", "jami", "total", "s", "with", "containing"))
_CHARS_MAX: Final = 300


class QualifiedText(NamedTuple):
    """A text without the phrases that qualify its value, and the qualifiers that they stand for."""

    text: str
    qualifiers: tuple[str, ...] = ()


class _Phrase(NamedTuple):
    """Where a phrase is in a text, and the folded tokens before and after it."""

    start: int
    end: int
    before: Sequence[str]
    after: Sequence[str]
    last_word: str


@lru_cache(1 << 12)
def split_name_qualifiers(name: str) -> QualifiedText:
    """Read the qualifiers beside a drug's name, as in «вещество, похожее на героин»."""
    return _split_qualifiers(name, ("suspected", "gross"))


@lru_cache(1 << 12)
def split_amount_qualifiers(text: str) -> QualifiedText:
    """Read the qualifiers in a text that has an amount. A number of packages goes too, if the amount is their total.

    >>> split_amount_qualifiers("3 пакета с опием, около 2 кг брутто")
    QualifiedText(text='с опием, 2 кг', qualifiers=('approximate', 'gross'))
    """
    if len(text) > _CHARS_MAX:
        return QualifiedText(text)
    text = _without_gross_beside_net(_UZBEK_SUFFIX.sub(_detach_suffix, _with_digits(text)))
    text, qualifiers = _split_qualifiers(text, ("suspected", "approximate", "gross"))
    text = _cut(text, _find("material", text))
    packages = _find("packages", text)
    if not packages:
        return QualifiedText(_cut(text, _find("adjective ending", text)), qualifiers)
    if len(packages) == 1 and not _find("each", text) and _has_total(packages[0]):
        text = _cut(text, packages)
    return QualifiedText(text, qualifiers)


def is_per_package(text: str) -> bool:
    """Return whether a text may give the amount in each package, as «по 5 г» does."""
    return bool(_find("each", text))


def _with_digits(text: str) -> str:
    """Write the number in «два килограмма» in digits, unless the text has another."""
    numbers = [] if any(map(str.isdigit, text)) else _find("number word", text)
    if len(numbers) != 1 or not read_unit(tuple(numbers[0].after)).value.code:
        return text
    return f"{text[: numbers[0].start]}{kinds.COUNT_WORDS[numbers[0].last_word]}{text[numbers[0].end :]}"


def _without_gross_beside_net(text: str) -> str:
    """Return a text that gives both masses, as «нетто 5 г, брутто 7 г» does, with only the net one."""
    net_labels, gross_labels = _find("net label", text), _find("gross", text)
    if not net_labels or len(gross_labels) != 1:
        return text
    first_label = min(net_labels[0], gross_labels[0])
    rest = _cut(text, _find("mass, then gross" if _follows_amount(first_label) else "gross, then its mass", text))
    return rest if any(map(str.isdigit, rest)) and _find("net label", rest) else text


def _detach_suffix(match: re.Match[str]) -> str:
    """Make a word of the ending in "5 grammgacha" or "2 kgga yaqin", which changes what the amount means."""
    stem = match[1].strip()
    is_own_word = fold(stem + match[2]) in ("paketcha", "quticha", "xaltacha")
    is_unit = bool(read_unit((stem,)).value.code) or multiplier_of(stem) > 1
    return f"{match[1]} {match[2]}" if is_unit and not is_own_word else match[0]


def _split_qualifiers(text: str, wanted: Sequence[str]) -> QualifiedText:
    if len(text) > _CHARS_MAX:
        return QualifiedText(text)
    text, qualifiers = _cut(text, _find("net", text)), []
    for qualifier in wanted:
        if phrases := _find(qualifier, text):
            text = _cut(text, phrases)
            qualifiers.append(qualifier)
    return QualifiedText(text, tuple(qualifiers))


def _has_total(packages: _Phrase) -> bool:
    """Return whether a text has an amount besides a number of packages, and that is the amount in them all.

    With nothing between the two, as in «3 пакета 5 г» and "3 bags of 5 g", it may be the amount in each.
    """
    before, after = packages.before, packages.after
    is_inside = before[-1:] in (["v"], ["in"]) or packages.last_word.endswith(("da", "dagi"))
    following = [word for word in after if word != "of"]
    if _unit_of_amount(following) and not is_inside:
        return False
    if _follows_amount(packages):
        return False
    tokens = [*before, *after]
    units = {_unit_of_amount(tokens[index : index + 3]) for index in range(len(tokens))} - {""}
    if units & {"tablet", PIECES}:  # «2 пачки трамадола 20 таблеток» may be 40
        return is_inside or not _TOTAL_MARKS.isdisjoint(tokens)
    return bool(units)


def _follows_amount(phrase: _Phrase) -> bool:
    """Return whether a number and its unit stand directly before a phrase."""
    *_earlier, number, unit = "_", "_", *phrase.before
    return bool(_unit_of_amount([number, unit]))


def _unit_of_amount(tokens: Sequence[str]) -> str:
    """Return the unit of the amount with which tokens begin; "" if there is none, or if it counts packages."""
    code = read_unit(tuple(tokens[1:3])).value.code if tokens and tokens[0][0].isdigit() else ""
    return "" if code == "package" else code


@cache
def _compile(kind: str) -> re.Pattern[str]:
    return re.compile(rf"(?<!\S)(?:{_PATTERNS[kind]})(?:(?<= )|(?!\S))")


@lru_cache(1 << 4)
def _split_tokens(text: str) -> tuple[list[re.Match[str]], list[str]]:
    tokens = [*_TOKEN.finditer(text)]
    return tokens, [fold(token[0]).replace(" ", "") or "_" for token in tokens]


def _find(kind: str, text: str) -> list[_Phrase]:
    """Return the phrases of one kind in a text."""
    tokens, words = _split_tokens(text)
    joined, phrases = " ".join(words), []
    for match in _compile(kind).finditer(joined):
        first = joined.count(" ", 0, match.start())
        last = first + match[0].strip().count(" ")
        phrases.append(
            _Phrase(tokens[first].start(), tokens[last].end(), words[:first], words[last + 1 :], words[last])
        )
    return phrases


def _cut(text: str, phrases: Sequence[_Phrase]) -> str:
    """Return a text without these phrases, and without the point that ends an abbreviation among them."""
    if not phrases:
        return text
    for phrase in reversed(phrases):
        rest = re.sub(r"^\.(?!\d)", "", text[phrase.end :])
        text = f"{text[: phrase.start]} {rest}"
    return " ".join(_EMPTY_BRACKETS.sub(" ", text).split()).strip(" ,;")
