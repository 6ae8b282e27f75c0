"""Who is offered as the receiver of an exhibit, and what its giver is told of a name that calls nobody."""

import pytest

from node.app.writing.read import read_steps
from node.app.writing.receivers import ReceiverCheck, list_receivers
from node.app.writing.target import target_of
from tests.support.write_path import CONDITION, EXHIBIT, add, as_person, make_target, session_of


def read_give(session, exhibit, to, position=""):
    return read_steps(session, exhibit, "give", [(position, {"to": to, **CONDITION})])[0]


@pytest.fixture(scope="module")
def town(shared_town):
    """Yusupov has left, and Nazarov serves in no unit."""
    shared_town.ok("revoke Yusupov --reason left --yes --allow void", "mia")
    shared_town.ok("officer new --name Nazarov --agency sss -o Nazarov.key", secret=True)
    shared_town.ok("certify Nazarov.card", "sss")
    return shared_town


@pytest.mark.medium
def test_receivers_are_the_other_units_and_then_the_other_officers_who_still_serve(town):
    assert list_receivers(session_of()) == [
        ("imt-4", "imt-4"),
        ("scc-hq", "scc-hq"),
        ("sss", "sss"),
        ("sss-hq", "sss-hq"),
        ("Aliyev", "Aliyev, imt-4"),
        ("Nazarov", "Nazarov, sss"),
        ("Saidov", "Saidov, mia-hq"),
        ("Tosheva", "Tosheva, scc-hq"),
        ("Umarov", "Umarov, sss-hq"),
    ]


@pytest.mark.parametrize("to", ["Karimov", "Yusupov"])
def test_giver_must_confirm_a_name_that_calls_only_themselves_or_somebody_who_has_left(town, to):
    session = session_of()
    with as_person("yes") as seen:
        ReceiverCheck(session).confirm_outsider(read_give(session, make_target("evidence"), to))
    assert seen.texts == [f"No other officer answers to «{to}» now, so the exhibit will wait for nobody."]
    assert seen.questions == ["Hand it over?"]


def test_row_of_a_file_is_asked_about_an_outsider_like_any_other(town):
    session = session_of()
    with as_person("yes") as seen:
        ReceiverCheck(session).confirm_outsider(read_give(session, make_target("evidence"), "Lab", "line 2"))
    assert seen.texts == ["«Lab» is no unit or officer of this network, so the exhibit will wait for nobody."]


def test_sealed_exhibit_must_be_shared_only_if_none_of_its_receivers_reads_it(town):
    session = session_of()
    exhibit, check = target_of(session, add("evidence", EXHIBIT, readers=["scc-hq"])), ReceiverCheck(session)
    shut_out = {to: check.list_shut_out(read_give(session, exhibit, to)) for to in ("scc", "IMT-4", "Umarov", "Lab")}
    assert shut_out == {"scc": [], "IMT-4": ["imt-4"], "Umarov": ["sss Umarov"], "Lab": []}
