"""Which words may be ids."""

import pytest

from ledger.search.language.ids_in_text import find_ids


def test_ids_are_found_in_every_text_at_any_depth_but_not_in_hashes_and_phones():
    fields = {
        "narrative": "see aaaaaaa and bbbbbbb, not cccccc",
        "phones": ["+998712000000"],
        "items": [{"note": "ddddddd", "sha256": "ab" * 32}, {"notes": ["eeeeeee"]}],
        "links": [{"to": "f" * 64}],
    }
    assert sorted(find_ids(fields)) == ["aaaaaaa", "bbbbbbb", "ddddddd", "eeeeeee", "f" * 64]


@pytest.mark.parametrize("id_", ["6406020", "64060ab", "64060abcde", "ab" * 32])
@pytest.mark.parametrize("text", ["{}ga", "{}da", "{}dagi", "{}dek", "{}ning", "{}га", "{}-ом", "№{}", "ish_{}_2.txt"])
def test_id_is_found_with_an_ending_even_if_that_begins_with_hexadecimal_digits(id_, text):
    assert id_ in find_ids(text.format(id_))
    assert id_.upper() in find_ids(text.format(id_).upper())


def test_longer_number_is_not_taken_for_the_id_with_which_it_begins():
    assert find_ids("640602012 " + "1" * 65) == ["640602012"]


def test_plate_of_hexadecimal_digits_is_no_id():
    assert find_ids({"vehicles": ["01A777BC"], "narrative": "01B204CA, see 01a777b"}) == ["01a777b"]
