"""Where a passphrase comes from: a prompt or a descriptor, never an argument."""

import getpass
import os
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from keys.errors import KeyFileError, UsageError
from node.app.core.session import Session
from node.cli import main
from tests.support.cluster import Cluster


def ask(descriptor: int | None = None, *, new: bool = False) -> bytes:
    """What the commands call."""
    return Session(passphrase_fd=descriptor).passphrase("Z. Tosheva", new=new)


@pytest.fixture
def typed(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """What the person at the terminal will type, line by line; nothing more is end of file."""
    lines: list[str] = []

    def prompt(_: str) -> str:
        if not lines:
            raise EOFError
        return lines.pop(0)

    monkeypatch.setattr(getpass, "getpass", prompt)
    monkeypatch.setattr(sys.stdin, "isatty", lambda: True, raising=False)
    return lines


@pytest.fixture
def pipe() -> Iterator[tuple[int, int]]:
    """Reading end, writing end."""
    reading, writing = os.pipe()
    yield reading, writing
    os.close(reading)


def test_new_passphrase_is_asked_for_until_it_was_typed_twice(
    typed: list[str], capsys: pytest.CaptureFixture[str]
) -> None:
    typed += ["sir soz 1", "sir soz 1", "left over"]
    assert ask(new=True) == b"sir soz 1"
    assert typed == ["left over"]
    typed[:] = ["sir soz 1", "sit soz 1", "", "sir", "sir soz 1", "sir soz 1"]
    assert ask(new=True) == b"sir soz 1"
    told = capsys.readouterr().err
    assert "differ" in told
    assert told.count("at least 8 characters") == 2
    assert "--no-passphrase" not in told, "an officer's key must have one"


def test_empty_passphrase_for_a_node_names_the_option_that_does_without(
    typed: list[str], capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    charter = Cluster.found(tmp_path / "network", 1).nodes[0].home.charter_path
    typed.append("")
    words = ["init", "--charter", str(charter), "--name", "late", "--agency", "mia", "--unit", "late"]
    assert main(["--home", str(tmp_path / "late"), "--lang", "en", *words]) == 2
    assert "again with --no-passphrase" in capsys.readouterr().err


def test_known_passphrase_is_asked_for_once(typed: list[str]) -> None:
    typed += ["қора дори", "left over"]
    assert ask() == "қора дори".encode()
    assert typed == ["left over"]


def test_end_of_input_at_the_prompt_is_an_error(typed: list[str]) -> None:
    with pytest.raises(UsageError, match="no passphrase"):
        ask()


def test_empty_new_passphrase_is_refused_from_a_descriptor(pipe: tuple[int, int]) -> None:
    os.close(pipe[1])
    with pytest.raises(KeyFileError, match="at least 8 characters"):
        ask(pipe[0], new=True)


def test_descriptor_gives_one_line_and_leaves_the_rest(pipe: tuple[int, int]) -> None:
    os.write(pipe[1], b"first line\n{}\n")
    os.close(pipe[1])
    assert ask(pipe[0], new=True) == b"first line"
    assert os.read(pipe[0], 10) == b"{}\n"


def test_endless_passphrase_is_refused(pipe: tuple[int, int]) -> None:
    os.write(pipe[1], b"x" * 5000)
    os.close(pipe[1])
    with pytest.raises(UsageError, match="over 1024 bytes"):
        ask(pipe[0])


@pytest.mark.parametrize("descriptor", [-1, 999, 2**70])
def test_descriptor_that_is_not_open_is_misuse(descriptor: int) -> None:
    with pytest.raises(UsageError, match="cannot be read"):
        ask(descriptor)


def test_without_a_terminal_a_descriptor_is_asked_for(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys.stdin, "isatty", lambda: False, raising=False)
    with pytest.raises(UsageError, match="--passphrase-fd"):
        ask()


@pytest.mark.parametrize("passphrase", ["short", "етти та", "  seven 7  "])
def test_new_passphrase_of_fewer_than_eight_characters_is_refused(pipe, passphrase) -> None:
    os.write(pipe[1], f"{passphrase}\n{passphrase}\nсаккизта\n".encode())
    with pytest.raises(KeyFileError, match="at least 8 characters"):
        ask(pipe[0], new=True)
    assert ask(pipe[0]) == passphrase.encode(), "an old key still opens"
    assert ask(pipe[0], new=True) == "саккизта".encode()
