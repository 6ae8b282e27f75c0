"""Reads the value of a phone field, and asks which country is meant where the number does not say."""

import re
from collections.abc import Mapping
from typing import TypeGuard

from keys.errors import UsageError
from ledger.search.language.phone_numbers import dialled_digits, has_exit_code, possible_phones, read_phone
from ledger.search.language.unused_words import (
    SIGNS,
    UnusedWordsError,
    WordReading,
    accept_reading,
    may_be_confirmed,
    meaningful_words,
    read_among_words,
)
from node.app.core.interaction import Choose, Unranked
from node.app.forms.unknown_words import confirm_reading, without_words
from node.text.i18n import _
from protocol.codec import Value
from protocol.field_meanings import texts_holding


def read_dialled_digits(text: str) -> WordReading[str]:
    """Return the digits of the phone in a text, or "", and the words and signs beside it."""
    digits, unused = read_among_words(text, dialled_digits)
    if digits and not unused:
        unused = tuple(sign for sign in SIGNS if sign in text)
    return WordReading(digits, unused)


def split_phone_and_words(text: str) -> tuple[str, str]:
    """Return the phone in "90 123 45 67 (брат)" and the words beside it; or (the text, "") if they may deny it."""
    digits, unused = read_dialled_digits(text)
    if not digits or not meaningful_words(unused, "phone") or not may_be_confirmed(unused):
        return text, ""
    return without_words(text, unused), " ".join(unused).strip(" (),:-–—")


def confirm_phone(text: str, choose: Choose) -> tuple[str, str]:
    """Do `split_phone_and_words` if the person agrees. Raises UsageError if there are words, and nobody does."""
    try:
        accept_reading(read_dialled_digits(text), "phone", text)
    except UnusedWordsError as error:
        confirm_reading(error, text, str, str, choose)
        return split_phone_and_words(text)
    return text, ""


def parse_phone(text: str, choose: Choose) -> str | None:
    """Return a typed phone in E.164, or None if it is none.

    A number that is dialled like this in Uzbekistan is Uzbek. For any other national number `choose` is asked.
    Raises UsageError if no country can have such a number, or if it has other words beside it than a label.
    """
    if not (digits := accept_reading(read_dialled_digits(text), "phone", text)):
        return None
    first, *others = re.split(r"(?<=\d) ?[/\\(,]", text)
    if re.search(r"\d", "".join(others)) and possible_phones(first).is_certain:  # "93 701-22-33/34" is no Afghan number
        raise UsageError("{text}: write each phone in full, with a semicolon between them", text=text)
    numbers, is_certain = possible_phones(text)
    if is_certain:
        return numbers[0]
    if not numbers and (has_exit_code(digits) or read_phone(text).numbers):
        raise impossible_phone_error(text)
    if not numbers:
        return None
    question = _("{text} has no country code. Which number is meant?").format(text=text)
    return numbers[choose(question, Unranked(numbers))]


def impossible_phone_error(text: str) -> UsageError:
    return UsageError("{text}: no country has such a phone number; check the digits", text=text)


def list_stored_phones(fields: Mapping[str, Value]) -> list[str]:
    """Return the phones in a record's fields. An earlier release may have signed one that no country has."""
    return [text for _field, text in texts_holding(fields, "phone") if is_stored_phone(text)]


def is_stored_phone(text: Value) -> TypeGuard[str]:
    return isinstance(text, str) and re.fullmatch(r"\+[0-9]{7,15}", text) is not None
