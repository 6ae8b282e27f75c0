"""An entry about hits has an effect in the audit only with the author and readers that SPEC.md 20.3 gives its kind."""

import pytest

from keys.sealing import Secret
from protocol.hit import KEEP, ONCE, SILENT, NamingBody, OrderBody, Selector, TargetBody
from tests.support.desk_logs import DESK, DESKS, UNIT, DeskLogs, make_target
from tests.support.signed_logs import DAY_MS, kinds_and_ids, secret_of


@pytest.fixture
def logs():
    return DeskLogs()


def list_column(report, name):
    return [row[name] for row in report.sealed["targets"]]


def test_only_what_an_own_officer_seals_for_the_desk_is_a_target(logs):
    logs.certify("mia", "mia admin", "admin", unit=DESK.unit)
    logs.certify("scc", "scc officer", unit=DESK.unit)
    target = logs.target("plate")
    for author in ("mia admin", "mia node", "scc officer", "scc node"):
        logs.target("plate", author=author)
    logs.put("mia officer", [UNIT], make_target("plate"))
    logs.put("mia officer", [DESK, UNIT], make_target("plate"), owner="mia")
    logs.seal("mia officer", logs.open([DESK, UNIT]), "hits", "record")
    malformed = logs.seal("mia officer", logs.open([DESK, UNIT]), "hits", "target")
    report = logs.audit("mia officer")
    assert list_column(report, "id") == [target.hex()]
    assert (report.faults, kinds_and_ids(report.notes)) == ((), [("malformed", malformed)])


def test_row_of_a_target_says_who_asked_about_what_and_for_which_record(logs):
    selectors = Selector("Aliyev", ("aliev", "alief")), Selector("Aliev", ("aliev",))
    record = b"r" * 32
    target = logs.put("mia officer", [DESK, UNIT], TargetBody(selectors, SILENT, "a source", "102", record))
    plain = logs.target("plate")
    first_row, second_row = logs.audit("mia duty").sealed["targets"]
    assert first_row == {
        "id": target.hex(),
        "time_ms": logs.time_of(target),
        "by": "mia officer",
        "selectors": ["Aliyev", "Aliev"],
        "forms": ["aliev", "alief"],
        "mode": "silent",
        "why": "a source",
        "record": record.hex(),
        "until_ms": logs.time_of(target) + 180 * DAY_MS,
        "agreed": [],
        "askers": [],
        "calls": [],
    }
    assert (second_row["id"], second_row["mode"], second_row["record"]) == (plain.hex(), "once", None)


def test_every_other_officer_of_the_desk_who_approved_a_target_is_named_and_nobody_else(logs):
    logs.certify("mia", "mia chief", unit=DESK.unit)
    logs.certify("mia", "mia deputy", unit=DESK.unit)
    logs.certify("mia", "mia admin", "admin", unit=DESK.unit)
    targets = [logs.target("plate", author="mia duty"), logs.target("phone")]
    for author in ("mia chief", "mia deputy", "mia duty", "mia officer", "mia admin", "mia node"):
        logs.put(author, [DESK], OrderBody(agree=tuple(sorted(targets))))
    assert list_column(logs.audit("mia duty"), "agreed") == [
        ["mia chief", "mia deputy"],
        ["mia chief", "mia deputy", "mia duty"],
    ]


def test_target_ends_when_it_expires_or_an_officer_first_drops_it_for_its_readers(logs):
    expired, kept, dropped = (logs.target("plate", mode=mode) for mode in (ONCE, KEEP, KEEP))
    logs.put("mia duty", [DESK], OrderBody(drop=(kept,)))
    logs.put("mia node", [DESK, UNIT], OrderBody(drop=(kept,)))
    logs.now_ms += 2 * DAY_MS
    order = OrderBody(drop=tuple(sorted([expired, dropped])))
    first_drop, _second_drop = (logs.put("mia officer", [DESK, UNIT], order) for _ in range(2))
    assert list_column(logs.audit("mia duty"), "until_ms") == [
        logs.time_of(expired) + DAY_MS,
        logs.time_of(kept) + 180 * DAY_MS,
        logs.time_of(first_drop),
    ]


def test_officer_and_other_desks_cannot_write_in_the_desks_name(logs):
    target = logs.target("plate")
    logs.ask(target, node="mia duty")
    logs.respond(target, "scc", 1, node="mia duty")
    logs.respond(target, "scc", 1, node="scc node")
    report = logs.audit("mia duty")
    assert (report.faults, report.notes) == ((), ())
    assert (report.sealed["asked"], list_column(report, "calls")) == ({}, [[]])


def test_answer_for_several_other_desks_proves_no_hit(logs):
    target = logs.target("plate")
    logs.reply("scc node", logs.ask(target), "plate", readers=DESKS.values())
    response = logs.respond(target, "scc", 1)
    assert kinds_and_ids(logs.audit("mia duty").notes) == [("hit", response)]


@pytest.mark.parametrize(
    ("author", "readers", "is_known"),
    [("mia node", [DESK], True), ("scc node", [DESK], False), ("mia node", [DESK, UNIT], False)],
)
def test_desks_key_is_one_that_it_wrote_for_itself_alone(logs, author, readers, is_known):
    logs.put(author, readers, NamingBody(Secret(secret_of("iib")), bytes(32)))
    question = logs.ask(logs.target("plate"), key_of="iib")
    assert kinds_and_ids(logs.audit("mia duty").notes) == ([] if is_known else [("hit", question)])
