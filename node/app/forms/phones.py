"""Reads the value of a phone field, and asks which country is meant where the number does not say."""

import re
from collections.abc import Mapping
from typing import TypeGuard

from keys.errors import UsageError
from ledger.search.language.phone_numbers import dialled_digits, existing_phones, read_phone
from ledger.search.language.unused_words import SIGNS, WordReading, accept_reading, read_among_words
from node.app.core.interaction import Choose, Unranked
from node.text.i18n import _
from protocol.codec import Value
from protocol.field_meanings import texts_holding


def read_dialled_digits(text: str) -> WordReading[str]:
    """Return the digits of the phone in a text, or "", and the words and signs beside it."""
    digits, unused = read_among_words(text, dialled_digits)
    return WordReading(digits, unused or tuple(sign for sign in SIGNS if digits and sign in text))


def parse_phone(text: str, choose: Choose) -> str | None:
    """Return a typed phone in E.164, or None if it is none.

    A number that is dialled like this in Uzbekistan is Uzbek. For any other national number `choose` is asked.
    Raises UsageError if no country has such a number, or if it has other words beside it than a label.
    """
    if not accept_reading(read_dialled_digits(text), "phone", text):
        return None
    numbers, is_certain = existing_phones(text)
    if is_certain:
        return numbers[0]
    if not numbers and read_phone(text).numbers:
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
