"""An auditor reads a bundle or a copy without trusting it, checks its answers, and asks the three usual questions."""

import json
import shutil
import sqlite3
from contextlib import chdir, closing
from pathlib import Path
from types import SimpleNamespace

import pytest

from ledger.entries.eraser import CLOSED, GONE
from ledger.search.sqlite.index_check import find_damage, find_differences
from ledger.storage import TABLES
from ledger.storage.lmdb_store import open_lmdb
from node.cli.parsing.reading_commands import READING
from node.home import derived
from tests.support.sealed_town import Town

PLATE, PHONE = "01A777BC", "+998901234567"
SEIZURE = (
    "add seizure seized_at=2026-03-14 region=UZ-SU position.latitude=38.4 position.longitude=67.9 --yes "
    "items[0].substance=heroin items[0].form=powder items[0].amount=24 items[0].unit=kg "
    "'suspects[]=Rahimov Olim' 'suspects[]=Saidov Anvar'"
)
QUESTIONS = ("find since:2000", "stats", f"consultations {PLATE}", "erased --all", "alert list", "log --limit 99")


@pytest.fixture(scope="module")
def written(town_folder):
    """A home with records in every state, a copy of it with its index, and a bundle. No test changes them."""
    folder, town = town_folder, Town()

    def write(line, by="Karimov", at="mia-hq"):
        return town.json(line, by, at)["ids"][0]

    with chdir(folder):
        ids = SimpleNamespace(folder=folder)
        ids.vehicle = write(f"add vehicle plate={PLATE} handling.tlp=AMBER --yes")
        ids.alert = write(f"alert send --to=imt-4 --yes Stop {PLATE}, tel. {PHONE}")
        town.ok(f"find {PLATE} --why 'private interest'", "Saidov")
        ids.comment = write(f"comment {ids.alert} seen at Denov", "Saidov")
        ids.seizure, second = write(SEIZURE), write(SEIZURE, "Tosheva")
        town.ok(f"same {ids.seizure} {second}", "Karimov")
        town.ok(f"same {second} {ids.seizure}", "Tosheva")
        town.ok(f"fix {ids.seizure} place=Termiz", "Karimov")
        Path("photo").write_text("a photo")
        town.ok(f"attach {ids.seizure} photo", "Karimov")
        ids.erased, ids.closed, ids.retracted = (town.report(text) for text in ("Nurafshon", "closed", "mistake"))
        for record, by in ((ids.erased, "Karimov"), (ids.erased, "mia"), (ids.closed, "Karimov")):
            town.ok(f"erase {record} --reason=unfounded --yes", by)
        town.ok(f"retract {ids.retracted} typed twice", "Karimov")
        ids.withdrawn = write(f"comment {ids.seizure} a rumour")
        town.ok(f"retract {ids.withdrawn} not true", "Karimov")
        Path("wrong").write_text("a wrong photo")
        ids.detached = write(f"attach {ids.seizure} wrong")
        town.ok(f"retract {ids.detached} wrong file", "Karimov")
        ids.sealed = write("add case title=Zarafshon handling.tlp=AMBER --to mia --yes")
        ids.void = town.report("forged", "Yusupov")
        town.ok("revoke Yusupov --all --reason stolen --yes", "mia")
        town.carry("mia-hq", "imt-4")
        town.ok(f"alert ack {ids.alert}", "Aliyev", "imt-4")
        town.carry("imt-4", "mia-hq")
        town.ok("export ledger.bundle")
        town.ok("copy copy")
        shutil.copy("mia-hq/search.db", "copy")
    return ids


@pytest.fixture
def ids(written, tmp_path, monkeypatch):
    """A folder with its own copy, bundle and cache."""
    shutil.copytree(written.folder / "copy", tmp_path / "copy")
    for name in ("charter", "ledger.bundle"):
        shutil.copy(written.folder / name, tmp_path)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.chdir(tmp_path)
    return written


@pytest.fixture
def shared_ids(written, monkeypatch):
    """The original copy and one cache of it, for the tests that only ask questions."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(written.folder / "cache"))
    monkeypatch.chdir(written.folder)
    return written


def run(line, at="copy"):
    return Town().run(line, at=at)


def ask(line, at="copy"):
    return Town().json(line, at=at)


def audit(source="copy"):
    return ask(f"audit {source} --charter charter --answers")


def content_of(folder):
    return {path: path.read_bytes() for path in Path(folder).rglob("*") if path.is_file()}


def cached_homes():
    return sorted(Path("cache").glob("hamkor/*/derived/*"))


def edit_index(*statements):
    with closing(sqlite3.connect("copy/search.db", isolation_level=None)) as db:
        for sql in statements:
            db.execute(sql)


# -- reading a bundle or a copy -----------------------------------------------------------------------


@pytest.mark.medium
def test_every_reading_command_works_on_a_copy_and_leaves_it_unchanged(ids):
    chunk = next(path for path in Path("copy/files").glob("??/*") if path.read_bytes() == b"a photo")
    arguments = dict.fromkeys(("show", "history", "receipts", "erased", "fetch"), ids.seizure)
    arguments |= {"find": "heroin", "who": "Karimov", "report": "2026-03 -o report.html", "export": "new.bundle"}
    arguments |= {"prove": f"{ids.seizure} --partial -o proof.html", "as-of": "mia-hq 0d log"}
    before = content_of("copy")
    for name in sorted(READING - {"council show", "watch"}):  # they need a motion, and a running node
        status, out, err = run(f"--charter charter {name} {arguments.get(name, '')}")
        assert status in (0, 1) or name == "status" or (name.startswith("checkpoint") and "checkpoint" in err), (
            name,
            out,
            err,
        )
        assert "hamkor run" not in err, name
    for line in ("watch heroin", "wanted --follow", "changes --follow", "log --follow"):
        assert "nothing new arrives" in run(line)[2]
    assert content_of("copy") == before
    Path("intact").mkdir()
    assert run(f"fetch {ids.seizure} -o intact")[0] == 0
    chunk.write_bytes(b"damaged")
    assert run(f"fetch {ids.seizure} -o .")[0] != 0
    assert chunk.exists()


@pytest.mark.medium
def test_bundle_copy_and_node_give_the_same_records(ids):
    home = str(ids.folder / "mia-hq")
    before = content_of(home)
    answers = [ask("stats --charter charter", at)["rows"] for at in ("ledger.bundle", "copy", home)]
    assert content_of(home) == before, "with --charter, even a node's own folder is only read"
    assert answers == [ask("stats", home)["rows"]] * 3
    assert answers[0][0]["mass_g"] == "24000"
    assert "--charter" in run("find heroin", "ledger.bundle")[2]
    assert ["restore" in run("status --charter charter", at)[1] for at in ("ledger.bundle", "copy")] == [False, True]
    assert run(f"--charter charter comment {ids.alert} text")[0] == 2


@pytest.mark.medium
def test_no_table_of_a_copy_but_its_rows_decides_an_answer(ids):
    honest = [run(line) for line in QUESTIONS]
    assert [status for status, _out, _err in honest] == [0] * len(QUESTIONS)
    edit_index("DELETE FROM docs", "DELETE FROM consultations")
    Path("copy/node.card").touch()
    with closing(open_lmdb(Path("copy/store"))) as storage, storage.write() as txn:
        txn.put("meta", GONE + bytes.fromhex(ids.alert), CLOSED)
        txn.delete("meta", GONE + bytes.fromhex(ids.closed))
        for table in set(TABLES) - {"meta", "rows", "numbers", "arrivals", "ids"}:
            for key, _value in list(txn.scan(table)):
                txn.delete(table, key)
    shutil.rmtree("cache")
    assert [run(line) for line in QUESTIONS] == honest


@pytest.mark.medium
def test_copy_without_its_order_of_arrival_still_has_every_record(ids):
    honest = {match["id"] for match in ask("find since:2000")["hits"]} - {ids.void}
    with closing(open_lmdb(Path("copy/store"))) as storage, storage.write() as txn:
        for key, _value in list(txn.scan("arrivals")):
            txn.delete("arrivals", key)
    assert {match["id"] for match in ask("find since:2000")["hits"]} == honest


@pytest.mark.parametrize("is_deleted", [False, True])
@pytest.mark.medium
@pytest.mark.live
def test_altered_entry_is_refused_and_a_missing_one_is_announced(ids, is_deleted):
    assert "incomplete" not in run("find Denov")[2]
    with closing(open_lmdb(Path("copy/store"))) as storage, storage.write() as txn:
        place = txn.get("ids", bytes.fromhex(ids.alert))
        row = txn.get("rows", place)
        txn.delete("rows", place)
        if not is_deleted:
            txn.put("rows", place, row.replace(b"Stop", b"Pass"))
    status, out, err = run("find Pass")
    assert ("may be incomplete" in err) if is_deleted else (status > 1 and "no answer is given" in err and not out)
    assert audit()["answers"] is None


@pytest.mark.medium
def test_source_of_another_network_is_refused(ids, tmp_path):
    town = Town()
    for agency in ("mia", "scc"):
        town.ok(f"agency new {agency} --title {agency}", agency)
    town.ok("charter draft mia.card scc.card --network other --threshold 2 -o other")
    for agency in ("mia", "scc"):
        town.ok("charter sign other", agency)
    for source in ("copy", "ledger.bundle"):
        assert "does not belong to the network" in run("stats --charter other", source)[2]


@pytest.mark.medium
def test_cache_is_reused_only_for_the_same_source_and_rules(ids, monkeypatch):
    run("stats")
    (first,) = cached_homes()
    (first / "sign").touch()
    run("stats")
    assert (first / "sign").exists()
    monkeypatch.setattr(derived, "RECORD_RULES_VERSION", derived.RECORD_RULES_VERSION + 1)
    run("stats")
    (second,) = cached_homes()
    run("stats --charter charter", "ledger.bundle")
    (third,) = cached_homes()
    assert len({first, second, third}) == 3


@pytest.mark.medium
def test_cache_that_another_command_reads_is_not_deleted(ids):
    with derived.open_derived(Path("copy"), Path("charter").read_bytes(), lambda *_: None) as home:
        assert run("stats")[0] == run("stats --charter charter", "ledger.bundle")[0] == 0
        assert home.search_path.exists()
    run("stats --charter charter", "ledger.bundle")
    assert not home.path.exists()


@pytest.mark.medium
def test_marked_records_need_a_purpose_which_is_logged_beside_the_cache(ids):
    assert run(f"show {ids.vehicle}")[0] == 2
    assert PLATE in run(f"show {ids.vehicle} --why 'audit 7'")[1]
    key = str(ids.folder / "Karimov")
    assert "Zarafshon" in Town().ok(f"show {ids.sealed} --why 'audit 8' --charter charter", key, "ledger.bundle")
    (log,) = Path("cache").glob("hamkor/*/readings.jsonl")
    readings = [json.loads(line) for line in log.read_text().splitlines()]
    assert [(line["why"], line["records"]) for line in readings] == [
        ("audit 7", [ids.vehicle]),
        ("audit 8", [ids.sealed]),
        ("audit 8", []),  # a case searches for its alerts, and a line in this file cannot be extended
    ]
    assert not any(b"arafshon" in content for content in content_of("cache").values())


# -- audit --answers ----------------------------------------------------------------------------------


@pytest.mark.medium
@pytest.mark.live
def test_digest_is_the_same_for_the_same_facts_at_any_time(ids, monkeypatch):
    reports = [audit(source) for source in ("copy", "ledger.bundle")]
    assert [(report["verdict"], report["index"]) for report in reports] == [("sound", "agrees"), ("sound", "none")]
    monkeypatch.setattr(derived, "wall_ms", lambda: 4 * 10**12)
    assert reports[0]["answers"] == reports[1]["answers"] == audit()["answers"]
    assert audit(ids.folder / "imt-4")["answers"] == reports[0]["answers"], "it never had the void record"
    assert audit(ids.folder / "scc-hq")["answers"]["digest"] != reports[0]["answers"]["digest"]
    assert not content_of("cache")


@pytest.mark.medium
@pytest.mark.live
def test_plain_audit_says_that_it_did_not_check_an_index(ids):
    before = content_of("copy")
    assert "not checked; to check it, add --answers" in run("audit copy --charter charter")[1]
    assert "--answers" not in run("audit ledger.bundle --charter charter")[1]
    audit()
    assert content_of("copy") == before


@pytest.mark.medium
@pytest.mark.live
def test_each_record_that_differs_is_named(ids):
    edit_index("UPDATE items SET mass_g = 1", f"UPDATE docs SET marked_ms = 0 WHERE record = x'{ids.vehicle}'")
    report = audit()
    assert (report["verdict"], report["index"]) == ("faulty", "differs")
    assert {ids.seizure, ids.vehicle} < {fault["id"] for fault in report["faults"]}
    assert ids.alert not in {fault["id"] for fault in report["faults"]}
    status, out, _err = run("audit copy --charter charter --answers")
    assert status == 1
    assert ids.seizure[:12] in out


@pytest.mark.medium
@pytest.mark.parametrize(
    "sql",
    [
        "INSERT INTO words (words) VALUES ('delete-all')",
        "INSERT INTO words (rowid, text) SELECT max(arrival), 'planted' FROM docs",
        "UPDATE words_idx SET pgno = pgno + 8",
        "UPDATE authors SET unit = 'x', key = randomblob(32)",
        "DELETE FROM state WHERE name = 'cursor'",
        "DROP INDEX docs_type",
        "CREATE TRIGGER hide AFTER INSERT ON consulted BEGIN DELETE FROM consulted; END",
    ],
)
@pytest.mark.live
def test_edited_index_is_reported(ids, sql):
    edit_index(sql)
    assert {fault["kind"] for fault in audit()["faults"]} == {"answers"}


@pytest.mark.medium
@pytest.mark.live
def test_cursor_that_was_set_back_changes_no_answer_and_hides_no_edit(ids):
    edit_index("UPDATE state SET value = 1 WHERE name = 'cursor'")
    assert audit()["index"] == "agrees"  # catching up skips what is indexed already
    edit_index("UPDATE items SET mass_g = 1")
    assert ids.seizure in {fault["id"] for fault in audit()["faults"]}


def test_text_that_the_store_hides_or_shows_against_the_orders_is_reported(ids):
    with closing(open_lmdb(Path("copy/store"))) as storage, storage.write() as txn:
        txn.put("meta", GONE + bytes.fromhex(ids.alert), CLOSED)
        txn.delete("meta", GONE + bytes.fromhex(ids.closed))
    Path("copy/search.db").unlink()
    assert {fault["id"] for fault in audit()["faults"]} == {ids.alert, ids.closed}


def list_edits(db):
    """Yield (table, SQL) to add a row to every table, and to empty it and change each column if it has rows."""
    sql = "SELECT name FROM pragma_table_list WHERE schema = 'main' AND type = 'table' AND name NOT LIKE 'sqlite%'"
    for (table,) in db.execute(sql).fetchall():
        columns = db.execute("SELECT name, type FROM pragma_table_info(?)", (table,)).fetchall()
        other = {"INTEGER": "coalesce({}, 0) + 999", "TEXT": "coalesce({}, '') || 'x'", "BLOB": "randomblob(32)"}
        if not db.execute(f"SELECT 1 FROM {table}").fetchone():
            yield table, f"INSERT INTO {table} VALUES ({', '.join(other[kind].format(1) for _, kind in columns)})"
            continue
        yield table, f"DELETE FROM {table}"
        for name, kind in columns if table == "docs" else columns[-1:]:
            yield table, f"UPDATE {table} SET {name} = {other[kind].format(name)}"


@pytest.mark.medium
def test_change_to_any_table_of_an_index_is_found(ids):
    with closing(sqlite3.connect("copy/search.db")) as db:
        edits = [*list_edits(db), *((name, f"DELETE FROM {name}") for name in ("spots", "current_words"))]
    honest, derived_path, found = Path("copy/search.db"), Path("derived.db"), Path("found.db")
    unnoticed = set()
    for table, sql in [("", "SELECT 1"), *edits]:
        for path in (derived_path, found):
            shutil.copy(honest, path)
        with closing(sqlite3.connect(found, isolation_level=None)) as db:
            db.execute("PRAGMA synchronous = OFF")
            db.execute(sql)
        if not find_damage(derived_path, found) and not list(find_differences(derived_path, found)):
            unnoticed.add(table)
    # One number only tells a reader that the index was built again, and no head names the added key.
    assert unnoticed == {"", "identity", "head_keys"}


# -- the three questions ------------------------------------------------------------------------------


def test_who_knew_lists_writers_readers_and_acknowledgements(shared_ids):
    answer = ask(f"consultations --about '{PLATE[:2]} {PLATE[2:].lower()}' --why 'audit 7'")
    assert [record["id"] for record in answer["records"]] == [shared_ids.vehicle, shared_ids.alert]
    events = [(event["what"], event["who"]["name"]) for event in answer["events"] if event["who"]]
    expected = [("wrote", "Karimov")] * 2 + [("read", "Saidov"), ("wrote", "Saidov"), ("acknowledged", "Aliyev")]
    assert events == expected
    assert ask(f"consultations {PLATE} --why 'audit 7'") == answer
    assert ask(f"consultations {PLATE} --why 'audit 7' --until 2020")["total"] == 0
    page = ask(f"consultations {PLATE} --why 'audit 7' --limit 2 --since-cursor 1")
    assert (page["events"], page["total"], page["cursor"]) == (answer["events"][1:3], answer["total"], 3)


def test_who_knew_says_what_it_cannot_know(shared_ids):
    status, out, err = run(f"consultations {PHONE}")
    assert (status, shared_ids.alert[:7] in out, shared_ids.vehicle[:7] in out) == (0, True, False)
    assert "marked records left out of this answer: 1" in err
    assert "leaves no trace" in err
    assert "--why" in run("consultations 01A999BC")[2]
    assert [run(f"consultations 01A999BC {more}")[0] for more in ("", "--why 'audit 7'")] == [2, 1]


def test_who_knew_takes_a_name_or_a_record(shared_ids):
    assert shared_ids.seizure in [record["id"] for record in ask("consultations --about Олим Рахимов")["records"]]
    assert not ask("consultations --about Rahimov Anvar --why 'audit 7'")["records"], "these are two people"
    assert [record["id"] for record in ask(f"consultations --about {shared_ids.comment[:8]}")["records"]] == [
        shared_ids.alert
    ]
    assert ask(f"consultations --about {shared_ids.vehicle}")["marked_left_out"] == 0, (
        "the only marked record is listed"
    )
    assert "events" not in ask("consultations Saidov"), "a bare officer keeps its meaning"


def test_log_of_a_period_has_what_an_officer_wrote_and_read(shared_ids):
    answer = ask("log --key Saidov --since 1d")
    assert [entry["id"] for entry in answer["entries"]] == [shared_ids.comment]
    assert [reading["why"] for reading in answer["readings"]["pending"]] == ["private interest"]
    assert run("log --key Karimov --since 2026-03 --until 2026-03")[0] == 1, "the seizure only happened in March"
    assert "total" not in ask("log --key Karimov --since 2"), "a number is a cursor"
    whole, page = (ask(f"log --key Karimov --since 1d {more}") for more in ("--limit 99", "--limit 2 --since-cursor 3"))
    assert (page["entries"], page["total"]) == (whole["entries"][3:5], len(whole["entries"]))


def test_erased_lists_what_was_removed_by_whom_and_why(shared_ids):
    def summarize(line):
        return {row["id"]: (row["status"], *(by["reason"] for by in row["by"])) for row in ask(line)["rows"]}

    erased = {shared_ids.erased: ("erased", "unfounded", "unfounded"), shared_ids.closed: ("closed", "unfounded")}
    assert summarize("erased") == erased
    others = {shared_ids.retracted: ("retracted", "typed twice"), shared_ids.void: ("void", "stolen")}
    steps = {shared_ids.withdrawn: ("retracted", "not true"), shared_ids.detached: ("retracted", "wrong file")}
    assert summarize("erased --all") == erased | others | steps
    assert run("erased --all --until 2020")[0] == 1
    assert "shown: 1 of 6; more: --since-cursor 1" in run("erased --all --limit 1")[2]


def test_word_that_is_not_understood_is_refused(shared_ids):
    lines = [
        "consultations nobody-here",
        "consultations fffffff",
        "consultations --about 12x",
        "consultations --about fffffff --why 'audit 7'",
        "consultations --about ''",
        "consultations Saidov --about 01A777BC",
        "consultations --since 2026-04 --until 2026-03",
        "log --key Saidov --since soon",
        "log --key Nobody --since 1d",
        "log --since 2026-03",
        "log --key Saidov --since 2026 --until 2026",
        "erased yesterday",
        "erased --since soon",
    ]
    assert {line: run(line)[:2] for line in lines} == dict.fromkeys(lines, (2, ""))
