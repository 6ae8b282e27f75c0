"""A link to a record that is closed, erased or void is shown as ended, and can be removed."""

import pytest

import hamkor
from tests.support.page_world import serving_officer
from tests.support.sealed_town import PASSPHRASE, town
from tests.support.writing_officers import KARIMOV, TOSHEVA, Officer

__all__ = ["town"]


def tie(gone_by=KARIMOV, readers=None):
    """Return a person of scc, and another one to whom scc has tied it."""
    gone = gone_by.add("person", readers, names=[{"name": "Begmatov Ulugbek"}])
    stays = TOSHEVA.add("person", readers, names=[{"name": "Sobirov Erkin"}])
    TOSHEVA.step(stays, "link", to=gone, relation="same_person")
    return stays, gone


def list_ends(town, record):
    return [link.get("ended", "") for link in town.json(f"show {record}", "Tosheva")["links"]]


@pytest.mark.medium
def test_tie_ends_while_the_other_record_is_closed_and_can_be_taken_back(town):
    stays, gone = tie()
    town.ok(f"erase {gone} --reason mistake --yes --allow ended-tie", "Karimov")
    assert "ENDED: that record is closed" in town.page(stays)
    town.ok(f"erase {gone} --undo --reason mistake --yes", "Karimov")
    assert list_ends(town, stays) == [""]
    town.ok(f"erase {gone} --reason mistake --yes --allow ended-tie", "Karimov")
    assert "the tie has ended" in town.ok(f"same {gone} {stays} --remove", "Karimov")
    assert list_ends(town, stays) == ["closed"]  # it is the word of scc
    town.ok(f"same {gone} {stays} --remove", "Tosheva")
    assert list_ends(town, stays) == []


@pytest.mark.medium
@pytest.mark.parametrize("readers", [None, ["mia", "scc"]])
def test_tie_to_an_erased_person_has_ended_for_a_program_another_agency_and_the_page(town, readers):
    stays, gone = tie(readers=readers)
    for key in ("Karimov", "mia"):
        town.ok(f"erase {gone} --reason mistake --yes --allow ended-tie", key)
    town.carry("mia-hq", "scc-hq")
    assert "ENDED: that record was erased" in town.page(stays, "Tosheva", "scc-hq")
    client = hamkor.Client("scc-hq", key="Tosheva.key", passphrase=PASSPHRASE)
    assert [link["ended"] for link in client.get(stays)["links"]] == ["erased"]
    with serving_officer("mia-hq", "Tosheva", PASSPHRASE.encode()) as served:
        assert "ENDED: that record was erased" in served.window.get(f"/r/{stays}")
        served.window.send(f"/r/{stays}/link", {"relation": "same_person", "remove": gone})
    assert list_ends(town, stays) == []


@pytest.mark.medium
def test_record_can_leave_a_case_that_is_closed_and_a_tie_to_a_void_person_has_ended(town):
    stays, _void = tie(Officer("Saidov"))
    case = KARIMOV.add("case", title="Burgut")
    TOSHEVA.step(stays, "link", to=case, relation="part_of")
    town.ok("revoke Saidov --reason stolen --all --yes", "mia")
    town.ok(f"erase {case} --reason mistake --yes", "Karimov")
    assert sorted(list_ends(town, stays)) == ["closed", "void"]
    with serving_officer("mia-hq", "Tosheva", PASSPHRASE.encode()) as served:
        served.window.send(f"/r/{stays}/case", {"leave": case})
    assert list_ends(town, stays) == ["void"]
