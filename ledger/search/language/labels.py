"""Recognises the labels that people put before a value, as in "IMEI 3520…", "tel:+998…" and "ФИО: Каримов"."""

import re
from collections.abc import Sequence
from itertools import groupby
from typing import Final, Literal, NamedTuple

from keys.patterns import LazyPattern

type LabelKind = Literal["phone", "plate", "number", "person", ""]

_LABELS: Final[dict[str, str]] = {  # the name of each is a `LabelKind`, or "any" if it does not say what follows
    "phone": r"тел(?:ефон[аи]?)?|моб(?:ильный)?|сот(?:овый)?|tel(?:efoni?|ephone)?|phone|mob(?:ile?)?|cell|msisdn"
    r"|whatsapp|ватсап|telegram|телеграм",
    "plate": r"гос\.? ?(?:номер|знак|№)|г/н|грнз|грз|а/м|авто|davlat raqami|давлат рақами|d/r|avto|plate",
    "number": r"(?:imei|имей|имеи)(?: ?[12](?=[\s:]))?|imsi|iccid|vin|вин|па[сc]порти?|pasporti?|passport|инн|стир|inn"
    r"|stir|пинфл|жшшир|pinfl|jshshir|иин|iin|серия|серии|seriya(?:si)?|series|s/n|id(?=[\s:])",
    "person": r"ф\.?и\.?[ош]\.?|f\.?i\.?(?:o|sh)\.?(?=[\s:])|(?:full )?name(?=:)",
    "any": r"номер|рақами?|raqami?|number|no(?=\.)|nr|№",
}
_ANY_LABEL: Final = "|".join(f"(?P<{kind}>{pattern})" for kind, pattern in _LABELS.items())
_LEADING: Final = LazyPattern(rf"\s*(?:{_ANY_LABEL})(?:[\s:.#№=-]+|(?=[\d+(]))(?=\S)", re.IGNORECASE)
_INNER: Final = LazyPattern(rf"(?<=\s)(?:{_LABELS['any']})[\s:.]+(?=\d)", re.IGNORECASE)  # серия AA номер 1234567
_BEFORE_NEXT: Final = LazyPattern(
    rf"(?<=\d) (?=(?:{_LABELS['phone']}|{_LABELS['number']})\b)(?<=[\d -]{{8}})", re.IGNORECASE
)
_LABELS_MAX: Final = 3  # паспорт серии №
_VALUE_WORDS_MAX: Final = 6  # +998 90 123 45 67
_VALUE_START: Final = LazyPattern(r"(?:[^\W\d]{1,3} )?\S*\d")
_VALUE_DIGITS_MIN: Final = 5  # "телефон 2" and "паспорт 2026" are searched for as they are


class Labelled(NamedTuple):
    """A value without its label, and what the label says it is. `kind` is "" if there was none, or a neutral one."""

    kind: LabelKind
    value: str


def split_label(text: str) -> Labelled:
    """Separate a value from the labels before it.

    >>> split_label("тел.: +998 90 123 45 67")
    Labelled(kind='phone', value='+998 90 123 45 67')
    """
    kind: LabelKind = ""
    for _ in range(_LABELS_MAX):
        label = _LEADING.match(text)
        if label is None:
            break
        kind, text = kind or _kind_of(label), text[label.end() :]
    return Labelled(kind, _INNER.sub("", text))


def cut_before_labels(text: str) -> str:
    """Return a text with a comma between a long number and the label of the next one.

    >>> cut_before_labels("STIR 301 234 567 TEL 901234567")
    'STIR 301 234 567, TEL 901234567'
    """
    return _BEFORE_NEXT.sub(", ", text)


def drop_labels(words: Sequence[tuple[str, bool]]) -> list[tuple[str, bool]]:
    """Return a query's (word, is it a phrase) without the labels that stand before a number or a name."""
    unlabelled: list[tuple[str, bool]] = []
    for is_phrase, group in groupby(words, key=lambda word: word[1]):
        texts = [text for text, _ in group]
        unlabelled += [(text, is_phrase) for text in (texts if is_phrase else _drop_from_words(texts))]
    return unlabelled


def _drop_from_words(words: Sequence[str]) -> list[str]:
    unlabelled, rest = list[str](), list(words)
    while rest:
        text = " ".join(rest[: _LABELS_MAX + _VALUE_WORDS_MAX])
        kind, value = split_label(text)
        is_number = _VALUE_START.match(value) and sum(map(str.isdigit, value)) >= _VALUE_DIGITS_MIN
        if value != text and _LEADING.match(text) and (kind == "person" or is_number):
            rest[: _LABELS_MAX + _VALUE_WORDS_MAX] = value.split()
        unlabelled.append(rest.pop(0))
    return unlabelled


def _kind_of(label: re.Match[str]) -> LabelKind:
    kinds: tuple[LabelKind, ...] = ("phone", "plate", "number", "person")
    return next((kind for kind in kinds if label[kind]), "")
