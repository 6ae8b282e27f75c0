"""The vectors of the file on a stick, and of words."""

from functools import partial
from hashlib import sha256
from io import BytesIO
from typing import Any

import pytest

from keys.errors import FormatError
from keys.signing import SigningKey
from protocol.stick import box_pad, open_stick
from protocol.stick_word import unpack_words
from tests.support.vector_cases import reason_for
from tests.support.vector_files import Case, cases
from tests.vectors.fixtures.vector_cast import NETWORK


def read(case: Case) -> list[Any]:
    raw = bytes.fromhex(case["hex"])
    if case["is"] == "file":
        stick = open_stick(BytesIO(raw), partial(box_pad, SigningKey(bytes.fromhex(case["seed"])), NETWORK))
        if stick is None:
            raise FormatError("no box")
        return [[kind, sha256(content).hexdigest()] for kind, content in stick.parts()]
    words = list(unpack_words(raw))
    if not all(one.holds(NETWORK) for one in words):
        raise FormatError("not signed")
    return [
        {
            "node": one.word.node.hex(), "serial": one.word.serial,
            "heads": [[key.hex(), size, last.hex()] for key, (size, last) in one.word.holding().items()],
        }
        for one in words
    ]  # fmt: skip


@pytest.mark.parametrize("case", cases("stick", "valid"))
def test_what_is_valid_is_read(case: Case) -> None:
    assert read(case) == case["parts" if case["is"] == "file" else "words"]


@pytest.mark.parametrize("case", cases("stick", "refused"))
def test_what_is_not_is_refused(case: Case) -> None:
    with pytest.raises(FormatError, match=reason_for("stick", case)):
        read(case)
