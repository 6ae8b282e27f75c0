"""Lets a person confirm a value whose text has words that are not understood. Nobody is told to delete a word."""

import re
from collections.abc import Callable
from difflib import get_close_matches
from typing import Final

from keys.errors import UsageError
from keys.patterns import LazyPattern
from ledger.search.language.date_words import is_time_word
from ledger.search.language.folding import fold, words_of
from ledger.search.language.unused_words import UnusedWordsError, changes_meaning, may_be_confirmed, may_be_number
from ledger.search.language.word_lists import WordPattern
from node.app.core.interaction import Choose, Unranked
from node.text.i18n import _

_OTHER_DAYS: Final = ("vchera", "pozavchera", "zavtra", "kecha", "ertaga", "yesterday")  # they may be misspelt
_PLACE: Final = LazyPattern(  # or an occasion; folded
    r"^\W*(?:u|pri|vozle|bliz|xode|near|during) "
    r"|^\W*(?:na (?:\S+ )?|[a-z]+ (?=[a-z]+ida\b))?"
    r"(?:post|kpp|tp|grani|chegara|trass|dorog|yol|vokzal|stan[st]|aeroport|bozor|rin[ok]|uli[st]|kocha|bojxona"
    r"|tamojn|punkt|pereval|dovon|tintuv|tekshiruv|reyd|dosmotr|obisk|uy)[a-z]*\W*$"
)
_HIDING_PLACE: Final = WordPattern(  # folded
    r"\b(?:(?:(?:vo?|na|pri|pod|okolo|vozle|iz|u|za|in|under) "
    r"(?:[a-z]+(?:om|em|oy|ey|im|go) |the |a |his |her )?)?@hiding_place"
    r"(?: (?:ostida|tagida|ichida)n?)?"
    r"|(?:so?|vo?) [a-z]+(?:im|om|oy|ey) @container"
    r"|(?:obnaruj|nayden|spryatan|sokrit|topil|yashiril)(?!ma)[a-z]*|found|hidden)\b"
)
_CHANGES_AMOUNT: Final = WordPattern(r"\b@with.before @hiding_place|[a-z]\.\d")  # «с рюкзаком», «св.25 г»


def confirm_reading[Value](
    error: UnusedWordsError, text: str, read: Callable[[str], Value], describe: Callable[[Value], str], choose: Choose
) -> Value:
    """Return the value of the other words of a text, if the person confirms it. The caller keeps the text as written.

    Raises `error` if nobody can be asked, if the person wants to type again, or if the rest would be a guess.
    """
    if not may_be_confirmed(error.words) or _may_change_value(error, text):
        raise error
    try:
        value = read(without_words(text, error.words))
    except UsageError:
        raise error from None
    question = _("«{words}» is not understood. The rest means: {value}. Is that right?")
    question = question.format(words=" ".join(error.words), value=describe(value))
    confirm_or_raise(error, question, _("yes, and keep the text as written"), choose)
    return value


def confirm_or_raise(error: UsageError, question: str, yes: str, choose: Choose) -> None:
    """Raise `error` unless a person answers a question with `yes`. Enter is no answer."""
    try:
        is_confirmed = choose(question, Unranked([_("no, type it again"), yes])) == 1
    except UsageError:
        raise error from None
    if not is_confirmed:
        raise error


def _may_change_value(error: UnusedWordsError, text: str) -> bool:
    """Return whether unknown words may hold a part of an amount or a time, as «два» does in «два часа назад»."""
    if error.kind == "phone":
        return False
    parts = [part for word in error.words for part in (word, *word.split("-"))]
    if error.kind == "date" and (any(map(is_time_word, parts)) or not _is_place_or_bound(error.words)):
        return True
    if error.kind == "date" and any(get_close_matches(fold(part), _OTHER_DAYS, cutoff=0.82) for part in parts):
        return True
    if error.kind != "date" and not _say_only_where(error.words, text):
        return True
    return any(may_be_number(part) or fold(part) == "k" for part in parts)  # «2к» is 2,000


def _say_only_where(words: tuple[str, ...], text: str) -> bool:
    """Return whether words beside an amount are bounds, or a place such as «в носке» or "yukxonada".

    Any others may be a misspelt number or a denial that no list has.
    """
    if _CHANGES_AMOUNT.search(fold(text)):
        return False
    rest = words_of(_HIDING_PLACE.sub(" ", fold(text)))
    return all(changes_meaning(word) or {*words_of(fold(word))}.isdisjoint(rest) for word in words)


def _is_place_or_bound(words: tuple[str, ...]) -> bool:
    """Return whether words beside a time are like «у КПП», "postda" or «после». Any others may be a misspelt day."""
    return all(map(changes_meaning, words)) or _PLACE.search(fold(" ".join(words))) is not None


def without_words(text: str, words: tuple[str, ...]) -> str:
    """Return a text without the last occurrence of each of these words."""
    for word in words:
        alone = rf"(?<![^\W\d]){re.escape(word)}(?![^\W\d])" if word[:1].isalpha() else re.escape(word)
        if matches := [*re.finditer(alone, text)]:
            text = f"{text[: matches[-1].start()]} {text[matches[-1].end() :]}"
    return " ".join(re.sub(r"\(\s*\)", " ", text).split()).strip(" ,;")
