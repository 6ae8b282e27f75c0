"""One form for what people write in many ways, so that two agencies that never met compare the same bytes.

    01 а 777 вс           1 number 01A777BC           a plate, a paper or a device
    8 (90) 123-45-67      1 phone +998901234567
    Каримов Олим 1985     1 person alim karimau 1985  how surname and given name sound, and the year of birth

The 1 is the version of these rules. Kept targets hold the forms of their day, so a program that makes other forms must
give them another version and ask for both. `tests/unit/test_hit_forms.py` fails when they change.
"""

import re
from collections.abc import Mapping
from contextlib import suppress
from itertools import product
from typing import Final
from unicodedata import normalize

from keys.errors import UsageError
from ledger.records.lookalikes import compact_number
from ledger.search.folding import fold, words_of
from ledger.search.selectors import phone_written, phones, plain_gaps, plates
from ledger.search.sounds import sounds
from protocol.codec import Value
from protocol.hit import Selector
from protocol.limits import NAME_BYTES_MAX

_YEAR: Final = re.compile(r"(?<!\d)(?:19|20)\d\d(?!\d)")
_NUMBER: Final = re.compile(r"(?=.*\d)[0-9A-Z]{4,24}")
_SPOILT: Final = re.compile(r"^\(?\+|\d[.,]\d+[Ee]\+?\d+$|^\d+[.,]0+$")  # half a phone; a number by a spreadsheet
_FIELDS: Final = ("plate", "vehicles", "vin", "msisdn", "phones", "imei", "imsi")
_NAME_LETTERS_MAX: Final = 40


def read_selector(typed: str) -> Selector:
    """What an officer typed, with its forms: one, or for a person up to four. Raises UsageError."""
    text = " ".join(plain_gaps(normalize("NFC", typed)).split())
    fits = text.isprintable() and len(text.encode()) <= NAME_BYTES_MAX
    found = _forms(normalize("NFKC", text.replace("№", " "))) if fits else []
    if not found:
        raise UsageError(
            "{text} is no plate, phone, or number of a paper or device, and no name with a year of birth, "
            "such as 'Karimov Olim 1985'",
            text=repr(text[:40]),
        )
    return Selector(text, tuple(f"1 {form}" for form in found))


def _forms(text: str) -> list[str]:
    words = words_of(fold(text))
    names = [word[:_NAME_LETTERS_MAX] for word in words if word.isalpha() and word.isascii() and len(word) > 1]
    years = _YEAR.findall(text)
    if len(years) == 1 and len(names) > 1 and max(map(len, names)) > 3:  # AB 1985 AH is a plate
        pairs = product(*(sounds(name)[:2] for name in names[:2]))  # the father's name comes third
        return list(dict.fromkeys(f"person {min(pair)} {max(pair)} {years[0]}" for pair in pairs))
    if (phone := phone_written(text)) is not None and not text.endswith((".0", ",0")):
        return [f"phone {phone}"]
    number = compact_number(text)
    has_more = any(len(name) > 4 for name in names) or {*plates(text), *phones(text)} - {number}  # "01A777BC DAF"
    return [f"number {number}"] if _NUMBER.fullmatch(number) and not has_more and not _SPOILT.search(text) else []


def named_in(type_name: str, fields: Mapping[str, Value]) -> list[Selector]:
    """The selectors in a record's own fields for them. Its free text may name a source; witnesses are no targets."""
    if type_name == "person" and fields.get("role") in ("witness", "victim"):
        return []
    texts = [text for name in _FIELDS for text in _texts(fields.get(name))]
    texts += _texts(fields.get("number")) if type_name == "document" else []
    people = [*_texts(fields.get("names")), *_texts(fields.get("aliases"))]
    texts += [f"{name} {born[:4]}" for born in _texts(fields.get("date_of_birth")) for name in people]
    found: dict[tuple[str, ...], Selector] = {}
    for text in (*texts, *_texts(fields.get("persons"))):
        with suppress(UsageError):  # such as a name without a year: the writer is told what was taken
            selector = read_selector(text)
            found.setdefault(selector.forms, selector)
    return list(found.values())


def _texts(value: Value) -> list[str]:
    values = value if isinstance(value, list) else [value]
    items = (one.get("name") if isinstance(one, dict) else one for one in values)
    return [item for item in items if isinstance(item, str)]
