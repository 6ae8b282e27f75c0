"""A phone, the page and a program get an officer's alerts and signals in one list."""

import pytest

from node.app.alerts.alarm_cards import load_alarm_cards, load_revealed_alarm_cards, view_alarm_card, with_marked_alerts
from node.app.reading.reader import open_reading
from tests.support.writing_officers import KARIMOV, MARKED, TOSHEVA, town

__all__ = ["town"]


@pytest.mark.usefixtures("town")
def test_neither_an_alert_nor_a_seizure_of_ones_own_target_is_missing_from_the_cards():
    alert = {"kind": "alert", "status": "actual", "instruction": "Stop"}
    sent = KARIMOV.add("alert", to=["scc-hq"], targets=["01A777BC"], **alert)
    received = TOSHEVA.add("alert", to=["mia-hq"], targets=["75K123MA"], precedence="flash", **alert)
    items = [{"substance": "heroin", "amount": "1", "unit": "kg", "form": "powder"}]
    TOSHEVA.add("seizure", seized_at="2026-03-14 22:40", region="UZ-SU", items=items, vehicles=["01A777BC"])
    session = KARIMOV.start_session()
    with open_reading(session) as node:
        on_phone = load_alarm_cards(session, node, "mia-hq")
        on_page = with_marked_alerts(session, node, on_phone)
        for_program = load_revealed_alarm_cards(session, node, "mia-hq")
    for cards in (on_phone.cards, on_page.cards, for_program):
        views = [(view["kind"], view["record"]) for view in map(view_alarm_card, cards)]
        assert views == [("alert", received), ("seizure", sent)]


@pytest.mark.usefixtures("town")
def test_purpose_on_the_page_says_where_a_marked_target_was_stopped_and_adds_no_card():
    alert = {"kind": "alert", "status": "actual", "instruction": "Stop", "handling": MARKED}
    sent = KARIMOV.add("alert", to=["scc-hq"], targets=["01A778BC"], **alert)
    TOSHEVA.step(sent, "sighting", outcome="stopped", place="Boysun", seen_at="2026-03-14 22:00")
    items = [{"substance": "heroin", "amount": "1", "unit": "kg", "form": "powder"}]
    TOSHEVA.add("seizure", seized_at="2026-03-14 22:40", region="UZ-SU", items=items, vehicles=["01A778BC"])
    session = KARIMOV.with_options(why="night shift", command="news").start_session()
    with open_reading(session) as node:
        masked = load_alarm_cards(session, node, "mia-hq")
        shown = with_marked_alerts(session, node, masked)
    assert shown.rings == masked.rings
    (view,) = (view for view in map(view_alarm_card, shown.cards) if view["record"] == sent)
    assert (view["kind"], view["entries"][0]["fields"]["place"]) == ("stopped", "Boysun")
