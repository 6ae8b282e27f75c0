"""Who reads marked records says what for, and it is in the node's log: exactly once, whatever happens to the node."""

import csv
import json
import os
import threading
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest

from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from node.client import open_node
from protocol.body import parse_consultation
from tests.support.cluster import until
from tests.support.office import SEIZURE, Office
from tests.support.purposes import set_agreed_purpose

pytestmark = pytest.mark.live
SECRET_PLACE = "Hidden yard 17"


@pytest.fixture(scope="module")
def office(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Office]:
    made = Office(tmp_path_factory.mktemp("consulted"))
    made.start_with_short_pauses()
    yield made
    made.cluster.stop()


@pytest.fixture(scope="module")
def marked(office: Office) -> str:
    """The id of a marked record that both nodes hold."""
    found = office.write(0, *SEIZURE, f"place={SECRET_PLACE}", "handling.tlp=AMBER", by=0)
    office.write(0, *SEIZURE, "place=Open road", by=0)
    until(office.cluster.converged, "both hold it")
    return found


def readings(office: Office, at: int, about: str = "") -> list[dict[str, Any]]:
    """What `hamkor consultations` says, once nothing waits."""

    rows: list[dict[str, Any]] = []

    def answer() -> tuple[int, dict[str, Any]]:
        status, out, _ = office.run(at, "consultations", *([about] if about else []), "--json")
        return status, json.loads(out)

    def load_all_rows() -> bool:
        status, found = answer()
        rows[:] = found["rows"]
        return status != NOT_ALL

    until(lambda: not answer()[1]["pending"], "the journal is empty")
    until(load_all_rows, "the index has all")
    return rows


NOT_ALL = 9  # what is written was not all searched
ONE = [("show",), ("history",)]
MANY = [
    ("find", "type:seizure"), ("find", "type:seizure", "--json"), ("log", "--limit", "50"),
    ("log", "--limit", "50", "--json"), ("conflicts",), ("conflicts", "--json"),
]  # fmt: skip


@pytest.mark.medium
@pytest.mark.parametrize("words", ONE)
def test_one_marked_record_is_not_shown_without_a_purpose(office: Office, marked: str, words: tuple[str, ...]) -> None:
    before = len(readings(office, 0, marked))
    status, out, err = office.run(0, *words, marked)
    assert (status, out) == (2, "")
    assert "AMBER" in err
    assert "--why" in err
    assert len(readings(office, 0, marked)) == before


@pytest.mark.medium
def test_lists_show_that_a_marked_record_is_there_and_not_what_it_says(office: Office, marked: str) -> None:
    before = len(readings(office, 0, marked))
    for words in MANY:
        out = office.run(0, *words)[1]
        assert SECRET_PLACE not in out, words
        if words[0] != "conflicts":
            assert marked[:7] in out, words
            assert "AMBER" in out, words
            assert "Open road" in out, words
    assert len(readings(office, 0, marked)) == before


@pytest.mark.parametrize("words", [
    ("show", "ID"), ("history", "ID", "--json"), ("find", "type:seizure"), ("log", "--limit", "50"),
])  # fmt: skip
@pytest.mark.medium
def test_with_a_purpose_it_is_shown_and_one_entry_says_who_read_it_and_why(
    office: Office, marked: str, words: tuple[str, ...], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("HAMKOR_KEY", str(office.keys[2]))  # whose it is proves nothing: anybody can name a file
    typed = [marked if word == "ID" else word for word in words]
    rows = readings(office, 0, marked)
    for by in (None,) if words[0] == "log" else (None, 2):
        before = len(rows)
        assert SECRET_PLACE in office.ok(0, *typed, "--why", f"case 7, {words[0]}", by=by)
        rows = readings(office, 0, marked)
        assert len(rows) == before + 1
        assert rows[0]["why"] == f"case 7, {words[0]}"
        assert rows[0]["command"] == words[0]
        assert rows[0]["signed"] is (by is not None)
        assert (rows[0]["officer"] or {}).get("name") == (None if by is None else "officer 2")
        assert rows[0]["node"]["name"] == "node-0"
        assert [record["id"] for record in rows[0]["records"]] == [marked]


@pytest.mark.medium
def test_a_search_by_hidden_words_is_one_reading_whatever_it_finds(office: Office, marked: str) -> None:
    before = len(readings(office, 0))
    assert SECRET_PLACE in office.ok(0, "find", "hidden", "--why", "case 8", by=2)
    for by in (2, None):
        assert office.run(0, "find", "forbidden", "--why", "case 9", by=by)[:2] == (1, "")
    rows, fixed = readings(office, 0), "no purpose is recorded"
    told = [(row["why"], row["signed"], [one["id"] for one in row["records"]]) for row in rows[: len(rows) - before]]
    assert told == [(fixed, False, []), (fixed, True, []), ("case 8", True, [marked])]
    assert "searched, and found nothing" in office.ok(0, "consultations")


@pytest.mark.medium
def test_purpose_may_stand_in_the_environment_and_other_nodes_hear_of_the_reading(
    office: Office, marked: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    set_agreed_purpose(monkeypatch, "patrol 3")
    assert SECRET_PLACE in office.ok(0, "show", marked)
    until(office.cluster.converged, "both hold it")
    until(lambda: "patrol 3" in [row["why"] for row in readings(office, 1, marked)], "it is written, and comes")
    shown = office.ok(1, "consultations", marked[:8])
    assert "patrol 3" in shown
    assert "mia/node-0" in shown
    assert office.run(1, "consultations", "officer 3")[0] == 1


@pytest.mark.medium
def test_words_and_figures_of_marked_records_are_told_for_a_purpose_only(office: Office, marked: str) -> None:
    before = len(readings(office, 0, marked))
    status, out, err = office.run(0, "find", "hidden", "--format", "ids")
    assert (status, out, "left out of this answer: 1" in err) == (1, "", True)
    figures = office.json(0, "stats", "--allow=without-marked")
    assert (figures["rows"][0]["count"], figures["marked_left_out"]) == (1, 1)
    assert len(readings(office, 0, marked)) == before
    assert office.json(0, "stats", "--why", "yearly")["rows"][0]["count"] == 2
    assert marked in office.ok(0, "find", "hidden", "--format", "ids", "--why", "only ids")
    rows = readings(office, 0, marked)
    assert [row["why"] for row in rows[: len(rows) - before]] == ["only ids", "yearly"]


@pytest.mark.medium
def test_watch_tells_what_comes_and_no_word_of_what_is_marked(office: Office, marked: str) -> None:
    with open_node(office.nodes[0].home) as node:
        watched = node.follow("watch", words="yard")
        first = threading.Thread(target=lambda: next(watched))
        first.start()
        plain = []
        while first.is_alive():  # until the watch is known to have begun
            plain.append(office.write(0, *SEIZURE, f"place=Open yard {len(plain)}", by=0))
            first.join(0.2)
        office.write(0, *SEIZURE, "place=Closed yard", "handling.tlp=AMBER", by=0)
        last = office.write(0, *SEIZURE, "place=Some yard", by=0)
        while (seen := next(watched)["id"]) != last:
            assert seen in plain


@pytest.mark.medium
def test_record_marked_later_is_marked_and_one_marked_no_longer_is_not(office: Office) -> None:
    record = office.write(0, *SEIZURE, "place=Later", by=0)
    assert "Later" in office.ok(0, "show", record)
    office.ok(0, "fix", record, 'handling:={"codes":["H1"]}', by=0)
    assert "H1" in office.run(0, "show", record)[2]
    assert "Later" not in office.run(0, "log", "--limit", "50")[1]
    office.ok(0, "fix", record, "--unset", "handling", "--why=review", "--allow=weaker-mark", by=0)
    assert "Later" in office.ok(0, "show", record)


@pytest.mark.medium
def test_table_leaves_content_out_until_a_purpose_is_given(office: Office, marked: str, tmp_path: Path) -> None:
    for form in ("csv", "jsonl", "geojson"):
        office.run(0, "export", tmp_path / form, "type:seizure", "--format", form)
        assert SECRET_PLACE not in (tmp_path / form).read_text()
    with (tmp_path / "csv").open(newline="") as file:
        assert {row["id"]: row["marked"] for row in csv.DictReader(file)}[marked] == "AMBER"
    before = len(readings(office, 0, marked))
    office.ok(0, "export", tmp_path / "full", "heroin", "--format", "jsonl", "--why", "for the court")
    assert SECRET_PLACE in (tmp_path / "full").read_text()
    assert (tmp_path / "full").stat().st_mode & 0o77 == 0
    rows = readings(office, 0, marked)
    assert (len(rows), rows[0]["command"], rows[0]["why"]) == (before + 1, "export", "for the court")


@pytest.mark.medium
def test_page_leaves_content_out_until_a_purpose_is_given(office: Office, marked: str, tmp_path: Path) -> None:
    office.ok(0, "report", "type:seizure", "-o", tmp_path / "page.html", "--allow=without-marked")
    page = (tmp_path / "page.html").read_text()
    assert (SECRET_PLACE in page, "TLP:AMBER" in page) == (False, False)
    office.ok(0, "report", "heroin", "-o", tmp_path / "page.html", "--why", "weekly")
    page = (tmp_path / "page.html").read_text()
    assert (SECRET_PLACE in page, page.count("TLP:AMBER") > 2) == (True, True)  # above, below, beside it
    assert readings(office, 0, marked)[0]["command"] == "report"


@pytest.mark.medium
def test_boards_leave_content_out_until_a_purpose_is_given(office: Office) -> None:
    office.ok(0, "rfi", "new", "--to", "unit-1", "Who owns the yard?", "--key", office.keys[0], by=0)
    question = office.write(0, "add", "rfi", "to=unit-1", "urgency=normal", "question=Who is the secret source?",
                            "handling.tlp=AMBER", by=0)  # fmt: skip
    board = office.ok(0, "rfi", "list")
    assert "Who owns the yard?" in board
    assert "secret source" not in board + office.ok(0, "rfi", "list", "--json")
    assert "secret source" in office.ok(0, "rfi", "list", "--why", "duty")
    assert readings(office, 0, question)[0]["command"] == "rfi list"


@pytest.mark.medium
def test_sender_hears_that_a_marked_request_was_read_with_a_signature(office: Office) -> None:
    question = office.write(0, "add", "rfi", "to=unit-1", "urgency=normal", "question=Who", "handling.tlp=AMBER", by=0)
    until(office.cluster.converged, "both hold it")
    office.ok(1, "show", question, "--why", "duty", by=1)

    def steps() -> list[str]:
        return [step["type"] for step in office.json(0, "show", question, "--why", "duty")["steps"]]

    until(lambda: "read" in steps(), "the sender sees that it was read")


@pytest.mark.medium
def test_what_a_stolen_key_signed_is_told_without_the_content_of_marked_records(office: Office, marked: str) -> None:
    for words in (("stolen", "officer 0"), ("stolen", "officer 0", "--json")):
        out = office.ok(0, *words)
        assert marked[:7] in out
        assert SECRET_PLACE not in out
    assert SECRET_PLACE in office.ok(0, "stolen", "officer 0", "--why", "laptop gone")
    assert readings(office, 0, marked)[0]["command"] == "stolen"


@pytest.mark.medium
def test_editor_shows_a_marked_record_for_a_purpose_only(
    office: Office, marked: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("EDITOR", "false")
    assert "--why" in office.run(0, "fix", marked, "--edit", by=0)[2]
    before = len(readings(office, 0, marked))
    office.run(0, "fix", marked, "--edit", "--why", "a slip of the pen", by=0)
    rows = readings(office, 0, marked)
    assert (len(rows), rows[0]["command"]) == (before + 1, "fix")


@pytest.mark.medium
def test_words_that_cannot_be_written_down_are_refused_and_nothing_is_shown(office: Office, marked: str) -> None:
    for why in ("x" * 2001, "a\u202eb"):
        status, out, err = office.run(0, "show", marked, "--why", why)
        assert (status, out) == (2, "")
        assert "purpose" in err


@pytest.mark.medium
def test_each_reading_is_one_entry_though_the_node_is_killed_at_once(office: Office, marked: str) -> None:
    node = office.nodes[0]
    for number in range(4):
        assert SECRET_PLACE in office.ok(0, "show", marked, "--why", f"before kill {number}")
        node.kill()
        if number % 2:
            assert SECRET_PLACE in office.ok(0, "show", marked, "--why", f"while stopped {number}")
            waiting = json.loads(office.ok(0, "consultations", marked, "--json"))["pending"]
            assert waiting[-1]["why"] == f"while stopped {number}"
        office.cluster.start([node])
    said = [row["why"] for row in readings(office, 0, marked)]
    for number in range(4):
        assert said.count(f"before kill {number}") == 1
        assert said.count(f"while stopped {number}") == number % 2
    assert not node.home.journal_path.exists()


@pytest.mark.medium
def test_many_records_read_at_once_are_named_500_an_entry(office: Office, tmp_path: Path) -> None:
    lines = tmp_path / "many.jsonl"
    fields = {"seized_at": "2026-03-14T22:40:00+05:00", "region": "UZ-QA", "items": [], "handling": {"codes": ["H0"]}}
    fields["items"] = [{"substance": "opium", "form": "powder", "amount": "1", "unit": "g"}]
    lines.write_text("".join(json.dumps(fields | {"place": f"yard {at}"}) + "\n" for at in range(501)))
    office.ok(0, "add", "seizure", "--file", lines, by=0)
    found = office.json(0, "find", "type:seizure", "--limit", "1000")["hits"]
    assert len([hit for hit in found if hit.get("masked")]) >= 501
    office.ok(0, "find", "opium", "--limit", "1000", "--why", "all of them")
    rows = [row for row in readings(office, 0) if row["why"] == "all of them"]
    assert sorted(len(row["records"]) for row in rows) == [1, 500]


@pytest.mark.medium
def test_entries_are_what_the_list_says(office: Office, marked: str) -> None:
    rows = readings(office, 0, marked)
    office.nodes[0].stop()
    with closing(open_lmdb(office.nodes[0].home.store_path, readonly=True)) as storage:
        ledger = load(storage)
        for row in rows:
            entry = ledger.entry(bytes.fromhex(row["id"]))
            assert entry is not None
            read = parse_consultation(entry.body or b"")
            assert (entry.key, entry.kind) == (office.nodes[0].key.public, "consultation")
            assert (read.why, read.command, read.user) == (row["why"], row["command"], row["user"])
            assert bytes.fromhex(marked) in read.records
    assert os.environ.get("HAMKOR_WHY") is None
