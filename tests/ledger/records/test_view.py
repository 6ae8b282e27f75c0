"""What the rows of answers say of records and keys."""

from dataclasses import replace
from decimal import Decimal

import pytest

from keys.entropy import system_entropy
from ledger.compartments.encryption import prepare
from ledger.compartments.ring import Ring
from ledger.records.called import is_called_by_place
from ledger.records.document import SlotValue, fold
from ledger.records.field_values import decimal
from ledger.records.view import (
    author_view,
    describe_author,
    described,
    document_view,
    ended_view,
    entry_view,
    header_view,
    history_view,
    in_order,
    replacing,
    slot_name,
    standing_view,
    summary,
)
from protocol.acts import Certify
from protocol.body import encode_record, time_ref
from protocol.compartment import Definition, Grantee
from protocol.grant import Grant, encode_grant
from protocol.sealed_body import Content
from tests.support.changing_ledger import ChangingLedger
from tests.support.ledgers import World
from tests.support.record_steps import Record, Writer

KARIMOV, NAZAROV, UMAROV = (Writer(letter * 32, "mia", "hq") for letter in (b"k", b"n", b"u"))
TOSHEVA = Writer(b"t" * 32, "scc", "imt-4")
HEROIN = {"substance": "heroin", "form": "powder", "amount": "5", "unit": "kg"}


@pytest.fixture(scope="module")
def world():
    """Tests may add records to it, but no acts."""
    return ChangingLedger()


def test_summary_has_each_drug_with_its_amount_and_unit_and_names_a_place_by_its_address():
    assert summary({"items": [{"substance": "heroin", "amount": "5", "unit": "kg"}]}) == "heroin 5 kg"
    assert summary({"address": "Navoi 5", "region": "UZ-TK"}) == "Navoi 5"


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"items": [HEROIN, "junk", {"substance": "opium"}], "region": "UZ-TK"}, "heroin 5 kg, opium"),
        (
            {"items": [HEROIN], "report_no": "R-1", "place": "Denov", "narrative": "at night", "vehicles": ["01A", 2]},
            "heroin 5 kg, R-1, Denov, at night, 01A",
        ),
        ({"title": None, "headline": "", "names": [], "kind": "alert", "place": "Denov", "issues": "x"}, "Denov, x"),
        ({"title": "", "names": [], "place": "Denov"}, "Denov"),
        ({"names": ["Ali", "Vali"], "place": {"name": "Denov", "region": "UZ-SU"}}, "Ali, Vali, Denov"),
        ({"place": {"latitude": "41", "longitude": "69"}}, "41, 69"),
        ({"size": 2, "hash": b"\xab"}, "hash=ab, size=2"),
        ({"title": "x" * 120}, "x" * 120),
        ({"title": "x" * 121}, "x" * 119 + "…"),
    ],
)
def test_summary_has_the_drugs_then_the_titles_that_say_something_then_the_vehicles(fields, expected):
    assert summary(fields) == expected


def test_summary_names_a_record_of_any_type_by_its_two_most_informative_fields():
    names = [
        *("title", "headline", "question", "report_no", "exhibit_no", "object", "names", "plate", "msisdn", "serial"),
        *("number", "officer", "synopsis", "address", "kind", "place", "instruction", "narrative", "issues"),
    ]
    for first in range(len(names)):
        fields = {name: name for name in sorted(["region", *names[first:]])}
        assert summary(fields) == ", ".join(names[first : first + 2])


def test_absurd_number_is_no_amount_so_that_it_cannot_swamp_a_total():
    assert [decimal(text) for text in ("1e29", "1e30", "1e-30", "NaN")] == [Decimal("1e29"), None, None, None]


def test_officer_is_called_by_their_agency_and_unit_and_is_shown_as_an_earlier_authority_had_them():
    world = World()
    officer = world.key("officer").public
    world.act(world.key("mia"), Certify(officer, "officer", "Karimov", "mia", "imt-1", ()))
    earlier = world.ledger.authority
    standing = earlier.of(officer)
    assert [is_called_by_place(earlier, standing, name) for name in ("mia", "imt-1", "scc")] == [True, True, False]
    world.act(world.key("mia"), Certify(officer, "officer", "Karimov", "mia", "imt-2", ()))
    assert standing_view(world.ledger, standing, earlier)["unit"] == "imt-1"


def test_acknowledged_alert_is_not_found_as_unacknowledged():
    world = ChangingLedger()
    alert = world.add(world.mia, "alert", kind="alert", status="actual", to=["unit-scc"])
    assert world.ask("find", words="status:unacknowledged")["hits"]
    world.step(world.scc, alert, "ack")
    assert not world.ask("find", words="status:unacknowledged")["hits"]


@pytest.mark.parametrize(
    ("unit", "shown"),
    [("mia-hq", {"unit": "mia-hq"}), ("", {"unit": ""}), ("scc-lab", {"unit": "", "claims": "scc-lab"})],
)
def test_author_is_shown_with_their_unit_but_another_agencys_unit_is_only_a_claim(unit, shown):
    world = World()
    key = world.key("officer").public
    world.act(world.key("mia"), Certify(key, "officer", "Karimov", "mia", unit, ()))
    expected = {"key": key.hex(), "name": "Karimov", "agency": "mia", "rank": "officer", **shown}
    assert author_view(world.ledger.authority, key) == expected


def test_author_without_a_certificate_is_shown_as_uncertified(world):
    authority, known = world.ledger.authority, world.mia.public
    nobody = {"name": "", "agency": "", "unit": "", "rank": "uncertified"}
    assert author_view(authority, bytes(32)) == {"key": "00" * 32, **nobody}
    assert describe_author(authority, known, None) == {"key": known.hex(), **nobody}


def test_revoked_key_is_shown_with_what_counts_what_is_void_and_who_ended_it_under_the_authority_given():
    world = World()
    admin = world.certify(world.key("mia"), "admin", "mia")
    officer = world.certify(admin, "officer", "mia")
    records = [world.record(officer) for _number in range(5)]
    act = world.revoke(admin, officer.public, records[1])
    earlier = world.ledger.authority
    standing = earlier.of(officer.public)
    revoker = author_view(earlier, admin.public)
    ended = {
        "seq": 1,
        "id": records[1].hex(),
        "by": revoker,
        "act": act.hex(),
        "time_ms": world.now_ms,
        "reason": "lost",
    }
    expected = author_view(earlier, officer.public) | {
        "roles": ["officer"],
        "act": standing.act.hex(),
        "counts": 2,
        "void": 3,
        "disputed": 0,
        "uncertified": 0,
        "forked_at": None,
        "ended": ended,
    }
    assert standing_view(world.ledger, standing) == expected
    world.act(world.key("mia"), Certify(admin.public, "admin", "a new name", "mia", "", ("admin",)))
    assert standing_view(world.ledger, standing, earlier) == expected
    assert ended_view(world.ledger, standing.ended)["by"]["name"] == "a new name"


def describe_content(world, entry):
    """Return what `entry_view` says beyond the header, all of whose keys it must keep."""
    header, view = header_view(world.ledger, entry), entry_view(world.ledger, entry)
    assert view.keys() >= header.keys()
    return {name: value for name, value in view.items() if name != "told" and value != header.get(name)}


def test_entry_keeps_its_header_and_is_labelled_if_its_body_is_absent_or_malformed(world):
    fields = {"handling": {"tlp": "AMBER"}}
    record = world.ledger.entry(world.record(world.mia, **fields))
    assert describe_content(world, record) == {"type": "seizure", "fields": fields, "marked": "AMBER"}

    note = f"the body ({record.body_size} bytes) is not on this node; its hash is {record.body_hash.hex()}"
    assert describe_content(world, replace(record, body=None)) == {"status": "withheld", "note": note}

    malformed = describe_content(world, world.ledger.entry(world.draft(world.mia, "record", None, b"\x01")))
    assert malformed.pop("note").startswith("the body cannot be read: ")
    assert malformed == {"status": "malformed"}


def test_sealed_entry_names_its_compartment_and_entries_that_share_keys_say_so(world):
    readers = Definition((Grantee(world.key("mia").public),))
    encryptor = prepare(world.held(), Ring(world.mia), readers, system_entropy)
    sealed = encryptor.seal(Content("record", (), encode_record("intel", {})))
    grant = encode_grant(Grant(b"\xab" * 32, (b"\xab" * 32,), sealed.body))
    drafts = [*(draft for draft in encryptor.drafts if draft.kind == "keys"), sealed, ("grant", encryptor.space, grant)]
    entries = [world.ledger.entry(world.draft(world.mia, *draft)) for draft in drafts]
    assert {entry.kind: describe_content(world, entry) for entry in entries} == {
        "keys": {"note": "gives a compartment's keys to its readers"},
        "sealed": {"note": f"encrypted for compartment {encryptor.space.hex()[:12]}"},
        "grant": {"note": "shares the sealed record ababababab with more readers"},
    }


def test_record_is_shown_with_its_disputed_fields_and_proposals_apart_from_what_is_agreed(world):
    record = Record(KARIMOV, place="Denov", region="UZ-SU")
    for writer, place in ((KARIMOV, "Termez"), (NAZAROV, "Boysun")):
        record.step(writer, "amend", set={"place": place})
    record.step(KARIMOV, "retract", reason="a duplicate")
    record.step(NAZAROV, "retract", undo=True)
    record.step(TOSHEVA, "amend", set={"place": "Sherobod", "region": None})
    view = document_view(world.ledger, fold(record.creation, record.steps))
    conflicts = {name: [side.get("value") for side in sides] for name, sides in view["conflicts"].items()}
    assert view["fields"] == {"region": "UZ-SU"}
    assert conflicts == {"place": ["Termez", "Boysun"], "retracted": ["a duplicate", None]}
    assert [proposal["set"] for proposal in view["proposals"]] == [{"place": "Sherobod", "region": None}]


def test_file_is_shown_once_for_each_name_size_and_hash_that_is_claimed_for_it():
    photo = {"name": "photo.jpg", "size": 5, "sha256": "ab"}
    claims = [
        photo,
        photo | {"name": "scan.jpg"},
        photo | {"size": 6},
        photo | {"sha256": "cd"},
        photo | {"media": "x"},
    ]
    values = [SlotValue(b"%d" % number, KARIMOV.key, "mia", 0, claim) for number, claim in enumerate(claims)]
    assert list(described(values)) == values[:4]


def test_each_kind_of_slot_has_its_word_in_the_history():
    names = [slot_name(slot) for slot in ("f:place", "t:new", "l:ab", "a:ab", "r:", "v:", "w:ab", "e:cancelled")]
    assert names == ["place", "tag new", "link ab", "file ab", "retracted", "review", "withdrawn ab", "end cancelled"]


def test_history_has_every_step_and_keeps_the_words_that_its_changes_do_not_show(world):
    record, some_id = Record(KARIMOV, place="Denov"), "ab" * 32
    record.step(KARIMOV, "amend", set={"place": "Termez", "region": "UZ-SU"})
    record.step(TOSHEVA, "amend", set={"place": "Boysun"})
    record.step(KARIMOV, "comment", text="checked")
    record.step(KARIMOV, "withdraw", comment=some_id, reason="wrong")
    record.step(KARIMOV, "end", cause="cancelled")
    record.step(KARIMOV, "attach", chunks=some_id, name="photo.jpg")
    record.step(KARIMOV, "attach", chunks=some_id, detach=True, reason="blurred")
    rows = history_view(world.ledger, record.creation, record.steps)
    assert [(row["step"], [change["field"] for change in row["changes"]], row["fields"]) for row in rows] == [
        ("created", ["place"], {}),
        ("amend", ["place", "region"], {}),
        ("amend", ["place"], {}),
        ("comment", [], {"text": "checked"}),
        ("withdraw", [f"withdrawn {some_id}"], {"comment": some_id, "reason": "wrong"}),
        ("end", ["end cancelled"], {"cause": "cancelled"}),
        ("attach", [f"file {some_id}"], {}),
        ("attach", [f"file {some_id}"], {"chunks": some_id, "detach": True, "reason": "blurred"}),
    ]
    assert [row["state"] for row in rows] == ["", "", "proposed", "", "", "", "", ""]


def test_history_calls_a_ref_missing_only_if_it_is_no_step_no_stored_entry_and_no_time(world):
    record, missing = Record(KARIMOV), b"m" * 32
    first = record.step(KARIMOV, "comment")
    second = record.step(KARIMOV, "comment", names=[first])
    second = replace(second, refs=(*second.refs, time_ref(second.time_ms), world.record(world.mia), missing))
    rows = history_view(world.ledger, record.creation, [first, second])
    assert [row.get("not_here") for row in rows] == [None, None, [missing.hex()]]


def test_history_is_in_order_of_time_but_no_step_comes_before_one_that_it_names():
    record = Record(KARIMOV)
    late = record.step(KARIMOV, "comment", at_ms=50)
    early = record.step(NAZAROV, "comment", at_ms=10)
    answer = record.step(UMAROV, "comment", at_ms=2, names=[late])
    answer_to_both = record.step(TOSHEVA, "comment", at_ms=1, names=[early, late])
    last = record.step(NAZAROV, "comment", at_ms=60)
    assert in_order(record.creation, record.steps) == [early, late, answer_to_both, answer, last]


def test_each_change_replaces_what_its_writer_saw_even_if_a_concurrent_step_replaced_that_first():
    record = Record(KARIMOV, place="Denov", tags=["new"])
    termez = record.step(KARIMOV, "amend", set={"place": "Termez"})
    record.step(NAZAROV, "amend", set={"place": "Boysun"})
    record.step(KARIMOV, "amend", set={"place": "Sherobod", "region": "UZ-SU"})
    comment = record.step(UMAROV, "comment")
    record.step(UMAROV, "amend", names=[termez, comment], set={"place": "Angor"})
    tagging = record.step(KARIMOV, "tag", add=["urgent"], remove=["new"])
    record.step(KARIMOV, "tag", names=[tagging], remove=["urgent"])
    record.step(NAZAROV, "tag", names=[tagging], add=["urgent"])
    replaced = [
        [(slot, value, [old.value for old in old_values]) for slot, value, old_values in changes]
        for _step, changes in replacing(record.creation, record.steps)
    ]
    assert replaced == [
        [("f:place", "Termez", ["Denov"])],
        [("f:place", "Boysun", ["Denov"])],
        [("f:place", "Sherobod", ["Termez"]), ("f:region", "UZ-SU", [])],
        [],
        [("f:place", "Angor", ["Termez"])],
        [("t:urgent", True, []), ("t:new", None, [True])],
        [("t:urgent", None, [True])],
        [("t:urgent", True, [])],
    ]
