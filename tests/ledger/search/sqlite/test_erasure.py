"""After texts are closed, reopened or erased, the index equals a rebuilt one, and no file holds an erased word."""

import sqlite3
import struct
import sys
from contextlib import closing, suppress
from pathlib import Path
from random import Random

import pytest

from keys.errors import StorageError
from ledger.search.query import parse_query
from ledger.search.sqlite import erasure, projection
from ledger.search.sqlite.index_check import copy_live_index, find_damage, find_differences
from ledger.search.sqlite.projection import Projection
from ledger.search.sqlite.wipe import IndexWipe
from protocol.acts import Certify, Revoke, encode_act
from protocol.body import encode_record, encode_step
from protocol.erasure import Erasure, encode_erasure
from sim.machines.founding import key_of
from tests.support.changing_ledger import ChangingLedger
from tests.support.dying_index import DyingIndex
from tests.support.indexed_ledger import AGENCIES, NAME, OFFICERS, ROOTS, Book, admit, agency_of, follow, ledger_with
from tests.support.sealed_reader import Office

ADMINS = {agency: key_of(NAME, "admin", agency) for agency in AGENCIES}
HEROIN = [{"substance": "heroin", "form": "powder", "amount": "5", "unit": "g"}]
NODE = key_of(NAME, "node")
FILLING = " ".join(f"filling{number}" for number in range(300))


class CountingIndex(DyingIndex):
    rebuilds = -1  # the first time, it is created

    def start_again(self):
        self.rebuilds += 1
        super().start_again()


class Archive:
    """A ledger and its index. Each text has a word of its own, of which any end is found nowhere else."""

    def __init__(self, folder, seed=0):
        self.rng, self.book, self.words = Random(seed), Book(), {}
        self.folder, self.path = folder, folder / "search.db"
        for agency, key in ADMINS.items():
            self.book.write(ROOTS[agency], "act", encode_act(Certify(key.public, "admin", "a", agency, "", ())))
        self.book.write(ROOTS["mia"], "act", encode_act(Certify(NODE.public, "node", "n", "mia", "unit", ())))
        self.book.record(0, "intel", {"narrative": FILLING})
        self.ledger, self.index = ledger_with(self.book), CountingIndex(self.path)

    def new_word(self):
        return "".join(self.rng.choices("bcdfglmnvrt", k=24))  # a p gives a second key, with which it shares bytes

    def add_record(self, officer=0):
        word = self.new_word()
        record = self.book.record(officer, "intel", {"narrative": word})
        self.words[record] = word
        return record

    def order(self, entry, keys=(ROOTS,), ground="court"):
        agency = self.ledger.authority.of(self.book.of[entry].key).agency
        for by_agency in keys:
            self.book.write(by_agency[agency], "erasure", encode_erasure(Erasure((entry,), ground, "by order")))
        self.send()

    def erase(self, entry):
        self.order(entry, (ROOTS, ADMINS))

    def send(self):
        for key, log in self.book.entries.items():
            if (size := getattr(self.ledger.log(key), "held", 0)) < len(log):
                admit(self.ledger, self.book.part(key, size, len(log)))

    def follow(self):
        self.send()
        while self.index.catch_up(self.ledger):
            continue

    def read_files(self):
        return b"".join(path.read_bytes() for path in self.folder.glob("search.db*"))

    def check(self):
        """Check that nothing is left of hidden texts, that the others are there, and that a rebuild gives the same."""
        files = self.read_files()
        for entry, word in self.words.items():
            is_found = any(part.encode() in files for part in (word[-18:-9], word[-9:]))  # a page may end in one
            assert is_found == bool(getattr(self.ledger.entry(entry), "body", None))
        rebuilt, found = self.folder / "rebuilt.db", self.folder / "found.db"
        follow(rebuilt, self.ledger).close()
        copy_live_index(self.path, found)
        assert find_damage(rebuilt, found) == ""
        assert list(find_differences(rebuilt, found)) == []
        rebuilt.unlink()
        found.unlink()


def write_something(archive, records):
    rng, book, word = archive.rng, archive.book, archive.new_word()
    officer, other = rng.randrange(6), rng.choice(records) if records else None
    if other is None or rng.random() < 0.4:
        link = {"relation": rng.choice(["cancels", "same_event"]), "to": (other or bytes(32)).hex()}
        position = {"latitude": f"38.{rng.randrange(999)}", "longitude": "67.9"}
        type_name, fields = rng.choice([
            ("alert", {"kind": rng.choice(["alert", "cancel"]), "to": ["unit"], "instruction": word, "links": [link]}),
            ("seizure", {"items": HEROIN, "suspects": [word, "Saidov Aziz"], "position": position, "links": [link]}),
            ("seizure", {"items": [{"substance": word}], "import_id": word, "import_file": f"{word}.csv"}),
            ("person", {"import_id": word, "handling": {"tlp": "AMBER"}}),
            ("rfi", {"to": [word]}),
            (word, {"name": "Ғафур"}),
        ])  # fmt: skip
        records.append(entry := book.record(officer, type_name, fields))
    else:
        step, fields = rng.choice([
            ("amend", {"set": {"place": word}}), ("tag", {"add": [word]}), ("comment", {"text": word}),
            ("link", {"relation": "same_event", "to": rng.choice(records).hex(), "note": word}),
            ("retract", {"reason": word}), ("ack", {"unit": "unit", "text": word}),
        ])  # fmt: skip
        entry = book.step(officer, other, step, fields, rng.sample([*archive.words], rng.randrange(2)))
    archive.words[entry] = word
    if rng.random() < 0.3:
        book.write(NODE, "step", encode_step(records[-1], "receipt", {"unit": "unit"}), [records[-1]])
    if rng.random() < 0.1:
        book.write(OFFICERS[officer], "step", b"malformed", [rng.choice(records)])
    if rng.random() < 0.1:
        book.step(officer, rng.choice(records), "end", {"cause": "cancelled"})


@pytest.mark.slow
@pytest.mark.parametrize("seed", [pytest.param(0, marks=pytest.mark.medium), *range(1, 20)])
def test_any_orders_and_any_crash_give_the_rebuilt_index(seed, tmp_path):
    archive, records, ordered = Archive(tmp_path, seed), [], []
    rng, rounds = archive.rng, 12 if seed else 4
    for _ in range(40):
        write_something(archive, records)
    archive.follow()
    for _ in range(rounds):
        for _ in range(rng.randrange(4)):
            write_something(archive, records)
        archive.send()
        if rng.random() < 0.7:
            archive.follow()
        for _ in range(rng.randrange(1, 4)):
            ordered.append(rng.choice(ordered if ordered and rng.random() < 0.5 else [*archive.words]))
            archive.order(ordered[-1], [rng.choice([ROOTS, ROOTS, ADMINS])], rng.choice(["court", "court", None]))
        if rng.random() < 0.3:
            crash(archive, rng.randrange(1, 400))
        if seed and rng.random() < 0.05:
            last = rng.choice(archive.book.entries[OFFICERS[5].public])
            archive.book.write(ROOTS[agency_of(5)], "act", encode_act(Revoke(last.key, last.seq, last.id, "stolen")))
        archive.follow()
        archive.check()
    assert archive.index.rebuilds < rounds / 2


def crash(archive, steps):
    """Let the indexer die after so many hundred steps of SQLite, with no chance to clean up."""
    dying = DyingIndex(archive.path)
    dying.steps_left, dying.start_again = steps, sys.exit
    with closing(dying), suppress(SystemExit, StorageError):
        dying.catch_up(archive.ledger)


@pytest.fixture
def archive(tmp_path):
    archive = Archive(tmp_path)
    archive.secret = archive.add_record()
    archive.follow()
    return archive


def test_erasure_indexes_nothing_else_and_does_not_wait_for_a_reader(archive):
    with Projection(archive.path).snapshot() as reading:
        reading.execute("SELECT count(*) FROM docs").fetchone()
        archive.erase(archive.secret)
        archive.follow()
        archive.check()
    assert archive.index.rebuilds == 0


def test_place_of_an_erased_record_leaves_the_file(archive):
    record = archive.book.record(0, "seizure", {"position": {"latitude": "38.265625", "longitude": "67.890625"}})
    archive.follow()
    assert struct.pack(">f", 67.890625) in archive.read_files()
    archive.erase(record)
    archive.follow()
    assert struct.pack(">f", 67.890625) not in archive.read_files()
    assert archive.index.rebuilds == 0


def test_word_that_the_tokenizer_cuts_short_goes_too(archive):
    record = archive.book.record(0, "intel", {"narrative": (word := archive.new_word()) + "字" * 12_000})
    archive.words[record] = word
    archive.follow()
    archive.erase(record)
    archive.follow()
    archive.check()


def test_text_that_another_process_read_before_its_erasure_does_not_stay(archive, monkeypatch):
    write_copy, word = erasure.write_copy, archive.words[archive.secret]

    def write_late(db, path, emptied):
        with closing(sqlite3.connect(archive.path, isolation_level=None)) as other:
            other.execute("INSERT INTO words (rowid, text) VALUES (999, ?)", (word,))
        write_copy(db, path, emptied)

    monkeypatch.setattr(erasure, "write_copy", write_late)
    archive.erase(archive.secret)
    archive.follow()
    archive.check()


def test_copy_that_a_killed_process_left_is_deleted(archive):
    copy_live_index(archive.path, archive.folder / "search.db.copy-1")
    archive.erase(archive.secret)
    archive.follow()
    archive.check()


def test_on_a_full_disk_the_old_index_goes_first(archive, monkeypatch):
    def fail(path):
        raise OSError(28, "No space left on device")

    archive.erase(archive.secret)
    with monkeypatch.context() as patch:
        patch.setattr(projection, "owned_file", fail)
        with pytest.raises(StorageError, match="No space"):
            archive.follow()
    assert archive.read_files() == b""
    archive.follow()
    archive.check()


def test_index_is_rebuilt_before_it_has_been_merged_too_often(archive, monkeypatch):
    monkeypatch.setattr(erasure, "_PURGES_MAX", 2)
    for rebuilds, ground in zip([0, 0, 1, 1], ["court", None] * 2, strict=True):
        archive.order(archive.secret, ground=ground)
        archive.follow()
        assert archive.index.rebuilds == rebuilds


def list_open_files():
    return {path.readlink() for path in Path("/proc/self/fd").iterdir() if path.exists()}


@pytest.mark.parametrize("is_own_process", [True, False])
def test_temporary_files_stay_in_the_folder_of_the_index_or_in_memory(archive, monkeypatch, is_own_process):
    monkeypatch.setattr("ledger.search.sqlite.process._is_own", is_own_process)
    archive.index.close()
    with archive.index.connection() as db:
        before = list_open_files()
        db.execute("CREATE TEMP TABLE large AS SELECT zeroblob(5e6)")
        opened = list_open_files() - before
        db.execute("DROP TABLE large")
        db.execute("PRAGMA temp_store_directory = ''")
    folders = {path.parent for path in opened if path.name.startswith(("etilqs", "#"))}  # "#": it never had a name
    assert folders == ({archive.folder} if is_own_process else set())


def test_an_index_in_memory_writes_no_file_after_an_erasure(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    world = ChangingLedger()
    erased, _kept = (world.add(world.mia, "vehicle", plate=plate) for plate in ("01A777BC", "01B204CA"))
    assert world.index.counts()["vehicle"] == 2
    world.erase(erased)
    assert (world.index.counts()["vehicle"], [*tmp_path.iterdir()]) == (1, [])


@pytest.fixture
def wipes(monkeypatch):
    """The wipes that an index has started in the background. Each runs only when the test says so."""
    started = []
    monkeypatch.setattr(IndexWipe, "start", lambda wipe, _wake: started.append(wipe))
    return started


def finish_wipes(archive, wipes):
    while wipes:
        wipes.pop().run()
        while archive.index.continue_wipe(archive.ledger, 1):
            assert archive.index.progress(archive.ledger).is_settled
        archive.follow()


def find_words(archive, index):
    """Return what a search for each text's word finds."""
    queries = (parse_query(word, 0) for word in archive.words.values())
    return [(index.find(query, 9, now_ms=0), index.match_kinds(query, 9, now_ms=0)) for query in queries]


@pytest.mark.slow
@pytest.mark.parametrize("seed", [pytest.param(1, marks=pytest.mark.medium), *range(2, 16)])
def test_answers_do_not_wait_for_a_wipe_and_the_wiped_index_is_the_rebuilt_one(seed, tmp_path, wipes):
    archive, records, ordered = Archive(tmp_path, seed), [], []
    rng = archive.rng
    archive.index.wipe_in_background(bool)
    for _ in range(20):
        write_something(archive, records)
    archive.follow()
    for _ in range(2 if seed == 1 else 6):
        for _ in range(3):
            ordered.append(rng.choice(ordered if ordered and rng.random() < 0.5 else [*archive.words]))
            archive.order(ordered[-1], rng.choice([[ROOTS], [ROOTS, ADMINS]]), rng.choice(["court", "court", None]))
            write_something(archive, records)
            archive.follow()
            assert archive.index.progress(archive.ledger).has_alerts(archive.ledger.arrival())
        assert is_wiped_index(archive) == (not wipes)
        with closing(follow(tmp_path / "rebuilt.db", archive.ledger)) as rebuilt:
            assert find_words(archive, archive.index) == find_words(archive, rebuilt)
        (tmp_path / "rebuilt.db").unlink()
        finish_wipes(archive, wipes)
        assert is_wiped_index(archive)
        archive.check()
    assert archive.index.rebuilds == 0


def is_wiped_index(archive):
    return archive.index.progress(archive.ledger).wiped == archive.ledger.emptied()


def test_wiped_copy_takes_over_only_when_it_has_all_that_the_index_has(archive, wipes, monkeypatch):
    monkeypatch.setattr(projection, "_CHUNK", 2)
    archive.index.wipe_in_background(bool)
    archive.erase(archive.secret)
    archive.follow()
    for _ in range(9):
        archive.add_record()
    archive.follow()
    wipes.pop().run()
    while archive.index.continue_wipe(archive.ledger):
        assert archive.index.cursor() == archive.ledger.arrival()
    archive.check()


@pytest.mark.parametrize("has_run", [False, True])
def test_wipe_of_a_killed_indexer_is_done_by_the_next(archive, wipes, has_run):
    archive.index.wipe_in_background(bool)
    archive.erase(archive.secret)
    archive.follow()
    if has_run:
        wipes[0].run()
    later = archive.add_record()
    archive.follow()
    archive.erase(later)
    archive.index = Projection(archive.path)
    archive.follow()
    archive.check()
    assert not [*archive.folder.glob("*copy*")]


def test_index_is_emptied_if_its_wipe_finds_the_disk_full(archive, wipes, monkeypatch):
    def fail(*_):
        raise sqlite3.OperationalError("database or disk is full")

    monkeypatch.setattr(erasure, "write_copy", fail)
    archive.index.wipe_in_background(bool)
    archive.erase(archive.secret)
    archive.follow()
    finish_wipes(archive, wipes)
    assert archive.index.rebuilds == 1
    archive.check()


def test_erased_records_leave_no_row_that_a_rebuild_lacks_not_even_the_checksum_of_an_import(tmp_path):
    office, tables = Office(tmp_path), ("imports", "sealed", "malformed", "steps", "named")
    writer, index = office.key("officer", "mia"), office.projection
    imported = office.record(writer, narrative="a row", import_id="ab" * 16, import_key="7")
    comment = office.step(writer, imported, "comment", text="seen")
    (reply,) = office.write(writer, [("step", encode_step(imported, "comment", {"text": "too"}), (imported, comment))])
    (malformed,) = office.write(writer, [("record", b"malformed", ())])
    sealed = office.seal(writer, "record", encode_record("intel", {"narrative": "a source"}))

    def count_rows():
        while index.catch_up(office.ledger):
            continue
        with index.connection() as db:
            return {table: db.execute(f"SELECT count(*) FROM {table}").fetchone()[0] for table in tables}

    before = count_rows()
    order = encode_erasure(Erasure(tuple(sorted((imported, reply, malformed, sealed))), "court", "by order"))
    for signer in (office.key("mia"), office.certify(office.key("mia"), "admin", "mia")):
        office.write(signer, [("erasure", order, ())])
    after = count_rows()
    assert [table for table in tables if after[table] >= before[table]] == []
    follow(tmp_path / "rebuilt.db", office.ledger).close()
    copy_live_index(tmp_path / "search.db", tmp_path / "found.db")
    assert list(find_differences(tmp_path / "rebuilt.db", tmp_path / "found.db")) == []
