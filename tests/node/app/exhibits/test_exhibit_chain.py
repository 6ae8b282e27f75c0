"""The first page of a proof is the whole chain, and grams can leave an exhibit honestly."""

import re
from pathlib import Path

import pytest

from ledger.search.exhibit_state import trace_custody
from ledger.search.operations import operation
from node.app.case_contents.exhibit_condition import last_condition
from node.reports.custody import _is_plain
from protocol.body import encode_step
from protocol.schema import type_schema
from tests.support.custody_desk import Bag
from tests.support.exhibit_world import Exhibit, ExhibitWorld
from tests.support.raw_writing import attest_everywhere, sign
from tests.support.sealed_town import answering
from tests.support.sealed_town import town as town

OUTSIDE = "--to 'Forensic Centre' --allow addressee --seal A1 --mass 1000"


@pytest.fixture
def bag(town):
    return Bag(town)


@pytest.fixture
def taken(bag):
    bag.move("Karimov", "scc-hq", "Tosheva")
    return bag


def test_every_kind_of_step_has_one_row_in_the_chain(bag):
    record = bytes.fromhex(bag.id)
    common = ["comment", "amend", "accept", "retract", "link", "tag", "attach", "withdraw", "review", "not_invented"]
    kinds = [*type_schema("evidence")["steps"], *common]
    for kind in kinds:
        sign("Tosheva", "step", encode_step(record, kind, {"text": "words"}), [record])
    bag.prove()
    tables = re.findall('<table class="chain">.*?</table>', Path("proof.html").read_text(), re.DOTALL)
    assert "".join(tables).count("Tosheva (") == len(kinds)


def test_title_names_the_exhibit_and_alarms_come_before_the_chain(taken):
    taken.write("Tosheva", f"comment {taken.id} 'not found, stolen?'")
    assert taken.proof_alarms() == []
    assert "No difference" not in taken.first_page()
    assert "has commented on" in taken.listed()
    taken.write("Karimov", f"fix {taken.id} object=flour")
    attest_everywhere(taken.town)
    taken.prove()
    page = Path("proof.html").read_text().partition("<h1>")[2].partition("<h2")[0]
    order = ["exhibit E1, flour", "Tosheva", "powder → flour", "Chain of custody", "not found, stolen?"]
    assert sorted(order, key=page.index) == order
    assert "powder → flour" in taken.list_alarms()[0]


def test_filling_in_a_field_before_any_handover_is_no_alarm(town):
    bag = Bag(town, condition="")
    bag.write("Karimov", f"fix {bag.id} seal_no=A1 net_mass_g=1000 object=heroin")
    bag.move("Karimov", "scc-hq", "Tosheva")
    assert bag.list_alarms() == bag.proof_alarms() == []


def test_no_drug_is_an_alarm_everywhere(taken):
    taken.do("Tosheva", "result", "--substance 'no drug' --left 995 --used 5 --report X-1")
    for text in (taken.proof_alarms()[0], taken.list_alarms()[0], taken.town.ok(f"show {taken.id}")):
        assert "NO DRUG WAS FOUND" in text


def test_claim_stands_in_the_chain_with_its_words_and_share(taken):
    taken.do("Tosheva", "record", "--what dried --seal B2 --mass 840 --dried 160")
    taken.do("Tosheva", "give", "--to mia-hq --seal C3 --mass 830 --kept 10")
    taken.do("Karimov", "take", "--seal C3 --mass 830")
    assert taken.list_alarms() == taken.proof_alarms() == []
    for text in (taken.first_page(), taken.listed()):
        assert "lost by drying: 160 g (16.0%)" in text
        assert "kept as a sample: 10 g (1.2%)" in text
        assert "No difference" not in text


def test_claim_explains_only_its_own_grams_and_survives_a_withdrawn_handover(bag):
    for _attempt in range(2):
        bag.do("Karimov", "give", "--to scc-hq --seal A1 --mass 900 --dried 100")
        bag.do("Karimov", "withdraw", "--reason mistake")
    assert bag.proof_alarms() == []
    bag.do("Karimov", "give", "--to scc-hq --seal A1 --mass 800 --kept 30")
    assert [alarm[:21] for alarm in bag.proof_alarms()] == ["THE MASS IS 70 g LESS"]


def test_only_a_return_from_outside_explains_a_difference_on_the_way(bag):
    give = bag.do("Karimov", "give", "--to scc-hq --seal A1 --mass 1000")
    assert "outside the network" in bag.refuse("Tosheva", "take", "--seal A1 --mass 995 --analysed 5")
    record, fields = bytes.fromhex(bag.id), {"give": give, "seal_no": "A1", "net_mass_g": "995", "analysed_g": "5"}
    sign("Tosheva", "step", encode_step(record, "take", fields), [record])
    assert bag.proof_alarms()[0].startswith("THE MASS IS 5 g LESS")


def test_outside_report_counts_once_whoever_copies_it(bag):
    bag.do("Karimov", "give", OUTSIDE)
    bag.do("Tosheva", "take", "--seal L1 --mass 995 --analysed 5")
    bag.move("Tosheva", "sss-hq", "Umarov", "--seal L1 --mass 995")
    bag.do("Umarov", "record", "--what sampled --seal L2 --mass 990 --used 5")
    bag.do("Umarov", "result", "--substance heroin --left 995 --used 5 --report X-1")
    bag.move("Umarov", "mia-hq", "Karimov", "--seal L2 --mass 990")
    assert bag.list_alarms() == bag.proof_alarms() == []
    assert "count once" in bag.first_page()


def test_loss_is_an_alarm_that_stays_when_the_exhibit_is_found(taken):
    lost = taken.do("Tosheva", "record", "--what stolen")
    assert taken.row()["accounts"][0]["net_mass_g"] == "0"
    assert "gone" not in taken.row()
    assert "recorded as missing" in taken.refuse("Tosheva", "give", "--to mia-hq --seal A1 --mass 1000")
    taken.write("Tosheva", f"retract {lost} found")
    taken.move("Tosheva", "mia-hq", "Karimov")
    [alarm] = taken.proof_alarms()
    assert alarm.startswith("RECORDED AS MISSING")
    assert alarm.endswith("then withdrawn.")


def test_void_receipt_hides_neither_the_last_signer_nor_a_loss(bag):
    bag.move("Karimov", "scc-hq", "Tosheva")
    bag.town.hire("Second", "scc", "scc-hq")
    bag.move("Second", "sss-hq", "Umarov", "--seal A1 --mass 800")
    bag.town.ok("revoke Tosheva --all --reason stolen --yes", "scc")
    assert any(alarm.startswith("THE MASS IS 200 g LESS") for alarm in bag.proof_alarms())
    assert "Umarov" in Path("proof.html").read_text().partition("<h3>Alarms")[0]


def test_thing_without_a_mass_is_handed_over_without_one_but_a_mass_is_never_dropped(town, taken):
    phone = Bag(town, condition="seal_no=A1")
    phone.move("Karimov", "scc-hq", "Tosheva", "--seal A1")
    assert phone.proof_alarms() == []
    assert "required" in taken.refuse("Tosheva", "give", "--to mia-hq --seal A1")
    record = bytes.fromhex(taken.id)
    sign("Tosheva", "step", encode_step(record, "give", {"to": "mia-hq", "seal_no": "A1"}), [record])
    assert taken.proof_alarms()[0].startswith("NO MASS IS STATED")


def test_case_says_when_exhibits_weigh_more_than_their_seizure(town):
    case = town.json("add case title=Burgut", "Karimov")["ids"][0]
    seizure = town.json("add seizure seized_at=now region=UZ-SU items='heroin 1.25 kg powder'", "Karimov")["ids"][0]
    town.ok(f"link {seizure} {case} --relation part_of", "Karimov")
    for number, (thing, grams) in enumerate([("heroin", 1000), ("phone", 300), ("heroin", 300)]):
        assert "weigh 1" not in town.page(case)
        town.ok(f"add evidence exhibit_no={number} object={thing} net_mass_g={grams} record={seizure}", "Karimov")
    assert "The exhibits of heroin weigh 1300 g" in town.page(case)


def test_enter_does_not_accept_a_difference(bag):
    bag.do("Karimov", "give", "--to scc-hq --seal A1 --mass 1000")
    with answering("enter"):
        bag.town.run(f"evidence take {bag.id} --seal A1 --mass 990", "Tosheva")
    assert bag.row()["moves"][0]["take"] is None


def test_proof_names_the_silent_nodes(bag):
    assert "scc-hq: not heard from yet" in bag.first_page()


@pytest.mark.parametrize("claims", ["--used 210", "--used 10 --dried 200"])
def test_report_that_is_copied_late_does_not_bring_back_the_old_seal_and_mass(bag, claims):
    bag.do("Karimov", "give", OUTSIDE)
    bag.do("Karimov", "record", f"--what came_back --seal L9 --mass 790 {claims}")
    bag.do("Karimov", "record", "--what sampled --seal M1 --mass 770 --used 20")
    bag.do("Karimov", "result", f"--substance opium --left 790 --used {claims.split()[1]} --report L-4 --seal L9")
    bag.move("Karimov", "scc-hq", "Tosheva", "--seal M1 --mass 770")
    assert bag.list_alarms() == bag.proof_alarms() == []


def test_claim_on_the_wrong_exhibit_is_withdrawn_with_its_handover(bag):
    bag.do("Karimov", "give", "--to scc-hq --seal B2 --mass 990 --kept 10")
    bag.do("Karimov", "withdraw", "--reason 'the wrong exhibit'")
    bag.move("Karimov", "scc-hq", "Tosheva")
    assert bag.proof_alarms() == []


def test_loss_that_was_recorded_after_a_handover_stops_no_later_holder(taken):
    taken.town.carry("mia-hq", "scc-hq")
    taken.town.ok(f"evidence record {taken.id} --what lost", "Tosheva", "scc-hq")
    taken.move("Tosheva", "sss-hq", "Umarov")
    taken.town.carry("scc-hq", "mia-hq")
    assert taken.row()["accounts"][0]["give"]
    taken.do("Umarov", "give", "--to mia-hq --seal A1 --mass 1000")


def test_step_that_says_where_grams_went_is_not_a_plain_row():
    row = {"step": "give", "remark": "", "net_mass_g": "95"}
    assert _is_plain(row)
    assert not _is_plain(row | {"used_g": "5"})


def test_grams_that_left_before_a_receipt_do_not_replace_the_mass_of_that_receipt(taken):
    taken.do("Tosheva", "give", "--to sss-hq --seal A2 --mass 990 --kept 10")
    taken.do("Umarov", "take", "--seal A2 --mass 985")
    assert last_condition(taken.row()).mass_g == "985"


def test_destruction_of_an_exhibit_that_was_not_handed_on_is_no_alarm(taken):
    taken.do("Tosheva", "record", "--what destroyed --seal A1 --mass 1000")
    assert taken.list_alarms() == []


@pytest.mark.parametrize(("mark", "is_compared"), [("GREEN", True), ("AMBER", False)])
def test_result_is_compared_with_its_seizure_unless_that_is_marked(town, mark, is_compared):
    seizure = town.json("add seizure seized_at=2025-03-14 region=UZ-SU items='heroin 1 kg'", "Karimov")["ids"][0]
    bag = Bag(town, more=f"record={seizure}")
    town.ok(f"fix {seizure} handling.tlp={mark} --yes", "Karimov")
    said = town.ok(f"evidence result {bag.id} --substance opiy --left 900 --used 100 --report X-1", "Karimov")
    assert ("heroin" in said, "was not compared" in said) == (is_compared, not is_compared)


@pytest.mark.parametrize(("answer", "is_receipt"), [("take", True), ("reject", False)])
def test_only_the_taking_of_a_handover_that_has_not_arrived_may_be_the_last_receipt(answer, is_receipt):
    world = ExhibitWorld("stray answers")
    for name, agency in (("Karimov", "mia"), ("Tosheva", "scc")):
        world.hire(name, agency, f"{agency}-hq")
    exhibit = Exhibit(world, "Karimov")
    stray = exhibit.step("Tosheva", answer, give="ab" * 32)
    creation = operation(world.ledger, world.ledger.entry(exhibit.id))
    assert (stray in trace_custody(creation, exhibit.steps, world.receivers).last_receipts) == is_receipt
