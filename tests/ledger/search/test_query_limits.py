"""A query beyond the limits is refused, and within them no word is dropped."""

from itertools import product

import pytest

from keys.errors import UsageError
from keys.quoting import QUOTED_CHARS_MAX
from ledger.search.query import parse_query
from ledger.search.query_limits import check_query, fit_query
from node.api.calls.auditing import KnowledgeRequest
from node.api.calls.search import FindRequest
from protocol.limits import QUERIES_MAX, QUERY_CHARS_MAX, QUERY_WORDS_MAX, WORD_CHARS_MAX

LONGEST = ("k" * 99 + " ") * (QUERY_CHARS_MAX // 100 - 1) + "k" * 100


@pytest.mark.parametrize(
    ("largest", "more", "reason"),
    [
        ("k" * WORD_CHARS_MAX, "k", "a word may have"),
        ("substance:" + "k" * WORD_CHARS_MAX, "k", "a word may have"),
        (LONGEST, "k", "at most 4000 characters"),
        (f"type:alert {LONGEST}", "k", "at most 4000 characters"),
        ("kk " * QUERY_WORDS_MAX, "k", "at most 256 words"),
    ],
    ids=["word", "value", "query", "with an added filter", "words"],
)
def test_limit_is_exact(largest, more, reason):
    parse_query(largest, 0)
    with pytest.raises(UsageError, match=reason) as refusal:
        parse_query(largest + more, 0)
    assert len(str(refusal.value)) < 2 * QUOTED_CHARS_MAX


def test_last_word_of_a_long_query_counts():
    assert "zumrad" in parse_query("kk " * 100 + "zumrad", 0).exact


def test_terms_of_a_word_grow_no_faster_than_the_word():
    shorter, longer = (len(parse_query("karimovolim" * count, 0).coarse) for count in (10, 20))
    assert longer < 2.2 * shorter


def test_node_refuses_long_words_beside_the_query_too():
    with pytest.raises(UsageError, match="a word may have"):
        KnowledgeRequest.parse({"words": "Karimov", "person": "k" * 300})
    with pytest.raises(UsageError, match="searches"):
        FindRequest.parse({"words": "type:person", "any_words": ["Karimov"] * (QUERIES_MAX + 1)})


def test_any_text_from_a_record_can_be_made_a_query():
    runs = [letters * count for letters in ("k", "я ", "1,", "-", "type:a ") for count in (200, 5000)]
    for first, second in product(runs, repeat=2):
        check_query(fit_query(first + second))
