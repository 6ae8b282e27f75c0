"""`found` and `setup` after something went wrong, and where a new node listens."""

import os
import shutil
from pathlib import Path

import pytest

from keys.errors import StorageError
from node.app.core.store import open_reader
from node.app.enrolment.invitation import invitation_of
from node.app.enrolment.new_home import own_key
from node.cli import main
from node.home import open_home

pytestmark = pytest.mark.live
NODE = "--name hq --unit hq --no-passphrase --kdf interactive --yes"
FOUND = f"--home hq found --agency mia --title M --network n --count 1 {NODE}"


@pytest.fixture(autouse=True)
def _in_a_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def hamkor(line: str, passphrase: bytes = b"long secret") -> int:
    reading, writing = os.pipe()
    os.write(writing, passphrase + b"\n")
    os.close(writing)
    with os.fdopen(reading, "rb"):
        return main([*line.split(), "--passphrase-fd", str(reading)])


@pytest.mark.parametrize("wrong", ["--unit A/B", "--threshold 2", "--listen /ip4/127.0.0.1", "--network " + "n" * 999])
def test_what_is_wrong_is_said_before_anything_is_made(wrong: str) -> None:
    assert hamkor(f"{FOUND} {wrong}") == 2
    assert not list(Path().iterdir())


def test_an_empty_line_of_windows_is_no_passphrase() -> None:
    assert hamkor(FOUND, b"\xef\xbb\xbf\r") == 4


@pytest.mark.medium
def test_a_failed_founding_can_be_repeated_and_a_finished_one_names_its_key(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def full(*_: object) -> None:
        raise StorageError("the disk is full")

    with monkeypatch.context() as patch:
        patch.setattr("node.client.connection._Direct.submit", full)
        assert hamkor(FOUND) == StorageError.exit_code
    assert not Path("hq").exists()
    assert hamkor(FOUND) == 0
    shutil.rmtree("hq")
    assert hamkor(FOUND) == 12
    assert "--key mia-2.key" in capsys.readouterr().err
    assert hamkor(f"{FOUND} --key mia-2.key") == 0


@pytest.mark.medium
def test_a_new_node_says_where_it_listens_and_invites_to_where_it_is_now(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr("node.app.enrolment.new_home.machine_hosts", lambda: ["2001:db8::1"])
    monkeypatch.setattr("node.app.enrolment.invitation.machine_hosts", lambda: ["2001:db8::7"])
    assert hamkor(FOUND) == 0
    assert "port 4090 on all network interfaces (IPv4, IPv6)" in capsys.readouterr().out
    [address] = invitation_of(open_home(Path("hq")))[0].addresses
    assert address.startswith("/ip6/2001:db8::7/tcp/4090/p2p/")


@pytest.mark.medium
def test_setup_with_the_root_key_brings_its_own_certificate(capsys: pytest.CaptureFixture[str]) -> None:
    assert hamkor(FOUND) == hamkor("--home hq invite -o invitation") == 0
    assert hamkor(f"--home new setup invitation --key mia.key {NODE} --name hq-2", b"wrong") == 4
    assert not Path("new").exists()
    assert hamkor(f"--home new setup invitation --key mia.key {NODE} --name hq-2") == 0
    Path("mail").write_text(capsys.readouterr().out)
    assert main(["--home", "hq", "join", "mail"]) == 0
    first, new = open_home(Path("hq")), open_home(Path("new"))
    with open_reader(first) as ledger:
        assert ledger.authority.is_node(own_key(new))
    assert first.settings.fetch_kib_max == new.settings.fetch_kib_max == 65536
