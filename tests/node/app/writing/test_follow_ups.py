"""What a writer is told about other records concerns this write, and shows no marked value without a purpose."""

from dataclasses import replace
from unittest.mock import patch

import pytest

from node.app.forms.questions import questions_of
from node.app.writing.change import RecordChange
from node.app.writing.differences import name_change
from node.app.writing.path import _looked_up_fields
from node.app.writing.signing import _sign_what_follows
from node.app.writing.target import target_of
from node.text.labels import type_label
from node.text.notices import Notice
from protocol.body import encode_record
from tests.support.alert_chains import ALERT, add_alert, add_update
from tests.support.sealed_town import town as town
from tests.support.writing_officers import KARIMOV, MARKED, listening


def write(town, line, by="Karimov"):
    return town.json(line, by)["ids"][0]


def test_operation_that_is_moved_clear_is_not_told_of_the_overlaps_of_others(town):
    line = "op add --kind surveillance --from +1h --to +5h --at 38.27,67.89 --radius 5000"
    *_others, moved = (write(town, line, officer) for officer in ("Tosheva", "Umarov", "Karimov"))
    assert "talk to the other unit" in town.ok(f"fix {moved} area.radius_m=4000", "Karimov")
    assert "talk to the other unit" not in town.ok(f"fix {moved} area.point.latitude=39.5", "Karimov")


def test_question_for_one_coordinate_takes_a_whole_position():
    questions = [question for question in questions_of("operation", 0) if question.name.endswith("itude")]
    assert [question.read("38.205, 67.206") for question in questions] == ["38.205", "67.206"]


def test_urgent_comment_on_a_replaced_sealed_alert_says_whom_it_misses(town):
    alert = write(town, "alert send --to imt-4 --target 25E480GA Stop --sealed --yes")
    write(town, f"alert send --update {alert} --to imt-4,scc-hq --yes")
    assert "Comment on the update" in town.ok(f"comment {alert} Armed --urgent", "Karimov")


@pytest.mark.parametrize(("mark", "why", "is_named"), [("GREEN", "", True), ("AMBER", "--why 'case 7'", True)])
def test_correction_names_the_alert_for_its_old_plate_only_if_that_plate_may_be_shown(town, mark, why, is_named):
    vehicle = write(town, f"add vehicle plate=25E480GA handling.tlp={mark}")
    write(town, "alert send --to imt-4 --target 25E480GA Stop")
    assert ("still wants 25E480GA" in town.ok(f"fix {vehicle} plate=25E840GA {why}", "Karimov")) == is_named


def test_correction_names_no_alert_that_only_possibly_wanted_the_old_name(town):
    person = write(town, "add person names='Karimov O.'")
    write(town, "alert send --to imt-4 --target 'Karimov Olim 1985' Stop")
    assert "still wants" not in town.ok(f"fix {person} names='Saidov Rustam'", "Karimov")


def test_corrected_plate_is_compared_with_the_country_that_stays(town):
    vehicle = write(town, "add vehicle plate=123ABC01 country=KZ")
    assert _looked_up_fields(KARIMOV.draft_fix(vehicle, country="KG")) == {"plate": "123ABC01", "country": "KG"}
    assert _looked_up_fields(KARIMOV.draft_fix(vehicle, plate="124ABC01")) == {"plate": "124ABC01", "country": "KZ"}


@pytest.mark.parametrize(("kind", "name"), [("task", "task"), ("question", type_label("rfi"))])
def test_signed_request_is_called_by_its_kind(kind, name):
    assert name_change(RecordChange("rfi", {}, ("record", b"", ()), {"kind": kind})) == name


def test_script_confirms_a_new_addressee_of_a_sealed_alert_only_the_first_time(town):
    first, second = (write(town, "alert send --to imt-4 --target 25E482GA Stop --sealed --yes") for _ in range(2))
    assert "--yes" in town.refused(f"alert send --update {first} --to imt-4,scc-hq", "Karimov")
    write(town, "alert send --to imt-4,scc-hq --target 25E484GA Stop --sealed --yes")
    town.ok(f"alert send --update {second} --to imt-4,scc-hq", "Karimov")


def test_sealed_comment_on_a_plain_record_is_withdrawn_for_its_readers_alone(town):
    vehicle = write(town, "add vehicle plate=25E483GA")
    comment = write(town, f"comment {vehicle} informer --to scc-hq --yes")
    withdrawal = write(town, f"retract {comment} mistaken")
    assert "mistaken" in town.page(vehicle, "Tosheva")
    town.carry("mia-hq", "imt-4")
    assert "mistaken" not in town.page(vehicle, at="imt-4") + town.run(f"show {withdrawal}", at="imt-4")[1]


def test_correction_of_a_marked_seizure_doubts_no_lots_that_were_not_read(town):
    lots = ["heroin 777 g", "heroin 223 g", "heroin 1000 g"]
    seizure = KARIMOV.add("seizure", seized_at="2025-03-14", region="UZ-SU", items=lots[:1], handling=MARKED)
    change = KARIMOV.with_options(why="case 7").draft_fix(seizure, items=lots)
    assert "777" in " ".join(KARIMOV.with_options(why="case 7").check(change))
    assert "777" not in " ".join(KARIMOV.check(change))


def test_corrected_review_day_of_an_alert_in_force_does_not_say_that_it_is_back(town):
    alert = write(town, "alert send --to imt-4 --target 25E485GA Stop")
    assert "in force again" not in town.ok(f"fix {alert} handling.review_at=2096-01-01", "Karimov")


def test_rival_update_is_said_to_stay_in_force_only_if_it_has_other_readers(town):
    alert = add_alert(targets=["25E486GA"])
    first, _rival = (add_update(alert, targets=["25E486GA"]) for _ in range(2))
    assert "stays in force" not in town.ok(f"alert send --update {first} Armed --yes", "Karimov")


def test_every_sharing_that_fails_after_signing_is_told(town):
    change = replace(KARIMOV.draft_record("vehicle", plate="25E487GA"), sharings=[((), ()), ((), ())])
    notices = [Notice("not shared with the first"), Notice("not shared with the second")]
    with patch("node.app.writing.signing._share", side_effect=[notices[:1], notices[1:]]):
        assert _sign_what_follows(KARIMOV.start_session(), change, bytes(32)) == notices


def test_person_is_told_the_readers_of_a_sealed_record_once_in_a_command(town):
    vehicle, session = KARIMOV.add("vehicle", ["scc-hq"], plate="25E488GA"), KARIMOV.start_session()
    with listening(answer=True) as listener:
        for _attempt in range(2):
            target_of(session, vehicle)
    assert sum("are sealed for" in notice.text for notice in listener.notices) == 1


def test_sealed_alert_whose_link_names_no_id_can_be_read(town):
    alert = KARIMOV.draft_record("alert", ["scc-hq"], **ALERT)
    kind, _body, refs = alert.draft
    body = encode_record("alert", ALERT | {"kind": "update", "links": [{"to": "unknown", "relation": "updates"}]})
    assert "Stop" in town.page(KARIMOV.sign(replace(alert, draft=(kind, body, refs))), "Tosheva")
