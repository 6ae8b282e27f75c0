"""An absent body is a fault unless two keys with a say ordered it, or its record, erased (SPEC.md 14.2 and 17)."""

import pytest

from protocol.body import encode_step
from protocol.erasure import Erasure, encode_erasure
from tests.support.audit_world import record
from tests.support.signed_logs import SignedLogs, ids_of_kind

SPACE = b"s" * 32


@pytest.fixture
def logs():
    logs = SignedLogs()
    for agency in ("mia", "scc"):
        logs.certify(agency, f"{agency} officer")
        logs.certify(agency, f"{agency} admin", "admin")
        logs.certify(agency, f"{agency} coordinator", roles=("coordinator",))
        logs.certify(agency, f"{agency} node", "node", roles=("coordinator",))
    return logs


def order(logs, authors, *ids, ground="court", kind="erasure", **options):
    for author in authors:
        logs.write(author, kind, encode_erasure(Erasure(tuple(sorted(ids)), ground, "as ordered")), **options)


def withhold_record(logs, author="mia officer", refs=()):
    return logs.write(author, "record", record(0), refs, is_withheld=True)


def withhold_step(logs, author, *refs, space=None):
    return logs.write(author, "step", encode_step(refs[0], "comment", {}), refs, space, is_withheld=True)


def list_erased_and_missing(logs):
    report = logs.audit()
    return ids_of_kind(report.notes, "erased"), ids_of_kind(report.faults, "missing")


def test_only_root_keys_admins_and_coordinators_of_the_authors_agency_can_give_the_second_order(logs):
    with_a_say = ["mia", "mia coordinator"]
    without_a_say = ["mia admin", "mia officer", "mia node", "scc", "scc admin", "scc coordinator", "stranger"]
    records = {name: withhold_record(logs) for name in with_a_say + without_a_say}
    for name, record_id in records.items():
        order(logs, ["mia admin", name], record_id)
    assert list_erased_and_missing(logs) == (
        sorted(records[name] for name in with_a_say),
        sorted(records[name] for name in without_a_say),
    )


@pytest.mark.parametrize(
    "flaw",
    [{"ground": None}, {"kind": "alarm"}, {"space": SPACE}, {"is_withheld": True}],
    ids=["withdrawal", "other kind", "with a space", "without its body"],
)
def test_entry_that_is_no_plain_order_to_erase_excuses_no_missing_body(logs, flaw):
    record_id = withhold_record(logs)
    order(logs, ["mia"], record_id)
    order(logs, ["mia coordinator"], record_id, **flaw)
    erased, missing = list_erased_and_missing(logs)
    assert (record_id in erased, record_id in missing) == (False, True)


def test_erasure_of_a_record_covers_the_steps_of_people_on_it_and_nothing_else(logs):
    records = [withhold_record(logs), withhold_record(logs)]
    present_record = logs.write("mia officer", "record", record(1))
    named_step = withhold_step(logs, "mia officer", present_record)
    address = logs.write("mia node", "address", b"\x80", is_withheld=True)
    order(logs, ["mia", "mia admin"], *records, named_step, address)
    covered = [withhold_step(logs, "scc officer", record_id) for record_id in records]
    not_covered = [
        address,
        withhold_step(logs, "scc node", records[0]),
        withhold_record(logs, "scc officer", refs=records),
        withhold_step(logs, "mia officer", present_record, named_step),
        withhold_step(logs, "mia officer", named_step),
    ]
    assert list_erased_and_missing(logs) == (sorted([*records, named_step, *covered]), sorted(not_covered))


def test_step_on_a_record_that_is_not_here_is_excused_by_two_keys_of_any_one_agency(logs):
    by_one_agency, by_two_agencies = b"1" * 32, b"2" * 32
    order(logs, ["scc", "scc admin"], by_one_agency)
    order(logs, ["scc", "mia admin"], by_two_agencies)
    excused = withhold_step(logs, "mia officer", by_one_agency)
    not_excused = [
        withhold_step(logs, "mia officer", by_two_agencies),
        withhold_step(logs, "mia officer", logs.write("mia officer", "record", record(1)), by_one_agency),
    ]
    report = logs.audit()
    assert ids_of_kind(report.faults, "missing") == sorted(not_excused)
    assert [(note.id, note.means) for note in report.notes] == [(excused, "erased by SCC, scc admin: as ordered")]


def test_absent_body_with_a_space_is_never_a_fault_and_the_note_says_who_erased_it_if_anybody(logs):
    erased, withheld = (logs.write("mia officer", "sealed", b"text", space=SPACE, is_withheld=True) for _ in range(2))
    by_stranger = withhold_step(logs, "stranger", withheld, space=SPACE)
    order(logs, ["mia coordinator", "mia admin"], erased, by_stranger)
    report = logs.audit()
    assert [fault.kind for fault in report.faults] == ["uncertified"]
    assert {note.id: note.means for note in report.notes} == {
        erased: "erased by mia admin, mia coordinator: as ordered",
        withheld: "it was erased or is withheld",
        by_stranger: "it was erased or is withheld",
    }
