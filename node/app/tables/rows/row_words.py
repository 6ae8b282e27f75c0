"""What the words of a cell suggest about its row. They are only one kind of evidence; see `row_kinds.py`."""

import re
from itertools import pairwise
from typing import Final, Literal

from keys.patterns import DIGIT, LETTER, WORD
from ledger.search.language.birth_dates import is_birth_word
from ledger.search.language.gazetteer import region_of
from ledger.search.language.unused_words import multiplier_of
from node.app.forms.amounts import read_unit, split_words
from node.app.forms.regions import find_regions

type SuggestedKind = Literal["signature", "note", "heading"]
_APOSTROPHE: Final = "['‘’ʻʼ`]?"
_TOTALS: Final = (
    "(?:под|пром\\. ?)?итого?|и т о г о|всего|в с е г о|жами|[хҳ]аммаси"
    "|jami|hammasi|(?:sub-? ?)?totals?|sum|summa|сумма"
)
_PARTS_OF_TOTAL: Final = r"в т\. ?ч|в том числе|из них|(?:shu )?jumladan|(?:шу )?жумладан|of which|including"
_TOTAL: Final = re.compile(rf"(?:\W*(?:{_PARTS_OF_TOTAL})|.{{0,60}}\b(?:{_TOTALS}))(?!\w|-\w)", re.IGNORECASE)
_LABEL: Final = re.compile(rf"\W*(?:{_PARTS_OF_TOTAL}|(?:[^\W\d]+ )?(?:{_TOTALS}))(?!\w|-\w)", re.IGNORECASE)
_COUNT: Final = re.compile(rf"\w\W{{1,3}}(?:{_TOTALS})\W{{1,3}}(?:of )?\d[\d.,]{{0,9}} ?[^\W\d]", re.IGNORECASE)
_TOTAL_WORD: Final = re.compile(rf"\b(?:{_TOTALS}|{_PARTS_OF_TOTAL})\b", re.IGNORECASE)
_POSTS: Final = (
    r"(?:(?:и\. ?о\.? ?|врио |зам\w*\.? ?|ст\w*\.? ?)?(?:начальника?|руководител[ья]|командира?|инспектор|следователь"
    r"|оперуполномоченный|дежурный)|исполнитель|исп|составил[аи]?|проверил[аи]?|подпись|утверждаю|согласовано|м\. ?п"
    r"|(?:под)?полковник|майор|капитан|ijrochi|tuzuvchi|imzo(?:si)?|tasdiqlayman|ижрочи|тузувчи|имзо(?:си)?|head of"
    r"|chief|deputy|commander|inspector|signature|signed|approved|(?:prepared|compiled|checked) by)\b"
)
_RULE_OR_CHIEF: Final = rf"___|boshlig{_APOSTROPHE}i|бошли[ғг]и|rahbari|ра[ҳх]бари"
_SIGNATURE: Final = re.compile(rf"\W*(?:{_POSTS})|.{{0,80}}(?:{_RULE_OR_CHIEF})", re.IGNORECASE)
_REMARKS: Final = r"\*|(?:примечани[ея]|источник|izoh|eslatma|manba|изоҳ|эслатма|notes?|source)\b"
_NOTE: Final = re.compile(_REMARKS, re.IGNORECASE)
_SECTION: Final = re.compile(
    rf"(?i:раздел|section|part|\d+-(?:bo{_APOSTROPHE}lim|бўлим))\b|[IVX]{{1,4}}\. ?\w{{3}}|.*:$", re.DOTALL
)
_AREA: Final = re.compile(
    r"\b(?:област|обл\.|район|республик|город|г\.|viloyat|tuman|shah(?:ri|ar)|respublik|вилоят|туман|шаҳ|region|province"
    r"|district|republic|city)",
    re.IGNORECASE,
)
_DITTOS: Final = (
    r"[-–—]* ?(?:[\"“”„«»〃″]{1,2}|''|,,|//|\\\\|\|\|) ?[-–—]*|то ?же(?: самое)?\.?|там же|ditto|do\."
    rf"|same(?: as above)?|as above|(?:xuddi )?(?:shu|o{_APOSTROPHE}sha)|(?:худди )?(?:шу|ўша)"
    r"|yuqoridagi(?:dek)?|юқоридаги(?:дек)?|(?:он|она|они|тот|та|те|у него|у не[её]|тогда) же"
)
_DITTO: Final = re.compile(_DITTOS, re.IGNORECASE)
# These three search a whole row at once: its cells in lower case, each between two unit separators.
TELLING_WORD: Final = re.compile(
    rf"\x1f[^\w\x1f]*+(?:{_TOTALS}|{_PARTS_OF_TOTAL}|{_POSTS})|\x1f(?:{_REMARKS})"
    rf"|[ (,.-](?:{_TOTALS})\b|{_RULE_OR_CHIEF}"
)
ANY_DITTO: Final = re.compile(rf"\x1f[ \u00a0]*+(?:{_DITTOS})[ \u00a0]*\x1f")
HAS_WORD: Final = re.compile(r"[^\W\d]{3}")
_TOTAL_OR_NAME: Final = re.compile(r"\b(?:jami|жами|total|sum|summa)\b", re.IGNORECASE)
_UNIT: Final = re.compile(  # the name of each group is the unit's code
    r"(?<!\d )\b(?:(?P<kg>(?:кг|(?-i:kg)|(?<=IN )KG)(?:да|da)?|килограмм\w*|kilogram\w*)|(?P<mg>мг|mg|миллиграмм\w*)"
    r"|(?P<g>грамм\w*|gram[ms]\w*|gram"
    r"|(?:(?<=[(,])|(?<=[(,в] )|(?<=in ))(?:гр?|gr?)(?=\.? ?(?:[),;:|]|$|нетто|брутто))))\b",  # but «в г. Термезе»
    re.IGNORECASE,
)
_PARTICLES: Final = re.compile(
    rf"o{_APOSTROPHE}g{_APOSTROPHE}li|ug?li|qizi|[уў][гғ]ли|[кқ][иы]з[иы]|оглы|bin|ibn|al\b.*|van|von|de"
)
_SURNAME: Final = re.compile(r"\w\w(?:[ое]ва?|ёва?|вич|вна|зода|енко|[oe]va?|vich|vna|zoda)\b", re.IGNORECASE)
_INITIAL: Final = re.compile(r"\b[^\W\d]h?\.")
_TEXT_CHARS_MAX: Final = 200
_LABEL_WORDS_MAX: Final = 4
_NAME_WORDS_MAX: Final = 6


def is_ditto(text: str) -> bool:
    """Return whether a cell stands for the one above it."""
    return _DITTO.fullmatch(text) is not None


def names_a_total(text: str) -> bool:
    """Return whether a text has a word for a total, or begins with one for a part of a total."""
    return _TOTAL.match(text) is not None


def is_label(text: str) -> bool:
    """Return whether a text with a word for a total reads like «Итого за сутки» or "Grand total"."""
    return _LABEL.match(text) is not None and not counts_parts(text) and not may_be_a_name(text)


def counts_parts(text: str) -> bool:
    """Return whether a text names something and then counts its parts, as «героин (всего 3 свертка)» does."""
    return _COUNT.search(text[:_TEXT_CHARS_MAX]) is not None


def before_total(text: str) -> str:
    """Return a text up to its first word for a total."""
    return _TOTAL_WORD.split(text[:_TEXT_CHARS_MAX], 1)[0].strip(" (,")


def may_be_a_name(label: str) -> bool:
    """Return whether a text with a word for a total may be a sentence, or a name such as "Jami Karimov"."""
    is_several_words = " " in label and not has_digit(label) and ":" not in label
    if len(label.split()) > _NAME_WORDS_MAX:
        return True
    return is_several_words and is_like_a_name(label) and _TOTAL_OR_NAME.search(label) is not None


def is_short_label(text: str) -> bool:
    return len(text.split()) <= _LABEL_WORDS_MAX and not has_digit(text)


def unit_stated(heading: str) -> str:
    """Return the unit of mass in a heading such as «Героин (в кг)», or "". «Свыше 1 кг» names none."""
    match = _UNIT.search(heading[-_TEXT_CHARS_MAX:])
    return str(match.lastgroup) if match else ""


def factor_stated(heading: str) -> int:
    """Return the factor of the unit in a heading such as «Изъято (тыс. шт.)», or 1."""
    last_words = tuple(word.strip("():,;") for word in split_words(heading[-_TEXT_CHARS_MAX:]))
    for start, word in enumerate(last_words):
        is_of_number = start > 0 and last_words[start - 1][-1:].isdigit()  # «12 тыс. таблеток» is an amount itself
        if multiplier_of(word) > 1 and not is_of_number and not any(read_unit(last_words[start : start + 2]).unused):
            return multiplier_of(word)
    return 1


def has_digit(text: str) -> bool:
    return DIGIT.search(text) is not None


def has_letter(text: str) -> bool:
    return LETTER.search(text) is not None


def suggested_kind(text: str) -> SuggestedKind | None:
    """Return the kind of row that has such a text, if its words tell."""
    text = text[:_TEXT_CHARS_MAX]
    if _SIGNATURE.match(text):
        return "signature"
    if _NOTE.match(text):
        return "note"
    is_area = region_of(text) or (_AREA.search(text) and (find_regions(text) or not is_like_a_name(text)))
    return "heading" if (is_area and not has_surname(text)) or _SECTION.match(text) else None


def is_like_a_name(text: str) -> bool:
    """Return whether each word of a text could be part of a person's name.

    >>> [is_like_a_name(text) for text in ("Karimov Olim Anvar o‘g‘li", "Особо опасные")]
    [True, False]
    """
    words = text[:_TEXT_CHARS_MAX].split()
    if len(words) > _NAME_WORDS_MAX or ":" in text:
        return False
    return all(not word[0].islower() or _PARTICLES.fullmatch(word) or _is_after_birth(word, text) for word in words)


def _is_after_birth(word: str, text: str) -> bool:
    return has_surname(text) and has_digit(text) and is_birth_word(word)


def has_surname(text: str) -> bool:
    """Return whether a text has a word that ends like a surname or a patronymic of the region."""
    return _SURNAME.search(text[:_TEXT_CHARS_MAX]) is not None


def names_somebody(text: str) -> bool:
    """Return whether a text has two words in a row that may be a person's name, and no region's."""
    words = WORD.findall(text[:_TEXT_CHARS_MAX])
    return any(
        _is_name_word(first) and _is_name_word(second) and not _AREA.match(second) for first, second in pairwise(words)
    )


def _is_name_word(word: str) -> bool:
    return word[0].isupper() and word.isalpha() and len(word) > 2


def has_initials(text: str) -> bool:
    return _INITIAL.search(text[:_TEXT_CHARS_MAX]) is not None
