"""What a record takes from its source, and what a sender is told about addressees who cannot read it."""

import json
from dataclasses import replace
from pathlib import Path
from unittest.mock import patch

import pytest

from keys.errors import UsageError
from ledger.search.language.ids_in_text import find_ids
from node.app.core.session import Session
from node.app.writing.protection import Protection, Protector
from node.app.writing.read import read_record, read_step
from protocol.schema import step_schemas, type_names, type_schema
from tests.support.record_examples import add_example
from tests.support.sealed_town import answering
from tests.support.write_path import ALERT, add, make_target, session_of

WHY = "--why 'case 7'"
GIVE = "evidence give {} --seal A1 --mass 10 --to "


def list_readers(town, records, *officers):
    """Return, for each record, which of these officers read it at a node that cannot."""
    town.carry("mia-hq", "imt-4")
    return [
        {officer for officer in officers if town.json(f"show {record} {WHY}", officer, "imt-4")["kind"] == "record"}
        for record in records
    ]


def reads(town, record, officer):
    return list_readers(town, [record], officer) == [{officer}]


def question(town, more=""):
    return town.json(f"add rfi to=mia-hq urgency=urgent question=Qorakol {more} --to mia-hq --yes", "Karimov")["ids"][0]


def as_released():
    """Write as releases did, which had no stage for protection."""
    return patch.object(Protector, "_refuse_sealed_ids", lambda *_: None)


def test_an_exhibit_takes_the_mark_and_all_present_readers_of_its_seizure(town):
    town.ok("readers shamol --add Saidov --yes", "Karimov")
    seizure = add_example(town, "seizure", "handling.tlp=AMBER handling.codes=H1 --to shamol --yes")
    town.ok(f"tell {seizure} --to scc-hq --yes", "Karimov")
    exhibits = []
    for writer in ("Karimov", "Tosheva"):  # she was only told, and may not pass an H1 record on
        status, out, err = town.run(f"add evidence exhibit_no=1 object=Zarbof record={seizure}", writer)
        assert status == 0
        assert f"It is marked AMBER H1, because {seizure[:7]} is." in err
        assert f"It is sealed for the readers of {seizure[:7]}." in err
        exhibits.append(out.strip())
    assert list_readers(town, exhibits, "Saidov", "Tosheva", "Aliyev") == [{"Saidov", "Tosheva"}] * 2


def test_other_readers_need_the_right_to_tell_the_source(town):
    seizure = add_example(town, "seizure", "handling.codes=H1 --to scc-hq --yes")
    line = f"add evidence exhibit_no=1 object=Zarbof record={seizure} --yes --to "
    assert "only mia may share it" in town.refused(line + "Aliyev", "Tosheva")
    town.ok(line + "Karimov", "Tosheva")
    town.ok(line + "Aliyev", "Karimov")
    assert "only its readers can decrypt it" in town.refused(line + "Umarov", "Aliyev")


def test_only_the_agency_of_the_source_chooses_a_weaker_mark(town):
    seizure = add_example(town, "seizure", "handling.tlp=AMBER handling.codes=H1")
    line = f"add evidence exhibit_no=1 object=Zarbof record={seizure} handling.tlp=GREEN"
    assert "--allow weaker-mark" in town.refused(line, "Karimov")
    _status, ours, warning = town.run(f"{line} --allow weaker-mark", "Karimov")
    assert f"weaker mark than {seizure[:7]}" in warning
    theirs = town.json(line, "Tosheva")["ids"][0]
    assert [town.json(f"show {exhibit} {WHY}")["marked"] for exhibit in (ours.strip(), theirs)] == ["H1", "AMBER H1"]


def test_a_copy_of_a_void_record_keeps_its_readers(town):
    last = town.report("Earlier", "Saidov")
    report = town.report("Zarbof --to scc-hq", "Saidov")
    town.ok(f"revoke Saidov --last {last} --reason Stolen --yes", "mia")
    copy = town.json(f"add --again {report}", "Karimov")["ids"][0]
    assert list_readers(town, [copy], "Tosheva", "Aliyev") == [{"Tosheva"}]


@pytest.mark.parametrize(
    ("units", "readers", "is_warned"),
    [("imt-4,mia-hq,scc-hq", {"Yusupov", "Umarov", "Tosheva"}, False), ("imt-4", {"Yusupov"}, True)],
)
def test_changing_the_addressees_neither_leaks_in_a_joint_team_nor_drops_a_reader_silently(
    town, units, readers, is_warned
):
    line = "add alert kind=alert status=actual to=imt-4,mia-hq instruction=Zarbof targets=01A901AA"
    alert = town.json(f"{line} --to Yusupov,Umarov --yes", "Karimov")["ids"][0]
    _status, update, said = town.run(f"alert send --update {alert} --to {units} --yes", "Karimov")
    assert list_readers(town, [update.strip()], "Yusupov", "Aliyev", "Umarov", "Tosheva") == [readers]
    assert ("the alert ends. That concerns: sss Umarov" in said) == is_warned


def test_script_must_confirm_a_unit_that_it_adds_to_a_sealed_alert(town):
    alert = town.json("alert send --to imt-4 --target 01A555AA Zarbof --sealed --yes", "Karimov")["ids"][0]
    assert "--yes" in town.refused(f"alert send --update {alert} --to imt-4,scc-hq", "Karimov")


def test_update_names_those_who_read_it_because_its_alert_was_shared(town):
    alert = town.json("alert send --to imt-4 --target 01A555AA Zarbof --sealed --yes", "Karimov")["ids"][0]
    town.ok(f"tell {alert} --to Umarov --yes", "Karimov")
    assert "Umarov" in town.ok(f"alert send --update {alert} --to imt-4 Again --yes", "Karimov")


def test_first_id_of_a_narrowed_alert_shares_no_update_silently_and_cancels_for_the_last_readers(town):
    alert = town.json("alert send --to imt-4,scc-hq --target 01A555AA Stop --sealed --yes", "Karimov")["ids"][0]
    assert "not get the update" not in town.ok(f"tell {alert} --to scc --yes", "Karimov")
    town.ok(f"alert send --update {alert} --to scc-hq --yes", "Karimov")
    assert "not get the update" in town.ok(f"tell {alert} --to Umarov --yes", "Karimov")
    cancellation = town.json(f"alert cancel {alert} Zarbof", "Karimov")["ids"][0]
    assert list_readers(town, [cancellation], "Tosheva", "Yusupov") == [{"Tosheva"}]


def test_exhibit_that_is_raised_to_red_is_for_its_recipients_or_says_that_it_is_not(town):
    seizure = add_example(town, "seizure", "--to imt-4,scc-hq --yes")
    line = f"add evidence exhibit_no=1 object=Zarbof record={seizure} handling.tlp=RED"
    exhibit = town.json(f"{line} handling.recipients=Yusupov --yes", "Karimov")["ids"][0]
    assert list_readers(town, [exhibit], "Tosheva", "Yusupov") == [{"Yusupov"}]
    assert "will not narrow the readers" in town.ok(f"{line} --allow wider-readers", "Karimov")


def test_an_end_keeps_the_readers_of_its_alert_when_the_cancellation_has_others(town):
    alert = town.json("alert send --to scc-hq --target 01A555AA Stop --sealed --yes", "Karimov")["ids"][0]
    cancellation = town.json(f"alert send --cancel {alert} --to imt-4 Found --yes", "Karimov")["ids"][0]
    town.carry("mia-hq", "scc-hq")
    assert "01A555AA" not in town.run("wanted", at="scc-hq")[1]
    assert town.json(f"show {cancellation}", "Tosheva", "scc-hq")["kind"] == "sealed"


def list_id_fields(schema, path=()):
    if isinstance(schema, dict):
        if str(schema.get("$ref", "")).endswith("/record"):
            yield path
        for name, part in schema.get("properties", {}).items():
            yield from list_id_fields(part, (*path, name))
        yield from list_id_fields(schema.get("items"), path)


def test_no_field_that_can_hold_an_id_is_exempt_from_the_check():
    schemas = [schema for name in type_names() for schema in (type_schema(name), *step_schemas(name).values())]
    paths = {path for schema in schemas for path in list_id_fields(schema)}
    assert {("record",), ("records",), ("to",)} <= paths
    assert all([*find_ids({path[-1]: ["ab" * 32]})] for path in paths)


def test_a_plain_record_that_names_a_sealed_one_can_still_be_corrected_and_handed_over(town):
    seizure = add_example(town, "seizure", "--to mia-hq --yes")
    exhibit = town.json("add evidence exhibit_no=1 object=bag", "Karimov")["ids"][0]
    alert = town.json("alert send --to scc-hq Stop", "Karimov")["ids"][0]
    with as_released():
        town.ok(f"fix {exhibit} record={seizure}", "Karimov")
        town.ok(f"link {alert} {seizure}", "Karimov")
    town.ok(f"fix {exhibit} object=sack", "Karimov")
    town.ok(GIVE.format(exhibit) + "scc-hq", "Karimov")
    town.ok(f"alert send --update {alert} Wait", "Karimov")
    town.ok(f"link {alert} {seizure} --remove", "Karimov")
    town.ok(f"fix {exhibit} --unset record", "Karimov")
    assert "would reveal it" in town.refused(f"fix {exhibit} record={seizure}", "Karimov")


def test_an_outsider_may_ask_for_a_sealed_record_but_not_link_to_it_even_when_it_is_closed(town):
    report = town.report("Zarbof --to mia-hq")
    town.ok(f"ask mia-hq 'Please share {report[:10]}'", "Tosheva")
    town.ok(f"erase {report} --reason Unlawful --yes", "Karimov")
    assert "would reveal it" in town.refused(f"add case title=Open links[0].to={report}", "Tosheva")


def test_a_script_is_refused_with_the_line_that_lets_the_addressee_read(town):
    rfi = question(town)
    refusal = town.refused(f"fix {rfi} to=scc-hq", "Karimov")
    assert "scc-hq cannot read it" in refusal
    town.ok(refusal[refusal.index("hamkor tell") :].removeprefix("hamkor ") + " --yes", "Karimov")
    town.ok(f"fix {rfi} to=scc-hq", "Karimov")


def test_a_person_is_offered_to_share_in_the_same_step(town):
    rfi = question(town)
    with answering("no"):
        town.refused(f"fix {rfi} to=scc-hq", "Karimov")
    assert not reads(town, rfi, "Tosheva")
    with answering("yes") as questions:
        assert f"{rfi[:7]} is shared with scc/scc-hq" in town.ok(f"fix {rfi} to=scc-hq", "Karimov")
    assert questions == ["Share «question: Qorakol» with scc/scc-hq?"]
    town.carry("mia-hq", "scc-hq")
    assert "Qorakol" in town.ok("handover", at="scc-hq").partition("what changed")[0]


def test_who_may_not_share_gets_no_offer(town):
    exhibit = town.json("add evidence exhibit_no=1 object=bag handling.codes=H2 --to scc-hq --yes", "Karimov")["ids"][0]
    town.ok(GIVE.format(exhibit) + "scc-hq", "Karimov")
    town.ok(f"evidence take {exhibit} --seal A1 --mass 10", "Tosheva")
    with answering():
        refusal = town.refused(GIVE.format(exhibit) + "Aliyev", "Tosheva")
    assert "only mia may share it" in refusal
    assert f"hamkor tell {exhibit[:10]} --to 'scc Aliyev'" in refusal


def test_the_addressees_of_a_new_record_become_readers_only_if_a_person_confirms(town):
    line = "add rfi to=scc-hq urgency=urgent question=Qorakol --to Saidov"
    assert "--to scc-hq" in town.refused(f"{line} --yes", "Karimov")
    with answering("no"):
        town.refused(line, "Karimov")
    with answering("yes"):
        _status, out, err = town.run(line, "Karimov")
    assert "they are added to the readers" in err
    assert reads(town, out.strip(), "Tosheva")


@pytest.mark.medium
def test_the_sender_sees_who_cannot_read_and_a_cancellation_only_warns(town):
    town.ok("readers shamol --add mia-hq,scc-hq --yes", "Karimov")
    fields = "kind=alert status=actual to=scc-hq instruction=Stop"
    alert = town.json(f"add alert {fields} --to shamol --yes", "Karimov")["ids"][0]
    exhibit = town.json("add evidence exhibit_no=1 object=bag --to shamol --yes", "Karimov")["ids"][0]
    town.ok("add rfi to=scc-hq urgency=urgent question=Qorakol --to shamol --yes", "Karimov")
    town.ok(GIVE.format(exhibit) + "scc-hq", "Karimov")
    boards = ("alert list", "rfi due", "evidence list", "handover")
    assert not any("CANNOT READ IT" in town.ok(board) for board in boards)
    town.ok("readers shamol --remove scc-hq --yes", "Karimov")
    assert [board for board in boards if "CANNOT READ IT" not in town.ok(board)] == []
    assert "scc-hq cannot read it." in town.ok(f"alert cancel {alert} Found", "Karimov")


def test_the_sender_sees_that_a_unit_has_no_officers_left(town):
    exhibit = town.json("add evidence exhibit_no=1 object=bag", "Karimov")["ids"][0]
    for line in ("ask scc-hq Who?", "alert send --to scc-hq Stop", GIVE.format(exhibit) + "scc-hq"):
        town.ok(line, "Karimov")
    town.ok("certify Tosheva --unit imt-4 --yes", "scc")
    assert all("NO OFFICERS LEFT" in town.ok(board) for board in ("alert list", "rfi due", "evidence list"))
    assert town.json("rfi due")["rows"][0]["units"][0]["obstacle"] == "no_officers"


@pytest.mark.medium
@pytest.mark.parametrize(
    ("to", "waits"), [("Yusupova", True), ("дилноза", True), ("Yusupova Aziza", False), ("hq", False)]
)
def test_an_exhibit_waits_for_whom_its_name_calls_and_a_script_is_stopped_at_an_outsider(town, to, waits):
    town.hire("Yusupova Dilnoza", "scc", "scc-hq", "Yusupova")
    exhibit = town.json("add evidence exhibit_no=E-71 object=bag", "Karimov")["ids"][0]
    status, _out, err = town.run(GIVE.format(exhibit) + f"'{to}'", "Karimov")
    assert (status == 0, "--allow addressee" not in err) == (waits, waits)
    assert ("E-71" in town.ok("handover", "Yusupova").partition("what changed")[0]) == waits
    assert "E-71" not in town.ok("handover", "Tosheva").partition("what changed")[0]


def test_a_person_confirms_a_receiver_who_is_outside_the_network(town):
    exhibit = town.json("add evidence exhibit_no=1 object=bag", "Karimov")["ids"][0]
    with answering("no") as questions:
        town.refused(GIVE.format(exhibit) + "Toshevva", "Karimov")
    assert questions == ["Is the receiver outside the network?"]
    with answering("yes"):
        town.ok(GIVE.format(exhibit) + "'State laboratory'", "Karimov")
    assert [move["give"]["to"] for move in town.json("evidence list")["rows"][0]["moves"]] == ["State laboratory"]


def test_an_imported_exhibit_of_a_sealed_seizure_is_not_imported_twice(town):
    seizures = [add_example(town, "seizure", more) for more in ("", "--to mia-hq --yes", "place=Denov")]
    rows = [{"exhibit_no": str(number), "object": "bag", "record": id_} for number, id_ in enumerate(seizures)]
    Path("rows.jsonl").write_text("\n".join(map(json.dumps, rows)))
    for written in (3, 0):
        assert town.json("import rows.jsonl --type evidence --yes", "Karimov")["written"] == written
    listed = town.json("evidence list")["rows"]
    assert sorted((row["exhibit_no"], bool(row.get("sealed"))) for row in listed) == [
        ("0", False),
        ("1", True),
        ("2", False),
    ]


def test_reader_who_has_no_key_yet_is_told_so_when_they_build_on_a_sealed_record(town):
    seizure = add_example(town, "seizure", "--to mia-hq --yes")
    town.hire("Newcomer", "mia", "mia-hq")
    assert "decrypt" in town.refused(f"add evidence exhibit_no=1 object=Zarbof record={seizure} --yes", "Newcomer")


def test_desk_watches_the_plates_of_a_sealed_alert_as_it_is_cancelled_restored_and_corrected(town):
    town.ok("desk --unit mia-hq --phone +998712000000 --yes", "mia")
    fields = "kind=alert status=actual to=mia-hq instruction=Stop targets=70B111AA"
    alert = town.json(f"add alert {fields} --to mia-hq --hit --yes", "Karimov")["ids"][0]
    assert "watch has ended: 70B111AA" in town.ok(f"alert cancel {alert} Found --yes", "Karimov")
    assert "now watches: 70B111AA" in town.ok(f"alert cancel {alert} --undo", "Karimov")
    assert "now watches: 70B222AA" in town.ok(f"fix {alert} targets+=70B222AA", "Karimov")


def test_record_with_several_sources_takes_the_marks_of_all_and_says_where_each_comes_from(shared_town):
    marks = ({"tlp": "AMBER"}, {"codes": ["H1"]}, {"tlp": "AMBER"})
    sources = [add("alert", {**ALERT, "handling": handling}) for handling in marks]
    fields = {**ALERT, "links": [{"to": source, "relation": "updates"} for source in sources]}
    protection = Protector(session_of()).plan("alert", fields, None)
    assert protection.fields == {**fields, "handling": {"tlp": "AMBER", "codes": ["H1"]}}
    assert [notice.text for notice in protection.notices] == [
        f"It is marked AMBER, because {sources[0][:7]} is.",
        f"It is marked AMBER H1, because {sources[1][:7]} is.",
    ]
    weakened = Protector(session_of()).plan("alert", {**fields, "handling": {"tlp": "GREEN"}}, None)
    assert [notice.text for notice in weakened.notices] == [f"It is marked H1, because {sources[1][:7]} is."]
    assert [finding.notice.text for finding in weakened.risks] == [
        f"This has a weaker mark than {sources[0][:7]}, which is marked AMBER.",
        f"This has a weaker mark than {sources[2][:7]}, which is marked AMBER.",
    ]


@pytest.fixture(scope="module")
def sealed(shared_town):
    return add("case", {"title": "Sealed"}, readers=["mia-hq"])


def test_number_in_a_row_of_a_file_is_not_taken_for_a_sealed_id_unless_it_is_a_whole_one(sealed):
    def is_refused(word, **origin):
        session = session_of()
        change = replace(read_record(session, "case", {"title": f"See {word}"}), **origin)
        # Few ids begin with seven decimal digits, so the node answers as if this one did.
        with patch.object(Session, "ask", return_value={"sealed": sealed}):
            try:
                Protector(session).protect(change)
            except UsageError:
                return True
        return False

    words = ("1234567", "123456a", "1" * 64)
    assert [is_refused(word) for word in words] == [True, True, True]
    assert [is_refused(word, position="line 2") for word in words] == [False, True, True]
    assert [is_refused(word, position="line 1") for word in words] == [False, True, True]


def test_plain_step_may_repeat_a_sealed_id_wherever_its_record_shows_that_already(sealed):
    session, link = session_of(), f"l:related:{sealed}"
    protector = Protector(session)

    def protect_comment(**details):
        protector.protect(read_step(session, make_target(**details), "comment", {"text": f"See {sealed[:10]}"}))

    protect_comment(values={"narrative": f"From {sealed[:7]}"})
    protect_comment(members={link: {}})
    protect_comment(live={link: []})
    protect_comment(proposals={"ab" * 32: {"set": {"narrative": sealed}}})
    protect_comment(conflicting={"narrative": [["ab" * 32, "Other"], ["cd" * 32, sealed]]})
    with pytest.raises(UsageError, match="would reveal it"):
        protect_comment()


def test_those_with_whom_a_record_will_be_shared_count_as_its_readers_and_so_may_the_node(shared_town):
    protector = Protector(session_of("Tosheva"))
    mia_hq = protector.planner.resolve("case", {}, ["mia-hq"])
    unshared, shared = Protection({}, ["sss-hq"]), Protection({}, ["sss-hq"], told=(mia_hq,))
    for protection, is_for_mia in ((unshared, False), (shared, True)):
        sentence = protector.describe_readers("case", protection)
        assert ("sss-hq" in sentence, "mia-hq" in sentence) == (True, is_for_mia)
        assert protector.is_secret_from_node("case", protection) != is_for_mia
    assert not protector.is_secret_from_node("case", Protection({}))
