"""Reads an amount that is said in words, such as «два килограмма триста граммов»."""

from collections.abc import Sequence

from ledger.search.language.word_lists import list_words, meaning_of


def is_number_word(folded: str) -> bool:
    """The English article counts one bag, but is no part of a number."""
    return folded not in ("a", "an") and bool(_value_of(folded))


def read_number_words(words: Sequence[str]) -> int | None:
    """Return the number that some folded words are together; None if they are several, as in «два-три»."""
    thousands, number, room = 0, 0, 1000  # the next word must stand for less than `room`
    for word in words:
        value = _value_of(word)
        if value == 1000 and not thousands:
            thousands, number, room = (number or 1) * 1000, 0, 1000
        elif meaning_of(word, "hundred") and number < 10:
            number, room = (number or 1) * 100, 100
        elif value < room and not meaning_of(word, "hundred"):
            number += value
            room = _room_after(word, value)
        else:
            return None
    return thousands + number


def _room_after(word: str, value: int) -> int:
    """Return the bound of what may follow a word: tens follow hundreds, ones follow tens, and nothing follows ones."""
    if value >= 100:
        return 100
    if value >= 20 or meaning_of(word, "ten_before_ones"):
        return 10
    return 0


def _value_of(folded: str) -> int:
    meanings = (list_words(group).get(folded) for group in ("count", "large_count", "hundred", "multiplier"))
    return int(next(filter(None, meanings), 0))
