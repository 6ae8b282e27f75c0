"""The journal of consultations: each line becomes exactly one entry, whatever dies when; what is damaged is told."""

from contextlib import suppress
from pathlib import Path
from random import Random

import pytest

from keys.errors import LocalError
from keys.signing import SigningKey
from ledger.entries.ledger import Ledger, create
from ledger.records.handling import handling_level
from node.api.masking import content_rows, hide, record_id_of
from node.requests.audit_log import journal as consulted
from node.requests.audit_log.journal import JournalLine, ReadingJournal
from node.requests.audit_log.journal_copy import copied
from protocol.acts import Certify, encode_act
from protocol.body import Consultation, encode_consultation, parse_consultation
from protocol.codec import Value
from protocol.entry import EntryId, Place
from protocol.frame import Run, sign_run
from sim.machines.disk import MemoryStorage
from sim.machines.founding import found, key_of

NAME = "consulted"
CHARTER = found(NAME)
NODE, NEXT = key_of(NAME, "node"), key_of(NAME, "next node")


def a_ledger() -> Ledger:
    ledger = create(MemoryStorage(), CHARTER)
    root = key_of(NAME, "scc")
    acts = [Certify(key.public, "node", "n", "scc", "", ()) for key in (NODE, NEXT)]
    drafts = [("act", encode_act(act), ()) for act in acts]
    run, _ = sign_run(root, ledger.network_id, Place(root.public, 0, None), drafts, 1)
    ledger.apply(ledger.commit([(run,)]))
    return ledger


def noted(number: int) -> JournalLine:
    return JournalLine(number, Consultation((EntryId(bytes([number]) * 32),), "show", None, "account", f"why {number}"))


class Node:
    """What the daemon does with the journal; it dies where it is told to."""

    def __init__(self, path: Path, ledger: Ledger, key: SigningKey = NODE) -> None:
        self.ledger = ledger
        self.key = key
        self.journal = ReadingJournal(path, ledger, key.public)
        self.signed: list[Run] = []  # in the mark: durable

    def write_next(self, dies: str = "") -> bool:
        """As `Driver._write_next_reading`: False where there is nothing left, or it died."""
        note = self.journal.next()
        if note is None:
            return False
        self._submit()
        if self.journal.next() != note:
            return True
        log = self.ledger.log(self.key.public)
        place = log.next if log is not None else Place(self.key.public, 0, None)
        drafts = [(consulted.KIND, encode_consultation(note.read), ())]
        time_ms = max(note.time_ms, log.time_ms if log is not None else 0)
        self.signed = [sign_run(self.key, self.ledger.network_id, place, drafts, time_ms)[0]]
        if dies == "signed":
            return False
        self._submit()
        return dies != "submitted"

    def _submit(self) -> None:
        for run in self.signed:
            result = self.ledger.commit([(run,)])
            assert result.outcomes[0].refused is None
            self.ledger.apply(result)

    def written(self) -> list[str]:
        entries = [item.entry for item in self.ledger.log_entries(self.key.public)]
        return [parse_consultation(entry.body or b"").why for entry in entries if entry.kind == consulted.KIND]


@pytest.mark.slow
@pytest.mark.ci
@pytest.mark.parametrize("seed", range(40))
def test_each_line_is_one_entry_wherever_the_node_dies(tmp_path: Path, seed: int) -> None:
    rng = Random(seed)
    node = Node(tmp_path / "journal", a_ledger())
    added = 0
    for _ in range(30):
        if rng.random() < 0.4:
            count = rng.randint(1, 3)
            node.journal.add([noted(added + at) for at in range(count)])
            added += count
        else:
            node.write_next(rng.choice(["", "signed", "submitted"]))
        if rng.random() < 0.3:  # it starts anew, with what is on the disk
            signed, node = node.signed, Node(tmp_path / "journal", node.ledger)
            node.signed = signed
        waiting = [note.read.why for note in node.journal.pending()]
        assert node.written() + waiting == [f"why {at}" for at in range(added)]
    while node.write_next():
        continue
    assert node.written() == [f"why {at}" for at in range(added)]
    assert not (tmp_path / "journal").exists()


@pytest.mark.slow
@pytest.mark.ci
@pytest.mark.parametrize("seed", range(12))
def test_nothing_is_lost_or_written_twice_whatever_is_done_to_the_file(tmp_path: Path, seed: int) -> None:
    rng, path = Random(seed), tmp_path / "journal"
    node, added, seen = Node(path, a_ledger()), 0, [b"", b"nothing\n"]
    for _ in range(40):
        if rng.random() < 0.5:
            node.journal.add([noted(added)])
            added += 1
        else:
            node.write_next(rng.choice(["", "signed", "submitted"]))
        raw = path.read_bytes() if path.exists() else b""
        seen.append(raw)
        match rng.choice(["", "delete", "cut", "flip", "older"]):
            case "delete":
                path.unlink(missing_ok=True)
            case "cut" if raw:
                path.write_bytes(raw[: rng.randrange(len(raw))])
            case "flip" if raw:
                at = rng.randrange(len(raw))
                path.write_bytes(raw[:at] + bytes([raw[at] ^ 1]) + raw[at + 1 :])
            case "older":
                path.write_bytes(rng.choice(seen))
        with suppress(LocalError):
            node.journal.pending()
            continue
        path.unlink()  # as the message says, where nothing waited
    while node.write_next():
        continue
    assert sorted(node.written()) == sorted(f"why {at}" for at in range(added))


def test_line_that_comes_while_an_empty_journal_is_looked_at_stays(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    ledger = a_ledger()
    looking, adding = (ReadingJournal(tmp_path / "journal", ledger, NODE.public, copies=False) for _ in range(2))
    read = looking._parse

    def read_slowly(raw: bytes) -> object:
        monkeypatch.undo()
        adding.add([noted(0)])
        return read(raw)

    monkeypatch.setattr(looking, "_parse", read_slowly)
    assert looking.next() is None
    assert looking.next() == noted(0)


def test_journal_goes_on_under_a_new_key_of_the_node(tmp_path: Path) -> None:
    node = Node(tmp_path / "journal", a_ledger())
    node.journal.add([noted(at) for at in range(4)])
    node.write_next()
    renewed = Node(tmp_path / "journal", node.ledger, NEXT)
    assert [note.read.why for note in renewed.journal.pending()] == ["why 1", "why 2", "why 3"]
    renewed.write_next("submitted")
    renewed.journal.add([noted(4)])
    while renewed.write_next():
        continue
    assert (node.written(), renewed.written()) == (["why 0"], ["why 1", "why 2", "why 3", "why 4"])


def test_line_that_a_power_cut_left_in_part_is_no_line(tmp_path: Path) -> None:
    path, ledger = tmp_path / "journal", a_ledger()
    ReadingJournal(path, ledger, NODE.public, copies=False).add([noted(0)])
    whole = path.stat().st_size
    ReadingJournal(path, ledger, NODE.public, copies=False).add([noted(1)])
    raw = path.read_bytes()
    for size in range(len(raw)):
        path.write_bytes(raw[:size])
        journal = ReadingJournal(path, ledger, NODE.public, copies=False)
        expected = [noted(0)] if size >= whole else []
        assert journal.pending() == expected
        journal.add([noted(2)])
        assert journal.pending() == [*expected, noted(2)]


def test_damage_before_the_last_line_is_told_and_nothing_is_added(tmp_path: Path) -> None:
    path, ledger = tmp_path / "journal", a_ledger()
    journal = ReadingJournal(path, ledger, NODE.public, copies=False)
    journal.add([noted(0), noted(1)])
    raw = path.read_bytes()
    last = raw.rstrip(b"\n").rfind(b"\n")
    for at in range(last):
        path.write_bytes(raw[:at] + bytes([raw[at] ^ 1]) + raw[at + 1 :])
        for act in (journal.pending, journal.next, lambda: journal.add([noted(2)])):
            with pytest.raises(LocalError, match="damaged"):
                act()


def test_journal_is_bounded(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(consulted, "BYTES_MAX", 2000)
    journal = ReadingJournal(tmp_path / "journal", a_ledger(), NODE.public)
    with pytest.raises(LocalError, match="no room for more"):  # noqa: PT012  # one of them does not fit
        for at in range(20):
            journal.add([noted(at)])
    assert 0 < len(journal.pending()) < 20
    assert (tmp_path / "journal").stat().st_size <= 2000


def test_journal_that_cannot_be_written_shows_nothing(tmp_path: Path) -> None:
    (tmp_path / "journal").mkdir()
    with pytest.raises(LocalError, match="cannot be used"):
        ReadingJournal(tmp_path / "journal", a_ledger(), NODE.public).add([noted(0)])


# -- marks and masks ----------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("handlings", "expected"),
    [
        ([], ""),
        ([None], ""),
        ([{"tlp": "GREEN"}], ""),
        ([{"tlp": "CLEAR", "recipients": ["RED"]}], ""),
        ([{"tlp": "AMBER"}], "AMBER"),
        ([{"tlp": "AMBER+STRICT", "codes": ["H1"]}], "AMBER+STRICT H1"),
        ([{"tlp": "GREEN", "codes": ["H3", "H0"]}], "H0 H3"),
        ([{"tlp": "GREEN"}, {"tlp": "RED"}], "RED"),
        ([{"tlp": "AMBER"}, {"tlp": "RED", "codes": ["H2"]}], "RED H2"),
        (["RED", ["RED"], {"tlp": ["RED"]}, {"codes": "H1"}, {"codes": [["H1"], {}, 7]}], ""),
    ],
)
def test_mark_is_what_handling_names_above_green(handlings: list[Value], expected: str) -> None:
    assert handling_level(*handlings) == expected


def test_hidden_row_keeps_its_names_and_none_of_its_content() -> None:
    row: dict[str, Value] = {
        "id": "ab" * 32, "kind": "search", "type": "operation", "marked": "RED", "fields": {"a": "secret"},
        "tags": ["secret"], "summary": "secret", "conflicts": 3, "note": "secret", "author": {"name": "known"},
    }  # fmt: skip
    before = set(row)
    hide(row)
    assert set(row) == {*before, "masked", "retracted"}
    assert row["retracted"] is None, "in every masked row, so that the key itself tells nothing"
    assert "secret" not in str(row)
    assert (row["kind"], row["type"], row["author"], row["marked"]) == ("", "operation", {"name": "known"}, "RED")


def test_rows_of_every_answer_that_has_content_are_found() -> None:
    open_, kept = {"id": "aa" * 32, "marked": ""}, {"id": "bb" * 32, "record": "cc" * 32, "marked": "RED"}
    assert content_rows("show", kept) == content_rows("log", {"entries": [kept]}) == [kept]
    assert content_rows("find", {"hits": [open_, kept]}) == content_rows("conflicts", [open_, kept]) == [open_, kept]
    assert content_rows("show", None) == content_rows("stats", {"rows": [kept]}) == []
    assert (record_id_of(kept).hex(), record_id_of(open_).hex()) == ("cc" * 32, "aa" * 32)


# -- sealed records -----------------------------------------------------------------------------------


def test_what_waits_of_a_sealed_record_tells_nothing_without_the_key(tmp_path: Path) -> None:
    ledger = a_ledger()
    officer, path = key_of(NAME, "scc"), tmp_path / "journal"
    log = ledger.log(officer.public)
    assert log is not None
    run, (known,) = sign_run(officer, ledger.network_id, log.next, [("sealed", bytes(300), ())], 2, [bytes(32)])
    ledger.apply(ledger.commit([(run,)]))
    reads = [
        JournalLine(at, Consultation((known,), "show", None, "malika", f"Zarafshon ishi {at}", None)) for at in range(2)
    ]

    journal = ReadingJournal(path, ledger, NODE.public, unseal=NODE.unseal)
    journal.add(reads)
    on_disk = path.read_bytes() + b"".join(copied(ledger.storage))
    assert len(copied(ledger.storage)) == 3
    for told in (b"malika", b"Zarafshon", known.hex().encode(), known):
        assert told not in on_disk
    assert (journal.pending(), journal.next(), journal.sealed()) == (reads, reads[0], 2)

    closed = ReadingJournal(path, ledger, NODE.public)
    assert (closed.pending(), closed.sealed()) == ([], 2)
    with pytest.raises(LocalError, match="damaged"):
        closed.next()

    path.unlink()  # the copy in the store mends it
    assert ReadingJournal(path, ledger, NEXT.public, unseal=NODE.unseal).next() == reads[0]  # as `rekey` does
    assert ReadingJournal(path, ledger, NODE.public, unseal=NODE.unseal).pending() == []
    assert ReadingJournal(path, ledger, NEXT.public, unseal=NEXT.unseal).pending() == reads


def test_readings_sealed_to_a_lost_key_do_not_stop_those_after_them(tmp_path: Path) -> None:
    ledger, path = a_ledger(), tmp_path / "journal"
    lost = ReadingJournal(path, ledger, NODE.public)
    lost.space = lambda record: bytes(32) if record[0] == 1 else None  # type: ignore[method-assign]
    lost.add([noted(0), noted(1), noted(2)])
    renewed = ReadingJournal(path, ledger, NEXT.public, unseal=NEXT.unseal)
    assert renewed.next() == noted(0)
    assert renewed.pending() == [noted(0), noted(2)]


def test_writing_a_long_journal_reads_each_written_entry_once(tmp_path: Path, monkeypatch) -> None:
    node = Node(tmp_path / "journal", a_ledger())
    node.journal.add([noted(number) for number in range(1, 41)])
    log_entries, page_sizes = Ledger.log_entries, []

    def count_entries(*arguments):
        page = log_entries(*arguments)
        page_sizes.append(len(page))
        return page

    monkeypatch.setattr(Ledger, "log_entries", count_entries)
    while node.write_next():
        continue
    assert (node.ledger.log(NODE.public).size, sum(page_sizes)) == (40, 40)
