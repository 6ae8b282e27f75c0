"""A write that fails either leaves nothing behind, or says that its entry is kept. That is never sent silently."""

import errno
import os
from collections.abc import Iterator
from pathlib import Path
from unittest.mock import patch

import pytest

from keys.errors import StorageError
from ledger.storage.lmdb_store import LmdbStorage
from node.app.core.session import Session
from node.app.core.typed_text import kept_until_signed, unsigned
from node.app.forms.questions import Answers
from node.app.records.drafts import keep, list_drafts
from node.app.submission.submit import submit_form
from node.client.writing import lock_key_file
from protocol.body import encode_record
from tests.support.sealed_town import Town, town

__all__ = ["town"]
SEIZURE = "add seizure seized_at='2026-03-14 21:15' region=Surxondaryo items='opiy 3 kg kukun'"
FULL = StorageError("the disk is full; nothing was changed")


def count_seizures(town: Town) -> int:
    return len(town.run("find type:seizure --format ids", "Karimov")[1].split())


def test_without_room_nothing_is_signed(town: Town) -> None:
    mark = Path("Karimov.key.mark").read_bytes()
    with patch.object(LmdbStorage, "free_bytes", return_value=0):
        status, _out, err = town.run(SEIZURE, "Karimov")
    assert (status, "no space left" in err) == (6, True)
    assert Path("Karimov.key.mark").read_bytes() == mark
    assert "signed earlier" not in town.ok(SEIZURE, "Karimov")
    assert count_seizures(town) == 1


@pytest.mark.parametrize(
    ("failure", "status", "options", "next_command"),
    [
        (FULL, 6, "", "news"),
        (OSError(errno.ENOSPC, "full"), 6, "--to mia-hq --yes", "add case title=Lochin"),
        (KeyboardInterrupt(), 7, "", "news"),
    ],
)
def test_a_signed_entry_is_said_to_be_kept_and_is_announced_when_it_is_sent(
    town: Town, failure: BaseException, status: int, options: str, next_command: str
) -> None:
    with patch("node.client.connection._Direct.submit", side_effect=failure):
        failed = town.run(f"{SEIZURE} {options}", "Karimov")
    assert failed[0] == status
    assert "Do NOT enter it again" in failed[2]
    assert "nothing was" not in failed[2]
    assert count_seizures(town) == 0
    assert "signed earlier" in "".join(town.run(next_command, "Karimov")[1:])
    assert count_seizures(town) == 1
    assert "signed earlier" not in "".join(town.run("news", "Karimov")[1:])


class PowerCut(BaseException):
    """Ends a command without running any of its handlers for errors."""


def sign_before_a_cut(town: Town) -> None:
    with patch("node.client.connection._Direct.submit", side_effect=PowerCut), pytest.raises(PowerCut):
        town.run(SEIZURE, "Karimov")


@pytest.mark.parametrize("command", ["", "status", "status --json", "handover", "news"])
def test_what_was_signed_before_a_power_cut_is_sent_and_announced_once(
    town: Town, monkeypatch: pytest.MonkeyPatch, command: str
) -> None:
    sign_before_a_cut(town)
    monkeypatch.setenv("HAMKOR_KEY", "Karimov.key")
    assert "signed earlier" in "".join(town.run(command)[1:])
    assert count_seizures(town) == 1
    assert "signed earlier" not in "".join(town.run(command)[1:])


def test_entry_that_cannot_be_sent_is_announced_and_a_stored_one_is_not(town: Town) -> None:
    town.ok(SEIZURE, "Karimov")
    with patch.object(LmdbStorage, "free_bytes", return_value=0):
        assert "kept with your key" not in town.run("news", "Karimov")[2]
    sign_before_a_cut(town)
    with patch.object(LmdbStorage, "free_bytes", return_value=0):
        assert "still cannot be sent" in town.run("news", "Karimov")[2]


def test_reading_does_not_wait_for_a_command_that_is_signing(town: Town) -> None:
    sign_before_a_cut(town)
    with lock_key_file(Path("Karimov.key")):
        assert "signed" not in town.run("news", "Karimov")[2]
    assert count_seizures(town) == 0


def test_key_that_last_wrote_at_another_node_raises_no_alarm(town: Town) -> None:
    town.carry("mia-hq", "scc-hq")
    town.ok("add case title=Birinchi", "Karimov")
    town.ok("add case title=Ikkinchi", "Karimov")
    notes = town.run("news", "Karimov", at="scc-hq")[2]
    assert "lacks what Karimov signed last" in notes
    assert "cannot be sent" not in notes


@pytest.fixture
def session(town: Town) -> Iterator[Session]:
    reading, writing = os.pipe()
    os.write(writing, b"a long pass phrase 1\n" * 4)
    os.close(writing)
    yield Session(command="new", home_option=Path("mia-hq"), key_option=Path("Karimov.key"), passphrase_fd=reading)
    os.close(reading)


CUTS = [  # where the power fails, and whether the text is signed by then
    ("node.client.writing.remember", False),
    ("node.client.connection._Direct.submit", True),
    ("keys.files._delete", True),
]


@pytest.mark.parametrize(("place", "is_signed"), CUTS)
def test_draft_is_offered_after_a_power_cut_only_if_it_is_unsigned(
    town: Town, session: Session, place: str, is_signed: bool
) -> None:
    answers = Answers("case", {"title": ["Lochin"]}, given={"title": "Lochin"}, began_ms=1)
    assert keep(session, answers)
    with patch(place, side_effect=PowerCut), pytest.raises(PowerCut):
        submit_form(session, [], answers)
    town.ok("add case title=Boshqa", "Karimov")  # the mark has moved on
    assert len(list(list_drafts(session, "case"))) == (not is_signed)
    assert len(town.run("find lochin --format ids", "Karimov")[1].split()) == is_signed


@pytest.mark.parametrize(("place", "is_signed"), CUTS)
def test_typed_text_is_offered_after_a_power_cut_only_if_it_is_unsigned(
    session: Session, place: str, is_signed: bool
) -> None:
    draft = ("record", encode_record("case", {"title": "Lochin"}), ())
    with (
        patch(place, side_effect=PowerCut),
        pytest.raises(PowerCut),
        kept_until_signed(session, "title", "Lochin", secret=False),
    ):
        session.write("record", [draft])
    assert unsigned(session, "title") == (None if is_signed else "Lochin")
