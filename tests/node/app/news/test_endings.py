"""Nothing ends by age in silence: it is listed before and after, until somebody decides."""

import re
import time
from pathlib import Path
from unittest.mock import patch

import pytest

from keys.keyfile import read_owner
from ledger.search.reviews import DAY_MS, day_of
from node.app.alerts.alert_ends import load_chain
from node.app.alerts.alert_updates import list_replaced_alerts
from node.home import open_home
from node.system.clock import wall_ms
from tests.support.page_world import AGREE, form_inputs, serving_home
from tests.support.sealed_town import PASSPHRASE, town
from tests.support.writing_officers import KARIMOV

__all__ = ["town"]

PLATE = "75A128BB"


@pytest.fixture
def later(monkeypatch):
    """A function that puts the clock so many days ahead of the real one."""
    real_ns = time.time_ns
    monkeypatch.setenv("HAMKOR_KEY", "Karimov.key")
    return lambda days: monkeypatch.setattr(time, "time_ns", lambda: real_ns() + days * DAY_MS * 10**6)


def send_alert(town):
    return town.json(f"alert send --to scc-hq --target {PLATE} --yes Stop", "Karimov")["ids"][0]


def watch_record(town, fields="", readers="mia-hq"):
    if "mia-hq" not in town.run("desk")[1]:
        town.ok("desk --phone '+998 71 120 75 00' --yes", "mia")
    return town.json(f"add vehicle plate={PLATE} {fields} --to {readers} --yes --hit", "Karimov")["ids"][0]


def list_ending(town, by="Karimov"):
    """Return the ids in the list, which the first screen and the news must agree on."""
    ids = [ending["id"] for ending in town.json("news", by).get("endings", ())]
    for screen in (town.run("")[1], town.run("news", by)[1]):
        assert [id_ for id_ in ids if re.search(f"(renew|keep) {id_[:7]}", screen)] == ids
    return ids


@pytest.mark.parametrize("decision", ["review keep {} --reason wanted", "alert cancel {} found --yes"])
@pytest.mark.medium
def test_alert_is_listed_before_and_after_it_lapses_until_somebody_decides(town, later, decision):
    alert = town.json(f"alert send --update {send_alert(town)} Armed --yes", "Karimov")["ids"][0]
    for days, expected in ((400, []), (440, [alert]), (460, [alert]), (900, [alert])):
        later(days)
        assert list_ending(town) == expected
    town.ok(decision.format(alert) + " --clock-is-right", "Karimov")
    assert list_ending(town) == []


def test_lapsed_alert_is_labelled_and_waits_for_nobody(town, later, monkeypatch):
    alert = send_alert(town)
    town.carry("mia-hq", "scc-hq")
    later(460)
    monkeypatch.setenv("HAMKOR_KEY", "Tosheva.key")
    for line in ("alert list", f"show {alert}", f"history {alert}", "log", "news --since 2020-01", "review --all"):
        assert "LAPSED" in town.run(line, at="scc-hq")[1], line
    assert "alert ack" not in town.run("", at="scc-hq")[1]


@pytest.mark.parametrize("days", [170, 200])
@pytest.mark.medium
def test_watch_is_listed_until_it_is_renewed_and_again_after_its_next_term(town, later, days):
    record = watch_record(town)
    later(140)
    assert list_ending(town) == []
    later(days)
    assert list_ending(town) == [record]
    town.ok("hits --renew --yes --clock-is-right", "Karimov")
    assert list_ending(town) == []
    standing = [row for row in town.json("hits", "Karimov")["rows"] if row["until_ms"] > time.time_ns() // 10**6]
    assert [(row["selectors"], row["record"]) for row in standing] == [([PLATE], record)]
    assert "not watched since" not in town.ok("hits", "Karimov")
    later(days + 190)
    assert list_ending(town) == [record]


@pytest.mark.parametrize(
    "decision", ["hits --drop {} --yes", "retract {} mistake", f"hit {PLATE} --keep --why 'case 7' --wait 0"]
)
def test_other_decisions_take_an_ended_watch_off_the_list(town, later, decision):
    record = watch_record(town)
    later(200)
    town.run(decision.format(record) + " --clock-is-right", "Karimov")
    assert list_ending(town) == []


@pytest.mark.medium
def test_list_does_not_show_the_words_of_a_marked_record(town, later):
    record = watch_record(town, "handling.tlp=AMBER")
    later(200)
    assert list_ending(town) == [record]
    assert PLATE not in town.ok("") + town.run("news --json")[1]


def test_officer_whose_key_is_locked_is_told_of_a_watch_that_only_it_opens(town, later, monkeypatch):
    town.ok("desk --unit scc-hq --phone '+998 71 120 76 00' --yes", "scc")
    town.carry("mia-hq", "imt-4")
    town.ok(f"add vehicle plate={PLATE} --to Aliyev --yes --hit", "Aliyev", "imt-4")
    town.run("news", "Aliyev", "imt-4")
    monkeypatch.setenv("HAMKOR_KEY", "Aliyev.key")
    assert "a watch of yours" not in town.ok("", at="imt-4")
    later(170)
    assert "a watch of yours ends soon" in town.ok("", at="imt-4")


@pytest.mark.medium
def test_desk_is_told_of_a_watch_whose_unit_has_no_officer_left(town, later):
    town.ok("desk --phone '+998 71 120 75 00' --yes", "mia")
    town.run(f"hit {PLATE} --keep --why 'case 7' --wait 0", "Yusupov")
    later(170)
    assert list_ending(town) == []
    town.ok("certify Yusupov --unit imt-8 --yes --clock-is-right", "mia")
    assert len(list_ending(town)) == 1


def test_marked_alert_that_may_have_expired_says_so_and_a_purpose_settles_it(town, later):
    marked = f"add alert kind=alert status=actual to=scc-hq targets={PLATE} instruction=Stop handling.tlp=AMBER --yes"
    expired, cancelled = (town.json(f"{marked} {more}", "Karimov")["ids"][0] for more in ("valid_until=+2d", ""))
    town.ok(f"alert cancel {cancelled} found --yes", "Karimov")
    later(440)
    assert list_ending(town) == [expired]
    assert "unless it has expired" in town.ok("")
    assert "endings" not in town.json("news --why 'case 7'", "Karimov")


@pytest.mark.parametrize("days", [440, 460])
@pytest.mark.medium
def test_alert_that_nobody_answers_for_is_listed_for_its_readers_until_a_coordinator_ends_it(town, later, days):
    alert = town.json(f"alert send --to mia-hq --target {PLATE} --sealed --yes Stop", "Tosheva")["ids"][0]
    later(days)
    assert "endings" not in town.json("news", "Karimov")
    town.ok("revoke Tosheva --reason left --yes --clock-is-right --allow void", "scc")
    assert [ending["id"] for ending in town.json("news", "Karimov")["endings"]] == [alert]
    assert "nobody answers for it, so send it again" in town.ok("")
    town.ok(f"alert cancel {alert} 'sent anew' --yes --clock-is-right", "Karimov")
    assert "endings" not in town.json("news", "Karimov")


def test_case_shows_its_lapsed_alert(town, later):
    case = town.json("add case title=Burgut", "Karimov")["ids"][0]
    town.ok(f"link {send_alert(town)} {case} --relation part_of", "Karimov")
    later(460)
    assert "LAPSED alert" in town.run(f"show {case}")[1]  # with status 9, since the clock seems wrong


@pytest.mark.medium
def test_shorter_review_term_first_says_how_many_alerts_lapse(town, later):
    send_alert(town)
    later(280)
    assert "lapse at once" not in town.ok("review terms alert --months 7 --clock-is-right", "Karimov")
    assert "unless they were reviewed: 1" in town.ok(
        "review terms alert --months 6 --clock-is-right --allow review-term", "Karimov"
    )


@pytest.mark.medium
def test_shorter_review_term_counts_an_alert_with_a_stated_day(town, later):
    town.ok(f"fix {send_alert(town)} handling.review_at={day_of(wall_ms() + 5 * DAY_MS)}", "Karimov")
    later(21)
    assert "reviewed: 1" in town.ok("review terms alert --months 12 --closed-days 10 --allow review-term", "Karimov")


def test_update_does_not_take_over_a_review_day_that_has_passed(town, later):
    alert = send_alert(town)
    town.ok("review terms alert --months 12 --closed-days 0", "Karimov")
    town.ok(f"fix {alert} handling.review_at={day_of(wall_ms() + 5 * DAY_MS)}", "Karimov")
    later(21)
    town.ok(f"alert send --update {alert} 'Still wanted'", "Karimov")
    assert PLATE in town.ok("wanted")


def test_revocation_says_which_alert_lapses_without_its_review(town, later):
    alert = send_alert(town)
    later(460)
    last = town.json("add case title=Burgut --clock-is-right", "Karimov")["ids"][0]
    town.ok(f"review keep {alert} --reason needed", "Karimov")
    assert f"alert {alert[:7]} would lapse at once" in town.ok(
        f"revoke Karimov --last {last} --reason bad --yes --clock-is-right", "mia"
    )


def test_revocation_says_which_update_is_cut_off_its_chain(town):
    first = town.json(f"alert send --to mia-hq --target {PLATE} Stop", "Tosheva")["ids"][0]
    last = town.json("add case title=Burgut", "Aliyev")["ids"][0]
    town.ok(f"alert send --update {first} Second", "Aliyev")
    latest = town.json(f"alert send --update {first} Third", "Tosheva")["ids"][0]
    told = town.ok(f"revoke Aliyev --last {last} --reason bad --yes", "scc")
    assert f"update {latest[:7]} would stay in force by itself" in told


@pytest.mark.medium
def test_review_term_runs_from_the_writing_and_not_from_the_event(town, later):
    town.ok("add seizure seized_at='01.02.2020 10:00' region=UZ-SU 'items=opiy 5 g kukun' --yes", "Karimov")
    town.ok("add seizure seized_at='09.02.2020 10:00' region=UZ-SU 'items=opiy 9 g kukun' --to mia-hq --yes", "Karimov")
    assert "at once" not in town.ok("review terms seizure --months 12", "Karimov")
    later(280)
    assert "unless they were reviewed: 2" in town.ok(
        "review terms seizure --months 6 --clock-is-right --allow review-term", "Karimov"
    )
    assert "at once" not in town.ok("review terms seizure --months 5 --clock-is-right", "Karimov")


@pytest.mark.live
@pytest.mark.medium
def test_page_renews_a_watch_and_an_alert(town, later):
    record, alert, key = watch_record(town), send_alert(town), Path("Karimov.key").resolve()
    later(460)
    town.ok(f"comment {alert} today --clock-is-right", "Karimov")
    with serving_home(open_home(Path("mia-hq").resolve()), key, Path.cwd()) as served:
        window = served.window
        window.send("/enter", {"officer": read_owner(key).public.hex(), ":passphrase": PASSPHRASE})
        assert sorted(re.findall(r'id="ending-(\w+)', window.get("/"))) == sorted([record[:7], alert[:7]])
        assert PLATE in window.post(f"/watches/{record}", {"drop": "0"}).json["dialog"]
        window.send(f"/watches/{record}", {"drop": "0", ":passphrase": PASSPHRASE}, press=[AGREE])
        window.send(f"/r/{alert}/step/review", {"reason": "wanted", "erase": "0", ":passphrase": PASSPHRASE})
        assert 'id="endings"' not in window.get("/")


def list_wanted(town, at="mia-hq"):
    return re.findall(r"\d\dA\d{3}[A-Z]{2}", town.run("wanted", at=at)[1])


@pytest.mark.parametrize(
    ("before", "voided"),
    [
        ("", f"alert send --to mia-hq --target {PLATE} Other"),
        ("", f"alert send --update {{}} --target {PLATE} Again"),
        ("", f"fix {{}} targets=40A001AA,{PLATE}"),
        ("alert cancel {} found", "alert cancel {} --undo"),
        ("retract {} mistake", "retract {} --undo"),
    ],
)
@pytest.mark.medium
def test_revocation_names_each_target_that_it_takes_off_the_wanted_list(town, before, voided):
    alert = town.json("alert send --to mia-hq --target 40A001AA Stop", "Tosheva")["ids"][0]
    if before:
        town.ok(before.format(alert) + " --yes" * before.startswith("alert"), "Tosheva")
    town.ok(voided.format(alert), "Aliyev")
    wanted = set(list_wanted(town))
    told = town.ok("revoke Aliyev --all --reason bad --yes", "scc")
    lost = wanted - set(list_wanted(town))
    assert lost
    assert all(re.search(f"would no longer want: .*{plate}", told) for plate in lost), told


@pytest.mark.parametrize("voided", ["alert send --update {} --target 40A001AA Again", "fix {} targets=40A001AA"])
def test_revocation_names_a_marked_alert_without_its_targets(town, voided):
    line = f"add alert kind=alert status=actual to=mia-hq targets={PLATE} instruction=Stop handling.tlp=AMBER --yes"
    changed = town.json(voided.format(town.json(line, "Tosheva")["ids"][0]) + " --why 'case 7'", "Aliyev")
    told = town.ok("revoke Aliyev --all --reason bad --yes", "scc")
    assert changed["ids"]
    assert "would no longer be in force" in told or "may end or lose targets" in told
    assert "40A001AA" not in told


@pytest.mark.parametrize("voided", ["fix {} handling.review_at=2099-01-01", "review terms alert --months 60"])
@pytest.mark.medium
def test_revocation_warns_if_it_voids_what_kept_an_old_alert_in_force(town, later, voided):
    town.ok(voided.format(town.json(f"alert send --to mia-hq --target {PLATE} Stop", "Tosheva")["ids"][0]), "Aliyev")
    later(470)
    assert list_wanted(town) == [PLATE]
    assert "at once" in town.ok("revoke Aliyev --all --reason bad --yes --clock-is-right", "scc")
    assert list_wanted(town) == []


def test_news_tells_the_addressee_once_of_an_alert_that_has_become_void(town):
    alert = town.json(f"alert send --to mia-hq --target {PLATE} Stop", "Aliyev")["ids"][0]
    town.ok(f"alert ack {alert}", "Karimov")
    town.run("news", "Karimov")
    town.ok("revoke Aliyev --all --reason bad --yes", "scc")
    assert f"Alert {alert[:7]} is void" in town.ok("news", "Karimov")
    assert alert[:7] not in town.run("news", "Karimov")[1]


def test_keeping_a_replaced_alert_names_the_update_that_stays_lapsed(town, later):
    first = send_alert(town)
    update = town.json(f"alert send --update {first} Armed --yes", "Karimov")["ids"][0]
    later(470)
    assert f"review keep {update[:7]}" in town.ok(f"review keep {first} --reason wanted --clock-is-right", "Karimov")
    assert "not in force" not in town.ok(f"review keep {update} --reason wanted", "Karimov")


@pytest.mark.parametrize("readers", ["", "--sealed"])
@pytest.mark.medium
def test_updates_are_kept_as_long_as_their_alert_was(town, later, readers):
    alert = town.json(f"alert send --to mia-hq --target {PLATE} {readers} --yes Stop", "Karimov")["ids"][0]
    town.ok(f"review keep {alert} --until 2099-01 --reason long", "Karimov")
    for text in ("Second", "Third"):
        assert "due for review on 2099-01-01" in town.ok(f"alert send --update {alert} {text} --yes", "Karimov")
    later(470)
    assert list_wanted(town) == [PLATE]


@pytest.mark.medium
@pytest.mark.parametrize(
    ("end", "undo"),
    [
        ("alert cancel {} found --yes", "alert cancel {} --undo"),
        ("retract {} mistake", "retract {} --undo"),
        ("comment {} nothing", "alert cancel {} --undo"),
        ("comment {} nothing", "fix {} handling.review_at=2020-01"),
    ],
)
def test_step_that_leaves_an_alert_lapsed_says_so(town, later, end, undo):
    alert = send_alert(town)
    town.ok(end.format(alert), "Karimov")
    later(470)
    told = town.ok(undo.format(alert) + " --clock-is-right", "Karimov")
    assert "it is LAPSED" in told
    assert f"review keep {alert[:7]}" in told


@pytest.mark.parametrize("line", ["fix {} handling.review_at=2099-01", "review terms alert --months 60"])
def test_whatever_brings_a_lapsed_alert_back_says_so(town, later, line):
    alert = send_alert(town)
    later(470)
    told = town.ok(line.format(alert) + " --clock-is-right --allow review-term", "Karimov")
    assert "in force again" in told
    assert "does not change" not in told
    assert list_wanted(town) == [PLATE]


def test_later_end_does_not_promise_that_a_lapsed_alert_is_in_force(town, later):
    alert = town.json(f"alert send --to scc-hq --target {PLATE} --until +2d --yes Stop", "Karimov")["ids"][0]
    later(470)
    assert "in force again" not in "".join(town.run(f"fix {alert} valid_until=+9d --clock-is-right", "Karimov")[1:])
    assert "it is EXPIRED" in town.ok(f"review keep {alert} --reason wanted --clock-is-right", "Karimov")


@pytest.mark.parametrize("readers", ["mia-hq", "Karimov"])
@pytest.mark.medium
def test_record_that_is_corrected_after_its_watch_has_ended_is_renewed_as_it_is_now(town, later, readers):
    record = watch_record(town, readers=readers)
    later(182)
    town.ok(f"fix {record} plate=50A026AA --clock-is-right", "Karimov")
    assert list_ending(town) == [record]
    assert "now watches: 50A026AA" in town.ok(f"hits --renew {record[:7]} --yes", "Karimov")
    assert list_ending(town) == []


def test_renewal_names_silent_and_open_watches_apart(town, later):
    watch_record(town)
    town.run("hit 50A001AA --silent --why 'case 7' --wait 0", "Karimov")
    later(170)
    told = town.ok("hits --renew --yes --clock-is-right", "Karimov")
    assert f"now watches: {PLATE}\n" in told
    assert re.search("silently watch: 50A001AA(?!,)", told)


@pytest.mark.medium
def test_cancelling_by_the_first_id_names_the_targets_that_were_last_in_force(town):
    first = town.json("alert send --to scc-hq --target 75M482OA Stop --yes", "Karimov")["ids"][0]
    update = town.json(f"alert send --update {first} --target 30K246MM --yes", "Karimov")["ids"][0]
    cancellation = town.json(f"alert cancel {first} Found --yes --allow not-wanted", "Karimov")["ids"][0]
    assert [link["to"] for link in town.json(f"show {cancellation}")["links"]] == [update]


def update_beside_a_cancellation(town, protection=""):
    """Return an update that adds a plate, by an officer who has not heard that the alert is cancelled."""
    alert = town.json(f"alert send --to imt-4 --target {PLATE} Stop {protection} --yes", "Karimov")["ids"][0]
    town.carry("mia-hq", "imt-4")
    town.ok(f"alert cancel {alert} found --yes", "Karimov")
    words = f"alert send --update {alert} --target {PLATE} --target 10A202BB Both --yes"
    update = town.json(words, "Yusupov", "imt-4")["ids"][0]
    town.carry("imt-4", "mia-hq")
    town.carry("mia-hq", "imt-4")
    return update


@pytest.mark.parametrize("protection", ["", "--sealed"])
def test_update_that_was_cancelled_unseen_is_listed_for_both_writers_until_one_decides(town, protection):
    update = update_beside_a_cancellation(town, protection)
    for officer, node in (("Karimov", "mia-hq"), ("Yusupov", "imt-4")):
        (ending,) = town.json("news", officer, node)["endings"]
        assert (ending["id"], ending["kind"]) == (update, "update")
        assert "10A202BB" in ending["what"]
    assert "had not seen this update" in town.run("news", "Yusupov", "imt-4")[1]
    town.ok(f"alert cancel {update} over --yes", "Karimov")
    assert not town.json("news", "Karimov").get("endings")


def test_update_that_was_cancelled_knowingly_is_not_listed(town):
    alert = send_alert(town)
    for text in ("Armed", "Alone"):
        town.ok(f"alert send --update {alert} {text} --yes", "Karimov")
    town.ok(f"alert cancel {alert} found --yes", "Karimov")
    assert not town.json("news", "Karimov").get("endings")


@pytest.mark.medium
@pytest.mark.live
def test_page_confirms_the_end_of_an_update_that_was_cancelled_unseen(town):
    update, key = update_beside_a_cancellation(town), Path("Karimov.key").resolve()
    with serving_home(open_home(Path("mia-hq").resolve()), key, Path.cwd()) as served:
        window = served.window
        window.send("/enter", {"officer": read_owner(key).public.hex(), ":passphrase": PASSPHRASE})
        address = re.search(rf'(?s)id="ending-{update[:7]}.*?action="([^"]+)', window.get("/"))[1]
        window.send(address, {"reason": "over", ":passphrase": PASSPHRASE})
        assert 'id="endings"' not in window.get("/")


UPDATE, CANCEL = "alert send --update {} Armed --yes", "alert cancel {} found --yes"


def act_on_one_alert(town, ours, theirs, *, protection="", is_apart=True):
    """Return an alert on which its sender and then a colleague on another node have acted."""
    words = f"add alert kind=alert status=actual to[]=imt-4 targets[]={PLATE} instruction=Stop valid_until=+1d"
    alert = town.json(f"{words} {protection} --yes", "Karimov")["ids"][0]
    town.carry("mia-hq", "imt-4")
    town.ok(ours.format(alert) + " --why check" * ours.startswith("fix"), "Karimov")
    if not is_apart:
        town.carry("mia-hq", "imt-4")
    assert town.run(theirs.format(alert), "Yusupov", "imt-4")[1], "it is signed, even if its target is not wanted"
    town.carry("imt-4", "mia-hq")
    town.carry("mia-hq", "imt-4")
    return alert


def list_kinds(town, officer="Karimov", node="mia-hq"):
    return [ending["kind"] for ending in town.json("news", officer, node).get("endings", ())]


@pytest.mark.parametrize(
    "protection",
    ["", *(pytest.param(words, marks=pytest.mark.slow) for words in ("handling.tlp=AMBER", "--to mia-hq,imt-4"))],
)
@pytest.mark.parametrize(("ours", "theirs", "kind", "decision"), [
    ("fix {} targets=25A171MA", UPDATE, "correction", f"{UPDATE} --target 25A171MA"),
    ("fix {} valid_until=+9d", UPDATE, "correction", CANCEL),
    ("fix {} targets+=25A171MA", CANCEL, "correction", CANCEL),
    ("fix {} instruction=Dangerous", UPDATE, "correction", CANCEL),
    ("fix {} valid_until=+9d", "fix {} valid_until=+2d --why check", "conflict", UPDATE),
    ("fix {} status=test --allow not-wanted", "fix {} status=exercise --why check", "conflict", CANCEL),
    ("fix {} targets+=25A171MA", "retract {} found", "correction", CANCEL),
    ("fix {} targets+=25A171MA", "retract {} found", "correction", "retract {} --undo"),
    ("retract {} wrong", UPDATE, "retraction", CANCEL),
    ("retract {} wrong", UPDATE, "retraction", f"{UPDATE} --target {PLATE}"),
])  # fmt: skip
def test_change_that_an_end_has_crossed_is_listed_until_somebody_decides(
    town, protection, ours, theirs, kind, decision
):
    if protection.startswith("--to"):  # or a retraction hides the alert at the other agency's node
        ours, theirs = (line + " --keep-text" * line.startswith("retract") for line in (ours, theirs))
    elif protection and decision == CANCEL:  # without a purpose, it is not seen what a marked update wants
        decision += " --allow not-wanted"
    alert = act_on_one_alert(town, ours, theirs, protection=protection)
    assert list_kinds(town) == list_kinds(town, "Yusupov", "imt-4") == [kind]
    town.ok(decision.format(alert), "Karimov")
    assert list_kinds(town) == []


def test_car_that_a_retraction_has_crossed_is_shown_at_the_roadside_and_can_be_sent_anew(town):
    act_on_one_alert(town, "fix {} targets+=25A171MA", "retract {} found")
    assert "may not have seen its correction" in town.run("find 25A171MA", "Yusupov", "imt-4")[1]
    assert "--update" not in town.ok("news", "Karimov")


@pytest.mark.parametrize("ending", ["valid_until=2026-01-01T00:00:00Z", "kind=cancel"])
@pytest.mark.parametrize("is_apart", [True, False])
def test_car_that_was_added_while_a_correction_ended_its_alert_is_asked_about(town, ending, is_apart):
    with patch("node.app.writing.rules.common.wall_ms", return_value=0):  # a node of 0.10.0 signs an end in the past
        ending = f"fix {{}} {ending} --allow not-wanted"
        alert = act_on_one_alert(town, "fix {} targets+=25A171MA", ending, is_apart=is_apart)
    assert list_kinds(town) == ["correction"] * is_apart
    if is_apart:
        assert "--update" not in town.ok("news", "Karimov")
        town.ok(CANCEL.format(alert), "Karimov")
        assert list_kinds(town) == []


def test_retraction_that_crossed_no_target_asks_nothing(town):
    act_on_one_alert(town, "fix {} instruction=Dangerous", "retract {} found")
    assert list_kinds(town) == []


def test_crossed_correction_is_shown_at_the_roadside_and_no_script_settles_it_by_chance(town):
    alert = act_on_one_alert(town, "fix {} targets+=25A171MA", UPDATE)
    assert "may not have seen its correction" in town.run("find 25A171MA", "Yusupov", "imt-4")[1]
    town.ok(UPDATE.format(alert), "Karimov")
    assert (list_wanted(town), list_kinds(town)) == ([PLATE], ["correction"])


@pytest.mark.live
@pytest.mark.medium
def test_page_takes_a_crossed_correction_into_a_new_update(town):
    alert, key = act_on_one_alert(town, "fix {} targets+=25A171MA", UPDATE), Path("Karimov.key").resolve()
    with serving_home(open_home(Path("mia-hq").resolve()), key, Path.cwd()) as served:
        window, address = served.window, f"/r/{alert[:20]}/update"
        window.send("/enter", {"officer": read_owner(key).public.hex(), ":passphrase": PASSPHRASE})
        assert address in window.get("/")
        window.send(address, form_inputs(window.get(address)) | {":passphrase": PASSPHRASE}, press=[AGREE])
    assert (sorted(list_wanted(town)), list_kinds(town)) == (["25A171MA", PLATE], [])


def test_crossed_correction_is_settled_by_making_it_in_the_update_too(town):
    alert = act_on_one_alert(town, "fix {} targets=25A171MA", UPDATE)
    town.ok(f"fix {town.json(f'show {alert}')['followed_by'][0]['id']} targets=25A171MA", "Karimov")
    assert list_kinds(town) == []


@pytest.mark.parametrize(("ours", "theirs"), [
    ("fix {} targets=25A171MA", CANCEL), ("fix {} targets=25A171MA", f"{UPDATE} --target {PLATE}"),
    (CANCEL, "fix {} targets=25A171MA"), (UPDATE, "retract {} old"),
    ("fix {} targets+=25A171MA", "retract {} old"),
])  # fmt: skip
def test_nothing_is_crossed_if_the_second_writer_had_the_first_ones_step(town, ours, theirs):
    act_on_one_alert(town, ours, theirs, is_apart=False)
    assert list_kinds(town) == []


def test_crossed_correction_is_listed_until_its_update_has_expired_too(town, later):
    act_on_one_alert(town, "fix {} targets=25A171MA", f"{UPDATE} --until +5d")
    for days, expected in ((3, ["correction"]), (7, [])):
        later(days)
        assert list_kinds(town) == expected


def test_conflict_about_an_alerts_end_is_listed_until_both_ends_have_passed(town, later):
    act_on_one_alert(town, "fix {} valid_until=+9d", "fix {} valid_until=+2d")
    later(4)
    assert list_kinds(town) == ["conflict"]
    assert "may be off the wanted list" in town.run(f"find {PLATE}")[1]
    later(11)
    assert list_kinds(town) == []


def test_roadside_gets_both_instructions_of_a_conflict(town):
    act_on_one_alert(town, "fix {} instruction=Dangerous", "fix {} instruction=Harmless")
    for command in (f"find {PLATE}", "alert list", "wanted"):
        assert {"Dangerous", "Harmless"} <= set(re.findall(r"\w+", town.ok(command)))


@pytest.mark.slow
@pytest.mark.parametrize("protection", ["", "--to mia-hq,imt-4"])
def test_crossed_change_is_no_question_for_another_agency_or_after_an_erasure(town, protection):
    alert = act_on_one_alert(town, "fix {} targets+=25A171MA", CANCEL, protection=protection)
    assert (list_kinds(town), list_kinds(town, "Umarov")) == (["correction"], [])
    for name in ("Karimov", "mia"):
        town.ok(f"erase {alert} --reason order --ground court --yes", name)
    assert list_kinds(town) == []


def test_update_that_settles_a_conflict_replaces_its_alert_once(town):
    alert = act_on_one_alert(town, "fix {} valid_until=+9d", "fix {} valid_until=+2d --why check")
    session = KARIMOV.start_session()
    assert [target.record.hex() for target in list_replaced_alerts(session, load_chain(session, alert))] == [alert]
