"""The purpose for which an officer opens a sealed and marked case stays with its readers."""

from contextlib import nullcontext

import pytest

from tests.histories.shifts import running, unlocked
from tests.support.cluster import until
from tests.support.purposes import set_agreed_purpose
from tests.support.sealed_town import town

__all__ = ["town"]
SLOW = [pytest.mark.live, pytest.mark.medium]


def list_public_purposes(town):
    answer = town.json("consultations")
    return [row["why"] for row in (*answer["rows"], *answer["pending"])]


@pytest.mark.parametrize("is_running", [False, pytest.param(True, marks=SLOW)])
def test_search_for_the_alerts_of_a_sealed_case_is_logged_without_its_purpose(town, is_running):
    town.ok("add vehicle plate=20D222DD handling.tlp=AMBER", "Karimov")
    case = town.json("add case title=Termiz handling.tlp=AMBER --to Karimov --yes", "Tosheva")["ids"][0]
    with running("mia-hq") if is_running else nullcontext(), unlocked("Karimov"):
        assert "Termiz" in town.ok(f"show {case} --why 'Termiz channel'", "Karimov")
    assert list_public_purposes(town) == ["no purpose is recorded"]
    assert "Termiz channel" in town.ok(f"consultations {case}", "Karimov")


@pytest.mark.parametrize("reader", ["Karimov", pytest.param("mia-hq", marks=SLOW)])
def test_purpose_for_a_case_does_not_reach_the_other_readers_of_what_is_in_it(town, reader):
    def list_readings(record):
        return town.run(f"consultations {record}", "Karimov")[1]

    case = town.json(f"add case title=Irbis handling.tlp=AMBER --to {reader} --yes", "Tosheva")["ids"][0]
    tip = town.report(f"Bridge handling.tlp=AMBER --to {reader},sss-hq", "Tosheva")
    town.ok(f"link {case} {tip} --relation includes", "Tosheva")
    with running("mia-hq") if reader == "mia-hq" else nullcontext(), unlocked("Karimov"):
        assert "Bridge" in town.ok(f"show {case} --why 'the deputy'", "Karimov")
        until(lambda: "the deputy" in list_readings(case) and "Karimov" in list_readings(tip), "both are logged")
        assert "the deputy" not in list_readings(tip)
        assert list_readings(case).count(" show ") == 1


@pytest.mark.parametrize("mark", ["", "handling.tlp=AMBER"])
def test_marked_plain_alert_gets_the_purpose_unless_its_sealed_case_keeps_that(town, mark):
    case = town.json(f"add case title=Termiz {mark} --to Karimov --yes", "Tosheva")["ids"][0]
    alert = "add alert kind=alert status=actual to=mia-hq instruction=Stop targets=20D222DD handling.tlp=AMBER"
    town.ok(alert, "Tosheva")
    vehicle = town.json("add vehicle plate=20D222DD --yes", "Tosheva")["ids"][0]
    town.ok(f"link {case} {vehicle} --relation includes", "Tosheva")
    assert "Stop" in town.ok(f"show {case} --why 'Termiz channel'", "Karimov")
    assert ("Termiz channel" in list_public_purposes(town)) != bool(mark)


@pytest.mark.parametrize("is_running", [False, pytest.param(True, marks=SLOW)])
def test_marked_plain_record_that_is_only_counted_or_followed_gets_no_secret_purpose(town, monkeypatch, is_running):
    tip = "add intel report_no=9 source_grade=B info_grade=2 narrative=Bridge vehicles=60M600MM handling.tlp=AMBER"
    tip_id = town.json(tip, "Tosheva")["ids"][0]
    seizure = "add seizure seized_at=now region=UZ-SU items='opium 3 kg' vehicles=60M600MM handling.tlp=AMBER"
    with running("mia-hq") if is_running else nullcontext(), unlocked("Karimov"), monkeypatch.context() as patch:
        set_agreed_purpose(patch, "operation Lochin")
        assert "also known" in town.ok(f"{seizure} --to mia-hq --yes", "Karimov")
        assert "opium" in town.ok("find 60M600MM type:seizure", "Karimov")
    readings = town.ok(f"consultations {tip_id}")
    assert "Karimov" in readings
    assert "no purpose is recorded" in readings
    assert "Lochin" not in readings


@pytest.mark.parametrize(
    "line",
    [
        "step {case} transfer to=scc-hq reason=theirs",
        "fix {case} status=closed",
        "evidence result {exhibit} --substance opium --left 995 --used 5 --report X1",
    ],
)
def test_writing_on_a_sealed_record_publishes_no_purpose_for_the_plain_ones_that_it_checks(town, monkeypatch, line):
    def add(words):
        return town.json(f"add {words} handling.tlp=AMBER --yes", "Karimov")["ids"][0]

    seizure = add("seizure seized_at=now region=UZ-SU items='opium 1 kg'")
    exhibit = add(f"evidence exhibit_no=E1 object=bag record={seizure} --to scc-hq")
    case = add("case title=Termiz --to scc-hq")
    town.ok(f"link {case} {seizure} --relation includes", "Karimov")
    with monkeypatch.context() as patch:
        set_agreed_purpose(patch, "operation Lochin")
        town.ok(line.format(case=case, exhibit=exhibit), "Karimov")
    assert "Lochin" not in town.ok(f"consultations {seizure}")


@pytest.mark.parametrize("readers", ["mia-hq", "Karimov"])
@pytest.mark.parametrize("line", ["find {}", "export t.csv Qoplon", "report Qoplon -o r.html", "stats Qoplon"])
def test_search_that_misses_its_sealed_case_does_not_publish_the_purpose(town, line, readers):
    town.ok("add vehicle plate=20D222DD handling.tlp=AMBER", "Karimov")
    town.ok("add seizure seized_at=now region=UZ-SU items='opium 1 kg' handling.tlp=AMBER", "Karimov")
    case = town.json(f"add case title=Qoplon handling.tlp=AMBER --to {readers} --yes", "Tosheva")["ids"][0]
    town.run(f"{line.format(case[:7])} --why 'the governor'", "Karimov")
    readings = [row for row in town.json("consultations")["pending"] if case not in row["records"]]
    assert readings
    assert "the governor" not in [row["why"] for row in readings]


def test_locked_key_does_not_publish_the_purpose_of_a_search_for_what_it_would_open(town, monkeypatch):
    town.ok("add vehicle plate=20D222DD handling.tlp=AMBER", "Karimov")
    town.ok("add case title=Qoplon handling.tlp=AMBER --to Karimov --yes", "Tosheva")
    with monkeypatch.context() as patch:
        patch.setenv("HAMKOR_KEY", "Karimov.key")
        assert town.run("find Qoplon --why 'the governor'")[0] == 9
    assert list_public_purposes(town) == ["no purpose is recorded"]


@pytest.mark.parametrize("line", ["same {plain} {sealed}", "link 60M600MM {sealed} --relation mentions"])
def test_purpose_stays_secret_if_the_sealed_record_is_named_second(town, monkeypatch, line):
    seizure = "add seizure seized_at=now region=UZ-SU items='opium 1 kg' handling.tlp=AMBER --yes"
    plain = town.json(f"{seizure} vehicles=60M600MM", "Tosheva")["ids"][0]
    sealed = town.json(f"{seizure} --to mia-hq", "Karimov")["ids"][0]
    with monkeypatch.context() as patch:
        set_agreed_purpose(patch, "operation Lochin")
        town.run(line.format(plain=plain, sealed=sealed), "Karimov")
    assert "Lochin" not in town.run(f"consultations {plain}")[1]
