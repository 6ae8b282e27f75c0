"""Alerts do not wait for the index's backlog. The backlog is held still here: only `index_alerts` is called."""

import pytest
import trio
import trio.testing

from keys.errors import IndexBehindError
from ledger.compartments.people import people
from ledger.search.sqlite import projection
from node.api.incomplete import Partial
from node.daemon.control.watch import MatchStream
from node.daemon.indexer.process import Indexing
from node.daemon.support.signal import RepeatingEvent
from node.requests.sealed.reader import SealedReader
from protocol.body import encode_record, encode_step
from protocol.compartment import definition
from protocol.frame import sign_run
from protocol.sealed_body import Content
from tests.support.feed_node import AMBER, FeedNode
from tests.support.ledgers import ids_of

pytestmark = pytest.mark.usefixtures("_in_2026")
BACKLOG = 50
PLATE, KNOWN_PLATE = "01Z777ZZ", "01K111KK"


@pytest.fixture(autouse=True)
def _small_chunks(monkeypatch):
    """A backlog is long if it has more than one chunk."""
    monkeypatch.setattr(projection, "_CHUNK", BACKLOG - 10)


class BusyNode(FeedNode):
    """A node with one alert in force, a reader of its feed, and a watch on the word "Stop"."""

    def __init__(self):
        super().__init__()
        self.importer = self.certify(self.key("scc"), "officer", "scc", "importer")
        self.known = self.alert(KNOWN_PLATE, days=1)
        self._lines = []
        self._stream = MatchStream(self, None, {"op": "watch", "words": "Stop"}, self._collect)
        self.follow()
        self.watch()

    async def _collect(self, lines):
        self._lines += lines

    def watch(self):
        """Return the id and the change of each line that the watch prints now."""
        self._lines, has_advanced = [], True
        while has_advanced:
            with pytest.raises(StopIteration) as done:
                self._stream._send_news().send(None)
            has_advanced = done.value.value
        return [(bytes.fromhex(line["id"]), line.get("change")) for line in self._lines]

    def import_records(self, count):
        bodies = [encode_record("case", {"title": f"Stop {number}"}) for number in range(count)]
        return self.write(self.importer, [("record", body, ()) for body in bodies])

    def become_busy(self, situation, count=BACKLOG):
        """Return the imported records that the watch and the feed have yet to report."""
        records = self.import_records(count)
        if situation != "received":
            self.follow()
            self.watch()
        if situation == "rebuilding":
            self._index.start_again()
        if situation == "revoked":
            self.revoke(self.key("scc"), self.importer.public, None)
        self.is_index_stuck = True
        return records if situation == "received" else []

    def request(self, op, **fields):
        while self.is_index_stuck and self._index.index_alerts(self.ledger):
            continue
        answer = super().request(op, **fields)
        return answer.value if isinstance(answer, Partial) else answer

    def next_page(self):
        page = self.request("changes", since=self.cursor)
        assert (page["more"], page["reset"]) == (True, False)
        self.cursor = page["cursor"]
        return {bytes.fromhex(row["id"]): row["status"] for row in page["rows"]}


situations = pytest.mark.parametrize("situation", ["received", "rebuilding", "revoked"])


@situations
def test_an_alert_and_its_end_reach_every_output_before_the_backlog(situation):
    node = BusyNode()
    unreported = node.become_busy(situation)
    alert = node.alert(PLATE, days=1, to=["unit-1"])
    wanted = node.request("wanted")
    assert sorted(target["value"] for target in wanted["targets"]) == [KNOWN_PLATE, PLATE]
    assert wanted["not_searched"] >= BACKLOG
    found = node.request("find", words=PLATE)
    assert [(row["id"], row["fields"]["targets"]) for row in found["hits"]] == [(alert.hex(), [PLATE])]
    assert found["not_searched"] >= BACKLOG
    assert [row["id"] for row in node.request("waiting", unit="unit-1")["rows"]] == [alert.hex()]
    assert node.next_page() == {alert: "stands"}
    assert node.next_page() == {}
    assert node.watch() == [(alert, None)]

    node.step(node.mia, alert, "end", cause="cancelled")
    assert node.request("wanted", since=wanted["cursor"]).get("unchanged") is None
    assert node.plates() == [KNOWN_PLATE]
    assert node.request("find", words=PLATE)["hits"][0]["end"]["cause"] == "cancelled"
    assert node.next_page() == {alert: "ended"}
    assert node.watch() == [(alert, "cancelled")]

    node.is_index_stuck = False  # no cursor has skipped anything, and the watch does not repeat the alert
    node.follow()
    lines = node.watch()
    assert [record for record, change in lines if change != "void"] == unreported
    assert len(lines) == (0 if situation == "rebuilding" else BACKLOG)
    mirror, node.cursor = node.mirror, ""
    node.follow()
    assert mirror == node.mirror


@situations
def test_no_other_record_is_parsed_on_the_way_of_an_alert(situation, monkeypatch):
    node = BusyNode()
    node.become_busy(situation)
    parsed_types, add_doc = set(), projection.add_doc

    def note_type(row, content, *rest):
        parsed_types.add(content.type)
        return add_doc(row, content, *rest)

    monkeypatch.setattr(projection, "add_doc", note_type)
    monkeypatch.setattr("ledger.search.sqlite.index_rows.add_doc", note_type)
    node.alert(PLATE, days=1)
    assert node.plates() == [KNOWN_PLATE, PLATE]
    assert parsed_types == {"alert"}


def test_an_end_that_arrives_before_its_alert_holds():
    node = BusyNode()
    node.become_busy("received")
    colleague = node.certify(node.key("mia"), "officer", "mia", "colleague")
    fields = {"kind": "alert", "status": "actual", "instruction": "Stop", "targets": [PLATE]}
    place = node.place(colleague.public)
    run, _ = sign_run(colleague, node.ledger.network_id, place, [("record", encode_record("alert", fields), ())], 1)
    [alert] = ids_of(run)
    node.step(node.mia, alert, "end", cause="cancelled")
    assert node.plates() == [KNOWN_PLATE]
    node.admit(run)
    assert node.plates() == [KNOWN_PLATE]
    assert node.request("find", words=PLATE)["hits"][0]["end"]["cause"] == "cancelled"


@pytest.mark.medium
def test_the_alerts_and_ends_of_a_revoked_key_go_before_its_other_records():
    node = BusyNode()
    node.add(node.importer, "alert", kind="alert", status="actual", targets=[PLATE])
    colleagues_alert = node.add(node.scc, "alert", kind="alert", status="actual", targets=["01B222BB"])
    node.step(node.importer, colleagues_alert, "end", cause="cancelled")
    assert node.plates() == [KNOWN_PLATE, PLATE]
    node.become_busy("revoked")
    assert node.plates() == ["01B222BB", KNOWN_PLATE]
    assert node._index.progress(node.ledger).stale == BACKLOG


def test_a_mark_in_the_backlog_hides_its_record_and_no_other():
    node = BusyNode()
    marked, plain = (node.add(node.mia, "case", title="Kanal") for _ in range(2))
    node.follow()
    node.become_busy("received")
    node.step(node.mia, marked, "amend", set={"handling": AMBER})
    rows = node.request("find", words="type:case")["hits"]
    assert {row["id"]: bool(row.get("masked")) for row in rows} == {marked.hex(): True, plain.hex(): False}


@pytest.mark.medium
def test_a_record_can_be_written_to_during_a_rebuild():
    node = BusyNode()
    case = node.add(node.mia, "case", title="old")
    step = node.step(node.mia, case, "amend", set={"title": "new"})
    node.become_busy("rebuilding")
    with pytest.raises(IndexBehindError):
        node.request("record", prefix=case.hex())
    node._index.index_record(node.ledger, node.ledger.entry(step))
    assert node.request("show", prefix=case.hex())["fields"] == {"title": "new"}
    assert node.request("record", prefix=case.hex()) is not None


def test_a_rebuild_makes_nothing_new_and_shortens_no_wanted_list():
    node = BusyNode()
    node.import_records(BACKLOG)
    cursor, wanted = node.request("news")["cursor"], node.request("wanted")
    node._index.start_again()
    node.is_index_stuck = True
    with pytest.raises(IndexBehindError):  # the first alert is not back yet
        FeedNode.request(node, "wanted", since=wanted["cursor"])
    news = node.request("news", after=cursor)
    assert (news["rows"], news["cursor"]) == ([], cursor)


def test_a_reader_waits_for_alerts_and_for_a_short_backlog_but_not_for_a_long_one(tmp_path, monkeypatch):
    node = BusyNode()
    node.become_busy("received")
    indexing = Indexing(tmp_path, node.ledger, node._index, RepeatingEvent())

    def has_to_wait(*, patient=False):
        async def wait():
            began_s = trio.current_time()
            assert await indexing.caught_up(patient=patient) == BACKLOG
            return trio.current_time() > began_s

        return trio.run(wait, clock=trio.testing.MockClock(autojump_threshold=0))

    monkeypatch.setattr("ledger.search.index.SHORT_BACKLOG", BACKLOG - 1)
    assert has_to_wait()
    node._index.index_alerts(node.ledger)
    assert (has_to_wait(), has_to_wait(patient=True)) == (False, True)
    monkeypatch.undo()
    assert has_to_wait()


def test_a_batch_ends_early_when_the_daemon_has_news():
    node = BusyNode()
    node.become_busy("received")
    assert 0 < node._index.catch_up(node.ledger, should_pause=lambda: True) < BACKLOG


class SealedBusyNode(BusyNode):
    """Its reader of sealed entries stops as soon as the alerts are indexed, unless `is_reader_free`."""

    def __init__(self):
        self.is_reader_free = False
        super().__init__()
        self._reader = SealedReader(self.certify(self.key("mia"), "node", "mia"), self._index)
        self._readers = definition(people(self.ledger.authority, self.ledger.acts).circles(self.mia.public)[:1])

    def write_sealed(self, kind, *bodies, refs=()):
        return self.seal(self.mia, self._readers, *(Content(kind, refs, body) for body in bodies))

    async def read_sealed(self, question):
        while self._reader.follow(self.ledger) and (self.is_reader_free or self._reader.is_worth_waiting()):
            continue
        return self._reader.answer(question)


def test_a_sealed_alert_does_not_wait_for_other_sealed_records(monkeypatch):
    monkeypatch.setattr("ledger.search.index.SHORT_BACKLOG", 0)
    monkeypatch.setattr("node.requests.sealed.index._BATCH_ENTRIES", 1)
    monkeypatch.setattr(projection, "_CHUNK", 8)
    node = SealedBusyNode()
    cases = node.write_sealed("record", *(encode_record("case", {"title": f"Stop {number}"}) for number in range(40)))
    node.write_sealed("step", encode_step(cases[0], "amend", {"set": {"handling": AMBER}}), refs=(cases[0],))
    fields = {"kind": "alert", "status": "actual", "instruction": "Stop", "targets": [PLATE]}
    [alert] = node.write_sealed("record", encode_record("alert", fields))
    assert node.plates() == [KNOWN_PLATE, PLATE]
    found = node.request("find", words=PLATE)
    assert [row["id"] for row in found["hits"]] == [alert.hex()]
    assert found["not_searched"] > 0
    assert node.request("find", words="type:case")["hits"][-1]["masked"]
    assert node.next_page()[alert] == "stands"
    node.write_sealed("step", encode_step(alert, "end", {"cause": "cancelled"}), refs=(alert,))
    assert node.plates() == [KNOWN_PLATE]
    assert node.request("show", prefix=cases[-1].hex())["fields"] == {"title": "Stop 39"}
    assert node.request("find", words=PLATE)["not_searched"] > 0
    lines = node.watch()  # the reader advances by one entry with each question
    assert [record for record, _change in lines if record in (alert, cases[-1])] == [alert, cases[-1]]
