"""Each of the engine's limits holds at its edge, and what is over it is refused or forgotten."""

from random import Random

import pytest

from keys.errors import StorageError
from ledger.entries.ingest import LogSpan
from node.engine.disagreement import LOGS_MAX, TIMES_MIN, Disagreements
from node.engine.events import Commit, Committed, FleetChanged, Now, PeerDown, Received, Submitted
from node.engine.gossip import Gossip
from node.engine.peer import KNOWN_LOGS_MAX, OWED_LOGS_MAX, Peer
from node.engine.routes import RouteTable
from node.engine.settings import EngineSettings
from node.engine.sync import PROBES_OPEN_MAX, Sync
from protocol.frame import encode_frame
from protocol.message import Frame, Ping, Probe, Routes, encode_message
from protocol.reconcile import TAG_BYTES, Head
from tests.support.wired_engines import NODES, OFFICERS, Wire, new_ledger, records

OWN, PEER, OTHER = (node.public for node in NODES)
LOGS = [officer.public for officer in OFFICERS[: PROBES_OPEN_MAX + 1]]


def make_keys(count):
    return [number.to_bytes(32) for number in range(count)]


def make_peer(key=PEER):
    return Peer(key, inbound=True, heard_ns=0, since_ms=0)


def link(**settings):
    wire = Wire(**settings)
    wire.link()
    wire.pump()
    return wire


def receive(wire, message):
    return wire.feed(0, Received(PEER, encode_message(message)))


@pytest.fixture(scope="module")
def ledger():
    """A ledger with one entry in each of LOGS."""
    ledger = new_ledger()
    ledger.apply(ledger.commit([(records(ledger, officer, 1),) for officer in OFFICERS[: len(LOGS)]]))
    return ledger


def test_only_the_commit_under_way_may_finish():
    wire = Wire(1)
    (commit,) = wire.feed(0, Submitted(1, (records(wire.ledgers[0], OFFICERS[0], 1),)))
    result = wire.ledgers[0].commit(commit.items)
    with pytest.raises(StorageError, match="out of order"):
        wire.feed(0, Committed(commit.batch + 1, result))
    wire.feed(0, Committed(commit.batch, result))
    with pytest.raises(StorageError, match="out of order"):
        wire.feed(0, Committed(commit.batch, result))


def test_only_requests_are_charged_as_requests():
    wire = link(requests_max=3)
    for number in range(4):
        receive(wire, Ping(number))
    assert wire.engines[0].banned == {}
    for _ in range(4):
        receive(wire, Probe(LOGS[0], (0,)))
    assert wire.engines[0].peers[PEER].refusals == {"requests": 1}


@pytest.mark.parametrize("is_banned", [False, True])
def test_waiting_frames_of_a_closed_link_are_committed_unless_it_is_banned(is_banned):
    wire = link(inbox_frames_max=2)
    wire.hold = lambda _number, output: isinstance(output, Commit)
    for number in range(2 + is_banned):  # the first starts a commit, the second waits, and the third is too many
        receive(wire, Frame(number, encode_frame([records(wire.ledgers[1], OFFICERS[number], 1)])))
        wire.wait(200)
        wire.pump()
    wire.feed(0, PeerDown(PEER, "closed"))
    wire.hold = lambda _number, _output: False
    wire.queue += wire.held
    wire.pump()
    wire.wait(200)
    assert [wire.ledgers[0].heads.get(key).size for key in LOGS[:2]] == [1, 0 if is_banned else 1]


def test_refusals_of_closed_links_are_remembered_up_to_a_limit(monkeypatch):
    wire = link()
    monkeypatch.setattr("node.engine.engine.HEADS_MAX", 2)
    wire.engines[0].peers[PEER].refusals.update(["first", "second", "third"])
    wire.feed(0, PeerDown(PEER, "closed"))
    assert wire.engines[0].past_refusals == {(PEER, "first"): 1, (PEER, "second"): 1}


@pytest.mark.parametrize(("is_sparse", "count", "has_history"), [(True, 1, True), (False, 1, False), (True, 65, False)])
def test_metered_link_uses_its_history_only_for_small_frames_in_a_sparse_fleet(is_sparse, count, has_history):
    wire = link()
    wire.feed(0, Submitted(0, (records(wire.ledgers[0], OFFICERS[1], 150),)))  # a new link has only small frames
    wire.pump()
    wire.wait(3000)
    wire.seen.clear()
    wire.feed(0, FleetChanged(nodes=frozenset({OWN, PEER}), metered=frozenset({PEER}), is_sparse=is_sparse))
    run = records(wire.ledgers[0], OFFICERS[0], count)
    wire.feed(0, Submitted(1, (run,)))
    wire.pump()
    wire.wait(100)
    (frame,) = wire.sent(Frame, 0)
    assert (frame.frame != encode_frame([run])) == has_history


@pytest.mark.parametrize(("payload_bytes", "has_history"), [(64 * 1024, True), (64 * 1024 + 1, False)])
def test_frame_has_a_limited_number_of_runs_and_uses_history_only_if_small(
    ledger, monkeypatch, payload_bytes, has_history
):
    monkeypatch.setattr("node.engine.peer.FRAME_RUNS_MAX", 2)
    peer = link().engines[0].peers[PEER]
    for key in LOGS[:3]:
        peer.owe(key, 0, 1)
    frame = peer.next_frame(ledger, 0, window_bytes=1 << 20, payload_bytes=payload_bytes)
    assert [*peer.to_send] == LOGS[2:3]
    assert (frame.frame != encode_frame([ledger.run(key, 0, 1) for key in LOGS[:2]])) == has_history


def test_peer_forgets_the_oldest_log_and_queues_no_more_than_its_limit():
    peer, keys = make_peer(), make_keys(OWED_LOGS_MAX + 1)
    for key in keys[: KNOWN_LOGS_MAX + 1]:
        peer.learn(key, 1)
    for key in keys:
        peer.owe(key, 0, 1)
    assert (len(peer.known), keys[0] in peer.known) == (KNOWN_LOGS_MAX, False)
    assert (len(peer.to_send), keys[-1] in peer.to_send) == (OWED_LOGS_MAX, False)


def test_search_for_a_fork_starts_once_and_only_where_there_are_entries(ledger):
    sync = Sync(ledger)
    assert sync.probe(PEER, OFFICERS[-1].public, 5) is None
    assert [sync.probe(PEER, LOGS[0], 5) for _ in range(2)] == [Probe(LOGS[0], (0,)), None]


def test_each_peer_has_a_limited_number_of_searches_for_forks(ledger):
    sync = Sync(ledger)
    assert [key for key in LOGS if sync.probe(PEER, key, 1) is None] == LOGS[PROBES_OPEN_MAX:]
    assert sync.probe(OTHER, LOGS[0], 1) is not None


def test_probe_of_a_long_log_names_only_some_of_its_entries(ledger, monkeypatch):
    monkeypatch.setattr("node.engine.sync.PROBES_MAX", 4)
    longest = max(ledger.heads, key=lambda head: head.size)
    assert Sync(ledger).probe(PEER, longest.key, 40).seqs == (9, 19, 29, 39)


def test_urgent_heads_go_first_only_if_the_opening_cannot_list_all_logs(ledger, monkeypatch):
    arguments = ledger.entries, lambda: LOGS[:1], Random(1).sample
    assert Sync(ledger).first_heads(*arguments) == []
    monkeypatch.setattr("node.engine.sync.OPENING_LIST_MAX", len(LOGS) - 1)
    assert Sync(ledger).first_heads(*arguments) == [ledger.heads.get(LOGS[0])]


def test_disagreement_names_a_limited_number_of_logs():
    disagreements = Disagreements(wait_ns=0)
    for _ in range(TIMES_MIN):
        disagreements.compared(PEER, b"ours", b"theirs", Now(0, 0))
    disagreements.differ(PEER, make_keys(LOGS_MAX + 1))
    assert len(disagreements.found[PEER].logs) == LOGS_MAX


def test_head_is_acted_on_at_once_if_too_many_are_deferred(ledger, monkeypatch):
    monkeypatch.setattr("node.engine.gossip._DEFERRED_MAX", 2)
    peers = {key: make_peer(key) for key in (PEER, OTHER)}
    gossip = Gossip(peers, ledger, EngineSettings())
    gossip.pass_on(LogSpan(LOGS[0], 0, 1), OTHER, asked=False, written=False, mono_ns=0)
    heads = [Head(LOGS[0], size, None) for size in (2, 3, 4)]
    assert gossip.heard(peers[PEER], heads, 0) == heads[2:]


def test_full_table_of_routes_takes_changes_but_no_new_nodes(monkeypatch):
    monkeypatch.setattr("node.engine.routes._ROUTES_MAX", 1)
    table = RouteTable(OWN, {key: make_peer(key) for key in (PEER, OTHER)}, EngineSettings())
    table.linked(PEER)
    table.linked(OTHER)
    for peer, node, hops in ((PEER, LOGS[0], 1), (OTHER, LOGS[0], 2), (PEER, LOGS[0], 3), (PEER, LOGS[1], 1)):
        table.hear(peer, Routes(1, ((node[:TAG_BYTES], hops),)), 0)
    assert [table.through(node) for node in LOGS[:2]] == [OTHER, None]
