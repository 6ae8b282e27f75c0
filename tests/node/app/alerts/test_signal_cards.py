"""Who gets a card for a sighting, an urgent comment, a seizure or an urgent request, and how often it rings."""

import time
from concurrent.futures import ThreadPoolExecutor
from itertools import count
from pathlib import Path

import pytest

import hamkor
from node.app.alerts import signal_cards
from node.app.alerts.alarm_cards import dismiss, load_alarm_cards
from node.app.alerts.ring_limit import RING_PAUSE_MS
from node.app.alerts.signal_cards import load_signal_cards, reveal_marked
from node.app.alerts.signal_memory import RememberedSignalCard, dismiss_signals, read_signal_memory
from node.app.core.officer_files import looked, read_seen
from node.app.core.session import Session
from node.app.reading.linked import load_states_by_id
from node.app.reading.reader import open_reading
from node.app.records.steps import retract
from protocol import list_limits
from tests.support.sealed_town import PASSPHRASE
from tests.support.writing_officers import KARIMOV, MARKED, SAIDOV, TOSHEVA, UMAROV, town

__all__ = ["town"]

pytestmark = pytest.mark.usefixtures("town")
slower = [pytest.mark.medium]
SEALINGS = [None, pytest.param(["mia-hq", "scc-hq", "sss-hq"], marks=slower)]
ITEMS = [{"substance": "heroin", "amount": "1", "unit": "kg", "form": "powder"}]
_numbers = count(100)


def list_cards(officer, *records):
    """Return an officer's cards about these records. A purpose of theirs reveals the marked ones."""
    session = officer.start_session()
    with open_reading(session) as node:
        cards = load_signal_cards(session, node, session.officer.unit)
        cards = reveal_marked(session, node, session.officer.unit, cards)
    return [card for card in cards if card.row["id"] in records]


def list_kinds(officer, *records):
    return sorted(card.kind for card in list_cards(officer, *records))


def dismiss_all(officer, *records):
    dismiss(officer.start_session(), [name for card in list_cards(officer, *records) for name in card.names])


def new_plate():
    return f"01K{next(_numbers)}MA"


def send(readers=None, by=KARIMOV, **fields):
    """Send an alert to Tosheva's and Umarov's units. The node is mia-hq's, and so reads all that Karimov seals."""
    alert = {
        "kind": "alert",
        "status": "actual",
        "to": ["scc-hq", "sss-hq"],
        "instruction": "Stop",
        "targets": [new_plate()],
    }
    return by.add("alert", readers, **(alert | fields))


def seize(readers=None, **fields):
    return TOSHEVA.add(
        "seizure", readers, **({"seized_at": "2026-03-14 22:40", "region": "UZ-SU", "items": ITEMS} | fields)
    )


def ask(readers=None, **fields):
    return KARIMOV.add("rfi", readers, **({"to": ["scc-hq"], "question": "Whose?", "urgency": "urgent"} | fields))


def let_the_pause_pass(monkeypatch):
    later_ms = signal_cards.machine_ms() + RING_PAUSE_MS
    monkeypatch.setattr(signal_cards, "machine_ms", lambda: later_ms)


@pytest.mark.parametrize("readers", SEALINGS)
def test_stop_reaches_the_sender_and_the_other_addressees_and_a_mere_sighting_only_the_sender(readers):
    alert = send(readers)
    TOSHEVA.step(alert, "sighting", outcome="seen")
    assert [list_kinds(officer, alert) for officer in (KARIMOV, UMAROV)] == [["seen"], []]
    TOSHEVA.step(alert, "sighting", outcome="stopped", place="Boysun")
    [sent], [received] = (
        [card for card in list_cards(one, alert) if card.kind == "stopped"] for one in (SAIDOV, UMAROV)
    )
    assert (sent.may_cancel, received.may_cancel, bool(sent.ring), bool(received.ring)) == (True, False, True, True)
    assert "Boysun" in received.latest[-1].text
    assert list_kinds(TOSHEVA, alert) == []


@pytest.mark.medium
def test_card_rings_once_in_ten_minutes_for_each_agency_and_further_sightings_update_it(monkeypatch):
    alert = send()
    TOSHEVA.step(alert, "sighting", outcome="seen", place="Boysun")
    [first] = list_cards(KARIMOV, alert)
    TOSHEVA.step(alert, "sighting", outcome="seen", place="Denov")
    [updated] = list_cards(KARIMOV, alert)
    assert (updated.ring, updated.latest[-1].text) == (first.ring, "Denov")
    dismiss(KARIMOV.start_session(), first.names)
    assert [(card.ring, len(card.signals)) for card in list_cards(KARIMOV, alert)] == [("", 1)]
    UMAROV.step(alert, "sighting", outcome="seen")
    assert sorted(bool(card.ring) for card in list_cards(KARIMOV, alert)) == [False, True]
    dismiss_all(KARIMOV, alert)
    let_the_pause_pass(monkeypatch)
    assert list_cards(KARIMOV, alert) == []
    TOSHEVA.step(alert, "sighting", outcome="seen")
    assert list_cards(KARIMOV, alert)[0].ring not in ("", first.ring)


def test_clock_that_was_set_back_does_not_silence_a_card():
    told = RememberedSignalCard().with_news({"a": 1}, 100 * RING_PAUSE_MS)
    assert told.with_news({"a": 2}, 101 * RING_PAUSE_MS - 1).ring_count == 1
    assert told.with_news({"a": 2}, 50 * RING_PAUSE_MS).ring_count == 2


@pytest.mark.parametrize("text", ["", "[1]", '{"a": 1}', '{"a": {"ring_count": "x"}}'])
def test_damaged_memory_and_odd_names_are_ignored(text):
    session = UMAROV.start_session()
    Path("Umarov.key.signals").write_text(text)
    dismiss_signals(session, ["signal", f"signal {'0' * 16} {'0' * 16}:{'9' * 99}", f"signal {'0' * 16} {'0' * 16}:1"])
    assert read_signal_memory(session) == {}


@pytest.mark.medium
def test_only_an_urgent_comment_of_the_sending_agency_gets_a_card():
    alert = send()
    SAIDOV.step(alert, "comment", text="frame 1")
    TOSHEVA.step(alert, "comment", text="Run", urgent=True)
    assert list_cards(UMAROV, alert) == []
    KARIMOV.step(alert, "comment", text="Armed", urgent=True)
    for frame in range(list_limits.CARD_ENTRIES):
        KARIMOV.step(alert, "comment", text=f"frame {frame}")
    assert [signal.text for card in list_cards(UMAROV, alert) for signal in card.signals] == ["Armed"]


@pytest.mark.parametrize("readers", SEALINGS)
def test_urgent_request_and_its_answer_get_cards(readers):
    urgent, normal = ask(readers), ask(readers, urgency="normal")
    assert [card.row["id"] for card in list_cards(TOSHEVA, urgent, normal) if card.ring] == [urgent]
    UMAROV.step(urgent, "reply", answer="Not asked")
    assert list_cards(KARIMOV, urgent) == []
    for request in (urgent, normal):
        TOSHEVA.step(request, "reply", answer="Olimov's")
    assert list_cards(TOSHEVA, urgent) == []
    assert [(card.kind, card.row["id"]) for card in list_cards(KARIMOV, urgent, normal)] == [("answer", urgent)]


class TestOverTime:
    pytestmark = slower

    def test_limit_holds_for_a_chain_and_an_ended_chain_rings_nobody(self, town, monkeypatch):
        alert = send()
        TOSHEVA.step(alert, "sighting", outcome="stopped")
        [first] = list_cards(KARIMOV, alert)
        update = town.json(f"alert send --update {alert} Follow", "Karimov")["ids"][0]
        TOSHEVA.step(update, "sighting", outcome="stopped")
        assert [card.ring for card in list_cards(KARIMOV, alert, update)] == [first.ring]
        let_the_pause_pass(monkeypatch)
        TOSHEVA.step(alert, "sighting", outcome="stopped")
        assert [(card.told.ring_count, len(card.signals)) for card in list_cards(KARIMOV, alert, update)] == [(2, 3)]
        town.ok(f"alert cancel {update} found", "Karimov")
        UMAROV.step(update, "sighting", outcome="stopped")
        assert list_cards(KARIMOV, alert, update) == []

    def test_comment_that_is_withdrawn_and_restored_cannot_ring_at_will(self, town):
        alert = send()
        comment = town.json(f"comment {alert} Armed --urgent", "Karimov")["ids"][0]
        assert list_cards(UMAROV, alert)[0].ring
        town.ok(f"retract {comment} mistake", "Karimov")
        [withdrawal] = list_cards(UMAROV, alert)
        town.ok(f"retract {comment} --undo", "Karimov")
        assert [card.ring for card in list_cards(UMAROV, alert)] == ["", withdrawal.ring]

    def test_sealed_urgent_comment_on_a_plain_alert_reaches_only_its_readers(self, town):
        alert = send(by=TOSHEVA, to=["mia-hq", "sss-hq"])
        town.ok(f"comment {alert} Armed --urgent --to Umarov --yes", "Tosheva")
        assert [list_kinds(officer, alert) for officer in (UMAROV, KARIMOV)] == [["comment"], []]

    def test_request_that_becomes_urgent_or_changes_is_a_card_again(self):
        request = ask(urgency="normal")
        KARIMOV.fix(request, urgency="urgent")
        assert list_kinds(TOSHEVA, request) == ["request"]
        dismiss_all(TOSHEVA, request)
        assert list_cards(TOSHEVA, request) == []
        KARIMOV.fix(request, question="Where?")
        assert [card.ring for card in list_cards(TOSHEVA, request)] == [""]

    def test_cards_of_a_marked_alert_do_not_depend_on_what_its_steps_say(self):
        def look(outcome, **comment):
            alert = send(handling=MARKED, precedence="flash" if comment else "routine")
            TOSHEVA.step(alert, "sighting", outcome=outcome, place="Boysun")
            KARIMOV.step(alert, "comment", text="Armed", **comment)
            cards = [card for officer in (SAIDOV, UMAROV) for card in list_cards(officer, alert)]
            assert "Boysun" not in repr(cards)
            revealed = list_kinds(UMAROV.with_options(why="case 7"), alert)
            return [(card.kind, bool(card.ring), card.precedence, card.may_cancel) for card in cards], revealed

        (calm, calm_revealed), (grave, grave_revealed) = look("seen"), look("stopped", urgent=True)
        assert calm == grave != []
        assert (calm_revealed, grave_revealed) == ([], ["comment", "stopped"])

    @pytest.mark.parametrize("readers", [None, ["mia-hq"], ["Karimov"]])
    def test_new_seizure_that_names_a_target_tells_the_sender(self, readers):
        plate = new_plate()
        seize(vehicles=[plate])  # because of which the alert is sent
        by_plate, by_name = send(targets=[f"white Nexia {plate}"]), send(targets=["Олимов Бахтиёр 1985"])
        assert list_cards(KARIMOV, by_plate, by_name) == []
        seizure = seize(readers, vehicles=[plate], suspects=["Olimov Baxtiyor 1985"])
        cards = list_cards(KARIMOV, by_plate, by_name)
        assert [(card.kind, card.latest[-1].entry["id"], card.may_cancel) for card in cards] == [
            ("seizure", seizure, True)
        ] * 2
        assert list_cards(UMAROV, by_plate) == []
        TOSHEVA.fix(seizure, vehicles=[new_plate()])
        assert list_cards(KARIMOV, by_plate) == []

    @pytest.mark.parametrize(("readers", "mark"), [(None, {}), (["mia-hq"], {}), (None, {"handling": MARKED})])
    def test_plate_that_is_added_to_an_older_seizure_tells_the_sender(self, readers, mark):
        known_plate, added_plate = new_plate(), new_plate()
        seizure = seize(readers, vehicles=[known_plate], **mark)
        because_of_it, other = send(targets=[known_plate]), send(targets=[added_plate])
        sender = KARIMOV.with_options(why="case 7") if mark else KARIMOV
        assert list_cards(sender, because_of_it, other) == []
        TOSHEVA.with_options(why="case 7").fix(seizure, vehicles=[known_plate, added_plate])
        assert [(card.kind, card.row["id"]) for card in list_cards(sender, because_of_it, other)] == [
            ("seizure", other)
        ]

    @pytest.mark.parametrize(("readers", "mark"), [(None, {}), (["mia-hq"], {}), (None, {"handling": MARKED})])
    def test_older_seizure_that_arrives_after_the_alert_tells_the_sender(self, readers, mark, monkeypatch):
        alert = send(targets=[plate := new_plate()])
        with monkeypatch.context() as patch:
            real_ns = time.time_ns
            patch.setattr(time, "time_ns", lambda: real_ns() - 60 * 10**9)
            seizure = seize(readers, vehicles=[plate], **mark)
        sender = KARIMOV.with_options(why="case 7") if mark else KARIMOV
        with open_reading(sender.start_session()) as node:
            states = load_states_by_id(node, [alert, seizure], {})
        assert states[seizure]["time_ms"] < states[alert]["time_ms"]
        assert list_kinds(sender, alert) == ["seizure"]

    def test_seizure_that_the_sender_cannot_read_or_an_old_import_gives_no_card(self):
        alert = send(targets=[plate := new_plate()])
        seize(["sss-hq"], vehicles=[plate])
        seize(vehicles=[plate], import_file="2025.xlsx")
        assert list_cards(KARIMOV, alert) == []
        fed = seize(vehicles=[plate], import_file="register", seized_at="now")
        assert [signal.entry["id"] for card in list_cards(KARIMOV, alert) for signal in card.signals] == [fed]

    @pytest.mark.parametrize("marked", ["seizure", "alert"])
    def test_match_with_a_marked_record_appears_only_in_a_logged_reading(self, town, marked):
        handling = {name: {"handling": MARKED} if name == marked else {} for name in ("seizure", "alert")}
        alert = send(targets=[plate := new_plate()], **handling["alert"])
        ids = {"alert": alert, "seizure": seize(vehicles=[plate], **handling["seizure"])}
        assert list_cards(KARIMOV, alert) == []
        [card] = list_cards(KARIMOV.with_options(why=f"the {marked}", command="news"), alert)
        assert (card.kind, card.ring) == ("seizure", "")
        assert f"the {marked}" in town.ok(f"consultations {ids[marked]}", "Karimov")
        assert list_cards(KARIMOV, alert) == []

    def test_locked_device_has_no_card_that_needs_the_key_and_does_not_end_its_ring(self):
        alert = send(["Umarov"], by=TOSHEVA, to=["sss-hq"])
        TOSHEVA.step(alert, "sighting", outcome="stopped")
        [card] = list_cards(UMAROV, alert)
        locked = Session(home_option=Path("mia-hq"), key_option=Path("Umarov.key"))
        with locked.node() as node:
            assert alert not in [other.row["id"] for other in load_signal_cards(locked, node, "sss-hq")]
        assert [other.ring for other in list_cards(UMAROV, alert)] == [card.ring]

    def test_flash_alert_comes_first_behind_any_number_of_newer_ones(self, monkeypatch):
        monkeypatch.setattr(list_limits, "PAGE_OWED", 2)
        flash, priority = send(precedence="flash"), send(precedence="priority")
        routine = [send() for _number in range(3)]
        session = UMAROV.start_session()
        with open_reading(session) as node:
            cards = load_alarm_cards(session, node, "sss-hq").cards
        assert [card.row["id"] for card in cards[:3]] == [flash, priority, routine[-1]]

    def test_news_and_the_library_show_the_same_cards_and_leave_them_on_the_page(self, town):
        alert = send(targets=[plate := new_plate()])
        town.ok("news --limit 1000", "Saidov")
        town.ok(f"alert sighting {plate} stopped --place Boysun", "Tosheva")
        cards = hamkor.Client("mia-hq", key="Saidov.key", passphrase=PASSPHRASE).cards()
        assert town.json("news", "Saidov")["cards"] == [
            card for card in cards if (card["kind"], card["record"]) == ("stopped", alert)
        ]
        news = town.ok("news", "Saidov")
        assert ("TARGET STOPPED" in news, news.count("Boysun"), f"alert cancel {alert[:7]}" in news) == (True, 1, True)
        assert "Boysun" not in town.run("news", "Saidov")[1]
        assert list_kinds(SAIDOV, alert) == ["stopped"]
        assert plate in town.ok("wanted --allow without-marked", "Saidov")


def take_back(officer, step, *, undo=False):
    retract(officer.start_session(), id_=step, reason=[] if undo else ["wrong truck"], undo=undo)


@pytest.mark.medium
def test_ring_that_the_pause_holds_back_comes_once_when_it_ends(monkeypatch):
    alert = send()
    rings = []
    for text in ("Turned", "Armed"):
        KARIMOV.step(alert, "comment", text=text, urgent=True)
        rings.append(list_cards(UMAROV, alert)[0].ring)
    for _pause in range(2):
        let_the_pause_pass(monkeypatch)
        rings.append(list_cards(UMAROV, alert)[0].ring)
    assert rings[0] == rings[1] != rings[2] == rings[3]


@pytest.mark.parametrize(
    ("readers", "mark"),
    [
        (None, {}),
        pytest.param(None, {"handling": MARKED}, marks=slower),
        pytest.param(["mia-hq", "scc-hq", "sss-hq"], {}, marks=slower),
    ],
)
def test_whoever_had_a_card_for_a_stop_is_told_of_its_withdrawal_and_of_its_return(readers, mark):
    alert, sender = send(readers, **mark), KARIMOV.with_options(why="case 7")
    stop = TOSHEVA.step(alert, "sighting", outcome="stopped", place="Boysun")
    dismiss_all(sender, alert)
    take_back(TOSHEVA, stop)
    [card] = list_cards(sender, alert)
    assert (card.title, card.may_cancel, bool(card.ring)) == ("REPORT WITHDRAWN", False, True)
    assert card.latest[-1].text == "«target stopped: Boysun» is withdrawn: wrong truck"
    assert ("Boysun" in repr(list_cards(KARIMOV, alert))) == (not mark)
    assert list_cards(UMAROV.with_options(why="case 7"), alert) == []
    take_back(TOSHEVA, stop, undo=True)
    assert [card.title for card in list_cards(sender, alert)] == ["REPORT RESTORED"]


@pytest.mark.medium
def test_sender_who_has_cancelled_for_a_wrong_stop_learns_that_nobody_is_looking(town):
    alert = send()
    stop = TOSHEVA.step(alert, "sighting", outcome="stopped")
    town.ok(f"alert cancel {alert} found", "Karimov")
    take_back(TOSHEVA, stop)
    assert "nobody is looking" in list_cards(KARIMOV, alert)[0].latest[-1].text


def test_screens_that_note_what_was_seen_at_the_same_time_lose_nothing():
    names = [f"node {number}" for number in range(40)]
    with ThreadPoolExecutor(8) as pool:
        [*pool.map(lambda name: looked(UMAROV.start_session(), name, 1, 1), names)]
    assert read_seen(UMAROV.start_session()).keys() >= {*names}


def test_stop_that_crossed_an_update_which_the_node_cannot_read_still_reaches_the_sender(town):
    alert = send(by=TOSHEVA, to=["sss-hq"])
    update = town.json(f"alert send --update {alert} --sealed More --yes --allow not-wanted", "Tosheva")["ids"][0]
    UMAROV.step(alert, "sighting", outcome="stopped")
    assert list_kinds(TOSHEVA, update) == ["stopped"]
    town.ok(f"alert cancel {update} Found --yes", "Tosheva")
    assert list_kinds(TOSHEVA, alert, update) == []
