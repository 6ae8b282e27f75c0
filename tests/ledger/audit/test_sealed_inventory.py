"""What the audit says of compartments without a key: who reads, who once could, and who shared what (SPEC.md 17)."""

import pytest

from protocol.body import encode_step, with_acts
from protocol.compartment import Addition, Grantee, Removal, definition, encode_readers
from protocol.grant import GRANT, Grant, encode_grant
from tests.support.random_acts import key
from tests.support.signed_logs import NETWORK, SignedLogs, circle, ids_of_kind, seal_body

MIA, SCC = circle("mia"), circle("scc")


@pytest.fixture
def logs():
    logs = SignedLogs()
    for name in ("aziza", "bobur", "davron"):
        logs.certify("mia", name)
    logs.certify("scc", "saida")
    return logs


def test_row_names_as_holders_all_whom_readers_gave_a_way_to_an_epoch_in_use(logs):
    """Each former reader had another way. Only Aziza and Davron still serve."""
    former_readers = ["by first", "by second", "by newer", "by circle", "by other circle"]
    for name in (*former_readers, "by unused"):
        logs.certify("mia", name)
        logs.revoke("mia", name)
    space = logs.define("aziza", MIA)
    since_ms = logs.now_ms
    circle_keys = [logs.give_circle_key("aziza", MIA, name, [name]) for name in ("by circle", "by other circle")]
    logs.give("aziza", space, "first", ["aziza", "by first"], circles=circle_keys[:1])
    logs.give("aziza", space, "second", ["by second"], circles=circle_keys[1:])
    logs.give("aziza", space, "newest", ["by newer"], carries=["newer"])
    logs.give("aziza", space, "newer", carries=["first"])
    logs.give("aziza", space, "unused", ["by unused"])
    logs.give("saida", space, "first", ["davron"])  # an outsider's word
    logs.give("bobur", space, "first", ["davron"])  # void
    first = logs.seal("davron", space, "first")
    logs.seal("aziza", space, "second")
    logs.seal("davron", space, "second")
    logs.seal("bobur", space, "unused")  # void
    logs.revoke("mia", "bobur")
    undefined = logs.seal("aziza", bytes(32), "first")
    assert logs.audit().sealed == {
        "entries": 4,
        "compartments": [
            {
                "space": space.hex(),
                "entries": 3,
                "first_ms": logs.entries[first].time_ms,
                "readers": ["mia"],
                "since_ms": since_ms,
                "by": "aziza (mia)",
                "people": ["aziza (mia)", "davron (mia)"],
                "once": sorted(f"{name} (mia)" for name in former_readers),
                "without_key": ["davron (mia)"],
            },
            {"space": bytes(32).hex(), "entries": 1, "first_ms": logs.entries[undefined].time_ms},
        ],
    }


@pytest.mark.parametrize("authors", [("aziza", "davron"), ("davron", "aziza")])
def test_compartment_dates_from_the_earliest_valid_entries_whichever_log_has_them(logs, authors):
    logs.define("bobur", MIA)
    logs.revoke("mia", "bobur")
    start_ms = logs.now_ms
    for author in authors:
        logs.seal(author, logs.define(author, MIA), "epoch")
    (row,) = logs.audit().sealed["compartments"]
    assert (row["by"], row["since_ms"], row["first_ms"]) == (f"{authors[0]} (mia)", start_ms + 1000, start_ms + 2000)


def test_every_valid_change_of_the_readers_is_applied(logs):
    space = logs.define("aziza", MIA, owner="mia")
    logs.seal("aziza", space, "epoch")
    person = Grantee(key("scc"), name="saida")
    for change in (
        Addition(space, (person,), ()),
        Addition(space, (circle("iib", "iib-1"),), ()),
        Removal(space, (MIA,)),
    ):
        logs.write("aziza", "readers", encode_readers(change))
    logs.write("bobur", "readers", encode_readers(Addition(space, (SCC,), ())))
    logs.revoke("mia", "bobur")
    (row,) = logs.audit().sealed["compartments"]
    assert (sorted(row["readers"]), row["people"]) == (["iib/iib-1", "scc saida"], ["saida (scc)"])


def test_each_valid_sharing_of_a_record_with_known_readers_is_listed_once(logs):
    def share(author, space, record, continues=None):
        grant = Grant(record, (record,), seal_body(author, space, "epoch"), continues)
        return logs.write(author, GRANT, encode_grant(grant), space=space)

    first_record, second_record = b"1" * 32, b"2" * 32
    for_scc, for_mia = logs.define("aziza", SCC), logs.define("aziza", MIA)
    first, second = share("aziza", for_scc, first_record), share("aziza", for_mia, second_record)
    share("aziza", for_scc, first_record, continues=first)
    share("aziza", bytes(32), first_record)
    share("bobur", for_scc, second_record)
    logs.revoke("mia", "bobur")
    assert logs.audit().sealed["tells"] == [
        {"record": first_record.hex(), "by": "aziza (mia)", "time_ms": logs.entries[first].time_ms, "readers": ["scc"]},
        {
            "record": second_record.hex(),
            "by": "aziza (mia)",
            "time_ms": logs.entries[second].time_ms,
            "readers": ["mia"],
        },
    ]


def test_key_is_foreign_unless_a_reader_validly_says_that_they_made_it(logs):
    space = logs.define("aziza", MIA)
    words = "made by a reader", "passed on by a reader", "made in a void entry"
    for word in words:
        logs.give("saida", space, word, ["aziza"])
    logs.give("aziza", space, words[0], ["davron"])
    logs.give("aziza", space, words[1], ["davron"], made=None)
    logs.give("bobur", space, words[2], ["davron"])
    logs.revoke("mia", "bobur")
    _own, *foreign = (logs.seal("aziza", space, word) for word in words)
    assert ids_of_kind(logs.audit().notes, "foreign") == sorted(foreign)


def test_each_key_that_a_reader_says_they_gave_to_an_outsider_is_noted(logs):
    space = logs.define("aziza", MIA)
    logs.give("aziza", space, "epoch", ["davron"])
    logs.give("saida", space, "epoch", ["saida"])
    logs.give("aziza", definition([SCC]).space(NETWORK), "epoch", ["davron"])  # its definition has not arrived
    leaks = [logs.give(author, space, "epoch", ["aziza", "saida"]) for author in ("aziza", "davron")]
    assert ids_of_kind(logs.audit().notes, "given") == sorted(leaks)


@pytest.mark.parametrize("naming_kind", ["step", "sealed"])
def test_author_still_knows_of_a_revocation_after_entries_that_name_only_older_acts(logs, naming_kind):
    space = logs.define("aziza", MIA)
    logs.give("aziza", space, "epoch", ["aziza", "bobur"])
    older_act = logs.certify("mia", "newcomer")
    revocation = logs.revoke("mia", "bobur")
    step = encode_step(b"r" * 32, "comment", {})
    if naming_kind == "step":
        logs.write("aziza", "step", with_acts(step, [revocation]), [revocation])
    else:
        logs.seal("aziza", space, "epoch", refs=[revocation])
    logs.write("aziza", "step", with_acts(step, [older_act]), [older_act])
    logs.write("aziza", "step", step)
    late = logs.seal("aziza", space, "epoch", refs=[older_act])
    assert ids_of_kind(logs.audit().notes, "late") == [late]
