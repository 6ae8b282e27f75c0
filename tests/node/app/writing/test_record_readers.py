"""For whom a new sealed record is sealed, given its source, its addressees and the readers that were named."""

from dataclasses import replace

import pytest

from keys.errors import HamkorError, UsageError
from node.app.writing.record_readers import ReaderPlanner
from node.app.writing.sources import RecordFinder
from protocol.compartment import Grantee, definition, list_definition
from tests.support.write_path import ALERT, add, as_person, as_script, session_of

ADDED = "{} could not read what is addressed to them, so they are added to the readers."


def root_key(agency):
    return session_of(agency).key[1].public


def unit(name, agency=""):
    return Grantee(root_key(agency or name.removesuffix("-hq")), name)


@pytest.fixture(scope="module")
def source(shared_town):
    """An alert that is sealed for mia-hq, and was then shared with scc-hq, who may not pass it on."""
    alert = add("alert", {**ALERT, "to": "mia-hq", "handling": {"codes": ["H1"]}}, readers=["mia-hq"])
    shared_town.ok(f"tell {alert} --to scc-hq --yes", "Karimov")
    return RecordFinder(session_of()).find_source(alert)


def plan(to, readers, sources, by="Karimov"):
    return ReaderPlanner(session_of(by)).plan("alert", {**ALERT, "to": to}, readers, sources)


def test_sequel_keeps_all_readers_of_its_source_and_gains_only_its_new_addressees(source):
    earlier = replace(source, addressees=("mia-hq", "imt-4"))  # imt-4 was addressed, but never let in
    with as_person():
        planned = plan(["mia-hq", "scc-hq", "imt-4", "sss-hq"], None, [earlier])
    assert planned.readers == definition([unit("mia-hq")])
    assert planned.told == (definition([unit("scc-hq")]), definition([unit("sss-hq")]))
    assert planned.is_widened
    assert [notice.text for notice in planned.notices] == [
        f"It is sealed for the readers of {source.short}.",
        "imt-4 cannot read it.",
        ADDED.format("sss-hq"),
    ]


def test_reader_who_may_not_share_the_source_cannot_bring_it_to_a_new_addressee(source):
    theirs = RecordFinder(session_of("Tosheva")).find_source(source.id.hex())
    with as_person(), pytest.raises(HamkorError, match="only mia may share it"):
        plan(["sss-hq"], None, [theirs], by="Tosheva")


def test_new_addressees_join_the_readers_who_were_named(shared_town):
    with as_person():
        planned = plan(["scc-hq", "sss-hq", "imt-4"], ["Tosheva"], [])
    assert (planned.readers, planned.told) == (["sss-hq", "imt-4", "Tosheva"], ())


def test_script_is_told_to_name_the_addressees_or_else_to_share_the_source_with_them(source):
    naming, sharing = "add them to the readers: --to sss-hq", f"hamkor tell {source.id.hex()[:10]} --to sss-hq"
    for readers, sources, advice in (
        (None, [source], sharing),
        (["Saidov"], [source], naming),
        (definition([unit("mia-hq")]), [], naming),
    ):
        with as_script(), pytest.raises(UsageError, match=advice):
            plan(["sss-hq"], readers, sources)


def test_further_readers_are_every_other_list_and_whoever_is_not_among_the_present_ones(shared_town):
    dissolved, saidov = unit("imt-7", "mia"), Grantee(root_key("mia"), name="Saidov")
    present = [definition([unit("mia-hq"), dissolved])]
    first_list, second_list = (list_definition(root_key("mia"), name) for name in ("shamol", "burgut"))
    audiences = [
        *present,
        first_list,
        definition([unit("scc-hq"), saidov]),
        definition([dissolved, saidov]),
        second_list,
        definition([unit("imt-8", "mia")]),  # nobody serves there yet
    ]
    assert ReaderPlanner(session_of()).list_further(audiences, present) == [
        first_list,
        definition([unit("scc-hq")]),
        second_list,
        definition([unit("imt-8", "mia")]),
    ]
