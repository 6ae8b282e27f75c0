"""The run: nodes, faults, the two crimes, and what must hold once everything is well again."""

import ctypes
import json
import re
import signal
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

from keys.errors import AdmissionError, BusyError, HamkorError
from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from node.client.connection import running_node
from node.client.writing import write
from node.engine.settings import EngineSettings
from node.home import Home
from node.home.layout import write_settings
from node.system.clock import RETRY_WAIT_S, wall_ms
from node.transport.host import TransportLimits
from protocol.acts import Revoke, encode_act
from protocol.entry import EntryId
from tests.soak import clocks, index
from tests.soak.audits import Auditor
from tests.soak.disks import Disk
from tests.soak.faults import Faults
from tests.soak.net import Loopback, Spaces
from tests.soak.officers import Officer, copied, make_officer
from tests.soak.plan import AGENCIES, Acknowledged, Plan, expected
from tests.soak.sticks import FatStick, can_have_stick
from tests.soak.teams import Teams
from tests.soak.uploads import Uploads
from tests.support.cluster import Cluster, Node, seeded

OFFICERS = 6  # the first is revoked, the second's key is copied
SYNC_S = 10
# After the last fault: a node dials an address again after the longest pause, the dial takes its time, a link that is
# dead and does not look it is dropped when silent, what was asked of it is asked of another, and two syncs bring
# what gossip did not.
CONVERGE_S = (
    RETRY_WAIT_S[-1] * 1.2 + TransportLimits().dial_timeout_s
    + (EngineSettings().silent_after_ms + EngineSettings().want_wait_ms) / 1000 + 2 * SYNC_S
)  # fmt: skip
CALM_S = 3.0  # equal roots count once they have stayed so: nodes write entries of their own
CRIME_WAIT_S = 90.0  # for each step of a crime: what it needs comes after any fault
FILES_S = 300.0  # until files are whole everywhere, once everything is well
FILES_MORE = 0.25  # of a file may come twice: what is under way when a node or a link ends
OTHER_BYTES = 32 << 20  # entries, and what is said of them
INDEX_S = 60.0  # until the index has everything
GROWTH_BASE_BYTES = 24 << 20  # the allocator's, and what the interpreter loads late
FDS_MORE_MAX = 8  # descriptors above the idle node's: a client, a file being written


class Soak:
    """One run. `problems` says what was wrong, one sentence each."""

    def __init__(
        self, folder: Path, seed: int, seconds: float, plan: Plan, net: Spaces | Loopback, disk: Disk | None,
        laptops: Sequence[tuple[str, ...]] = (),
    ) -> None:  # fmt: skip
        """`laptops` has, for each team behind NAT, what a command at its laptop starts with."""
        self._laptops = laptops
        self.folder, self.seed, self.seconds, self.plan, self.net = folder, seed, seconds, plan, net
        self.disk = disk
        self.problems: list[str] = []
        self.counts: Counter[str] = Counter()
        self.figures: dict[str, str] = {}
        self.officers: list[Officer] = []
        self.ends: dict[int, tuple[int, str]] = {}  # officer -> the first seq that does not count, and what it is
        self.cluster = Cluster(folder)

    @property
    def nodes(self) -> list[Node]:
        """The nodes that can be dialled, to which the faults are done. The cluster also has those of the teams."""
        return self.cluster.nodes[: len(self.plan.shapes)]

    def play(self) -> None:
        """Everything, in order."""
        began_ms = wall_ms()
        self._found()
        self._faults = Faults(
            self.plan.faults, self.net, self.nodes, self.problems, self.counts, self.seed, self.disk, self._auditor(),
            self.folder, FatStick(self.folder / "stick", self.cluster.officers[-1]) if can_have_stick() else None,
        )  # fmt: skip
        uploads = Uploads(self.folder, self.seed, self.plan.uploads, self.nodes, self._faults.is_well)
        idle = [usage(node) for node in self.nodes]
        crimes = threading.Thread(target=self._crimes, daemon=True)
        for thread in (*self.officers, crimes, uploads, self._teams):
            thread.start()
        self._faults.play(self.seconds, crimes.is_alive)
        stopped = time.monotonic()
        self._teams.stop()
        for officer in self.officers:
            officer.stop()
        for officer in self.officers:
            officer.join(CONVERGE_S)
            self.problems += officer.problems
            if officer.is_alive():
                self.problems.append(f"{officer.name} still waits for an answer")
        if not any(officer.by_command for officer in self.officers):
            self.problems.append("no record was written by the command line")
        converged = self._settle(stopped)
        if converged:
            self._hand_in()
            self._settle(time.monotonic())
        self._check_moves()
        self._ask_nodes(idle)
        uploads.finish(FILES_S)
        self.problems += uploads.problems
        if self._laptops:
            self.figures["teams behind NAT"] = self._teams.check(FILES_S)
        self.problems += self._teams.problems
        self._weigh(uploads)
        self._search()
        self._read_stores(began_ms)
        self._read_logs()
        self._audit()

    def _found(self) -> None:
        count = len(self.plan.shapes) + len(self._laptops)
        self.cluster = Cluster.found(
            self.folder / "n",
            count,
            OFFICERS + len(self._laptops) + 1,  # the last has the stick
            agencies=AGENCIES,
            hosts=self.net.hosts and self.net.hosts[:count],
            sync_interval_s=SYNC_S,
        )
        prefixes = [*map(self.net.prefix, range(len(self.nodes))), *self._laptops]
        for node, prefix in zip(self.cluster.nodes, prefixes, strict=True):
            node.prefix = prefix
            node.before = _end_with_the_run
            if isinstance(self.net, Spaces):  # its machine may move
                write_settings(Home(node.home.path, replace(node.home.settings, listen=("/ip4/0.0.0.0/tcp/4090",))))
        homes = [node.home for node in self.nodes]
        (self.folder / "o").mkdir()
        self.officers = [
            make_officer(self.folder / "o" / str(number), number, key, homes, self.seed)
            for number, key in enumerate(self.cluster.officers[:OFFICERS])
        ]
        teams = self.cluster.nodes[len(self.nodes) :]
        self._teams = Teams(self.cluster, teams, self.cluster.officers[OFFICERS:-1], self.nodes[0], self.folder)
        self.cluster.start(self.nodes)
        self.cluster.start(teams, linked=False)
        self._calm(CONVERGE_S)

    # -- the two crimes ---------------------------------------------------------------------------

    def _crimes(self) -> None:
        began = time.monotonic()
        for share, name, crime in ((0.2, "revocation", self._revocation), (0.5, "copied key", self._equivocation)):
            time.sleep(max(0.0, began + share * self.seconds - time.monotonic()))
            try:
                crime()
            except Exception as error:  # a crime that fails must not be missed, whatever it was
                self.problems.append(f"the {name} did not come about: {type(error).__name__}: {error}")
            else:
                self.counts[name] += 1

    def _revocation(self) -> None:
        """The first officer's key is revoked while they write on a node that is cut off."""
        officer, place = self.officers[0], self.plan.cut_off
        with self._taken_node(place):
            self._write_on(officer, place, 1)
            self.net.cut(self.nodes, (place,))
            try:
                self._write_on(officer, place, 2)
                self._revoke(officer, place)
                self._write_on(officer, place, 2)
            finally:
                self.net.heal(self.nodes, (place,))
        officer.only(range(len(self.nodes)))

    def _revoke(self, officer: Officer, place: int) -> None:
        """The agency's root cuts the log off at what another node holds of it now."""
        root = seeded("test", "mia")
        path = self.folder / "o" / "root.key"
        path.write_bytes(b"")  # `write` locks it and keeps the mark beside it
        head: list[tuple[int, bytes | None]] = []  # as it was first told: a second attempt signs the same act

        def written() -> bool:
            others = [
                node for number, node in enumerate(self.nodes) if number != place and self._faults.is_well(number)
            ]
            for node in others:
                with suppress(HamkorError):
                    if not head:
                        found = node.ask("prepare", key=officer.key.public)
                        assert isinstance(found, dict)
                        head.append((found["seq"], found["prev"]))  # type: ignore[arg-type]
                    size, last = head[0]
                    cutoff = (size - 1, EntryId(last)) if last is not None else (0, None)
                    act = encode_act(Revoke(officer.key.public, *cutoff, "left the service"))
                    write(running_node(node.home), root, path, "act", [("act", act, ())])
                    self.ends[officer.number] = (size, "void")
                    return True
            return False

        self._wait(written, "the revocation is written")

    def _equivocation(self) -> None:
        """The second officer's key is used in two homes, on nodes that do not hear each other."""
        officer, place = self.officers[1], self.plan.second
        others = [number for number in range(len(self.nodes)) if number != place]
        with self._taken_node(place):
            self._write_on(officer, place, 1)
            officer.rest()
            self._wait(lambda: self._spread(officer, place), "the officer's log is known elsewhere")
            self.net.cut(self.nodes, (place,))
            try:
                thief = copied(officer, self.folder / "o" / "copy", self.seed)
                thief.only([place])
                if thief.refuses(place):  # where files tell their birth
                    self.counts["copied mark refused"] += 1
                    thief.forge_mark()
                before = officer.count(others)
                officer.only(others)
                officer.go()
                self._wait(lambda: officer.count(others) >= before + 2, "the owner writes on")
                self.officers.append(thief)
                thief.start()
                self._wait(lambda: thief.count([place]) >= 2, "the copy is written with")
            finally:
                officer.go()
                self.net.heal(self.nodes, (place,))

    def _spread(self, officer: Officer, place: int) -> bool:
        """Whether the other nodes that answer hold as much of the log as the node at `place`."""
        sizes = []
        for number, node in enumerate(self.nodes):
            if number == place or self._faults.is_well(number):
                found = node.ask("prepare", key=officer.key.public)
                assert isinstance(found, dict)
                sizes.append(found["seq"])
        return len(sizes) > 1 and len(set(sizes)) == 1

    def _write_on(self, officer: Officer, place: int, count: int) -> None:
        officer.only([place])
        before = officer.count([place])
        self._wait(lambda: officer.count([place]) >= before + count, f"{officer.name} writes on node {place}")

    @contextmanager
    def _taken_node(self, place: int) -> Iterator[None]:
        self._wait(lambda: self._faults.take((place,)), f"node {place} is well")
        try:
            yield
        finally:
            self._faults.give_back((place,))

    @staticmethod
    def _wait(true: Callable[[], bool], what: str) -> None:
        deadline = time.monotonic() + CRIME_WAIT_S
        while not true():
            if time.monotonic() > deadline:
                raise TimeoutError(f"waited {CRIME_WAIT_S:.0f} s until {what}")
            time.sleep(0.05)

    # -- what must hold ---------------------------------------------------------------------------

    def _calm(self, wait_s: float) -> float | None:
        """When all roots became equal, once they have stayed so for CALM_S; None after `wait_s`."""
        deadline = time.monotonic() + wait_s
        since, last = time.monotonic(), ""
        while True:
            roots = {str(node.status()["root"]) for node in self.cluster.nodes}
            now = time.monotonic()
            if len(roots) != 1 or last not in roots:
                since, last = now, min(roots)
            elif now - since > CALM_S:
                return since
            if now > deadline + CALM_S:
                return None
            time.sleep(0.1)

    def _settle(self, since: float) -> bool:
        reached = self._calm(CONVERGE_S)
        if reached is None:
            told = [(node.name, node.status()) for node in self.cluster.nodes]
            roots = [f"{name} {str(status['root'])[:12]} of {status['entries']}" for name, status in told]
            self.problems.append(f"the roots differ {CONVERGE_S:.0f} s after the last fault: {', '.join(roots)}")
        else:
            self.figures.setdefault("converged after", f"{max(0.0, reached - since):.1f} s (bound {CONVERGE_S:.0f})")
        return reached is not None

    def _check_moves(self) -> None:
        """Every node publishes where it is now, and has a link to every other: equal roots need only a third."""
        names = {node.name for node in self.nodes}
        self._wait(lambda: all(names <= {node.name, *_linked(node)} for node in self.nodes), "all nodes are linked")
        for node, host in zip(self.nodes, self.net.hosts or (), strict=False):
            if f"/{host}/" not in (published := str(node.status()["addresses"])):
                self.problems.append(f"{node.name} is at {host}, and publishes {published}")

    def _hand_in(self) -> None:
        """What was signed and never answered is handed in, as each officer's next command would.

        A key that is in two homes never signs again, and each mark says so as soon as it has seen the other's entries.
        """
        for officer in self.officers:
            if officer.number != 1 and (why := officer.hand_in()):
                self.problems.append(f"{officer.name} cannot go on: {why}")

    def _ask_nodes(self, idle: list[tuple[int, int]]) -> None:
        """Ask every running node for its forks, its health and what does not count."""
        thieves = {self.officers[1].key.public.hex()} if "copied key" in self.counts else set()
        bound = GROWTH_BASE_BYTES + len(self.nodes) * (
            TransportLimits().queue_bytes_max + TransportLimits().window_bytes
        )
        rows = []
        for number, (node, (before, fds_before)) in enumerate(zip(self.nodes, idle, strict=True)):
            forks = node.ask("forks")
            assert isinstance(forks, list)
            known = {str(row["author"]["key"]): row["seq"] for row in forks}  # type: ignore[index,call-overload]
            if set(known) != thieves:
                self.problems.append(f"{node.name} knows forks of {sorted(known)}, not of {sorted(thieves)}")
            for seq in known.values():
                self.ends.setdefault(1, (int(str(seq)), "disputed"))
                if self.ends[1][0] != seq:
                    self.problems.append(f"{node.name} puts the fork at {seq}, another node at {self.ends[1][0]}")
            if (failure := node.status()["failure"]) is not None:
                self.problems.append(f"{node.name} has failed: {failure}")
            size, fds = usage(node)
            rows.append(f"{before >> 20}->{size >> 20}")
            if size > before + bound:
                self.problems.append(f"{node.name} grew from {before >> 20} to {size >> 20} MiB, by over {bound >> 20}")
            if fds > fds_before + FDS_MORE_MAX:
                self.problems.append(f"{node.name} has {fds} descriptors open, {fds_before} when idle")
            self._shown(number, node)
            crimes = zip(("revocation", "copied key"), ("revoked", "forked"), self.officers[:2], strict=True)
            for crime, reason, officer in crimes:
                if crime in self.counts and (told := refusal(node, officer)) != reason:
                    self.problems.append(f"{node.name} lets officer {officer.number} write: {told or 'no refusal'}")
        self.figures["memory of its own, MiB"] = f"{' '.join(rows)} idle->end (bound {bound >> 20} more)"
        self.figures["resident at most, MiB"] = f"{self._faults.peak_bytes >> 20}, the mapped store included"
        banned = [node.name for node in self.nodes if re.search("'banned': True", str(node.ask("peers")))]
        if banned:
            self.problems.append(f"honest nodes are banned by {', '.join(banned)}")

    def _weigh(self, uploads: Uploads) -> None:
        """Each byte of a file comes once, or nearly."""
        shares = []
        for number, node in enumerate(self.nodes):
            self._faults.count_received(number)
            fetched, received = uploads.bytes_at(number), self._faults.received[number]
            shares += [received / fetched] if fetched else []
            if received > (1 + FILES_MORE) * fetched + OTHER_BYTES:
                self.problems.append(f"{node.name} received {received >> 20} MiB for {fetched >> 20} MiB of files")
        self.figures["files"] = uploads.told()
        self.figures["received, of files' size"] = " ".join(f"{share:.2f}" for share in shares)

    def _search(self) -> None:
        """Wait until each index has everything, as whoever searches would."""
        for node in self.nodes:
            deadline = time.monotonic() + INDEX_S
            while missing := _not_searched(node):
                if time.monotonic() > deadline:
                    self.problems.append(f"the index of {node.name} lacks {missing} entries after {INDEX_S:.0f} s")
                    break
                time.sleep(0.5)

    def _shown(self, number: int, node: Node) -> None:
        """What an officer is shown of entries that do not count, and of the last that do."""
        mine = [known for known in self._all() if known.node == number]
        outside = [known for known in mine if known.seq >= self.ends.get(known.officer, (1 << 53, ""))[0]]
        for known in outside[:50] + mine[-20:]:
            view = node.ask("show", prefix=known.id.hex())
            status = str(view["status"]) if isinstance(view, dict) else ""
            if not status and known in outside and number in self._faults.cut_short:
                continue  # nobody else keeps for it what does not count
            self._judge(status, known, f"as {node.name} shows it")

    def _all(self) -> list[Acknowledged]:
        return [known for officer in self.officers for known in officer.acknowledged]

    def _judge(self, status: str, known: Acknowledged, where: str) -> None:
        if wrong := expected(status, known, self.ends):
            entry = f"entry {known.seq} of officer {known.officer} ({known.id.hex()[:12]})"
            self.problems.append(f"{entry} {wrong}, {where}")

    def _read_stores(self, began_ms: int) -> None:
        """Stop the nodes; look for every acknowledged entry on every disk, and for dates of wrong clocks."""
        signers = [node.key.public for node in self.nodes]
        for node in self.cluster.nodes:
            if (status := node.stop(30.0)) != 0:
                self.problems.append(f"{node.name} ended with {status} on SIGTERM")
        outside: Counter[str] = Counter()
        for number, node in enumerate(self.nodes):
            with closing(open_lmdb(node.home.store_path, readonly=True)) as storage:
                ledger, counting = load(storage), []
                for known in self._all():
                    entry = ledger.entry(EntryId(known.id))
                    status = ledger.status(entry) if entry is not None else ""
                    counting += [known] if status == "ok" else []
                    counts = known.seq < self.ends.get(known.officer, (1 << 53, ""))[0]
                    if counts or (known.node == number and number not in self._faults.cut_short) or status:
                        self._judge(status, known, f"on the disk of {node.name}")
                    if not counts and known.node == number:
                        outside[self.ends[known.officer][1]] += 1
                wrong = clocks.wrongly_dated(ledger, signers, began_ms, wall_ms())
                self.problems += [f"signed by a wrong clock, on the disk of {node.name}: {which}" for which in wrong]
                lost = index.lacking(node, counting)
                if lost:
                    self.problems.append(f"the index of {node.name} lacks {len(lost)} entries, as {lost[0].id.hex()}")
                self.figures["entries on each node"] = f"{ledger.entries} that count"
        for what in ("void", "disputed"):
            self.figures[f"acknowledged, then {what}"] = str(outside[what])

    def _read_logs(self) -> None:
        """No traceback; errors are counted by what they say."""
        told: Counter[str] = Counter()
        for node in self.cluster.nodes:
            for path in (*node.home.path.glob("hamkor.log*"), node.home.path / "output"):
                text = path.read_text(errors="replace")
                if "Traceback" in text:
                    self.problems.append(f"{path} holds a traceback: {text[text.index('Traceback') :][:300]!r}")
                for line in text.splitlines():
                    if line.startswith("{") and '"level": "error"' in line:
                        event = json.loads(line)
                        if "calls" in event:
                            self.problems.append(f"{node.name} met an unforeseen error: {line}")
                        told[f"{event['event']}: {str(event.get('error', ''))[:80]}"] += 1
        self.figures["errors in the logs"] = "; ".join(f"{count} x {what}" for what, count in told.items()) or "none"

    def _auditor(self) -> Auditor:
        """Who knows the charter, and what the two crimes leave in a ledger."""
        charter = self.folder / "charter"
        charter.write_bytes(self.cluster.charter)
        revoked, copied_key = (officer.key.public.hex() for officer in self.officers[:2])
        return Auditor(charter, {("fork", copied_key), ("disputed", copied_key), ("void", revoked)})

    def _audit(self) -> None:
        """`hamkor audit` of two homes: where nothing was cut off by a crime, and where the revoked officer wrote on."""
        said = []
        for number in (0, self.plan.cut_off):
            told, problems = self._auditor().audit(self.nodes[number].home.path, f"node {number}")
            self.problems += problems
            said.append(f"node {number}: {told}")
        self.figures["audit"] = "; ".join(said)

    def close(self) -> None:
        """End every node; nothing is left running, stopped ones included."""
        for officer in self.officers:
            officer.stop()
        self.cluster.stop()
        if self.disk is not None:
            self.disk.close()


def _end_with_the_run() -> None:
    """In a node's process: it is killed when the one that started it ends. A forked one gets this by its name."""
    ctypes.CDLL(None).prctl(1, signal.SIGKILL)  # PR_SET_PDEATHSIG


def refusal(node: Node, officer: Officer) -> str:
    """Why a node would not let an officer write, "" where it would."""
    try:
        node.ask("prepare", key=officer.key.public)
    except AdmissionError as error:
        return error.reason
    return ""


def _linked(node: Node) -> list[str]:
    """The names of the nodes with which it has a link."""
    answer: Any = node.ask("peers")
    return [row["name"] for row in answer["peers"] if row["up"]]


def _not_searched(node: Node) -> int:
    """How many entries a node does not search now."""
    try:
        found = node.ask("find", words="seizure", limit=1)
    except BusyError:
        return -1  # the index is built anew
    return int(str(found["not_searched"])) if isinstance(found, dict) else 0


def usage(node: Node) -> tuple[int, int]:
    """(memory of its own in bytes, the mapped store left out; open descriptors)."""
    assert node.process is not None
    place = Path(f"/proc/{node.process.pid}")
    own = re.search(r"RssAnon:\s+(\d+) kB", (place / "status").read_text())
    assert own is not None
    return int(own[1]) * 1024, sum(1 for _ in (place / "fd").iterdir())
