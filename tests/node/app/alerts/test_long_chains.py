"""An alert that was updated many times costs no more than a new one, and hides nothing."""

from pathlib import Path

import pytest

from ledger.search.sqlite.docs_table import Doc
from node.api.row_duties import units_owing
from node.app.analysis.dossier import load_dossier
from node.app.reading.reader import open_reading
from protocol import list_limits
from tests.support.sealed_town import town
from tests.support.writing_officers import Officer

__all__ = ["town"]

PLATE = "80Z777ZZ"
WHY = "--why 'case 7'"


@pytest.fixture(autouse=True)
def _short_lists(monkeypatch):
    monkeypatch.setattr(list_limits, "LATER_UPDATES", 2)


def send(town, mark=""):
    fields = f"kind=alert status=actual to[]=scc-hq targets[]={PLATE} instruction=Stop {mark}"
    return town.json(f"add alert {fields} --yes", "Karimov")["ids"][0]


def update(town, chain, count, options=""):
    for _ in range(count):
        line = f"alert send --update {chain[-1]} 'Stop, report {len(chain)}' --yes {options}"
        chain.append(town.json(line, "Karimov")["ids"][0])
    return chain


def count_texts_read(town, monkeypatch, lines):
    town.carry("mia-hq", "scc-hq")
    monkeypatch.setenv("HAMKOR_KEY", str(Path("Tosheva.key").resolve()))
    town.ok("alert list", at="scc-hq")  # builds the index
    counts, read = dict.fromkeys(lines, 0), Doc.document

    def count(doc, ledger):
        counts[line] += 1
        return read(doc, ledger)

    with monkeypatch.context() as patch:
        patch.setattr(Doc, "document", count)
        for line in lines:
            town.run(line, at="scc-hq")
    return counts


@pytest.mark.parametrize("mark", ["", "handling.tlp=AMBER"])
@pytest.mark.medium
def test_look_up_and_first_screen_read_no_more_texts_after_more_updates(town, monkeypatch, mark):
    lines = ["", f"find {PLATE} --limit 4 {WHY}", f"wanted {WHY}", "conflicts"]
    chain = update(town, [send(town, mark)], 6, WHY)
    counts = count_texts_read(town, monkeypatch, lines)
    update(town, chain, 5, WHY)
    assert count_texts_read(town, monkeypatch, lines) == counts


@pytest.mark.medium
def test_old_updates_do_not_push_other_records_out_of_a_list(town):
    vehicle = town.json(f"add vehicle plate={PLATE}", "Karimov")["ids"][0]
    chain = update(town, [send(town)], 7)
    listing = town.ok(f"find {PLATE} --limit 4")
    assert [line[:7] for line in listing.splitlines()[:3]] == [chain[-1][:7], chain[0][:7], vehicle[:7]]
    assert "shown: 3 of 9; more: --limit 9" in listing
    assert all(f"\n{alert[:7]}" in "\n" + town.ok(f"find {PLATE} --limit 9") for alert in chain)
    assert [hit["id"] for hit in town.json(f"find {PLATE} --limit 4")["hits"]] == chain[:-5:-1]


def test_story_keeps_each_update_that_says_more_than_its_successor_and_every_sighting(town):
    chain = update(town, [send(town)], 3)
    town.ok(f"alert sighting {chain[3]} seen --place Denov", "Tosheva")
    update(town, chain, 1)
    town.ok(f"comment {chain[4]} Armed", "Tosheva")
    update(town, chain, 1, f"--target {PLATE} --target 01A777BC")
    update(town, chain, 2, f"--target {PLATE}")
    session = Officer("Karimov").start_session()
    with open_reading(session) as node:
        events = load_dossier(session, node, PLATE).events
    alerts = {event.row["id"]: event.record_count for event in events if event.row["type"] == "alert"}
    assert alerts == {chain[0]: 1, chain[4]: 4, chain[5]: 1, chain[7]: 2}
    assert [event.row["record"] for event in events if event.row["type"] == "sighting"] == [chain[3]]


@pytest.mark.medium
def test_short_list_of_later_alerts_names_every_unit_that_was_told_and_says_what_it_lacks(town):
    chain = update(town, [send(town)], 1, "--to imt-4")
    update(town, chain, 1, "--to scc-hq")
    update(town, chain, 4, "--to imt-4")
    (first,) = (row for row in town.json("alert list --all")["rows"] if row["id"] == chain[0])
    assert [later["id"] for later in first["followed_by"]] == [chain[6], chain[2], chain[1]]
    assert (first["followed_by"][0]["updates_left_out"], units_owing(first)) == (3, [])


def test_first_screen_counts_the_updates_that_were_replaced_before_the_officer_looked(town, monkeypatch):
    chain = update(town, [send(town)], 2)
    town.ok(f"alert ack {chain[2]} 'text=It turned back'", "Tosheva")
    update(town, chain, 4)
    town.hire("Nazarov", "scc", "scc-hq")
    town.carry("mia-hq", "scc-hq")
    monkeypatch.setenv("HAMKOR_KEY", "Nazarov.key")
    screen = " ".join(town.ok("", at="scc-hq").split())
    assert "alert replaced: 4" in screen
    assert "It turned back" in screen


def test_unit_owes_only_the_latest_update_of_a_marked_alert(town, monkeypatch):
    chain = update(town, [send(town, "handling.tlp=AMBER")], 2, WHY)
    town.carry("mia-hq", "scc-hq")
    monkeypatch.setenv("HAMKOR_KEY", "Tosheva.key")
    news = town.ok("news", at="scc-hq")
    assert [f"alert ack {alert[:7]}" in news for alert in chain] == [False, False, True]
