"""Whatever digits chance gives to an id, a sentence on the page links to its record and calls it by its name."""

import pytest

from node.web.core.names import mark_ids, put_names


def render(sentence):
    return put_names(mark_ids(sentence), lambda prefixes: dict.fromkeys(prefixes, "Burgut"))


@pytest.mark.parametrize("prefix", ["3fa09c1", "fadebac", "1234e56", "3fa09c1d27"])
def test_id_gives_way_to_the_name(prefix):
    assert render(f"see {prefix}.") == f'see <a href="/r/{prefix}" data-id="{prefix}">«<bdi>Burgut</bdi>»</a>.'


def test_id_without_a_letter_stays_beside_the_name_since_it_may_be_a_number():
    assert ">0012345 «<bdi>Burgut</bdi>»<" in render("seal 0012345")


@pytest.mark.parametrize("sentence", ["call 901234567", "call +1234567", "1234567.5 g", "the facade"])
def test_other_numbers_and_words_stay_text(sentence):
    assert render(sentence) == sentence
