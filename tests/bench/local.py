"""What one process does: append, admission, audit; and what the commands and the memory of a node cost."""

import subprocess
import sys
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass
from itertools import count
from pathlib import Path
from threading import Event, Thread
from unittest.mock import patch

from keys.mark import Mark, mark_path
from keys.signing import SigningKey
from ledger.entries import ingest
from ledger.entries.ledger import Ledger, create, load
from ledger.storage.lmdb_store import open_lmdb
from node.api.submit import sign_batch
from node.client import open_node
from node.client.writing import write
from protocol.entry import Place, open_row
from protocol.frame import Draft, Run, encode_frame
from tests.bench import peers
from tests.bench.auditing import auditing
from tests.bench.limits import committing, remembering, signing, verifying
from tests.bench.pair import WAIT_S, number
from tests.bench.table import Row, Table, rounds, timed
from tests.bench.wire import own_memory
from tests.bench.work import AUTHORS, certify, fill, plate, report, sign_reports
from tests.support.cluster import Cluster, Node, until

BATCH = 500  # what the client signs and submits together
_FRAMES = 16  # that one transaction takes
_PEER_SIZE = 10_000  # what a peer appends in batches


@dataclass(frozen=True, slots=True)
class Bench:
    """One run: where it prints, where it writes, how much work there is, where the peers are."""

    table: Table
    folder: Path
    size: int  # records
    rounds: int
    installed: Path | None  # the peers
    only_hypercore: bool = False  # of the peers in a sync


def append(bench: Bench) -> None:
    """Signed, durable appends: in one process, and by an officer's command at a node that runs."""
    folder = bench.folder / "append"
    cluster = Cluster.found(folder, nodes=2, officers=2)
    here, there = cluster.nodes
    with closing(open_lmdb(here.home.store_path)) as storage, committing(folder) as commit:
        append_here = appender(load(storage), cluster.officers[0], folder / "mark")
        append_here(BATCH, 1)  # warm
        try:
            cluster.start([there], linked=False)
            found = rounds(
                bench.rounds, one=lambda: append_here(1, 200), commit=commit, file=lambda: remembering(folder),
                many=lambda: append_here(BATCH, 8), sign=signing,
                node=_importer(there, cluster.officers[1], folder / "key"),
            )  # fmt: skip
        finally:
            cluster.stop()
    others = _peers_append(bench, folder)
    rate, commits = found["one"], found["commit"]
    both = 1 / (1 / commits + 1 / found["file"])
    bench.table.add(Row(
        "append", "append, signed and durable, one by one", rate, "entries/s", commits, "LMDB commits",
        {name: one for name, (one, _) in others.items()},
        note="two things are made durable, one after the other: the mark before its signature is let out (SPEC.md A.2),"
        " and then the entry before it is acknowledged; the peers make nothing durable",
    ))  # fmt: skip
    bench.table.add(Row(
        "append", "the same, against both that must be durable", rate, "entries/s", both, "file, then commit",
        goal="80 % of both in turn", met=rate >= 0.8 * both,
        note=f"a small new file can be made durable {found['file']:,.0f} times a second",
    ))  # fmt: skip
    signs = found["sign"]
    for name, work in (("many", "in one process"), ("node", "by a command at its node")):
        rate = found[name]
        bench.table.add(Row(
            "append", f"append, durable, in batches of {BATCH}, {work}", rate, "entries/s", signs, "libsodium signs",
            {name: many for name, (_, many) in others.items()}, goal="80 % of signing", met=rate >= 0.8 * signs,
        ))  # fmt: skip


def _peers_append(bench: Bench, folder: Path) -> dict[str, tuple[float, float]]:
    """What each peer appends a second, one by one and in batches of 100."""
    found = {}
    for kind in peers.KINDS:
        with peers.writer(bench.table, bench.installed, kind, folder / kind.name, _PEER_SIZE) as writer:
            if writer is not None:
                found[kind.name] = writer.single(), writer.batches
    return found


def _importer(node: Node, author: SigningKey, key_path: Path) -> Callable[[], float]:
    """A function that writes records at a running node, as `hamkor import` does, and returns entries per second.

    The mark and the node's store are durable by then; the index follows on its own and has caught up before.
    """
    key_path.touch()  # what is locked while somebody signs
    Mark.create(mark_path(key_path), author.public)
    at = count()

    def work() -> float:
        size = 16 * BATCH
        drafts: list[Draft] = [("record", report(next(at)), ()) for _ in range(size)]
        until(lambda: number(node, "projected") >= number(node, "entries"), "the index", wait_s=WAIT_S)
        with open_node(node.home) as asked:
            return size / timed(lambda: write(asked, author, key_path, "record", drafts))

    return work


def appender(ledger: Ledger, author: SigningKey, mark_path: Path) -> Callable[[int, int], float]:
    """A function that appends so many batches of that many reports, and returns entries per second."""
    mark, at = Mark.open(mark_path, author.public), count()

    def write(batch: int, turns: int) -> float:
        batches = [[("record", report(next(at)), ()) for _ in range(batch)] for _ in range(turns)]

        def work() -> None:
            for drafts in batches:
                run, _ = sign_batch(author, ledger.network_id, mark, Cluster.place(ledger, author), drafts, 5)
                result = ledger.commit([(run,)])
                assert result.outcomes[0].refused is None
                ledger.apply(result)

        return batch * turns / timed(work)

    return write


def admission(bench: Bench) -> None:
    """Frames from a peer into LMDB, durable, against the same with each signature verified."""
    folder = bench.folder / "admission"
    cluster = Cluster.found(folder, nodes=1, officers=AUTHORS)
    charter = cluster.nodes[0].home.charter()
    each = max(100, min(bench.size, 50_000) // AUTHORS)
    runs = [
        sign_reports(charter.network_id, author, Place(author.public, 0, None), range(at, each * AUTHORS, AUTHORS))
        for at, author in enumerate(cluster.officers)
    ]
    at = count()

    def admit(size: int) -> float:
        frames = [encode_frame([part]) for run in runs for part in pieces(run, size)]
        with closing(open_lmdb(folder / f"store-{next(at)}")) as storage:
            ledger = create(storage, cluster.charter)
            certify(ledger, cluster.officers)
            return each * AUTHORS / timed(lambda: take(ledger, frames))

    def admit_verifying_each() -> float:
        with patch.object(ingest, "ANCHOR", 1):
            return admit(each)

    found = rounds(
        bench.rounds, verify=verifying, bulk=lambda: admit(each), short=lambda: admit(100), every=admit_verifying_each
    )
    bulk, every, verifies = found["bulk"], found["every"], found["verify"]
    work = f"admission, durable, frames of {each} of one log"
    bench.table.add(Row(
        "admission", work, bulk, "entries/s", every, "each signature verified", goal="8 x", met=bulk >= 8 * every,
        note=f"{bulk / verifies:.1f} x what libsodium alone verifies, {verifies:,.0f} a second",
    ))  # fmt: skip
    bench.table.add(Row(
        "admission", "admission, durable, frames of 100 of one log", found["short"], "entries/s", every,
        "each signature verified",
    ))  # fmt: skip


def take(ledger: Ledger, frames: list[bytes]) -> None:
    """Admit frames, some in one transaction, as the engine does."""
    for start in range(0, len(frames), _FRAMES):
        result = ledger.commit(frames[start : start + _FRAMES])
        assert all(outcome.refused is None for outcome in result.outcomes)
        ledger.apply(result)


def pieces(run: Run, size: int) -> list[Run]:
    """The run cut into runs of at most `size` rows."""
    parts, place = [], run.place
    for start in range(0, len(run.rows), size):
        rows = run.rows[start : start + size]
        parts.append(Run(run.key, place.seq, place.prev, rows))
        for row in rows:
            place = open_row(row, place).after
    return parts


def audit(bench: Bench) -> None:
    """A home and a bundle."""
    auditing(bench.table, bench.folder / "audit", bench.size, bench.rounds)


HAMKOR = [sys.executable, "-m", "node.cli"]


def commands(bench: Bench) -> None:
    """Whole commands, beside what starting Python costs."""
    cluster = Cluster.found(bench.folder / "commands", nodes=1, officers=AUTHORS)
    node = cluster.nodes[0]
    fill(node, cluster.officers, bench.size)
    words = plate(bench.size // 2)
    try:
        cluster.start(linked=False)
        until(lambda: number(node, "projected") >= number(node, "entries"), "the index", wait_s=WAIT_S)

        def inside() -> float:
            return timed(lambda: node.ask("find", words=words, limit=20))

        held = _held(node)
        found = rounds(
            3 * bench.rounds, inside=inside, python=lambda: whole([sys.executable, "-c", ""]),
            find=lambda: whole([*HAMKOR, "--home", str(node.home.path), "find", words]),
            help=lambda: whole([*HAMKOR, "--help"]),
        )  # fmt: skip
    finally:
        cluster.stop()
    python = 1000 * found["python"]
    size = f"one plate among {bench.size:,}"
    bench.table.add(Row("commands", f"find of {size}, inside the node", 1000 * found["inside"], "ms"))
    bench.table.add(Row(
        "commands", f"a node with {bench.size:,} is held by a question for", 1000 * held, "ms",
        note="the longest that another waited meanwhile; links and gossip wait as long",
    ))  # fmt: skip
    for name, work, most in (("find", f"hamkor find, {size}", 120), ("help", "hamkor --help", 150)):
        cost = 1000 * found[name]
        bench.table.add(
            Row("commands", work, cost, "ms", python, "python -c ''", goal=f"under {most} ms", met=cost < most)
        )


def _held(node: Node) -> float:
    """The most seconds that a small question waits for its answer while the node is asked large ones."""
    waits: list[float] = []
    asking = Event()

    def ask_small() -> None:
        while not asking.is_set():
            waits.append(timed(lambda: node.ask("peers")))

    small = Thread(target=ask_small)
    small.start()
    try:
        for words in ("until:2020", "status:open heroin", "type:case", "heroin"):
            node.ask("find", words=words, limit=20)
        node.ask("stats", by="region", words="")
        node.status()
    finally:
        asking.set()
        small.join()
    return max(waits)


def whole(command: list[str]) -> float:
    """Seconds that a command takes."""
    return timed(lambda: subprocess.run(command, check=True, capture_output=True))


def memory(bench: Bench) -> None:
    """Memory of a node that has nothing to do: with nothing in it, and with ten times the records."""
    held = []
    many = 10 * bench.size
    for size in (0, many):
        cluster = Cluster.found(bench.folder / f"memory-{size}", nodes=1, officers=AUTHORS)
        node = cluster.nodes[0]
        fill(node, cluster.officers, size)
        try:
            cluster.start(linked=False)
            until(lambda node=node: number(node, "projected") >= number(node, "entries"), "the index", wait_s=WAIT_S)
            assert node.process is not None
            held.append([part / 2**20 for part in own_memory(node.process.pid)])
        finally:
            cluster.stop()
    note = "the daemon {:.0f} and its indexer {:.0f}, shared pages by halves, the mapped store left out"
    (idle, small), (full, large) = held
    bench.table.add(Row(
        "memory", "a node idle, nothing in it", idle + small, "MiB", goal="under 120 MB",
        met=(idle + small) * 2**20 < 120e6, note=note.format(idle, small),
    ))  # fmt: skip
    above = full + large - idle - small
    bench.table.add(Row(
        "memory", f"a node with {many:,} entries, above idle", above, "MiB", goal="at most 60 MB",
        met=above * 2**20 <= 60e6, note=note.format(full, large),
    ))  # fmt: skip
