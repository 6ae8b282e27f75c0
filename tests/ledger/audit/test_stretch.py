"""An audit that accepts whole stretches reports what one does that reads every row, however the rows are spoilt."""

from dataclasses import replace
from io import BytesIO

import pytest

from ledger.audit.log import Logs
from ledger.audit.run import audit_bundle
from ledger.audit.stretch import Checker, Stretch, why_malformed
from protocol.acts import Unit, encode_act
from protocol.body import encode_step, with_time
from protocol.codec import encode, pack
from protocol.entry import read_row
from protocol.frame import Run
from protocol.limits import BODY_BYTES_MAX, SEQ_MAX, TIME_MS_MAX
from tests.support.audit_world import CHARTER, NETWORK, Log, bundle, erase, key, record, sound_world

SPOILT = {  # what is done to the row at a seq, before the log goes on; and the fault that it is
    "time": lambda log, seq: log.row(record(seq), time_ms=999),
    "signature": lambda log, seq: log.row(record(seq), time_ms=2000)[:-64] + bytes(64),
}


def audit_both_ways(content, monkeypatch):
    report = audit_bundle(BytesIO(content), CHARTER)
    monkeypatch.setattr(Logs, "stretch", lambda *_: False)
    assert report.to_json() == audit_bundle(BytesIO(content), CHARTER).to_json()
    return [(fault.kind, fault.seq) for fault in report.faults]


@pytest.mark.parametrize("kind", SPOILT)
@pytest.mark.parametrize("spoilt_seq", [3, 4, 5], ids=["last of a run", "first", "within"])
def test_spoilt_row_is_found_wherever_it_is_in_its_run(kind, spoilt_seq, monkeypatch):
    world = sound_world()
    log = world.log("aziza")
    del log.rows[spoilt_seq:]
    log.rows.append(SPOILT[kind](log, spoilt_seq))
    for seq in range(spoilt_seq + 1, 10):
        log.write(record(seq), time_ms=2000)
    assert audit_both_ways(bundle(world), monkeypatch) == [(kind, spoilt_seq)]


@pytest.mark.parametrize(("change", "kind"), [({"seq": 9}, "gap"), ({"prev": bytes(32)}, "link")])
def test_well_signed_run_that_does_not_follow_its_log_is_found(change, kind, monkeypatch):
    world = sound_world()
    log = world.log("aziza")
    del log.rows[8:]
    runs, place = world.runs(), replace(log.place(), **change)
    monkeypatch.setattr(log, "place", lambda _seq: place)
    runs.append(Run(log.key, place.seq, place.prev, (log.row(record(8), time_ms=2000),)))
    assert [found for found, _seq in audit_both_ways(bundle(world, runs), monkeypatch)] == [kind]


AUTHOR = key("aziza").public
FIELDS = {"kind": "record", "time_ms": 1000, "refs": [], "space": None, "body": record(0), "signature": bytes(64)}


def make_row(**changes):
    return pack(list((FIELDS | changes).values()))


def check_unsigned(rows, seq=0, prev=None, number=None):
    """Check a stretch whose signatures an earlier audit has verified, so that only the rows' form can be wrong."""
    return Checker(NETWORK, sizes={AUTHOR: 2 * SEQ_MAX}).check(Stretch(AUTHOR, seq, prev, rows, number))


MALFORMED_ROWS = {
    "kind": make_row(kind="No Kind"),
    "refs": make_row(refs=[b"short"]),
    "space": make_row(space=b"short"),
    "body as text": make_row(body="text"),
    "body too long": make_row(body=bytes(BODY_BYTES_MAX + 1)),
    "signature as text": make_row(signature="s" * 64),
    "signature too short": make_row(signature=bytes(63)),
    "time as truth value": make_row(time_ms=True),
    "time too early": make_row(time_ms=-1),
    "time too late": make_row(time_ms=TIME_MS_MAX + 1),
    "time not in its shortest form": make_row().replace(b"\xcd\x03\xe8", b"\xce\x00\x00\x03\xe8"),
    "field too many": make_row(more=None),
}


@pytest.mark.parametrize("flaw", MALFORMED_ROWS)
def test_malformed_record_is_refused_even_where_signatures_are_not_checked_again(flaw):
    assert check_unsigned([make_row()]) is not None
    assert check_unsigned([MALFORMED_ROWS[flaw]]) is None


@pytest.mark.parametrize(
    ("seq", "prev", "is_possible"),
    [(0, bytes(32), False), (1, None, False), (SEQ_MAX - 2, bytes(32), True), (SEQ_MAX, bytes(32), False)],
)
def test_stretch_at_a_place_that_no_log_has_is_refused(seq, prev, is_possible):
    assert (check_unsigned([make_row(), make_row()], seq, prev) is not None) == is_possible


def test_row_that_a_store_has_under_another_id_is_refused():
    entry_id = read_row(make_row(), AUTHOR, 0, None).id
    assert check_unsigned([entry_id + make_row()], number=0).ids == [entry_id]
    assert check_unsigned([bytes(32) + make_row()], number=0) is None


def test_summary_has_all_ids_and_each_entry_that_the_audit_must_look_at_with_the_bodies_that_it_reads():
    unit = encode_act(Unit("imt-1", "First team", ()))
    read_later = [("act", unit), ("alarm", b"\x80"), ("checkpoint", b"\x80"), ("erasure", b"\x80")]
    only_looked_at = [
        ("address", b"\x80"),
        ("record", with_time(record(0), 400)),
        ("step", encode_step(bytes(32), "end", {"cause": "cancelled"})),
    ]
    ordinary = [("sealed", b"\x80"), ("record", record(0)), ("step", encode_step(bytes(32), "comment", {}))]
    log = Log("aziza")
    for kind, body in [*read_later, *only_looked_at, *ordinary, ("checkpoint", b"\x80")]:
        log.write(body, kind)
    log.rows[-1] = erase(log.rows[-1])
    checked = Checker(NETWORK).check(Stretch(AUTHOR, 0, None, log.rows))
    assert (checked.ids, checked.first_ms, checked.last_ms) == (log.ids(), 1000, 1010)
    assert (checked.signatures, len(checked.kept_rows), checked.sealing) == (11, 11, True)
    assert [(entry.fact.kind, entry.fact.body) for entry in checked.special] == [
        *read_later,
        *((kind, None) for kind, _body in only_looked_at),
        ("checkpoint", None),
    ]
    assert [entry.seq for entry in checked.special if entry.erased] == [10]
    assert {entry.seq: entry.early_ms for entry in checked.special if entry.early_ms} == {5: 605}


@pytest.mark.parametrize("kind", ["act", "address", "alarm", "consultation", "checkpoint", "record", "sealed", "new"])
def test_body_is_called_malformed_only_if_it_is_here_and_no_other_check_reports_it(kind):
    def is_malformed(row):
        return bool(why_malformed(read_row(row, AUTHOR, 0, None)))

    garbage, unknown_act = make_row(kind=kind, body=b"\xc1"), make_row(kind=kind, body=encode({"act": "newer"}))
    assert is_malformed(garbage) == (kind in ("act", "address", "alarm", "consultation"))
    assert is_malformed(unknown_act) == (kind in ("address", "alarm", "consultation"))
    assert not is_malformed(erase(garbage))
