"""A correction leaves its record as protected as a new one would be, and lowers only what it names."""

import pytest

import hamkor
from node.app.records.correct import read_form_correction
from node.app.writing.path import write_changes
from node.app.writing.target import target_of
from tests.support.record_examples import add_example
from tests.support.sealed_town import PASSPHRASE, answering
from tests.support.sealed_town import town as town
from tests.support.write_path import ALERT, EXHIBIT, add, as_person, session_of
from tests.support.write_path import shared_town as shared_town

AMBER_H2 = {"tlp": "AMBER", "codes": ["H2"]}
MARKED = "handling.tlp=AMBER handling.codes=H2"
CAR = {"plate": "01A777BC"}


def mark_of(record, by="Karimov"):
    return target_of(session_of(by), record).marked


def client_of(officer="Karimov"):
    return hamkor.Client("mia-hq", key=f"{officer}.key", passphrase=PASSPHRASE, why="case 7")


@pytest.mark.parametrize(
    ("handling", "mark"),
    [
        ({"review_at": "2036-01-01"}, "AMBER H2"),
        ({"review_at": None}, "AMBER H2"),
        ({}, "AMBER H2"),
        ({"tlp": "GREEN"}, "H2"),
        ({"codes": []}, "AMBER"),
        ({"codes": ["H1"]}, "AMBER H1"),
        (None, ""),
    ],
)
def test_a_program_lowers_only_the_parts_that_it_names_and_only_on_purpose(shared_town, handling, mark):
    car = add("vehicle", {**CAR, "handling": AMBER_H2})
    if mark != "AMBER H2":
        with pytest.raises(hamkor.RefusedError, match='allow="weaker-mark"'):
            client_of().fix(car, {"handling": handling})
    written = client_of().fix(car, {"handling": handling}, allow="weaker-mark")
    assert mark_of(car) == mark
    assert any(notice.kind == "lowered_mark" for notice in written.notices) == (mark != "AMBER H2")


@pytest.mark.parametrize(
    ("words", "mark"),
    [
        ("""handling:='{"review_at": "2036-01-01"}'""", "AMBER H2"),
        ("handling.tlp=GREEN", "H2"),
        ("handling.codes:=[]", "AMBER"),
    ],
)
def test_a_command_lowers_only_the_parts_that_it_names(shared_town, words, mark):
    car = add("vehicle", {**CAR, "handling": AMBER_H2})
    shared_town.ok(f"fix {car} {words} --allow weaker-mark --why audit", "Karimov")
    assert mark_of(car) == mark


def test_a_person_who_clears_a_part_in_a_form_sees_that_first_and_can_stop(shared_town):
    car = add("vehicle", {**CAR, "handling": AMBER_H2})
    with answering("no"):
        assert "This removes the mark AMBER H2" in shared_town.refused(
            f"fix {car} --unset handling --why audit", "Karimov"
        )
    session = session_of(why="case 7")
    correction = read_form_correction(session, target_of(session, car, content=True), {"handling": {"tlp": "AMBER"}})
    with as_person("yes") as person:
        write_changes(session, [correction])
    assert (person.questions, mark_of(car)) == (["Lower the mark?"], "AMBER")


def test_a_feed_keeps_a_mark_that_its_rows_stop_mentioning(shared_town):
    client = client_of()

    def feed(**fields):
        fed = client.feed("vehicle", {1: {"plate": "85K310KA", **fields}}, source="cars", allow="weaker-mark")
        is_lowered = any(notice.kind == "lowered_mark" for notice in fed.notices)
        return fed.corrected, is_lowered, client.find("85K310KA")[0]["marked"]

    feed(handling=AMBER_H2)
    assert feed() == (0, False, "AMBER H2")
    assert feed(make="MAN", handling={"review_at": "2036-01-01"}) == (1, False, "AMBER H2")
    assert feed(make="MAN", handling={"tlp": "GREEN"}) == (1, True, "H2")
    assert feed(make="MAN", handling={"tlp": "GREEN", "codes": []}) == (1, True, "")


@pytest.mark.medium
def test_a_tie_brings_its_mark_which_outlasts_it_until_the_sources_agency_asks(town):
    seizure, other = add_example(town, "seizure", MARKED), add_example(town, "seizure", "place=Denov")
    exhibit = add("evidence", {**EXHIBIT, "handling": {"review_at": "2036-01-01"}}, "Tosheva")
    assert "It is marked AMBER H2" in town.ok(f"fix {exhibit} record={seizure} --why audit", "Tosheva")
    assert client_of().get(exhibit)["fields"]["handling"] == {**AMBER_H2, "review_at": "2036-01-01"}
    assert "Only mia" in town.refused(f"fix {exhibit} record={other} --unset handling --why audit", "Tosheva")
    town.ok(f"fix {exhibit} record={other} --why audit", "Tosheva")
    assert "Only mia" in town.refused(f"fix {exhibit} handling.tlp=GREEN --why audit", "Tosheva")
    town.ok(f"fix {exhibit} --unset handling --why audit", "Karimov")
    assert mark_of(exhibit) == "AMBER H2"
    assert "This removes the mark" in town.ok(f"accept {exhibit} --allow weaker-mark", "Tosheva")
    assert mark_of(exhibit) == ""


def test_a_fed_exhibit_takes_the_mark_of_its_new_seizure_and_no_row_takes_that_off(shared_town):
    seizure, client = add_example(shared_town, "seizure", MARKED), client_of("Tosheva")
    for fields in ({}, {"record": seizure}, {"handling": {"tlp": "GREEN", "codes": []}}):
        client.feed("evidence", {1: {"exhibit_no": "F-1", "object": "Zarbof", **fields}}, source="store")
        assert client.find("Zarbof")[0]["marked"] == ("AMBER H2" if fields else "")


def test_an_update_keeps_what_it_leaves_out_and_a_link_to_a_source_marks_too(shared_town):
    alert = add("alert", {**ALERT, "handling": AMBER_H2})
    update = shared_town.json(f"alert send --update {alert} Wait", "Karimov")["ids"][0]
    assert mark_of(update) == "AMBER H2"
    other = add("alert", ALERT, "Tosheva")
    shared_town.ok(f"link {other} {update} --relation updates", "Tosheva")
    shared_town.ok(f"link {other} {update} --relation updates --remove", "Tosheva")
    assert "Only mia" in shared_town.refused(f"fix {other} --unset handling --why audit", "Tosheva")


@pytest.mark.medium
def test_a_sealed_record_is_tied_only_to_what_its_readers_may_be_shown(town):
    seizure = add_example(town, "seizure", "handling.codes=H1 --to scc-hq --yes")
    wide, narrow = (add("evidence", EXHIBIT, "Tosheva", [to]) for to in ("Aliyev", "Karimov"))
    assert "only mia may share it" in town.refused(f"fix {wide} record={seizure} --why audit", "Tosheva")
    town.ok(f"fix {narrow} record={seizure} --why audit", "Tosheva")
    assert "Only mia" in town.refused(f"fix {narrow} --unset handling --why audit", "Tosheva")


@pytest.mark.medium
def test_after_concurrent_corrections_the_strictest_mark_holds_until_somebody_names_it(town):
    car = add("vehicle", {**CAR, "handling": AMBER_H2})
    town.carry("mia-hq", "scc-hq")
    town.ok(f"fix {car} handling.tlp=GREEN --allow weaker-mark --why audit", "Saidov", "scc-hq")
    town.ok(f"fix {car} handling.review_at=2036-01-01 --why audit", "Karimov")
    town.carry("scc-hq", "mia-hq")
    assert mark_of(car) == "AMBER H2"
    town.ok(f"fix {car} handling.review_at=2037-01-01 --why audit", "Karimov")
    assert mark_of(car) == "AMBER H2"
    town.ok(f"fix {car} handling.tlp=GREEN --allow weaker-mark --why audit", "Karimov")
    assert mark_of(car) == "H2"
