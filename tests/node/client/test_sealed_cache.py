"""What an unlocked key has opened is kept for the shift: the same answers, in no file, and gone when it has to go.

Officer 2 of mia reads at node 1, which opens nothing that is sealed for unit-0.
"""

import json
import os
import re
import signal
import socket
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest

from keys.unlocked_key import SOCKET, find_unlocked_key, own_folder
from ledger.search.index import SHORT_BACKLOG
from node.api.calls.alerts import AlertsRequest
from node.api.calls.search import FindRequest
from node.api.framing import framed
from node.app.reading.reader import open_reading
from node.cli.terminal.session import TerminalSession
from node.web.core.key_process import open_privately
from tests.support.cluster import peer_pid, until
from tests.support.erasures import certify_chiefs
from tests.support.office import SECRET, SEIZURE, Office
from tests.support.sealed_nodes import files_with, has_indexed, write

pytestmark = pytest.mark.live
WORD, OURS = "Qumqorgonlik", ("--to", "unit-0", "--yes")
CURSOR = re.compile(r'"cursor": \d+')  # a node's own entry, such as a checkpoint, may come between two commands


@pytest.fixture(scope="module")
def office(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Office]:
    made = Office(tmp_path_factory.mktemp("shift"))
    made.cluster.start()
    write(made, WORD, *OURS)
    yield made
    made.cluster.stop()


@pytest.fixture(autouse=True)
def unlocked(office: Office, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    monkeypatch.setenv("XDG_RUNTIME_DIR", str(tmp_path))
    monkeypatch.setattr("node.cli.commands.trust.unlock.other_officer", lambda *_: None)  # the keys share a folder
    monkeypatch.setattr("node.cli.commands.trust.unlock.is_swapped", lambda: False)
    for module in ("node.cli.commands.trust.unlock", "node.cli.terminal.session"):
        monkeypatch.setattr(f"{module}.close_to_others", lambda: "")  # it would hold for all other tests
    office.ok(1, "unlock", by=2)
    yield
    if (key := find_unlocked_key()) is not None:
        key.forget()


def kept(office: Office, *words: str) -> tuple[int, str, str]:
    """What a command says that may open nothing itself."""
    with pytest.MonkeyPatch.context() as patch:
        patch.delattr("node.app.reading.sealed.join_own_records")
        return office.run(1, *words)


def settle(office: Office) -> None:
    until(office.cluster.converged, "both hold it")
    until(lambda: all(map(has_indexed, office.nodes)), "the indexes follow")


def keeper() -> int:
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as stream:
        stream.connect(str(own_folder() / SOCKET))
        return peer_pid(stream)


def living() -> dict[int, int]:
    """The parent of each process that has memory."""
    found = {}
    for path in Path("/proc").glob("[0-9]*/stat"):
        with suppress(OSError):
            state, parent = path.read_text().rpartition(")")[2].split()[:2]
            found |= {int(path.parent.name): int(parent)} if state not in "ZX" else {}
    return found


def readers() -> list[int]:
    parent = keeper()
    return [pid for pid, of in living().items() if of == parent]


def reading(office: Office) -> int:
    """The process that keeps what a search has opened."""
    assert WORD in kept(office, "find", WORD)[1]
    (pid,) = readers()
    return pid


@pytest.mark.medium
def test_answers_are_those_of_a_command_that_opens_all_itself(office: Office, tmp_path: Path) -> None:
    def same(*commands: tuple[str, ...]) -> None:
        settle(office)
        for words in commands:
            answers = kept(office, *words), office.run(1, *words, by=2)
            one, other = ((status, CURSOR.sub("", out), err) for status, out, err in answers)
            assert one == other, words

    pid, find = reading(office), ("find", WORD, "--json")
    record = write(office, f"{WORD} yana", *OURS)
    plain = write(office, f"{WORD} ochiq")
    write(office, f"{WORD} belgili", "handling.tlp=AMBER", *OURS)
    write(office, f"{WORD} begona", "--to", "officer 1", "--yes", by=1)
    same(find, ("find", WORD), ("find", "belgili"), ("show", record), ("find", "type:intel"))
    office.ok(0, "comment", record, "izoh Boysun", by=0)
    office.ok(0, "comment", plain, "izoh Boysun", *OURS, by=0)
    twins = [office.write(0, *SEIZURE, *more, by=0) for more in ((), OURS)]
    office.ok(0, "same", *twins[::-1], by=0)
    same(("find", "Boysun", "--json"), ("history", record), ("show", plain), ("stats",))
    assert json.loads(kept(office, "stats", "--json")[1])["rows"][0]["count"] == 1
    told = write(office, f"{WORD} aytilgan", "--to", "officer 1", "--yes", by=3)
    later = write(office, f"{WORD} keyingi", *OURS)
    same(find)
    assert told not in kept(office, *find)[1]
    office.ok(0, "tell", told, "--to", "officer 2", "--yes", by=3)  # an older entry opens after a newer one
    same(find)
    assert [hit["id"] for hit in json.loads(kept(office, *find)[1])["hits"]][:2] == [told, later]
    assert readers() == [pid], "all that was taken in without beginning anew"
    assert files_with(tmp_path, WORD) == files_with(office.nodes[1].home.path, "keyingi") == []


@pytest.mark.medium
def test_reading_of_a_marked_record_is_written_down_and_lock_ends_the_cache_before_it_returns(office: Office) -> None:
    record = write(office, "Sherobodlik", "handling.tlp=AMBER", *OURS)
    assert "Sherobodlik" not in "".join(kept(office, "find", "type:intel", "--json")[1:])
    assert "Sherobodlik" in kept(office, "find", "Sherobodlik", "--why", "case 41")[1]
    settle(office)
    (row,) = office.json(0, "consultations", record)["rows"]
    assert (row["why"], row["officer"]["name"]) == ("case 41", "officer 2")
    pid = reading(office)
    office.ok(1, "lock")
    assert pid not in living()


@pytest.mark.medium
def test_it_ends_with_a_keeper_that_is_killed(office: Office) -> None:
    pid = reading(office)
    os.kill(keeper(), signal.SIGKILL)
    until(lambda: pid not in living(), "the reader ends")


@pytest.mark.medium
def test_erasure_ends_it_though_nobody_asks_and_the_key_stays(office: Office) -> None:
    chiefs, record = certify_chiefs(office), write(office, "Ochiriladigan", *OURS)
    assert record[:7] in kept(office, "find", "Ochiriladigan")[1]
    pid = reading(office)
    for chief in chiefs[:2]:
        office.ok(0, "erase", record, "--reason", "asked for", "--ground", "person", "--yes", by=chief)
    until(lambda: pid not in living(), "the reader ends")
    settle(office)
    assert kept(office, "find", "Ochiriladigan")[:2] == (1, "")
    assert reading(office) != pid


@pytest.mark.medium
def test_killed_reader_and_garbage_cost_no_answer(office: Office) -> None:
    os.kill(reading(office), signal.SIGKILL)
    key = find_unlocked_key()
    assert key is not None
    for garbage in (b"\0\0", b"\0\0\0\1\xc1", framed({"home": 1})):
        with suppress(OSError), key.reader() as stream:
            stream.sendall(garbage)
    until(lambda: office.run(1, "find", WORD)[0] == 0 and bool(readers()), "a new reader")
    reading(office)


def test_nothing_is_kept_where_swap_would_write_it_to_a_disk(office: Office, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("node.cli.commands.trust.unlock.is_swapped", lambda: True)
    assert "swap is not encrypted" in office.run(1, "unlock", by=2)[2]
    assert WORD in office.ok(1, "find", WORD)
    assert readers() == []


@pytest.mark.medium
def test_key_of_a_page_has_a_cache_that_lists_alerts_first_and_ends_with_it(office: Office) -> None:
    rows = office.folder / "vehicles.jsonl"
    rows.write_text("".join(json.dumps({"plate": f"01A{number:04}"}) + "\n" for number in range(SHORT_BACKLOG + 600)))
    office.ok(0, "add", "vehicle", "--file", rows, *OURS, by=0)
    words = ("add", "alert", "kind=alert", "status=actual", "to=unit-0", "instruction=Stop", "targets=01B001BB")
    alert = office.write(0, *words, *OURS, by=0)
    settle(office)
    before, key = living(), open_privately(office.keys[2], SECRET)

    def ask(request: AlertsRequest | FindRequest, *, alerts_first: bool) -> tuple[Any, bool]:
        session = TerminalSession(home_option=office.nodes[1].home.path, key_option=office.keys[2])
        session.memory.unlocked[office.keys[2]], session.memory.alerts_first = (key, key.owner), alerts_first
        with open_reading(session) as node:
            answer = node.ask(request.op, **request.fields())
        assert not session.memory.opened, "the page has decrypted nothing itself"
        return answer, session.coverage.is_lagging

    board, is_lagging = ask(AlertsRequest(), alerts_first=True)
    assert ([row["id"] for row in board["rows"]], is_lagging) == ([alert], True)
    matches, is_lagging = ask(FindRequest(words="type:vehicle", total=True), alerts_first=False)
    assert (matches["total"], is_lagging) == (SHORT_BACKLOG + 600, False)
    holders = {pid for pid, parent in living().items() if pid not in before and parent == os.getpid()}
    (cache,) = [pid for pid, parent in living().items() if parent in holders]
    key.forget()
    assert cache not in living()


@pytest.mark.medium
def test_nothing_is_kept_while_the_node_is_stopped(office: Office) -> None:
    """A bundle could bring an erasure then, and nobody would tell the reader."""
    pid = reading(office)
    office.nodes[1].stop()
    until(lambda: pid not in living(), "the reader ends")
    assert WORD in office.ok(1, "find", WORD)
    assert readers() == []
