"""Who may change a list of readers, what they are told first, and what a node reports as unreadable."""

from node.app.sealing.reader_lists import change_reader_list, count_unreadable_entries, find_reader_lists
from tests.support.sealing_officers import UNCONFIRMED, scripted, staff, talking

__all__ = ["staff"]


def change(staff, officer, name, *, add=(), remove=(), yes=True):
    """Let a script change a list, and return what it is told."""
    with scripted() as lines:
        change_reader_list(staff.session(officer, yes=yes), name, add=add, remove=remove)
    return lines


def list_members(staff):
    lists = find_reader_lists(staff.session("Karimov"))
    return {row["list"]: sorted(reader["reader"] for reader in row["readers"]) for row in lists}


def test_a_new_list_has_its_maker_and_the_named_readers_once_these_are_confirmed(staff):
    missing = change(staff, "Karimov", "shamol", remove=["Saidov"])
    assert missing == ["this node knows no reader list with that name"]
    assert change(staff, "Karimov", "shamol", add=["Umarov"], yes=False)[-1] == UNCONFIRMED
    assert list_members(staff) == {}
    with talking("yes"):
        change_reader_list(staff.session("Karimov"), "shamol", add=["Tosheva", "Saidov"], remove=[])
    change(staff, "Tosheva", "bulut", add=["sss"])
    assert list_members(staff) == {
        "mia:shamol": ["mia Karimov", "mia Saidov", "scc Tosheva"],
        "scc:bulut": ["scc Tosheva", "sss"],
    }


def test_a_member_from_another_agency_can_only_leave_and_needs_no_confirmation_for_that(staff):
    staff.make_list("Karimov", "shamol", "Karimov", "Tosheva", "Aliyev")
    refusal = "only the agency that owns mia:shamol can change it; you can only remove yourself from the list"
    assert change(staff, "Tosheva", "shamol", add=["Umarov"]) == [refusal]
    assert change(staff, "Tosheva", "shamol", remove=["Tosheva", "Aliyev"]) == [refusal]
    change(staff, "Tosheva", "shamol", remove=["Tosheva"], yes=False)
    assert list_members(staff) == {"mia:shamol": ["mia Karimov", "scc Aliyev"]}


def test_a_list_cannot_grow_beyond_its_limit_but_one_that_is_too_long_can_shrink(staff, monkeypatch):
    monkeypatch.setattr("node.app.sealing.reader_lists.COMPARTMENT_READERS_MAX", 2)
    staff.make_list("Karimov", "shamol", "Karimov", "Saidov")
    staff.make_list("Karimov", "bulut", "Karimov", "Saidov", "Tosheva", "Umarov")
    refusal = "a list can have at most 2 readers; add units instead of people"
    assert change(staff, "Karimov", "shamol", add=["Umarov"]) == [refusal]
    change(staff, "Karimov", "shamol", add=["Umarov"], remove=["Saidov"])
    change(staff, "Karimov", "bulut", remove=["Umarov"])
    assert list_members(staff) == {
        "mia:shamol": ["mia Karimov", "sss Umarov"],
        "mia:bulut": ["mia Karimov", "mia Saidov", "scc Tosheva"],
    }


def test_a_removal_is_warned_of_if_a_present_or_an_added_unit_keeps_the_person_reading(staff):
    staff.make_list("Karimov", "shamol", "Karimov", "Umarov", "Aliyev", "sss/sss-1")
    lines = change(staff, "Karimov", "shamol", add=["scc/imt-4"], remove=["Umarov", "Aliyev"])
    assert lines[-1] == "Some of them can still read as members of: scc/imt-4 (Aliyev); sss/sss-1 (Umarov)"


def test_a_teams_node_counts_as_unreadable_what_it_cannot_open_and_what_it_must_not_show(staff):
    staff.write_card(staff.join("mia", "node", "imt-4", "imt-4"))
    staff.report("Yusupov", "mia/imt-4", "scc/imt-4")
    for _ in range(2):
        staff.report("Yusupov", "mia/imt-4")  # Aliyev uses the node too
    staff.report("Yusupov", "Yusupov", "Aliyev")
    assert count_unreadable_entries(staff.session("Yusupov")) == [
        {"count": 2, "readers": "mia/imt-4"},
        {"count": 1, "readers": "mia Yusupov, scc Aliyev"},
    ]
