"""An officer's key that is open for a shift: it signs and opens boxes as before, and the secret stays where it is."""

import os
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from types import SimpleNamespace

import pytest

from keys.errors import KeyFileError
from keys.keeper import KeptKey
from keys.keyfile import KeyOwner, create_key_file
from keys.locked_memory import Guarded
from keys.sealing import SealingPair, Secret, seal_secret, sealing_public
from keys.signing import PublicKey, SigningKey
from keys.unlocked_key import SOCKET, OpenedKey, find_unlocked_key, own_folder
from node.cli import main
from node.cli.views.unlocked_key import opened_rows, opened_view
from node.system.subprocesses import python
from tests.support.cluster import CHEAP

WORDS = b"sir"


@pytest.fixture(autouse=True)
def account(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """An account of its own: nothing is open for it, and it has no key."""
    for name, folder in (("XDG_RUNTIME_DIR", "run"), ("HOME", "me"), ("HAMKOR_HOME", "node")):
        (tmp_path / folder).mkdir()
        monkeypatch.setenv(name, str(tmp_path / folder))
    monkeypatch.setattr("keys.unlocked_key.gettempdir", lambda: str(tmp_path))
    monkeypatch.setattr(
        "node.cli.commands.trust.unlock.close_to_others", lambda: ""
    )  # it would hold for all other tests
    monkeypatch.delenv("HAMKOR_KEY", raising=False)
    yield tmp_path
    while (left := find_unlocked_key()) is not None:
        left.forget()


def key_file(folder: Path, name: str, rank: str = "officer") -> tuple[Path, SigningKey]:
    """A key of somebody in mia."""
    key = SigningKey.from_seed(name.encode().ljust(32, b"."))
    create_key_file(folder / f"{name}.key", key, WORDS, KeyOwner(key.public, rank, name, "mia", ""), cost=CHEAP)
    return folder / f"{name}.key", key


def hamkor(*words: str, give: bytes = b"") -> int:
    """Run a command, which is given a passphrase where there is one."""
    if not give:
        return main(words)
    reading, writing = os.pipe()
    os.write(writing, give + b"\n")
    os.close(writing)
    try:
        return main([*words, "--passphrase-fd", str(reading)])
    finally:
        os.close(reading)


def unlocked(path: Path, *more: str) -> OpenedKey:
    """The key of a file, opened."""
    assert hamkor("unlock", "--key", str(path), *more, give=WORDS) == 0
    found = find_unlocked_key()
    assert found is not None
    return found


def until(holds: Callable[[], bool]) -> None:
    """Wait for what another process does."""
    while not holds():
        time.sleep(0.01)


def test_opened_key_signs_and_opens_boxes_as_the_key_itself(account: Path) -> None:
    path, key = key_file(account, "tosheva")
    held = unlocked(path)
    assert (held.public, held.path, held.owner.name) == (key.public, path, "tosheva")
    assert [held.sign(text) for text in (b"", b"a", b"a" * 5000)] == [key.sign(t) for t in (b"", b"a", b"a" * 5000)]
    assert not hasattr(held, "seed")
    secret, reader = Secret(b"\x09" * 32), sealing_public(key.public)
    assert reader is not None
    box = seal_secret(secret, key.public, reader)
    assert box is not None
    assert SealingPair.of(held).public == SealingPair.of(key).public
    assert SealingPair.of(held).open(box, key.public) == SealingPair.of(key).open(box, key.public) == secret
    for wrong in (b"", box[:-1], box[:-1] + bytes([box[-1] ^ 1]), box + b"."):
        assert SealingPair.of(held).open(wrong, key.public) is None


def test_it_is_open_until_lock(account: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path, _key = key_file(account, "tosheva")
    held = unlocked(path, "--for", "90m")
    assert 5390 < held.left_s <= 5400
    assert "tosheva (mia)" in capsys.readouterr().out
    assert hamkor("lock") == 0
    with pytest.raises(KeyFileError, match="hamkor unlock"):
        held.sign(b"a")
    until(lambda: not (own_folder() / SOCKET).exists())
    assert find_unlocked_key() is None
    assert hamkor("lock") == 1


_KEEPER_WITH_A_CLOCK = """
import os, sys
from keys import keeper
keeper.seconds_since_boot = lambda: os.path.getsize(sys.argv[1])
keeper._SOCKET_CHECK_S = 0.01
sys.exit(keeper.main())
"""


def test_it_ends_after_its_time(account: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    clock = account / "clock"  # the size of this file is the keeper's time in seconds
    clock.touch()
    command = [sys.executable, "-c", _KEEPER_WITH_A_CLOCK, str(clock)]
    monkeypatch.setattr(
        "node.cli.commands.trust.unlock.python",
        lambda module: (command, python(module)[1]) if module == "keys.keeper" else python(module),
    )
    path, key = key_file(account, "tosheva")
    held = unlocked(path, "--for", "1m")
    os.truncate(clock, 59)
    assert held.sign(b"a") == key.sign(b"a")
    os.truncate(clock, 60)
    until(lambda: not (own_folder() / SOCKET).exists())
    assert find_unlocked_key() is None
    with pytest.raises(KeyFileError, match="hamkor unlock"):
        held.sign(b"a")


@pytest.mark.parametrize("words", ["25h", "0m", "8", "-1h", "1d", "8 h", "٨h", ""])
def test_other_times_are_refused(account: Path, words: str) -> None:
    path, _key = key_file(account, "tosheva")
    assert hamkor("unlock", "--key", str(path), f"--for={words}", give=WORDS) == 2
    assert find_unlocked_key() is None


def test_wrong_passphrase_opens_nothing(account: Path) -> None:
    path, _key = key_file(account, "tosheva")
    assert hamkor("unlock", "--key", str(path), give=b"sit") == 4
    assert find_unlocked_key() is None


@pytest.mark.parametrize("rank", ["agency", "admin", "node"])
def test_only_an_officers_key_is_kept(account: Path, rank: str, capsys: pytest.CaptureFixture[str]) -> None:
    path, _key = key_file(account, "mia", rank)
    assert hamkor("unlock", "--key", str(path), give=WORDS) == 4
    assert "only an officer's key" in capsys.readouterr().err
    assert find_unlocked_key() is None


@pytest.mark.parametrize("folder", ["", "me", "node"])
def test_account_of_several_officers_is_refused(account: Path, folder: str, capsys: pytest.CaptureFixture[str]) -> None:
    (account / "node" / "hamkor.toml").write_text("")
    path, _key = key_file(account, "tosheva")
    key_file(account, "mia", "agency")  # that of the agency is no other officer's
    key_file(account / folder, "karimov")
    assert hamkor("unlock", "--key", str(path), give=WORDS) == 4
    assert "this account also has the key of karimov" in capsys.readouterr().err
    assert find_unlocked_key() is None


def test_another_officer_cannot_open_theirs_meanwhile_and_the_same_one_can(account: Path) -> None:
    unlocked(key_file(account, "tosheva")[0])
    (account / "other").mkdir()
    path, _key = key_file(account / "other", "karimov")
    (account / "tosheva.key").rename(account / "aside")
    assert hamkor("unlock", "--key", str(path), give=WORDS) == 4
    (account / "aside").rename(account / "tosheva.key")
    assert unlocked(account / "tosheva.key", "--for", "1h").left_s <= 3600


def test_folder_that_others_reach_is_not_used(account: Path) -> None:
    (account / "run" / "hamkor").mkdir(mode=0o755)
    assert own_folder() == account / f"hamkor-{os.getuid()}"
    (account / f"hamkor-{os.getuid()}").rmdir()
    (account / f"hamkor-{os.getuid()}").symlink_to(account / "me")
    with pytest.raises(KeyFileError, match="no private folder"):
        own_folder()


def test_what_is_no_request_ends_that_caller_only(account: Path) -> None:
    held = unlocked(key_file(account, "tosheva")[0])
    for request in (b"x", b"w" * 70_000, b"o", b""):
        with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as stream:
            stream.connect(str(own_folder() / SOCKET))
            stream.send(request)
            assert stream.recv(100) in (b"", b"=")
    assert len(held.sign(b"a")) == 64


def test_key_goes_when_its_socket_does(account: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    held = unlocked(key_file(account, "tosheva")[0])
    (own_folder() / SOCKET).unlink()  # as at the end of a login
    with suppress(KeyFileError):
        held.sign(b"a")  # it may be answering still, and no more than that
    with pytest.raises(KeyFileError, match="the key has been locked"):
        held.sign(b"a")


def test_system_that_swaps_is_told(monkeypatch: pytest.MonkeyPatch) -> None:
    assert Guarded().why == ""
    monkeypatch.setattr("keys.locked_memory.lib", SimpleNamespace(sodium_mlock=lambda *_: -1))
    why = Guarded().why
    assert "swap" in why
    held = SimpleNamespace(owner=KeyOwner(PublicKey(b"a" * 32), "officer", "t", "mia", ""), path=Path(), left_s=1)
    held.why = (why,)
    assert [text for _label, text in opened_rows(opened_view(held))][1:] == [why]  # type: ignore[arg-type]


@pytest.mark.live
def test_key_closes_with_the_terminal_at_which_it_was_opened(account: Path) -> None:
    path, _key = key_file(account, "tosheva")
    (account / "words").write_bytes(WORDS)
    ours, theirs = os.openpty()
    script = f'"$0" -m node.cli unlock --key {path} --passphrase-fd 9 9<{account}/words && read line'
    with subprocess.Popen(["setsid", "--ctty", "--wait", "sh", "-c", script, sys.executable], stdin=theirs) as shell:
        until(lambda: find_unlocked_key() is not None or shell.poll() is not None)
        held = find_unlocked_key()
        signed = held is not None and held.sign(b"a")
        os.write(ours, b"\n")
    os.close(ours)
    os.close(theirs)
    assert signed
    assert find_unlocked_key() is None


def test_an_opened_secret_is_wiped_once_it_is_sent() -> None:
    key = KeptKey(lambda place: place.__setitem__(slice(None), bytes(32)))
    secret, sent = Secret(b"\x09" * 32), []
    key.send_unsealed(
        seal_secret(secret, key.public, sealing_public(key.public)), lambda view: sent.extend([bytes(view), view])
    )
    assert (sent[0], bytes(sent[1])) == (b"=" + secret, bytes(33))
