"""The commands of the set-up warn of a mistake, or refuse it, while it can still be undone."""

import json
import sqlite3
from dataclasses import replace
from pathlib import Path

import pytest

from keys.keyfile import COSTS
from node.cli.commands.enrol.reachability import warn_if_unreachable
from node.home import Home, open_home
from node.home.layout import write_settings
from node.text.prompter import Prompter, prompting
from tests.support.cluster import CHEAP
from tests.support.shell import SECRET, Shell
from tests.support.typed_network import Network, network  # noqa: F401

FOUND = ("found", "--agency=mia", "--title=M", "--network=n", "--name=hq", "--unit=hq", "--no-passphrase", "--mail")
KDF = ("--kdf", "interactive")
WARNING = "a lost or stolen root key can never be replaced"


class Person(Prompter):
    """Answers no to every question, and picks the last of any options."""

    def is_present(self) -> bool:
        return True

    def agree(self, question: str, *, default: bool) -> bool:
        return False

    def choose(self, question: str, options) -> int:
        return len(options) - 1


@pytest.fixture
def shell(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Shell:
    monkeypatch.setitem(COSTS, "interactive", CHEAP)
    return Shell(tmp_path)


@pytest.mark.parametrize(("count", "threshold", "warns"), [(2, 2, True), (2, 1, False), (3, 3, True), (3, 2, False)])
def test_charter_in_which_all_must_agree_is_warned_of(shell: Shell, count: int, threshold: int, warns: bool) -> None:
    names = ("mia", "scc", "sss")[:count]
    for name in names:
        shell.ok("agency", "new", name, "--title", name, "--key", f"{name}.key", *KDF, secret=SECRET)
    cards = [f"{name}.card" for name in names]
    drafted = shell.here("charter", "draft", *cards, "--network=n", "--threshold", threshold, "-o", "charter")
    signed = shell.here("charter", "sign", "charter", "--key", "scc.key", secret=SECRET)
    for status, _printed, error in (drafted, signed):
        assert status == 0
        assert (WARNING in error, f"set the threshold to {count - 1}" in error) == (warns, warns)


def test_founder_who_waits_for_a_third_agency_has_made_nothing(shell: Shell) -> None:
    with prompting(Person()):
        status, _printed, error = shell.here("--home", "hq", *FOUND, "--count=2")
    assert status == 2
    assert WARNING in error
    assert not any(shell.folder.iterdir())


def test_old_sqlite_is_refused_before_a_root_key_is_made(shell: Shell, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sqlite3, "sqlite_version_info", (3, 34, 0))
    assert "needs SQLite 3.37" in shell.here("--home", "hq", *FOUND, "--count=1", *KDF, secret=SECRET)[2]
    assert not any(shell.folder.iterdir())


@pytest.mark.medium
def test_root_key_that_the_council_cannot_replace_is_never_retired(shell: Shell) -> None:
    assert WARNING in shell.here("--home", "hq", *FOUND, "--count=1", *KDF, secret=SECRET)[2]
    rekey = ("rekey", "--key", "mia.key", "-o", "new.key", *KDF)
    assert "could never be approved" in shell.here("--home", "hq", *rekey, secret=SECRET)[2]
    assert not (shell.folder / "new.key").exists()
    assert json.loads(shell.ok("--home", "none", *rekey, "--json", secret=SECRET))["retired"] is False
    shell.ok("--home", "hq", "unit", "imt-4", "--title", "Team", "--key", "mia.key", secret=SECRET)


@pytest.mark.medium
def test_council_and_names_are_guarded_in_a_working_network(network: Network) -> None:  # noqa: F811
    here = network.shell.here
    with prompting(Person()):
        assert here("--home", "scc", "rekey", "--key", "scc.key", "-o", "new.key", *KDF, secret=SECRET)[0] == 1
    assert not (network.folder / "new.key").exists()
    proposal = ("--home", "scc", "council", "propose", "threshold", 3, "--key", "scc.key", "--yes")
    assert WARNING in here(*proposal, secret=SECRET)[2]

    node = ("--agency=scc", "--unit=u", "--name=scc-hq", "--no-passphrase")
    network.text("--home", "new", "setup", "scc.invitation", *node)
    assert "certificate has not arrived yet" in here("--home=new", "desk", "--phone=102", "--key=scc.key")[2]
    assert (
        "two nodes will be called" in here("--home=scc", "certify", "new/node.card", "--key=scc.key", secret=SECRET)[2]
    )

    assert "only from this machine" in here("--home", "mia", "invite", "--text")[2]
    home = open_home(network.folder / "mia")
    write_settings(Home(home.path, replace(home.settings, announce=("/dns/hq.example/tcp/443",))))
    assert "WARNING" not in here("--home", "mia", "invite", "--text")[2]


@pytest.mark.parametrize(
    ("hosts", "warning"),
    [
        *(([host], "private address") for host in ("ip4/10.64.0.2", "ip4/192.168.1.5", "ip4/172.31.0.1")),
        *(([host], "private address") for host in ("ip4/100.72.3.4", "ip4/169.254.1.1", "ip6/fd00::2", "dns/pc.local")),
        *(([host], "only from this machine") for host in ("ip4/127.0.0.1", "ip6/::1", "dns/localhost")),
        *(([host], "") for host in ("ip4/192.0.2.7", "ip4/172.32.0.1", "ip6/2001:db8::7", "dns/hq.example")),
        (["ip4/127.0.0.1", "ip4/10.0.0.1"], "10.0.0.1 is a private address"),
        (["ip4/10.0.0.1", "ip4/192.0.2.7"], ""),
        ([], "no address"),
    ],
)
def test_address_that_others_cannot_reach_is_named(hosts, warning, capsys: pytest.CaptureFixture[str]) -> None:
    assert warn_if_unreachable([f"/{host}/tcp/4090" for host in hosts]) == bool(warning)
    assert warning in capsys.readouterr().err
