"""What an officer or an auditor would lose if a row of the table of requests lacked one of its flags."""

from types import SimpleNamespace
from unittest.mock import AsyncMock, MagicMock

import pytest
import trio

from keys.errors import BusyError
from ledger.search.index import SHORT_BACKLOG, IndexProgress
from node.api.signed_reading import sign_reading
from node.api.table import spec_of
from node.app.core.session import SessionMemory
from node.app.reading.reader import open_reading
from node.app.sealing.seal import write_sealed
from node.daemon.control.handlers import LiveRequests
from node.daemon.indexer.process import Indexing
from node.daemon.support.signal import RepeatingEvent
from node.requests.dispatch import dispatch_now
from node.requests.readings.journal import ReadingJournal
from node.requests.router import RequestRouter
from node.requests.sealed.reader import SealedReader
from node.text.prompter import prompting
from tests.support.sealed_writers import AMBER, Writers
from tests.support.writing_officers import KARIMOV, TOSHEVA, UMAROV, Listener, town

__all__ = ["town"]

HEROIN = {"substance": "heroin", "form": "powder", "amount": "10", "unit": "g"}
SEIZURE = {"seized_at": "2025-03-14T22:40:00+05:00", "region": "UZ-SU", "items": [HEROIN], "counting_agency": "mia"}
ALERT = {"to": ["mia-1"], "instruction": "Stop", "targets": ["01A444AA"]}
PURPOSE = {"why": "case 7", "command": "find", "user": "aziza"}


class Node(Writers):
    """Answers as mia's node does, with a journal of readings. `missing` is how many entries its index lacks."""

    def __init__(self, folder):
        super().__init__()
        self.missing, me = 0, self.nodes["mia"].public
        self.journal = ReadingJournal(folder / "journal", self.ledger, me)
        self.desk = RequestRouter(self.ledger, self.index, me, journal=self.journal)

    def request(self, op, **fields):
        self.follow()
        return dispatch_now(self, {"op": op, **fields})

    async def catch_up(self, _row):
        return self.missing

    def index_trouble(self):
        return ""


@pytest.fixture
def node(tmp_path):
    return Node(tmp_path)


# -- joins --------------------------------------------------------------------------------------------


@pytest.fixture(scope="module")
def seizures():
    """Three plain reports. Only a sealed comment says Zarbof of one, and only a sealed report says Boysun of another.

    Of a third seizure both reports are sealed: the one that counts for the nodes, and the one that says Shamol for the
    officers.
    """
    writers = Writers()

    def report(layer, same_as=None, **fields):
        links = {"links": [{"relation": "same_event", "to": same_as.hex()}]} if same_as else {}
        return writers.add("mia", "seizure", layer, **SEIZURE | links | fields)

    commented, joint, _unrelated = (report("plain") for _ in range(3))
    writers.add_step("scc", commented, "comment", "node", text="Zarbof")
    second = report("node", joint, narrative="Boysun")
    sealed = report("node")
    report("officer", sealed, narrative="Shamol")
    return SimpleNamespace(ask=writers.ask, commented=commented, joint=joint, second=second, sealed=sealed)


def list_ids(rows):
    return [bytes.fromhex(row["id"]) for row in rows]


@pytest.mark.parametrize(("words", "name"), [("Zarbof", "commented"), ("Boysun", "joint")])
def test_sealed_comment_or_second_report_brings_a_seizure_into_figures_tables_and_exports(seizures, words, name):
    record = getattr(seizures, name)
    totals = seizures.ask("stats", by="substance", words=words)["rows"]
    assert [(row["count"], row["mass_g"]) for row in totals] == [(1, "10")]
    assert list_ids(seizures.ask("match_table", words=words, heaviest=True)["matches"]) == [record]
    assert seizures.ask("select", words=words, counted=True)["plain_ids"] == [record]


def test_search_lists_the_plain_record_of_a_matching_sealed_comment(seizures):
    assert list_ids(seizures.ask("find", words="Zarbof")["hits"]) == [seizures.commented]


def test_export_of_sealed_records_has_the_report_that_counts_in_place_of_the_matching_one(seizures):
    assert seizures.sealed in seizures.ask("select", words="Shamol", counted=True)["sealed_ids"]


def test_reports_of_one_seizure_include_a_sealed_one_that_is_linked_to_it(seizures):
    rows = seizures.ask("same", records=[seizures.joint])["rows"]
    assert {row["record"] for row in rows} == {seizures.joint, seizures.second}


def test_sealed_comment_on_an_old_plain_record_is_news(node):
    case = node.add("mia", "case", title="Shamol")
    seen = node.ask_node("news")["cursor"]
    comment = node.add_step("scc", case, "comment", "node", text="Zarbof")
    rows = node.ask_node("news", after=seen)["rows"]
    assert (list_ids(rows), list_ids(rows[0]["steps"])) == ([case], [comment])


def test_sealed_record_is_shown_with_its_readers(node):
    case = node.add("mia", "case", "node", title="Shamol")
    readers = node.ask_node("show", prefix=case.hex())["sealed"]["readers"]
    assert sorted(reader["reader"] for reader in readers) == ["mia", "scc"]


def test_search_says_that_a_new_node_still_waits_for_keys(node):
    node.add("mia", "case", "node", title="Shamol")
    node.reader = SealedReader(node.join("mia", "node", "newcomer"), node.index)
    answer = node.ask_node("find", words="Shamol")
    assert (answer["hits"], answer["keys_awaited"]["count"]) == ([], 1)


def test_order_to_erase_a_sealed_update_keeps_its_place_in_the_chain(node):
    update = node.add_alert("mia", "node", updates=node.add_alert("mia", "node"))
    assert node.ask_node("erasure", prefix=update.hex())["chain_tags"]


# -- searches and counts ------------------------------------------------------------------------------

SEARCHES = {
    "find": {"words": "nowhere"},
    "match_table": {"words": "nowhere"},
    "select": {"words": "nowhere"},
    "stats": {"words": "nowhere", "by": "substance"},
    "knowledge": {"words": "nowhere"},
    "removed": {"all": True},
    "wanted": {},
}


def test_auditor_learns_of_each_search_through_marked_records_that_found_nothing(node):
    for layer in ("plain", "node"):
        node.add("mia", "seizure", layer, **SEIZURE, handling=AMBER)
    node.add_alert("mia", to=["mia-1"], handling=AMBER)
    for count, (op, arguments) in enumerate(SEARCHES.items(), 1):
        answer = node.request(op, **arguments, **PURPOSE)
        assert len(node.journal.pending()) + node.journal.sealed() == count, op
        assert answer.keys().isdisjoint(["searched", "searched_sealed"]), op


def test_program_reads_in_the_answer_itself_how_many_entries_were_not_searched(node):
    node.missing = 3
    for op in ("find", "stats", "changes", "wanted"):
        assert node.request(op, **SEARCHES.get(op, {})).value.get("not_searched") == 3, op


# -- at a running node --------------------------------------------------------------------------------

BACKLOG = SHORT_BACKLOG + 1


class SlowIndexer:
    """Has indexed all alerts, and lacks a long backlog of other entries until `finish` is called."""

    def __init__(self):
        self.missing = BACKLOG
        ledger = SimpleNamespace(arrival=lambda: BACKLOG)
        self.indexing = Indexing(None, ledger, self, RepeatingEvent())
        self.indexing.ask = self.ask
        self.requests = LiveRequests(MagicMock(indexing=self.indexing))

    def progress(self, _ledger):
        return IndexProgress(0, BACKLOG - self.missing, 0, is_settled=True, skimmed=BACKLOG, stale=0)

    async def ask(self, _message):
        return {"missing": self.missing, "skimmed": self.missing}

    async def finish(self):
        await trio.sleep(1)
        self.missing = 0
        self.indexing.indexed.ring()


SUMS = ["stats", "select"]
CHECKS = ["erasure", "void", "consultations", "knowledge", "removed", "checkpoints", "checkpoint", "receipts"]


async def test_sums_and_checks_wait_for_a_long_backlog_and_alerts_do_not(autojump_clock, nursery):
    indexer, missing = SlowIndexer(), {}
    for op in (*SUMS, *CHECKS, "alerts", "wanted", "find"):
        indexer.missing = BACKLOG
        nursery.start_soon(indexer.finish)
        missing[op] = await indexer.requests.catch_up(spec_of(op))
        await trio.sleep(2)
    assert missing == dict.fromkeys(SUMS + CHECKS, 0) | dict.fromkeys(["alerts", "wanted", "find"], BACKLOG)


async def test_erasure_waits_for_all_sealed_steps_that_must_go_with_a_record(autojump_clock, nursery):
    indexer = SlowIndexer()
    nursery.start_soon(indexer.finish)
    assert (await indexer.requests.read_sealed({"op": "steps"}))["missing"] == 0


async def test_nothing_is_imported_twice_or_returns_unnoticed_because_the_index_is_behind(autojump_clock):
    requests = SlowIndexer().requests
    for op in ("imported_rows", "registers", "editions", "returning"):
        with pytest.raises(BusyError, match="far behind"):
            await requests.catch_up(spec_of(op))


async def test_unit_gives_a_receipt_for_an_alert_that_is_shown_at_once_or_after_a_signature(node):
    plain, marked = node.add_alert("scc", **ALERT), node.add_alert("scc", **ALERT, handling=AMBER)
    node.follow()
    driver = MagicMock(catch_up=AsyncMock(), indexing=AsyncMock(trouble=str), coming=lambda: None)
    driver.indexing.caught_up.return_value = 0
    requests, officer = LiveRequests(driver), node.officers["mia"]
    requests.desk = node.desk

    def list_receipts():
        return list_ids(call.args[0] for call in driver.own.looked_at.call_args_list if "id" in call.args[0])

    await requests.answer({"op": "show", "prefix": plain.hex()}, None)
    signing = {"sign": True, "officer": officer.public, **PURPOSE}
    held_back = await requests.answer({"op": "show", "prefix": marked.hex(), **signing}, None)
    assert list_receipts() == [plain]
    await requests.answer({"op": "signed", **sign_reading(officer, held_back["to_sign"], "find", "case 7")}, None)
    assert list_receipts() == [plain, marked]


# -- with an officer's own key ------------------------------------------------------------------------


@pytest.fixture(scope="module")
def records(town):
    """A plain case, and a marked seizure that the node decrypts. Only officers decrypt the comment on that."""
    case = KARIMOV.add("case", title="Shamol")
    seizure = KARIMOV.add("seizure", ["mia-hq", "scc-hq"], **SEIZURE, handling=AMBER)
    comment = TOSHEVA.draft_step(seizure, "comment", text="Zarbof")
    session = TOSHEVA.with_options(yes=True).start_session()
    write_sealed(session, "comment", [({}, comment.draft)], readers=["Umarov"])  # as another program may
    return SimpleNamespace(case=case, sealed=KARIMOV.add("case", ["mia-hq"], title="Boysun"))


def ask(session, op, **fields):
    with open_reading(session) as node:
        return node.ask(op, **fields, **session.purpose())


@pytest.mark.usefixtures("records")
def test_search_without_a_purpose_does_not_reveal_a_sealed_comment_on_a_marked_record():
    answer = ask(UMAROV.start_session(), "find", words="Zarbof", total=True)
    assert (answer["hits"], answer["total"]) == ([], 0)
    with_purpose = UMAROV.with_options(why="case 7", command="find").start_session()
    assert len(ask(with_purpose, "find", words="Zarbof")["hits"]) == 1


@pytest.mark.usefixtures("records")
def test_officer_can_sign_for_figures_that_count_marked_seizures_without_showing_them():
    session = UMAROV.with_options(why="case 7", command="stats").start_session()
    assert [row["count"] for row in ask(session, "stats", by="substance")["rows"]] == [1]


class KeyHolder(Listener):
    """Could type the passphrase of their key, but presses Enter."""

    def can_ask_passphrase(self):
        return True

    def ask_passphrase(self, prompt):
        self.questions.append(prompt)
        return b""


@pytest.mark.medium
def test_passphrase_is_asked_for_a_list_but_not_for_entries_that_the_node_can_read(records):
    def asks_for_passphrase(op, **fields):
        session, person = UMAROV.start_session(), KeyHolder(answer=True)
        session.memory = SessionMemory()  # the key is locked
        with prompting(person):
            assert ask(session, op, **fields)
        return bool(person.questions)

    assert asks_for_passphrase("find", words="Shamol")
    assert not asks_for_passphrase("show", prefix=records.case)
    assert not asks_for_passphrase("history", prefix=records.case)
    assert not asks_for_passphrase("log", newest=True, limit=1)
    assert not asks_for_passphrase("returning", ids=[bytes.fromhex(records.sealed)])
    first_act = ask(UMAROV.start_session(), "log", limit=1)["entries"][0]
    assert not asks_for_passphrase("erasure", prefix=first_act["id"])
