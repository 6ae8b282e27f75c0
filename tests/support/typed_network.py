"""A network of several agencies that was founded at the command line."""

import json
from pathlib import Path
from typing import Any

import pytest

from keys.keyfile import COSTS
from tests.support.cluster import CHEAP
from tests.support.copied_keys import copy_with_keys
from tests.support.ports import lasting_port
from tests.support.shell import SECRET, Shell

AGENCIES = ("mia", "scc", "sss")


class Network:
    """Three agencies with a node each, `mia`, `scc` and `sss`, that know each other's certificates, none running;
    an admin and two officers of scc.
    """

    def __init__(self, folder: Path) -> None:
        self.shell = Shell(folder)
        self.folder = folder

    @classmethod
    def copy_of(cls, original: Path, folder: Path) -> "Network":
        copy_with_keys(original, folder)
        return cls(folder)

    def found(self) -> None:
        for name in AGENCIES:
            self.run("agency", "new", name, "--title", f"Agency {name}", "--key", f"{name}.key", "--kdf", "interactive")
        self.run("charter", "draft", *(f"{name}.card" for name in AGENCIES), "--network", "test", "--threshold", 2,
                 "-o", "charter", secret=None)  # fmt: skip
        for name in AGENCIES:
            self.run("charter", "sign", "charter", "--key", f"{name}.key")
        for name in AGENCIES:
            self.run("--home", name, "init", "--charter", "charter", "--name", f"{name}-hq", "--agency", name,
                     "--no-passphrase", "--listen", f"/ip4/127.0.0.1/tcp/{lasting_port()}", secret=None)  # fmt: skip
            self.run("--home", name, "certify", f"{name}/node.card", "--key", f"{name}.key")
        for name, role in (("chief", ("--role", "admin")), ("tosheva", ()), ("karimov", ())):
            self.run("officer", "new", "--name", name.title(), "--agency", "scc", "--unit", "imt-4", *role,
                     "-o", f"{name}.key", "--kdf", "interactive")  # fmt: skip
        self.run("--home", "scc", "certify", "chief.card", "tosheva.card", "--key", "scc.key")
        self.run("--home", "scc", "certify", "karimov.card", "--key", "chief.key")
        for name in AGENCIES:
            self.run("--home", name, "invite", "-o", f"{name}.invitation", secret=None)
        for name in AGENCIES:
            for other in AGENCIES:
                self.run("--home", name, "join", f"{other}.invitation", secret=None)

    def run(self, *words: object, secret: str | None = SECRET) -> Any:
        """The JSON of a command that must succeed."""
        status, out, error = self.shell.here(*words, "--json", secret=secret)
        assert status == 0, (words, status, error)
        return json.loads(out)

    def text(self, *words: object, secret: str | None = None) -> str:
        """What a command that must succeed prints."""
        status, out, error = self.shell.here(*words, secret=secret)
        assert status == 0, (words, status, error)
        return out

    def refused(self, *words: object, secret: str | None = None) -> tuple[int, str]:
        """Exit status and the one sentence of a command that must fail."""
        status, _, error = self.shell.here(*words, secret=secret)
        assert status != 0, words
        assert error.count("\n") == 1, error
        return status, error

    def write(self, who: str, *words: object, home: str = "scc") -> str:
        """The id of an entry that an officer writes."""
        return str(self.run("--home", home, *words, "--key", f"{who}.key")["ids"][0])

    def pass_on(self, source: str, *homes: str) -> None:
        """Carry what one home holds to others."""
        self.run("--home", source, "export", f"{source}.bundle", secret=None)
        for home in homes:
            self.run("--home", home, "import", f"{source}.bundle", secret=None)


@pytest.fixture
def network(original_network: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Network:
    """See `Network`. Its passphrases could be guessed, since many commands open the keys."""
    monkeypatch.setitem(COSTS, "interactive", CHEAP)
    return Network.copy_of(original_network, tmp_path)
