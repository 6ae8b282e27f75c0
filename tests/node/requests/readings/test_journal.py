"""The journal of consultations: each line becomes exactly one entry, whatever dies when; what is damaged is told."""

import os
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from random import Random
from typing import Any

import pytest

from keys.errors import LocalError
from keys.signing import SigningKey
from ledger.entries.ledger import Ledger
from ledger.records.handling import handling_level
from node.api.masking import content_rows, hide, record_id_of
from node.requests.readings import journal as consulted
from node.requests.readings import journal_file
from node.requests.readings.journal import ReadingJournal
from node.requests.readings.journal_copy import copied, copy
from node.requests.readings.journal_file import JournalFile, Tally
from node.requests.readings.journal_lines import JournalLine, decode_line, encode_line, note_fields
from protocol.body import Consultation, encode_consultation, parse_consultation
from protocol.codec import Value
from protocol.entry import EntryId, Place
from protocol.frame import Draft, Run, sign_run
from protocol.limits import CONSULTED_MAX
from tests.support.journals import NEXT, NODE, ROOT, a_ledger, noted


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


@pytest.mark.medium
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


@pytest.mark.medium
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
    load = JournalFile.load

    def load_slowly(file: JournalFile, update: Callable[[Tally], Tally]) -> bool:
        if not file.exists and next(looks):  # the last look decides whether to delete the file
            adding.add([noted(0)])
        return load(file, update)

    looks = iter([False, False, True])
    monkeypatch.setattr(JournalFile, "load", load_slowly)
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


@pytest.mark.medium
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


@pytest.mark.medium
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


def large(number: int, reading: str = "", replaces: tuple[int, ...] = ()) -> JournalLine:
    records = tuple(EntryId(at.to_bytes(32, "big")) for at in range(CONSULTED_MAX))
    read = Consultation(records, "stats", None, "account", f"why {number}")
    return JournalLine(number, read, reading=reading, replaces=replaces)


@pytest.mark.medium
def test_a_command_reads_as_little_of_a_long_journal_as_of_a_short_one(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    ledger, read_bytes, costs = a_ledger(), [0], []

    def counting(read: Callable[..., Any]) -> Callable[..., Any]:
        def read_and_count(*arguments: object) -> Any:
            content = read(*arguments)
            read_bytes[0] += len(content) if isinstance(content, bytes) else sum(map(len, content))
            return content

        return read_and_count

    monkeypatch.setattr(os, "pread", counting(os.pread))
    monkeypatch.setattr(journal_file, "read_rows", counting(journal_file.read_rows))
    for number in range(40):  # each in a process of its own, as at a stopped node
        journal, read_bytes[0] = ReadingJournal(tmp_path / "journal", ledger, NODE.public), 0
        assert journal.open_lines(f"command {number}") == []
        journal.add([large(number, f"command {number}")] * 4)
        costs.append(read_bytes[0])
    assert (tmp_path / "journal").stat().st_size > consulted.BYTES_MAX
    assert costs[-1] < 1.1 * costs[2]
    assert [note.time_ms for note in journal.list_pending()] == sorted([*range(40)] * 4)


def test_journal_stops_at_the_reserved_space_and_grants_a_little_for_alerts(tmp_path: Path) -> None:
    path, free = tmp_path / "journal", {"spare": 1_000_000, "alerts": 1}
    journal = ReadingJournal(
        path,
        a_ledger(),
        NODE.public,
        measure_room=lambda: (free["spare"] - (2 * path.stat().st_size if path.exists() else 0), free["alerts"]),
    )
    while journal.has_room():
        journal.add([large(0)])
    assert 250_000 <= path.stat().st_size < 300_000  # file, copy, entries and index
    free["alerts"] = 100_000_000
    assert journal.has_room()


@pytest.mark.parametrize("seed", range(4))
def test_each_line_is_one_entry_among_other_sealed_entries_and_replacements(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, seed: int
) -> None:
    monkeypatch.setattr(journal_file, "PAGE_BYTES", 1000)
    monkeypatch.setattr(journal_file, "_BACKWARD_BYTES", 100)
    monkeypatch.setattr(os, "fsync", lambda _: None)
    rng, path, ledger, expected = Random(seed), tmp_path / "journal", a_ledger(), []
    journal = ReadingJournal(path, ledger, NODE.public)

    def sign(drafts: list[Draft], space: bytes | None) -> None:
        log = ledger.log(NODE.public)
        place = log.next if log is not None else Place(NODE.public, 0, None)
        journal.count_from(place.seq + (len(drafts) if space else 0))
        if rng.random() < 0.7:  # otherwise the node dies before it has signed
            run, _ids = sign_run(NODE, ledger.network_id, place, drafts, 1, [space] * len(drafts))
            ledger.apply(ledger.commit([(run,)]))

    def sign_lines() -> bool:
        if notes := journal.next_lines(rng.randint(1, 1000)):
            sign([(consulted.KIND, encode_consultation(note.read), ()) for note in notes], None)
        return bool(notes)

    for number in range(60):
        match rng.choice(["add", "replace", "lines", "receipt", "restart", "delete"]):
            case "add":
                journal.add([noted(number)])
                expected.append(f"why {number}")
            case "replace":
                journal.add([replace(noted(200), reading=f"{number}")] * 2)
                journal.add([noted(number + 100)])  # another command's
                replaces = tuple({line.added_ns for line in journal.open_lines(f"{number}")})
                journal.add([replace(noted(number), reading=f"{number}", replaces=replaces)])
                expected += [f"why {number + 100}", f"why {number}"]
            case "lines":
                sign_lines()
            case "receipt":
                sign([("sealed", bytes(300), ())] * 2, bytes(32))
            case "restart":
                journal = ReadingJournal(path, ledger, NODE.public, copies=False)  # which waits for no open line
                sign_lines()
                journal = ReadingJournal(path, ledger, NODE.public)
            case "delete" if journal.has_lines():
                path.unlink()
        assert Node(path, ledger).written() + [note.read.why for note in journal.pending()] == expected
    journal = ReadingJournal(path, ledger, NODE.public, copies=False)
    while sign_lines():
        continue
    assert Node(path, ledger).written() == expected


@pytest.mark.parametrize("has_file", [True, False])
def test_journal_of_version_0_5_is_continued(tmp_path: Path, has_file: bool) -> None:
    node, path = Node(tmp_path / "journal", a_ledger()), tmp_path / "journal"
    lines = [
        encode_line({"key": NODE.public.hex(), "seq": 0}),
        encode_line(note_fields(noted(0))),
        encode_line(note_fields(noted(9)) | {"reading": "one", "added_ns": 5, "replaces": []}),
        encode_line(note_fields(noted(1))),
        encode_line(note_fields(noted(2)) | {"reading": "one", "added_ns": 6, "replaces": [5]}),
    ]
    copy(node.ledger.storage, lines[:3] if has_file else lines)
    if has_file:
        path.write_bytes(b"".join(lines))
    node.write_next()
    assert [note.read.why for note in node.journal.pending()] == ["why 1", "why 2"]
    node.journal.add([noted(3)])
    while node.write_next():
        continue
    assert node.written() == ["why 0", "why 1", "why 2", "why 3"]


def test_line_that_is_rewritten_in_the_file_is_logged_as_it_was(tmp_path: Path) -> None:
    node, path = Node(tmp_path / "journal", a_ledger()), tmp_path / "journal"
    node.journal.add([noted(0), noted(1)])
    first, second, third = path.read_bytes().splitlines(keepends=True)
    path.write_bytes(first + encode_line(decode_line(second) | {"why": "why 7"}) + third)
    while node.write_next():
        continue
    assert node.written() == ["why 0", "why 1"]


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
    officer, path = ROOT, tmp_path / "journal"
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


def test_purpose_of_a_search_among_sealed_records_is_not_on_the_disk_in_clear(tmp_path: Path) -> None:
    """It names no record, but its purpose may name the suspect, and the journal goes into every backup."""
    ledger, path = a_ledger(), tmp_path / "journal"
    search = JournalLine(1, Consultation((), "find", None, "malika", "Zarafshon ishi"), own=True)
    journal = ReadingJournal(path, ledger, NODE.public, unseal=NODE.unseal)
    journal.add([search])
    assert b"Zarafshon" not in path.read_bytes() + b"".join(copied(ledger.storage))
    assert journal.pending() == [search]


def test_readings_sealed_to_a_lost_key_do_not_stop_those_after_them(tmp_path: Path) -> None:
    ledger, path = a_ledger(), tmp_path / "journal"
    lost = ReadingJournal(path, ledger, NODE.public)
    lost.space = lambda record: bytes(32) if record[0] == 1 else None  # type: ignore[method-assign]
    lost.add([noted(0), noted(1), noted(2)])
    renewed = ReadingJournal(path, ledger, NEXT.public, unseal=NEXT.unseal)
    assert renewed.next() == noted(0)
    assert renewed.pending() == [noted(0), noted(2)]


@pytest.mark.medium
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
