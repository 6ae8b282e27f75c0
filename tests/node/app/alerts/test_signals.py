"""Whom a step or a request concerns, and what its card says. `test_signal_cards.py` does the same with a real node."""

import pytest

from node.api.arguments import LIMIT_MAX
from node.app.alerts.signals import NEWS_MS, hear_signals
from tests.support.row_node import ADDRESSEE, COLLEAGUE, NOW_MS, OUTSIDER, SENDER, TEAMMATE, RowNode, make_author


@pytest.fixture
def node():
    return RowNode()


def hear(node, officer, **options):
    steps = [row for row in node.rows if "record" in row]
    requests = [row["id"] for row in node.rows if "question" in row]
    return hear_signals(node.make_listener(officer, **options), {"rows": steps, "requests": requests})


def list_kinds(node, officer):
    return [signal.kind for signal in hear(node, officer)]


def mask(row):
    """Leave of a row what a reader without a purpose gets."""
    public = {name: value for name, value in row["fields"].items() if name in ("to", "urgency")}
    row.update(public, marked="AMBER", masked=True, fields={})
    return row


class TestStepsOnAlerts:
    def test_unit_that_neither_sent_nor_received_an_alert_is_not_rung(self, node):
        alert = node.add_alert()
        node.add_step(COLLEAGUE, alert, "sighting", outcome="stopped")
        node.add_step(COLLEAGUE, alert, "comment", text="Armed", urgent=True)
        assert list_kinds(node, ADDRESSEE) == ["stopped", "comment"]
        assert list_kinds(node, OUTSIDER) == []

    def test_urgent_comment_of_another_agency_rings_no_addressee(self, node):
        node.add_step(OUTSIDER, node.add_alert(), "comment", text="Let it pass", urgent=True)
        assert list_kinds(node, ADDRESSEE) == []

    def test_ordinary_comment_or_another_step_rings_nobody(self, node):
        alert = node.add_alert()
        node.add_step(COLLEAGUE, alert, "comment", text="frame 1")
        node.add_step(OUTSIDER, alert, "reply", answer="Not ours")
        assert list_kinds(node, SENDER) == list_kinds(node, ADDRESSEE) == []

    def test_addressee_of_a_marked_alert_is_rung_for_what_may_be_a_stop_or_urgent(self, node):
        alert = mask(node.add_alert())
        mask(node.add_step(OUTSIDER, alert, "sighting"))
        mask(node.add_step(SENDER, alert, "comment"))
        assert list_kinds(node, ADDRESSEE) == ["sighting", "comment"]

    def test_sender_who_has_moved_to_another_unit_still_learns_of_a_sighting(self, node):
        node.add_step(ADDRESSEE, node.add_alert(), "sighting", outcome="seen")
        assert list_kinds(node, SENDER | {"unit": "imt-4"}) == ["seen"]

    def test_officers_without_a_unit_do_not_get_each_others_sightings(self, node):
        sender, stranger = make_author("one", "mia", ""), make_author("another", "sss", "")
        node.add_step(ADDRESSEE, node.add_alert(sender), "sighting", outcome="seen")
        assert (list_kinds(node, sender), list_kinds(node, stranger)) == (["seen"], [])

    @pytest.mark.parametrize("officer", [SENDER, COLLEAGUE], ids=["first", "update"])
    def test_sighting_on_a_replaced_alert_reaches_both_senders_on_the_card_of_the_update(self, node, officer):
        alert = node.add_alert()
        update = node.add_update(alert, COLLEAGUE)
        node.add_step(ADDRESSEE, alert, "sighting", outcome="seen")
        assert [(signal.kind, signal.record) for signal in hear(node, officer)] == [("seen", update)]

    def test_update_of_one_alert_does_not_hide_the_stop_on_another(self, node):
        alerts = node.add_alert(), node.add_alert()
        node.add_update(alerts[0])
        for alert in alerts:
            node.add_step(ADDRESSEE, alert, "sighting", outcome="stopped")
        assert list_kinds(node, SENDER) == ["stopped", "stopped"]

    def test_urgent_comment_rings_although_its_alert_was_replaced_meanwhile(self, node):
        alert = node.add_alert()
        node.add_step(SENDER, alert, "comment", text="Armed", urgent=True)
        node.add_update(alert)
        assert [signal.kind for signal in hear(node, ADDRESSEE)] == ["comment"]

    def test_card_says_when_the_target_was_seen_only_if_that_was_earlier(self, node):
        alert = node.add_alert()
        for seen_at in ("2026-03-14T14:53:00Z", "2026-03-14T09:00:00Z"):
            node.add_step(ADDRESSEE, alert, "sighting", outcome="seen", place="Boysun", seen_at=seen_at)
        at_once, earlier = (signal.text for signal in hear(node, SENDER))
        assert at_once == "Boysun"
        assert earlier.startswith("Boysun, 2026-03-14")

    def test_card_of_a_sighting_without_details_is_not_blank(self, node):
        node.add_step(ADDRESSEE, node.add_alert(), "sighting", outcome="stopped")
        assert "stopped" in hear(node, SENDER)[0].text

    def test_exercise_does_not_count_an_alert_as_read_when_only_a_phone_has_looked(self, node):
        alert = node.add_alert()
        node.add_step(ADDRESSEE, alert, "sighting", outcome="stopped")
        hear(node, SENDER, is_shown=False)
        assert node.list_shown_ids() == set()
        hear(node, SENDER)
        assert node.list_shown_ids() == {alert["id"]}

    def test_no_alert_is_lost_among_more_than_one_request_holds(self, node):
        alert = node.add_alert()
        later_ids = [f"{2**256 - 1 - number:x}" for number in range(LIMIT_MAX)]
        assert node.make_listener(SENDER).load_states([alert["id"], *later_ids]) == {alert["id"]: alert}


class TestRequests:
    def ask(self, node, author=SENDER, urgency="urgent", states=None):
        row = node.add_entry(author, "rfi")
        del row["fields"]  # the row of a board has none
        units = [{"unit": unit, "state": state} for unit, state in (states or {"scc-hq": "open"}).items()]
        row.update(question="Whose car?", urgency=urgency, units=units, amendments=[])
        return row

    @pytest.mark.parametrize("state", ["undelivered", "open", "acknowledged"])
    def test_card_has_the_question_until_the_unit_has_answered(self, node, state):
        self.ask(node, states={"scc-hq": state})
        assert [signal.text for signal in hear(node, ADDRESSEE)] == ["Whose car?"]

    def test_unit_that_has_answered_has_no_card_while_another_still_owes_its_answer(self, node):
        self.ask(node, states={"scc-hq": "answered", "sss-hq": "open"})
        assert (list_kinds(node, ADDRESSEE), list_kinds(node, OUTSIDER)) == ([], ["request"])

    def test_request_that_is_no_longer_urgent_has_no_card(self, node):
        self.ask(node, urgency="normal")
        assert list_kinds(node, ADDRESSEE) == []

    def test_request_to_ones_own_unit_rings_only_the_teammates(self, node):
        self.ask(node, states={"mia-hq": "open"})
        assert (list_kinds(node, SENDER), list_kinds(node, TEAMMATE)) == ([], ["request"])

    def test_changed_question_is_new_to_an_officer_who_has_dismissed_it(self, node):
        request = self.ask(node)
        [dismissed] = hear(node, ADDRESSEE)
        request["amendments"] = ["ab" * 32]
        assert hear(node, ADDRESSEE)[0].places.keys() > dismissed.places.keys()


class TestAnswers:
    def answer(self, node, author=ADDRESSEE):
        request = node.add_record(SENDER, "rfi", to=["scc-hq"], urgency="urgent")
        return request, node.add_step(author, request, "reply", answer="Olimov's")

    def test_answer_rings_only_the_unit_that_has_asked(self, node):
        self.answer(node)
        assert (list_kinds(node, TEAMMATE), list_kinds(node, OUTSIDER)) == (["answer"], [])

    def test_answer_to_a_marked_request_rings(self, node):
        for row in self.answer(node):
            mask(row)
        assert list_kinds(node, SENDER) == ["answer"]

    def test_answer_of_an_officer_without_a_unit_rings(self, node):
        self.answer(node, ADDRESSEE | {"unit": ""})
        assert list_kinds(node, SENDER) == ["answer"]

    @pytest.mark.parametrize(
        "change",
        [{"cause": "retracted"}, {"fields": {"to": ["scc-hq"], "urgency": "normal"}}, {"type": "intel"}],
        ids=["retracted", "not urgent", "no request"],
    )
    def test_answer_that_nobody_urgently_awaits_does_not_ring(self, node, change):
        request, _reply = self.answer(node)
        request.update(change)
        assert list_kinds(node, SENDER) == []

    @pytest.mark.parametrize("change", [{"type": "comment"}, {"time_ms": NOW_MS - NEWS_MS}], ids=["comment", "old"])
    def test_comment_or_an_answer_of_last_week_is_not_announced_as_the_answer(self, node, change):
        _request, reply = self.answer(node)
        reply.update(change)
        assert list_kinds(node, SENDER) == []
