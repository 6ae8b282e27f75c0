"""Findings are all counted, and an altered copy excuses only those that may follow from the change."""

import pytest

from ledger.audit.finding import Finding, Findings

AZIZA, BOBUR, KARIM = b"a" * 32, b"b" * 32, b"k" * 32


def test_every_fault_and_note_is_counted_whether_it_is_listed_or_not(monkeypatch):
    monkeypatch.setattr("ledger.audit.finding.LISTED_MAX", 3)
    findings = Findings()
    for seq in range(4):
        findings.alteration("hash", AZIZA, seq, None, "found", "expected", "means")
        findings.fault("time", BOBUR, seq, None, "found", "expected", "means")
        findings.more_faults(10)
        findings.note("void", KARIM, seq, None, "found", "means")
    assert (findings.fault_count, findings.note_count) == (48, 4)
    assert [(fault.kind, fault.seq) for fault in findings.faults] == [("hash", 0), ("time", 0), ("hash", 1)]
    assert [note.seq for note in findings.notes] == [0, 1, 2]


def test_alteration_casts_doubt_on_the_notes_of_each_altered_log_and_on_those_that_rest_on_other_logs():
    findings, kinds = Findings(), ("erased", "void", "since", "uncertified", "clock", "fork")
    for key in (AZIZA, BOBUR):
        findings.alteration("hash", key, 0, None, "found", "expected", "means")
    for key in (AZIZA, BOBUR, KARIM):
        for kind in kinds:
            findings.note(kind, key, 0, None, "found", "means")
    findings.blame_alterations()
    assert [(note.key, note.kind) for note in findings.notes if note.cause is None] == [
        (AZIZA, "fork"),
        (BOBUR, "fork"),
        (KARIM, "erased"),
        (KARIM, "void"),
        (KARIM, "since"),
        (KARIM, "fork"),
    ]


def test_finding_in_json_has_all_its_fields():
    finding = Finding("gap", b"\x01", 7, b"\x02", "this", "that", "why", "Aziza", "mia", "copy", "altered")
    assert finding.to_json() == {
        "kind": "gap",
        "key": "01",
        "owner": "Aziza",
        "agency": "mia",
        "seq": 7,
        "id": "02",
        "found": "this",
        "expected": "that",
        "means": "why",
        "detail": "this, expected that: why",
        "source": "copy",
        "cause": "altered",
    }


@pytest.mark.parametrize(
    ("lacking_log", "unchecked_kinds"),
    [(None, []), (BOBUR, ["given", "hit", "foreign"]), (AZIZA, ["given", "hit", "foreign", "uncertified", "stand-in"])],
    ids=["nothing", "an officer's entries", "an admin's acts"],
)
def test_incomplete_copy_leaves_unchecked_only_what_its_missing_entries_could_explain(lacking_log, unchecked_kinds):
    findings = Findings()
    for kind in ("given", "hit", "time", "fork", "differs"):
        findings.fault(kind, KARIM, 0, None, "found", "expected", "means")
    for kind in ("foreign", "uncertified", "stand-in", "hit", "void"):
        findings.note(kind, KARIM, 0, None, "found", "means")
    if lacking_log:
        findings.fault("held-back", lacking_log, 0, None, "found", "expected", "means")
    findings.blame_missing_entries({AZIZA})
    assert [
        found.kind for found in (*findings.faults, *findings.notes) if found.cause == "unchecked"
    ] == unchecked_kinds
    assert findings.faults[0].cause == ("incomplete" if lacking_log else None)
