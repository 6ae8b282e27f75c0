"""A network is founded and grows as people do it: typed at terminals of 80 by 24, over a call or by mail."""

import codecs
import fcntl
import os
import pty
import re
import signal
import struct
import subprocess
import sys
import termios
import time
from collections.abc import Iterator
from functools import partial
from multiprocessing.connection import Connection
from pathlib import Path
from typing import ClassVar

import pytest

from node.home import open_home
from node.home.health import has_passphrase
from node.system.accounts import machine_home
from node.system.descriptors import wait_readable
from protocol.card import Card, encode_card_file
from tests.support.cluster import CHEAP, HANGS_S, until
from tests.support.forked import Forked
from tests.support.forked_terminal import take_terminal
from tests.support.office import Office
from tests.support.paths import ROOT
from tests.support.ports import free_ports

pytestmark = pytest.mark.live
CODE = re.compile(r"^  hamkor (?:found|setup) \S+ (\S+)\r?$", re.M)
TEXT = re.compile(r"BEGIN HAMKOR (\w+)\r\n.*?END HAMKOR \1", re.S)


class Terminal:
    """Somebody who types one command, and answers what it asks."""

    begun: ClassVar[list[subprocess.Popen | Forked]] = []  # in this test

    def __init__(self, folder: Path, command: str) -> None:
        self._folder = folder
        self._ours, theirs = pty.openpty()
        fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("4H", 24, 80, 0, 0))
        env = {**os.environ, "PYTHONPATH": str(ROOT), "TERM": "xterm", "LANG": "C.UTF-8", "HOME": str(folder)}
        env.pop("HAMKOR_HOME", None)
        folder.mkdir(exist_ok=True)
        if machine_home() is not None:  # the package is installed here, and its node is none of ours
            (folder / ".hamkor").mkdir(exist_ok=True)
        self._process = self._start(command.split()[1:], theirs, env)
        os.close(theirs)
        self.seen = ""
        self._read = 0
        self._decoder = codecs.getincrementaldecoder("utf-8")()  # a letter may come in two pieces
        Terminal.begun.append(self._process)

    def _start(self, words: list[str], terminal: int, env: dict[str, str]) -> subprocess.Popen | Forked:
        return subprocess.Popen(
            [sys.executable, "-m", "node.cli", *words], stdin=terminal, stdout=terminal, stderr=terminal,
            cwd=self._folder, env=env, start_new_session=True,
        )  # fmt: skip

    def _look(self) -> None:
        self.seen += self._decoder.decode(os.read(self._ours, 1 << 16))

    def reads(self, told: str) -> str:
        """Wait until this stands there, after what was read before; gives all between."""
        give_up = time.monotonic() + HANGS_S
        while told not in self.seen[self._read :]:
            assert time.monotonic() < give_up, f"{told!r} never came: {self.seen[-2000:]}"
            if wait_readable([self._ours], 0.2):
                try:
                    self._look()
                except OSError:
                    assert told in self.seen[self._read :], f"it ended without {told!r}: {self.seen[-2000:]}"
        start, self._read = self._read, self.seen.index(told, self._read) + len(told)
        return self.seen[start : self._read]

    def answers(self, question: str, answer: str) -> None:
        """Wait for a question, and type."""
        self.reads(question)
        os.write(self._ours, answer.encode() + b"\n")

    def ends(self, status: int = 0) -> None:
        """Wait for the end of the command."""
        while wait_readable([self._ours], HANGS_S):
            try:
                self._look()
            except OSError:
                break
        assert self._process.wait(HANGS_S) == status, self.seen
        os.close(self._ours)
        seen = re.sub("\x1b\\[[0-9;?]*[a-z]", "", self.seen).replace(str(self._folder), "~")
        wide = [line for line in seen.splitlines() if len(line) > 80]
        assert not wide, wide

    def stop(self) -> None:
        """End a node."""
        self._process.send_signal(signal.SIGTERM)
        self._process.wait(HANGS_S)
        os.close(self._ours)


class QuickTerminal(Terminal):
    """The same with a forked command and cheap keys, for tests of the questions."""

    def _start(self, words: list[str], terminal: int, env: dict[str, str]) -> Forked:
        with Connection(os.dup(terminal)) as passed:  # multiprocessing passes its descriptor to the child
            return Forked(words, Path(os.devnull), partial(take_terminal, passed, self._folder, env, CHEAP))


@pytest.fixture(autouse=True)
def _no_command_outlives_its_test() -> Iterator[None]:
    yield
    while Terminal.begun:
        process = Terminal.begun.pop()
        process.kill()
        process.wait()


def founder(
    folder: Path, command: str, agency: str, port: int, network: tuple[str, ...] = (), kind: type[Terminal] = Terminal
) -> Terminal:
    """Types `hamkor found`, and answers what it asks first."""
    at = kind(folder, f"{command} --no-passphrase --kdf interactive --listen /ip4/0.0.0.0/tcp/{port}")
    at.answers("short name", agency)
    at.answers("full name", f"Agency {agency.upper()}")
    if network:
        at.answers("network called", network[0])
        at.answers("How many founding agencies", "two")
        at.answers("How many founding agencies", network[1])
    at.answers("node called", f"{agency}-hq")
    at.answers("Which unit", f"{agency}-hq")
    if network[1:] == ("2",):
        at.reads("WARNING: the council needs 2 of 2")
        at.answers("[1] >", "2")
    at.answers("passphrase", "long secret")
    at.answers("Repeat the passphrase", "long secret")
    return at


def linked(folder: Path, count: int) -> bool:
    from node.client.connection import request

    status = request(open_home(folder / ".hamkor").socket_path, {"op": "status"})
    assert isinstance(status, dict)
    return status["peers"] == count


@pytest.mark.slow
def test_three_agencies_and_four_nodes_are_set_up_over_a_call(tmp_path: Path) -> None:
    ports = free_ports(4)
    first = founder(tmp_path / "mia", "hamkor found", "mia", ports[0], ("Uzbekistan", "3"))
    first.reads("hamkor found")
    first.reads("\r\n")
    found = CODE.search(first.seen)
    assert found is not None, first.seen
    code = f"127.0.0.1:{ports[0]} {found[1]}"
    others = [
        founder(tmp_path / agency, f"hamkor found {code}", agency, port)
        for agency, port in (("scc", ports[1]), ("sss", ports[2]))
    ]
    words = set()
    for terminal in (first, *others):
        words.add(terminal.reads("the same words?").splitlines()[-2].strip())
        terminal.answers("[y/N]", "y")
    assert len(words) == 1
    for terminal in (first, *others):
        terminal.reads("The network is founded")
        terminal.ends()
    nodes = [Terminal(tmp_path / agency, "hamkor run") for agency in ("mia", "scc", "sss")]
    try:
        for node in nodes:
            node.reads("ready")
        host = Terminal(tmp_path / "scc", "hamkor invite --key scc.key")
        host.answers("Passphrase", "long secret")
        host.reads("Waiting")
        found = CODE.search(host.seen)
        assert found is not None, host.seen
        team = Terminal(
            tmp_path / "team",
            f"hamkor setup 127.0.0.1:{ports[1]} {found[1]} --no-passphrase --listen /ip4/0.0.0.0/tcp/{ports[3]}",
        )
        team.answers("Which agency", "")
        team.answers("node called", "imt-4")
        team.answers("Which unit", "imt-4")
        team.answers("per megabyte for this connection? [y/N]", "")
        host.reads("node imt-4 of scc")
        host.answers("[Y/n]", "")
        team.reads("scc has certified the node")
        host.answers("officer's key? [Y/n]", "")
        code = host.reads("Waiting").split()[-2]
        team.answers("Create yours now? [Y/n]", "")
        for question, answer in (
            ("Your name", "O‘ktam Aliyev"),
            ("passphrase", "all of it mine"),
            ("Repeat the passphrase", "all of it mine"),
        ):
            team.answers(question, answer)
        team.answers("  > ", f"127.0.0.1:{ports[1]} {code}")
        host.reads("officer O‘ktam Aliyev of scc, unit imt-4")
        host.answers("[Y/n]", "")
        team.reads("scc has certified the key of O‘ktam Aliyev")
        team.ends()
        host.ends()
        nodes.append(Terminal(tmp_path / "team", "hamkor run"))
        nodes[-1].reads("ready")
        for agency in ("mia", "scc", "sss", "team"):
            until(lambda agency=agency: linked(tmp_path / agency, 3), f"{agency} is linked to all")  # type: ignore[misc]
        assert len(Terminal.begun) == 9
        officer = Terminal(tmp_path / "team", "hamkor add case title=x")
        officer.answers("Passphrase for O‘ktam Aliyev", "all of it mine")
        officer.ends()
    finally:
        for node in nodes:
            node.stop()


@pytest.mark.medium
def test_two_agencies_found_by_mail(tmp_path: Path) -> None:
    ports = free_ports(2)
    first = founder(tmp_path / "mia", "hamkor found --mail", "mia", ports[0], ("Uzbekistan", "2"))
    second = founder(tmp_path / "scc", "hamkor found --mail --join", "scc", ports[1])

    def mail(sender: Terminal, reader: Terminal) -> None:
        """The next text goes over, quoted and with a signature below."""
        reader.reads("Paste the whole text here")
        sender.reads("Send this")
        text = sender.reads("END HAMKOR").rpartition("BEGIN HAMKOR")[2] + sender.reads("\r\n").rstrip()
        lines = f"Salom!\nBEGIN HAMKOR{text}\n-- \nA.".splitlines()
        os.write(reader._ours, "".join(f"> {line}\n" for line in lines).encode())

    first.answers("Paste the whole text here", "BEGIN HAMKOR CARD\nABC\nEND HAMKOR CARD")
    first.reads("lost or changed")
    mail(second, first)  # card
    mail(first, second)  # charter
    for terminal in (first, second):
        terminal.answers("the same words?", "y")
    mail(second, first)  # signed
    mail(first, second)  # invitation
    mail(second, first)  # its certificate
    for terminal in (first, second):
        terminal.reads("The network is founded")
        terminal.ends()
    assert open_home(tmp_path / "scc" / ".hamkor").charter().threshold == 1
    nodes = [Terminal(tmp_path / agency, "hamkor run") for agency in ("mia", "scc")]
    try:
        for node in nodes:
            node.reads("ready")
    finally:
        for node in nodes:
            node.stop()


@pytest.mark.medium
def test_a_team_that_pays_for_each_megabyte_is_set_to_one_link(tmp_path: Path) -> None:
    office = Office(tmp_path / "net", 1)
    first = office.nodes[0]
    first.home.card_path.write_bytes(encode_card_file(Card("node", first.key.public, first.name, "mia"), first.key))
    office.ok(0, "invite", "-o", tmp_path / "invitation")
    team = QuickTerminal(tmp_path / "team", "hamkor setup ../invitation --agency mia --name Node-0 --unit v")
    team.answers("the same words?", "y")
    team.reads("mia has a certified node called node-0 already")
    team.answers("node called? >", "v")
    team.answers("Do you pay per megabyte for this connection?", "y")
    team.answers("start unattended, without a passphrase? [y/N]", "y")
    team.ends()
    assert not has_passphrase(open_home(tmp_path / "team" / ".hamkor"))
    assert open_home(tmp_path / "team" / ".hamkor").settings.links == 1


@pytest.mark.medium
def test_founder_is_asked_everything_before_the_others_are_called(tmp_path: Path) -> None:
    plan = "--agency mia --title M --network n --count 2 --name hq --unit hq --kdf interactive"
    first = QuickTerminal(tmp_path, f"hamkor found {plan} --listen /ip4/127.0.0.1/tcp/{free_ports(1)[0]}")
    first.answers("[1] >", "")
    first.answers("start unattended, without a passphrase? [y/N]", "")
    for question in ("passphrase for M", "Repeat the passphrase", "passphrase for node hq", "Repeat the passphrase"):
        first.answers(question, "long secret")
    first.reads("can be reached only from this machine")
    first.reads("hamkor found 127.0.0.1")
    first.stop()


def test_short_passphrase_is_refused_and_another_is_asked_for(tmp_path: Path) -> None:
    founder = QuickTerminal(tmp_path, "hamkor agency new mia --title M --key mia.key --kdf interactive")
    founder.answers("Choose a passphrase", "short")
    founder.reads("needs at least 8 characters")
    founder.answers("Choose a passphrase", "five words are long enough")
    founder.answers("Repeat the passphrase", "five words are long enough")
    founder.ends()
    assert founder.seen.count("at least 8") == 1
    assert "differ" not in founder.seen


@pytest.mark.medium
def test_founder_is_asked_again_after_wrong_words_or_an_invalid_short_name(tmp_path: Path) -> None:
    host_port, guest_port = free_ports(2)
    host = founder(tmp_path / "mia", "hamkor found", "mia", host_port, ("Uzbekistan", "2"), QuickTerminal)
    host.reads("hamkor found")
    host.reads("\r\n")
    words = CODE.search(host.seen)[1]
    mistyped = ("b" if words[0] != "b" else "d") + words[1:]
    options = f"--no-passphrase --kdf interactive --listen 127.0.0.1:{guest_port}"
    guest = QuickTerminal(tmp_path / "scc", f"hamkor found 127.0.0.1:{host_port} {mistyped} {options}")
    guest.answers("words again", words)
    guest.answers("short name", "Customs")
    guest.reads("small Latin letters")
    guest.answers("short name", "scc")
    guest.reads("full name")
    guest.stop()
    host.stop()
