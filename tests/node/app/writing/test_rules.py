"""What the rules of each type tell a writer, and that they keep quiet where they do not apply."""

import json
import os
from contextlib import chdir, closing
from itertools import count
from pathlib import Path
from types import SimpleNamespace

import pytest

from ledger.entries.ledger import load
from node.app.core.session import Session
from node.app.writing.change import apply_step, is_retraction_settled
from node.app.writing.differences import show_difference
from node.app.writing.duplicates import seizure_text
from node.app.writing.marks import mark_to_pass_on
from node.app.writing.path import WriteBatch, preview
from node.app.writing.read import read_record, read_step
from node.app.writing.rules.addressed import AddressedRules
from node.app.writing.target import target_of
from node.home import open_home
from node.text.prompter import prompting
from tests.support.sealed_town import Person, Town
from tests.support.writing_officers import KARIMOV, TOSHEVA

_NUMBERS = count(1)
ONLY_IN_TEXT = "only in the text"
TWIN = "Possibly already reported"


class Agreeing(Person):
    """Agrees to everything, and takes the first option."""

    def __init__(self):
        self.questions = []

    def agree(self, question, *, default):
        self.questions.append(question)
        return True

    def choose(self, question, options):
        self.questions.append(question)
        return 0

    def confirm_signing(self):
        return True


@pytest.fixture(scope="module")
def town(town_folder):
    with chdir(town_folder):
        yield Town()


def write(town, line, by="Karimov"):
    return town.json(line, by)["ids"][0]


def in_person(town, line, by="Karimov"):
    """Run a command with somebody at the terminal, and return what it printed and asked."""
    with prompting(person := Agreeing()):
        return " ".join(" ".join([town.ok(line, by), *person.questions]).split())


def seize(officer, time):
    return officer.add("seizure", seized_at=time, region="UZ-SU", items="heroin 5 kg powder")


def send_alert(**fields):
    return KARIMOV.add("alert", kind="alert", status="actual", to=["scc-hq"], instruction="Stop", **fields)


@pytest.mark.parametrize("change", ["area.point.latitude={latitude}", "window.to='2036-05-15 06:00'"])
def test_operation_that_is_moved_into_another_is_told_of_the_overlap(town, change):
    latitude = 38 + next(_NUMBERS) % 4
    operation = "op add --kind search --radius 900"
    theirs = write(
        town, f"{operation} --from '2036-05-15 01:00' --to '2036-05-15 02:00' --at {latitude},67.9", "Tosheva"
    )
    place, end = (f"{latitude}.5", "06:00") if "area" in change else (latitude, "00:30")
    ours = write(town, f"{operation} --from '2036-05-14 22:00' --to '2036-05-15 {end}' --at {place},67.9")
    assert theirs[:7] in town.ok(f"fix {ours} {change.format(latitude=latitude)}", "Karimov")
    assert theirs[:7] not in town.ok(f"retract {ours} mistake", "Karimov")
    assert theirs[:7] in town.ok(f"retract {ours} --undo", "Karimov")


def test_plate_that_is_only_in_an_alerts_text_gets_a_warning_whenever_it_comes_to_that(town):
    alert = send_alert()
    assert ONLY_IN_TEXT not in town.ok(f"fix {alert} 'instruction=Stop 01A777BC'", "Karimov")
    assert ONLY_IN_TEXT in town.ok(f"fix {alert} targets=01A778BC --allow not-wanted", "Karimov")
    assert ONLY_IN_TEXT not in town.ok(f"fix {alert} targets+=01A777BC", "Karimov")


def test_cancelled_alert_takes_no_more_targets_or_addressees_but_can_be_discussed(town):
    alert = send_alert(targets=["01A111BC"])
    town.ok(f"alert cancel {alert} found", "Karimov")
    for change in ("targets+=01A222BC", "to+=imt-4"):
        assert "is not in force" in town.refused(f"fix {alert} {change}", "Karimov")
    assert "a correction does not change" not in town.ok(f"comment {alert} Thanks", "Karimov")


def test_cancellation_that_is_made_an_update_leaves_all_its_alerts_ended(town):
    alerts = [send_alert(targets=[f"01A44{number}BC"]) for number in range(2)]
    links = " ".join(f"links[{at}].to={alert} links[{at}].relation=cancels" for at, alert in enumerate(alerts))
    cancellation = write(town, f"add alert kind=cancel status=actual to=scc-hq instruction=Over {links}")
    town.ok(f"fix {cancellation} kind=alert", "Karimov")
    assert "01A44" not in str(town.json("wanted")["targets"])


def test_everybody_can_be_addressed_beside_a_named_unit(town):
    alert = write(town, "add alert kind=alert status=actual to=all,mia-hq instruction=Stop")
    assert {"mia-hq", "scc-hq"} <= set(town.json(f"show {alert}")["fields"]["to"])


def test_review_by_another_agency_is_refused_in_the_owners_name_but_a_comment_is_not(town):
    record = write(town, "add case title=Ours")
    assert "belongs to mia" in town.refused(f"review keep {record} --reason needed", "Tosheva")
    assert "erased too" not in town.ok(f"comment {record} Seen", "Tosheva"), "that warning is for a person"


def test_second_move_to_one_unit_changes_nothing(town):
    asset = write(town, "asset add serial=RX-1 kind=scanner")
    assert "like that already" not in town.ok(f"asset move {asset} --unit scc-hq", "Karimov")
    assert "like that already" in town.ok(f"asset move {asset} --unit scc-hq", "Karimov")


def test_exhibit_gets_its_doubts_and_advice_only_where_they_help(town):
    assert "To hand it over" in in_person(town, "add evidence exhibit_no=E-1 object=opium net_mass_g=5")
    exhibit = write(town, "add evidence exhibit_no=E-2 object=opium net_mass_g=5")
    corrected = in_person(town, f"fix {exhibit} net_mass_g=5000")
    assert "differ by a factor of 1000" in corrected
    assert "To hand it over" not in corrected


def test_exhibit_is_not_given_to_a_machine(town):
    exhibit = KARIMOV.add("evidence", exhibit_no="E-3", object="opium")
    town.ok("init --charter charter --name depot --agency mia --unit depot --no-passphrase", at="depot")
    town.ok("certify depot/node.card", "mia")
    assert "wait for nobody" in town.ok(
        f"evidence give {exhibit} --to depot --seal A --mass 5 --allow addressee", "Karimov"
    )


@pytest.mark.parametrize(("theirs", "ours"), [("02-01 23:30", "02-02 00:30"), ("03-02 00:30", "03-01 23:30")])
def test_second_report_is_noticed_across_midnight(town, theirs, ours):
    for shift in ("+05:00", "+00:00"):  # here, and where days are counted in UTC
        year = 2020 + next(_NUMBERS) % 6
        seize(TOSHEVA, f"{year}-{theirs}{shift}")
        line = f"add seizure seized_at='{year}-{ours}{shift}' region=UZ-SU items='heroin 5 kg powder'"
        assert TWIN in town.ok(line, "Karimov")


def test_correction_is_compared_again_only_if_it_touches_what_is_compared(town):
    seize(TOSHEVA, "2019-05-01 10:00")
    ours = seize(KARIMOV, "2019-06-01 10:00")
    assert TWIN in town.ok(f"fix {ours} seized_at='2019-05-01 10:30'", "Karimov")
    assert TWIN not in town.ok(f"fix {ours} place=Boysun", "Karimov")


def test_correction_that_makes_a_seizure_a_second_report_is_signed_with_the_answer(town):
    theirs, ours = seize(TOSHEVA, "2018-05-01 10:00"), seize(KARIMOV, "2018-06-01 10:00")
    assert "The same seizure?" in in_person(town, f"fix {ours} seized_at='2018-05-01 10:30'")
    shown = town.json(f"show {ours}")
    assert shown["fields"]["seized_at"].startswith("2018-05-01")
    assert [link["to"] for link in shown["links"]] == [theirs]


@pytest.mark.medium
def test_second_report_is_told_what_to_propose_for_the_one_that_counts(town):
    drugs = "items='heroin 5 kg powder; opium 2 kg powder'"
    fields = f"add seizure seized_at='2017-05-01 10:00' region=UZ-SU counting_agency=scc {drugs}"
    theirs, ours = write(town, fields, "Tosheva"), write(town, fields)
    for officer in ("Karimov", "Tosheva"):  # so our own report has no link
        town.ok(f"link {theirs} {ours} --relation same_event", officer)
    assert "The figures do not change" in town.ok(f"fix {ours} seized_at='2017-05-01 11:00'", "Karimov")
    told = " ".join(town.ok(f"fix {ours} 'items[0].amount=6'", "Karimov").split())
    assert f"hamkor fix {theirs[:7]} 'items[0].amount=6'" in told
    town.ok(f"fix {theirs} 'items[0].amount=7'", "Tosheva")
    assert "To propose" not in town.ok(f"fix {ours} 'items[0].amount=7'", "Karimov"), "it says that already"
    told = town.ok(f"fix {ours} items='opium 2 kg powder'", "Karimov")
    assert "The figures do not change" in told
    assert "items[0]" not in told.partition("To propose")[2], "that would turn their heroin into opium"


def test_corrected_amount_is_told_only_of_a_stated_mass_that_stays(town):
    tablets = {"substance": "mdma", "form": "tablet", "amount": "100", "unit": "tablet", "mass_g": "30"}
    seizure = write(town, f"add seizure seized_at='2016-05-01 10:00' region=UZ-SU 'items:=[{json.dumps(tablets)}]'")
    stays = "still count the mass"
    assert stays in town.ok(f"fix {seizure} items[0].amount=120", "Karimov")
    assert stays not in town.ok(f"fix {seizure} items[0].amount=150 items[0].mass_g=45", "Karimov")


def test_import_names_a_plate_that_cameras_do_not_get_without_a_command_for_each_row(town):
    Path("alerts.csv").write_text("kind,status,to,instruction,target\nalert,actual,scc-hq,Stop 01A888BC,01A889BC\n")
    Path("alerts.toml").write_text(
        '[fields]\nkind="kind"\nstatus="status"\nto="to"\ninstruction="instruction"\ntargets="target"\n'
    )
    imported = town.ok("import alerts.csv --type alert --map alerts.toml --yes", "Karimov")
    assert "1 written" in imported
    assert (imported.count(f"01A888BC: {ONLY_IN_TEXT}"), "hamkor fix" in imported) == (1, False)


def test_line_about_a_seizure_has_all_by_which_an_officer_recognises_it():
    drug = {"substance": "heroin", "form": "powder", "amount": "5", "unit": "kg"}
    fields = {"seized_at": "2026-03-14T21:15:00+05:00", "region": "UZ-SU", "vehicles": ["01A777BC"], "items": [drug]}
    for part in ("21:15", "Surxondaryo", "01A777BC", "heroin 5 kg"):
        assert part in seizure_text(fields)
    assert "Boysun" in seizure_text(fields | {"place": "Boysun"})


def test_correction_names_the_step_that_it_replaces_since_old_nodes_read_nothing_else(town):
    record = write(town, "add case title=First")
    second, third = (bytes.fromhex(write(town, f"fix {record} title={title}")) for title in ("Second", "Third"))
    with closing(open_home("mia-hq").open_store()) as storage:
        assert second in load(storage).entry(third).refs


def test_ordinary_handover_cannot_be_reclaimed(town):
    exhibit = KARIMOV.add("evidence", exhibit_no="E-4", object="opium")
    give = KARIMOV.step(exhibit, "give", to="scc-hq", seal_no="A", net_mass_g="5")
    assert "no handover of this exhibit" in town.refused(
        f"step {exhibit} reclaim give={give} seal_no=A net_mass_g=5", "Karimov"
    )


@pytest.mark.parametrize(("writers_unit", "awaited"), [("mia-hq", ["imt-4"]), ("scc-hq", ["mia-hq"])])
def test_sender_waits_for_the_new_addressees_to_get_a_step_and_an_addressee_for_the_sender(writers_unit, awaited):
    rules = AddressedRules.__new__(AddressedRules)
    rules.session = SimpleNamespace(officer=SimpleNamespace(unit=writers_unit))
    change = SimpleNamespace(target=SimpleNamespace(unit="mia-hq", to=["scc-hq"], mine=None), after={"to": ["imt-4"]})
    assert list(rules.list_addressees(change)) == awaited


@pytest.mark.parametrize(("conflicting", "is_settled"), [(["place"], True), (["retracted"], False)])
def test_retraction_that_is_in_conflict_can_be_signed_again(conflicting, is_settled):
    assert is_retraction_settled(SimpleNamespace(conflicting=conflicting, is_masked=False, live={})) == is_settled


@pytest.mark.parametrize(("view", "mark"), [("decrypted", "RED"), (None, "AMBER")])
def test_red_mark_is_passed_on_unless_everybody_has_the_source_already(view, mark):
    assert mark_to_pass_on(SimpleNamespace(mark="RED", view=view)) == mark


def test_root_key_cannot_erase_a_cancellation_that_alone_ends_an_alert(town):
    alert = send_alert(targets=["01A555BC"])
    link = f"links[0].to={alert} links[0].relation=cancels"
    cancellation = write(town, f"add alert kind=cancel status=actual to=scc-hq instruction=Over {link}")
    assert "back in force" in town.refused(f"erase {cancellation} --reason mistake --yes", "mia")


@pytest.fixture
def session(town):
    reading, writing = os.pipe()
    os.write(writing, b"a long pass phrase 1\n")
    yield Session(home_option=Path("mia-hq"), key_option=Path("Karimov.key"), passphrase_fd=reading)
    os.close(reading)
    os.close(writing)


def test_rules_see_an_asset_where_its_move_puts_it(town, session):
    asset = target_of(session, write(town, "asset add serial=RX-2 kind=scanner"))
    assert read_step(session, asset, "move", {"holder_unit": "scc-hq"}).after["holder_unit"] == "scc-hq"


def test_removal_of_a_tag_is_judged_by_all_that_it_has_seen_even_if_it_cannot_name_it(town, session):
    record = write(town, "add case title=Tagged")
    town.ok(f"tag {record} convoy", "Saidov")
    target = target_of(session, record)
    kind, body, _refs = read_step(session, target, "tag", {"remove": ["convoy"]}).draft
    assert list(apply_step(target, (kind, body, (target.record,)), "mia").members.values()) == [({"mia"}, set())]


def test_difference_that_a_form_has_shown_is_not_shown_again_before_signing(town, session, capsys):
    target, values = (
        target_of(session, write(town, "add case title=Old narrative=Old")),
        {"title": "A", "narrative": "B"},
    )
    with prompting(Agreeing()):
        show_difference(session, target, values)
        preview(session, [read_step(session, target, "amend", {"set": values})])
    assert "".join(capsys.readouterr()).count("Old") == 2


def test_addressee_outside_a_reader_list_is_let_in_once_the_writer_agrees(town):
    town.ok("readers shamol --add Saidov --yes", "Karimov")
    asked = in_person(town, "add rfi to=scc-hq urgency=urgent question=Whosetruck --to shamol")
    assert "added to the readers" in asked
    assert len(town.json("find Whosetruck", "Tosheva")["hits"]) == 1


def test_import_that_corrects_a_row_does_not_compare_it_with_other_units_reports_again(town):
    seize(TOSHEVA, "2015-05-01 10:00")
    Path("key.toml").write_text('[options]\nkey = "no"\n')
    for month in ("06", "05"):
        Path("rows.csv").write_text(f"no;Дата;Область;Вид;Вес, кг\n7;2015-{month}-01 10:00;Сурхандарья;героин;5\n")
        imported = town.ok("import rows.csv --map key.toml --source register --yes", "Karimov")
    assert "corrected: 1" in imported
    assert TWIN not in imported


def test_limit_on_look_ups_holds_for_a_whole_command_and_not_for_each_of_its_parts(town, session, capsys):
    plates, batch = ("01Z701ZZ", "01Z702ZZ"), WriteBatch(lookups_left=1)
    for plate in plates:
        TOSHEVA.add("vehicle", plate=plate)
    with prompting(Agreeing()):
        for plate in plates:
            preview(session, [read_record(session, "vehicle", {"plate": plate})], batch)
    output = "".join(capsys.readouterr())
    assert [plate in output for plate in plates] == [True, False]
