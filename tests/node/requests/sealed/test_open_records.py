"""Which decrypted entries belong together, and what is left of a withdrawn record (SPEC.md 13.8, 13.10)."""

from dataclasses import replace

import pytest

from ledger.compartments.encryption import peek
from ledger.compartments.plain_entries import open_all
from node.requests.sealed.open_records import DecryptedRecords, ThreadFinder
from protocol.body import parse_record
from tests.support.sealed_writers import Writers


def decrypt(writers):
    sealed = [arrived for arrived in writers.ledger.arrived(0)[0] if arrived.entry.kind == "sealed"]
    return open_all(writers.held(), writers.ring_of(writers.officers["mia"]), sealed)


def group(entries):
    records = DecryptedRecords()
    records.add(entries)
    return records


def links_to(relation, *records):
    return [{"relation": relation, "to": record.hex()} for record in records]


@pytest.fixture(scope="module")
def alerts():
    """Return a ledger with a tree of alerts and some other records, and the ids of its entries by name."""
    writers, ids = Writers(), {}
    ids["first"] = writers.add_alert("mia", "node")
    for side in ("left", "right"):
        ids[side] = writers.add_alert("mia", "node", updates=ids["first"])
        ids[f"{side} update"] = writers.add_alert("mia", "node", updates=ids[side])
    ids["other"] = writers.add_alert("mia", "node")
    cancelled = links_to("cancels", ids["left update"], ids["other"])
    ids["cancellation"] = writers.add_alert("mia", "node", kind="cancel", links=cancelled)
    ids["apart"] = writers.add_alert("mia", "officer", updates=ids["right update"])
    for name in ("first", "right update"):
        ids[f"comment on {name}"] = writers.add_step("scc", ids[name], "comment", "node", text="seen")
    writers.add_alert("mia", "node", links=links_to("related", ids["first"]))
    writers.add("mia", "intel", "node", narrative="about an alert", links=links_to("updates", ids["first"]))
    return writers, ids


def test_shared_alert_takes_along_all_its_updates_and_cancellations_in_its_compartment(alerts):
    writers, ids = alerts
    expected = ["first", "left", "right", "left update", "right update", "cancellation"]
    assert group(decrypt(writers)).with_sequels(ids["first"]) == sorted(ids[name] for name in expected)


def test_any_entry_of_a_chain_of_alerts_leads_to_all_the_others(alerts):
    writers, ids = alerts
    records = group(decrypt(writers))
    for name, entry_id in ids.items():
        assert records.entries_around([entry_id]) == {*ids.values()}, name


@pytest.mark.parametrize("name", ["first", "other", "apart", "comment on right update"])
def test_whole_chain_is_found_among_texts_that_are_not_indexed(alerts, name):
    writers, ids = alerts
    finder, catalogue, ring = ThreadFinder(), writers.held(), writers.ring_of(writers.officers["mia"])
    for row in writers.ledger.kept(0, 1000)[0]:
        if row.kind == "sealed":
            finder.add(row, peek(catalogue, ring, row))
    assert finder.arrivals_around([ids[name]]) == {*map(writers.arrival_of, ids.values())}


def test_only_a_valid_record_and_its_valid_steps_in_its_compartment_are_shared():
    writers = Writers()
    record = writers.add("mia", "case", "node", title="Shamol")
    first, void, last = (writers.add_step("mia", record, "comment", "node", text=text) for text in "abc")
    writers.add_step("mia", record, "comment", "officer", text="for fewer readers")

    def shared(entry_id, void_id):
        records = group(replace(arrived, disputed=arrived.entry.id == void_id) for arrived in decrypt(writers))
        return records.entries_to_share(writers.ledger.authority, entry_id)

    assert shared(record, void) == [record, first, last]
    assert shared(record, record) == []
    assert shared(first, void) == []


def test_record_is_withdrawn_only_by_its_own_agency_in_its_own_compartment():
    writers = Writers()

    def retract(author="mia", layer="node", home="node", **fields):
        record = writers.add("mia", "case", home, title="Shamol")
        writers.add_step(author, record, "retract", layer, **fields)
        return record

    withdrawn = retract(hide=True)
    retract(reason="a mistake")
    retract(hide=True, undo=True)
    retract("scc", hide=True)
    retract(layer="officer", hide=True)
    retract(home="plain", hide=True)
    records, authority = group(decrypt(writers)), writers.ledger.authority
    ours, theirs = (writers.officers[agency].public for agency in ("mia", "scc"))
    assert records.hidden_from(authority, {theirs}) == records.hidden_from(authority, {ours, theirs}) == {withdrawn}
    assert records.hidden_from(authority, {ours}) == set()


def test_withdrawn_record_keeps_only_its_addressees_its_mark_and_its_retractions():
    writers, mark = Writers(), {"codes": ["H1"], "tlp": "AMBER"}
    record = writers.add("mia", "rfi", "node", question="Who?", to=["scc-1"], handling=mark | {"note": "Ask Saidov"})
    writers.add_step("mia", record, "comment", "node", text="Saidov")
    retraction = writers.add_step("mia", record, "retract", "node", hide=True)
    other = writers.add("mia", "case", "node", title="Shamol")
    entries = decrypt(writers)
    records = group(entries)
    stripped, *others = records.shown(entries, {record})
    assert parse_record(stripped.entry.body).fields == {"to": ["scc-1"], "handling": mark}
    assert [arrived.entry.id for arrived in others] == [retraction, other]
    assert records.entries_to_share(writers.ledger.authority, record) == [retraction]
