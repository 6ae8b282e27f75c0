"""Cases that differ from the usual one in a single fact, each of which changes what an officer or a court is told."""

from pathlib import Path
from unittest.mock import patch

import pytest

from keys.errors import UsageError
from ledger.search.wanted_list import is_meant_target, read_sought
from node.api.calls.alerts import SightingsRequest
from node.api.request import send
from node.app.analysis.dossier import load_dossier
from node.app.core.draft_cipher import can_decrypt_unasked
from node.app.forms.questions import questions_of
from node.app.reading.discreet_search import open_search_for_writing
from node.app.reading.reader import ReadingNode, open_reading
from node.app.subjects.name_watch import _OtherNamesWatch
from node.app.subjects.other_names import read_name_query
from node.app.subjects.wanted import load_wanted
from node.app.submission.answers import split_line
from node.app.tables.importing.complete_map import find_agency_column
from node.app.tables.importing.wanted_import import complete_address
from node.app.tables.propose_map import likeliest, proposed
from node.app.tables.sheet import sheet_of
from node.app.tables.table_rows import Table
from node.app.writing.path import write_record
from node.app.writing.target_checklist import settle_targets
from node.cli.views.change_lines import change_lines
from node.reports.proof_answers import answer_case_handover
from node.text.changes import with_sealed_label
from node.text.holder_statements import describe_use_and_timing
from node.text.targets import describe_target
from protocol.list_limits import SHIFT_HANDOVER_CHANGES, SOUGHT_BY_WORDS
from tests.support.alert_chains import ALERT, add_alert, add_update, keeping_store_open
from tests.support.custody_desk import Bag
from tests.support.sealed_town import town as town
from tests.support.writing_officers import KARIMOV, TOSHEVA, listening


def test_only_a_certain_match_is_the_meant_target():
    assert is_meant_target("Karimov Olim 1985", ["Каримов Олим, 1985 г.р."])
    assert not is_meant_target("Karimov O.", ["Каримов Олим, 1985 г.р."])


def test_two_plates_are_doubted_only_beside_a_denial():
    assert describe_target("01A123BC и 01A124BC").doubt == ""
    assert "denies" in describe_target("01A123BC, 01A124BC неверно").doubt


@pytest.mark.parametrize(("record", "text"), [({"sealed": True}, "seen"), ({}, "[sealed] seen")])
def test_sealed_step_is_labelled_only_on_a_plain_record(record, text):
    assert with_sealed_label("seen", {"sealed": True}, record) == text


def test_every_column_under_an_unknown_title_is_a_guess():
    guesses = proposed("seizure", ["Дата", "Вид", "Вес, г", "Очевидцы / Ф.И.О.", "Очевидцы / телефон"]).guesses
    assert len({guess.columns for guess in guesses}) == 2


def test_column_that_says_who_seized_is_found(tmp_path):
    header = ["Дата", "Вид", "Вес, г", "Ведомство"]
    (path := tmp_path / "t.csv").write_text(";".join(header) + "\n14.03.2026;опий;5;МВД\n")
    assert find_agency_column(Table(sheet_of(path, path.name), likeliest(header, "seizure")[0].map, "seizure")) == 3


def test_proof_names_every_case_that_a_case_continues():
    view = {"type": "case", "steps": [], "links": [f"continues_case:{digit * 64}" for digit in "12"]}
    [answer] = answer_case_handover(view, str)
    assert len(answer.sentences) == 2


def test_table_of_exhibits_leaves_out_a_withdrawn_result(town):
    bag = Bag(town)
    result = bag.do("Karimov", "result", "--substance opiy --left 900 --used 100 --report zebra7").split()[0]
    town.ok("export before.csv type:evidence", "Karimov")
    town.ok(f"retract {result} wrong", "Karimov")
    town.ok("export after.csv type:evidence", "Karimov")
    assert ["zebra7" in Path(name).read_text() for name in ("before.csv", "after.csv")] == [True, False]


def test_table_of_alerts_says_that_one_was_replaced(town):
    alert = town.ok("alert send --to scc-hq --target 01A702AA Stop", "Karimov").split()[0]
    town.ok(f"alert send --update {alert} 'Stop at once'", "Karimov")
    town.ok("export alerts.csv type:alert", "Karimov")
    assert "replaced" in Path("alerts.csv").read_text()


def test_correction_of_a_marked_seizure_quotes_none_of_its_lots_without_a_purpose(town):
    fields = "seized_at=2025-03-14 region=UZ-SU items='heroin 777 g' handling.tlp=AMBER"
    seizure = town.ok(f"add seizure {fields}", "Karimov").split()[0]
    assert "777" not in "".join(town.run(f"fix {seizure} items+='heroin 777 g'", "Karimov")[1:])


def test_plate_that_is_only_similar_to_a_persons_car_leads_to_no_alert(town):
    KARIMOV.add("person", names=["Qodirov Botir"], vehicles=["30K923EN"])
    exact, similar = (add_alert(targets=[plate]) for plate in ("30K923EN", "K 923 EN"))
    session = KARIMOV.start_session()
    with open_reading(session) as node:
        linked = load_dossier(session, node, "Qodirov Botir").led_alerts
    assert exact in [alert.row["id"] for alert in linked]
    assert similar not in [alert.row["id"] for alert in linked]


@pytest.mark.parametrize(("mark", "is_listed"), [("GREEN", False), ("AMBER", True)])
def test_withdrawn_sighting_stays_listed_only_where_a_mark_hides_its_withdrawal(town, mark, is_listed):
    alert = add_alert(targets=["30K111EN"], handling={"tlp": mark})
    sighting = TOSHEVA.step(alert, "sighting", outcome="seen", target="30K111EN")
    town.ok(f"retract {sighting} mistaken", "Tosheva")
    with KARIMOV.start_session().node() as node:
        rows = send(node, SightingsRequest(records=[bytes.fromhex(alert)]))["rows"]
    assert [row["id"] for row in rows] == [sighting] * is_listed


def test_readers_who_are_all_in_a_named_agency_are_not_listed_again(town):
    with listening(answer=True) as listener:
        write_record(KARIMOV.start_session(), "vehicle", {"plate": "30K222EN"}, readers=["scc", "scc-hq"])
    assert "(…)" not in " ".join([*listener.questions, *(notice.text for notice in listener.notices)])


def test_line_is_split_at_semicolons_only_if_its_question_takes_several_answers():
    questions = {question.name: question for question in questions_of("seizure", 0)}
    assert split_line(questions["place"], "Termiz; post 2") == ["Termiz; post 2"]
    assert split_line(questions["vehicles"], "30K923EN; 30K928EN") == ["30K923EN", "30K928EN"]


def test_watch_shows_a_corrected_record_as_it_is_now(town):
    KARIMOV.fix(KARIMOV.add("vehicle", plate="30K333EN"), plate="30K334EN")
    [match] = town.json("find 30K334EN")["hits"]
    assert "30K334EN" in " ".join(change_lines(match | {"change": "corrected", "changed": ["plate"]}))


def test_bundle_of_a_node_that_is_behind_says_so(town):
    with patch("node.app.admin.bundle_files.count_missing_from", return_value=417):
        assert "417" in town.ok("export stick")


@pytest.mark.parametrize("plate_count", [1, SOUGHT_BY_WORDS + 1])
def test_wanted_list_is_compared_with_any_number_of_plates(town, plate_count):
    alert = add_alert(targets=["30K000EN"])
    sought = [
        value for number in range(plate_count) for value in read_sought(f"{30 + number // 1000}K{number % 1000:03}EN")
    ]
    with open_search_for_writing(KARIMOV.start_session(), is_secret=False) as search:
        alerts = load_wanted(search, sought)
    assert [wanting.row["id"] for wanting in alerts.compare(sought[:1])] == [alert]


def test_table_says_that_a_plain_alert_was_replaced_by_a_sealed_one(town):
    alert = add_alert(targets=["01A703AA"])
    add_update(alert, readers=["mia-hq"])
    town.ok("export alerts.csv type:alert --sealed", "Karimov")
    [row] = [line for line in Path("alerts.csv").read_text().splitlines() if line.startswith(alert)]
    assert "replaced" in row


def test_watch_of_a_name_yields_once_what_is_new_under_another_name(town):
    KARIMOV.add("person", names=[{"name": "Karimova Aziza"}, {"name": "Tursunova Aziza"}], date_of_birth="1985")
    add_alert(targets=["Tursunova Aziza 1985"])
    session, query = KARIMOV.start_session(), "Karimova Aziza"
    with keeping_store_open(), session.node() as node:
        watch = _OtherNamesWatch(session, ReadingNode(session, node), query, read_name_query(query)[0])
        alert = add_alert(targets=["Tursunova Aziza 1985"])
        assert [record.row["id"] for record in watch.list_news()] == [alert]


def test_draft_can_be_decrypted_unasked_only_with_an_open_key(town):
    session = KARIMOV.start_session()
    assert can_decrypt_unasked(session)
    session.memory.unlocked.clear()
    assert not can_decrypt_unasked(session)


def test_record_with_nothing_to_watch_is_not_said_to_be_watched(town):
    town.ok("desk --phone '+998 71 120 75 00' --yes", "mia")
    said = town.ok("add person names=Olim --to mia-hq --yes --hit", "Karimov")
    assert ("Not watched" in said, "Watched until" in said) == (True, False)


def test_alert_whose_text_has_only_its_target_says_nothing_of_others(town):
    with listening(answer=True) as listener:
        settle_targets(KARIMOV.start_session(), KARIMOV.draft_record("alert", **ALERT, targets=["01A704AA"]))
    assert listener.notices == []


def test_result_of_the_present_holder_is_not_said_to_precede_its_receipt(town):
    bag = Bag(town)
    bag.do("Karimov", "result", "--substance opiy --left 900 --used 100 --report X-1")
    [result] = bag.row()["results"]
    assert describe_use_and_timing(result).endswith("its unit has not handed the exhibit on since")


def test_every_column_of_one_field_under_an_unknown_title_is_a_guess():
    header = ["Дата", "Вид", "Вес, г", "Очевидцы / Фамилия", "Очевидцы / Имя", "Очевидцы / гос. номер"]
    assert {column for guess in proposed("seizure", header).guesses for column in guess.columns} == {*header[3:]}


def test_proof_of_a_case_names_its_transfer(town):
    case = KARIMOV.add("case", title="Burgut")
    KARIMOV.step(case, "transfer", to="scc-hq", reason="inquiry")
    town.ok(f"prove {case} --partial --force -o proof.html")
    assert "Was it handed over?" in Path("proof.html").read_text()


def test_wanted_list_without_an_instruction_is_refused(town):
    column_map = proposed("alert", ["Гос. номер"]).map
    with pytest.raises(UsageError, match="no text"):
        complete_address(KARIMOV.start_session(), column_map, to="scc-hq", instruction=" ")


def test_withdrawn_sighting_names_its_copy_on_a_marked_alert(town):
    plain, marked = add_alert(targets=["01A705AA"]), add_alert(targets=["01A705AA"], handling={"tlp": "AMBER"})
    sighting, _copy = (TOSHEVA.step(alert, "sighting", outcome="seen", target="01A705AA") for alert in (plain, marked))
    assert f"alert {marked[:7]} at the same time still stands" in town.ok(f"retract {sighting} mistaken", "Tosheva")


def test_shift_handover_on_paper_lists_every_change(town):
    plates = [f"30K{number}EN" for number in range(700, 702 + SHIFT_HANDOVER_CHANGES)]
    for plate in plates:
        TOSHEVA.add("vehicle", plate=plate)
    printed = town.ok("handover --since 1h", "Karimov")
    assert [plate for plate in plates if plate not in printed] == []
