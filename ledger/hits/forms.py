"""Normalises plates, phones and names to forms, so that agencies compare the same bytes however they were typed.

    01 а 777 вс           1 number 01A777BC           a plate, a paper or a device
    8 (90) 123-45-67      1 phone +998901234567
    Каримов Олим 1985     1 person alim karimau 1985  how surname and given name sound, and the year of birth

The 1 is the version of these rules. Kept targets retain their original forms, so a program that makes other forms must
give them another version and ask for both. `tests/ledger/hits/test_forms.py` fails when they change.
"""

import re
from collections.abc import Mapping
from contextlib import suppress
from itertools import product
from typing import Final
from unicodedata import normalize

from keys.errors import UsageError
from ledger.records.lookalikes import compact_number
from ledger.search.language.folding import fold, words_of
from ledger.search.language.selectors import phone_written, phones, plain_gaps, plates
from ledger.search.language.sounds import sounds
from protocol.codec import Value
from protocol.hit import Selector
from protocol.limits import NAME_BYTES_MAX

_YEAR: Final = re.compile(r"(?<!\d)(?:19|20)\d\d(?!\d)")
_NUMBER: Final = re.compile(r"(?=.*\d)[0-9A-Z]{4,24}")
# Part of a phone number, or a number that a spreadsheet has reformatted.
_MANGLED: Final = re.compile(r"^\(?\+|\d[.,]\d+[Ee]\+?\d+$|^\d+[.,]0+$")
_FIELDS: Final = ("plate", "vehicles", "vin", "msisdn", "phones", "imei", "imsi")
_NAME_LETTERS_MAX: Final = 40


def read_selector(typed: str) -> Selector:
    """Parse what an officer typed into a selector with one form, or up to four for a person. Raises UsageError."""
    text = " ".join(plain_gaps(normalize("NFC", typed)).split())
    is_valid_text = text.isprintable() and len(text.encode()) <= NAME_BYTES_MAX
    forms = _make_forms(normalize("NFKC", text.replace("№", " "))) if is_valid_text else []
    if not forms:
        raise UsageError(
            "{text} is no plate, phone, or number of a paper or device, and no name with a year of birth, "
            "such as 'Karimov Olim 1985'",
            text=repr(text[:40]),
        )
    return Selector(text, tuple(f"1 {form}" for form in forms))


def _make_forms(text: str) -> list[str]:
    """Return the forms of a person, a phone or a number, without their version. Return [] for any other text."""
    words = words_of(fold(text))
    names = [word[:_NAME_LETTERS_MAX] for word in words if word.isalpha() and word.isascii() and len(word) > 1]
    years = _YEAR.findall(text)
    if len(years) == 1 and len(names) > 1 and max(map(len, names)) > 3:  # AB 1985 AH is a plate
        pairs = product(*(sounds(name)[:2] for name in names[:2]))  # the father's name comes third
        return list(dict.fromkeys(f"person {min(pair)} {max(pair)} {years[0]}" for pair in pairs))
    if (phone := phone_written(text)) is not None and not text.endswith((".0", ",0")):
        return [f"phone {phone}"]
    number = compact_number(text)
    has_other_text = any(len(name) > 4 for name in names) or {*plates(text), *phones(text)} - {number}  # "01A777BC DAF"
    return (
        [f"number {number}"] if _NUMBER.fullmatch(number) and not has_other_text and not _MANGLED.search(text) else []
    )


def extract_selectors(type_name: str, fields: Mapping[str, Value]) -> list[Selector]:
    """Return the selectors in those fields of a record that are meant for plates, phones, numbers and persons.

    Free text is ignored, because it may name a source. Witnesses and victims yield no selectors.
    """
    if type_name == "person" and fields.get("role") in ("witness", "victim"):
        return []
    texts = [text for name in _FIELDS for text in _extract_texts(fields.get(name))]
    if type_name == "document":
        texts += _extract_texts(fields.get("number"))
    person_names = [*_extract_texts(fields.get("names")), *_extract_texts(fields.get("aliases"))]
    texts += [
        f"{name} {birth_date[:4]}"
        for birth_date in _extract_texts(fields.get("date_of_birth"))
        for name in person_names
    ]
    selectors: dict[tuple[str, ...], Selector] = {}
    for text in (*texts, *_extract_texts(fields.get("persons"))):
        with suppress(UsageError):  # such as a name without a year; the writer is shown which selectors were used
            selector = read_selector(text)
            selectors.setdefault(selector.forms, selector)
    return list(selectors.values())


def _extract_texts(field_value: Value) -> list[str]:
    """Return the strings in a field's value, which may be a list. A map stands for its "name"."""
    elements = field_value if isinstance(field_value, list) else [field_value]
    candidates = (element.get("name") if isinstance(element, dict) else element for element in elements)
    return [text for text in candidates if isinstance(text, str)]
