"""What a seed means: faults in order, links, who commits the two crimes. Nothing here touches the machine."""

import re
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from random import Random

AGENCIES = ("mia", "scc")  # the officers', in turn: only several of them say together that a clock is behind
KINDS = {  # what goes wrong, and for how long
    "kill": (0.2, 6.0),  # kill -9
    "term": (0.2, 6.0),  # SIGTERM
    "stop": (1.0, 12.0),  # SIGSTOP
    "cut": (1.0, 15.0),  # one node's link
    "part": (3.0, 15.0),  # two groups
    "indexer": (0.2, 3.0),  # kill -9 of the process that keeps the search index
    "damage": (0.2, 3.0),  # the index is overwritten where its tables begin
    "lock": (1.0, 15.0),  # nobody can write to the index
    "clock": (4.0, 12.0),  # the node is started anew by a clock that is days or years off
    "full": (3.0, 12.0),  # no room on the disk of node TIGHT
    "sector": (0.2, 3.0),  # half of a store cannot be read when its node starts
    "copy": (0.2, 1.0),  # the home is copied while its node writes, by `hamkor copy` and by hand
    "stall": (2.0, 12.0),  # commands follow the node and read nothing; then they are closed
    "move": (1.0, 5.0),  # two machines get other addresses at once, and keep them
    "stick": (0.2, 1.0),  # a key on a FAT stick signs, and the stick is pulled
}
TIGHT = 1  # the node whose home has a disk of its own
ENDING = ("kill", "term", "clock", "sector")  # the node's process ends, and another begins
GAP_S = (1.0, 5.0)  # from the beginning of one fault to that of the next
CLOCK_BEHIND_DAYS = (2, 1500)  # from one day on a node signs nothing by such a clock
CLOCK_AHEAD_DAYS = (370, 1500)  # a ledger may have been silent for up to a year
FILE_MIB = 64  # as large as a file may be; in a run of under a minute an eighth of it
FILE_EVERY_S = 150.0  # the first is attached early in the run
PREFIX = "hksoak"
_NAME = re.compile(rf"{PREFIX}-(\d+)-(\d+)-(?:hub|\d+)")


@dataclass(frozen=True, slots=True)
class Fault:
    """One thing that goes wrong. It begins `gap_s` after the one before it, or once its nodes are well again."""

    gap_s: float
    kind: str  # one of KINDS
    nodes: tuple[int, ...]  # the one node, or the smaller group; of "sector" also who takes what only that one has
    lasts_s: float
    days: int = 0  # by which a clock is ahead


@dataclass(frozen=True, slots=True)
class Upload:
    """A file that is attached at one node; all others fetch it, whatever goes wrong meanwhile."""

    at_s: float  # after the first fault could begin
    node: int
    mib: int


@dataclass(frozen=True, slots=True)
class Shape:
    """What a link does to each packet, each way."""

    delay_ms: float
    jitter_ms: float
    loss: float  # 0 to 1
    bit_s: int = 0  # 0: as fast as it comes


@dataclass(frozen=True, slots=True)
class MobileLink:
    """The link of a team behind NAT: a token bucket each way, and a reset of every connection after so many bytes."""

    bit_s: int
    break_after_bytes: int  # of its packets, both ways


TEAMS = (MobileLink(256_000, 40_000), MobileLink(160_000, 80_000))  # the officers write about 40 kbit/s
ROUTER = Shape(40, 10, 0.005)  # from a team's router to the other machines


@dataclass(frozen=True, slots=True)
class Plan:
    """Everything that is drawn before the run starts."""

    faults: tuple[Fault, ...]
    shapes: tuple[Shape, ...]  # of each node's link
    cut_off: int  # the node where a revoked officer goes on writing
    second: int  # the node where the copied key is used
    uploads: tuple[Upload, ...]


def draw(seed: int, seconds: float, nodes: int) -> Plan:
    """The plan of a seed. Every kind of fault comes once before any comes twice. Node 0 is never killed or ended:
    on it memory and descriptors are compared over the whole run.

    nodes: at least 3. Faults enough for `seconds` even if none has to wait.
    """
    rng = Random(f"{seed} plan")
    shapes = tuple(_shape(rng) for _ in range(nodes))
    cut_off, second = rng.sample(range(1, nodes), 2)
    kinds = rng.sample(sorted(KINDS), len(KINDS))
    faults: list[Fault] = []
    spent_s = 0.0
    while spent_s < seconds or len(faults) < len(KINDS):
        kind = kinds[len(faults)] if len(faults) < len(KINDS) else rng.choice(sorted(KINDS))
        gap_s = round(rng.uniform(*GAP_S), 2)
        days = _days(rng) if kind == "clock" else 0
        faults.append(Fault(gap_s, kind, _targets(kind, nodes, rng), round(rng.uniform(*KINDS[kind]), 2), days))
        spent_s += gap_s
    mib = FILE_MIB if seconds >= 60 else FILE_MIB // 8
    uploads = [
        Upload(
            round(number * FILE_EVERY_S + rng.uniform(0, min(seconds, FILE_EVERY_S) / 10), 1),
            rng.choice([node for node in range(nodes) if node != TIGHT]),
            mib,
        )
        for number in range(1 + int(seconds * 0.8 // FILE_EVERY_S))
    ]
    return Plan(tuple(faults), shapes, cut_off, second, tuple(uploads))


def _days(rng: Random) -> int:
    return rng.randint(*CLOCK_AHEAD_DAYS) if rng.random() < 0.5 else -rng.randint(*CLOCK_BEHIND_DAYS)


def _shape(rng: Random) -> Shape:
    delay_ms = rng.uniform(2, 60)
    return Shape(round(delay_ms, 1), round(delay_ms * rng.uniform(0, 0.3), 1), round(rng.uniform(0, 0.02), 4))


def _targets(kind: str, nodes: int, rng: Random) -> tuple[int, ...]:
    if kind == "part":
        return tuple(sorted(rng.sample(range(nodes), rng.randint(1, nodes // 2))))
    if kind == "move":  # node 0 stays, and is the third through which they meet again
        return tuple(rng.sample(range(1, nodes), 2))
    if kind == "stick":  # always one node, which has all that the key has signed
        return (0,)
    if kind == "full":
        return (TIGHT,)
    if kind == "sector":
        node = rng.randrange(1, nodes)
        return (node, rng.choice([other for other in range(nodes) if other != node]))
    return (rng.randrange(1 if kind in ENDING else 0, nodes),)


def namespace(pid: int, started: int, which: int | str) -> str:
    """The name of a namespace: it tells whose it is."""
    return f"{PREFIX}-{pid}-{started}-{which}"


def stale(names: Iterable[str], started: Callable[[int], int | None]) -> list[str]:
    """The namespaces whose run is gone. started: when the process with that id started, None where there is none."""
    found = []
    for name in names:
        match = _NAME.fullmatch(name)
        if match is not None and started(int(match[1])) != int(match[2]):
            found.append(name)
    return found


def quantile(values: Sequence[float], share: float) -> float:
    """The smallest of `values` that at least `share` of them do not exceed; 0.0 of none."""
    ordered = sorted(values)
    return ordered[max(0, min(len(ordered) - 1, -int(-share * len(ordered) // 1) - 1))] if ordered else 0.0


@dataclass(frozen=True, slots=True)
class Acknowledged:
    """An entry that a node has said is durable."""

    officer: int
    seq: int
    id: bytes
    node: int


def expected(status: str, entry: Acknowledged, ends: dict[int, tuple[int, str]]) -> str:
    """What is wrong with an acknowledged entry, "" for nothing.

    status: as a node shows it, "" where it is not there.
    ends: of the officers whose logs end by a crime: the first seq that does not count, and "void" or "disputed".
    """
    end, after = ends.get(entry.officer, (None, ""))
    if end is None or entry.seq < end:
        return "" if status == "ok" else f"is {status or 'missing'}, not ok"
    return "" if status == after else f"is {status or 'missing'}, not {after}"
