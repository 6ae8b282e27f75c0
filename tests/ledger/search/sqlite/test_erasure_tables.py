"""Whatever kind of entry is closed, reopened or erased, every table is then that of an index built anew."""

import struct
from contextlib import closing

import pytest

from ledger.entries.in_memory import InMemory
from ledger.entries.ledger import Arrived
from ledger.search.sqlite.projection import MemoryIndex, Projection
from protocol.body import Consultation, encode_consultation
from protocol.erasure import Erasure, encode_erasure
from tests.support.changing_ledger import drug
from tests.support.sealed_writers import BOTH, Writers

TABLES_SQL = (
    "SELECT name, sql LIKE '%USING fts5%' FROM pragma_table_list t JOIN sqlite_schema USING (name)"
    " WHERE t.type IN ('table', 'virtual') AND name NOT IN ('state', 'identity')"
)
# No erasable text adds a row to these, or they are empty once the index has caught up.
UNFILLED_TABLES = {
    *("checkpoints", "head_keys", "heads", "states", "cuts", "erasure_refs", "consultations", "consulted", "bare"),
    *("waiting_steps", "stale_docs", "stale_seizures", "stale_reports", "new_pairs", "outdated_words"),
}
# The index may store a word without its beginning, so the files are searched for the ends of these.
RECORD_WORD, STEP_WORD = "qzxjkvwbcd", "wvkjxzqdcb"
TRACES = {"records": RECORD_WORD[2:].encode(), "steps": STEP_WORD[2:].encode(), "place": struct.pack(">f", 67.890625)}
REMAINING_TRACES = {"records": {"steps"}, "steps": {"records", "place"}}  # by the kind of entries that are hidden


class Archive(Writers):
    """Entries that fill every table. The tests hide `texts["steps"]` and `texts["records"]`, and the others stay."""

    def __init__(self):
        super().__init__()
        self.admin = self.certify(self.key("mia"), "admin", "mia")
        self.kept = self.add("scc", "seizure", items=[drug("heroin", 7)], place="caravan")
        steps = self._add_steps(self.add("mia", "intel"), STEP_WORD)
        seizure = self._add_seizure()
        person = self.add("mia", "person", name=RECORD_WORD, import_id="ab" * 16, import_file=f"{RECORD_WORD}.csv")
        alert = self.add_alert("mia", to=["scc-1"], instruction=RECORD_WORD, valid_until="2030-01-01T00:00:00+05:00")
        records = [
            seizure,
            alert,
            self.add_alert("mia", updates=alert, to=["scc-1"]),
            self.add("mia", "retention", record_type="intel", review_months=6),
            person,
            self.add("mia", "intel", "node", narrative="sealed"),
            *self.write(self.officers["mia"], [("record", b"malformed", ())]),
        ]
        self.add_step(self.nodes["scc"], alert, "receipt", unit="scc-1")  # it outlasts its record's erasure
        self.step(self.officers["scc"], self.kept, "comment", refs=[seizure], text="it names another record")
        for agency in BOTH:
            self.add_step(agency, seizure, "link", to=self.kept.hex(), relation="same_event")
        self.add("scc", "intel", links=[{"relation": "same_event", "to": person.hex()}])  # neither is a seizure
        self._add_steps(seizure, "north")
        self.texts = {"records": records, "steps": steps}

    def _add_seizure(self):
        position = {"latitude": "38.265625", "longitude": "67.890625"}
        suspects = [RECORD_WORD, "Saidov Aziz"]
        return self.add("mia", "seizure", items=[drug("heroin", 5)], suspects=suspects, position=position)

    def _add_steps(self, record, word):
        officer = self.officers["mia"]
        comment = self.step(officer, record, "comment", text=word)
        return [
            comment,
            self.step(officer, record, "withdraw", refs=[comment], comment=comment.hex()),
            self.step(officer, record, "amend", set={"place": word}),
            self.step(officer, record, "tag", add=[word]),
        ]

    def order(self, entry_ids, action):
        """Let mia "close", "reopen" or "erase" these texts."""
        erasure = Erasure(tuple(sorted(entry_ids)), None if action == "reopen" else "court", "order 7")
        for signer in (self.key("mia"), self.admin) if action == "erase" else (self.key("mia"),):
            self.write(signer, [("erasure", encode_erasure(erasure), ())])

    def copy_into_memory(self):
        """Return a ledger like that of the entries which a reader has decrypted."""
        stored = self.ledger
        rows = [row for row in stored.kept(0, 100)[0] if row.kind in ("record", "step", "consultation")]
        entries = [Arrived(row.arrival, stored.entry(row.id), disputed=False) for row in rows]
        return InMemory(stored.charter_file, stored.charter, stored.authority, entries)


def catch_up(index, ledger):
    while index.catch_up(ledger):
        continue
    return index


def read_tables(index):
    """Return the rows of every table. For a full-text table, these are its words and where they stand."""
    tables = {}
    with index.connection() as db:
        for name, has_words in db.execute(TABLES_SQL).fetchall():
            if has_words:
                db.execute(f"CREATE VIRTUAL TABLE temp.listed USING fts5vocab (main, {name}, instance)")
                tables[name] = db.execute("SELECT * FROM listed").fetchall()
                db.execute("DROP TABLE listed")
            else:
                tables[name] = db.execute(f"SELECT * FROM {name}").fetchall()
    return tables


def find_traces(stored_bytes):
    return {name for name, trace in TRACES.items() if trace in stored_bytes}


def test_archive_fills_every_table_so_that_a_new_one_cannot_be_overlooked():
    tables = read_tables(catch_up(MemoryIndex(), Archive().ledger))
    assert {name for name, rows in tables.items() if not rows} == UNFILLED_TABLES


@pytest.mark.parametrize("kind", ["records", "steps"])
@pytest.mark.parametrize("actions", [("erase",), ("close", "reopen", "close", "erase")], ids=" ".join)
def test_index_follows_orders_without_a_rebuild_and_its_files_keep_no_hidden_word(kind, actions, tmp_path):
    archive = Archive()
    with closing(catch_up(Projection(tmp_path / "search.db"), archive.ledger)) as index:
        for action in actions:
            before = index.progress(archive.ledger)
            archive.order(archive.texts[kind], action)
            index.follow_erasures(archive.ledger)
            after = index.progress(archive.ledger)
            assert after.cursor == before.cursor
            assert after.file != before.file, "readers must notice that the file was replaced"
            files = b"".join(path.read_bytes() for path in tmp_path.iterdir())
            assert find_traces(files) == (set(TRACES) if action == "reopen" else REMAINING_TRACES[kind])
            assert read_tables(catch_up(index, archive.ledger)) == read_tables(catch_up(MemoryIndex(), archive.ledger))


@pytest.mark.parametrize("kind", ["records", "steps"])
def test_index_in_memory_forgets_entries_without_a_rebuild_and_keeps_no_word_in_free_space(kind):
    archive, index = Archive(), MemoryIndex()
    ledger = archive.copy_into_memory()
    with index.connection() as db:
        db.execute("PRAGMA secure_delete = OFF")  # as in most builds of SQLite
    catch_up(index, ledger).forget(ledger, ledger.forget(archive.texts[kind]))
    assert read_tables(index) == read_tables(catch_up(MemoryIndex(), ledger))
    with index.connection() as db:
        assert find_traces(db.serialize()) == REMAINING_TRACES[kind]


def test_index_in_memory_forgets_who_consulted_a_record():
    archive = Archive()
    body = encode_consultation(Consultation((archive.kept,), "show", None, "karimov", "case 7"))
    (consultation,) = archive.write(archive.nodes["mia"], [("consultation", body, ())])
    ledger = archive.copy_into_memory()
    index = catch_up(MemoryIndex(), ledger)
    assert read_tables(index)["consulted"] == [(archive.kept, consultation)]
    index.forget(ledger, ledger.forget({consultation}))
    assert read_tables(catch_up(index, ledger)) == read_tables(catch_up(MemoryIndex(), ledger))


def test_index_in_memory_that_is_behind_starts_again_when_it_must_forget():
    archive, index = Archive(), MemoryIndex()
    ledger = archive.copy_into_memory()
    index.catch_up(ledger, 3)
    index.forget(ledger, ledger.forget(archive.texts["steps"]))
    assert index.cursor() == 0
