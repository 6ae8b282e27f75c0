"""Under which certificate the auditor takes an entry to be written, and which unit that gives it (SPEC.md 11.3)."""

import pytest

from protocol.acts import Admit, Cutoff, Remove
from protocol.charter import Agency
from protocol.correction import encode_correction
from tests.support.audit_world import record
from tests.support.random_acts import key
from tests.support.signed_logs import SignedLogs

# Between admins, the certificate of the one with the smaller key has precedence.
SENIOR_ADMIN, JUNIOR_ADMIN = sorted(["mia admin", "mia other admin"], key=key)


@pytest.fixture
def logs():
    logs = SignedLogs()
    for admin in (SENIOR_ADMIN, JUNIOR_ADMIN):
        logs.certify("mia", admin, "admin")
    return logs


def write(logs, *refs, author="aziza"):
    return logs.write(author, "record", record(0), refs)


def list_units(logs):
    """Return the unit of each run under a superseded certificate, by the id of its first entry."""
    notes = [note for note in logs.audit().notes if note.kind == "superseded"]
    return {note.id: note.means.removeprefix("they are valid, and belong to unit ") for note in notes}


def test_each_run_under_an_older_certificate_is_noted_with_its_size_and_how_much_of_it_is_late(logs):
    first = logs.certify("mia", "aziza")
    first_run = write(logs)
    second = logs.certify("mia", "aziza", unit="mia-2")
    write(logs, first)
    second_run = write(logs, second)
    third = logs.certify("mia", "aziza", unit="mia-3")
    write(logs)
    write(logs, first)
    write(logs, third)
    write(logs, first)
    found = (
        "{} entries from here on were written under the superseded certificate {}; "
        "{} of them are dated after a newer one"
    )
    assert [(note.id, note.found, note.means) for note in logs.audit().notes] == [
        (first_run, found.format(2, first.hex()[:12], 1), "they are valid, and belong to unit -"),
        (second_run, found.format(3, second.hex()[:12], 2), "they are valid, and belong to unit mia-2"),
    ]


def test_node_without_a_unit_served_the_unit_of_its_name(logs):
    logs.certify("mia", "mia-1", "node")
    entry = write(logs, author="mia-1")
    logs.certify("mia", "mia-1", "node", unit="mia-2")
    assert list_units(logs) == {entry: "mia-1"}


def test_certificates_without_effect_supersede_nothing(logs):
    logs.certify("mia", "aziza", consents=True)
    logs.certify("mia", "bobur")
    logs.certify("bobur", "aziza", agency="mia")
    logs.certify("scc", "aziza")
    logs.certify(JUNIOR_ADMIN, "aziza", agency="scc")
    logs.certify(SENIOR_ADMIN, "aziza", "admin")
    for _ in range(2):
        logs.certify(SENIOR_ADMIN, "key without standing", "admin")
        logs.certify("mia", "mia")
    write(logs)
    assert list_units(logs) == {}


def test_certificate_of_an_earlier_agency_with_the_same_code_is_not_one_of_the_keys(logs):
    old = logs.certify("scc", "aziza", unit="scc-old")
    logs.decide(Remove("scc", (Cutoff(key("scc"), 0, old),)), "iib", "mia")
    logs.decide(Admit(Agency("scc", "Namesake", key("namesake"))), "iib", "mia")
    logs.certify("namesake", "aziza", agency="scc", unit="scc-new", consents=True)
    write(logs, old)
    assert list_units(logs) == {}


def test_admin_has_written_under_an_older_certificate_of_the_root_key(logs):
    entry = write(logs, author=SENIOR_ADMIN)
    logs.certify("mia", SENIOR_ADMIN, "admin", unit="mia-2")
    assert list_units(logs) == {entry: "-"}


@pytest.mark.parametrize(
    ("higher", "lower"),
    [
        ((JUNIOR_ADMIN, True), ("mia", False)),
        (("mia", False), (SENIOR_ADMIN, False)),
        ((SENIOR_ADMIN, False), (JUNIOR_ADMIN, False)),
    ],
    ids=["consent", "root key", "smaller key"],
)
def test_entry_that_shows_two_certificates_was_written_under_the_one_with_precedence(logs, higher, lower):
    certificates = [
        logs.certify(author, "aziza", unit=unit, consents=consents)
        for unit, (author, consents) in (("mia-higher", higher), ("mia-lower", lower))
    ]
    entry = write(logs, *certificates)
    logs.certify("mia", "aziza", unit="mia-present", consents=True)
    assert list_units(logs) == {entry: "mia-higher"}


@pytest.mark.parametrize("follows", ["in its log", "by its refs", "by an earlier act's refs", "not at all"])
def test_first_certificate_is_the_lowest_that_does_not_follow_another(logs, follows):
    older = logs.certify(SENIOR_ADMIN, "aziza", unit="mia-older", consents=True)
    if follows == "by an earlier act's refs":
        logs.certify(JUNIOR_ADMIN, "bobur", refs=[older])
    author = SENIOR_ADMIN if follows == "in its log" else JUNIOR_ADMIN
    logs.certify(author, "aziza", unit="mia-lower", refs=[older] if follows == "by its refs" else [])
    entry = write(logs)
    logs.certify("mia", "aziza", unit="mia-present", consents=True)
    assert list_units(logs) == {entry: "mia-lower" if follows == "not at all" else "mia-older"}


@pytest.mark.parametrize(
    ("corrections", "units"),
    [
        ([(SENIOR_ADMIN, 0, 1)], ["mia-1", "mia-1", "mia-2"]),
        ([("mia", 0, 1)], ["mia-1", "mia-1", "mia-2"]),
        ([(JUNIOR_ADMIN, 0, 1)], ["mia-0", "mia-1", "mia-2"]),
        ([("scc", 0, 1)], ["mia-0", "mia-1", "mia-2"]),
        ([("mia", 1, 2)], ["mia-0", "mia-2", "mia-2"]),
        ([("mia", 0, 2), ("mia", 0, 1)], ["mia-2", "mia-1", "mia-2"]),
        ([("mia", 0, 1), ("mia", 1, 3)], ["mia-3", "mia-3", "mia-2"]),
    ],
)
def test_correction_by_the_right_certificates_signer_or_the_root_key_changes_the_unit(logs, corrections, units):
    certificates = [logs.certify(SENIOR_ADMIN, "aziza", unit=f"mia-{number}") for number in range(4)]
    entries = [write(logs, certificate) for certificate in certificates[:-1]]
    for author, wrong, right in corrections:
        logs.write(author, "correction", encode_correction(key("aziza")), [certificates[wrong], certificates[right]])
    assert list_units(logs) == dict(zip(entries, units, strict=True))
