"""Conversations between bare engines, wired by hand: no clock, no sockets, every output looked at."""

from collections.abc import Iterator
from random import Random

import pytest
from hypothesis import given
from hypothesis import strategies as st

from keys.errors import StorageError
from keys.signing import SigningKey
from ledger.entries.disk_quota import DiskQuota
from ledger.entries.ingest import Offered, Outcome
from ledger.entries.ledger import Ledger
from node.engine.events import (
    Alive,
    Commit,
    CommitFailed,
    Committed,
    Disconnect,
    Now,
    PeerDown,
    PeerUp,
    Received,
    Reply,
    Send,
    Submitted,
    TimerFired,
)  # fmt: skip
from node.engine.pace import RateLimit
from node.engine.peer import KNOWN_LOGS_MAX
from node.engine.settings import MS
from node.engine.sync import UNCERTIFIED_MAX
from protocol.acts import Certify, Revoke, encode_act
from protocol.body import encode_record
from protocol.entry import Entry, EntryId, Place, open_row
from protocol.frame import Run, encode_frame
from protocol.limits import MESSAGE_BYTES_MAX
from protocol.message import (
    Ack,
    Bye,
    Digest,
    Fork,
    Frame,
    Have,
    Hello,
    Ping,
    Same,
    Want,
    decode_message,
    encode_message,
)  # fmt: skip
from protocol.reconcile import Head
from sim.machines.founding import key_of, sign_run
from tests.conformance.bundles import copied
from tests.support import wired_engines
from tests.support.wired_engines import NETWORK, NODES, OFFICERS, Wire, new_ledger, records, sealed


@pytest.fixture(scope="module", autouse=True)
def _certify_once() -> Iterator[None]:
    """Give each wire copies of one ledger, to spare it the signing and checking of 53 certificates for each."""
    original = new_ledger()
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(wired_engines, "new_ledger", lambda: copied(original))
        yield


def branch(run: Run, at: int, officer: SigningKey, ledger: Ledger) -> Run:
    """Another entry, validly signed, in the place of entry `at` of the run."""
    place = run.place
    for row in run.rows[:at]:
        place = open_row(row, place).after
    other = [("record", encode_record("intel", {"other": True}))]
    return sign_run(ledger.charter, officer, place, other, 1)


def test_two_that_hold_the_same_say_hello_and_nothing_else() -> None:
    wire = Wire()
    wire.link()
    wire.pump()
    assert [type(decode_message(o.message)) for _, o in wire.seen if isinstance(o, Send)] == [Hello, Hello]


def test_nothing_to_sync_costs_one_round_trip_and_under_300_bytes() -> None:
    wire = Wire()
    wire.link()
    wire.pump()
    wire.seen.clear()
    wire.wait(90_000)
    sizes = [len(o.message) for _, o in wire.seen if isinstance(o, Send)]
    kinds = {type(decode_message(o.message)).__name__ for _, o in wire.seen if isinstance(o, Send)}
    assert {"Digest", "Same"} <= kinds
    assert max(sizes) < 150
    assert len(wire.sent(Same)) >= 1


def test_the_longer_two_hold_the_same_the_less_they_say() -> None:
    """An idle link once cost 129 KB an hour, which somebody pays for."""
    wire = Wire()
    wire.link()
    wire.pump()
    wire.wait(7_200_000)
    wire.seen.clear()
    wire.wait(3_600_000)
    assert len(wire.seen) < 50
    for officer in OFFICERS[:2]:  # and what is new is compared as soon as ever
        wire.ledgers[0].apply(wire.ledgers[0].commit([(records(wire.ledgers[0], officer, 1),)]))
    wire.wait(120_000)
    assert len(wire.roots()) == 1


def test_what_one_lacks_is_fetched_on_connecting() -> None:
    wire = Wire()
    for ledger, officers in zip(wire.ledgers, (OFFICERS[:5], OFFICERS[3:9]), strict=True):
        for officer in officers[:2]:
            ledger.apply(ledger.commit([(records(ledger, officer, 30),)]))
    wire.link()
    wire.pump()
    assert len(wire.roots()) == 1
    assert wire.ledgers[0].entries == 53 + 4 * 30


def test_both_know_that_they_hold_the_same_as_soon_as_the_first_sync_has_brought_it() -> None:
    """It once took until the next sync, half a minute; they compare once a link, however much comes."""
    wire = Wire()
    for officer in OFFICERS[:3]:
        wire.ledgers[0].apply(wire.ledgers[0].commit([(records(wire.ledgers[0], officer, 3),)]))
    wire.link()
    wire.pump()
    peers = [next(iter(engine.peers.values())) for engine in wire.engines]
    assert [peer.same_ms for peer in peers] == [0, 0]
    for officer in OFFICERS[:3]:
        wire.feed(0, Submitted(1, (records(wire.ledgers[0], officer, 3),)))
        wire.pump()
        wire.wait(1000)
    assert len(wire.roots()) == 1
    assert (len(wire.sent(Digest)), len(wire.sent(Same))) == (1, 1)


def test_new_entry_is_pushed_after_its_commit_and_never_before() -> None:
    wire = Wire()
    wire.link()
    wire.pump()
    wire.seen.clear()
    outputs = wire.feed(0, Submitted(7, (records(wire.ledgers[0], OFFICERS[0], 2),)))
    assert [type(output) for output in outputs] == [Commit]
    wire.wait(0)
    assert wire.sent(Frame) == []
    assert wire.sent(Have) == []
    wire.pump()
    assert [o.request for _, o in wire.seen if isinstance(o, Reply) and o.outcome is not None] == [7]
    wire.wait(20)
    assert len(wire.sent(Frame, 0)) == 1
    assert len(wire.roots()) == 1
    wire.wait(60_000)
    assert len(wire.sent(Ack, 1)) == 1
    assert len(wire.sent(Frame)) == 1  # each entry once per link


def test_frame_is_acknowledged_only_once_it_is_durable() -> None:
    wire = Wire()
    wire.link()
    wire.pump()
    wire.hold = lambda number, output: number == 1 and isinstance(output, Commit)
    wire.feed(0, Submitted(1, (records(wire.ledgers[0], OFFICERS[0], 1),)))
    wire.pump()
    wire.wait(50)
    assert len(wire.held) == 1
    assert wire.sent(Ack, 1) == []


def test_gap_is_asked_for() -> None:
    wire = Wire()
    wire.link()
    wire.pump()
    wire.hold = lambda number, output: (
        number == 0 and isinstance(output, Send) and isinstance(decode_message(output.message), Frame)
    )
    wire.feed(0, Submitted(1, (records(wire.ledgers[0], OFFICERS[0], 3),)))
    wire.pump()
    wire.wait(20)
    assert len(wire.held) == 1  # this frame is lost
    wire.hold = lambda _number, _output: False
    wire.feed(0, Submitted(2, (records(wire.ledgers[0], OFFICERS[0], 1),)))
    wire.pump()
    wire.wait(20)
    assert [want.logs[0][:2] for want in wire.sent(Want, 1) if isinstance(want, Want)] == [(OFFICERS[0].public, 0)]
    assert len(wire.roots()) == 1


def test_unacknowledged_frames_stay_within_the_window() -> None:
    wire = Wire(window_bytes=150_000)
    for officer in OFFICERS[:40]:
        run = records(wire.ledgers[0], officer, 100, text=Random(officer.public).randbytes(150).hex())
        wire.ledgers[0].apply(wire.ledgers[0].commit([(run,)]))
    wire.hold = lambda number, output: (
        number == 1 and isinstance(output, Send) and isinstance(decode_message(output.message), Ack)
    )
    wire.link()
    wire.pump()
    wire.wait(1)
    frames = [frame for frame in wire.sent(Frame, 0) if isinstance(frame, Frame)]
    sizes = [size for _number, size, _sent_ns in wire.engines[0].peers[NODES[1].public].unacked]
    assert len(frames) > 1
    assert sum(sizes[:-1]) < 150_000 <= sum(sizes)
    assert len(wire.roots()) == 2
    wire.hold = lambda _number, _output: False
    wire.queue += wire.held
    wire.pump()
    wire.wait(200)
    assert len(wire.roots()) == 1


def test_incremental_sync_costs_little_more_than_the_entries() -> None:
    wire = Wire()
    for ledger in wire.ledgers:
        for officer in OFFICERS:
            ledger.apply(ledger.commit([(records(ledger, officer, 20),)]))
    news = [
        records(wire.ledgers[0], officer, 2, text=Random(officer.public).randbytes(100).hex()) for officer in OFFICERS
    ]
    wire.ledgers[0].apply(wire.ledgers[0].commit([tuple(news)]))
    wire.link()
    wire.pump()
    assert len(wire.roots()) == 1
    spent = sum(len(o.message) for _, o in wire.seen if isinstance(o, Send))
    assert spent < 1.5 * sum(len(row) for run in news for row in run.rows)


def test_failed_disk_refuses_writes_until_a_commit_succeeds_again() -> None:
    wire = Wire()
    wire.link()
    wire.pump()
    outputs = wire.feed(0, Submitted(1, (records(wire.ledgers[0], OFFICERS[0], 1),)))
    commit = next(output for output in outputs if isinstance(output, Commit))
    wire.queue.clear()
    outputs = wire.feed(0, CommitFailed(commit.batch, StorageError("the disk is full")))
    assert [(o.request, str(o.error)) for o in outputs if isinstance(o, Reply)] == [(1, "the disk is full")]
    outputs = wire.feed(0, Submitted(2, (records(wire.ledgers[0], OFFICERS[0], 1),)))
    assert [type(output) for output in outputs] == [Reply]
    wire.queue.clear()
    wire.wait(6_000)  # the engine tries an empty commit, which succeeds
    outputs = wire.feed(0, Submitted(3, (records(wire.ledgers[0], OFFICERS[0], 1),)))
    wire.pump()
    assert wire.ledgers[0].heads.get(OFFICERS[0].public).size == 1


def test_forged_frames_are_counted_and_end_in_a_ban() -> None:
    wire = Wire(refusals_max=3)
    wire.link()
    wire.pump()
    run = records(wire.ledgers[0], OFFICERS[0], 2)
    forged = Run(run.key, 0, None, (run.rows[0], run.rows[1][:-1] + bytes([run.rows[1][-1] ^ 1])))
    root = wire.ledgers[0].root()
    for number in range(3):
        frame = Frame(number, encode_frame([forged]))
        wire.feed(0, Received(NODES[1].public, encode_message(frame)))
        wire.pump()
    assert wire.engines[0].peers[NODES[1].public].refusals == {"signature": 3}
    assert any(isinstance(output, Disconnect) for _, output in wire.seen)
    assert wire.engines[0].is_banned(NODES[1].public, wire.now)
    assert wire.ledgers[0].root() == root
    wire.feed(0, PeerDown(NODES[1].public, "dropped"))
    outputs = wire.feed(0, PeerUp(NODES[1].public, inbound=True))
    assert [type(output) for output in outputs] == [Disconnect]


@pytest.mark.parametrize("junk", [b"", b"\x00", b"\xff" * 40, b"\x92\xa5hello\x01"])
def test_junk_is_counted(junk: bytes) -> None:
    wire = Wire()
    wire.link()
    wire.pump()
    wire.feed(0, Received(NODES[1].public, junk))
    assert wire.engines[0].peers[NODES[1].public].refusals.total() == 1


def test_peer_of_another_network_is_dropped_at_once() -> None:
    wire = Wire()
    wire.link()
    wire.pump()
    outputs = wire.feed(0, Received(NODES[1].public, encode_message(Hello(bytes(32), bytes(32), 0))))
    assert any(isinstance(output, Disconnect) for output in outputs)


def test_nothing_is_taken_before_a_hello() -> None:
    wire = Wire()
    wire.link()
    run = records(wire.ledgers[1], OFFICERS[0], 1)
    frame = encode_message(Frame(0, encode_frame([run])))
    assert wire.feed(0, Received(NODES[1].public, frame)) == []
    assert wire.engines[0].peers[NODES[1].public].counted() == {"before hello": 1}
    wire.pump()
    assert any(isinstance(output, Commit) for output in wire.feed(0, Received(NODES[1].public, frame)))


def test_peer_of_another_version_is_told_so_and_dropped_at_once() -> None:
    wire = Wire()
    wire.link()
    hello = Hello(wire.ledgers[0].network_id, bytes(32), 0, version=3)
    last_word, end = wire.feed(0, Received(NODES[1].public, encode_message(hello)))
    assert isinstance(last_word, Send)
    assert decode_message(last_word.message) == Bye("this link speaks version 2 of the protocol, not 3")
    assert isinstance(end, Disconnect)
    assert wire.engines[0].is_banned(NODES[1].public, wire.now)


class Small:
    """A disk on which only the reserve for acts is free."""

    def size_bytes(self) -> int:
        return 1 << 20

    def free_bytes(self) -> int:
        return 1 << 17

    def log_bytes(self) -> dict[int, int]:
        return dict.fromkeys(range(1, 99), 1 << 20)


def test_a_log_that_was_held_back_is_fetched_as_soon_as_there_is_space() -> None:
    wire, disk = Wire(), Small()
    wire.ledgers[0].room = DiskQuota(disk)
    wire.link()
    wire.pump()
    wire.feed(1, Submitted(0, (records(wire.ledgers[1], OFFICERS[0], 3),)))
    wire.pump()
    wire.wait(1_000)
    assert set(wire.ledgers[0].room.held) == {OFFICERS[0].public}
    disk.free_bytes = lambda: 1 << 40  # type: ignore[method-assign]
    wire.feed(0, Submitted(1, ()))
    wire.pump()
    wire.wait(1_000)
    assert wire.ledgers[0].heads.get(OFFICERS[0].public).size == 3


def test_a_crowded_node_goes_on_with_others_and_disagrees_with_nobody() -> None:
    wire = Wire(sync_interval_ms=1_000)
    first = records(wire.ledgers[0], OFFICERS[0], 1)
    for ledger in wire.ledgers:
        put(ledger, (first,))
    wire.ledgers[0].room = DiskQuota(Small())
    for number in range(2):
        wire.engines[number].peers.clear()
        wire.feed(number, PeerUp(NODES[1 - number].public, inbound=number == 1))
    wire.pump()
    for number in range(30):
        wire.feed(1, Submitted(number, (records(wire.ledgers[1], OFFICERS[0], 3),)))
        wire.pump()
        wire.wait(1_000)
    assert wire.ledgers[0].heads.get(OFFICERS[0].public).size == 1
    root = key_of(NETWORK, "mia")
    head = wire.ledgers[1].heads.get(root.public)
    act = Certify(key_of(NETWORK, "late").public, "officer", "late", "mia", "", ())
    run = sign_run(wire.ledgers[1].charter, root, Place(head.key, head.size, head.id), [("act", encode_act(act))], 2)
    wire.feed(1, Submitted(99, (run,)))
    wire.pump()
    wire.wait(60_000)
    assert wire.ledgers[0].heads.get(root.public) == wire.ledgers[1].heads.get(root.public)
    assert all(len(engine.peers) == 1 and not engine.disagreements.found for engine in wire.engines)


def test_first_session_goes_as_the_specification_tells() -> None:
    """SPEC.md 6, "A first session"."""
    wire = Wire()
    a, b = sorted(range(2), key=lambda number: NODES[number].public)
    held = records(wire.ledgers[a], OFFICERS[0], 4)
    for ledger in wire.ledgers:
        put(ledger, (held,))
    put(wire.ledgers[b], (records(wire.ledgers[b], OFFICERS[0], 1),))
    wire.link(a, b)
    wire.pump()
    wire.wait(2_000)
    wire.feed(a, Submitted(1, (records(wire.ledgers[a], OFFICERS[1], 1),)))
    wire.pump()
    wire.wait(2_000)
    said = [("AB"[sender == b], type(decode_message(output.message)).__name__)
            for sender, output in wire.seen if isinstance(output, Send)]  # fmt: skip
    assert said == [
        ("A", "Hello"), ("B", "Hello"), ("A", "Ranges"), ("B", "Ranges"), ("A", "Want"), ("B", "Frame"),
        ("A", "Digest"), ("B", "Same"), ("A", "Ack"), ("A", "Frame"), ("B", "Ack"),
    ]  # fmt: skip
    assert wire.sent(Want) == [Want(((OFFICERS[0].public, 4, 5),))]


def test_silent_peer_is_pinged_then_dropped() -> None:
    wire = Wire()
    wire.link()
    wire.pump()
    wire.hold = lambda number, output: number == 1  # it hears, and says nothing
    wire.wait(45_000)
    assert wire.sent(Ping, 0)
    assert any(isinstance(output, Disconnect) and number == 0 for number, output in wire.seen)


def test_peers_tell_each_other_the_time_also_where_they_are_never_silent() -> None:
    wire = Wire()
    wire.now = Now(0, 10**12)
    wire.link()
    wire.pump()
    for _ in range(11):
        wire.feed(0, Submitted(1, (records(wire.ledgers[0], OFFICERS[1], 1),)))
        wire.pump()
        wire.wait(1_000)
    assert len(wire.sent(Ping)) >= 2
    assert all(peer.ahead_ms is not None for engine in wire.engines for peer in engine.peers.values())


@pytest.mark.parametrize(("wrong_min", "set_min"), [(576_000, 0), (-180, 0), (70, 20), (0, 180), (4320, 4318)])
def test_both_sides_know_within_a_minute_that_a_clock_was_set(wrong_min: int, set_min: int) -> None:
    wire = Wire()
    wire.now, wire.clocks_ms[0] = Now(0, 10**12), wrong_min * 60_000
    wire.link()
    wire.pump()
    wire.wait(30_000)
    wire.clocks_ms[0] = set_min * 60_000
    wire.wait(60_000)
    offsets_ms = [peer.ahead_ms for engine in wire.engines for peer in engine.peers.values()]
    assert offsets_ms == [-set_min * 60_000, set_min * 60_000]


def test_peer_whose_message_takes_long_to_come_is_not_silent() -> None:
    wire = Wire()
    wire.link()
    wire.pump()
    wire.hold = lambda number, output: number == 1
    for _ in range(20):
        wire.wait(5_000)
        wire.feed(0, Alive(NODES[1].public))
    wire.feed(0, Alive(NODES[2].public))  # no link: nothing to tell of
    assert not any(isinstance(output, Disconnect) for number, output in wire.seen if number == 0)


def test_one_commit_is_under_way_at_a_time_whoever_fills_the_queue() -> None:
    """The driver has room for one."""
    rng, wire = Random(16), Wire(commit_wait_ms=1, retry_after_ms=1)
    wire.link()
    wire.pump()
    waiting: list[Commit] = []
    for number in range(300):
        outputs = wire.feed(0, Submitted(number, (records(wire.ledgers[0], OFFICERS[number % 5], 1),)))
        wire.now = Now(wire.now.mono_ns + 2 * MS, 0)
        outputs += wire.feed(0, TimerFired())
        if waiting and rng.random() < 0.3:
            commit = waiting.pop()
            if rng.random() < 0.3:
                outputs += wire.feed(0, CommitFailed(commit.batch, StorageError("full")))
            else:
                result = wire.ledgers[0].commit(commit.items)
                outputs += wire.feed(0, Committed(commit.batch, result))
        waiting += [output for output in outputs if isinstance(output, Commit)]
        assert len(waiting) <= 1


def test_unanswered_want_is_asked_of_another_peer() -> None:
    wire = Wire(count=3)
    run = records(wire.ledgers[0], OFFICERS[0], 40)
    for number in (0, 1):
        wire.ledgers[number].apply(wire.ledgers[number].commit([(run,)]))
    wire.hold = lambda number, output: (
        number == 0 and isinstance(output, Send) and isinstance(decode_message(output.message), Frame)
    )
    wire.link(0, 2)
    wire.pump()
    assert wire.ledgers[2].heads.get(OFFICERS[0].public).size == 0
    wire.link(1, 2)
    wire.pump()
    wire.wait(120_000)
    assert wire.ledgers[2].heads.get(OFFICERS[0].public).size == 40


def test_fork_is_proved_kept_and_known_to_all() -> None:
    wire = Wire(count=3)
    run = records(wire.ledgers[0], OFFICERS[0], 10)
    rival = branch(run, 6, OFFICERS[0], wire.ledgers[0])
    wire.ledgers[0].apply(wire.ledgers[0].commit([(run,)]))
    short = Run(run.key, 0, None, run.rows[:6])
    for number, held in ((1, [(short,), (rival,)]), (2, [(short,)])):
        wire.ledgers[number].apply(wire.ledgers[number].commit(held))
    assert wire.ledgers[1].heads.get(run.key).size == 7
    wire.link(0, 1)
    wire.pump()
    wire.link(1, 2)
    wire.pump()
    wire.wait(90_000)
    assert wire.sent(Fork)
    for ledger in wire.ledgers:
        assert [(key, seq) for key, seq, _ in ledger.forks()] == [(run.key, 6)]
        head = ledger.heads.get(run.key)
        assert (head.size, head.forked) == (6, True)
    assert len(wire.roots()) == 1
    assert [item.disputed for item in wire.ledgers[0].log_entries(run.key, 5, 2)] == [False, True]  # kept as evidence


def test_fork_far_back_in_long_logs_is_found() -> None:
    wire = Wire()
    run = records(wire.ledgers[0], OFFICERS[0], 3000)
    rival_start = branch(run, 1234, OFFICERS[0], wire.ledgers[0])
    rest = [("record", encode_record("intel", {"n": number})) for number in range(900)]
    after = open_row(rival_start.rows[0], rival_start.place).after
    rival = sign_run(wire.ledgers[0].charter, OFFICERS[0], after, rest, 1)
    shared = Run(run.key, 0, None, run.rows[:1234])
    wire.ledgers[0].apply(wire.ledgers[0].commit([(run,)]))
    for part in (shared, rival_start, rival):
        wire.ledgers[1].apply(wire.ledgers[1].commit([(part,)]))
    wire.link()
    wire.pump()
    wire.wait(90_000)
    assert [ledger.heads.get(run.key).size for ledger in wire.ledgers] == [1234, 1234]
    assert len(wire.roots()) == 1


# -- each of these was a bug --------------------------------------------------------------------------


def put(ledger: Ledger, *items: Offered) -> tuple[Outcome, ...]:
    """Admit items past the engine."""
    result = ledger.commit(items)
    ledger.apply(result)
    return result.outcomes


def later(run: Run, first: int) -> Run:
    """The run without its first rows."""
    place = run.place
    for row in run.rows[:first]:
        place = open_row(row, place).after
    return Run(run.key, place.seq, place.prev, run.rows[first:])


def test_entries_below_a_fork_are_fetched_after_its_proof_has_come_first() -> None:
    wire = Wire()
    run = records(wire.ledgers[0], OFFICERS[0], 10)
    put(wire.ledgers[0], (run,))
    put(wire.ledgers[0], (branch(run, 6, OFFICERS[0], wire.ledgers[0]),))
    proof = wire.ledgers[0].fork(run.key)
    assert proof is not None
    put(wire.ledgers[1], proof)
    assert wire.ledgers[1].heads.get(run.key).size == 0
    wire.link()
    wire.pump()
    wire.wait(60_000)
    assert wire.ledgers[1].heads.get(run.key).size == 6
    assert len(wire.roots()) == 1


@pytest.mark.parametrize("endorsed", [False, True])
def test_fork_below_a_proved_fork_is_found(*, endorsed: bool) -> None:
    """Who signs twice may show the proof of a later pair than the first; the branches part below it all the same."""
    wire = Wire()
    run = records(wire.ledgers[0], OFFICERS[0], 10)
    parted = branch(run, 3, OFFICERS[0], wire.ledgers[0])
    after = open_row(parted.rows[0], parted.place).after
    drafts = [("record", encode_record("intel", {"other": number})) for number in range(6)]
    rival = sign_run(wire.ledgers[0].charter, OFFICERS[0], after, drafts, 1)
    ours = open_row(later(run, 6).rows[0], later(run, 6).place)
    theirs = open_row(later(rival, 2).rows[0], later(rival, 2).place)
    assert ours.seq == theirs.seq == 6
    first, second = sorted((ours, theirs), key=lambda entry: entry.id)
    proof = Fork((first.header, first.signature), (second.header, second.signature))
    put(wire.ledgers[0], (run,))
    for part in (Run(run.key, 0, None, run.rows[:3]), parted, rival):
        put(wire.ledgers[1], (part,))
    for ledger in wire.ledgers:
        put(ledger, proof)
        assert ledger.heads.get(run.key).size == 6
    if endorsed:  # a branch that nobody holds, or whoever does is away
        for ledger in wire.ledgers:
            revoke(ledger, OFFICERS[0], Place(run.key, 9, EntryId(bytes(32))))
    assert len(wire.roots()) == 2
    wire.link()
    wire.pump()
    wire.wait(90_000)
    assert [ledger.heads.get(run.key).size for ledger in wire.ledgers] == [3, 3]
    assert len(wire.roots()) == 1


def test_nobody_is_blamed_for_bringing_a_branch_that_is_dated_earlier() -> None:
    wire = Wire()
    officer, ledger = OFFICERS[0], wire.ledgers[0]
    place = Place(officer.public, 0, None)
    drafts = [("record", encode_record("intel", {"n": number})) for number in range(2)]
    put(wire.ledgers[0], (sign_run(ledger.charter, officer, place, drafts, 900),))
    other = [("record", encode_record("intel", {"other": number})) for number in range(5)]
    put(wire.ledgers[1], (sign_run(ledger.charter, officer, place, other, 100),))
    wire.link()
    wire.pump()
    wire.wait(90_000)
    assert [ledger.heads.get(officer.public).forked for ledger in wire.ledgers] == [True, True]
    assert len(wire.roots()) == 1
    assert [peer.refusals.total() for engine in wire.engines for peer in engine.peers.values()] == [0, 0]


def test_fork_at_an_entry_without_a_signature_of_its_own_is_proved_by_the_next_one_and_known_to_all() -> None:
    wire = Wire()
    officer, ledger = OFFICERS[0], wire.ledgers[0]
    one = records(ledger, officer, 1)
    spoilt = one.rows[0][:-1] + bytes([one.rows[0][-1] ^ 1])  # authentic all the same: the next one's signature holds
    after = open_row(spoilt, one.place).after
    second = sign_run(ledger.charter, officer, after, [("record", encode_record("intel", {}))], 1)
    put(wire.ledgers[0], (Run(officer.public, 0, None, (spoilt, second.rows[0])),))
    rival = records(wire.ledgers[1], officer, 3, text="another")
    put(wire.ledgers[1], (rival,))
    wire.link()
    wire.pump()
    wire.wait(90_000)
    proofs = [ledger.fork(officer.public) for ledger in wire.ledgers]
    assert proofs[0] == proofs[1]
    assert proofs[0] is not None
    assert sorted(map(len, proofs[0].sides)) == [1, 2]
    assert {ledger.heads.get(officer.public) for ledger in wire.ledgers} == {Head(officer.public, 0, None, forked=True)}
    assert len(wire.roots()) == 1
    assert [peer.refusals.total() for engine in wire.engines for peer in engine.peers.values()] == [0, 0]
    assert [engine.banned for engine in wire.engines] == [{}, {}]


def test_fork_at_a_bad_signature_far_back_is_found_between_logs_of_different_length() -> None:
    wire = Wire()
    officer, ledger = OFFICERS[0], wire.ledgers[0]
    one = records(ledger, officer, 100)
    for number, size in enumerate((200, 230)):
        spoilt = sign_run(ledger.charter, officer, open_rows(one)[-1].after,
                          [("record", encode_record("intel", {"by": number}))], 1)  # fmt: skip
        bad = spoilt.rows[0][:-1] + bytes([spoilt.rows[0][-1] ^ 1])
        after = open_row(bad, open_rows(one)[-1].after).after
        drafts = [("record", encode_record("intel", {"n": n, "by": number})) for n in range(size - 101)]
        rest = sign_run(ledger.charter, officer, after, drafts, 1)
        put(wire.ledgers[number], (Run(officer.public, 0, None, (*one.rows, bad, *rest.rows)),))
    wire.link()
    wire.pump()
    wire.wait(90_000)
    assert {ledger.heads.get(officer.public).size for ledger in wire.ledgers} == {100}
    assert [ledger.heads.get(officer.public).forked for ledger in wire.ledgers] == [True, True]
    assert len(wire.roots()) == 1


def open_rows(run: Run) -> list[Entry]:
    entries, place = [], run.place
    for row in run.rows:
        entries.append(open_row(row, place))
        place = entries[-1].after
    return entries


def test_log_whose_certificate_a_fork_has_made_disputed_is_the_same_everywhere() -> None:
    wire = Wire()
    root, stranger = key_of(NETWORK, "mia"), key_of("only certified above the fork")
    head = wire.ledgers[0].heads.get(root.public)
    place = Place(root.public, head.size, head.id)
    for ledger, subject in zip(wire.ledgers, (stranger, key_of("another")), strict=True):
        act = Certify(subject.public, "officer", "o", "mia", "", ("officer",))
        put(ledger, (sign_run(ledger.charter, root, place, [("act", encode_act(act))], 2),))
    put(wire.ledgers[0], (records(wire.ledgers[0], stranger, 4),))
    wire.link()
    wire.pump()
    wire.wait(120_000)
    assert [ledger.heads.get(root.public).forked for ledger in wire.ledgers] == [True, True]
    assert len(wire.roots()) == 1


def test_what_came_over_an_older_link_is_not_credited_to_a_newer_one() -> None:
    wire = Wire()
    wire.link()
    wire.pump()
    wire.hold = lambda number, output: number == 0 and isinstance(output, Commit)
    frame = encode_frame([records(wire.ledgers[1], OFFICERS[0], 3)])
    peer = NODES[1].public
    for number in range(2):
        wire.feed(0, Received(peer, encode_message(Frame(number, frame))))
        wire.pump()
    wire.feed(0, PeerDown(peer, "cut"))
    wire.feed(0, PeerUp(peer, inbound=True))
    wire.queue.clear()
    wire.hold = lambda _number, _output: False
    wire.queue += wire.held
    wire.pump()
    assert wire.ledgers[0].heads.get(OFFICERS[0].public).size == 3
    assert wire.engines[0].peers[peer].inbox_bytes == 0
    assert wire.sent(Ack, 0) == []


@pytest.mark.parametrize("limit", ["inbox_bytes_max", "inbox_frames_max"])
def test_peer_is_banned_with_the_first_frame_beyond_its_window(limit: str) -> None:
    frame = encode_frame([records(Wire(1).ledgers[0], OFFICERS[0], 30)], compress=False)
    wire = Wire(**{limit: 3 if limit == "inbox_frames_max" else len(frame) * 7 // 2})
    wire.link()
    wire.pump()
    peer = wire.engines[0].peers[NODES[1].public]
    for number in range(4):  # no commit is carried out meanwhile
        assert not wire.engines[0].banned
        wire.feed(0, Received(NODES[1].public, encode_message(Frame(number, frame))))
    assert (peer.refusals["inbox"], [*wire.engines[0].banned]) == (1, [NODES[1].public])


@pytest.mark.parametrize("tells", [True, False], ids=["closed", "replaced"])
def test_queue_stays_bounded_when_a_peer_links_again_and_again(*, tells: bool) -> None:
    wire = Wire(inbox_bytes_max=5000)
    wire.link()
    wire.pump()
    wire.hold = lambda number, output: number == 0 and isinstance(output, Commit)
    frame = encode_message(Frame(0, encode_frame([records(wire.ledgers[1], OFFICERS[0], 3)])))
    sizes = set()
    for _ in range(50):
        wire.feed(0, Received(NODES[1].public, frame))
        if tells:
            wire.feed(0, PeerDown(NODES[1].public, "cut"))
        wire.feed(0, PeerUp(NODES[1].public, inbound=True))
        wire.pump()
        sizes.add(wire.engines[0].size())
    assert max(sizes) < 10


def test_peer_that_sends_other_things_cannot_keep_a_log_back() -> None:
    """It says that it holds a log, is asked for it, never sends it, and is never silent."""
    wire = Wire(count=3)
    run = records(wire.ledgers[0], OFFICERS[0], 40)
    wire.link(0, 2)
    wire.pump()
    false_head = Have((Head(run.key, 1000, EntryId(bytes(32))),))
    wire.feed(2, Received(NODES[0].public, encode_message(false_head)))
    wire.pump()
    put(wire.ledgers[1], (run,))
    wire.link(1, 2)
    wire.pump()
    for number in range(150):
        wire.feed(0, Submitted(number, (records(wire.ledgers[0], OFFICERS[1], 1),)))
        wire.pump()
        wire.wait(5_000)
    assert wire.ledgers[2].heads.get(run.key).size == 40


def test_peer_that_was_dropped_is_not_listened_to_while_its_link_closes() -> None:
    wire = Wire()
    wire.link()
    wire.pump()
    wire.feed(0, Received(NODES[1].public, encode_message(Hello(bytes(32), bytes(32), 0))))
    assert wire.feed(0, Received(NODES[1].public, encode_message(Ping(1)))) == []


def test_message_over_the_limit_is_refused() -> None:
    wire = Wire()
    wire.link()
    wire.pump()
    wire.feed(0, Received(NODES[1].public, bytes(MESSAGE_BYTES_MAX + 1)))
    assert wire.engines[0].peers[NODES[1].public].refusals == {"FormatError": 1}


def test_frames_that_a_failed_disk_could_not_take_are_not_acknowledged_and_come_again() -> None:
    wire = Wire()
    wire.link()
    wire.pump()
    wire.hold = lambda number, output: number == 1 and isinstance(output, Commit)
    wire.feed(0, Submitted(1, (records(wire.ledgers[0], OFFICERS[0], 3),)))
    wire.pump()
    wire.wait(50)
    commit = next(output for _, output in wire.held if isinstance(output, Commit))
    wire.hold = lambda _number, _output: False
    wire.feed(1, CommitFailed(commit.batch, StorageError("the disk is full")))
    wire.pump()
    assert wire.sent(Ack, 1) == []
    assert wire.ledgers[1].heads.get(OFFICERS[0].public).size == 0
    wire.wait(90_000)
    assert wire.ledgers[1].heads.get(OFFICERS[0].public).size == 3


# -- what a hostile peer cannot do ------------------------------------------------------------------


def dropped(wire: Wire, number: int = 0) -> list[str]:
    """Why an engine hung up on peers."""
    return [output.reason for sender, output in wire.seen if sender == number and isinstance(output, Disconnect)]


def flood(wire: Wire, messages: list[bytes]) -> None:
    for message in messages:
        wire.feed(0, Received(NODES[1].public, message))
        while wire.queue:
            number, output = wire.queue.popleft()
            if isinstance(output, Commit) and number == 0:
                wire.feed(0, Committed(output.batch, wire.ledgers[0].commit(output.items)))


@pytest.mark.parametrize(
    ("budget", "message"),
    [
        ("messages", encode_message(Ping(1))),
        ("requests", encode_message(Want(((NODES[0].public, 0, 1),)))),
    ],
)
def test_peer_that_floods_is_dropped_and_the_reason_is_counted(budget: str, message: bytes) -> None:
    wire = Wire(messages_max=100, requests_max=20)
    wire.link()
    wire.pump()
    wire.seen.clear()
    flood(wire, [message] * 150)
    (reason,) = dropped(wire)
    assert reason.startswith(f"{budget}: more than")
    assert wire.engines[0].peers[NODES[1].public].counted()[budget] == 1
    assert wire.engines[0].is_banned(NODES[1].public, wire.now)


def test_budgets_start_anew_after_a_while() -> None:
    wire = Wire(messages_max=100)
    wire.link()
    wire.pump()
    for _ in range(5):
        flood(wire, [encode_message(Ping(1))] * 60)
        wire.now = Now(wire.now.mono_ns + 31 * 1000 * MS, 0)
    assert dropped(wire) == []


def test_peer_that_repeats_what_is_held_is_dropped() -> None:
    wire = Wire(repeated_max=500)
    wire.link()
    wire.pump()
    run = records(wire.ledgers[1], OFFICERS[0], 100)
    flood(wire, [encode_message(Frame(number, encode_frame([run]))) for number in range(8)])
    assert [reason[:9] for reason in dropped(wire)] == ["repeated:"]
    assert wire.ledgers[0].heads.get(OFFICERS[0].public).size == 100


def test_peer_that_sends_void_entries_is_told_at_once_and_dropped_when_it_goes_on() -> None:
    wire = Wire(disputed_max=5)
    officer = OFFICERS[0]
    run = records(wire.ledgers[1], officer, 20)
    put(wire.ledgers[1], (run,))
    revoke(wire.ledgers[0], officer, Place(officer.public, 0, None))
    wire.link()
    wire.queue.clear()
    wire.feed(0, Received(NODES[1].public, encode_message(Hello(wire.ledgers[0].network_id, bytes(32), 0))))
    wire.seen.clear()
    frames = [encode_message(Frame(number, encode_frame([run]))) for number in range(9)]
    flood(wire, frames[:1])
    assert len(wire.sent(Digest, 0)) == 1
    assert wire.engines[0].peers[NODES[1].public].counted()["void"] == 1
    assert dropped(wire) == []
    flood(wire, frames[1:])
    assert [reason[:9] for reason in dropped(wire)] == ["disputed:"]
    assert wire.ledgers[0].heads.get(officer.public).size == 0


def test_heads_of_unknown_keys_are_kept_for_one_peer_up_to_a_bound() -> None:
    wire = Wire()
    wire.link()
    wire.pump()
    before = wire.engines[0].size()
    for start in (0, 2000):
        heads = tuple(Head(key_of("unknown", n).public, 1, EntryId(bytes(32))) for n in range(start, start + 2000))
        flood(wire, [encode_message(Have(tuple(sorted(heads, key=lambda head: head.key))))])
    assert wire.engines[0].peers[NODES[1].public].counted()["unknown keys"] == 4000 - UNCERTIFIED_MAX
    assert wire.engines[0].size() - before <= UNCERTIFIED_MAX + KNOWN_LOGS_MAX
    assert dropped(wire) == []


def test_a_node_that_hears_of_a_revocation_first_still_gets_the_last_record_that_the_officer_wrote() -> None:
    wire, officer = Wire(), OFFICERS[0]
    earlier = records(wire.ledgers[0], officer, 4)
    for ledger in wire.ledgers:
        put(ledger, (earlier,))
    put(wire.ledgers[0], (records(wire.ledgers[0], officer, 1, "written on her last day"),))
    last = wire.ledgers[0].heads.get(officer.public)
    put(wire.ledgers[1], (revoke(wire.ledgers[0], officer, Place(officer.public, last.size, last.id)),))
    wire.link()
    wire.pump()
    assert wire.ledgers[1].entry(last.id) == wire.ledgers[0].entry(last.id)
    assert len(wire.roots()) == 1


def revoke(ledger: Ledger, subject: SigningKey, last: Place) -> Run:
    """The agency says that of the log only what stands before `last` counts."""
    root = key_of(NETWORK, "mia")
    head = ledger.heads.get(root.public)
    act = Revoke(subject.public, max(last.seq - 1, 0), last.prev, "stolen")
    run = sign_run(ledger.charter, root, Place(root.public, head.size, head.id), [("act", encode_act(act))], 2)
    put(ledger, (run,))
    return run


def test_link_of_a_node_whose_key_is_revoked_is_closed() -> None:
    wire = Wire(3)
    wire.link(0, 1)
    wire.link(0, 2)
    wire.pump()
    wire.feed(0, Submitted(1, (revoke(wire.ledgers[2], NODES[1], Place(NODES[1].public, 0, None)),)))
    wire.pump()
    assert dropped(wire) == ["its key is no node's any longer"]


def test_entries_after_a_cutoff_stop_counting_everywhere_and_are_kept_where_they_are() -> None:
    wire = Wire()
    officer = OFFICERS[0]
    run = records(wire.ledgers[0], officer, 10)
    for ledger in wire.ledgers:
        put(ledger, (run,))
    entries = [item.entry for item in wire.ledgers[0].log_entries(officer.public)]
    revoke(wire.ledgers[1], officer, entries[5].after)
    wire.link()
    wire.pump()
    wire.wait(60_000)
    assert len(wire.roots()) == 1
    for ledger in wire.ledgers:
        assert ledger.heads.get(officer.public).size == 6
        assert [ledger.status(entry) for entry in entries] == ["ok"] * 6 + ["void"] * 4


@pytest.mark.parametrize("branch_of", [0, 1])
def test_endorsed_branch_is_fetched_by_whoever_holds_the_other(branch_of: int) -> None:
    wire = Wire(3)
    officer = OFFICERS[0]
    runs = [records(wire.ledgers[n], officer, 5 + n, text=f"branch {n}") for n in range(2)]
    for n, run in enumerate(runs):
        put(wire.ledgers[n], (run,))
    for one, other in ((0, 1), (1, 2)):
        wire.link(one, other)
        wire.pump()
    wire.wait(60_000)
    assert [ledger.heads.get(officer.public).size for ledger in wire.ledgers] == [0, 0, 0]
    last = wire.ledgers[branch_of].log_entries(officer.public)[-1].entry
    root = revoke(wire.ledgers[2], officer, last.after)
    wire.feed(2, Submitted(9, (root,)))
    wire.pump()
    wire.wait(120_000)
    assert {ledger.heads.get(officer.public).id for ledger in wire.ledgers} == {last.id}
    assert len(wire.roots()) == 1


def test_equivocation_met_by_two_nodes_that_never_met_is_known_to_all_within_one_sync() -> None:
    wire = Wire(3)
    officer = OFFICERS[0]
    for number in range(2):
        put(wire.ledgers[number], (records(wire.ledgers[number], officer, 3 + number, text=f"to {number}"),))
    wire.link(1, 2)
    wire.pump()
    wire.wait(40_000)  # the third holds what the second holds
    wire.link(0, 1)
    wire.pump()  # no time passes: what follows from their meeting, and nothing else
    assert [ledger.heads.get(officer.public).forked for ledger in wire.ledgers] == [True, True, True]
    assert len({ledger.fork(officer.public) for ledger in wire.ledgers}) == 1


# -- when much comes ----------------------------------------------------------------------------------


@given(gaps=st.lists(st.integers(0, 300), min_size=1, max_size=60), burst=st.integers(1, 5))
def test_a_pace_lets_a_burst_go_and_then_one_in_a_while(gaps: list[int], burst: int) -> None:
    pace, now, taken = RateLimit(100, burst), 0, list[int]()
    for gap in gaps:
        now += gap
        if pace.due_ns() <= now:
            pace.take(now)
            taken.append(now)
    for first, start in enumerate(taken):
        for count, end in enumerate(taken[first:], 1):
            assert count <= burst + (end - start) // 100
    quiet = now + 100 * burst
    for _ in range(burst):
        assert pace.due_ns() <= quiet
        pace.take(quiet)


def all_linked() -> Wire:
    wire = Wire(3)
    for one, other in ((0, 1), (0, 2), (1, 2)):
        wire.link(one, other)
    wire.pump()
    wire.wait(1_000)
    wire.seen.clear()
    return wire


def commits(wire: Wire, number: int) -> int:
    return sum(isinstance(output, Commit) and sender == number for sender, output in wire.seen)


def test_what_peers_send_in_quick_succession_is_committed_together_and_alone_at_once() -> None:
    wire = Wire()
    wire.link()
    wire.pump()
    run = records(wire.ledgers[1], OFFICERS[0], 100)
    for number in range(100):
        part = Run(run.key, number, open_rows(run)[number].prev, (run.rows[number],))
        wire.feed(0, Received(NODES[1].public, encode_message(Frame(number, encode_frame([part])))))
        wire.pump()
        if number == 0:
            assert commits(wire, 0) == 1
            assert wire.ledgers[0].heads.get(run.key).size == 1
        wire.wait(2)
    assert commits(wire, 0) <= 8 + 2 + 1
    wire.wait(100)
    assert wire.ledgers[0].heads.get(run.key).size == 100


def test_what_somebody_here_waits_for_is_committed_at_once_and_takes_along_what_waits() -> None:
    wire = all_linked()
    run = records(wire.ledgers[1], OFFICERS[0], 30)
    for number in range(30):
        part = Run(run.key, number, open_rows(run)[number].prev, (run.rows[number],))
        wire.feed(0, Received(NODES[1].public, encode_message(Frame(number, encode_frame([part])))))
        wire.pump()
    assert wire.ledgers[0].heads.get(run.key).size < 30
    wire.feed(0, Submitted(1, (records(wire.ledgers[0], OFFICERS[1], 1),)))
    wire.pump()
    assert [o.request for _, o in wire.seen if isinstance(o, Reply)] == [1]
    assert wire.ledgers[0].heads.get(run.key).size == 30


def test_once_it_is_known_who_brings_what_each_entry_comes_to_a_node_once() -> None:
    wire = all_linked()
    for number in range(20):
        wire.feed(number % 3, Submitted(number, (records(wire.ledgers[number % 3], OFFICERS[number % 3], 1),)))
        wire.pump()
        wire.wait(2_000)
        if number == 8:
            wire.seen.clear()
    assert len(wire.roots()) == 1
    assert len(wire.sent(Frame)) == 11 * 2
    assert wire.sent(Want) == []


def test_who_brings_a_log_goes_on_although_another_was_faster_once() -> None:
    wire = all_linked()
    told: list[int] = []
    for order in ((0, 1), (1, 0), (0, 1)):
        run = records(wire.ledgers[0], OFFICERS[0], 1)
        put(wire.ledgers[0], (run,))
        put(wire.ledgers[1], (run,))
        wire.seen.clear()
        for number in order:
            wire.feed(2, Received(NODES[number].public, encode_message(Frame(len(told), encode_frame([run])))))
            wire.pump()
        wire.wait(100)
        sends = [output for number, output in wire.seen if number == 2 and isinstance(output, Send)]
        haves = [send.peer for send in sends if isinstance(decode_message(send.message), Have)]
        told += [number for number in (0, 1) if NODES[number].public in haves]
    assert told == [1, 1, 1]


def test_who_wants_what_was_announced_is_pushed_to_from_then_on() -> None:
    wire = Wire(eager_max=0, own_max=0)
    wire.link()
    wire.pump()
    for number in range(3):
        wire.feed(0, Submitted(number, (records(wire.ledgers[0], OFFICERS[0], 1),)))
        wire.pump()
        wire.wait(5_000)
        assert len(wire.roots()) == 1
    assert len(wire.sent(Want, 1)) == 1
    assert len(wire.sent(Frame, 0)) == 3


def test_what_is_announced_and_comes_by_another_link_is_not_wanted() -> None:
    wire = all_linked()
    for number in range(2):  # the second node knows then that the first one brings this log
        wire.feed(0, Submitted(number, (records(wire.ledgers[0], OFFICERS[0], 1),)))
        wire.pump()
        wire.wait(5_000)
    run = records(wire.ledgers[0], OFFICERS[0], 1)
    put(wire.ledgers[2], (run,))
    wire.seen.clear()
    have = encode_message(Have((wire.ledgers[2].heads.get(run.key),)))
    wire.feed(1, Received(NODES[2].public, have))
    wire.pump()
    wire.wait(900)
    assert wire.sent(Want, 1) == []
    wire.wait(200)  # it did not come
    assert len(wire.sent(Want, 1)) == 1
    assert wire.ledgers[1].heads.get(run.key).size == 3


def test_what_happens_before_it_is_due_makes_nobody_wait_longer() -> None:
    pace = RateLimit(100, 8)
    for _ in range(50):
        pace.take(1000)
    assert pace.due_ns() == 1100


def lacking(ledger: Ledger) -> int:
    return sum(item.entry.body is None for item in ledger.arrived(0, 10_000)[0])


@pytest.mark.parametrize(("count", "size_bytes"), [(3, 400), (60, 30_000)])
def test_a_body_that_a_relay_keeps_back_is_fetched_from_others(count: int, size_bytes: int) -> None:
    """Node 2 has the entries whole; node 1 hands them to node 0 bare, every third one of another log."""
    wire = Wire(3)
    runs = [sealed(wire.ledgers[0], officer, count, size_bytes) for officer in OFFICERS[:2]]
    for whole, bare in runs:
        wire.ledgers[2].apply(wire.ledgers[2].commit([(whole,)]))
        wire.ledgers[1].apply(wire.ledgers[1].commit([(bare,)]))
    wire.link(0, 1)
    wire.pump()
    wire.wait(0)
    assert lacking(wire.ledgers[0]) == lacking(wire.ledgers[1]) == 2 * count
    wire.wait(100_000)
    assert lacking(wire.ledgers[0]) == 2 * count
    wire.link(0, 2)
    wire.pump()
    wire.wait(30_000)
    assert lacking(wire.ledgers[0]) == 0
    found, cursor = wire.ledgers[0].late(0, 1000)
    assert [(row.key, row.seq) for row in found] == sorted((row.key, row.seq) for row in found)
    assert (len(found), cursor) == (2 * count, 2 * count)
    assert {row.body for row in found} == {open_row(row, whole.place).body for whole, _ in runs for row in whole.rows}
    wire.wait(3_600_000)  # and node 1 gets them from node 0, which it had asked in vain
    assert lacking(wire.ledgers[1]) == 0


def test_what_nobody_has_is_asked_for_once_a_day_in_the_end() -> None:
    wire = Wire()
    _, bare = sealed(wire.ledgers[0], OFFICERS[0], 40)
    for ledger in wire.ledgers:
        ledger.apply(ledger.commit([(bare,)]))
    wire.link()
    wire.pump()
    wire.wait(1_000)
    assert len(wire.sent(Want, 0)) == 1
    for engine in wire.engines:
        engine._timers.pop("sync")  # a week of that takes long
        engine._timers.pop("keepalive")
    wire.wait(7 * 86_400_000)
    asked = len(wire.sent(Want, 0))
    assert 8 <= asked <= 18
    wire.wait(7 * 86_400_000)
    assert len(wire.sent(Want, 0)) == asked + 7
    assert not [engine.peers for engine in wire.engines for peer in engine.peers.values() if peer.refusals]


def test_whoever_keeps_a_body_back_is_not_asked_first() -> None:
    wire = Wire(3)
    wire.link(0, 1)
    wire.link(0, 2)
    wire.pump()
    whole, bare = sealed(wire.ledgers[0], OFFICERS[0], 1)
    wire.ledgers[2].apply(wire.ledgers[2].commit([(whole,)]))
    wire.feed(0, Received(NODES[1].public, encode_message(Frame(0, encode_frame([bare])))))
    wire.pump()
    wire.wait(5_000)
    assert lacking(wire.ledgers[0]) == 0
    asked = [output.peer for number, output in wire.seen if isinstance(output, Send) and number == 0
             and isinstance(decode_message(output.message), Want)]  # fmt: skip
    assert asked == [NODES[2].public]
