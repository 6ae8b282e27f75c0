"""A sighting names its target and time without a guess, and appears in that target's story."""

from pathlib import Path
from unittest.mock import patch

import pytest

from keys.errors import UsageError
from node.app.alerts.sightings import report_sighting
from node.app.analysis.dossier import load_dossier
from node.app.core.interaction import RiskError
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.app.subjects.sightings import load_sightings_since
from node.app.writing.path import preview
from tests.support.writing_officers import FUTURE, KARIMOV, MARKED, PAST, TOSHEVA, UMAROV, listening, town

__all__ = ["town"]

pytestmark = pytest.mark.usefixtures("town")


def send(*targets, readers=None, **fields):
    return TOSHEVA.add(
        "alert", readers, kind="alert", status="actual", to=["mia-hq"], instruction="Stop", targets=[*targets], **fields
    )


def report(words, *, answer=None, **fields):
    with listening(answer=answer):
        return [id_.hex() for id_ in report_sighting(KARIMOV.start_session(), words, {"outcome": "seen", **fields}).ids]


def list_story(words, officer=KARIMOV):
    session = officer.start_session()
    with open_reading(session) as node:
        return [event.event for event in load_dossier(session, node, words).events if event.event.is_step]


def test_only_target_and_the_time_are_filled_in_and_one_of_several_is_never_guessed():
    report(send("01B111BC"))
    [event] = list_story("01B111BC")
    assert event.row["fields"].keys() == {"outcome", "seen_at", "target"}
    several = send("01B222BC", "01B333BC")
    with pytest.raises(UsageError, match="several targets"):
        report(several)
    report(several, answer=False)  # which chooses the second
    assert [len(list_story(plate)) for plate in ("01B222BC", "01B333BC")] == [0, 1]


@pytest.mark.medium
def test_plate_is_reported_on_each_alert_that_wants_it_even_if_it_looks_like_an_id():
    send("01A444BC"), send("white Nexia 01 A 444 BC", "01B555BC")
    assert len(report("01a444bc", place="Boysun", seen_at="2026-03-14 22:40")) == 2
    assert [(event.day, event.text) for event in list_story("01A444BC")] == [("2026-03-14", "01A444BC, Boysun")]
    with pytest.raises(UsageError, match="no alert in force"):
        report("01K999MA")


def test_doubtful_sightings_and_urgent_comments_are_questioned():
    alert = send("01B666BC")
    assert KARIMOV.check_step(alert, "sighting", outcome="seen", target="01 b 666 bc") == []
    [doubt] = KARIMOV.check_step(alert, "sighting", outcome="seen", target="01B667BC")
    assert doubt.startswith("doubt: 01B667BC is not among the targets")
    [refusal] = KARIMOV.check_step(alert, "comment", text="Armed", urgent=True)
    assert refusal.startswith("refusal: only scc")
    with pytest.raises(UsageError, match="future"):
        report(alert, seen_at=FUTURE)


@pytest.mark.medium
@pytest.mark.parametrize(
    ("name", "readers", "fields"), [("Olimov Bek", ["Karimov"], {}), ("Sobirov Ali", None, {"handling": MARKED})]
)
def test_sighting_is_as_protected_as_its_alert_and_goes_with_it(town, name, readers, fields):
    alert, reader = send(name, readers=readers, **fields), KARIMOV.with_options(why="case 7")
    [step] = report(alert, place="Zurmala")
    assert [event.text for event in list_story(name, reader)] == [f"{name}, Zurmala"]
    assert "Zurmala" not in "".join(town.run(f"find {name}", "Umarov")[1:]) + town.run("news", "Umarov")[1]

    def list_latest():
        session = reader.start_session()
        with open_reading(session) as node:
            return [row["id"] for row in load_sightings_since(session, node, 0)]

    assert step in list_latest()
    TOSHEVA.step(alert, "retract", reason="wrong")
    assert step not in list_latest()


@pytest.mark.parametrize("is_cancelled", [False, True])
def test_remark_on_a_plain_alert_needs_a_yes_once_a_sealed_update_has_replaced_it(town, is_cancelled):
    alert = send("01B901BC")
    town.ok(f"alert send --update {alert} Again --yes", "Tosheva")
    assert KARIMOV.check_step(alert, "comment", text="informer") == []
    update = town.json(f"alert send --update {alert} --sealed More --yes --allow not-wanted", "Tosheva")["ids"][0]
    if is_cancelled:
        town.ok(f"alert cancel {update} Found --yes", "Tosheva")
    for step in ("comment", "ack"):
        [doubt] = [text for text in KARIMOV.check_step(alert, step, text="informer") if text.startswith("doubt")]
        assert update[:7] in doubt
    assert not any(text.startswith("doubt") for text in KARIMOV.check_step(alert, "ack"))
    assert UMAROV.check_step(alert, "comment", text="Why?") == []


def test_locked_key_is_opened_before_a_remark_that_may_answer_a_sealed_update(town):
    alert = send("01B902BC")
    update = town.json(f"alert send --update {alert} --sealed --to sss-hq More --yes --allow not-wanted", "Tosheva")[
        "ids"
    ][0]
    session = UMAROV.start_session()
    _path, key = session.memory.unlocked.popitem()
    with patch.object(Session, "unlock", return_value=key), pytest.raises(RiskError, match=update[:7]):
        preview(session, [UMAROV.draft_step(alert, "comment", text="informer")])


def test_sighting_that_reaches_the_card_of_an_update_is_not_said_to_reach_nobody(town):
    alert = send("01B903BC")
    update = town.json(f"alert send --update {alert} Again --yes", "Tosheva")["ids"][0]
    assert KARIMOV.check_step(alert, "sighting", outcome="seen") == []
    town.ok(f"alert cancel {update} Found --yes", "Tosheva")
    assert "may reach nobody" in str(KARIMOV.check_step(alert, "sighting", outcome="seen"))


def test_file_on_a_replaced_alert_is_warned_of_but_a_sealed_comment_is_not(town):
    alert = send("01B904BC")
    update = town.json(f"alert send --update {alert} --sealed More --yes --allow not-wanted", "Tosheva")["ids"][0]
    Path("informer.txt").write_text("Olim")
    assert update[:7] in town.ok(f"attach {alert} informer.txt --allow wider-readers", "Karimov")
    assert update[:7] not in town.ok(f"comment {alert} informer --to mia-hq --yes", "Karimov")


def test_camera_with_an_old_list_may_always_report(town):
    alert = send("01B905BC")
    update = town.json(f"alert send --update {alert} --target 01B906BC --yes", "Tosheva")["ids"][0]
    assert report(alert, target="01B905BC")
    TOSHEVA.fix(update, handling=MARKED)
    assert report(alert, target="01B905BC")
    TOSHEVA.fix(alert, handling=MARKED)
    assert KARIMOV.check_step(alert, "comment", text="Both are marked") == []
    assert report(alert)


def test_person_without_a_purpose_is_shown_no_target_of_a_marked_alert():
    single, several = send("01B907BC", handling=MARKED), send("01B908BC", "01B909BC", handling=MARKED)
    with listening(answer=True) as listener:
        report_sighting(KARIMOV.start_session(), single, {"outcome": "seen"})
    assert "01B907BC" not in str(listener.notices)
    with pytest.raises(UsageError, match="several targets"):
        report(several, answer=True)


def test_cancelled_alert_without_an_update_can_be_marked(town):
    alert = send("01B910BC")
    town.ok(f"alert cancel {alert} Found --yes", "Tosheva")
    assert "update" not in town.ok(f"fix {alert} handling.tlp=AMBER", "Tosheva")


@pytest.mark.parametrize("answer", [False, True, None], ids=["no", "yes", "script"])
def test_remark_that_may_answer_a_marked_alert_is_signed_on_a_plain_one_only_after_a_yes(town, answer):
    plain = send("01B911BC")
    marked = send("01B911BC", handling=MARKED)
    report("01B911BC", answer=answer, text="Lochin was in it")
    assert ("Lochin" in town.ok(f"show {plain}", "Umarov")) == (answer is True)
    for alert in (plain, marked):
        TOSHEVA.step(alert, "retract", reason="over")


def list_untold(alert, officer=KARIMOV, **fields):
    """Return the other alerts that a report of a stop names."""
    with listening() as listener:
        report_sighting(officer.start_session(), alert, {"outcome": "stopped", **fields})
    return [notice.records[0] for notice in listener.notices if "wants it too" in notice.text]


def test_other_alert_is_named_until_it_has_this_very_stop():
    first, second = send("01B912BC"), send("01B912BC", "01B913BC")
    send("01B914BC", headline="It travels with 01B912BC")
    report(second, outcome="stopped", target="01B913BC")
    report(second, outcome="stopped", target="01B912BC", seen_at=PAST)
    assert list_untold(first) == [second]
    assert list_untold(second, target="01B912BC") == []


def test_other_alert_does_not_give_away_the_target_of_a_marked_one():
    marked, plain = send("01B915BC", handling=MARKED), send("01B915BC")
    assert list_untold(marked) == []
    assert list_untold(marked, KARIMOV.with_options(why="case 7")) == [plain]


@pytest.mark.parametrize(("words", "marked"), [("--target 01B917BC", ""), ("Again", "alert"), ("Again", "update")])
def test_report_on_a_replaced_alert_names_the_update_that_may_want_another_target(town, words, marked):
    ids = {"alert": send("01B916BC")}
    ids["update"] = town.json(f"alert send --update {ids['alert']} {words} --yes", "Tosheva")["ids"][0]
    if marked:
        TOSHEVA.fix(ids[marked], handling=MARKED)
    [doubt] = KARIMOV.check_step(ids["alert"], "sighting", outcome="seen")
    assert doubt.startswith("doubt: alert")
    assert ids["update"][:7] in doubt


def test_target_of_a_sealed_update_is_not_published_on_the_plain_alert_even_by_a_script(town):
    alert = send("01B918BC")
    update = town.json(f"alert send --update {alert} --sealed --target 01B919BC --yes --allow not-wanted", "Tosheva")[
        "ids"
    ][0]
    for target in ("01B919BC", "01B918BC"):
        report(alert, target=target, text="Informer was there")
    assert [town.ok(f"show {one}", "Tosheva").count("Informer") for one in (alert, update)] == [0, 2]


def test_remark_on_a_replaced_alert_needs_no_yes_if_its_update_is_open_to_all(town):
    alert = send("01B920BC")
    town.ok(f"alert send --update {alert} Again --yes", "Tosheva")
    TOSHEVA.fix(alert, handling=MARKED)
    assert KARIMOV.check_step(alert, "comment", text="Seen at Denov") == []


def test_car_that_only_the_text_names_is_not_reported_as_its_wanted_driver(town):
    alert = town.json("alert send --to mia-hq --target 'Nurov Vali' 'He drives 01B921BC' --yes", "Tosheva")["ids"][0]
    assert "--target 01B921BC" in town.refused("alert sighting 01B921BC stopped", "Karimov")
    with listening(answer=True) as officer, patch.object(officer, "choose", return_value=1):
        report_sighting(KARIMOV.start_session(), alert, {"outcome": "stopped"})
    assert "target stopped: 01B921BC" in town.page(alert)
