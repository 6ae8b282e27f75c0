"""For whom a new record is sealed, and what its writer is shown and asked first."""

import pytest

from keys.errors import LocalError, UsageError
from node.app.sealing.seal import choose_audience, confirm_sealing, write_sealed
from protocol.body import encode_record
from tests.support.sealing_officers import UNCONFIRMED, scripted, staff, talking

__all__ = ["staff"]

RED, STRICT = {"tlp": "RED"}, {"tlp": "AMBER+STRICT"}
ASKED = "Sign this?"
FOR_TOSHEVA = "who will be able to read it: mia Karimov; scc Tosheva"
FOR_LIST = "who will be able to read it: mia Karimov; and anyone added to the list mia:shamol later"
LIST_WARNING = (
    "TLP RED is not enforced on a reader list: any officer of the agency that owns mia:shamol can add readers, "
    "who can then read this too."
)


def write(session, readers, *handlings, type_name="intel", told=()):
    """Write one record for each of these values of the field `handling`."""
    records = [{"handling": handling} for handling in handlings]
    drafts = [(fields, ("record", encode_record(type_name, fields), ())) for fields in records]
    is_watched = confirm_sealing(session, type_name, records, readers=readers, told=told)
    return write_sealed(session, type_name, drafts, readers=readers, is_watched=is_watched)


def test_a_record_is_for_the_named_readers_and_as_many_colleagues_as_its_level_allows(staff):
    directory = staff.directory("Karimov")
    for handling, names, readers in (
        ({}, ["Tosheva", "sss"], ["mia/mia-1", "Tosheva", "sss"]),
        (RED, None, ["Karimov"]),
        (RED, ["Tosheva"], ["Karimov", "Tosheva"]),
        (RED | {"recipients": ["Umarov", "scc"]}, None, ["Karimov", "Umarov", "scc"]),
        (RED | {"recipients": ["Umarov"]}, ["Tosheva"], ["Karimov", "Tosheva"]),
        (STRICT, None, ["mia"]),
        (STRICT, ["Tosheva"], ["mia/mia-1", "Tosheva"]),
    ):
        audience = choose_audience(directory, "intel", {"handling": handling}, names)
        assert audience == staff.audience(*readers), (handling, names)


def test_a_record_that_exists_for_others_needs_named_readers(staff):
    directory, fields = staff.directory("Karimov"), {"handling": RED}
    for type_name in ("alert", "evidence", "operation", "rfi", "sop"):
        with pytest.raises(UsageError, match="TLP RED would hide this from its recipients"):
            choose_audience(directory, type_name, fields, None)
        assert choose_audience(directory, type_name, fields, ["scc"]) == staff.audience("Karimov", "scc")


def test_a_list_stands_alone_so_that_no_named_reader_is_dropped(staff):
    shamol = staff.make_list("Karimov", "shamol", "Karimov")
    staff.make_list("Karimov", "bulut", "Karimov")
    directory = staff.directory("Karimov")
    assert choose_audience(directory, "intel", {}, ["shamol"]) == shamol
    for names in (["shamol", "Tosheva"], ["shamol", "bulut"]):
        with pytest.raises(UsageError, match="cannot have other readers or lists"):
            choose_audience(directory, "intel", {}, names)


def test_nothing_is_sealed_for_a_revoked_writer(staff):
    staff.dismiss("Karimov")
    with pytest.raises(LocalError, match="no valid certificate for your key"):
        choose_audience(staff.directory("Karimov"), "intel", {"handling": RED}, ["Tosheva"])


def test_records_that_are_written_together_each_get_their_own_readers(staff):
    first, second = RED | {"recipients": ["Tosheva", "mia-1"]}, RED | {"recipients": ["sss-1"]}
    with talking():
        written = write(staff.session("Karimov"), None, first, second, first)
    assert staff.decrypted_by("Tosheva") == {written.ids[0], written.ids[2]}
    assert staff.decrypted_by("Umarov") == {written.ids[1]}
    assert written.addressees == {"scc", "sss-1"}


def test_named_readers_are_confirmed_once(staff):
    session = staff.session("Karimov")
    with scripted() as lines:
        write(session, ["Tosheva"], RED)
    assert lines == [FOR_TOSHEVA, UNCONFIRMED]
    with talking("no", is_present=False, has_keyboard=True) as lines:  # the command's messages are redirected
        write(session, ["Tosheva"], RED)
    assert lines == [FOR_TOSHEVA, ASKED, "nothing was changed; nothing was written"]
    assert staff.fetch().entries == []
    with talking("yes") as lines:
        write(session, ["Tosheva"], RED)
        write(session, ["Tosheva"], RED)
    assert lines == [ASKED], "a person reads their names in the review"
    with scripted() as lines:
        write(session, ["Tosheva"], RED)
    assert lines == []


def test_a_script_is_always_told_of_readers_whom_it_did_not_name(staff):
    session = staff.session("Karimov")
    with scripted() as lines:
        write(session, [], RED | {"recipients": ["Tosheva"]})
        write(session, [], RED | {"recipients": ["Tosheva"]})
        write(session, ["Tosheva"], RED, told=[staff.audience("Umarov")])
    assert lines == [FOR_TOSHEVA, FOR_TOSHEVA, f"{FOR_TOSHEVA}; sss Umarov"]


def test_readers_that_a_form_has_shown_are_not_shown_or_confirmed_again(staff):
    session = staff.session("Karimov")
    session.writing.readers_shown = FOR_TOSHEVA
    with talking("no") as lines:
        write(session, ["Tosheva"], RED)
    assert lines == []


def test_a_red_record_for_a_familiar_list_is_asked_about_and_stops_a_script(staff):
    staff.make_list("Karimov", "shamol", "Karimov")
    with scripted() as lines:
        write(staff.session("Karimov", yes=True), ["shamol"], {})
        write(staff.session("Karimov"), ["shamol"], RED)
    assert lines[:2] == [FOR_LIST, LIST_WARNING]
    assert lines[2].startswith("nothing was written")
    with talking("no") as lines:
        write(staff.session("Karimov"), ["shamol"], {}, RED)
    assert lines == [LIST_WARNING, ASKED, "nothing was changed; nothing was written"]


def test_targets_are_looked_for_in_every_record_but_the_follow_up_of_an_alert(staff):
    session, earlier_readers = staff.session("Karimov", yes=True, hit="keep"), staff.audience("Karimov")
    nothing_found = "The record names no plate, phone, document, or person with a year of birth."
    for type_name, readers, texts in (
        ("alert", ["Karimov"], [nothing_found]),
        ("intel", earlier_readers, [nothing_found]),
        ("alert", earlier_readers, []),
    ):
        with scripted():
            written = write(session, readers, RED, type_name=type_name)
        assert [notice.text for notice in written.notices] == texts
