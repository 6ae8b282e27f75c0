"""Whom a name after `--to` means."""

from dataclasses import replace

import pytest

from keys.errors import UsageError
from ledger.authority.council import ActEntry
from ledger.authority.evaluate import evaluate
from ledger.compartments.people import People, people
from node.app.sealing.parse_readers import readers_named
from protocol.acts import Certify, Remove, Revoke, Unit, encode_act
from protocol.compartment import Grantee
from protocol.entry import Place, open_row, sign_row
from tests.support.sealing_officers import staff
from tests.vectors.fixtures.vector_cast import NETWORK, ROOTS, founded, seeded

__all__ = ["staff"]

SCC = ROOTS["scc"].public


def certified(*ones: tuple[str, str, str, str]) -> People:
    """(agency, rank, name, unit) of each."""
    places = {agency: Place(root.public, 0, None) for agency, root in ROOTS.items()}
    acts = []
    for agency, rank, name, unit in ones:
        said = encode_act(Certify(seeded(f"{agency} {rank} {name}").public, rank, name, agency, unit, ()))
        entry = open_row(sign_row(ROOTS[agency], NETWORK, places[agency], kind="act", body=said, time_ms=1),
                         places[agency])  # fmt: skip
        places[agency] = entry.after
        acts.append(ActEntry(entry.id, entry.key, entry.seq, (), entry.body))
    return people(evaluate(founded().charter, acts), acts)


def test_headquarters_are_the_agency_where_its_people_have_no_unit() -> None:
    who = certified(("scc", "node", "scc-hq", ""), ("scc", "officer", "Saidova", ""), ("mia", "node", "scc-post", ""))
    assert readers_named(who, "scc-hq") == readers_named(who, "unit scc-hq") == [Grantee(SCC)]
    assert seeded("scc node scc-hq").public in who.of(Grantee(SCC))
    for unknown in ("scc-hw", "scc-post"):  # a slip; and a name that another agency gave to its own node
        with pytest.raises(UsageError, match="scc-hq"):
            readers_named(who, unknown)


def test_headquarters_with_people_of_their_own_are_those() -> None:
    who = certified(("scc", "node", "scc-hq", "scc-hq"), ("scc", "officer", "Saidova", "scc-hq"))
    assert readers_named(who, "scc-hq") == [Grantee(SCC, "scc-hq")]


def test_nobody_puts_their_own_people_among_the_readers_of_another_agencys_unit() -> None:
    stranger = ("mia", "officer", "Begona", "scc-hq")
    who = certified(("scc", "node", "scc-hq", ""), ("scc", "officer", "Tosheva", "scc-hq"), stranger)
    assert readers_named(who, "scc-hq") == [Grantee(SCC, "scc-hq")]
    alone = certified(("scc", "node", "scc-hq", ""), ("scc", "officer", "Tosheva", ""), stranger)
    assert readers_named(alone, "scc-hq") == [Grantee(SCC)]


def refusal(directory, *typed):
    with pytest.raises(UsageError) as raised:
        directory.resolve(typed)
    return str(raised.value)


def test_each_spelling_of_a_reader_means_that_reader(staff):
    directory = staff.directory("Karimov")
    for spellings, readers in (
        (("scc", "SCC", "agency scc"), ["scc"]),
        (("scc-1", "unit scc-1", "scc/scc-1"), ["scc/scc-1"]),
        (("tosheva", "scc Tosheva"), ["Tosheva"]),
        (("imt-4", "unit imt-4"), ["mia/imt-4", "scc/imt-4"]),
        (("scc/imt-4",), ["scc/imt-4"]),
    ):
        for typed in spellings:
            assert directory.resolve([typed]) == (sorted(map(staff.grantee, readers)), []), typed


def test_a_joint_team_is_limited_to_the_agencies_that_the_writers_own_has_named(staff):
    teams = {"imt-4": frozenset([staff.key("scc").public])}
    who = replace(staff.held().people, teams=teams)
    assert readers_named(who, "imt-4") == [staff.grantee("scc/imt-4")]
    assert readers_named(who, "Umarov") == [staff.grantee("Umarov")]


def test_a_comma_separates_names_unless_only_the_whole_text_is_a_name(staff):
    shamol = staff.make_list("Karimov", "shamol", "Karimov")
    for name in ("Nazarov, A.", "Saidov,Tosheva", "shamol,"):
        staff.hire(name, "sss")
    directory = staff.directory("Karimov")
    readers = [staff.grantee(name) for name in ("Nazarov, A.", "Saidov", "Tosheva", "Umarov")]
    assert directory.resolve(["Nazarov, A.", "Saidov,Tosheva", " Umarov , shamol"]) == (readers, [shamol])
    assert directory.resolve(["shamol,"]) == ([], [shamol])
    assert refusal(directory, ",") == "no unit, agency or person is called ','; the nearest names are: -"


def test_a_name_that_begins_with_an_agencys_code_means_nobody_of_another_agency(staff):
    staff.hire("scc Tosheva", "sss")
    staff.hire("Begona", "sss", "scc-1")
    directory = staff.directory("Karimov")
    assert directory.resolve(["scc Tosheva"]) == ([staff.grantee("Tosheva")], [])
    assert refusal(directory, "sss/scc-1").startswith("no unit, agency or person is called 'sss/scc-1'")


def test_an_agencys_unit_without_people_exists_by_its_title_or_while_its_node_is_certified(staff):
    root, node = staff.key("scc"), staff.key("post")
    staff.act(root, Unit("scc-east", "East", ("UZ-FA",)))
    staff.act(root, Certify(node.public, "node", "scc-post", "scc", "", ()))
    whole_agency = staff.grantee("scc")
    assert staff.directory("Karimov").resolve(["scc-east", "scc-post"]) == ([whole_agency, whole_agency], [])
    staff.act(root, Revoke(node.public, 0, None, "lost"))
    for unit in ("scc-post", "scc-west"):
        assert refusal(staff.directory("Karimov"), unit).startswith(f"no unit, agency or person is called '{unit}'")


def test_the_unit_of_a_removed_agency_is_refused_with_that_reason(staff):
    staff.decide(Remove("sss", ()), "mia", "scc", "ncdc")
    message = refusal(staff.directory("Karimov"), "sss-1")
    assert message == "the council has removed sss; records can no longer be sealed for it"


def test_a_mistyped_name_gets_the_nearest_people_units_and_lists(staff):
    staff.make_list("Karimov", "shamol", "Karimov")
    staff.hire("Begona", "sss", "chegara")
    staff.dismiss("Begona")
    directory = staff.directory("Karimov")
    for typed, suggestions in (
        ("Yusupof", "Yusupov, mia Yusupov"),
        ("imt4", "imt-4, mia/imt-4, scc/imt-4"),
        ("shamal", "mia:shamol"),
        ("chegara", "-"),  # nobody is left in this unit, and it would not help to suggest what was typed
    ):
        assert refusal(directory, typed).partition("the nearest names are: ")[2] == suggestions


def test_another_agencys_list_needs_its_code_unless_the_writer_is_on_it(staff):
    own = staff.make_list("Karimov", "shamol", "Karimov")
    staff.make_list("Tosheva", "shamol", "Tosheva", "Saidov")
    joined = staff.make_list("Tosheva", "bulut", "Saidov")
    karimov, saidov = staff.directory("Karimov"), staff.directory("Saidov")
    assert [karimov.find_list(name) for name in ("shamol", "bulut", "scc:bulut")] == [own, None, joined]
    assert [saidov.find_list(name, prefer_own=True) for name in ("shamol", "bulut")] == [own, joined]
    message = "'shamol' may be any of: mia:shamol, scc:shamol; write one of these"
    assert refusal(saidov, "shamol") == message


def test_a_list_and_a_person_of_one_name_are_never_taken_for_each_other(staff):
    own = staff.make_list("Karimov", "shamol", "Karimov")
    staff.make_list("Tosheva", "saidov", "Karimov")
    staff.hire("Shamol", "scc")
    staff.hire("mia:shamol", "mia")
    directory = staff.directory("Karimov")
    assert directory.resolve(["saidov", "mia:shamol"]) == ([staff.grantee("Saidov")], [own])
    assert refusal(directory, "shamol") == "'shamol' may be any of: mia:shamol, scc Shamol; write one of these"


def test_the_names_of_readers_and_of_an_agencys_future_units_are_taken(staff):
    names = ("tosheva", "imt-4", "scc", "scc-9", "shamol")
    assert [name for name in names if not staff.directory("Karimov").is_taken(name)] == ["shamol"]


def test_all_named_members_of_a_list_are_selected_even_if_their_keys_are_revoked(staff):
    members = [staff.grantee(name) for name in ("Saidov", "Tosheva", "Umarov")]
    staff.dismiss("Tosheva")
    assert staff.directory("Karimov").select_members(members, ["Saidov,Tosheva"]) == members[:2]


def test_a_unit_for_which_only_another_agency_has_certified_somebody_is_not_suggested(staff):
    staff.hire("Begona", "sss", "scc-post")
    suggestions = refusal(staff.directory("Karimov"), "scc-pots").partition("the nearest names are: ")[2]
    assert "scc-post" not in suggestions.split(", ")
