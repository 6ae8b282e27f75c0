"""What the audit keeps of an entry for its later checks, and that this includes no text of a record or step."""

import pytest

from ledger.audit.kept_rows import StepGists, make_gist, make_kept_row
from ledger.audit.scratch import Scratch
from protocol.body import Step, encode_step, with_acts
from protocol.entry import read_row
from tests.support.audit_world import Log, erase

RECORD, ACT = b"r" * 32, b"a" * 32


def make_fact(kind, body, change=bytes):
    log = Log("aziza")
    return read_row(change(log.row(body, kind=kind)), log.key, 0, None)


@pytest.mark.parametrize("kind", ["act", "desk", "readers", "keys", "sealed", "grant", "record", "step", "search"])
def test_kept_row_is_the_same_entry_and_has_its_body_unless_that_is_a_text(kind):
    present, absent = make_fact(kind, b"body"), make_fact(kind, b"body", erase)
    kept_present, kept_absent = (read_row(make_kept_row(fact), Log("aziza").key, 0, None) for fact in (present, absent))
    assert kept_present == (absent if kind in ("record", "step", "search") else present)
    assert kept_absent == absent


@pytest.mark.parametrize(
    ("step", "fields", "acts", "claim"),
    [
        ("end", {"cause": "cancelled"}, [], {"cause": "cancelled"}),
        ("give", {"for_unit": "mia-1", "after": "00"}, [], {"for_unit": "mia-1", "after": "00"}),
        ("comment", {"cause": "a private matter"}, [ACT], {}),
        ("comment", {}, [ACT], {}),
    ],
)
def test_gist_of_a_step_has_its_claim_and_its_acts_but_not_its_text(step, fields, acts, claim):
    body = encode_step(RECORD, step, {"text": "a secret", **fields})
    if acts:
        body = with_acts(body, acts)
    fact, gists = make_fact("step", body), StepGists(Scratch())
    gists.add(fact.id, make_gist(fact))
    assert (gists.find(fact.id), gists.find(RECORD)) == (Step(RECORD, step, claim, frozenset(acts)), None)


@pytest.mark.parametrize(
    ("kind", "body"),
    [
        ("step", encode_step(RECORD, "comment", {"text": "a secret"})),
        ("step", b"\x81\xa5cause\x00"),
        ("record", encode_step(RECORD, "end", {"cause": "cancelled"})),
    ],
    ids=["no claim", "malformed", "no step"],
)
def test_other_entries_have_no_gist(kind, body):
    assert make_gist(make_fact(kind, body)) == b""
