"""Visits: who knows the code is answered, nobody else; one guest a seat, and nothing that strangers send does harm."""

import socket
from hashlib import sha256
from typing import Any

import pytest

from keys.errors import BusyError, FormatError, LocalError, UsageError
from keys.signing import PublicKey
from node.client.enrolment import OPENING, hosting, split_address, visit
from node.daemon.links.enrolment import EnrolmentService
from node.daemon.links.enrolment_host import Meeting
from protocol.visit import (
    GUEST_BYTES,
    QUESTION_BYTES_MAX,
    SECRET_BYTES,
    Answer,
    GuestQuestion,
    open_answer,
    open_question,
    seal_answer,
    seal_question,
)  # fmt: skip

SECRET, OTHER = b"0123456789", b"0123456780"
GUEST, SECOND = bytes(GUEST_BYTES), b"x" * GUEST_BYTES
NONCE = bytes(24)


def asked(guest: bytes = GUEST, file: bytes | None = None, secret: bytes = SECRET) -> bytes:
    return seal_question(secret, GuestQuestion(guest, file), NONCE)


def told(meeting: Meeting, question: bytes) -> Answer | None:
    answer = meeting.answer(question, "192.0.2.7", bytes)
    return None if answer is None else open_answer(SECRET, answer, question)


def test_question_and_answer_open_for_the_secret_only() -> None:
    question = asked(file=b"card")
    assert open_question(SECRET, question) == GuestQuestion(GUEST, b"card")
    assert open_question(OTHER, question) is None
    answer = seal_answer(SECRET, Answer("open", b"invitation"), NONCE, question)
    assert open_answer(SECRET, answer, question) == Answer("open", b"invitation")
    for secret, about in ((OTHER, question), (SECRET, asked())):  # nor is it the answer to another question
        with pytest.raises(FormatError, match="does not know the code"):
            open_answer(secret, answer, about)


def test_every_changed_bit_and_truncation_of_a_question_is_nobody_s() -> None:
    question = asked()
    for bit in range(8 * len(question)):
        changed = bytearray(question)
        changed[bit // 8] ^= 1 << bit % 8
        assert open_question(SECRET, bytes(changed)) is None
    for size in range(len(question)):
        assert open_question(SECRET, question[:size]) is None


def test_a_code_is_good_for_one_guest_who_may_ask_again() -> None:
    meeting = Meeting(SECRET, 0, file=b"invitation")
    assert told(meeting, asked()) == Answer("open", b"invitation")
    assert told(meeting, asked(SECOND)) == Answer("open", b"invitation")  # looking takes no seat
    assert told(meeting, asked(file=b"card")) == Answer("open", b"invitation")
    assert told(meeting, asked(SECOND, b"other card")) == Answer("taken")
    assert told(meeting, asked(SECOND)) == Answer("taken")
    meeting.state = "done"
    assert told(meeting, asked(file=b"card")) == Answer("done", b"invitation")
    assert [one.file for one in meeting.brought.values()] == [b"card"]
    assert meeting.late == 2
    assert told(meeting, asked(secret=OTHER)) is None


def test_a_host_without_a_node_is_visited_and_strangers_do_it_no_harm() -> None:
    came = []

    def answer(question: bytes, host: str) -> bytes:
        came.append((question, host))
        return sha256(question).digest() if question != b"wrong" else b""

    with hosting(0, answer) as port:
        for junk in (b"GET / HTTP/1.1\r\n\r\n" * 4, OPENING + (QUESTION_BYTES_MAX + 1).to_bytes(4, "big")):
            with socket.create_connection(("127.0.0.1", port)) as stranger:
                stranger.sendall(junk)
                assert stranger.recv(100) == b""
        with socket.create_connection(("127.0.0.1", port)):  # says nothing, and keeps nobody waiting
            found = visit("127.0.0.1", port, b"question")
            assert (found.answer, found.own_host) == (sha256(b"question").digest(), "127.0.0.1")
            assert visit("127.0.0.1", port, b"wrong").answer == b""
        with pytest.raises(BusyError, match="cannot listen on port"), hosting(port, answer):
            pass
    assert came == [(b"question", "127.0.0.1"), (b"wrong", "127.0.0.1")]
    with pytest.raises(LocalError, match="cannot be reached"):
        visit("127.0.0.1", port, b"question")


@pytest.mark.parametrize(
    ("typed", "found"),
    [
        ("192.0.2.7", ("192.0.2.7", 4090)), ("192.0.2.7:4091", ("192.0.2.7", 4091)),
        ("hq.example", ("hq.example", 4090)),
        ("[2001:db8::7]:4091", ("2001:db8::7", 4091)), ("2001:db8::7", ("2001:db8::7", 4090)), ("hq:1", ("hq", 1)),
    ],
)  # fmt: skip
def test_address_is_taken_as_people_type_it(typed: str, found: tuple[str, int]) -> None:
    assert split_address(typed) == found


@pytest.mark.parametrize("typed", ["", ":4090", "hq:", "hq:0", "hq:65536", "hq:x", "hq:٤"])
def test_what_is_no_address_is_refused(typed: str) -> None:
    with pytest.raises(UsageError, match="not a node address"):
        split_address(typed)


def test_secret_is_too_long_to_be_tried_out() -> None:
    assert 8 * SECRET_BYTES >= 80


async def test_a_running_node_expects_guests_only_while_a_code_is_good() -> None:
    offline = False
    visitors = EnrolmentService(PublicKey(bytes(32)), lambda: offline)
    assert not visitors.expects()
    view: Any = visitors.control({"state": "open", "file": b"invitation"})
    assert visitors.expects()
    secret = view["secret"]
    question = asked(file=b"card", secret=secret)
    assert open_answer(secret, visitors.answer(question, "192.0.2.7"), question).file == b"invitation"
    assert visitors.answer(asked(secret=OTHER), "192.0.2.7") == b""
    view = visitors.control({"secret": secret, "state": "refused"})
    assert (view["brought"], view["wrong"]) == ([{"file": b"card", "from": "192.0.2.7"}], 1)
    assert open_answer(secret, visitors.answer(question, "192.0.2.7"), question).state == "refused"
    offline = True
    assert not visitors.expects()
    with pytest.raises(UsageError, match="not a valid state"):
        visitors.control({"secret": secret, "state": "x"})
    with pytest.raises(LocalError, match="code has expired"):
        visitors.control({"secret": OTHER})
