"""On a terminal: our own colours are there, and none that came from a record."""

import contextlib
import io
from pathlib import Path

import pytest

from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from node.cli import main
from protocol.acts import Revoke, encode_act
from protocol.entry import EntryId
from tests.support.cluster import Cluster, seeded, sign_run
from tests.support.office import SEIZURE, Office

pytestmark = pytest.mark.live
RED, THEIRS = "\x1b[31m", "\x1b[35m"


class Terminal(io.StringIO):
    """Somewhere that a person looks."""

    def isatty(self) -> bool:
        return True


@pytest.fixture(scope="module")
def office(tmp_path_factory: pytest.TempPathFactory) -> Office:
    """A node that is stopped, with a marked record, a retracted one, and officer 1, whose key was revoked."""
    made = Office(tmp_path_factory.mktemp("colours"))
    made.write(0, *SEIZURE, f"place={THEIRS}Hidden yard", "handling.tlp=AMBER", by=0)
    first = made.write(0, *SEIZURE, f"place={THEIRS}Open road", by=1)
    made.write(0, "comment", first, "seen", by=1)
    taken_back = made.write(0, *SEIZURE, f"place={THEIRS}Old mill", by=0)
    made.write(0, "retract", taken_back, "counted twice", by=0)
    revoke(made, Revoke(made.cluster.officers[1].public, 0, EntryId(bytes.fromhex(first)), "laptop stolen"))
    made.ok(0, "prove", first, "--partial", "-o", made.folder / "whole.html")
    (made.folder / "charter").write_bytes(made.cluster.charter)
    raw = (made.folder / "whole.html").read_bytes()
    (made.folder / "cut.html").write_bytes(raw[: len(raw) // 2])
    return made


def revoke(office: Office, act: Revoke) -> None:
    """By the root key of scc, whose log began in `Cluster.found`."""
    root = seeded("test", "scc")
    with contextlib.closing(open_lmdb(office.nodes[0].home.store_path)) as storage:
        ledger = load(storage)
        run = sign_run(ledger.network_id, root, Cluster.place(ledger, root), [("act", encode_act(act))], 2)
        result = ledger.commit([(run,)])
        assert result.outcomes[0].refused is None


def looked_at(office: Office, *words: object, lang: str = "en") -> str:
    """What a command prints on a terminal."""
    terminal = Terminal()
    with pytest.MonkeyPatch.context() as patched, contextlib.ExitStack() as stack:
        patched.delenv("NO_COLOR", raising=False)
        stack.enter_context(contextlib.redirect_stdout(terminal))
        stack.enter_context(contextlib.redirect_stderr(io.StringIO()))
        main(["--home", str(office.nodes[0].home.path), "--lang", lang, *map(str, words)])
    return terminal.getvalue()


@pytest.mark.parametrize("lang", ["en", "ru"])
@pytest.mark.medium
def test_commands_colour_what_needs_attention_and_nothing_else(office: Office, lang: str) -> None:
    charter = ("--charter", office.folder / "charter")
    office.ok(0, "find", "heroin", "--why", "case 14")
    found = {
        words[0]: looked_at(office, *words, lang=lang)
        for words in (
            ("who", "officer 1"),
            ("consultations",),
            ("verify", office.folder / "cut.html", *charter),
            ("verify", office.folder / "whole.html", *charter),
            ("find", "heroin", "--why", "case 14"),
            ("log", "--why", "case 14"),
            ("history", office.json(0, "find", "road")["hits"][0]["id"]),
            ("show", office.json(0, "find", "mill")["hits"][0]["id"]),
        )
    }
    for command, text in found.items():
        assert (RED in text) == (command != "find"), command  # a retracted match needs no action
        assert "\ufffd[3" + "1m" not in text, command  # ours, shown as text
        assert "\ufffd[0m" not in text, command
        assert THEIRS not in text, command
    assert "\ufffd[35m" in found["show"]  # theirs, shown as text


def test_nothing_is_coloured_where_nobody_looks(office: Office) -> None:
    assert "\x1b" not in office.ok(0, "who", "officer 1")


def test_file_that_is_missing_is_told_in_russian(office: Office, tmp_path: Path) -> None:
    status, _, error = office.run(0, "verify", tmp_path / "month", "--charter", "charter", lang="ru")
    assert status == 3
    assert f"{tmp_path / 'month'} не читается: нет такого файла или папки" in error
