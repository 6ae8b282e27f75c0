"""Three agencies and a joint team, driven by commands in this process. No node runs: bundles carry entries."""

import io
import json
import os
import shlex
from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, chdir, contextmanager, redirect_stderr, redirect_stdout
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest

from keys.keyfile import COSTS
from node.cli import main
from node.cli.terminal.prompter import TerminalPrompter
from node.text.prompter import prompting
from tests.support.cluster import CHEAP
from tests.support.copied_keys import copy_with_keys

HOMES = {"mia-hq": "mia", "scc-hq": "scc", "imt-4": "scc"}
OFFICERS = {
    "mia": {"Karimov": "mia-hq", "Saidov": "mia-hq", "Yusupov": "imt-4"},
    "scc": {"Tosheva": "scc-hq", "Aliyev": "imt-4"},
    "sss": {"Umarov": "sss-hq"},
}
REPORT = "add intel report_no=1 reporting_unit=mia-hq source_grade=B info_grade=2"
PASSPHRASE = "a long pass phrase 1"
NODE = "--listen /ip4/127.0.0.1/tcp/0 --no-passphrase"


class Town:
    """The commands run in the current folder."""

    def run(self, line: str, by: str = "", at: str = "mia-hq", *, secret: bool = False) -> tuple[int, str, str]:
        """Exit status, answer and notes. by: whose key; secret: it needs a passphrase though nobody signs."""
        reading, writing = os.pipe()
        os.write(writing, f"{PASSPHRASE}\n".encode() * 2)
        os.close(writing)
        words = ["--home", at, *shlex.split(line), *(["--key", f"{by}.key"] if by else [])]
        out, err = io.StringIO(), io.StringIO()
        with redirect_stdout(out), redirect_stderr(err), patch.dict(COSTS, moderate=CHEAP):
            status = main([*words, *(["--passphrase-fd", str(reading)] if by or secret else [])])
        os.close(reading)
        return status, out.getvalue(), err.getvalue()

    def ok(self, line: str, by: str = "", at: str = "mia-hq", *, secret: bool = False) -> str:
        status, out, err = self.run(line, by, at, secret=secret)
        assert status == 0, (line, out, err)
        return out + err

    def refused(self, line: str, by: str = "", at: str = "mia-hq") -> str:
        status, out, err = self.run(line, by, at)
        assert status != 0, (line, out, err)
        return out + err

    def json(self, line: str, by: str = "", at: str = "mia-hq") -> Any:
        _status, out, err = self.run(f"{line} --json", by, at)
        assert out, err
        return json.loads(out)

    def report(self, words: str, by: str = "Karimov", at: str = "mia-hq") -> str:
        """Write a report; words: its text, then options."""
        return str(self.json(f"{REPORT} narrative={words} --yes", by, at)["ids"][0])

    def page(self, record: str, by: str = "", at: str = "mia-hq") -> str:
        return self.ok(f"show {record}", by, at)

    def card(self, name: str, agency: str, unit: str, file: str = "", more: str = "") -> str:
        self.ok(
            f"officer new --name '{name}' --agency {agency} --unit {unit} -o {file or name}.key {more}", secret=True
        )
        return f"{file or name}.card"

    def hire(self, name: str, agency: str, unit: str, file: str = "", at: str = "mia-hq", options: str = "") -> str:
        return self.ok(f"certify {self.card(name, agency, unit, file)} {options}", agency, at)

    def carry(self, source: str, *targets: str) -> None:
        """Bring all that one home holds to others."""
        Path("stick").unlink(missing_ok=True)
        self.ok("export stick", at=source)
        for target in targets:
            self.ok("import stick", at=target)

    def decide(self, motion: str) -> str:
        """Let mia propose and scc approve."""
        text = self.ok(f"council propose {motion} --yes", "mia")
        self.ok(f"council approve {self.run('council list --ids')[1].split()[-1]} --yes", "scc")
        return text

    def found(self) -> None:
        for agency in ("mia", "scc", "sss"):
            self.ok(f"agency new {agency} --title {agency}", agency)
        self.ok("charter draft mia.card scc.card sss.card --network town --threshold 2 -o charter")
        for agency in ("mia", "scc", "sss"):
            self.ok("charter sign charter", agency)
        for home, agency in HOMES.items():
            self.ok(f"init --charter charter --name {home} --agency {agency} --unit {home} {NODE}", at=home)
        for agency, officers in OFFICERS.items():
            cards = [
                self.card(name, agency, unit, more="--role coordinator" * (name == "Karimov"))
                for name, unit in officers.items()
            ]
            cards += [f"{home}/node.card" for home in HOMES if HOMES[home] == agency]
            self.ok(f"certify {' '.join(cards)}", agency)


@pytest.fixture
def town(original_town: Path, tmp_path: Path) -> Iterator[Town]:
    """A town of the test's own, as `Town.found` leaves it."""
    copy_with_keys(original_town, tmp_path)
    with chdir(tmp_path):
        yield Town()


class Person(TerminalPrompter):
    """Somebody who is present and gets the terminal's notices. Subclasses give the answers."""

    def is_present(self) -> bool:
        return True

    def check(self, checklist):
        """Leave a checklist as it is proposed, and keep what is undecided."""
        return checklist


class _Person(Person):
    def __init__(self, answers: Sequence[bool | None]) -> None:
        self.answers, self.questions = list(answers), list[str]()

    def choose(self, question: str, options: Sequence[str]) -> int:
        raise AssertionError(question, options)

    def agree(self, question: str, *, default: bool) -> bool:
        self.questions.append(question)
        answer = self.answers.pop(0)
        return default if answer is None else answer


@contextmanager
def prompted(person: Any) -> Iterator[list[str]]:
    """Commands ask this person, who must use up their `answers`; gives their `questions`."""
    with prompting(person):
        yield person.questions
    assert not person.answers


def answering(*answers: str) -> AbstractContextManager[list[str]]:
    """Somebody answers "yes", "no" or "enter" to exactly so many questions; gives the questions."""
    return prompted(_Person([None if answer == "enter" else answer == "yes" for answer in answers]))


def first_screen(town, monkeypatch, name, at="mia-hq"):
    with monkeypatch.context() as patch:
        patch.setenv("HAMKOR_KEY", f"{name}.key")
        return " ".join(town.run("", at=at)[1].split())
