"""Engines that never come to hold the same say so, both; those that merely have not yet, say nothing."""

from dataclasses import replace

from keys.errors import StorageError
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from node.engine.events import Commit, CommitFailed, Output, PeerDown, Send, Submitted
from protocol.message import Frame, Want, decode_message
from tests.support.wired_engines import NODES, OFFICERS, Wire, records

MINUTE_MS = 60_000


def misread(ledger: Ledger, key: PublicKey) -> None:
    """Let a ledger find no standing for a key that has one: another program might."""
    standings = {known: item for known, item in ledger.authority.standings.items() if known != key}
    ledger.authority = replace(ledger.authority, standings=standings)


def told(wire: Wire) -> list[dict[PublicKey, set[PublicKey]]]:
    """What each engine has found: the nodes it disagrees with, and in which logs."""
    return [{peer: set(found.logs) for peer, found in engine.disagreements.found.items()} for engine in wire.engines]


def parted(wire: Wire) -> None:
    """Officer 0 writes at node 0, and node 1 reads otherwise who that is."""
    misread(wire.ledgers[1], OFFICERS[0].public)
    wire.link()
    wire.feed(0, Submitted(1, (records(wire.ledgers[0], OFFICERS[0], 2),)))
    wire.pump()


def test_two_that_read_the_acts_otherwise_both_say_so_and_in_which_log() -> None:
    wire = Wire()
    parted(wire)
    wire.wait(4 * MINUTE_MS)
    assert told(wire) == [{}, {}]  # it may still be on its way
    wire.wait(6 * MINUTE_MS)
    assert told(wire) == [{NODES[1].public: {OFFICERS[0].public}}, {NODES[0].public: {OFFICERS[0].public}}]
    assert all(0 <= found.since_ms <= MINUTE_MS for engine in wire.engines for found in
               engine.disagreements.found.values())  # fmt: skip


def test_alarm_stays_while_more_is_written_and_the_link_is_gone_and_ends_when_they_agree() -> None:
    wire = Wire()
    parted(wire)
    wire.wait(10 * MINUTE_MS)
    wire.feed(0, Submitted(2, (records(wire.ledgers[0], OFFICERS[1], 1),)))
    wire.pump()
    wire.wait(MINUTE_MS)
    for number in range(2):
        wire.feed(number, PeerDown(NODES[1 - number].public, "away"))
    assert [len(found) for found in told(wire)] == [1, 1]
    wire.ledgers[1].authority = wire.ledgers[0].authority  # it is upgraded
    wire.link()
    wire.pump()
    wire.wait(MINUTE_MS)
    assert len(wire.roots()) == 1
    assert told(wire) == [{}, {}]


def test_what_a_node_held_is_forgotten_with_the_link_as_it_may_come_back_with_an_older_disk() -> None:
    wire = Wire()
    wire.link()
    wire.pump()
    there = NODES[1].public
    assert there in wire.engines[0].disagreements.held
    wire.feed(0, PeerDown(there, "away"))
    assert wire.engines[0].disagreements.held == {}


def test_as_long_as_anything_new_arrives_nobody_is_accused() -> None:
    wire = Wire()
    parted(wire)
    for number in range(10):
        wire.feed(number % 2, Submitted(number, (records(wire.ledgers[number % 2], OFFICERS[1], 1),)))
        wire.pump()
        wire.wait(2 * MINUTE_MS)
    assert told(wire) == [{}, {}]


def is_sent(output: Output, kind: type) -> bool:
    """Whether it is a message of that kind."""
    return isinstance(output, Send) and isinstance(decode_message(output.message), kind)


def test_node_that_withholds_what_it_has_is_not_taken_for_one_that_disagrees() -> None:
    wire = Wire()
    wire.ledgers[0].apply(wire.ledgers[0].commit([(records(wire.ledgers[0], OFFICERS[0], 2),)]))
    wire.hold = lambda number, output: number == 0 and is_sent(output, Frame)
    wire.link()
    wire.pump()
    wire.wait(30 * MINUTE_MS)
    assert len(wire.sent(Want, 1)) > 10
    assert told(wire) == [{}, {}]


def test_node_whose_disk_is_full_is_not_taken_for_one_that_disagrees() -> None:
    wire = Wire()
    wire.ledgers[0].apply(wire.ledgers[0].commit([(records(wire.ledgers[0], OFFICERS[0], 2),)]))
    wire.hold = lambda number, output: number == 1 and isinstance(output, Commit)
    wire.link()
    wire.pump()
    for _ in range(600):
        held, wire.held = wire.held, []
        for _number, output in held:
            assert isinstance(output, Commit)
            wire.feed(1, CommitFailed(output.batch, StorageError("the disk is full")))
        wire.pump()
        wire.wait(3_000)
    assert wire.engines[1].failure is not None
    assert len(wire.roots()) == 2
    assert told(wire) == [{}, {}]
