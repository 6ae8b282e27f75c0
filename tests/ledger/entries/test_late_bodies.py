"""Bodies that come after their entries, at admission: by whatever row, and after an older program was at work."""

from random import Random
from types import SimpleNamespace
from typing import cast

import pytest

from ledger.entries.ingest import LogSpan, Outcome
from ledger.entries.late_bodies import wanted
from ledger.entries.ledger import Ledger, load
from ledger.entries.missing_bodies import BARE, LATE, WANTED
from node.engine.bodies import Bodies
from node.engine.settings import EngineSettings
from protocol.entry import Place
from protocol.frame import Run
from protocol.limits import ANCHOR
from protocol.message import Want
from tests.support.wired_engines import NODES, OFFICERS, new_ledger, records, sealed

OFFICER = OFFICERS[0]


def add(ledger: Ledger, *runs: Run) -> None:
    result = ledger.commit([runs])
    assert result.outcomes[0].refused is None
    ledger.apply(result)


def bodies(ledger: Ledger) -> list[bytes | None]:
    return [item.entry.body for item in ledger.log_entries(OFFICER.public)]


def listed(ledger: Ledger, prefix: bytes) -> int:
    with ledger.storage.read() as view:
        return sum(1 for _ in view.scan("meta", prefix, prefix + b"\xff"))


@pytest.mark.parametrize("count", [1, 5, 300])  # few rows are read one by one, many column by column
def test_the_whole_entry_mends_the_bare_one(count: int) -> None:
    ledger = new_ledger()
    whole, bare = sealed(ledger, OFFICER, count)
    add(ledger, bare)
    assert bodies(ledger) == [None] * count
    root, arrival = ledger.root(), ledger.arrival()
    assert listed(ledger, BARE) == listed(ledger, WANTED) == count
    result = ledger.commit([(whole,)])
    assert [(stretch.first, stretch.count) for stretch in result.outcomes[0].late] == [(n, 1) for n in range(count)]
    assert result.outcomes[0].repeated == []
    ledger.apply(result)
    assert None not in bodies(ledger)
    assert (ledger.root(), ledger.arrival()) == (root, arrival)
    assert ledger.run(OFFICER.public, 0, count, bytes_max=10**6) == whole  # nor is a bare one in memory any longer
    assert listed(ledger, BARE) == listed(ledger, WANTED) == 0
    assert listed(ledger, LATE) == count
    again = ledger.commit([(whole,), (bare,)])
    assert [outcome.late for outcome in again.outcomes] == [[], []]
    assert None not in bodies(load(ledger.storage))


def test_a_row_that_brings_only_some_leaves_the_rest_wanted() -> None:
    ledger = new_ledger()
    whole, bare = sealed(ledger, OFFICER, 4)
    add(ledger, bare)
    mixed = Run(whole.key, 0, None, (whole.rows[0], bare.rows[1], whole.rows[2], bare.rows[3]))
    add(ledger, mixed)
    assert [body is None for body in bodies(ledger)] == [False, True, False, True]
    assert wanted(ledger, 0) == ([(OFFICER.public, 1, 4)], 4)
    assert wanted(ledger, 2) == ([(OFFICER.public, 3, 4)], 4)
    assert [row.seq for row in ledger.late(0, 10)[0]] == [0, 2]
    assert [row.seq for row in ledger.late(1, 10)[0]] == [2]


def test_new_entries_and_missing_bodies_come_in_one_run() -> None:
    ledger, other = new_ledger(), new_ledger()
    first, bare = sealed(ledger, OFFICER, 3)
    add(ledger, bare)
    add(other, first)
    more, _ = sealed(other, OFFICER, 2)
    result = ledger.commit([(Run(first.key, 0, None, first.rows + more.rows),)])
    assert result.outcomes[0].new == [LogSpan(OFFICER.public, 3, 2)]
    assert len(result.outcomes[0].late) == 3
    ledger.apply(result)
    assert None not in bodies(ledger)


def test_what_an_older_program_took_in_is_wanted_too() -> None:
    """Version 0.1 lists nothing: so nothing says up to where the lists are complete, or an earlier place."""
    ledger = new_ledger()
    _, bare = sealed(ledger, OFFICER, 20)
    add(ledger, bare, records(ledger, OFFICERS[1], 20))
    with ledger.storage.write() as txn:
        for at, _ in list(txn.scan("meta", b"", None)):
            if at.startswith((BARE, WANTED, LATE, b"bodies")):
                txn.delete("meta", at)
    ledger = load(ledger.storage)
    assert ledger.wanted == 0
    add(ledger, records(ledger, OFFICERS[2], 1))
    assert ledger.wanted == 20
    assert wanted(ledger, 0) == ([(OFFICER.public, 0, 20)], 20)


def test_what_is_asked_for_ends_where_it_can_be_sent_and_fits_a_frame() -> None:
    ledger = new_ledger()
    _, bare = sealed(ledger, OFFICER, ANCHOR, size_bytes=10_000)
    add(ledger, bare)
    spans, after = wanted(ledger, 0)
    assert [(first, end) for _, first, end in spans] == [(0, after)]
    assert 20 < after < 30
    assert wanted(ledger, after)[0][0][1] == after


def test_only_the_entry_itself_brings_its_body() -> None:
    """Another branch of the log with other bodies leaves the bare entries as they are."""
    ledger = new_ledger()
    _, bare = sealed(ledger, OFFICER, 2)
    add(ledger, bare)
    other = new_ledger()
    forged, _ = sealed(other, OFFICER, 2, size_bytes=Random(1).randrange(500, 900))
    assert forged.place == Place(OFFICER.public, 0, None)
    result = ledger.commit([(forged,)])
    assert result.outcomes[0].late == []
    assert result.outcomes[0].forks == [(OFFICER.public, 0)]
    ledger.apply(result)
    assert bodies(ledger) == [None, None]


def test_what_comes_meanwhile_does_not_put_off_that_a_link_is_asked_again() -> None:
    ledger = new_ledger()
    add(ledger, sealed(ledger, OFFICER, 1)[1])
    asked, peer = Bodies(ledger, EngineSettings()), OFFICERS[1].public
    asked.linked(peer)
    times = []
    for second in range(0, 130, 5):
        if second == 40:
            add(ledger, sealed(ledger, OFFICERS[1], 1)[1])
        found = asked.ask(second * 10**9, ())
        times += [second] if found is not None and OFFICER.public in [key for key, _, _ in found[1].logs] else []
    assert times == [0, 60]


def test_body_is_asked_for_once_its_log_counts(monkeypatch: pytest.MonkeyPatch) -> None:
    """Who brought the entry is the only one linked, and at that time there was nothing to ask for."""
    log, peer, counts = OFFICERS[0].public, NODES[1].public, False
    monkeypatch.setattr("node.engine.bodies.wanted", lambda *_: ([(log, 0, 1)] if counts else [], 1))
    bodies = Bodies(cast("Ledger", SimpleNamespace(wanted=1)), EngineSettings())
    bodies.linked(peer)
    bodies.brought(peer, Outcome(bare=(0, 1)), 0)
    for _ in range(10):  # however long that takes, it is looked at as often as at first
        due_ns = bodies.due_ns()
        assert due_ns
        assert bodies.ask(due_ns, ()) is None
    assert due_ns < 700 * 10**9
    counts = True
    again_ns = bodies.due_ns()
    assert again_ns
    assert again_ns > due_ns
    assert bodies.ask(again_ns, ()) == (peer, Want(((log, 0, 1),)))
