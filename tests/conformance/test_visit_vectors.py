"""`visit.json`: a host answers, and a guest reads, as the cases say."""

import socket
from contextlib import suppress
from functools import partial
from math import inf
from pathlib import Path
from tempfile import TemporaryDirectory
from threading import Thread
from types import SimpleNamespace
from typing import Any
from unittest.mock import patch

import pytest
import trio
from trio.testing import MockClock

from keys.errors import FormatError, LocalError
from keys.keyfile import COSTS, KeyOwner, create_key_file
from keys.signing import PublicKey, SigningKey
from node.cli.commands.enrol import found
from node.cli.terminal.session import TerminalSession
from node.client.enrolment import _serve_visitor
from node.daemon.links.enrolment import EnrolmentService
from node.daemon.links.enrolment_host import Meeting
from protocol.card import encode_card_file
from protocol.charter import decode_charter_file
from protocol.invitation import decode_invitation
from protocol.spoken_words import from_words
from protocol.visit import Answer, GuestQuestion, open_answer, open_question, seal_question
from tests.conformance.bundles import Case, entries_in
from tests.support.vector_cases import cases, reason_for
from tests.vectors.fixtures.vector_cast import CARDS, ROOTS, T0, filler

pytestmark = pytest.mark.usefixtures("_in_2026")
unhex = bytes.fromhex


def pair(case: Case) -> None:
    secret, question = unhex(case["secret"]), unhex(case["question"])
    file, given = (case[name] and unhex(case[name]) for name in ("file", "given"))
    assert from_words(case["words"]) == secret
    assert open_question(secret, question) == GuestQuestion(unhex(case["guest"]), file)
    answer = open_answer(secret, unhex(case["answer"]), question)
    assert (answer.state, answer.file) == (case["state"], given)


def heard(secret: bytes, question: bytes, sealed: bytes | None) -> object:
    if not sealed:
        return ""
    one = open_answer(secret, sealed, question)
    return {"state": one.state, "file": one.file and one.file.hex(), "node": one.node and one.node.hex()}


async def at_node(case: Case, secret: bytes) -> Meeting:
    clock: Any = trio.lowlevel.current_clock()
    host = EnrolmentService(PublicKey(unhex(case["node"])), lambda: False)
    host.control({})
    [meeting] = host._meetings
    meeting.secret = secret
    for step in case["steps"]:
        clock.jump(step["at_ms"] / 1000 - trio.current_time())
        if "decides" in step:
            host.control({"secret": secret, "state": step["decides"], "file": unhex(step["file"])})
        else:
            question = unhex(step["question"])
            assert (heard(secret, question, host.answer(question, "")) if host.expects() else None) == step["answer"]
    return meeting


def at_founder(case: Case, secret: bytes) -> Meeting:
    meeting = Meeting(secret, inf, case["places"])
    for step in case["steps"]:
        if "decides" in step:
            meeting.state, meeting.file = step["decides"], unhex(step["file"])
        else:
            question = unhex(step["question"])
            assert heard(secret, question, meeting.answer(question, "", bytes)) == step["answer"]
    return meeting


def course(case: Case) -> None:
    secret = unhex(case["secret"])
    meeting = trio.run(at_node, case, secret, clock=MockClock()) if case["node"] else at_founder(case, secret)
    assert sorted(one.file.hex() for one in meeting.brought.values()) == case["brought"]


def wire(case: Case) -> None:
    guest, host = socket.socketpair()
    serving = Thread(target=_serve_visitor, args=(host, "", lambda *_: b""))
    serving.start()
    with guest:
        try:
            guest.sendall(b"".join(bytes(part) if isinstance(part, int) else unhex(part) for part in case["sends"]))
            answer = guest.recv(1024)
        except ConnectionError:  # the host hung up
            answer = b""
    serving.join()
    assert answer.hex() == case["hears"]


def summary(answer: Answer) -> list[object]:
    kind = answer.file and answer.file.split()[1].decode()
    invitation = decode_invitation(answer.file) if kind == "invitation" else None
    charter = invitation.charter_file if invitation else answer.file
    signed = sorted(decode_charter_file(charter).signatures) if charter else []
    logs = {entry.key for entry, _ in entries_in(invitation.bundle)} if invitation else ()
    return [answer.state, kind, signed, [name for name, key in ROOTS.items() if key.public in logs], bool(answer.node)]


def founding(case: Case) -> None:
    """The host's own code leads. Whenever it waits, the last guest looks at the answer and the next brings a file."""
    secret, root, heard = bytes(10), SigningKey(unhex(case["seed"])), list[object]()
    calls, sent = found._LiveGuests(Meeting(secret, inf, seats=2)), list[str]()

    def ask(guest: str, file: bytes | None = None) -> Answer:
        question = seal_question(secret, GuestQuestion(guest.encode().ljust(16), file), bytes(24))
        return open_answer(secret, calls.answer(question, ""), question)

    def waits(_seconds: float) -> None:
        if len(heard) < len(sent):
            heard.append([summary(ask(guest)) for guest in sent][-1])
        for step in case["steps"][len(sent) :][:1]:
            sent.append(step["guest"])
            ask(step["guest"], unhex(step["brings"]))
        assert len(heard) < len(sent) or heard[-1][0] != "open", "the host waits for more"

    owner, listen = KeyOwner(root.public, "agency", "mia", "mia", ""), ["/ip4/127.0.0.1/tcp/0"]
    plan = found.FoundingPlan("mia-hq", "mia", "", listen, no_passphrase=True, network="example", count="3")
    drawn = {"wall_ms": lambda: T0, "system_entropy": partial(filler, "nonce"), "time": SimpleNamespace(sleep=waits)}
    with TemporaryDirectory() as folder, patch.multiple(found, **drawn), suppress(LocalError):
        session = TerminalSession(home_option=Path(folder, "home"), yes=True)
        create_key_file(path := Path(folder, "mia.key"), root, b"", owner, cost=COSTS["none"])
        found._Founder(session, root, owner, path, plan=plan).lead(encode_card_file(CARDS[0], root), calls)
    assert heard == [step["hears"] for step in case["steps"]]


@pytest.mark.parametrize("case", cases("visit", "valid"))
def test_a_visit_goes_as_the_case_says(case: Case) -> None:
    {"pair": pair, "course": course, "wire": wire, "founding": founding}[case["is"]](case)


@pytest.mark.parametrize("case", cases("visit", "refused"))
def test_a_guest_refuses_the_answer(case: Case) -> None:
    with pytest.raises(FormatError, match=reason_for("visit", case)):
        open_answer(unhex(case["secret"]), unhex(case["answer"]), unhex(case["question"]))
