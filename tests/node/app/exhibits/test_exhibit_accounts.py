"""An exhibit is followed to its end: results and accounts in its chain, missing steps, and drugs that differ."""

import csv
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import patch

import pytest

import hamkor
from keys.errors import UsageError
from node.app.auditing.contradictions import list_contradictions
from node.app.cases.membership import add_to_case
from node.app.writing.rules.evidence import _refuse_filled_fields
from tests.support.custody_desk import Bag
from tests.support.sealed_town import town as town
from tests.support.writing_officers import KARIMOV

SEIZURE = "add seizure seized_at='2026-03-14 22:40' region=UZ-SU items='heroin 1 kg powder' --yes"


@pytest.fixture
def bag(town):
    return Bag(town)


@pytest.fixture
def in_laboratory(town):
    """An exhibit of a seizure of heroin, which Tosheva's unit has taken over."""
    seizure = town.json(SEIZURE, "Karimov")["ids"][0]
    bag = Bag(town, more=f"record={seizure}")
    bag.move("Karimov", "scc-hq", "Tosheva")
    bag.seizure = seizure
    return bag


def report(bag, substance="heroin", figures="--left 995 --used 5", number="X-1", who="Tosheva"):
    return bag.do(who, "result", f"--substance '{substance}' {figures} --report {number}")


@pytest.mark.medium
def test_loss_in_a_laboratorys_own_figures_is_an_alarm_and_stays_when_withdrawn(in_laboratory):
    bag = in_laboratory
    result = report(bag, figures="--left 700 --used 5")
    assert "THE MASS IS 295 g LESS" in bag.list_alarms()[0]
    bag.write("Tosheva", f"retract {result} mistyped")
    report(bag)
    [alarm] = bag.proof_alarms()
    assert alarm.startswith("THE MASS IS 295 g LESS")
    assert alarm.endswith("That statement was then withdrawn.")
    assert "used in analysis: 5 g" in bag.first_page()


@pytest.mark.medium
def test_two_results_of_one_sample_use_it_up_once(in_laboratory):
    report(in_laboratory)
    report(in_laboratory, "caffeine")
    assert in_laboratory.list_alarms() == []
    assert "count once" in in_laboratory.first_page()


def test_result_after_the_handover_or_by_an_outsider_explains_nothing(in_laboratory):
    bag = in_laboratory
    report(bag, figures="--left 700 --used 300", who="Umarov")
    bag.move("Tosheva", "mia-hq", "Karimov", "--seal A1 --mass 700")
    report(bag, figures="--left 700 --used 300")
    assert [alarm[:22] for alarm in bag.proof_alarms() if "MASS" in alarm] == ["THE MASS IS 300 g LESS"]


@pytest.mark.medium
@pytest.mark.parametrize("what", ["weighed", "resealed"])
def test_weighing_or_resealing_explains_no_loss(bag, what):
    assert "accounts for a loss" in bag.refuse("Karimov", "record", f"--what {what} --seal A1 --mass 700 --used 300")
    bag.do("Karimov", "record", f"--what {what} --seal A1 --mass 700")
    bag.move("Karimov", "scc-hq", "Tosheva", "--seal A1 --mass 700")
    assert [alarm[:22] for alarm in bag.proof_alarms()] == ["THE MASS IS 300 g LESS"]


@pytest.mark.medium
def test_withdrawn_sample_accounts_for_nothing(bag):
    sample = bag.do("Karimov", "record", "--what sampled --seal A1 --mass 700 --used 300")
    bag.move("Karimov", "scc-hq", "Tosheva", "--seal A1 --mass 700")
    assert bag.proof_alarms() == []
    bag.write("Karimov", f"retract {sample} mistake --allow custody")
    assert [alarm[:22] for alarm in bag.proof_alarms()] == ["THE MASS IS 300 g LESS"]


def test_remark_and_refusal_are_quoted_in_the_list_and_on_the_first_page(bag):
    bag.do("Karimov", "give", "--to sss-hq --seal A1 --mass 1000")
    bag.do("Umarov", "decline", "--reason 'it is wet'")
    bag.do("Karimov", "give", "--to scc-hq --seal A1 --mass 1000")
    bag.do("Tosheva", "take", "--seal A1 --mass 1000 --remark 'seal torn'")
    for text in (bag.listed(), bag.first_page()):
        assert "it is wet" in text
        assert "«seal torn»" in text
        assert "No difference was found" not in text


@pytest.mark.medium
def test_return_from_outside_ends_the_handover_and_is_shown_as_one(bag):
    assert "not given to anybody outside" in bag.refuse("Karimov", "record", "--what came_back --seal A1 --mass 1000")
    bag.do("Karimov", "give", "--to 'Forensic Centre' --allow addressee --seal A1 --mass 1000")
    command = f"evidence record {bag.id} --what came_back --seal B2 --mass 950 --used 50 --document 7/26"
    bag.town.ok(command, "Saidov")
    assert "reported this already" in bag.town.ok(command, "Saidov")
    bag.move("Karimov", "scc-hq", "Tosheva", "--seal B2 --mass 950")
    assert [step["step"] for step in bag.row()["moves"][0]["called_off"]] == ["recall"]
    assert bag.list_alarms() == bag.proof_alarms() == []
    assert "came back, seal B2, 950 g, document 7/26" in bag.listed()
    assert "withdr" not in (bag.first_page() + bag.verified().split("Chain of custody")[1].split("\n\n")[0]).lower()


def test_only_the_holder_accounts_for_an_exhibit_that_is_not_on_its_way(bag):
    assert "mia-hq holds this exhibit" in bag.refuse("Tosheva", "record", "--what destroyed --seal A1 --mass 1000")
    bag.do("Karimov", "give", "--to scc-hq --seal A1 --mass 1000")
    assert "on its way to scc-hq" in bag.refuse("Karimov", "record", "--what destroyed --seal A1 --mass 1000")


def test_exhibit_that_is_gone_leaves_the_daily_lists_until_that_is_withdrawn(bag):
    town, case = bag.town, bag.write("Karimov", "add case title=Burgut status=open")
    town.ok(f"link {bag.id} {case} --relation part_of", "Karimov")
    assert town.json("handover")["exhibits"]
    gone = bag.do("Karimov", "record", "--what destroyed --seal A1 --mass 1000 --document 17")
    assert not town.json("handover")["exhibits"]
    assert "gone: destroyed" in town.page(case)
    assert "It is gone for good: destroyed" in bag.first_page()
    assert "is gone" in bag.refuse("Karimov", "give", "--to scc-hq --seal A1 --mass 1000")
    bag.write("Karimov", f"retract {gone} 'the wrong bag'")
    assert town.json("handover")["exhibits"]


def test_erasing_an_exhibit_that_is_gone_does_not_bring_it_back_to_a_list(bag):
    bag.move("Karimov", "scc-hq", "Tosheva")
    bag.do("Tosheva", "record", "--what given_to_court --seal A1 --mass 1000")
    bag.town.ok(f"erase {bag.id} --reason old --yes", "Karimov")
    assert bag.town.json("evidence list --all")["rows"] == []


@pytest.mark.parametrize(("keys", "state"), [(["Karimov"], "CLOSED"), (["Karimov", "mia"], "ERASED")])
def test_erased_handover_is_said_first_with_who_ordered_that(town, keys, state):
    bag = Bag(town, "Tosheva")
    bag.move("Tosheva", "mia-hq", "Karimov")
    give, _take = bag.move("Karimov", "scc-hq", "Tosheva", "--seal A1 --mass 700")
    said = [town.ok(f"erase {give} --reason mistake --ground unfounded --yes", key) for key in keys]
    assert "a holder or a difference can disappear" in " ".join(said[0].split())
    heading, step, stray, difference = bag.list_alarms()
    assert "now 700 g" in difference
    assert heading.startswith("THE CHAIN MAY LACK STEPS")
    assert state in step
    assert "Karimov" in step.split("by order of")[1]
    assert "700 g" in stray
    assert "MAY LACK STEPS" in town.ok("handover", "Karimov")
    first = next(alarm for alarm in bag.proof_alarms() if "MAY LACK" in alarm)
    assert state in first
    assert "Karimov" in first.split("by order of")[1]
    for text in (bag.first_page(), bag.verified()):
        assert "THE CHAIN MAY LACK STEPS" in text
        assert "No difference" not in text


def test_last_step_that_is_left_out_of_a_proof_is_noticed_by_verify(bag):
    steps = bag.move("Karimov", "scc-hq", "Tosheva")
    bag.do("Tosheva", "record", "--what weighed --seal A1 --mass 700")
    assert "No difference" not in bag.first_page(f"--steps {','.join(steps)}")
    assert "THE CHAIN MAY LACK STEPS" in bag.verified()
    assert "700 g" not in bag.verified()


@pytest.mark.medium
def test_proof_has_the_withdrawal_of_what_it_has(bag):
    give = bag.do("Karimov", "give", "--to scc-hq --seal A1 --mass 1000")
    recall = bag.do("Karimov", "withdraw", "--reason mistake")
    comment = bag.write("Karimov", f"comment {bag.id} wet")
    withdrawal = bag.write("Karimov", f"retract {comment} mistake")
    answer = bag.town.json(f"prove {bag.id} --partial -o some.html --steps {give},{comment}")
    assert answer["added"] == sorted([recall, withdrawal])


@pytest.mark.medium
def test_proof_says_in_one_note_what_it_cannot_show_and_what_it_is(bag):
    bag.move("Karimov", "imt-4", "Yusupov")
    bag.town.ok("certify Karimov --unit imt-4", "mia")
    bag.move("Karimov", "scc-hq", "Tosheva")
    assert bag.proof_alarms() == []
    [note] = [line for line in bag.first_page().splitlines() if "cannot show" in line]
    assert "several certificates" in note
    assert "joint team" in note
    assert "not certified by a national authority" in bag.first_page()
    assert "at the node mia-hq" in Path("proof.html").read_text()


def test_exhibit_that_a_transferred_officer_gives_twice_is_still_an_alarm(bag):
    bag.move("Karimov", "imt-4", "Yusupov")
    bag.town.ok("certify Karimov --unit imt-4", "mia")
    for unit in ("scc-hq", "sss-hq"):
        bag.do("Karimov", "give", f"--to {unit} --seal A1 --mass 1000")
    assert "GIVEN TWICE" in bag.proof_alarms()[0]


@pytest.mark.medium
def test_proof_of_a_case_says_that_it_was_handed_over(bag):
    case = bag.write("Karimov", "add case title=Burgut")
    bag.write("Karimov", f"step {case} transfer to=scc-hq reason=investigation")
    assert "handed the case over to scc-hq" in bag.first_page(record=case)


@pytest.mark.medium
@pytest.mark.parametrize(
    "words", ["не обнаружено", "наркотические средства не выявлены", "giyohvand modda aniqlanmadi", "yo‘q", "none"]
)
def test_laboratory_can_say_that_it_found_no_drug(in_laboratory, words):
    report(in_laboratory, words)
    assert in_laboratory.row()["results"][0]["substance"] == "no_drug"
    assert "has found no drug" in in_laboratory.listed()
    assert "substance=no_drug" not in in_laboratory.listed()


@pytest.mark.parametrize(
    "words",
    [
        "героин не обнаружен",
        "not heroin",
        "geroin emas",
        "вещество не установлено",
        "tekshirilmadi",
        "no result",
        "н/о",
    ],
)
@pytest.mark.medium
def test_denial_of_one_drug_is_not_signed_as_a_finding(in_laboratory, words):
    options = f"--substance '{words}' --left 995 --used 5 --report 1"
    assert "no drug" in in_laboratory.refuse("Tosheva", "result", options)


def test_contradiction_is_shown_wherever_the_seizure_counts(in_laboratory):
    bag, town = in_laboratory, in_laboratory.town
    case = bag.write("Karimov", "add case title=Burgut status=open")
    town.ok(f"link {bag.seizure} {case} --relation part_of", "Karimov")
    figures = town.json("stats")["rows"]
    result = report(bag, "tramadol")
    report(bag, "heroin", "--left 1000 --used 0", "F-1", who="Karimov")
    for text in (town.page(bag.seizure), town.page(case), bag.listed(), bag.first_page(record=bag.seizure)):
        assert "has found tramadol" in " ".join(text.split())
    assert "has found tramadol" in " ".join(town.ok(f"fix {case} status=closed --allow open-items", "Karimov").split())
    assert (town.json("stats")["contradicted"], town.json("stats")["rows"]) == (1, figures)
    town.ok(SEIZURE.replace("heroin", "opium"), "Karimov")
    assert "contradicted" not in town.json("stats opium")
    town.ok("report -o figures.html")
    assert "has found something else: 1." in Path("figures.html").read_text()
    bag.write("Tosheva", f"retract {result} 'mixed up'")
    assert "contradicted" not in town.json("stats")


@pytest.mark.parametrize("protection", ["handling.tlp=AMBER", "--to scc-hq --yes"])
@pytest.mark.medium
def test_proof_of_a_seizure_is_silent_about_an_exhibit_that_is_more_protected(town, protection):
    seizure = town.json(SEIZURE, "Karimov")["ids"][0]
    report(Bag(town, more=f"record={seizure} {protection}"), "tramadol", who="Karimov")
    said = town.ok(f"prove {seizure} --partial -o proof.html --why 'for the court'", "Karimov")
    assert "more protected" in " ".join(said.split())
    assert "tramadol" not in Path("proof.html").read_text()


def test_programs_and_tables_get_the_results(in_laboratory):
    bag, client = in_laboratory, hamkor.Client("mia-hq")
    cursor = [*client.changes("")][-1]["cursor"]
    bag.do("Tosheva", "result", "--substance heroin --left 995 --used 5 --report X-1 --purity 35.5")
    [changed] = [row for page in client.changes(cursor) for row in page["rows"]]
    for record in (client.get(bag.id), changed):
        assert [(row["substance"], row["purity_pct"]) for row in record["results"]] == [("heroin", "35.5")]
    bag.town.ok("export exhibits.csv type:evidence")
    [row] = csv.DictReader(Path("exhibits.csv").read_text(encoding="utf-8-sig").splitlines())
    assert (row["results[0].substance"], row["results[0].by"]) == ("heroin", "scc-hq")
    bag.town.ok("import exhibits.csv --yes", "Karimov")


def test_return_hides_no_reason_that_an_officer_gave_for_withdrawing(bag):
    bag.do("Karimov", "give", "--to 'Forensic Centre' --allow addressee --seal A1 --mass 1000")
    bag.do("Karimov", "withdraw", "--reason 'refused: seal torn'")
    bag.do("Karimov", "record", "--what came_back --seal A9 --mass 1000")
    assert "seal torn" in bag.listed()
    assert "seal torn" in bag.first_page()


@pytest.mark.medium
@pytest.mark.parametrize(
    ("who", "expected"), [("Tosheva", "THE MASS IS 295 g LESS"), ("Umarov", "cannot tell whether")]
)
def test_transfer_hides_no_loss_in_a_chain_whose_steps_name_no_receipts(bag, who, expected):
    with patch("node.app.writing.rules.evidence.find_receipt", return_value=None):  # as in 0.7.0
        bag.move("Karimov", "scc-hq", "Tosheva")
    report(bag, figures="--left 700 --used 5", who=who)
    bag.town.ok("certify Karimov --unit imt-4", "mia")
    bag.move("Tosheva", "imt-4", "Karimov", "--seal A1 --mass 700")
    assert expected in bag.first_page()
    assert "agree" not in bag.first_page()


@pytest.mark.medium
def test_contradiction_by_a_unit_that_never_held_the_exhibit_says_so(in_laboratory):
    bag = in_laboratory
    report(bag, "no drug", who="Umarov")
    for text in (bag.town.page(bag.seizure), bag.first_page(record=bag.seizure)):
        assert "NEVER HELD" in " ".join(text.split())


@pytest.mark.parametrize(("number", "left"), [("б/н", 995), ("1", 994)])
@pytest.mark.medium
def test_later_test_under_the_same_number_hides_no_contradiction(in_laboratory, number, left):
    report(in_laboratory, "tramadol", number=number)
    report(in_laboratory, "heroin", f"--left {left} --used {995 - left}", number)
    assert "has found tramadol" in in_laboratory.listed()


@pytest.mark.medium
def test_denial_that_an_earlier_release_signed_as_a_drug_is_read_as_no_drug(in_laboratory):
    with (
        patch("node.app.forms.normalize.read_finding", return_value="named"),
        patch("node.app.forms.substances.read_finding", return_value="named"),
    ):
        report(in_laboratory, "не обнаружено")
    assert "has found no drug" in in_laboratory.listed()
    assert "substance=" not in in_laboratory.listed()


@pytest.mark.medium
def test_purity_may_have_its_sign_and_needs_a_drug(in_laboratory):
    report(in_laboratory, figures="--left 995 --used 5 --purity 45,5%")
    assert in_laboratory.row()["results"][0]["purity_pct"] == "45.5"
    options = "--substance none --left 995 --used 0 --report 2 --purity 40"
    assert "no purity" in in_laboratory.refuse("Tosheva", "result", options)


def test_proof_of_a_plain_report_quotes_no_marked_report_of_the_same_seizure(town):
    plain = town.json(SEIZURE, "Karimov")["ids"][0]
    other = town.json(SEIZURE.replace("heroin", "fentanyl"), "Tosheva")["ids"][0]
    for officer in ("Karimov", "Tosheva"):
        town.ok(f"same {plain} {other}", officer)
    report(Bag(town, "Tosheva", f"record={other}"), "tramadol")
    town.ok(f"fix {other} handling.tlp=AMBER", "Tosheva")
    assert "more protected" in " ".join(
        town.ok(f"prove {plain} --partial -o proof.html --why court", "Karimov").split()
    )
    assert "fentanyl" not in Path("proof.html").read_text()


@pytest.mark.medium
def test_retracting_an_exhibit_hides_no_result(in_laboratory):
    bag = in_laboratory
    case = bag.write("Karimov", "add case title=Burgut status=open")
    bag.town.ok(f"link {bag.seizure} {case} --relation part_of", "Karimov")
    report(bag, "no drug")
    bag.write("Karimov", f"retract {bag.id} mistake --allow custody")
    for text in (bag.town.page(bag.seizure), bag.town.page(case), bag.first_page(record=bag.seizure)):
        assert "has found no drug" in " ".join(text.split())


def test_proof_can_be_made_from_a_bundle(bag):
    bag.town.ok("export all.bundle")
    bag.town.ok(f"prove {bag.id} --partial -o proof.html --charter charter", at="all.bundle")
    assert "from a bundle or a copy" in Path("proof.html").read_text()


@pytest.mark.medium
def test_what_happened_may_be_named_in_any_language(bag):
    bag.do("Karimov", "record", "--what 'sudga topshirildi' --seal A1 --mass 1000")
    assert bag.row()["gone"]["what"] == "given_to_court"


def take_apart(town, condition="--seal A1 --mass 1000"):
    """Two officers of one unit sign for an exhibit at two nodes. Return it, and what writes at the second."""
    bag = Bag(town, "Tosheva")
    bag.do("Tosheva", "give", "--to mia-hq --seal A1 --mass 1000")
    town.carry("mia-hq", "scc-hq")
    bag.do("Karimov", "take", "--seal A1 --mass 1000")

    def write_apart(command, options):
        town.ok(f"evidence {command} {bag.id} {options}", "Saidov", at="scc-hq")

    write_apart("take", condition)
    return bag, write_apart


@pytest.mark.parametrize(("left", "alarms"), [(995, []), (700, ["THE MASS IS 295 g LESS"])])
@pytest.mark.medium
def test_statement_after_a_colleagues_second_take_is_in_the_sequence(town, left, alarms):
    bag, write_apart = take_apart(town)
    write_apart("result", f"--substance heroin --left {left} --used 5 --report 1")
    write_apart("record", f"--what destroyed --seal A1 --mass {left}")
    town.carry("scc-hq", "mia-hq")
    assert [alarm[:22] for alarm in bag.proof_alarms()] == [alarm[:22] for alarm in bag.list_alarms()[:1]] == alarms
    assert bag.row()["gone"]


def test_second_take_is_compared_with_the_handover(town):
    bag, _write_apart = take_apart(town, "--seal A1 --mass 700")
    town.carry("scc-hq", "mia-hq")
    assert "300 g" in bag.proof_alarms()[0]
    assert "300 g" in bag.list_alarms()[0]


@pytest.mark.medium
def test_exhibit_that_is_sampled_here_and_destroyed_whole_there_is_an_alarm(town):
    bag = Bag(town)
    town.carry("mia-hq", "scc-hq")
    bag.do("Karimov", "record", "--what sampled --seal A1 --mass 995 --used 5")
    town.ok(f"evidence record {bag.id} --what destroyed --seal A1 --mass 1000", "Saidov", at="scc-hq")
    town.carry("scc-hq", "mia-hq")
    assert bag.proof_alarms()[0].startswith("THE MASS IS 5 g MORE")


@pytest.mark.medium
def test_result_before_the_receipt_is_never_called_no_difference(bag):
    bag.do("Karimov", "give", "--to scc-hq --seal A1 --mass 1000")
    report(bag, figures="--left 700 --used 5")
    bag.do("Tosheva", "take", "--seal A1 --mass 1000")
    assert "NOT COMPARED" in bag.listed()
    assert "NOT COMPARED" in bag.first_page()
    assert "No difference" not in bag.first_page()


@pytest.mark.medium
def test_late_result_that_leaves_another_mass_than_the_handover_is_an_alarm(in_laboratory):
    bag = in_laboratory
    bag.move("Tosheva", "mia-hq", "Karimov")
    report(bag, figures="--left 700 --used 300")
    for alarms in (bag.proof_alarms(), bag.list_alarms()):
        assert any("THAT IT LEAVES DIFFERS" in alarm for alarm in alarms)


@pytest.mark.medium
def test_untying_an_exhibit_warns_of_its_results(in_laboratory):
    report(in_laboratory, "no drug")
    said = in_laboratory.town.ok(f"fix {in_laboratory.id} --unset record", "Karimov")
    assert "no longer be shown" in " ".join(said.split())


def test_case_warns_of_a_loss_again_when_its_explanation_is_withdrawn(town, bag):
    case = town.json("add case title=Shamol", "Karimov")["ids"][0]
    add_to_case(KARIMOV.start_session(), bag.id, case)
    bag.do("Karimov", "record", "--what weighed --seal A1 --mass 700")
    explanation = town.json(f"comment {bag.id} 'it has dried'", "Karimov")["ids"][0]
    assert "No explanation" not in town.page(case)
    town.ok(f"retract {explanation} mistake", "Karimov")
    assert "No explanation" in town.page(case)


def test_loss_outside_is_an_alarm_although_the_registration_has_no_mass(town):
    bag = Bag(town, condition="")
    bag.do("Karimov", "give", "--to 'Forensic centre' --allow addressee --seal A1 --mass 1000")
    assert "295 g LESS" in town.ok(f"evidence record {bag.id} --what came_back --seal L1 --mass 700 --used 5", "Saidov")
    assert "295 g LESS" in bag.list_alarms()[0]
    page = bag.first_page()
    assert "295 g LESS" in page
    assert "gave it to Forensic centre (outside the network" in page
    assert "signed for its return" in page


@pytest.mark.medium
def test_result_uses_nothing_up_of_an_exhibit_that_is_gone(bag):
    bag.do("Karimov", "record", "--what destroyed --seal A1 --mass 1000")
    report(bag, figures="--left 700 --used 300", who="Karimov")
    page = bag.first_page()
    assert "300 g LESS" in page
    assert "in all" not in page


@pytest.mark.parametrize(("seized", "found"), [("марихуана", "ТГК"), ("спайс", "MDMB-4en-PINACA")])
@pytest.mark.medium
def test_active_substance_does_not_contradict_its_plant_or_family(town, seized, found):
    seizure = town.json(SEIZURE.replace("heroin 1 kg powder", f"{seized} 1 kg"), "Karimov")["ids"][0]
    report(Bag(town, more=f"record={seizure}"), found, who="Karimov")
    assert "but the seizure" not in town.page(seizure)


def test_withdrawing_a_result_after_the_return_warns_that_its_sample_becomes_an_alarm(town, in_laboratory):
    result = report(in_laboratory)
    in_laboratory.move("Tosheva", "mia-hq", "Karimov", "--seal A1 --mass 995")
    assert "may become an alarm" in " ".join(town.ok(f"retract {result} mistyped --allow custody", "Tosheva").split())


def test_seizures_proof_does_not_become_clean_when_a_result_is_erased(town, in_laboratory):
    result = report(in_laboratory, "no drug")
    town.ok(f"erase {result} --ground court --reason order --yes", "scc")
    [sentence] = list_contradictions(KARIMOV.start_session(), bytes.fromhex(in_laboratory.seizure))
    assert "may have been a laboratory's result" in sentence


@pytest.mark.medium
def test_first_page_names_the_new_seal_of_a_laboratory_without_an_alarm(in_laboratory):
    report(in_laboratory, figures="--left 1000 --used 0 --seal Z9")
    page = in_laboratory.first_page()
    assert "seal Z9" in page
    assert "No difference was found" not in page
    assert in_laboratory.proof_alarms() == []


@pytest.mark.medium
def test_another_drug_after_the_handover_is_not_taken_for_a_mixture(town, in_laboratory):
    report(in_laboratory)
    in_laboratory.move("Tosheva", "mia-hq", "Karimov", "--seal A1 --mass 995")
    report(in_laboratory, "tramadol")
    assert "has found tramadol" in town.page(in_laboratory.seizure)
    town.ok(f"retract {in_laboratory.id} twice", "Karimov")
    assert "something else: 1" in " ".join(town.ok("stats").split())


@pytest.mark.medium
def test_seizures_proof_says_which_results_it_cannot_mention(town, in_laboratory):
    town.run(f"prove {in_laboratory.seizure} --partial -o seizure.html")
    assert "cannot mention a result on an exhibit that was erased" in Path("seizure.html").read_text()


def test_neither_a_remark_nor_a_retraction_takes_a_loss_out_of_the_case(town, in_laboratory):
    bag, case = in_laboratory, town.json("add case title=Shamol", "Karimov")["ids"][0]
    add_to_case(KARIMOV.start_session(), bag.seizure, case)
    bag.do("Tosheva", "give", "--to sss-hq --seal A1 --mass 1000")
    bag.do("Umarov", "take", "--seal A1 --mass 700 --remark 'bag cut open'")
    assert "E1: now at sss-hq" in town.refused(f"retract {bag.id} twice", "Karimov")
    town.ok(f"retract {bag.id} twice --allow custody", "Karimov")
    assert "Read whether the remarks on E1 explain this" in town.page(case)


@pytest.mark.medium
def test_retracting_a_seizure_names_the_exhibit_whose_results_it_takes_along(town, in_laboratory):
    assert f"Exhibit {in_laboratory.id[:7]} names" in town.refused(f"retract {in_laboratory.seizure} twice", "Karimov")


def test_marked_exhibit_is_not_passed_over_in_silence(town):
    seizure = town.json(SEIZURE, "Karimov")["ids"][0]
    assert "marked exhibits" not in town.page(seizure)
    bag = Bag(town, more=f"record={seizure} handling.tlp=AMBER")
    assert "marked exhibits were not looked at" in town.page(seizure)
    assert "Tell them its id" in town.ok(f"evidence give {bag.id} --to scc-hq --seal A1 --mass 1000", "Karimov")


@pytest.mark.parametrize("field", ["after", "for_unit", "give"])
def test_nobody_types_the_receipt_or_the_unit_that_a_step_of_custody_rests_on(field):
    step = SimpleNamespace(fields={field: "ab"})
    _refuse_filled_fields(step, {field: "ab"})
    with pytest.raises(UsageError, match="filled in by hamkor"):
        _refuse_filled_fields(step, {field: "cd"})


def test_result_that_is_stated_again_after_its_withdrawal_accounts_for_its_use(in_laboratory):
    bag = in_laboratory
    bag.town.ok(f"retract {report(bag)} mistake", "Tosheva")
    report(bag, number="X-2")
    assert bag.list_alarms() == ["WITHDRAWN by its signer's agency"]
