"""What is signed, said and asked when an officer sends, updates or cancels an alert."""

from dataclasses import dataclass

import pytest

from keys.errors import UsageError
from node.app.alerts.alert_ends import restore_alert
from node.app.alerts.alerts import cancellable_alerts, describe_alerts_left, send_alert
from node.app.core.officer_files import own_file, read_own
from node.app.core.results import WriteResult
from node.app.questions.sending import Audience
from node.text.prompter import prompting
from tests.support.alert_chains import (
    ALERT,
    READERS,
    add_alert,
    add_cancellation,
    add_update,
    keeping_store_open,
    list_causes,
)
from tests.support.saved_drafts import open_saved
from tests.support.writing_officers import FUTURE, KARIMOV, PAST, SAIDOV, TOSHEVA, UMAROV, Listener, town

__all__ = ["town"]

PLATE = "01A444AA"
READER = KARIMOV.with_options(why="check", command="show")
CONFIRMING = KARIMOV.with_options(yes=True)  # he has confirmed the readers beforehand
ENDS_FOR_OTHERS = "no longer be wanted for those who cannot read the update"
INVALID = {"targets": None, "precedence": 7}  # fields that are refused after the text was typed


class Typist(Listener):
    """A person who types these texts in order."""

    def __init__(self, *texts, answer=True):
        super().__init__(answer)
        self.texts = list(texts)

    def ask_text(self, question, initial=""):
        self.questions.append(question)
        return "" if question.startswith("Until when?") else self.texts.pop(0)

    def choose(self, question, options):
        self.questions.append(question)
        return 0


@dataclass
class Sent:
    """The result of sending, and what was said and asked before it."""

    result: WriteResult
    said: list[str]
    questions: list[str]

    @property
    def id(self):
        return self.result.ids[0].hex()

    @property
    def alert(self):
        return READER.load(self.id)

    @property
    def notices(self):
        return [notice.with_advice() for notice in self.result.notices]


def send(text, *, by=KARIMOV, person=None, audience=Audience.EVERY_AGENCY, **options):
    listener = person or Listener(None)
    with prompting(listener):
        result = send_alert(by.start_session(), text, audience=audience, **options)
    return Sent(result, [notice.with_advice() for notice in listener.notices], listener.questions)


@pytest.fixture(scope="module")
def standing(town):
    """An alert that no test ends."""
    return add_alert()


@pytest.fixture(scope="module")
def left_behind(town):
    """Alerts of and for sss, whose only officer has since left. That has dissolved the unit sss-hq."""
    ids = {
        "in force": add_alert(UMAROV, instruction="Search"),
        "to end": add_alert(UMAROV, valid_until=FUTURE),
        "expired": add_alert(UMAROV, valid_until=PAST),
        "sealed": add_alert(UMAROV, to=["sss-hq"], readers=["Umarov"]),
        "for sss": add_alert(to=["sss-hq"]),
        "also for sss": add_alert(to=["sss-hq", "scc-hq"]),
    }
    ids["cancellation"] = add_cancellation(ids["expired"], sender=UMAROV)
    town.ok("revoke Umarov --reason left --yes", "sss")
    return ids


@pytest.fixture(scope="module", autouse=True)
def _open_store(left_behind):
    with keeping_store_open():
        yield


# -- the text and the addressees ----------------------------------------------------------------------


@pytest.mark.medium
def test_program_that_gives_no_text_is_refused(standing):
    for options in ({"to": ["scc-hq"]}, {"replaces": standing}):
        with pytest.raises(UsageError, match="the alert has no text"):
            send(None, **options)
    with pytest.raises(UsageError, match="a reason is required"):
        send(None, cancels=standing)


def test_person_is_asked_for_units_only_for_a_new_alert_and_is_told_how_to_follow_it():
    sent = send(None, person=Typist("scc-hq", "", "Stop"))
    assert sent.alert.values == ALERT | {"precedence": "routine"}
    assert sent.questions[-3:] == ["How urgent is it?", "Until when? Type nothing if it has no end.", "Send it?"]
    assert sent.notices == [
        "to see who has read it: hamkor alert list",
        f"to cancel it: hamkor alert cancel {sent.id[:7]}",
    ]
    update = send(None, person=Typist("Follow"), replaces=sent.id)
    assert update.questions == ["What should they do?", "Send it?"]
    assert ENDS_FOR_OTHERS not in update.said
    cancellation = send(None, person=Typist("Found"), cancels=update.id)
    assert (cancellation.questions, cancellation.notices) == (["Why is it cancelled?"], [])
    assert not any("also cancels" in line for line in cancellation.said)


def test_program_is_warned_of_a_plate_that_is_only_in_the_text_and_gets_no_hints():
    (notice,) = send(f"Stop {PLATE}", to=["scc-hq"], fields={"targets": ["30B444BB"]}).result.notices
    assert notice.text == f"{PLATE}: only in the text, so not on the wanted list for cameras."


def test_text_that_was_not_sent_is_saved_for_its_own_alert_or_units():
    first, second = (add_alert(valid_until=PAST) for _ in range(2))  # so that an update is refused
    for command, attempts in {
        "new": [{"to": ["scc-hq"], "fields": INVALID}, {"to": ["imt-4"], "fields": INVALID}],
        "update": [{"replaces": first}, {"replaces": second}],
        "cancel": [{"cancels": first, "fields": INVALID}, {"cancels": second, "fields": INVALID}],
    }.items():
        officer, person = KARIMOV.with_options(command=command), Typist("First", "Second")
        for options in attempts:
            with pytest.raises(UsageError, match="nothing was written"):
                send(None, by=officer, person=person, **options)
    session = KARIMOV.start_session()
    key_path = session.key[0]
    assert open_saved(own_file(session, "unsigned"), key_path, session.signer(key_path)[0]) == ["First", "Second"] * 3


def test_text_that_is_or_follows_a_sealed_alert_is_not_saved_on_disk():
    for options in ({"to": ["scc-hq"], "audience": Audience.ADDRESSEES}, {"cancels": add_alert(readers=READERS)}):
        with pytest.raises(UsageError, match="are invalid"):
            send(None, by=SAIDOV, person=Typist("Secret"), fields=INVALID, **options)
        assert read_own(own_file(SAIDOV.start_session(), "unsigned")) == {}


# -- updates ------------------------------------------------------------------------------------------


def test_person_who_says_no_to_an_update_leaves_the_alert_in_force(standing):
    sent = send("Follow", person=Typist(answer=False), replaces=standing)
    assert (sent.result.is_declined, sent.result.ids, list_causes(standing)) == (True, (), [""])


def test_update_of_a_field_from_a_form_keeps_the_text_and_needs_no_further_yes():
    person = Typist(answer=False)
    sent = send(None, person=person, confirms=False, replaces=add_alert(), fields={"headline": "Cobalt"})
    assert sent.alert.values == ALERT | {"kind": "update", "headline": "Cobalt"}
    assert not any("also went to" in line for line in sent.said)


def test_update_for_all_units_keeps_the_text_and_is_sent_at_once_if_the_officer_has_said_yes():
    sent = send(None, by=CONFIRMING, person=Typist(answer=False), replaces=add_alert(), to=["all"])
    update = sent.alert
    assert ({"imt-4", "scc-hq"} <= {*update.to}, update.values["instruction"]) == (True, "Stop")
    assert not any("also went to" in line for line in sent.said)


def test_update_by_a_script_at_a_terminal_needs_no_yes_and_names_the_units_that_it_leaves_out():
    script, changes = KARIMOV.with_options(passphrase_fd=99), {"to": ["imt-4"], "fields": {"instruction": "Follow"}}
    sent = send(
        "The field counts, not this text", by=script, person=Typist(answer=False), replaces=add_alert(), **changes
    )
    assert sent.alert.values == ALERT | {"kind": "update", "to": ["imt-4"], "instruction": "Follow"}
    assert "the alert also went to scc-hq, which --to does not include" in sent.said


def test_update_by_another_agency_is_a_comment_that_wants_nobody_and_ends_nothing(standing):
    alert = add_alert(targets=[PLATE], tags=["night"], links=[{"to": standing, "relation": "related"}])
    sent = send("Seen", by=TOSHEVA, person=Typist(answer=False), replaces=alert)
    comment = sent.alert
    assert (comment.values, comment.tags) == (ALERT | {"kind": "update", "instruction": "Seen"}, [])
    assert [(link["relation"], link["to"]) for link in comment.links] == [("updates", alert)]
    assert "only mia, which sent the alert, can end it; your message will be shown above it" in sent.said
    assert list_causes(alert) == [""]


@pytest.mark.medium
def test_update_keeps_an_end_that_is_to_come_but_not_one_that_has_passed():
    expired = add_alert(valid_until=PAST)
    with pytest.raises(UsageError, match="the alert has expired, and an update keeps its end"):
        send("Follow", replaces=expired)
    assert send(None, replaces=expired, fields={"valid_until": FUTURE}).result.ids
    assert send("Follow", replaces=add_alert(valid_until=FUTURE)).alert.values["valid_until"].startswith("2096-01-01")


def test_officer_is_warned_whenever_a_sealed_update_ends_a_plain_alert():
    alert, allowing = add_alert(targets=["75F301XA"]), CONFIRMING.with_options(yes=True, allowed={"not-wanted"})
    with pytest.raises(UsageError, match=ENDS_FOR_OTHERS):
        send("Armed", by=CONFIRMING, replaces=alert, audience=Audience.ADDRESSEES)
    sealed = send("Armed", by=allowing, replaces=alert, audience=Audience.ADDRESSEES)
    add_update(alert, targets=["75F301XA"])  # by a colleague who was apart
    of_rivals = send("Both", by=allowing, replaces=sealed.id)
    of_sealed = send("Left", replaces=add_alert(readers=READERS, targets=["75F302XA"]))
    assert [ENDS_FOR_OTHERS in " ".join(sent.said) for sent in (sealed, of_rivals, of_sealed)] == [True, True, False]
    assert TOSHEVA.load(sealed.id).readers is not None


# -- cancellations ------------------------------------------------------------------------------------


def test_cancellation_goes_to_the_units_of_the_whole_chain_and_is_repeated_only_for_further_units():
    first = add_alert(to=["imt-4"])
    middle = add_update(first, to=["scc-hq"])
    latest = add_update(middle, to=["mia-hq"], targets=["75F303XA"])
    with pytest.raises(UsageError, match="no longer be wanted: 75F303XA"):
        send("Found", cancels=middle)
    sent = send("Found", cancels=middle, by=KARIMOV.with_options(allowed={"not-wanted"}))
    assert sent.alert.to == ["scc-hq", "mia-hq", "imt-4"]
    assert f"This also cancels the update {latest[:7]}." in sent.said

    repeated = send("Found", cancels=latest)
    assert (repeated.result.ids, repeated.notices) == ((), [f"{latest[:7]} is cancelled already"])
    forwarded = send("Found", cancels=latest, to=["mia-hq", "imt-4"])
    assert (forwarded.alert.to, forwarded.said) == (["mia-hq", "imt-4"], ["earlier text: Stop (75F303XA)"])


@pytest.mark.medium
def test_chain_that_an_earlier_release_cancelled_gets_its_end_when_it_is_cancelled_again():
    first = add_alert()
    update = add_update(first)
    add_cancellation(update)
    assert send("Found", cancels=first).said == ["earlier text: Stop"]
    assert READER.load(update).ended_by == "mia"


# -- after the last officer of an agency has left -----------------------------------------------------


def test_cancellation_leaves_out_a_dissolved_unit_unless_no_other_is_left(left_behind):
    assert send("Found", cancels=left_behind["also for sss"]).alert.to == ["scc-hq"]
    update = send("Follow", replaces=left_behind["for sss"])
    cancellation = send("Found", by=CONFIRMING, cancels=update.id, audience=Audience.ADDRESSEES)
    sealed = cancellation.alert
    assert (sealed.to, sealed.readers is not None) == (["sss-hq"], True)


@pytest.mark.medium
def test_coordinator_ends_an_alert_that_nobody_answers_for_and_can_undo_that(left_behind):
    alert = left_behind["to end"]
    assert send("Left", cancels=alert).said == ["earlier text: Stop"]
    assert list_causes(alert) == ["cancelled"]
    with prompting(Listener(None)):
        restore_alert(KARIMOV.start_session(), alert)
    assert list_causes(alert) == [""]


def test_officer_is_offered_the_alerts_of_their_agency_and_those_that_nobody_answers_for(left_behind, standing):
    own = add_alert(TOSHEVA)
    offered = {row["id"] for row in cancellable_alerts(TOSHEVA.start_session())}
    assert offered & {own, standing, *left_behind.values()} == {own, left_behind["in force"], left_behind["to end"]}


@pytest.mark.usefixtures("standing")
def test_council_is_told_which_alerts_an_agency_leaves_in_force_and_that_some_cannot_be_read(left_behind):
    heading, *rows, unread = describe_alerts_left(KARIMOV.start_session(), "sss")
    assert heading.text == "alerts of sss that stay in force: 2"
    assert {row.text.split()[0][:7] for row in rows} == {left_behind[name][:7] for name in ("in force", "to end")}
    assert unread.text.startswith("sealed entries that cannot be read here: ")
