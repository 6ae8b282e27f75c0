"""What the write path shows, asks and refuses, above all when one command brings several changes."""

from unittest.mock import patch

import pytest

from keys.errors import UsageError
from node.app.core.session import Session
from node.app.writing.differences import describe_difference
from node.app.writing.path import WriteBatch, preview, write_changes, write_step
from node.app.writing.read import read_correction, read_record, read_records, read_step
from node.app.writing.target import target_of
from tests.support.shrunk_limits import limits_of
from tests.support.write_path import ALERT, EXHIBIT, add, as_person, as_script, make_target, session_of

pytestmark = pytest.mark.usefixtures("shared_town")

UNKNOWN_UNIT = "there is no unit '{}'; the nearest are: imt-4"


def test_result_tells_of_each_change_that_was_not_needed_and_of_each_proposal():
    tagged = [add("case", {"title": title, "tags": ["convoy"]}) for title in ("Burgut", "Lochin")]
    case, vehicle = add("case", {"title": "Qora"}, "Tosheva"), add("vehicle", {"plate": "01A777BC"}, "Tosheva")
    session = session_of()
    changes = [
        *(read_step(session, target_of(session, record), "tag", {"add": ["convoy"]}) for record in tagged),
        read_correction(session, target_of(session, case), {"title": "Oq"}),
        read_correction(session, target_of(session, vehicle), {"make": "MAN"}),
    ]
    with as_script():
        result = write_changes(session, changes)
    assert len(result.ids) == 2
    proposal = "this is a proposal, because the record belongs to scc; its officers can accept it with: hamkor accept "
    assert [notice.with_advice() for notice in result.notices] == [
        *(f"{record[:7]} is like that already, so it was not changed." for record in tagged),
        *(proposal + entry_id.hex()[:7] for entry_id in result.ids),
    ]


@pytest.mark.parametrize("as_somebody", [as_person, as_script])
def test_row_with_an_unknown_unit_is_refused_by_its_line(as_somebody):
    session = session_of()
    changes = read_records(session, "alert", [("line 1", ALERT), ("line 2", {**ALERT, "to": "imt-5"})])
    with as_somebody() as seen, pytest.raises(UsageError, match=UNKNOWN_UNIT.format("imt-5")):
        preview(session, changes)
    assert seen.texts == ["line 2:"]


def test_each_mark_that_is_taken_over_is_told_once_and_a_cut_list_of_them_has_its_true_count():
    sources = [add("case", {"title": "Burgut", "handling": {"tlp": "AMBER"}}) for _number in range(3)]
    session = session_of()
    rows = [(f"line {number}", {**EXHIBIT, "record": source}) for number, source in enumerate(sources * 2)]
    changes = read_records(session, "evidence", rows)
    with as_script() as seen, limits_of(2):
        preview(session, changes)
        protected, _notices = preview(session, changes)
    assert [change.fields["handling"] for change in protected] == [{"tlp": "AMBER"}] * 6
    assert seen.texts == [*(f"It is marked AMBER, because {source[:7]} is." for source in sources[:2]), "shown: 2 of 3"]


@pytest.mark.parametrize(
    ("marked", "why", "values", "lines"),
    [
        ("", None, {"title": "New", "import_id": "7"}, ["title: Old → New"]),
        ("", None, {"import_id": "7"}, ["imported row: 7"]),
        ("AMBER", None, {"title": "New"}, ["changed: title"]),
        ("AMBER", "case 7", {"title": "New"}, ["title: Old → New"]),
    ],
)
def test_difference_is_never_empty_and_has_no_marked_value_without_a_purpose(marked, why, values, lines):
    with as_script():
        assert (
            describe_difference(session_of(why=why), make_target(values={"title": "Old"}, marked=marked), values)
            == lines
        )


def test_only_a_person_who_corrects_a_plain_record_is_told_that_every_agency_will_read_it():
    def list_shown(presence, step, fields):
        session, record = session_of(), add("case", {"title": "Old", "handling": {"tlp": "AMBER"}})
        with presence() as seen:
            write_step(session, target_of(session, record), step, fields)
        return seen.texts[:2]

    assert list_shown(as_person, "amend", {"set": {"title": "New"}}) == ["Every agency will read it.", "changed: title"]
    assert list_shown(as_script, "amend", {"set": {"title": "New"}}) == ["changed: title"]
    assert list_shown(as_person, "comment", {"text": "Seen"}) == []


def test_command_that_writes_in_several_parts_asks_the_node_about_an_id_only_once():
    session, batch = session_of(), WriteBatch()
    change = read_record(session, "case", {"title": "See abcdefa"})
    with patch.object(Session, "ask", autospec=True, side_effect=Session.ask) as ask:
        for _part in range(2):
            preview(session, [change], batch)
    assert [call.kwargs["prefix"] for call in ask.call_args_list] == ["abcdefa"]
