"""What `status` and `news` say about missing keys, sole readers and changed lists."""

from ledger.compartments.holders import Holders
from node.requests.sealed.key_reports import (
    awaited_view,
    crossing_rows,
    crossings_view,
    lacking_view,
    list_news_view,
    sole_readers_view,
)
from tests.support.sealing_officers import staff

__all__ = ["staff"]


def test_a_newcomer_learns_how_many_entries_await_a_key_and_the_closest_people_who_have_it(staff):
    records = [
        staff.report("Karimov", "Karimov", "sss/sss-1"),
        staff.report("Tosheva", "scc/scc-1", "sss/sss-1"),
        staff.report("Yusupov", "Yusupov"),
    ]
    staff.hire("Nazarova", "sss", "sss-1")
    staff.hire("Rahimov", "scc", "scc-1")
    records.append(staff.report("Saidov", "Saidov", "Nazarova"))

    def awaited_by(name):
        return awaited_view(Holders(staff.held()), staff.envelopes(*records), staff.public(name))

    def lacking_at(agency):
        rows = lacking_view(Holders(staff.held()), staff.key(agency).public)
        return [(row["name"], row["helpers"], row["people"]) for row in rows]

    assert awaited_by("Umarov") is None
    assert awaited_by("Nazarova") == {"count": 2, "helpers": [], "people": ["Umarov"]}
    assert lacking_at("scc") == [("Rahimov", ["node scc"], ["Tosheva", "officer scc"])]
    staff.dismiss("Umarov")
    others = ["Karimov", "Tosheva", "officer scc"]
    assert awaited_by("Nazarova") == {"count": 2, "helpers": ["node scc"], "people": others}
    assert lacking_at("sss") == [("Nazarova", ["node scc"], others)]


def test_an_agency_learns_which_entries_would_be_lost_with_the_key_of_one_of_its_people(staff):
    staff.join("mia", "node", "post", "mia-2")
    alone = [staff.report("Karimov", "Karimov"), staff.report("Yusupov", "Karimov", "Yusupov")]
    others = [
        staff.report("Karimov", "Karimov", "Saidov"),
        staff.report("Tosheva", "Tosheva"),
        staff.report("Yusupov", "Yusupov", "mia/mia-2"),  # only a node is left to read this one
    ]
    staff.dismiss("Yusupov")
    rows = sole_readers_view(Holders(staff.held()), staff.envelopes(*alone, *others), staff.key("mia").public)
    ids = [record.hex() for record in alone]
    assert [(row["name"], row["count"], row["ids"]) for row in rows] == [("Karimov", 2, ids)]


def test_an_addition_that_lost_to_a_removal_is_reported_to_the_agencies_of_both_authors(staff):
    shamol = staff.make_list("Karimov", "shamol", "Tosheva", "Umarov")
    earlier = staff.held()
    staff.change_list("Tosheva", shamol, remove=["Tosheva"])
    staff.change_list("Saidov", shamol, add=["Tosheva"], knowing=earlier)
    catalogue = staff.held()
    [row] = crossing_rows(catalogue, shamol)
    assert (row["list"], row["reader"]) == ("mia:shamol", "scc Tosheva")
    assert (row["added_by"]["name"], row["removed_by"]["name"]) == ("Saidov", "Tosheva")
    reports = {agency: crossings_view(catalogue, staff.key(agency).public) for agency in ("mia", "scc", "sss")}
    assert reports == {"mia": [row], "scc": [row], "sss": []}


def test_an_officer_learns_who_else_last_put_them_on_each_list_or_took_them_off(staff):
    still_on = staff.make_list("Karimov", "bulut", "Tosheva", "scc/scc-1")
    staff.change_list("Saidov", still_on, remove=["Tosheva"], add=["Umarov"])
    staff.make_list("Tosheva", "own", "Tosheva")
    taken_off = staff.make_list("Karimov", "shamol", "Tosheva")
    staff.change_list("Saidov", taken_off, remove=["Tosheva"])
    rows = list_news_view(staff.held(), staff.public("Tosheva"))
    assert [(row["list"], row["added"], row["author"]["name"]) for row in rows] == [
        ("mia:bulut", True, "Karimov"),
        ("mia:shamol", False, "Saidov"),
    ]
