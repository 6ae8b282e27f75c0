"""Text forms of cards, charters and invitations: what mails do to them is undone, what is lost is noticed."""

import json
import os
import pty
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from keys.errors import FormatError, LocalError, UsageError
from node.app.core import file_input as handed
from node.cli.terminal.prompter import _read_paste
from protocol.card import encode_card_file
from protocol.limits import CARD_BYTES_MAX
from protocol.spoken_words import WORDS_BYTES, from_words, to_words
from protocol.text_form import from_text, to_text
from tests.support.vector_cases import reason_for
from tests.vectors import make_vectors
from tests.vectors.fixtures.vector_cast import CARDS, ROOTS

VECTORS = json.loads((make_vectors.FOLDER / "text.json").read_text())
FILE = encode_card_file(CARDS[0], ROOTS[CARDS[0].agency])
OTHER = encode_card_file(CARDS[1], ROOTS[CARDS[1].agency])
TEXT = to_text(FILE)
LETTERS = TEXT.splitlines()[1:-1]


@pytest.mark.parametrize("case", [pytest.param(case, id=case["name"]) for case in VECTORS["valid"] if "hex" in case])
def test_text_that_came_through_a_mail_is_the_file(case: dict[str, Any]) -> None:
    assert [raw.hex() for raw in from_text(bytes.fromhex(case["hex"]), case["kind"])] == case["files"]


@pytest.mark.parametrize("case", [pytest.param(case, id=case["name"]) for case in VECTORS["refused"]])
def test_damaged_text_is_refused(case: dict[str, Any]) -> None:
    with pytest.raises(FormatError, match=reason_for("text", case)):
        from_text(bytes.fromhex(case["hex"]), case["kind"])


def test_every_changed_or_lost_letter_is_noticed() -> None:
    for at in range(TEXT.index("\n") + 1, TEXT.rindex("END")):
        if TEXT[at] == "\n":
            continue
        for instead in ("", "A" if TEXT[at] != "A" else "B"):
            with pytest.raises(FormatError, match="some characters of this card were lost"):
                from_text((TEXT[:at] + instead + TEXT[at + 1 :]).encode(), "card")


@settings(max_examples=50, derandomize=True, deadline=None)
@given(
    st.lists(st.sampled_from([" ", "\t", "\r\n", "\n> ", "\n>>", "\u00a0", "\u200b", "*", "|", "=\n", "\n: "])),
    st.sampled_from(["utf-8", "utf-16", "utf-8-sig"]),
)
def test_nothing_but_letters_and_digits_matters(noise: list[str], encoding: str) -> None:
    step = max(1, len(TEXT) // (len(noise) + 1))
    parts = [TEXT[at : at + step] for at in range(0, len(TEXT), step)]
    marks = [TEXT.splitlines()[0], TEXT.splitlines()[-1]]
    text = "".join(part + (noise[at] if at < len(noise) else "") for at, part in enumerate(parts))
    if all(mark in text for mark in marks):  # a mark's own words are not taken apart
        assert from_text(text.encode(encoding), "card") == [FILE]


def test_a_key_has_no_text_form() -> None:
    with pytest.raises(FormatError, match="only cards"):
        to_text(b"hamkor key 1\n{}")


def test_two_texts_where_one_is_needed_are_not_guessed(tmp_path: Path) -> None:
    (tmp_path / "mail").write_text(TEXT + to_text(OTHER))
    assert handed.all_handed(tmp_path / "mail", "card") == [FILE, OTHER]
    with pytest.raises(UsageError, match="contains 2 texts"):
        handed.handed(tmp_path / "mail", "card")


def test_text_of_another_kind_is_named(tmp_path: Path) -> None:
    (tmp_path / "mail").write_text(TEXT)
    with pytest.raises(FormatError, match="this is a hamkor card; a hamkor charter is expected here"):
        handed.handed(tmp_path / "mail", "charter")


def test_too_large_a_file_is_refused(tmp_path: Path) -> None:
    (tmp_path / "card").write_bytes(b"hamkor card 1\n" + bytes(CARD_BYTES_MAX + 64))
    with pytest.raises(LocalError, match="too large to be a card"):
        handed.handed(tmp_path / "card", "card")


def test_a_paste_ends_with_its_text_and_a_signature_below_is_dropped() -> None:
    ours, terminal = pty.openpty()
    try:
        mail = f"Salom,\n{TEXT}-- \nreboot\n"
        os.write(ours, mail.encode())
        raw = _read_paste(terminal, 1 << 20)
        assert from_text(raw, "card") == [FILE]
        assert b"reboot" not in raw
        os.set_blocking(terminal, False)
        with pytest.raises(BlockingIOError):  # a shell would find nothing to run
            os.read(terminal, 100)
    finally:
        os.close(ours)
        os.close(terminal)


@pytest.mark.parametrize("case", [pytest.param(one, id=one["name"]) for one in VECTORS["valid"] if "hex" not in one])
def test_words_are_said_in_any_case_and_alphabet(case: dict[str, Any]) -> None:
    raw = bytes.fromhex(case["bytes"]) if "bytes" in case else bytes.fromhex(case["network_id"])[:WORDS_BYTES]
    assert from_words(case.get("typed") or case["words"]) == raw
    assert "typed" in case or to_words(raw) == case["words"]


@settings(max_examples=100, derandomize=True)
@given(st.binary(max_size=32).filter(lambda raw: len(raw) % 2 == 0))
def test_words_come_back_as_bytes(raw: bytes) -> None:
    assert from_words(to_words(raw)) == raw


@pytest.mark.parametrize("word", ["lusa", "lusabb", "ulsab", "lusaq", "12345"])
def test_a_word_that_is_none_is_named(word: str) -> None:
    with pytest.raises(UsageError, match=word):
        from_words(f"lusab-{word}")
