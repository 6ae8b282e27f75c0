"""No text costs the index more than in proportion to its length."""

from time import process_time

import pytest

from ledger.search.index_terms import SearchText, index_words


def cost_s(texts: list[str]) -> float:
    before = process_time()
    index_words([SearchText([f"{text} . x-y {number}"]) for number, text in enumerate(texts)])
    return process_time() - before


@pytest.mark.parametrize("piece", ["  ", "A ", "aa", "a'", "яя"])
def test_one_long_text_costs_about_as_much_as_its_parts(piece: str) -> None:
    """A quadratic pattern makes it 32 times as much."""
    cost_s(["loads the gazetteer"])
    assert cost_s([piece * 4000]) < 8 * cost_s([piece * 125] * 32)
