"""Calls the stages of the write path without a command line, in the town of `sealed_town.py`."""

from contextlib import chdir, contextmanager
from dataclasses import replace
from pathlib import Path

import pytest

from keys.keyfile import load_key_file
from node.app.core.session import Session
from node.app.writing.path import write_record, write_step
from node.app.writing.target import Target, target_of
from node.text.prompter import Unattended, prompting
from tests.support.clerk import Typist
from tests.support.sealed_town import PASSPHRASE, Town, prompted

RECORD = bytes.fromhex("ab" * 32)
ALERT = {"kind": "alert", "status": "actual", "to": ["scc-hq"], "instruction": "Stop"}
EXHIBIT = {"exhibit_no": "1", "object": "bag"}
CONDITION = {"seal_no": "A1", "net_mass_g": "10"}


@pytest.fixture(scope="module")
def shared_town(town_folder):
    """One town for all tests of a file."""
    with chdir(town_folder):
        yield Town()


def session_of(officer="Karimov", at="mia-hq", **options):
    """Return a new session in which the officer's key is unlocked."""
    path = Path(f"{officer}.key")
    session = Session(command="test", home_option=Path(at), key_option=path, **options)
    session.memory.unlocked[path] = load_key_file(path, PASSPHRASE.encode())
    return session


def add(type_name, fields, by="Karimov", readers=None):
    """Write a record unseen, and return its id."""
    with prompting(Unattended()):
        return write_record(session_of(by, yes=True), type_name, fields, readers=readers).ids[0].hex()


def add_step(record, step, fields, by="Karimov"):
    """Write a step unseen, and return its id."""
    session = session_of(by, yes=True)
    with prompting(Unattended()):
        return write_step(session, target_of(session, record), step, fields).ids[0].hex()


def make_target(type_name="case", values=None, **details):
    """Return a plain record of mia that is in no ledger."""
    target = Target(RECORD, type_name, "mia", "", RECORD.hex(), {}, values or {}, {}, {})
    return replace(target, **details)


class _Witness(Typist):
    def __init__(self, answers, *, is_present):
        super().__init__(answers)
        self.notices = []
        self._is_present = is_present

    @property
    def texts(self):
        return [notice.text for notice in self.notices]

    def is_present(self):
        return self._is_present

    def is_person(self):
        return False  # so that the wording does not depend on where the tests' output goes

    def notify(self, notice):
        self.notices.append(notice)


@contextmanager
def as_person(*answers):
    """Answer as a `Typist` does. Yields an object with the `notices`, their `texts` and the `questions`."""
    witness = _Witness(answers, is_present=True)
    with prompted(witness):
        yield witness


@contextmanager
def as_script():
    """The same if nobody is there to be asked."""
    witness = _Witness((), is_present=False)
    with prompted(witness):
        yield witness
