"""Which seizures the sender of an alert is told of, from one look to the next."""

from types import SimpleNamespace

import pytest

from node.app.alerts.seizure_matches import hear_marked_seizures, hear_seizures
from protocol import list_limits
from tests.support.row_node import ADDRESSEE, OUTSIDER, SENDER, RowNode

PLATE, OTHER_PLATE = "01A777BC", "75K123MA"


class SendersNode(RowNode):
    def __init__(self, folder):
        super().__init__()
        home = SimpleNamespace(exercise=False, of_account=folder.joinpath)
        self._session = SimpleNamespace(home=home, own_key=lambda: None)

    def want(self, target=PLATE, author=SENDER, **fields):
        return self.add_alert(author, targets=[target], **fields)

    def seize(self, author=ADDRESSEE, **fields):
        return self.add_record(author, "seizure", **(fields or {"vehicles": [PLATE]}))

    def hear(self, *, has_key=True):
        sent = {"sent": self._list_sent_ids(), "node": "ab"}
        return hear_seizures(self._session, self.make_listener(SENDER), sent, has_key=has_key)

    def look(self, *, has_key=True):
        return [(signal.entry, signal.record) for signal in self.hear(has_key=has_key)]

    def look_with_purpose(self):
        listener = self.make_listener(SENDER, purpose={"why": "case 7"})
        signals = hear_marked_seizures(self._session, listener, self._list_sent_ids())
        return sorted(((signal.entry, signal.record) for signal in signals), key=lambda pair: pair[0]["seq"])

    def _list_sent_ids(self):
        return [row["id"] for row in self._list_readable() if (row["type"], row["author"]) == ("alert", SENDER)]


@pytest.fixture
def node(tmp_path):
    return SendersNode(tmp_path)


def mark(row):
    row["marked"] = "AMBER"
    return row


class TestWhatMatches:
    @pytest.mark.parametrize("fields", [{"vehicles": [PLATE]}, {"concealment": f"in the tank of the Cobalt {PLATE}"}])
    def test_plate_in_a_field_or_only_in_the_text_tells_the_sender(self, node, fields):
        alert, seizure = node.want(), node.seize(**fields)
        assert node.look() == [(seizure, alert)]

    def test_seizure_that_arrives_after_two_weeks_without_a_link_tells_the_sender(self, node):
        alert, seizure = node.want(), node.seize()
        for row in (alert, seizure):
            row["time_ms"] -= 14 * 86_400_000
        assert node.look() == [(seizure, alert)]

    def test_card_says_what_was_seized(self, node):
        node.want()
        node.seize()["summary"] = "heroin 1 kg"
        assert [signal.text for signal in node.hear()] == [f"{PLATE}, heroin 1 kg"]

    def test_alert_that_was_sent_after_a_seizure_is_not_answered_by_it(self, node):
        node.seize()
        node.want()
        assert node.look() == []

    @pytest.mark.parametrize("is_late", [True, False])
    def test_older_seizure_tells_the_sender_only_if_it_arrived_after_the_alert(self, node, is_late):
        seizure, alert = node.seize(), node.want()
        seizure["arrival"], alert["arrival"] = (2, 1) if is_late else (1, 2)
        assert node.look() == ([(seizure, alert)] if is_late else [])

    def test_alert_that_was_made_from_a_seizure_is_not_answered_by_it_whatever_the_clocks_say(self, node):
        alert, seizure = node.want(), node.seize()
        alert["links"] = [{"to": seizure["id"]}]
        assert node.look() == []

    @pytest.mark.parametrize("status", ["test", "exercise"])
    def test_drill_is_not_answered_by_a_real_seizure(self, node, status):
        node.want(status=status)
        node.seize()
        assert node.look() == []

    def test_import_tells_of_last_nights_seizure_but_not_of_last_years(self, node):
        alert = node.want()
        node.seize(vehicles=[PLATE], import_id="1", seized_at="2025-03-13T22:00:00Z")
        fed = node.seize(vehicles=[PLATE], import_id="2", seized_at="2026-03-13T22:00:00Z")
        assert node.look() == [(fed, alert)]
        fed["state"] = "retracted"  # the import is undone
        assert node.look() == []

    def test_sender_of_many_alerts_is_told_of_each_match_with_their_own_and_of_no_other(self, node):
        first, second = node.want(), node.want(OTHER_PLATE)
        node.want("10B555CA")
        node.want(author=OUTSIDER)
        node.seize(vehicles=[PLATE, OTHER_PLATE])
        assert sorted(alert["seq"] for _seizure, alert in node.look()) == [first["seq"], second["seq"]]

    @pytest.mark.parametrize("change", [{"author": SENDER}, {"state": "retracted"}], ids=["own", "retracted"])
    def test_seizure_that_gives_no_card_does_not_crowd_out_one_that_does(self, node, monkeypatch, change):
        monkeypatch.setattr(list_limits, "CARD_REQUESTS", 1)
        alert, seizure = node.want(), node.seize()
        node.look()
        node.seize().update(change)
        assert node.look() == [(seizure, alert)]

    def test_alerts_that_name_each_other_do_not_hang_the_cards(self, node):
        alert = node.want()
        update = node.add_update(alert)
        alert["follows"] = [{"id": update["id"], "author": update["author"]}]
        seizure = node.seize()
        assert node.look() == [(seizure, update)]


class TestFromLookToLook:
    def test_cards_stay_while_further_ones_come(self, node):
        alert, pairs = node.want(), []
        for _look in range(3):
            pairs.append((node.seize(), alert))
            assert node.look() == pairs

    @pytest.mark.parametrize(
        ("changed", "change"),
        [
            ("seizure", {"state": "retracted"}),
            ("seizure", {"fields": {"vehicles": [OTHER_PLATE]}}),
            ("alert", {"state": "ended", "cause": "cancelled"}),
            ("alert", {"fields": {"targets": [PLATE], "status": "test"}}),
        ],
        ids=["retracted", "plate corrected", "cancelled", "only a test"],
    )
    def test_card_goes_when_it_is_no_longer_true(self, node, changed, change):
        rows = {"alert": node.want(), "seizure": node.seize()}
        assert node.look()
        rows[changed].update(change)
        assert node.look() == []

    @pytest.mark.parametrize("hidden", ["seizure", "alert"])
    def test_card_outlasts_a_look_by_a_locked_phone_that_cannot_decrypt_its_records(self, node, hidden):
        first_alert, second_alert = node.want(), node.want(OTHER_PLATE)
        first_seizure = node.seize()
        node.look()
        rows = {"alert": second_alert, "seizure": node.seize(vehicles=[OTHER_PLATE])}
        pairs = node.look()
        node.unreadable = [rows[hidden]]
        assert node.look(has_key=False) == [(first_seizure, first_alert)]
        node.unreadable = []
        assert node.look() == pairs

    @pytest.mark.parametrize("late", ["seizure", "alert"])
    def test_record_whose_key_comes_late_is_compared_then(self, node, late):
        node.want(OTHER_PLATE)
        rows = {"alert": node.want(), "seizure": node.seize()}
        rows[late]["sealed"], node.unreadable = True, [rows[late]]
        assert node.look() == []
        node.unreadable = []
        assert node.look() == [(rows["seizure"], rows["alert"])]

    def test_each_look_asks_only_for_what_has_arrived_since_the_last(self, node):
        for write in (node.want, lambda: node.seize(vehicles=[OTHER_PLATE])):
            last_row = write()
            node.look()
            node.requests.clear()
            node.look()
            assert [(op, fields["after"]) for op, fields in node.requests] == [("new_seizures", last_row["seq"])]

    def test_exercise_does_not_count_a_seizure_as_read_that_was_only_compared(self, node):
        node.want()
        node.seize(vehicles=[OTHER_PLATE])
        assert (node.look(), node.list_shown_ids()) == ([], set())


class TestMarkedRecords:
    @pytest.mark.parametrize(
        ("target", "fields"),
        [
            (PLATE, {"vehicles": [PLATE]}),
            ("Олимов Бахтиёр", {"suspects": ["Olimov Baxtiyor"]}),
            ("90 123 45 67", {"phones": ["+998901234567"]}),
            ("+49 151 1234 5678", {"phones": ["+4915112345678"]}),
        ],
        ids=["plate", "name", "phone", "foreign phone"],
    )
    def test_reader_with_a_purpose_is_told_of_a_marked_seizure(self, node, target, fields):
        alert, seizure = node.want(target), mark(node.seize(**fields))
        assert (node.look(), node.look_with_purpose()) == ([], [(seizure, alert)])

    def test_marked_alert_is_answered_by_plain_and_marked_seizures_of_others(self, node):
        alert, plain, marked = mark(node.want()), node.seize(), mark(node.seize())
        node.seize(SENDER)
        assert node.look_with_purpose() == [(plain, alert), (marked, alert)]
