"""The screens as people see them: on a terminal of 80 by 24, in three languages, no row wrapped and no plate cut."""

import re
import sys
from contextlib import closing

import pytest

from keys.keyfile import KeyOwner, create_key_file
from ledger.entries.ledger import load
from ledger.search.reviews import MONTH_MS
from ledger.storage.lmdb_store import open_lmdb
from node.app.core.session import Session
from node.app.subjects.prior_records import describe_prior_records
from node.cli import main
from node.system.clock import wall_ms
from node.text.i18n import LANGUAGES, _, use
from protocol.body import encode_record, encode_step
from tests.support.cluster import CHEAP, Cluster, sign_run
from tests.support.ledgers import ids_of
from tests.support.terminal import Terminal

pytestmark = pytest.mark.live
PLATE, LONG = "01A777BC", "a tanker from Denov to Termiz that nobody had weighed before it came to the bridge " * 3
SUSPECTS = ["Aliyev Vali", "Karimov Olim"]
ITEM = {"substance": "heroin", "form": "powder", "amount": "24.350", "unit": "kg"}
SEIZURE = {"seized_at": "2026-03-14T22:40:00+05:00", "region": "UZ-SU", "place": "Sariosiyo posti", "items": [ITEM] * 3,
           "counting_agency": "mia", "suspects": SUSPECTS, "vehicles": [PLATE]}  # fmt: skip


def _record(kind, fields):
    return ("record", encode_record(kind, fields))


def _step(on, kind, fields):
    return ("step", encode_step(on, kind, fields))


class Desk:
    """An officer of unit-0 at a node that is stopped; what is there is theirs, and unit-1's."""

    def __init__(self, folder):
        self.cluster = Cluster.found(folder, 1, officers=2, agencies=("mia", "scc"))
        self.home = self.cluster.nodes[0].home
        self.key = folder / "mine.key"
        mine, theirs = self.cluster.officers
        create_key_file(self.key, mine, b"", KeyOwner(mine.public, "officer", "officer 0", "mia", "unit-0"), cost=CHEAP)
        (self.record,) = self.write(mine, _record("seizure", SEIZURE))
        (asked,) = self.write(mine, _record("rfi", {"to": ["unit-1"], "question": LONG, "urgency": "normal"}))
        self.write(
            theirs,
            _record("alert", {"to": ["unit-0"], "instruction": f"Stop {PLATE}. {LONG}", "kind": "alert"}),
            _record("rfi", {"to": ["unit-0"], "question": f"Who drove {PLATE}?", "urgency": "urgent"}),
            _record("intel", {"narrative": LONG, "report_no": "7", "vehicles": [PLATE]}),
            _record("case", {"title": "hidden", "handling": {"tlp": "AMBER"}}),
            _record("evidence", {"exhibit_no": "E-1", "object": LONG}),
        )
        self.write(
            theirs,
            _step(self.record, "comment", {"text": LONG}),
            _step(asked, "reply", {"answer": LONG}),
            _step(self.record, "amend", {"set": {"place": "Sariosiyo posti, 2-yo‘lak", "suspects": SUSPECTS[:1]}}),
        )  # fmt: skip

    def write(self, signer, *drafts):
        with closing(open_lmdb(self.home.store_path)) as storage:
            ledger = load(storage)
            place = self.cluster.place(ledger, signer)
            run = sign_run(ledger.network_id, signer, place, list(drafts), wall_ms() - MONTH_MS)
            result = ledger.commit([(run,)])
            assert result.outcomes[0].refused is None
            ledger.apply(result)
            return ids_of(run)


@pytest.fixture(scope="module")
def desk(tmp_path_factory):
    return Desk(tmp_path_factory.mktemp("screens"))


@pytest.fixture
def look(desk, monkeypatch):
    """Runs a command; gives the exit status and the lines on the screen, without their colours."""
    monkeypatch.setenv("COLUMNS", "80")
    monkeypatch.setenv("HAMKOR_KEY", str(desk.key))
    monkeypatch.setenv("HAMKOR_HOME", str(desk.home.path))

    def run(*words):
        screen = Terminal()
        monkeypatch.setattr(sys, "stdout", screen)
        monkeypatch.setattr(sys, "stderr", screen)
        status = main(list(words))
        return status, re.sub("\x1b\\[[0-9]*m", "", screen.getvalue()).splitlines()

    yield run
    use("en")


COMMANDS = [
    (), ("--help",), ("help", "write"), ("help", "founding"), ("help", "joining"), ("help", "writing"), ("status",),
    (PLATE,), ("find", "Aliyev"), ("news", "--since", "2026"), ("handover", "--since", "2026"), ("log",),
    ("rfi", "list"), ("rfi", "due"), ("alert", "list"), ("evidence", "list"), ("stats",), ("nothing",),
]  # fmt: skip


@pytest.mark.medium
@pytest.mark.parametrize("code", LANGUAGES)
@pytest.mark.parametrize("words", COMMANDS, ids=" ".join)
def test_no_row_is_wider_than_the_terminal(look, code, words):
    status, lines = look("--lang", code, *words)
    assert status in (0, 1)
    assert [line for line in lines if len(line) > 80] == []
    assert "Traceback" not in "".join(lines)


@pytest.mark.parametrize("code", LANGUAGES)
def test_record_and_its_history_fit_one_screen_each(look, desk, code):
    for command in ("show", "history"):
        status, lines = look("--lang", code, command, desk.record.hex()[:10])
        assert (status, len(lines) <= 23) == (0, True)
        assert [line for line in lines if len(line) > 80] == []


@pytest.mark.parametrize(("code", "told"), [("en", "certifies"), ("uz", "tasdiqlaydi"), ("ru", "удостоверяет")])
def test_acts_are_told_in_the_reader_s_language(look, desk, code, told):
    lines = look("--lang", code, "log")[1]
    acts = [line for line in lines if f" {_('act')} " in line]
    assert acts
    assert all(told in line for line in acts)
    assert told in " ".join(look("--lang", code, "show", acts[-1].split()[0])[1])


def test_first_screen_says_where_as_whom_what_came_and_what_to_do(look):
    status, lines = look()
    text = "\n".join(lines)
    assert (status, len(lines) <= 23) == (0, True)
    assert lines[0].startswith("node-0 · officer 0 · ")
    for told in ("alerts to you", "hamkor alert ack", "questions to you", "hamkor reply", "updates to your records: 1"):
        assert told in text
    assert f"reply: {LONG}" in " ".join(text.split())


def test_plate_is_known_in_one_command_and_never_cut(look):
    status, lines = look(PLATE)
    assert (status, lines[0]) == (0, "ON RECORD: 4 (intelligence report: 1, question: 1, alert: 1, seizure: 1)")
    commands = [line for line in lines if line.endswith(f"alert sighting {PLATE} stopped")]
    assert (sum(PLATE in line for line in lines), len(commands)) == (5, 1)


def test_who_writes_hears_what_is_known_and_to_whom(desk):
    told = describe_prior_records(Session(home_option=desk.home.path), "plate", PLATE)
    assert re.fullmatch(rf"{PLATE} is WANTED: 1 alert .*\(unit-[01], unit-[01]\)", told), told


def test_change_is_told_as_a_person_says_it(look, desk):
    text = "\n".join(look("history", desk.record.hex()[:10])[1])
    assert 'place: ", 2-yo‘lak" added' in " ".join(text.split())
    assert "suspects: Karimov Olim removed" in text
    assert "{" not in text


@pytest.mark.medium
def test_news_is_shown_once_and_questions_until_they_are_answered(look, desk):
    status, lines = look("news")
    assert (status, "answers" in lines) == (0, True)
    status, lines = look("news")
    assert (status, "answers" in lines, "alerts to you" in lines, "questions to you" in lines) == (0, False, True, True)
    seen = desk.key.with_name("mine.key.seen")
    assert seen.stat().st_mode & 0o777 == 0o600
    assert "answers" in look("news", "--since", "2026")[1]


def test_word_one_letter_off_a_command_is_asked_about(look):
    status, lines = look("statu")
    assert status == 2
    assert "hamkor status" in lines[0]


@pytest.mark.parametrize(
    ("words", "told"),
    [
        (("find", "plat:99Z999ZZ"), "there is no search filter plat:; the nearest is plate:"),
        (("find", "type:siezure"), "the nearest is type:seizure"),
        (("find", "region:UZ-SX"), "UZ-SU"),
        (("find", "substance:heorin"), "the nearest is substance:heroin"),
        (("find", "agency:scd"), "the nearest is agency:scc"),
        (("find", "unit:unit-11"), "the nearest is unit:unit-1"),
    ],
    ids=str,
)
def test_unknown_selector_or_code_is_refused_with_the_nearest(look, words, told):
    status, lines = look(*words)
    assert (status, told in " ".join(lines)) == (2, True), lines


def test_mistyped_id_is_told_with_the_nearest(look, desk):
    known = desk.record.hex()[:10]
    mistyped = known[:6] + ("0" if known[6] != "0" else "1") + known[7:]
    assert known in " ".join(look("show", mistyped)[1])
    status, lines = look("comment", mistyped, "x")
    assert (status, known in " ".join(lines)) == (3, True)


@pytest.mark.medium
def test_what_is_no_selector_is_looked_for(look):
    assert look("find", "https://example.org")[0] == 1
    assert look("find", "type:case", "nothing")[0] == 1


@pytest.mark.medium
def test_cut_list_says_of_how_many_and_that_an_alert_lies_beyond(look):
    lines = look("find", PLATE, "--limit=1")[1]
    assert lines[0].startswith("ON RECORD: 4")
    assert any(line.startswith("shown: 1 of 4") for line in lines)
    assert f"ALERTS IN FORCE that are not shown: 1; hamkor find type:alert {PLATE}" in lines
