"""No text costs the index more than in proportion to its length."""

from time import process_time
from timeit import timeit

import pytest

from ledger.search.index_terms import SearchText, index_words


def cost_s(texts: list[str]) -> float:
    """`timeit` turns the garbage collector off, whose time depends on what earlier tests have left in the process."""
    search_texts = [SearchText([f"{text} . x-y {number}"]) for number, text in enumerate(texts)]
    return timeit(lambda: index_words(search_texts), timer=process_time, number=1)


@pytest.mark.parametrize("piece", ["  ", "A ", "aa", "a'", "яя"])
def test_one_long_text_costs_about_as_much_as_its_parts(piece: str) -> None:
    """A quadratic pattern makes it 32 times as much."""
    cost_s(["loads the gazetteer"])
    assert cost_s([piece * 4000]) < 8 * cost_s([piece * 125] * 32)
