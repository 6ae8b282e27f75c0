"""What a node asks of a peer: all that could count, nothing that it would refuse, and nothing for ever."""

from types import SimpleNamespace

import pytest

from ledger.entries.shortfall import count_lacking
from node.engine.sync import PATIENCE_NS, Sync
from protocol.acts import Admit, Propose, Revoke, encode_act
from protocol.charter import Agency
from protocol.entry import Place
from protocol.limits import ANCHOR, SEQ_MAX
from protocol.message import Ids, Probe
from protocol.reconcile import Head
from sim.machines.founding import key_of, sign_run
from tests.conformance.bundles import copied
from tests.support.wired_engines import NETWORK, NODES, OFFICERS, new_ledger, records

OWN, PEER, OTHER = (node.public for node in NODES)
ROOT, OFFICER = key_of(NETWORK, "mia"), OFFICERS[0]
LOG, SIZE = OFFICER.public, 5
UNWRITTEN_LOG = OFFICERS[1].public
UNKNOWN_LOG, OTHER_UNKNOWN_LOG = (key_of("unknown", number).public for number in range(2))
FOREIGN_ID = bytes(32)
LONG = 1000  # entries of a node's log, which then waits for people's logs


def put(ledger, *runs):
    ledger.apply(ledger.commit([(run,) for run in runs]))


@pytest.fixture(scope="module")
def original():
    ledger = new_ledger()
    put(ledger, records(ledger, OFFICER, SIZE))
    return ledger


@pytest.fixture
def ledger(original):
    """A ledger with SIZE entries in LOG."""
    return copied(original)


def id_at(ledger, seq):
    return ledger.ids_at(LOG, [seq])[0][1]


def decide(ledger, act):
    head = ledger.heads.get(ROOT.public)
    put(ledger, sign_run(ledger.charter, ROOT, Place(head.key, head.size, head.id), [("act", encode_act(act))], 2))


def fork_at(ledger, seq):
    """Let the officer sign a second entry at `seq`, and return the proof."""
    place = Place(LOG, seq, id_at(ledger, seq - 1) if seq else None)
    put(ledger, sign_run(ledger.charter, OFFICER, place, [("record", b"\x80")], 1))
    assert ledger.heads.get(LOG).forked
    return ledger.fork(LOG)


def hold_back(ledger, log):
    ledger.room = SimpleNamespace(lacks=lambda _authority, key: key == log)


def want(sync, log, size, deadline_ns=10):
    return sync.consider(PEER, Head(log, size, FOREIGN_ID), deadline_ns)


# -- heads ----------------------------------------------------------------------------------------


def test_peer_that_is_far_behind_hears_first_of_urgent_logs_of_acts_and_of_48_others(ledger, monkeypatch):
    monkeypatch.setattr("node.engine.sync.OPENING_LIST_MAX", 1)
    put(ledger, *(records(ledger, officer, 1) for officer in OFFICERS[1:]))
    *others, _left_out, urgent = sorted(officer.public for officer in OFFICERS)

    def draw_acts_last(heads, count):
        return sorted(heads, key=lambda head: (head.key == ROOT.public, head.key))[:count]

    heads = Sync(ledger).first_heads(0, lambda: [urgent], draw_acts_last)
    assert {head.key for head in heads} == {urgent, ROOT.public, *others}


def test_many_unknown_keys_keep_no_certified_log_away_and_no_waiting_head_stale(ledger, monkeypatch):
    monkeypatch.setattr("node.engine.sync.UNCERTIFIED_MAX", 1)
    sync = Sync(ledger)
    assert sync.has_room(PEER, Head(UNKNOWN_LOG, 1, FOREIGN_ID))
    want(sync, UNKNOWN_LOG, 1)
    heads = [Head(log, 9, FOREIGN_ID) for log in (LOG, UNKNOWN_LOG, OTHER_UNKNOWN_LOG)]
    assert [sync.has_room(PEER, head) for head in heads] == [True, True, False]


def test_log_that_is_over_its_quota_is_not_fetched_but_is_still_searched_for_a_fork(ledger):
    hold_back(ledger, LOG)
    sync = Sync(ledger)
    assert want(sync, LOG, SIZE + 1) is None
    assert sync.gap(PEER, LOG, SIZE + 1, 10) is None
    assert want(sync, UNWRITTEN_LOG, 1) == (UNWRITTEN_LOG, 0, 1)
    assert isinstance(want(sync, LOG, SIZE), Probe)


def test_gap_that_was_filled_meanwhile_is_not_asked_for(ledger):
    sync = Sync(ledger)
    assert [sync.gap(PEER, LOG, seq, 10) for seq in (SIZE, SIZE + 1)] == [None, (LOG, SIZE, SEQ_MAX)]


def test_answers_do_not_wait_for_entries_that_the_node_would_refuse(ledger):
    assert [count_lacking(ledger, log, 9) for log in (LOG, UNWRITTEN_LOG, UNKNOWN_LOG)] == [9 - SIZE, 9, 0]
    fork_at(ledger, 2)
    hold_back(ledger, UNWRITTEN_LOG)
    assert [count_lacking(ledger, log, 9) for log in (LOG, UNWRITTEN_LOG)] == [0, 0]


def test_log_is_fetched_beyond_its_cutoff_only_if_it_may_hold_votes(ledger):
    decide(ledger, Revoke(LOG, SIZE - 1, id_at(ledger, SIZE - 1), "stolen"))
    assert want(Sync(ledger), LOG, 9) is None
    decide(ledger, Propose(Admit(Agency("new", "A new one", LOG))))
    assert want(Sync(ledger), LOG, 9) == (LOG, SIZE, 9)


# -- forks ----------------------------------------------------------------------------------------


def test_peer_that_is_only_behind_is_not_searched_for_a_fork(ledger):
    assert Sync(ledger).consider(PEER, Head(LOG, 3, id_at(ledger, 2)), 10) is None


def test_entry_that_cannot_be_read_here_starts_no_search_for_a_fork(ledger, monkeypatch):
    monkeypatch.setattr(type(ledger), "ids_at", lambda *_: [])
    assert want(Sync(ledger), LOG, 3) is None


def test_entries_below_a_fork_that_only_the_peer_knows_are_fetched(ledger):
    assert Sync(ledger).consider(PEER, Head(LOG, 9, FOREIGN_ID, forked=True), 10) == (LOG, SIZE, 9)


@pytest.mark.parametrize("seq", [0, 2])
def test_peer_that_knows_of_no_fork_or_only_of_a_later_one_gets_the_proof(ledger, seq):
    proof, head, sync = fork_at(ledger, seq), ledger.heads.get(LOG), Sync(ledger)
    later = Head(LOG, seq + 1, FOREIGN_ID, forked=True)
    assert sync.consider(PEER, Head(LOG, head.size, head.id), 10) == proof
    assert (sync.consider(PEER, later, 10), sync.lower_fork(later)) == (proof, proof)
    assert (sync.consider(PEER, head, 10), sync.lower_fork(head)) == (None, None)


def test_fork_in_the_only_entry_in_doubt_is_fetched(ledger):
    sync = Sync(ledger)
    sync.probe(PEER, LOG, 1)
    assert sync.compare_ids(PEER, Ids(LOG, ((0, FOREIGN_ID),))) == (LOG, 0, ANCHOR)


def test_ids_that_were_not_asked_for_do_not_lead_a_search_astray(ledger):
    sync = Sync(ledger)
    sync.probe(PEER, LOG, 3)
    ids = ((0, id_at(ledger, 0)), (4, id_at(ledger, 4)))
    assert sync.compare_ids(PEER, Ids(LOG, ids)) == Probe(LOG, (1, 2))


def test_search_for_a_fork_passes_over_an_entry_that_cannot_be_read_here(ledger, monkeypatch):
    sync, readable = Sync(ledger), ledger.ids_at(LOG, [1, 2])
    sync.probe(PEER, LOG, 3)
    monkeypatch.setattr(type(ledger), "ids_at", lambda *_: readable)
    ids = ((0, FOREIGN_ID), readable[0], (2, FOREIGN_ID))
    assert sync.compare_ids(PEER, Ids(LOG, ids)) == (LOG, 2, 2 + ANCHOR)


def test_search_for_a_fork_ends_if_the_peer_has_changed_to_our_branch_meanwhile(ledger):
    """Empty probes would go back and forth, until the peer bans this node for too many requests."""
    sync = Sync(ledger)
    probe = want(sync, LOG, SIZE)
    assert sync.compare_ids(PEER, Ids(LOG, tuple(ledger.ids_at(LOG, probe.seqs)))) is None
    assert sync.size() == 0


# -- waiting --------------------------------------------------------------------------------------


def test_peer_counts_as_silent_only_if_its_time_is_up_and_it_has_sent_nothing(ledger):
    sync = Sync(ledger)
    want(sync, LOG, 9, deadline_ns=10)
    assert [sync.silent(mono_ns) for mono_ns in (9, 10)] == [set(), {PEER}]
    sync.progress(PEER, 20)
    assert sync.silent(PATIENCE_NS) == set()


def test_logs_of_nodes_do_not_wait_if_no_other_log_is_wanted(ledger):
    sync = Sync(ledger)
    asks = [want(sync, PEER, LONG)]
    assert sync.postpone(PEER, asks, 10) == asks
    assert not sync.is_postponed(PEER)


def test_all_logs_of_nodes_are_asked_for_after_a_whole_wait_that_only_records_extend(ledger):
    sync = Sync(ledger)
    sync.postpone(PEER, [want(sync, LOG, 9), want(sync, OWN, 3)], 10)
    assert sync.postpone(PEER, [want(sync, log, LONG) for log in (PEER, OTHER)], 20) == []
    assert sync.take_postponed(19, 99) == {}
    sync.arrived(LOG, SIZE + 1, PEER, 30)
    sync.arrived(OWN, 1, PEER, 40)
    assert sync.take_postponed(29, 99) == {}
    assert sync.take_postponed(30, 99) == {PEER: [(PEER, 0, SEQ_MAX), (OTHER, 0, SEQ_MAX)]}


@pytest.mark.parametrize(("peer", "first"), [(PEER, 0), (OTHER, 1)], ids=["below our head", "at another peer"])
def test_proof_that_a_node_has_signed_twice_does_not_wait_for_records(ledger, peer, first):
    put(ledger, records(ledger, NODES[1], 1))
    sync = Sync(ledger)
    want(sync, LOG, 9)
    want(sync, PEER, LONG)
    asks = [(PEER, first, first + ANCHOR)]
    assert sync.postpone(peer, asks, 10) == asks
