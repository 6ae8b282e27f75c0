"""Every way into a case protects the tie alike, and nobody is left to read a case as whole when it is not."""

import json

import pytest

import hamkor
from tests.support.sealed_town import PASSPHRASE, answering
from tests.support.sealed_town import town as town

WHY = "--why 'case 7'"
AMBER = "handling.tlp=AMBER"
SEIZURE = "seizure seized_at=now region=UZ-SU items='heroin 5 kg powder'"


def add(town, words, by="Karimov"):
    return town.json(f"add {words} --yes", by)["ids"][0]


def links_field(other, relation="part_of"):
    return f"'links[0].to={other}' 'links[0].relation={relation}'"


def list_links(town, record, by="Karimov"):
    return [(link["relation"], link["to"]) for link in town.json(f"show {record} {WHY}", by)["links"]]


def is_in_case(town, case, by="Karimov"):
    return "Seized so far" in town.ok(f"show {case} {WHY}", by)


def tie_by_link(town, case):
    town.ok(f"link {(seizure := add(town, SEIZURE))} {case} --relation part_of", "Karimov")
    return seizure


def tie_by_reversed_link(town, case):
    town.ok(f"link {case} {(seizure := add(town, SEIZURE))} --relation includes", "Karimov")
    return seizure


def tie_by_field(town, case):
    return add(town, f"{SEIZURE} {links_field(case)}")


def tie_by_library(_town, case):
    fields = {"seized_at": "now", "region": "UZ-SU", "items": "heroin 5 kg powder"}
    client = hamkor.Client("mia-hq", key="Karimov.key", passphrase=PASSPHRASE)
    return client.add("seizure", {**fields, "links": [{"to": case, "relation": "part_of"}]}).id


@pytest.mark.parametrize("protection", [AMBER, "--to mia-hq"])
@pytest.mark.parametrize("tie", [tie_by_link, tie_by_reversed_link, tie_by_field, tie_by_library])
def test_protected_case_gets_the_link_whichever_way_it_is_written(town, tie, protection):
    case = add(town, f"case title=Burgut {protection}")
    seizure = tie(town, case)
    assert (list_links(town, case), list_links(town, seizure)) == ([("includes", seizure)], [])
    town.carry("mia-hq", "scc-hq")
    assert case[:7] not in town.ok(f"show {seizure}", "Tosheva", "scc-hq")
    town.ok(f"link {seizure} {case} --relation part_of --remove", "Karimov")
    assert not is_in_case(town, case)


@pytest.mark.parametrize(
    ("tie", "is_on_case"), [(tie_by_link, False), (tie_by_reversed_link, True), (tie_by_field, False)]
)
def test_plain_tie_stays_where_it_was_written_and_either_line_removes_it(town, tie, is_on_case):
    case = add(town, "case title=Burgut")
    seizure = tie(town, case)
    assert (bool(list_links(town, case)), bool(list_links(town, seizure))) == (is_on_case, not is_on_case)
    town.ok(f"link {seizure} {case} --relation part_of --remove", "Karimov")
    assert not is_in_case(town, case)
    assert "is not in the case" in town.ok(f"link {case} {seizure} --relation includes --remove", "Karimov")


def test_plain_case_does_not_name_the_marked_record_that_it_begins_with(town):
    seizure = add(town, f"{SEIZURE} {AMBER}")
    case = add(town, f"case title=Burgut {links_field(seizure, 'includes')}")
    assert (list_links(town, case), list_links(town, seizure)) == ([], [("part_of", case)])


def test_writer_is_told_before_a_link_shows_a_better_protected_case(town):
    case, seizure = add(town, f"case title=Burgut {AMBER}"), add(town, SEIZURE)
    with answering("no"):
        assert "protection does not reach" in town.refused(f"link {seizure} {case}", "Karimov")
    assert not list_links(town, seizure)
    notices = town.json(f"link {seizure} {case}", "Karimov")["notices"]
    assert [notice["records"] for notice in notices if notice["kind"] == "shown_tie"] == [[case]]
    assert "protection does not reach" not in town.ok(f"link {add(town, f'{SEIZURE} {AMBER}')} {case}", "Karimov")


def test_person_confirms_a_removal_from_another_agencys_case_and_a_script_is_told(town):
    case = add(town, "case title=Burgut", "Tosheva")
    line = f"link {tie_by_link(town, case)} {case} --relation part_of --remove"
    with answering("no"):
        town.refused(line, "Karimov")
    assert is_in_case(town, case)
    assert "belongs to scc" in town.ok(f"{line} --allow ended-tie", "Karimov")
    assert not is_in_case(town, case)


def test_removal_that_cannot_take_the_record_out_fails(town):
    case = add(town, "case title=Burgut")
    seizure = tie_by_link(town, case)
    exhibit = add(town, f"evidence exhibit_no=1 object=bag record={seizure}")
    assert "is in the case because" in town.refused(f"link {exhibit} {case} --relation part_of --remove", "Karimov")
    assert "only mia can remove" in town.refused(f"link {seizure} {case} --relation part_of --remove", "Tosheva")


@pytest.mark.parametrize("answer", ["yes", "no"])
def test_sealed_record_is_offered_to_the_readers_of_its_case(town, answer):
    case, seizure = add(town, "case title=Burgut --to scc-hq"), add(town, f"{SEIZURE} --to mia-hq")
    exhibit = add(town, f"evidence exhibit_no=1 object=bag record={seizure}")
    with answering(answer):
        said = town.ok(f"link {seizure} {case} --relation part_of", "Karimov")
    assert "scc-hq cannot read these sealed records" in said
    assert "and its id" in said
    town.carry("mia-hq", "scc-hq")
    page = town.ok(f"show {case}", "Tosheva", "scc-hq")
    assert ("heroin" in page, exhibit[:7] in page) == (answer == "yes", answer == "yes")
    assert ("sealed for others or not on this node: 1" in page) == (answer == "no")


def test_new_sealed_record_is_offered_to_the_readers_of_its_case(town):
    case = add(town, "case title=Burgut --to scc-hq")
    line = f"add {SEIZURE} {links_field(case)} --to mia-hq"
    assert "cannot read this record" in town.ok(f"{line} --yes", "Karimov")


@pytest.mark.parametrize("protection", ["", "--to scc-hq"])
def test_readers_of_a_continuing_case_count_too(town, protection):
    case = add(town, f"case title=Burgut {protection}")
    town.ok(f"step {case} transfer to=scc-hq reason=theirs", "Karimov")
    town.ok(f"step {case} takeover", "Tosheva")
    if protection:
        later = town.json(f"show {case}", "Karimov")["handover"]["continued_by"][0]
        town.ok(f"tell {later} --to Umarov --yes", "Tosheva")
    seizure = add(town, f"{SEIZURE} --to {'scc-hq' if protection else 'mia-hq'}")
    said = town.ok(f"link {seizure} {case} --relation part_of", "Karimov")
    assert f"{'Umarov' if protection else 'scc-hq'} cannot read" in said
    town.ok(said.partition("To share it: hamkor ")[2].splitlines()[0] + " --yes", "Karimov")


@pytest.mark.parametrize("line", ["tell {} --to sss-hq --yes", "step {} transfer to=sss-hq reason=theirs"])
def test_sharing_a_case_names_the_records_that_stay_unread(town, line):
    case, seizure = add(town, "case title=Burgut --to mia-hq,sss-hq"), add(town, f"{SEIZURE} --to mia-hq")
    town.ok(f"link {seizure} {case} --relation part_of", "Karimov")
    notices = town.ok(line.format(case), "Karimov")
    assert "sss-hq cannot read these sealed records" in notices
    assert seizure[:7] in notices


def test_continuing_case_shows_the_earlier_description_until_it_has_its_own(town):
    first = add(town, "case title=Burgut narrative=Couriers region=UZ-SU")
    town.ok(f"step {first} transfer to=scc-hq reason=theirs", "Karimov")
    town.ok(f"step {first} takeover", "Tosheva")
    later = town.json(f"show {first}")["handover"]["continued_by"][0]
    assert "Couriers" in town.page(later)
    assert "Couriers" not in json.dumps(town.json(f"show {later}"))
    assert f"[continues {first[:7]}]" in town.ok("find Burgut agency:scc")
    town.ok(f"fix {later} narrative=Ours", "Tosheva")
    assert "Couriers" not in town.page(later)
    assert "Surxondaryo" in town.page(later)
    town.ok(f"fix {first} {AMBER}", "Karimov")
    assert "Surxondaryo" not in town.page(later)


def test_removal_with_another_relation_names_the_tie_of_a_marked_case(town):
    case, seizure = add(town, f"case title=Burgut {AMBER}"), add(town, SEIZURE)
    town.ok(f"link {seizure} {case} --relation part_of", "Karimov")
    assert "--relation includes --remove" in town.refused(f"link {seizure} {case} --remove", "Karimov")


def test_marking_a_case_says_that_earlier_ties_stay_public(town):
    case = add(town, "case title=Burgut")
    assert "stays public" not in town.ok(f"fix {case} narrative=Couriers", "Karimov")
    assert f"hamkor find {case[:7]}" in town.ok(f"fix {case} {AMBER}", "Karimov")


def test_plain_seizure_brings_its_sealed_exhibits_to_the_question(town):
    case, seizure = add(town, "case title=Sher --to mia-hq,scc-hq"), add(town, SEIZURE)
    exhibit = add(town, f"evidence exhibit_no=1 object=slabs record={seizure} --to mia-hq")
    assert exhibit[:7] in town.ok(f"link {seizure} {case} --relation part_of", "Karimov")
    marked = add(town, f"evidence exhibit_no=2 object=slabs {AMBER}")
    assert f"{marked[:7]}  [AMBER] 2" in town.ok("evidence list --why stock")
