"""What is remembered of an officer's alerts when the file is damaged or full, or when a card is out of date."""

import pytest

from node.app.alerts.alert_memory import (
    CANCELLATION,
    ENDED,
    IN_FORCE,
    UNKNOWN,
    RememberedAlert,
    dismiss_alarm_cards,
    read_alert_memory,
    save_alert_memory,
)
from node.app.core.officer_files import own_file, write_own
from protocol import list_limits
from tests.support.writing_officers import SAIDOV, town

__all__ = ["town"]

IDS = [digit * 64 for digit in "012345"]


@pytest.fixture
def session(town):
    session = SAIDOV.start_session()
    own_file(session, "dismissed").unlink(missing_ok=True)
    return session


def test_full_memory_forgets_ended_alerts_before_older_ones_that_are_still_followed(session, monkeypatch):
    monkeypatch.setattr(list_limits, "PAGE_DISMISSED_ALERTS", 4)
    oldest_first = [
        RememberedAlert(IN_FORCE, "text"),
        RememberedAlert(UNKNOWN, "text"),
        RememberedAlert(ENDED, "text", waits=True),
        RememberedAlert(ENDED, "text"),
        RememberedAlert(CANCELLATION, "text"),
        RememberedAlert(ENDED, "text"),
    ]
    memory = dict(zip(IDS, oldest_first, strict=True))
    save_alert_memory(session, {}, memory)
    assert read_alert_memory(session) == {id_: memory[id_] for id_ in (*IDS[:3], IDS[5])}


def test_damaged_rows_are_left_out_and_the_others_are_kept(session):
    alert = RememberedAlert(IN_FORCE, "text", 2, waits=True, changed_ms=7, needs_key=True, retractions="ab")
    rows = {IDS[0]: [*alert], IDS[1]: [IN_FORCE], IDS[2]: "older text", "not an id": [*alert]}
    write_own(own_file(session, "dismissed"), rows)
    assert read_alert_memory(session) == {IDS[0]: alert, IDS[2]: RememberedAlert(UNKNOWN, "older text")}


def test_dismissing_an_outdated_or_forgotten_card_hides_no_alert(session):
    seen = RememberedAlert(IN_FORCE, "text", waits=True)
    changed = seen._replace(turn=1)
    save_alert_memory(session, {}, {IDS[0]: seen, IDS[1]: changed})
    dismiss_alarm_cards(session, [f"{id_} {seen.version}" for id_ in IDS[:3]])
    assert read_alert_memory(session) == {IDS[0]: seen._replace(waits=False), IDS[1]: changed}
