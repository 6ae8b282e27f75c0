"""What is read from the bytes of a row agrees with what decoding it gives."""

import pytest

from protocol.body import encode_step
from protocol.codec import pack
from protocol.peeking import has_kind, is_bare, list_possible_records, may_have_word

RECORD = bytes(range(32))
LIKE_A_HASH = b"\xc4\x20" + bytes(32)  # a body that ends as a withheld one does


@pytest.mark.parametrize("space", [None, RECORD])
@pytest.mark.parametrize("body", [b"", LIKE_A_HASH, [5, RECORD]])
def test_row_is_known_by_its_kind_and_body(body, space):
    row = bytes(pack(["step", 1, [RECORD], space, body, bytes(64)]))
    assert [has_kind(row, kind) for kind in ("step", "ste", "steps")] == [True, False, False]
    assert has_kind(RECORD + row, "step", len(RECORD))
    assert is_bare(row) == isinstance(body, list)


def test_step_shows_its_words_and_its_record():
    body = encode_step(RECORD, "attach", {"detach": True})
    assert [may_have_word(body, word) for word in ("detach", "attach", "tach")] == [True, True, False]
    assert list_possible_records(body) == [RECORD]
