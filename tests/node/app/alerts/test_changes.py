"""Alerts, questions and procedures wait again when their text changes, and only the right people speak."""

from collections.abc import Iterator
from contextlib import chdir

import pytest

from tests.support.sealed_town import Town

PLACE = "--kind search --from '2036-05-14 22:00' --to '2036-05-15 06:00' --radius 2000"


@pytest.fixture(scope="module")
def town(town_folder) -> Iterator[Town]:
    with chdir(town_folder):
        yield Town()


def write(town: Town, line: str, by: str = "Karimov") -> str:
    return str(town.json(line, by)["ids"][0])


def row_of(town: Town, command: str, record: str, by: str = "") -> dict:
    return next(row for row in town.json(command, by)["rows"] if row["id"] == record)


@pytest.mark.medium
@pytest.mark.parametrize("sealed", ["", "--sealed --yes"])
def test_amended_alert_waits_until_it_is_acknowledged_again(town: Town, sealed: str) -> None:
    alert = write(town, f"alert send --to scc-hq --target 01D100DD {sealed} Stop")
    waits = f"hamkor alert ack {alert[:7]}"
    town.ok(f"alert ack {alert}", "Tosheva")
    town.ok(f"fix {alert} targets=01D700DD", "Karimov")
    assert "[CHANGED SINCE scc-hq acknowledged it] Stop (01D700DD)" in town.run("news", "Tosheva")[1]
    assert waits in town.ok("handover", "Tosheva")
    assert "NOT ACKNOWLEDGED by scc-hq (changed since)" in town.ok("handover", "Karimov")
    assert town.page(alert, "Karimov").count("[the text has CHANGED SINCE]") == 1
    town.ok(f"alert ack {alert}", "Tosheva")
    assert waits not in town.ok("handover", "Tosheva")


@pytest.mark.medium
def test_marked_alert_can_be_acknowledged_again_without_a_purpose(town: Town) -> None:
    alert = write(town, "add alert kind=alert status=actual to=scc-hq instruction=Stop handling.tlp=AMBER")
    town.ok(f"alert ack {alert}", "Tosheva")
    town.ok(f"fix {alert} instruction=Follow --why 'case 7'", "Karimov")
    assert row_of(town, "alert list", alert)["units"][0]["changed_since"]
    town.ok(f"step {alert} ack", "Tosheva")
    assert row_of(town, "alert list", alert)["units"][0]["acknowledged_ms"]


@pytest.mark.parametrize("sealed", ["", "--sealed --yes"])
@pytest.mark.medium
def test_amended_question_is_due_until_it_is_answered_again(town: Town, sealed: str) -> None:
    question = write(town, "rfi new --to scc-hq 'Crossings of 01D100DD?'")
    town.ok(f"rfi reply {question} 'No crossings'", "Tosheva")
    town.ok(f"fix {question} 'question=Crossings of 01D700DD?'", "Karimov")
    assert "CHANGED SINCE scc-hq responded" in town.ok("rfi due")
    (match,) = town.json("find type:rfi status:unanswered")["hits"]
    assert [remark["caveat"] for remark in match["remarks"]] == ["changed_since"]
    assert "[the text has CHANGED SINCE]" in town.ok(f"history {question}")
    town.ok(f"reply {question} Three {sealed}", "Tosheva")
    assert row_of(town, "rfi list", question)["units"][0]["state"] == "replied"


@pytest.mark.medium
def test_amended_procedure_must_be_acknowledged_again(town: Town) -> None:
    procedure = write(town, "sop publish --title Seals --version-of 1 --to scc-hq narrative=One")
    town.ok(f"sop ack {procedure}", "Tosheva")
    town.ok(f"fix {procedure} narrative=Two", "Karimov")
    assert "missing: Tosheva\n    CHANGED SINCE Tosheva" in town.ok("sop list")
    town.ok(f"sop ack {procedure}", "Tosheva")
    assert "acknowledged: 1; missing: -" in town.ok("sop list")


@pytest.mark.parametrize("receiver", ["scc-hq", "scc", "Тошева"])
@pytest.mark.medium
def test_only_the_addressee_takes_an_exhibit(town: Town, receiver: str) -> None:
    exhibit = write(town, "add evidence exhibit_no=E-1 object=opium")
    give = write(town, f"evidence give {exhibit} --to {receiver} --seal A --mass 5")
    assert "Only the receiver" in town.refused(f"evidence take {exhibit} --seal A --mass 5", "Karimov")
    assert "Only the receiver" in town.refused(f"step {exhibit} take give={give} seal_no=A net_mass_g=5", "Umarov")
    town.ok(f"evidence take {exhibit} --seal A --mass 5", "Tosheva")
    assert "scc-hq (Tosheva) holds" in town.refused(f"evidence give {exhibit} --to lab --seal A --mass 5", "Saidov")


def test_exhibit_that_is_given_twice_warns_everybody(town: Town) -> None:
    exhibit = write(town, "add evidence exhibit_no=E-2 object=opium")
    town.ok(f"evidence give {exhibit} --to scc-hq --seal A --mass 5", "Karimov")
    assert "already given to scc-hq" in town.ok(f"evidence give {exhibit} --to sss-hq --seal A --mass 5", "Saidov")
    for taker in ("Tosheva", "Umarov"):
        assert "GIVEN TWICE" in town.ok(f"evidence take {exhibit} --seal A --mass 5", taker)
        assert "GIVEN TWICE" in town.ok("handover", taker).partition("exhibits held")[2].partition("what changed")[0]
    assert town.page(exhibit).count("GIVEN TWICE") == town.ok("evidence list").count("GIVEN TWICE") == 2


@pytest.mark.parametrize(("latitude", "sealed"), [("38.4", ""), ("40.4", "--to mia-hq --yes")])
def test_both_units_are_told_of_an_overlap_whoever_is_named_as_lead(town: Town, latitude: str, sealed: str) -> None:
    ours = write(town, f"op add {PLACE} --at {latitude},67.9")
    window = "window.from='2036-05-14 23:00' window.to='2036-05-15 01:00'"
    place = f"area.point.latitude={latitude} area.point.longitude=67.9 area.radius_m=10"
    theirs = write(town, f"add operation kind=search {window} {place} lead_unit=mia-hq {sealed}", "Tosheva")
    warning = f"overlaps {theirs[:7]} of mia-hq (according to scc-hq)"
    assert warning in town.run("news", "Karimov")[1]
    assert warning in town.page(ours, "Karimov")
    assert f"overlaps {ours[:7]} of mia-hq in" in town.run("news", "Tosheva")[1]
    assert "overlaps" not in town.run("news", "Umarov")[1]
    town.ok(f"retract {theirs} mistake", "Tosheva")
    assert "overlaps" not in town.run("news", "Karimov")[1] + town.page(ours, "Karimov")


@pytest.mark.medium
def test_list_says_who_has_named_another_unit(town: Town) -> None:
    asset = write(town, "asset add serial=RX-1 kind=scanner")
    assert "according to" not in town.ok("asset list")
    town.ok(f"asset move {asset} --unit scc-hq", "Umarov")
    town.ok(f"asset service {asset} --condition good", "Karimov")
    assert "scc-hq (according to sss-hq)" in town.ok("asset list")
    town.ok(f"fix {asset} holder_unit=imt-4", "Karimov")
    assert "imt-4 (according to mia-hq)" in town.ok("asset list")
    town.ok("roster add unit=scc-hq officer=Nobody agency=scc", "Umarov")
    assert town.ok("roster list").count("(according to sss-hq)") == 2


@pytest.mark.medium
def test_only_its_own_agency_hands_on_what_is_red(town: Town) -> None:
    record = town.report("driver handling.tlp=RED --to Tosheva")
    for readers in ("Aliyev", "Umarov"):
        assert "only mia may share it." in town.refused(f"tell {record} --to {readers} --yes", "Tosheva")
    town.ok(f"tell {record} --to Umarov --yes", "Karimov")


@pytest.mark.medium
def test_amber_strict_stays_in_the_agency_of_its_reader(town: Town) -> None:
    record = town.report("driver handling.tlp=AMBER+STRICT --to Tosheva")
    town.ok("readers ours --add Aliyev --yes", "Tosheva")
    for readers in ("Umarov", "imt-4", "Aliyev,Umarov", "ours"):
        assert "outside your agency" in town.refused(f"tell {record} --to {readers} --yes", "Tosheva")
    assert "Aliyev" not in town.ok(f"show {record} --why 'case 7'", "Tosheva")
    town.ok(f"tell {record} --to Aliyev --yes", "Tosheva")
    assert "Aliyev" in town.ok(f"show {record} --why 'case 7'", "Tosheva")


@pytest.mark.medium
def test_red_update_is_not_handed_on_with_its_alert(town: Town) -> None:
    alert = write(town, "alert send --sealed --yes --to scc-hq Stop")
    update = write(town, f"alert send --update {alert} --yes 'The driver is our source'")
    town.ok(f"fix {update} handling.tlp=RED --allow weaker-mark", "Karimov")
    assert f"{update[:7]} is marked RED" in town.refused(f"tell {alert} --to Umarov --yes", "Tosheva")
