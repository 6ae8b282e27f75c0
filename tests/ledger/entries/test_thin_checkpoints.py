"""Every use of checkpoints, in a fleet whose nodes leave out each other's checkpoints (SPEC.md 15.1).

Where an answer must not change, it is compared with that of a fleet which attests every log, as version 0.5 does.
"""

from base64 import b64decode
from collections.abc import Iterator, Mapping
from contextlib import closing
from copy import copy, deepcopy
from dataclasses import replace
from itertools import pairwise
from pathlib import Path
from random import Random
from types import SimpleNamespace

import pytest

from keys.errors import DamagedError
from keys.signing import PublicKey, SigningKey
from ledger.audit.run import audit_storage
from ledger.audit.state import Options
from ledger.entries import checkpoint_store
from ledger.entries.as_of import replay
from ledger.entries.checkpoint_store import PastRoots, draft_next, is_missing_attested_entries, latest, stated, survey
from ledger.entries.ledger import Ledger, create, load
from ledger.proof.build import build_proof
from ledger.proof.verdict import PROVEN, verify_proof
from ledger.search.sqlite.projection import Projection
from node.api.calls.checkpoints import NoteRequest, ReceiptsRequest
from node.app.stick.needs import MissingEntries
from node.engine.peer import Peer
from node.requests.auditing.witness_note import sign_witness_note
from node.requests.core.checkpoints import CheckpointRequests
from node.requests.erasures.erasures import erasure_view
from node.requests.router import RequestRouter
from node.requests.writing.outbox import UnsentEntries
from protocol.body import encode_address, encode_record
from protocol.checkpoint import check_note, parse_checkpoint, read_note
from protocol.entry import EntryId, Place
from protocol.frame import decode_frame, sign_run
from protocol.merkle import is_consistent
from protocol.version import encode_version, own_version
from sim.machines.disk import MemoryStorage
from sim.machines.founding import AGENCIES
from tests.support.erasing_office import Office

NODES = 8


class Fleet(Office):
    """Nodes that all hold the same. The first `released_count` attest every log."""

    def __init__(self, folder: Path, released_count: int = 2, rounds: int = 5) -> None:
        super().__init__()
        agencies = [AGENCIES[number % 4] for number in range(1, NODES)]
        self.nodes = [self.node, *(self.certify(self.key(name), "node", name, at) for at, name in enumerate(agencies))]
        self.released = self.nodes[:released_count]
        self.index = Projection(folder / f"search-{released_count}.db")
        self._rng = Random(1)
        self.records = [self.play_round() for _ in range(rounds)]

    def clone(self, folder: Path) -> "Fleet":
        """Return a fleet with the same history, which can change without changing this one."""
        storage = MemoryStorage()
        storage.restore(self.ledger.storage.snapshot())
        clone = copy(self)
        clone.ledger = load(storage)
        clone.nodes = list(self.nodes)
        clone.index = Projection(folder / f"search-{len(self.released)}.db")
        clone._rng = deepcopy(self._rng)
        return clone

    def attest(self, node: SigningKey) -> EntryId:
        if node in self.released:
            return self.checkpoint(node)
        with self.ledger.storage.read() as view:
            bodies = draft_next(view, node, self.ledger.network_id)
        return self.write(node, [("checkpoint", body, ()) for body in bodies])[-1]

    def play_round(self) -> EntryId:
        """Write a record, let all nodes attest in a random order, and return the record."""
        record = self.record(self._rng.choice((self.officer, self.other)), narrative="a report")
        for node in self._rng.sample(self.nodes, len(self.nodes)):
            self.attest(node)
        return record

    def requests(self, ledger: Ledger | None = None) -> CheckpointRequests:
        ledger = ledger or self.ledger
        while self.index.catch_up(ledger) or self.index.compare(ledger, self.now_ms):
            continue
        return CheckpointRequests(ledger, self.index, self.node.public)

    def receipts(self, entry_id: EntryId) -> dict[str, int | None]:
        """Return the date of each node's receipt."""
        (row,) = self.requests().list_receipts(ReceiptsRequest(prefix=entry_id.hex()))
        return {node["name"]: node["checkpoint"] and node["checkpoint"]["time_ms"] for node in row["nodes"]}

    def copy(self, sizes: Mapping[PublicKey, int]) -> Ledger:
        """Return another ledger, which has only so many entries of these logs."""
        other = create(MemoryStorage(), self.ledger.charter_file)
        for head in sorted(self.ledger.heads, key=lambda head: not self.ledger.authority.certifies(head.key)):
            if run := self.ledger.run(head.key, 0, sizes.get(head.key, head.size)):
                other.apply(other.commit([(run,)]))
        return other

    def fork(self, node: SigningKey, seq: int) -> None:
        """Let the node sign another entry at `seq`."""
        [(_, prev)] = self.ledger.ids_at(node.public, [seq - 1])
        place = Place(node.public, seq, prev)
        run, _ = sign_run(node, self.ledger.network_id, place, [("note", b"\x80", ())], self.now_ms)
        self.ledger.apply(self.ledger.commit([(run,)]))
        assert self.ledger.fork(node.public) is not None


@pytest.fixture(scope="module")
def original_fleet(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Fleet]:
    with closing((fleet := Fleet(tmp_path_factory.mktemp("fleet"))).index):
        yield fleet


@pytest.fixture(scope="module")
def original_thin(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Fleet]:
    with closing((fleet := Fleet(tmp_path_factory.mktemp("thin"), 0)).index):
        yield fleet


@pytest.fixture
def fleet(original_fleet: Fleet, tmp_path: Path) -> Iterator[Fleet]:
    """Thin nodes beside two released ones."""
    with closing((fleet := original_fleet.clone(tmp_path)).index):
        yield fleet


@pytest.fixture
def thin(original_thin: Fleet, tmp_path: Path) -> Iterator[Fleet]:
    with closing((fleet := original_thin.clone(tmp_path)).index):
        yield fleet


def test_a_checkpoint_lists_the_record_its_own_log_and_two_others(thin: Fleet) -> None:
    thin.record(thin.officer, narrative="one more")
    entry = thin.ledger.entry(thin.attest(thin.node))
    listed = {head.key for head in parse_checkpoint(entry.body).heads}
    assert len(listed) == 4
    assert listed > {thin.officer.public, thin.node.public}


def test_receipts_have_the_dates_that_they_have_in_a_released_fleet(fleet: Fleet, tmp_path: Path) -> None:
    with closing((released := Fleet(tmp_path, NODES)).index):
        assert released.records == fleet.records
        for entry_id in (*fleet.records, *fleet.steps, fleet.receipt):
            assert fleet.receipts(entry_id) == released.receipts(entry_id)
            assert None not in fleet.receipts(entry_id).values()


def test_every_state_can_be_rebuilt_and_audited_from(fleet: Fleet) -> None:
    with fleet.ledger.storage.read() as view:
        checkpoints = [replace(one, state=dict(one.state)) for one in stated(view, fleet.nodes[-1].public)]
    for checkpoint in checkpoints:
        past = create(MemoryStorage(), fleet.ledger.charter_file)
        replay(fleet.ledger.storage, past, checkpoint.state)
        assert past.root() == checkpoint.whole.root
    report = audit_storage(fleet.ledger.storage, fleet.charter)
    assert (report.fault_count, report.checkpoints) == (0, 5 * NODES)
    report = audit_storage(fleet.ledger.storage, fleet.charter, Options(since=checkpoints[-1].id.hex()))
    assert report.fault_count == 0


def test_a_record_is_proved_by_thin_checkpoints(thin: Fleet) -> None:
    assert verify_proof(build_proof(thin.ledger, thin.records[-1], ()), thin.charter).verdict == PROVEN


def test_an_erasure_is_gone_at_each_node_with_its_next_checkpoint(fleet: Fleet) -> None:
    def count_gone() -> int:
        fleet.requests()
        view = erasure_view(fleet.ledger, fleet.index, fleet.ledger.entry(fleet.gone), None, None)
        return sum(node["state"] == "gone" for node in view["nodes"])

    for node in fleet.nodes:
        fleet.write(node, [("version", encode_version(own_version(300)), ()), ("address", encode_address(()), ())])
    for chief in fleet.chiefs:
        fleet.erase(chief, fleet.gone)
    for count, node in enumerate(fleet.nodes):
        assert count_gone() == count
        fleet.attest(node)
    assert count_gone() == NODES


def test_nobody_is_behind_until_there_is_a_new_record(fleet: Fleet) -> None:
    requests = fleet.requests()
    for unattested_count in (0, 1):
        for row in requests.status()["nodes"]:
            assert row["checkpoint"]["verdict"] == "agrees"
            assert (row["held_back"]["entries"], row["otherwise"]) == (0, None)
            assert row["behind"]["entries"] == unattested_count
        fleet.step(fleet.nodes[-1], fleet.kept, "receipt", unit="mia")  # in a log that lags at the others
    with fleet.ledger.storage.read() as view:
        assert not is_missing_attested_entries(view, fleet.ledger.authority)


def test_a_stick_carries_what_a_node_lacks_and_besides_only_checkpoints(thin: Fleet) -> None:
    record = thin.record(thin.officer, narrative="not delivered")
    needs = MissingEntries(thin.ledger, [thin.node.public], {})
    carried = [row.entry for key, start in needs.starts.items() for row in thin.ledger.log_entries(key, start, 99)]
    assert [entry.id for entry in carried if entry.kind != "checkpoint"] == [record]


@pytest.mark.parametrize("number", range(NODES))
def test_a_log_that_is_cut_by_two_rounds_is_noticed(thin: Fleet, number: int) -> None:
    key = thin.nodes[number].public
    shortened = thin.copy({key: thin.ledger.heads.get(key).size - 2})
    assert "held-back" in {fault.kind for fault in audit_storage(shortened.storage, thin.charter).faults}
    assert any(row["held_back"]["entries"] for row in thin.requests(shortened).status()["nodes"])
    with shortened.storage.read() as view:
        assert is_missing_attested_entries(view, shortened.authority)


def test_another_branch_of_checkpoints_is_noticed(thin: Fleet) -> None:
    forker = thin.nodes[3]
    size = thin.ledger.heads.get(forker.public).size
    other = thin.copy({forker.public: size - 2})
    place = other.log(forker.public).next
    run, _ = sign_run(forker, other.network_id, place, [("note", b"\x80", ())] * 2, thin.now_ms)
    other.apply(other.commit([(run,)]))
    assert "parts" in {fault.kind for fault in audit_storage(other.storage, thin.charter).faults}
    requests = thin.requests(other)
    assert thin.index.judged("parts")
    (row,) = requests.list_receipts(ReceiptsRequest(prefix=other.heads.get(forker.public).id.hex()))
    assert [node["checkpoint"] for node in row["nodes"]] == [None] * NODES, "they attest the other branch"


def test_after_a_fork_no_state_has_what_ceased_to_count_and_receipts_stay(thin: Fleet) -> None:
    receipts = thin.receipts(thin.receipt)
    thin.fork(thin.node, 2)
    thin.nodes.remove(thin.node)
    thin.play_round()
    with thin.ledger.storage.read() as view:
        for node in thin.nodes:
            checkpoint = latest(view, node.public)
            assert checkpoint.state[thin.node.public][0] == 2
            assert PastRoots().ledger_root(view, checkpoint.state) == checkpoint.whole.root
    assert thin.receipts(thin.receipt) == receipts


def test_a_clock_that_is_ahead_is_noticed_in_a_log_of_checkpoints(thin: Fleet) -> None:
    ahead = thin.nodes.pop()
    thin.record(thin.officer, narrative="one more")
    thin.now_ms += 86_400_000
    thin.attest(ahead)
    thin.now_ms -= 86_400_000
    thin.play_round()
    notes = audit_storage(thin.ledger.storage, thin.charter).notes
    assert [note.key for note in notes if note.kind == "clock"] == [ahead.public]


def test_a_node_with_damaged_old_rows_attests_every_log(thin: Fleet, monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(*_: object) -> bytes:
        raise DamagedError("rows", b"", b"")

    monkeypatch.setattr(checkpoint_store, "_compute_leaf", fail)
    thin.record(thin.officer, narrative="one more")
    with thin.ledger.storage.read() as view:
        present_root = survey(view).root
    assert parse_checkpoint(thin.ledger.entry(thin.attest(thin.node)).body).root == present_root


def test_nodes_logs_are_sent_side_by_side_by_date_but_after_news(thin: Fleet, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("node.engine.peer._TURN_BYTES", 1)
    monkeypatch.setattr("node.engine.peer._TURNS_PER_FRAME", 1 << 30)
    peer, news = Peer(PublicKey(bytes(32)), True, 0, 0), thin.nodes[-1].public
    for node in thin.nodes:
        peer.owe(node.public, 0, thin.ledger.heads.get(node.public).size, news=node.public == news)
    first, *runs = decode_frame(peer.next_frame(thin.ledger, 0, window_bytes=1 << 30).frame)
    assert (first.key, first.end) == (news, thin.ledger.heads.get(news).size)
    assert not peer.to_send
    assert max(run.seq - next_run.seq for run, next_run in pairwise(runs)) <= 2
    assert sum(len(run.rows) for run in (first, *runs)) == 5 * NODES + 1


@pytest.mark.parametrize("number", range(1, NODES))
def test_a_record_is_sent_with_the_next_checkpoint_of_any_other_node(fleet: Fleet, tmp_path: Path, number: int) -> None:
    outbox = UnsentEntries(SimpleNamespace(path=tmp_path), fleet.ledger)

    def count_unsent() -> int:
        fleet.requests()
        return outbox.view(RequestRouter(fleet.ledger, fleet.index, fleet.node.public))["unsent"]

    for _ in range(2):  # the second time, that node lists only what has grown since its last checkpoint
        draft = "record", encode_record("case", {"title": "by courier"}), ()
        run, _ids = sign_run(
            fleet.officer, fleet.ledger.network_id, fleet.place(fleet.officer.public), [draft], fleet.now_ms
        )
        outbox.add(run)
        fleet.admit(run)
        fleet.attest(fleet.node)
        assert count_unsent() == 1, "the node's own checkpoint confirms nothing"
        fleet.attest(fleet.nodes[number])
        assert count_unsent() == 0


def test_an_outside_witness_can_follow_a_node_from_each_checkpoint_to_the_next(thin: Fleet) -> None:
    node = thin.nodes[-1]
    with thin.ledger.storage.read() as view:
        roots = {checkpoint.id: checkpoint.whole.root for checkpoint in stated(view, node.public)}
    assert len(roots) == 5
    seen_size, seen_root = 0, b""
    for checkpoint_id, ledger_root in roots.items():
        request = sign_witness_note(node, thin.ledger, NoteRequest(id=checkpoint_id.hex(), old=seen_size))
        head, _blank, signed_note = request.partition("\n\n")
        old_line, *proof = head.splitlines()
        note = read_note(signed_note.encode())
        check_note(note, node.public)
        size, root = note.log
        assert (old_line, size, note.root) == (f"old {seen_size}", seen_size + 1, ledger_root)
        assert not seen_size or is_consistent(seen_size, size, seen_root, root, [*map(b64decode, proof)])
        seen_size, seen_root = size, root
