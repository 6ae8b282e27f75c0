"""A node that is behind gets people's logs before nodes' logs, and knows that it lacks entries until it has both."""

from collections.abc import Iterator
from random import Random

import pytest

from keys.signing import SigningKey
from ledger.entries.ledger import Ledger
from node.engine.events import Output, Received, Send, Submitted
from node.engine.peer import Peer
from node.engine.sync import Sync
from protocol.entry import Place
from protocol.frame import Run, encode_frame
from protocol.message import Ack, Frame, Have, Want, decode_message, encode_message
from sim.machines.founding import sign_run
from tests.support.wired_engines import NODES, OFFICERS, Wire, records

SENDER, NEWCOMER, OTHER = 0, 1, 2
RECORD_COUNT, CHECKPOINT_COUNT = 200, 100  # in each log


def checkpoints(ledger: Ledger, node: SigningKey, count: int) -> Run:
    head, rng = ledger.heads.get(node.public), Random(node.public)
    drafts = [("checkpoint", rng.randbytes(3000)) for _ in range(count)]
    return sign_run(ledger.charter, node, Place(node.public, head.size, head.id), drafts, 1)


def put(ledger: Ledger, *runs: Run) -> None:
    ledger.apply(ledger.commit([(run,) for run in runs]))


def put_records(ledger: Ledger) -> None:
    """Write logs that have more entries than the nodes' logs, and so would be asked for after them."""
    for officer in OFFICERS[:3]:
        put(ledger, records(ledger, officer, RECORD_COUNT, Random(officer.public).randbytes(1000).hex()))


def holds(output: Output, kind: type) -> bool:
    return isinstance(output, Send) and isinstance(decode_message(output.message), kind)


def lived_wire() -> Wire:
    """Return a sender and a newcomer that have just met. Only `fetch_slowly` lets more than a few frames through."""
    wire = Wire(window_bytes=4_000)
    source = wire.ledgers[SENDER]
    put(source, *(checkpoints(source, NODES[number], CHECKPOINT_COUNT) for number in (SENDER, OTHER)))
    put_records(source)
    wire.hold = lambda _number, output: holds(output, Ack)
    wire.link()
    wire.pump()
    return wire


def fetch_slowly(wire: Wire) -> Iterator[None]:
    """Yield before each round of acknowledgements, until the newcomer has everything."""
    while len(wire.roots()) > 1:
        wire.wait(2_000)
        yield
        held, wire.held = wire.held, []
        for number, output in held:
            wire.feed(1 - number, Received(NODES[number].public, output.message))
        wire.pump()


def kinds_by_arrival(ledger: Ledger) -> list[str]:
    return [row.kind for row in ledger.kept(0, 10_000)[0] if row.kind != "act"]


def logs_asked_for(wire: Wire) -> set[bytes]:
    return {key for want in wire.sent(Want, NEWCOMER) for key, _first, _end in want.logs}


@pytest.mark.parametrize("released", ["neither", "sender", "receiver"])
@pytest.mark.medium
def test_records_come_first_if_either_end_knows_the_rule(released: str, monkeypatch: pytest.MonkeyPatch) -> None:
    if released == "sender":
        monkeypatch.setattr(Peer, "owes_last", lambda *_: False)
    if released == "receiver":
        monkeypatch.setattr(Sync, "postpone", lambda _self, _peer, asks, _deadline_ns: asks)
    wire = lived_wire()
    wire.feed(
        SENDER, Submitted(1, (checkpoints(wire.ledgers[SENDER], NODES[SENDER], 1),))
    )  # it must pull nothing along
    for _ in fetch_slowly(wire):
        continue
    expected = ["record"] * (3 * RECORD_COUNT) + ["checkpoint"] * (2 * CHECKPOINT_COUNT + 1)
    assert kinds_by_arrival(wire.ledgers[NEWCOMER]) == expected


@pytest.mark.medium
def test_entries_are_reported_as_missing_until_the_last_checkpoint_is_here() -> None:
    wire, stages = lived_wire(), set()
    source, ledger = wire.ledgers
    for _ in fetch_slowly(wire):
        rest = wire.engines[NEWCOMER].backlog.rest(wire.now.mono_ns)
        has_records = kinds_by_arrival(ledger).count("record") == 3 * RECORD_COUNT
        assert (rest.entries, rest.is_in_node_logs) == (source.entries - ledger.entries, has_records)
        stages.add(has_records)
    assert stages == {False, True}


def two_senders() -> Wire:
    """Return a newcomer that has met one node with records, whose frames are held up, and then one with checkpoints."""
    wire = Wire(3)
    put_records(wire.ledgers[SENDER])
    put(wire.ledgers[OTHER], checkpoints(wire.ledgers[OTHER], NODES[OTHER], CHECKPOINT_COUNT))
    wire.hold = lambda number, output: number == SENDER and holds(output, Frame)
    for number in (SENDER, OTHER):
        wire.link(number, NEWCOMER)
        wire.pump()
    return wire


@pytest.mark.medium
def test_a_second_sender_is_asked_for_checkpoints_only_when_the_first_has_sent_the_records() -> None:
    wire = two_senders()
    wire.wait(5_000)
    assert NODES[OTHER].public not in logs_asked_for(wire)
    wire.hold = lambda _number, _output: False
    wire.queue += wire.held
    wire.pump()
    wire.wait(1_000)
    assert (
        kinds_by_arrival(wire.ledgers[NEWCOMER]) == ["record"] * (3 * RECORD_COUNT) + ["checkpoint"] * CHECKPOINT_COUNT
    )


def test_checkpoints_do_not_wait_for_records_that_do_not_come(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Sync, "overdue", lambda *_: False)  # as if the first sender kept sending other things
    wire = two_senders()
    wire.wait(25_000)
    assert kinds_by_arrival(wire.ledgers[NEWCOMER]) == ["checkpoint"] * CHECKPOINT_COUNT


@pytest.mark.medium
def test_checkpoints_stay_missing_while_records_trickle_in_and_do_not_wait_for_ever() -> None:
    wire = two_senders()
    source, ledger, _other = wire.ledgers
    for seq in range(42):
        run = source.run(OFFICERS[seq % 3].public, seq // 3, seq // 3 + 1)
        wire.feed(NEWCOMER, Received(NODES[SENDER].public, encode_message(Frame(seq, encode_frame([run])))))
        wire.pump()
        wire.wait(8_000)
        if seq == 25:  # a peer that had been asked so long ago would no longer be believed
            missing_count = 3 * RECORD_COUNT - len(kinds_by_arrival(ledger)) + CHECKPOINT_COUNT
            assert wire.engines[NEWCOMER].backlog.rest(wire.now.mono_ns).entries == missing_count
            assert "checkpoint" not in kinds_by_arrival(ledger)
    assert kinds_by_arrival(ledger).count("checkpoint") == CHECKPOINT_COUNT


def test_a_few_entries_of_a_node_and_the_newcomers_own_log_do_not_wait() -> None:
    wire = two_senders()
    source = wire.ledgers[OTHER]
    put(source, checkpoints(source, NODES[SENDER], 3), checkpoints(source, NODES[NEWCOMER], CHECKPOINT_COUNT))
    heads = map(source.heads.get, sorted(NODES[number].public for number in (SENDER, NEWCOMER)))
    wire.feed(NEWCOMER, Received(NODES[OTHER].public, encode_message(Have(tuple(heads)))))
    wire.pump()
    wire.wait(1_000)
    sizes = [wire.ledgers[NEWCOMER].heads.get(node.public).size for node in NODES]
    assert sizes == [3, CHECKPOINT_COUNT, 0]
