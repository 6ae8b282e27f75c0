"""An officer at a terminal hears what the node knows: sent or not, what waits, what is sealed; and loses no text."""

import getpass
import os
import re
import signal
import sys
from types import SimpleNamespace

import pytest

from keys.keyfile import load_key_file
from node.app.network import delivery as sending
from node.cli import main
from node.client import open_node
from node.client.delivery import await_delivery
from tests.support.cluster import until
from tests.support.office import Office
from tests.support.terminal import Terminal

pytestmark = pytest.mark.live
ANSWER = "Two men crossed in it on 16.12 at 04:10 (o'zi; ha). " * 3 + "Rustamov is armed. Do NOT stop the truck alone"


@pytest.fixture(scope="module")
def office(tmp_path_factory):
    made = Office(tmp_path_factory.mktemp("roadside"))
    made.start_with_short_pauses()
    yield made
    made.cluster.stop()


@pytest.fixture
def sit(office, monkeypatch):
    """Runs a command of officer N at node N on a terminal; gives the screen as one line. typed None: by `input`."""
    monkeypatch.setattr(
        sending, "await_delivery", lambda node, id_, units, wait_s: await_delivery(node, id_, units, wait_s * 30)
    )
    monkeypatch.setattr("node.client.delivery._POLL_S", 0.015)
    monkeypatch.setenv("COLUMNS", "80")
    monkeypatch.setenv("LINES", "40")

    def run(at, *words, typed=(), secrets=("a long secret",), status=0):
        screen, lines, passphrases = Terminal(), iter(typed or ()), iter(secrets)
        ours, theirs = os.openpty()
        with monkeypatch.context() as patch, open(ours), open(theirs) as keyboard:  # noqa: PTH123
            for name, stream in (("stdin", keyboard), ("stdout", screen), ("stderr", screen)):
                patch.setattr(sys, name, stream)
            patch.setenv("HAMKOR_KEY", str(office.keys[at]))
            for module in ("terminal.prompt", "terminal.prompter", "views.questionnaire"):
                if typed is not None:
                    patch.setattr(f"node.cli.{module}.line", lambda _prompt, there="": next(lines, "") or there)
            patch.setattr(getpass, "getpass", lambda _prompt: next(passphrases))
            # With --home, suggested commands would repeat the temporary folder, and its length would decide the width.
            patch.setenv("HAMKOR_HOME", str(office.nodes[at].home.path))
            assert main([*words]) == status, screen.getvalue()
        text = re.sub("\x1b\\[[0-9]*m", "", screen.getvalue())
        assert max(map(len, text.split("\n"))) <= 80
        return " ".join(text.split())

    return run


def id_in(screen):
    return re.search(r"\b[0-9a-f]{10}\b", screen)[0][:7]


@pytest.mark.medium
def test_answer_is_asked_for_outlives_wrong_passphrases_and_arrives_whole(sit, office):
    screen = sit(
        0, "ask", "unit-1", typed=["Whose 75B443KA? —sealed", "Whose 75B443KA?"], secrets=["a", "b", "a long secret"]
    )
    assert re.search(r"--sealed has no effect.*Wrong passphrase.*Sent to unit-1 at \d\d:\d\d", screen)
    assert "unlock" not in screen, "it would be refused, because the officers' keys are in one folder"
    asked = id_in(screen)
    screen = sit(1, "reply", asked, typed=[ANSWER, "n"], secrets="abc", status=4)
    assert re.match(r"To unit-0, in reply to: Whose 75B443KA\?.*Your text is saved", screen)
    assert "Sent to unit-0" in sit(1, "reply", asked)
    assert not list(office.folder.glob("*.unsigned"))
    office.settled()
    for words in ((), ("75B443KA",), ("show", asked), ("handover",), ("news",)):
        assert ANSWER in sit(0, *words), words


@pytest.mark.medium
def test_correction_outlives_wrong_passphrases(sit, office):
    record = office.write(0, "add", "case", "title=Termez", by=0)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("node.app.core.session.goes_on", lambda: False)
        assert "is saved" in sit(0, "fix", record, typed=["1", "Termiz"], secrets="abc", status=4)
    assert "Termez → Termiz" in sit(0, "fix", record)
    assert office.json(0, "show", record)["fields"]["title"] == "Termiz"


@pytest.mark.medium
def test_sent_is_said_only_when_another_node_holds_it(sit, office):
    with office.apart():
        screen = sit(1, "alert", "send", "--to=unit-0", "Two men fled")
        assert re.search(r"NOT SENT: no connection since [\d -]*\d\d:\d\d\. Use the phone", screen)
        unsent = f"NOT SENT YET: 1;.* alert {id_in(screen)} "
        assert re.search(rf"{unsent}.*NOT ACKNOWLEDGED by unit-0 \(not received yet\)", sit(1))
    until(lambda: office.nodes[1].ask("sent")["unsent"] == 0, "it goes by itself")
    sit(0, "news")
    assert f"Two men fled hamkor alert ack {id_in(screen)}" in sit(0)
    sit(0, "alert", "ack", id_in(screen))
    office.settled()
    for at in (0, 1):
        assert "Two men fled" not in sit(at)
    office.nodes[1].process.send_signal(signal.SIGSTOP)  # the link seems to be there
    try:
        entry = bytes.fromhex(office.write(0, "add", "case", "title=x", by=0))
        with open_node(office.nodes[0].home) as node:
            assert await_delivery(node, entry, wait_s=0.3).text.startswith("NOT CONFIRMED")
    finally:
        office.nodes[1].process.send_signal(signal.SIGCONT)


@pytest.mark.medium
def test_a_node_that_only_carries_a_sealed_record_is_not_named_as_its_addressee(sit):
    screen = sit(0, "add", "case", "title=ours", "--to", "unit-0", "--yes")
    assert re.search(r"sealed\. A copy is at unit-1; only its readers", screen)
    assert "Sent to" not in screen


@pytest.mark.medium
def test_sealed_records_are_announced_and_can_cancel_a_plain_alert(sit, office):
    first = id_in(sit(1, "alert", "send", "--to=unit-0", "Stop 60C414DA"))
    sit(1, "alert", "send", "--cancel", first, "Our own source", "--sealed", "--yes")
    sit(1, "add", "case", "title=For your eyes", f"narrative={ANSWER}", "--to=officer 0", "--yes")
    office.settled()
    assert re.search(rf"{first} CANCELLED .*Our own source", sit(0, "60C414DA", secrets="abc", status=9))
    assert re.search(r"\[sealed\] CANCELLATION.*your key is needed to read them\): 1", sit(0, secrets=()))
    assert "For your eyes" not in sit(0, "news", secrets=[""])
    assert re.search(rf"\[sealed\] case file: For your eyes.*{re.escape(ANSWER)}", sit(0, "news"))
    assert "your key is needed" not in sit(0, secrets=())


@pytest.mark.medium
def test_form_takes_the_short_id_that_screens_show(sit, office):
    case = office.write(0, "add", "case", "title=Denov", by=0)
    screen = sit(0, "new", "evidence", typed=[case[:7], "bag", "E-1"])
    assert case not in screen
    assert office.json(0, "show", id_in(screen))["fields"]["record"] == case


@pytest.mark.medium
def test_correction_by_enter_alone_signs_nothing(sit):
    record = id_in(sit(0, "add", "seizure", "seized_at=14.03.2025 22:40", "region=Buxoro", "items=heroin 2 kg powder"))
    assert "nothing was changed" in sit(0, "fix", record, status=2)


@pytest.mark.medium
def test_a_search_says_at_once_that_the_link_is_dead(sit, office):
    assert sit(0, "find", "91 555 66 77", status=1).startswith("nothing on record here")
    sit(1, "alert", "send", "--to=unit-0", "Stop 30D515EA")
    office.settled()
    office.nodes[1].process.send_signal(signal.SIGSTOP)
    try:
        until(lambda: "NO CONNECTION since" in sit(0, "find", "91 555 66 77", status=1), "it says so")
        assert office.nodes[0].status()["peers"] == 1, "long before the link is ended"
        assert re.match(r"ON RECORD: 1 .*NO CONNECTION since", sit(0, "find", "30D515EA")), "it may be cancelled by now"
        assert "connected to 0 of 1" in sit(0, secrets=())
        assert "NO CONNECTION since" in sit(0, "handover")
        assert "NO CONNECTION" not in "".join(office.run(0, "find", "91 555 66 77")[1:])
    finally:
        office.nodes[1].process.send_signal(signal.SIGCONT)
    until(lambda: "NO CONNECTION" not in sit(0, "find", "91 555 66 77", status=1), "it answers again")


@pytest.mark.medium
def test_answer_back_goes_to_who_answered_and_stands_on_their_first_screen(sit, office):
    screen = sit(0, "ask", typed=["UNIT 1", "Whose Damas?"])
    assert "Every agency will read it. For these units only: hamkor ask unit-1 --sealed" in screen
    assert "To unit-1. Every agency will read it." in screen
    asked = id_in(screen)
    assert "erases" not in sit(1, "reply", asked, "Ours")
    sit(1, "news")
    assert sit(0, "reply", asked, "Which road?").startswith("To unit-1, in reply to:")
    office.settled()
    assert f"reply: Which road? to reply: hamkor reply {asked}" in sit(1, secrets=())
    sit(0, "reply", asked, "Our source is Vali", "--sealed", "--yes")
    office.settled()
    assert "Our source is Vali" in sit(1, "show", asked)


@pytest.mark.medium
def test_alert_is_begun_by_questions_and_cancelled_by_its_own_command(sit, office):
    first = id_in(sit(1, "alert", typed=["unit-0", "30A111AA", "", "Stop 30A111AA"]))
    assert f"to cancel it: hamkor alert cancel {first}" in sit(1, secrets=())
    office.settled()
    sit(0, "fix", first, "headline=Kamaz")  # which another agency can only propose
    assert sit(0, "find", "Kamaz").startswith("ON RECORD: 1 (alert)")
    sit(1, "alert", "cancel", first, "Found")
    office.settled()
    assert re.match(r"No longer wanted: .* NO LONGER IN FORCE: 1 \(alert CANCELLED\)", sit(0, "find", "30A111AA"))


@pytest.mark.medium
def test_exhibit_and_people_stand_in_news_and_handover(sit, office):
    exhibit = id_in(sit(0, "add", "evidence", "exhibit_no=7", "object=bag"))
    sit(0, "add", "seizure", "seized_at=22:40", "region=Buxoro", "items=opium 2 kg liquid", "suspects=Sobirov Anvar")
    sit(0, "evidence", "give", exhibit, "--to=Unit 1", "--seal=A1", "--mass=5")
    office.settled()
    for words in (("news",), ("handover",)):
        assert re.search(f"(?=.*Sobirov Anvar).*NOT TAKEN YET hamkor evidence take {exhibit}", sit(1, *words)), words
    assert "Sobirov Anvar · Bukhara Region to read the whole record: hamkor show" in sit(1, "find", "Собиров")


@pytest.mark.medium
def test_watch_alone_rings_once_for_what_comes_and_leaves_it_news(sit, office, monkeypatch):
    def ask():
        office.write(1, "ask", "unit-0", "Who drives 30K111KK?", by=1)
        until(lambda: "30K111KK" in sit(0), "it has come")

    def stop():
        raise KeyboardInterrupt

    turns = iter([ask, lambda: office.write(0, "add", "case", "title=Denov", by=0), lambda: None, stop])
    monkeypatch.setattr("node.cli.commands.read.watch.time", SimpleNamespace(sleep=lambda _s: next(turns)()))
    screen = sit(0, "watch", status=130)
    assert (screen.count("30K111KK"), "\a" in screen.partition("30K111KK")[2], "Denov" in screen) == (1, True, False)
    assert "30K111KK" in sit(0, "news")


@pytest.mark.parametrize("words", [("ask", "unit-1"), ("alert", "send", "--to=unit-1")])
@pytest.mark.medium
def test_who_does_not_want_all_to_read_it_seals_the_same_text(sit, office, monkeypatch, words):
    opened = load_key_file(office.keys[0], b"a long secret")
    monkeypatch.setattr("node.app.core.session.unprotected_key", lambda _path: opened)  # no passphrase is asked for
    text = f"Informer of {words[0]}"
    assert "nothing was written" in sit(0, *words, text, typed=["n"], secrets=(), status=1)
    screen = sit(0, *words, text, typed=["n", "y", "y"], secrets=())
    assert re.search(
        "Every agency will read it. To seal it for these units only, answer no.*who will be able to read it: .*unit-1",
        screen,
    )
    office.settled()
    [hit] = office.json(1, "find", f'"{text}"')["hits"]
    assert hit["sealed"]


@pytest.mark.medium
def test_giver_learns_that_less_was_taken(sit, office):
    exhibit = id_in(sit(0, "add", "evidence", "exhibit_no=8", "object=sack"))
    sit(0, "evidence", "give", exhibit, "--to=unit-1", "--seal=A1", "--mass=2350.5")
    office.settled()
    sit(1, "evidence", "take", exhibit, "--seal=A2", "--mass=2340", typed=["y"])
    office.settled()
    for words in (("show", exhibit), ("handover",), ("news",)):
        assert "the seal differs: given A1, taken A2 10.5 g LESS" in sit(0, *words), words


@pytest.mark.medium
def test_what_another_agency_proposes_is_not_told_as_corrected(sit, office):
    record = id_in(sit(0, "add", "seizure", "seized_at=22:40", "region=Buxoro", "items=opium 3 kg liquid"))
    office.settled()
    office.write(1, "fix", record, "items=opium 4 kg liquid", by=1)
    office.both(office.write(1, "retract", record, "it was tea", by=1))
    office.settled()
    for words in (("show", record), ("news",)):
        screen = sit(0, *words)
        assert "[proposed] opium 3 → 4 kg" in screen
        assert "[proposed] retracted: it was tea" in screen
        assert not re.search("corrected: seized|as written|[{]", screen)
    assert "опий 3 → 4 кг" in sit(0, "--lang", "ru", "conflicts", record)


@pytest.mark.medium
def test_reader_gets_words_for_grades_and_relations_and_no_whole_ids(sit):
    report = id_in(sit(0, "add", "intel", "report_no=1", "source_grade=B", "info_grade=4", "narrative=Blue truck"))
    exhibit = id_in(sit(0, "add", "evidence", "exhibit_no=9", "object=box", f"record={report}"))
    sit(0, "link", report, exhibit)
    assert "B – reliable in most cases" in sit(0, "show", report)
    for words in (("show", report), ("history", exhibit), ("log", "--limit=5")):
        assert not re.search("related|[0-9a-f]{13}", sit(0, "--lang", "ru", *words)), words


@pytest.mark.medium
def test_ctrl_d_at_a_question_is_no_fault_of_the_program(sit, monkeypatch):
    def ended(*_):
        raise EOFError

    exhibit = id_in(sit(0, "add", "evidence", "exhibit_no=10", "object=box"))
    monkeypatch.setattr("builtins.input", ended)
    screen = sit(0, "evidence", "give", exhibit, "--to=unit-1", typed=None, status=3)
    assert screen.endswith("no answer was given, so the command stopped")
