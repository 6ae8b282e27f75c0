"""Officers of a `Town` who write without commands, which is quicker, and who ask the rules about unsigned changes."""

from collections.abc import Iterator, Sequence
from contextlib import chdir, contextmanager
from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import Any, Final

import pytest

from keys.keyfile import KeyOwner, load_key_file
from keys.signing import SigningKey
from node.app.core.session import Session, SessionMemory
from node.app.writing.change import RecordChange
from node.app.writing.findings import RuleFinding
from node.app.writing.read import read_correction, read_record, read_step
from node.app.writing.rules.common import Rules
from node.app.writing.rules.table import rules_of
from node.app.writing.signing import sign_changes
from node.app.writing.target import Target, target_of
from node.text.notices import Notice
from node.text.prompter import Prompter, prompting
from tests.support.sealed_town import PASSPHRASE, Town

PAST: Final = "2020-01-01 10:00"
FUTURE: Final = "2096-01-01 10:00"
MARKED: Final = {"tlp": "AMBER"}  # a value for the field `handling`


@pytest.fixture(scope="module")
def town(town_folder: Path) -> Iterator[Town]:
    """One town for all tests of a file."""
    with chdir(town_folder):
        yield Town()


class Officer:
    """Works at the node mia-hq in the current folder. Records are named by their ids.

    `add`, `fix` and `step` sign without asking the rules, as an earlier release or another program would.
    The methods `draft_…` return the same changes unsigned.
    """

    def __init__(self, name: str, **session_options: Any) -> None:
        self._name, self._session_options = name, session_options
        self._certified: dict[KeyOwner, KeyOwner] = {}  # so nobody may be renamed or transferred during the tests

    def with_options(self, **session_options: Any) -> "Officer":
        return Officer(self._name, **session_options)

    def start_session(self) -> Session:
        path = Path(f"{self._name}.key")
        memory = SessionMemory(unlocked={path: _unlock(path.absolute())}, certified=self._certified)
        return Session(home_option=Path("mia-hq"), key_option=path, memory=memory, **self._session_options)

    def load(self, record: str | Target) -> Target:
        """Return the record as it is now. One that is loaded already stays as it was then."""
        if isinstance(record, Target):
            return record
        return target_of(self.start_session(), record, content="why" in self._session_options)

    def draft_record(self, type_name: str, readers: Sequence[str] | None = None, **fields: Any) -> RecordChange:
        return read_record(self.start_session(), type_name, fields, readers=readers)

    def draft_fix(self, record: str | Target, /, **values: Any) -> RecordChange:
        return read_correction(self.start_session(), self.load(record), values)

    def draft_step(self, record: str | Target, step: str, **fields: Any) -> RecordChange:
        return read_step(self.start_session(), self.load(record), step, fields)

    def sign(self, change: RecordChange) -> str:
        session = self.start_session()
        session.yes = True  # which confirms the readers
        with listening():
            return sign_changes(session, [change]).ids[0].hex()

    def add(self, type_name: str, readers: Sequence[str] | None = None, **fields: Any) -> str:
        return self.sign(self.draft_record(type_name, readers, **fields))

    def fix(self, record: str | Target, /, **values: Any) -> str:
        return self.sign(self.draft_fix(record, **values))

    def step(self, record: str | Target, step: str, **fields: Any) -> str:
        return self.sign(self.draft_step(record, step, **fields))

    def rules(self, type_name: str) -> Rules:
        return rules_of(self.start_session(), type_name)

    def check(self, change: RecordChange) -> list[str]:
        """Return all findings about a change, each as `describe_finding` does. Clear targets are left out."""
        findings = self.rules(change.type).check(change)
        return [describe_finding(finding) for finding in findings if finding.notice.kind != "target" or finding.kind]

    def check_fix(self, record: str | Target, /, **values: Any) -> list[str]:
        return self.check(self.draft_fix(record, **values))

    def check_step(self, record: str | Target, step: str, **fields: Any) -> list[str]:
        return self.check(self.draft_step(record, step, **fields))

    def follow_up(self, *changes: RecordChange, ids: Sequence[str] = ()) -> list[Notice]:
        """Return what the officer is told once the changes are signed. Without `ids`, each has the id abab…ab."""
        entry_ids: list[Any] = [bytes.fromhex(id_) for id_ in ids or ["ab" * 32] * len(changes)]
        return [*self.rules(changes[0].type).follow_up([*zip(changes, entry_ids, strict=True)])]


KARIMOV: Final = Officer("Karimov")  # of the agency mia and the unit mia-hq
SAIDOV: Final = Officer("Saidov")  # his teammate
TOSHEVA: Final = Officer("Tosheva")  # of scc and scc-hq
UMAROV: Final = Officer("Umarov")  # of sss and sss-hq


@cache
def _unlock(path: Path) -> tuple[SigningKey, KeyOwner]:
    return load_key_file(path, PASSPHRASE.encode())


def imported(change: RecordChange) -> RecordChange:
    """Return a change as an import of a table would make it."""
    return replace(change, is_imported=True, position=change.position or str(change.after.get("import_key", "line 1")))


def in_file(change: RecordChange) -> RecordChange:
    """Return a change as one of many in a file."""
    return replace(change, position="line 7")


def describe_finding(finding: RuleFinding) -> str:
    """Return a finding's text, after a word for its effect.

    A "refusal" stops the write, and a "doubt" is a question. The others are only shown.
    """
    text = finding.notice.with_advice()
    if finding.error is not None:
        return f"refusal: {text}"
    if finding.kind:
        return f"doubt: {text} {finding.question or 'Is that what you mean?'}"
    if finding.notice.is_alarm:
        return f"alarm: {text}"
    return f"note: {text}"


class Listener(Prompter):
    """Keeps what it is told and asked. With an answer it is a person, who gives that answer to every question."""

    def __init__(self, answer: bool | None) -> None:
        self._answer = answer
        self.notices: list[Notice] = []
        self.questions: list[str] = []

    def is_present(self) -> bool:
        return self._answer is not None

    def notify(self, notice: Notice) -> None:
        self.notices.append(notice)

    def agree(self, question: str, *, default: bool) -> bool:
        self.questions.append(question)
        return bool(self._answer)

    def check(self, checklist):
        """Tick every row for yes, and leave the list as it is for no."""
        if checklist.needs_answer and self.agree(checklist.title, default=True):
            return checklist._replace(rows=[row._replace(is_ticked=True) for row in checklist.rows])
        return checklist

    def choose(self, question: str, options: Sequence[str]) -> int:
        """Take the first option for yes, and the second for no."""
        return 0 if self.agree(question, default=True) else 1


@contextmanager
def listening(*, answer: bool | None = None) -> Iterator[Listener]:
    listener = Listener(answer)
    with prompting(listener):
        yield listener
