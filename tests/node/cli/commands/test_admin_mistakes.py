"""What an admin is told after the usual mistakes, and that a passphrase is not asked for needlessly."""

import getpass
import os
import re
import shlex
import subprocess
import sys
import termios
from collections.abc import Iterator
from pathlib import Path

import pytest

from keys.errors import PassphraseError
from node.app.core import passphrase
from node.app.enrolment.visit import why_not_certified
from node.cli.terminal.prompter import TerminalPrompter
from node.system.descriptors import wait_readable
from node.system.suggested_commands import suggesting_with
from node.text.i18n import LANGUAGES, _, use
from node.text.prompter import prompting
from tests.support.shell import SECRET
from tests.support.typed_network import Network, network

__all__ = ["network"]


@pytest.fixture
def prompts(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> list[str]:
    """The passphrase prompts that were shown. Each is answered correctly."""
    shown: list[str] = []
    monkeypatch.setenv("HOME", str(tmp_path / "account"))
    monkeypatch.setattr(getpass, "getpass", lambda prompt: shown.append(prompt) or SECRET)
    monkeypatch.setattr(TerminalPrompter, "can_ask_passphrase", lambda _self: True)
    return shown


@pytest.fixture
def terminal(monkeypatch: pytest.MonkeyPatch) -> Iterator[tuple[int, int]]:
    """The keyboard's and the program's end of a terminal, which is standard input."""
    keyboard, program = os.openpty()
    with open(keyboard), open(program) as stdin:  # noqa: PTH123
        monkeypatch.setattr(sys, "stdin", stdin)
        yield keyboard, program


@pytest.mark.medium
def test_refusal_that_needs_no_passphrase_comes_before_the_prompt(network: Network, prompts: list[str]) -> None:
    network.run("--home", "scc", "revoke", "Karimov", "--reason", "left", "--key", "scc.key", "--yes")
    network.run("--home", "scc", "revoke", "Chief", "--reason", "left", "--key", "scc.key", "--yes")
    network.run("agency", "new", "ncdc", "--title", "NCDC", "--key", "ncdc.key", "--kdf", "interactive")
    for line, reason in {
        "--home scc certify tosheva.card --key mia.key": "mia can certify only its own",
        "--home scc certify tosheva.card --key chief.key": "was revoked",
        "--home scc unit imt-4 --title Four --key ncdc.key": "has no certificate",
        "--home scc team imt-4 nobody --key scc.key": "no member nobody",
        "--home scc desk --phone 102 --unit imt-4 --key scc.key --yes": "a unit of your own agency",
        "--home scc invite --key scc.key": "start the node first: hamkor --home scc run",
        "--home scc add case title=Route --key karimov.key": "was revoked",
        "--home scc rekey --key tosheva.key --hand-to karimov.key": "was revoked",
        "--home scc rekey --key tosheva.key -o nowhere/new.key": "there is no folder nowhere",
        "--home new setup scc.invitation --agency mia --key scc.key": "cannot certify a node of mia",
        "officer new --name New --agency scc -o nowhere/new.key": "there is no folder nowhere",
        "charter sign charter --key ncdc.key": "not the root key of any agency",
    }.items():
        status, _printed, error = network.shell.here(*line.split())
        assert (status != 0, reason in error, prompts) == (True, True, []), (line, error)
    network.text("--home", "scc", "unit", "imt-4", "--title", "Four", "--key", "scc.key")
    assert len(prompts) == 1


@pytest.mark.medium
def test_unlock_is_suggested_only_where_it_would_work(network: Network, prompts: list[str]) -> None:
    def errors_of_two_writes() -> str:
        (network.folder / "tosheva.key.asked").unlink(missing_ok=True)
        words = ("--home", "scc", "add", "case", "title=Route", "--key", "tosheva.key")
        return "".join(network.shell.here(*words)[2] for _write in range(2))

    assert "unlock" not in errors_of_two_writes()
    assert "each officer needs a separate account" in network.refused("unlock", "--key", "tosheva.key")[1]
    (network.folder / "karimov.key").unlink()
    assert "once per shift: hamkor --home scc unlock --key tosheva.key\n" in errors_of_two_writes()


def test_suggested_commands_keep_the_node_folder(network: Network, monkeypatch: pytest.MonkeyPatch) -> None:
    home = "it's {id}"
    (network.folder / "scc").rename(network.folder / home)
    for language in LANGUAGES:
        error = network.refused("--home", home, "--lang", language, "invite")[1]
        command = re.search(r"hamkor --home .*? run\b", error)[0]
        echoed = subprocess.run(["bash", "-c", f"printf '%s\\n' {command}"], capture_output=True, text=True, check=True)
        assert echoed.stdout.splitlines() == ["hamkor", "--home", home, "run"]
    (network.folder / home).rename(network.folder / "scc")
    assert "on the other node run: hamkor export" in network.text("--home", "scc", "heads", "-o", "scc.heads")
    for command in network.text("--home", "scc", "rekey").splitlines()[-2:]:
        assert command.startswith("  hamkor --home scc ")
        network.text(*shlex.split(command)[1:], *["--yes"] * ("revoke" in command), secret=SECRET)
    monkeypatch.setenv("HAMKOR_HOME", "scc")
    assert "start the node first: hamkor run;" in network.refused("--home", "scc", "invite")[1]


def test_values_in_a_message_are_never_taken_for_its_commands() -> None:
    use("en")
    with suggesting_with(lambda name: f"hamkor --home x {name}"):
        text = _("{text}; see hamkor status, hamkor import-csv").format(text="hamkor run")
    assert text == "hamkor run; see hamkor --home x status, hamkor import-csv"


def test_what_is_typed_while_a_passphrase_is_checked_is_neither_shown_nor_left_for_the_shell(
    network: Network, terminal: tuple[int, int], monkeypatch: pytest.MonkeyPatch
) -> None:
    keyboard, program = terminal
    echoes = []

    def refuse(_path: Path, _passphrase: bytes) -> None:
        echoes.append(bool(termios.tcgetattr(program)[3] & termios.ECHO))
        if len(echoes) == 1:
            os.write(keyboard, b"my secret\n")
            wait_readable([program])  # the kernel passes it on in the background
        raise PassphraseError("wrong")

    monkeypatch.setattr(passphrase, "load_key_file", refuse)
    with prompting(TerminalPrompter()), pytest.raises(PassphraseError):
        passphrase.try_passphrases(network.folder / "scc.key", lambda: b"wrong")
    assert echoes == [False] * 3
    assert termios.tcgetattr(program)[3] & termios.ECHO
    os.write(keyboard, b"next command\n")
    assert os.read(program, 100) == b"next command\n"


@pytest.mark.medium
@pytest.mark.live
def test_audit_of_an_older_backup_says_what_to_run_and_still_fails(network: Network) -> None:
    network.text("--home", "scc", "copy", "old copy")
    network.write("tosheva", "add", "case", "title=Route")
    status, printed, _error = network.shell.here("audit", "old copy", "scc", "--charter", "charter", "--html", "a.html")
    explanation = printed.partition("all together: BEHIND: old copy ")[2]
    assert status == 1
    assert all(text in explanation for text in ("old copy lacks 1", "For a backup this is normal", "lost or withheld"))
    assert "For a backup this is normal" in (network.folder / "a.html").read_text()
    (command,) = (line for line in explanation.splitlines() if line.startswith("  hamkor"))
    assert network.text(*shlex.split(command)[1:]).startswith("old copy: SOUND")


@pytest.mark.parametrize(
    ("state", "inviting", "reason"),
    [
        ("waits", "mia", "The code is from mia"),
        ("refused", "mia", "The code is from mia"),
        ("waits", "scc", "without a key of scc"),
        ("refused", "scc", "did not confirm"),
    ],
)
def test_code_that_brings_no_certificate_is_explained(state: str, inviting: str, reason: str) -> None:
    use("en")
    assert reason in why_not_certified(state, "scc", inviting)
    assert why_not_certified("done", "scc", inviting) == ""
