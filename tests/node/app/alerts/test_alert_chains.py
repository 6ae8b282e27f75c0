"""Which alerts belong to a chain, which of them a cancellation ends, and who can put them back in force."""

from dataclasses import replace

import pytest

from keys.errors import UsageError
from node.app.alerts.alert_ends import list_alerts_to_cancel, load_chain, restore_alert
from node.app.writing.ended_alerts import may_end
from node.app.writing.target import target_of
from tests.support.alert_chains import READERS, add_alert, add_cancellation, add_update, keeping_store_open, list_causes
from tests.support.writing_officers import KARIMOV, MARKED, SAIDOV, TOSHEVA, UMAROV, listening, town

__all__ = ["town"]


@pytest.fixture(scope="module", autouse=True)
def _open_store(town):
    with keeping_store_open():
        yield


def restore(alert, officer=KARIMOV):
    with listening():
        return restore_alert(officer.start_session(), alert)


def list_to_cancel(alert):
    session = KARIMOV.start_session()
    return [target.record.hex() for target in list_alerts_to_cancel(session, load_chain(session, alert))]


def test_chain_reaches_from_a_sealed_update_to_the_first_plain_alert_without_reading_it():
    first = add_alert(handling=MARKED)
    second = add_update(first)
    plain = add_update(second)
    sealed = add_update(plain, readers=READERS)
    KARIMOV.step(sealed, "end", cause="cancelled")
    session = KARIMOV.with_options(why="case 7", command="alert cancel").start_session()
    session.memory.reading = "one command"  # so that the session notes which marked records it has read
    chain = load_chain(session, sealed)
    assert chain.members.keys() == {first, second, plain, sealed}
    assert [[row["id"] for row in rows] for rows in (chain.first, chain.latest)] == [[first], [sealed]]
    assert session.memory.logged_records == set()
    target_of(session, first, content=True)
    assert session.memory.logged_records == {bytes.fromhex(first)}


def test_cancelling_a_comment_on_another_agencys_alert_leaves_that_alert_alone():
    comment = add_update(add_alert(TOSHEVA))
    assert list_to_cancel(comment) == [comment]


def test_end_that_another_agency_wrote_in_vain_does_not_stand_in_for_the_senders():
    alert = add_alert()
    TOSHEVA.step(alert, "end", cause="cancelled")
    assert list_to_cancel(alert) == [alert]


def test_undoing_takes_the_end_from_the_latest_and_the_first_alert_and_both_can_be_cancelled_again():
    first = add_alert()
    latest = add_update(first)
    for alert in (latest, first):
        KARIMOV.step(alert, "end", cause="cancelled")
    restore(latest, SAIDOV)
    assert list_causes(first, latest) == ["replaced", ""]
    assert list_to_cancel(latest) == [latest, first]


def test_alert_whose_update_was_retracted_can_be_put_back_in_force():
    alert = add_alert()
    update = add_update(alert)
    KARIMOV.step(alert, "end", cause="replaced")
    KARIMOV.step(update, "retract", reason="mistake")
    restore(alert)
    assert list_causes(alert) == [""]


def test_only_the_sender_undoes_a_cancellation_of_an_earlier_release():
    alert = add_alert()
    add_cancellation(alert)
    with pytest.raises(UsageError, match="only mia, which sent the alert, can put it back in force"):
        restore(alert, TOSHEVA)
    restore(alert)
    assert list_causes(alert) == [""]


def test_coordinator_of_another_agency_may_end_an_alert_only_while_nobody_answers_for_it():
    attended = KARIMOV.load(add_alert(TOSHEVA))
    unattended = replace(attended, is_unattended=True)
    officers = {"sender": TOSHEVA, "coordinator": KARIMOV, "other": UMAROV}

    def list_who_may_end(alert):
        return [name for name, officer in officers.items() if may_end(officer.start_session(), alert)]

    assert (list_who_may_end(attended), list_who_may_end(unattended)) == (["sender"], ["sender", "coordinator"])
