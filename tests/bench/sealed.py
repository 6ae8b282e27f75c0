"""What sealed records cost beside plain ones: written, synced, opened, found. Node 0 reads them, no other does."""

import os
import subprocess
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from itertools import count
from pathlib import Path
from unittest.mock import patch

from keys.entropy import system_entropy
from keys.keyfile import KeyOwner, create_key_file
from keys.mark import Mark, mark_path
from keys.signing import SigningKey
from ledger.compartments.catalogue import empty_catalogue
from ledger.compartments.encryption import Encryptor, prepare
from ledger.compartments.people import people
from ledger.compartments.ring import Ring
from ledger.entries.ledger import Ledger, load
from ledger.search.sqlite.projection import Projection
from ledger.storage.lmdb_store import open_lmdb
from node.client import open_node
from node.client.writing import write
from node.requests.sealed.reader import SealedReader
from protocol.compartment import definition
from protocol.frame import Draft, sign_run
from protocol.sealed_body import contents
from tests.bench.local import BATCH, HAMKOR, Bench, whole
from tests.bench.pair import WAIT_S, Pair, holding, number
from tests.bench.table import Row, rounds, timed
from tests.bench.work import admit, plate, report
from tests.support.cluster import CHEAP, Cluster, until

_WRITTEN = 8 * BATCH
_FOUND_MS = 200  # for a whole command, beside what plain records take
_QUERIES = ("heroin", "opium region:UZ-SU", '"fuel tank" since:2026-06', "Termez truck", "nowhere")


class _World:
    """A node that holds reports, sealed for its own unit or in plain, and others that hold nothing yet.

    agency: the officers'. Those of another than mia have no node here, so only their keys open what they seal.
    """

    def __init__(self, bench: Bench, name: str, *, sealed: bool, agency: str = "mia") -> None:
        self._size, self._folder = bench.size, bench.folder / name
        self.cluster = Cluster.found(self._folder, nodes=1 + bench.rounds, officers=2, agencies=(agency,))
        self.first, (author, self._writer) = self.cluster.nodes[0], self.cluster.officers
        self._receivers, self._at = count(1), count(bench.size, _WRITTEN)
        with closing(open_lmdb(self.first.home.store_path)) as storage:
            ledger = load(storage)
            pen = _pen(ledger, author) if sealed else None
            for start in range(0, bench.size, BATCH):
                drafts, spaces = _drafts(pen, range(start, start + BATCH), first=start == 0)
                place = Cluster.place(ledger, author)
                admit(ledger, [sign_run(author, ledger.network_id, place, drafts, 2, spaces)[0]])
            self._pen = _pen(ledger, self._writer) if sealed else None
        key_path = self._folder / "key"
        key_path.touch()  # what is locked while somebody signs
        Mark.create(mark_path(key_path), self._writer.public)

    def write(self) -> float:
        """Reports a second, sealed and signed by a command and durable at its node."""
        numbers = range(start := next(self._at), start + _WRITTEN)

        def work() -> None:
            drafts, spaces = _drafts(self._pen, numbers)
            with open_node(self.first.home) as node:
                write(node, self._writer, self._folder / "key", "sealed", drafts, spaces=spaces)

        self.settle()
        return _WRITTEN / timed(work)

    def sync(self) -> float:
        """Entries a second, to a node that holds nothing."""
        pair = Pair(self.cluster, next(self._receivers))
        entries = number(self.first, "entries")
        pair.second.start()
        until(lambda: pair.connected, "a connection", poll_s=0.001)
        with holding(pair.second, entries) as holds:
            seconds = timed(lambda: until(holds, "full sync", wait_s=WAIT_S, poll_s=0.005))
        pair.settle()
        assert pair.second.stop() == 0
        return entries / seconds

    def settle(self) -> None:
        """Wait until the node's index has all, and what is sealed is open."""
        until(lambda: number(self.first, "projected") >= number(self.first, "entries"), "the index", wait_s=WAIT_S)
        until(lambda: len(self.found()) > 0, "what is sealed", wait_s=WAIT_S)

    def found(self) -> list[object]:
        """The reports with one plate."""
        answer = self.first.ask("find", words=plate(self._size // 2), limit=20)
        assert isinstance(answer, dict)
        assert isinstance(answer["hits"], list)
        return list(answer["hits"])

    def command(self) -> float:
        """The same by a command."""
        return whole([*HAMKOR, "--home", str(self.first.home.path), "find", plate(self._size // 2)])

    @contextmanager
    def shift(self) -> Iterator[None]:
        """While an officer's key is unlocked, for these commands only."""
        key, folder = self.cluster.officers[0], self._folder / "officer"
        folder.mkdir()
        create_key_file(folder / "o.key", key, b"words", KeyOwner(key.public, "officer", "o", "scc", ""), cost=CHEAP)
        with patch.dict(os.environ, dict.fromkeys(("XDG_RUNTIME_DIR", "TMPDIR", "HOME"), str(folder))):
            self.output("unlock", by_passphrase=True)
            try:
                yield
            finally:
                self.output("lock")

    def output(self, *words: str, by_passphrase: bool = False) -> bytes:
        """What a command prints. With the passphrase it uses nothing that is kept for the shift."""
        more = ["--key", str(self._folder / "officer/o.key"), "--passphrase-fd", "0"] if by_passphrase else []
        command = [*HAMKOR, "--home", str(self.first.home.path), *words, *more]
        done = subprocess.run(command, input=b"words\n", capture_output=True, check=False)
        assert done.returncode in (0, 1), done.stderr
        return done.stdout

    def index(self, path: Path) -> float:
        """Reports a second that become searchable; those that are sealed are opened first."""
        with closing(open_lmdb(self.first.home.store_path, readonly=True)) as storage:
            ledger, projection = load(storage), Projection(path)

            def follow(step: Callable[[], object]) -> None:
                while step():
                    continue

            plain = timed(lambda: follow(lambda: projection.catch_up(ledger)))
            reader = SealedReader(self.first.key, projection)
            return self._size / (timed(lambda: follow(lambda: reader.follow(ledger))) if self._pen else plain)


def _pen(ledger: Ledger, author: SigningKey) -> Encryptor:
    """Seals for the author's own unit."""
    who = people(ledger.authority, ledger.acts)
    held = empty_catalogue(ledger.network_id, who).with_rows(ledger.kept(0, BATCH)[0])
    return prepare(held, Ring(author), definition([who.circles(author.public)[0]]), system_entropy)


def _drafts(pen: Encryptor | None, numbers: range, *, first: bool = False) -> tuple[list[Draft], list[bytes | None]]:
    """Reports, and where they are sealed; the first time with the keys."""
    if pen is None:
        return [("record", report(at), ()) for at in numbers], []
    sealed = [*(pen.drafts if first else ()), *(pen.seal(contents("record", (), report(at))) for at in numbers)]
    return [(one.kind, one.body, ()) for one in sealed], [one.space for one in sealed]


def elsewhere(bench: Bench) -> None:
    """`find` at another agency's node, with a key that is unlocked, in turns with the same at one's own."""
    own, other = _World(bench, "own", sealed=True), _World(bench, "other", sealed=True, agency="scc")
    try:
        for world in (own, other):
            world.cluster.start([world.first], linked=False)
        own.settle()
        until(lambda: other.first.status().get("sealed_unread") == bench.size, "the index", wait_s=WAIT_S)
        with other.shift():
            first = other.command()
            found = rounds(5 * bench.rounds, own=own.command, other=other.command)
            asked = [("find", words, "--limit", "1000", "--json") for words in _QUERIES]
            same = sum(other.output(*words) == other.output(*words, by_passphrase=True) for words in asked)
    finally:
        for world in (own, other):
            world.cluster.stop()
    bench.table.add(Row(
        "elsewhere", f"hamkor find among {bench.size:,} at another agency's node", 1000 * found["other"], "ms",
        1000 * found["own"], "at one's own", goal="a tenth more at most", met=found["other"] <= 1.1 * found["own"],
        note=f"the first of a shift opens them all: {first:.1f} s",
    ))  # fmt: skip
    bench.table.add(Row(
        "elsewhere", "  answers that are, byte for byte, those opened anew", same, "queries", len(_QUERIES), "of",
        goal="all", met=same == len(_QUERIES),
    ))  # fmt: skip


def sealed(bench: Bench) -> None:
    """All of it, in turns with plain reports."""
    plain, closed = _World(bench, "plain", sealed=False), _World(bench, "sealed", sealed=True)
    at = count()
    indexed = rounds(
        bench.rounds, plain=lambda: plain.index(bench.folder / f"{next(at)}.db"),
        closed=lambda: closed.index(bench.folder / f"{next(at)}.db"),
    )  # fmt: skip
    try:
        for world in (plain, closed):
            world.cluster.start([world.first], linked=False)
            world.settle()
        synced = rounds(bench.rounds, plain=plain.sync, closed=closed.sync)
        found = rounds(3 * bench.rounds, plain=plain.command, closed=closed.command)
        inside = rounds(3 * bench.rounds, plain=lambda: timed(plain.found), closed=lambda: timed(closed.found))
        written = rounds(bench.rounds, plain=plain.write, closed=closed.write)
    finally:
        for world in (plain, closed):
            world.cluster.stop()
    for work, rates in (
        (f"sealed, written by a command in batches of {BATCH}", written), ("sealed, full sync to no reader", synced),
        ("sealed, opened and indexed in memory", indexed),
    ):  # fmt: skip
        bench.table.add(Row("sealed", work, rates["closed"], "records/s", rates["plain"], "the same in plain"))
    size = f"one plate among {bench.size:,} sealed"
    bench.table.add(Row(
        "sealed", f"find of {size}, inside the node", 1000 * inside["closed"], "ms", 1000 * inside["plain"],
        "the same in plain",
    ))  # fmt: skip
    cost, most = 1000 * found["closed"], 1000 * found["plain"] + _FOUND_MS
    bench.table.add(Row(
        "sealed", f"hamkor find, {size}", cost, "ms", 1000 * found["plain"], "the same in plain",
        goal=f"at most {_FOUND_MS} ms more", met=cost <= most,
    ))  # fmt: skip
