"""What an index of decrypted entries knows of their readers, and what it answers beside a plain ledger's requests."""

from dataclasses import replace

import pytest

from ledger.compartments.encryption import prepare
from node.requests.sealed.index import DecryptedIndex
from protocol.body import encode_record
from protocol.sealed_body import contents
from tests.support.sealed_writers import AMBER, BOTH, Writers

pytestmark = pytest.mark.usefixtures("_in_2026")


@pytest.fixture
def writers():
    return Writers()


def test_update_is_read_by_all_with_whom_it_or_its_alert_was_shared(writers):
    home, first_audience, second_audience = (writers.for_agencies(agency) for agency in ("mia", "scc", "sss"))
    alert, other = (writers.add_alert("mia", home) for _ in range(2))
    update = writers.add_alert("mia", home, updates=alert)
    writers.share("mia", alert, first_audience, [alert, update])
    writers.share("mia", update, second_audience)
    writers.share("mia", other, writers.for_agencies("mia", "sss"), [other, update])
    decrypted = writers.follow().reach().decrypted
    assert decrypted.list_compartments(update) == [home, second_audience, first_audience]
    assert decrypted.list_compartments(alert) == [home, first_audience]
    assert decrypted.ledger.reading_keys(alert) == {
        key.public for key in (*writers.officers.values(), *writers.nodes.values())
    }
    plain = writers.add("mia", "case", title="Shamol")
    assert (decrypted.list_compartments(plain), decrypted.ledger.reading_keys(plain)) == ([], None)


def test_alert_can_be_read_although_the_definition_of_its_compartment_has_not_arrived(writers):
    officer = writers.officers["mia"]
    pen = prepare(writers.held(), writers.ring_of(officer), writers.for_agencies(*BOTH), writers.entropy)
    body = encode_record("alert", {"kind": "alert", "status": "actual", "to": ["scc-1"]})
    keys = [draft for draft in pen.drafts if draft.kind != "readers"]
    alert = writers.sign(officer, [*keys, pen.seal(contents("record", (), body))])[-1]
    assert [row["id"] for row in writers.ask_node("alerts", all=True)["rows"]] == [alert.hex()]
    assert writers.reader.answer({"op": "record", "prefix": alert.hex()})["answer"]["to"] == ["scc-1"]


@pytest.mark.parametrize("layer", ["node", "officer"])
def test_order_to_erase_a_sealed_exhibit_or_update_gets_its_tags(writers, layer):
    update = writers.add_alert("mia", layer, updates=writers.add_alert("mia", layer))
    exhibit = writers.add("mia", "evidence", layer, description="a parcel", holder_unit="mia-1")
    writers.add_step("mia", exhibit, "give", layer, to="scc-1", to_unit="scc-1")

    def list_tag_kinds(record):
        answer = writers.ask("erasure", prefix=record.hex(), key=writers.key("mia").public)
        return [name for name in ("chain_tags", "custody_tags") if answer[name]]

    assert (list_tag_kinds(update), list_tag_kinds(exhibit)) == (["chain_tags"], ["custody_tags"])


def test_sealed_matches_are_ordered_among_plain_ones_by_the_arrival_of_the_matching_entry(writers):
    commented = writers.add("mia", "case", "node", title="Shamol")
    first, second, third = (writers.add("mia", "case", layer, title="Boysun") for layer in ("plain", "node", "plain"))
    comment = writers.add_step("mia", commented, "comment", "node", text="Boysun")
    hits = writers.ask("find", words="Boysun")["hits"]
    assert [(bytes.fromhex(hit["id"]), hit["arrival"], hit.get("step_arrival")) for hit in hits] == [
        (commented, writers.arrival_of(commented), writers.arrival_of(comment)),
        *((record, writers.arrival_of(record), None) for record in (third, second, first)),
    ]


def test_marks_hold_while_decrypted_entries_wait_to_be_indexed(writers):
    marked = writers.add("mia", "case", "officer", handling=AMBER)
    marked_later, unmarked = (writers.add("mia", "case", "officer") for _ in range(2))
    view = writers.open_as_officer()
    index = view.sealed.decrypt(view.ring, is_lazy=True)
    assert index.count_unindexed() == 3
    while index.index_some():
        continue
    writers.add_step("mia", marked_later, "amend", "officer", set={"handling": AMBER})
    writers.open_as_officer().sealed.decrypt(view.ring, index)
    assert index.count_unindexed() == 1
    hits = index.answer({"op": "find", "words": "type:case"})["hits"]
    marks = {bytes.fromhex(hit["id"]): hit["marked"] for hit in hits}
    assert marks == {marked: "AMBER", marked_later: "AMBER", unmarked: ""}


def test_old_record_that_is_decrypted_after_a_new_one_is_not_news(writers):
    old, new = (writers.add("scc", "case", "officer") for _ in range(2))
    view = writers.open_as_officer()
    index = replace(view.sealed, rows=view.sealed.rows[1:]).decrypt(view.ring)
    view.sealed.decrypt(view.ring, index)
    news = index.answer({"op": "news", "after": writers.arrival_of(old), "brief": True, "limit": 9})
    assert ([row["id"] for row in news["rows"]], news["total"]) == ([new.hex()], 1)


def test_index_knows_the_records_that_its_ledger_holds_already(writers):
    case = writers.add("mia", "case", "node", title="Shamol")
    comment = writers.add_step("mia", case, "comment", "node", text="Boysun")
    index = DecryptedIndex(writers.follow().reach().decrypted.ledger)
    assert (set(index.records.items), index.records.record_of(comment)) == ({case, comment}, case)
