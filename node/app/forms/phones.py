"""Reads the value of a phone field, and asks which country is meant where the number does not say."""

from ledger.search.language.phone_numbers import read_phone
from ledger.search.language.selectors import phone_written
from node.app.core.interaction import Choose, Unranked
from node.text.i18n import _


def parse_phone(text: str, choose: Choose) -> str | None:
    """Return a typed phone in E.164, or None if it is none.

    A number that is dialled like this in Uzbekistan is Uzbek. For any other national number `choose` is asked.
    """
    if (phone := phone_written(text)) is not None:
        return phone
    numbers = read_phone(text).numbers
    if not numbers:
        return None
    question = _("{text} has no country code. Which number is meant?").format(text=text)
    return numbers[choose(question, Unranked(numbers))]
