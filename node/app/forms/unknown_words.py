"""Lets a person confirm a value whose text has words that are not understood. Nobody is told to delete a word."""

import re
from collections.abc import Callable
from typing import TypeVar

from keys.errors import UsageError
from ledger.search.language.unused_words import UnusedWordsError, may_be_confirmed
from node.app.core.interaction import Choose, Unranked
from node.text.i18n import _

_Value = TypeVar("_Value")


def confirm_reading(
    error: UnusedWordsError, text: str, read: Callable[[str], _Value], describe: Callable[[_Value], str], choose: Choose
) -> _Value:
    """Return the value of the other words of a text, if the person confirms it. The caller keeps the text as written.

    Raises `error` if nobody can be asked, if the person wants to type again, or if a word denies the value.
    """
    if not may_be_confirmed(error.words):
        raise error
    try:
        value = read(without_words(text, error.words))
        question = _("«{words}» is not understood. The rest means: {value}. Is that right?")
        options = Unranked([_("no, type it again"), _("yes, and keep the text as written")])
        is_confirmed = choose(question.format(words=" ".join(error.words), value=describe(value)), options) == 1
    except UsageError:
        raise error from None
    if not is_confirmed:
        raise error
    return value


def without_words(text: str, words: tuple[str, ...]) -> str:
    """Return a text without the last occurrence of each of these words."""
    for word in words:
        alone = rf"(?<![^\W\d]){re.escape(word)}(?![^\W\d])" if word[:1].isalpha() else re.escape(word)
        if matches := [*re.finditer(alone, text)]:
            text = f"{text[: matches[-1].start()]} {text[matches[-1].end() :]}"
    return " ".join(re.sub(r"\(\s*\)", " ", text).split()).strip(" ,;")
