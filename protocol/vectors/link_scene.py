"""How a case of `link.json` is written: what happens to one node, and what it must send when.

The node is N. Its peers are A, whose key is smaller than N's, and B to G, whose keys are greater. N holds three entries
of officer x, and five of officer z, whose cutoff is at entry 7. It holds nothing of officer y; nobody certified key u.
"""

from collections.abc import Sequence
from functools import cache
from hashlib import shake_256
from typing import Final, Self

from protocol.codec import encode, pack, unpack_row
from protocol.entry import Entry, NetworkId
from protocol.frame import Run, encode_frame
from protocol.message import Hello, Message, Pong, Routes, encode_message
from protocol.reconcile import TAG_BYTES, Head, HeadIndex
from protocol.vectors.ledger_vectors import Script, signer
from protocol.vectors.vector_cast import NETWORK, Case, filler
from protocol.version import FLEETS, Version

ANY: Final = 2**31  # as many as there may be
_HELD: Final = {"x": 3, "z": 5}
_ASCENDING: Final = sorted((f"node {number}" for number in range(8)), key=lambda name: signer(name).public)
_NODES: Final = dict(zip("ANBCDEFG", _ASCENDING, strict=True))
_BODIES: Final = {("y", 0): encode({"noise": shake_256(b"noise").digest(8192)})}  # it does not compress


@cache
def _story() -> tuple[Script, Case]:
    """All entries that cases use, and the bundle of those that N holds."""
    story = Script()
    for name in _NODES.values():
        story.certify("mia", name, "node", "mia")
    for name in "xyz":
        story.certify("mia", name, "officer", "mia")
    for name, count in (("x", 50), ("y", 3), ("z", 10), ("u", 1)):
        for seq in range(count):
            story.write(name, "note", _BODIES.get((name, seq), encode({})))
    story.revoke("mia", "z", 8)
    held = Script({log: story.entries[log][: _HELD.get(log)] for log in ("mia", *_HELD)}).case("", {}, {})
    return story, held


def entry(log: str, seq: int) -> Entry:
    """An entry of that log, held by N or not."""
    return _story()[0].entries[log][seq][0]


def head(log: str, size: int) -> Head:
    """The head of a peer that holds so many entries."""
    return Head(signer(log).public, size, entry(log, size - 1).id)


def run(log: str, first: int, end: int) -> Run:
    """The entries from `first` to below `end`."""
    rows = tuple(row for _, row in _story()[0].entries[log][first:end])
    return Run(signer(log).public, first, entry(log, first).prev, rows)


def bare(log: str, seq: int) -> Run:
    """That entry without its body."""
    one, whole = entry(log, seq), run(log, seq, seq + 1)
    kind, time_ms, refs, space, _, signature = unpack_row(whole.rows[0])
    row = pack([kind, time_ms, refs, space, [one.body_size, one.body_hash], signature])
    return Run(one.key, seq, one.prev, (bytes(row),))


def other(log: str, first: int, parts: int, end: int, *, spoilt: bool = False, at_ms: int | None = None) -> Run:
    """A run that leaves the log at `parts`, by another entry or by a bad signature there. at_ms: its dates."""
    story = Script()
    story.now_ms = at_ms
    story.entries[log] = _story()[0].entries[log][:parts]
    (story.spoilt if spoilt else story.write)(log, "note", encode({"other": True}))
    for _ in range(parts + 1, end):
        story.write(log, "note", encode({}))
    sent = story.entries[log][first:]
    return Run(signer(log).public, first, sent[0][0].prev, tuple(row for _, row in sent))


def digest() -> bytes:
    """The digest that N begins with."""
    held = {"mia": len(_story()[0].entries["mia"])} | _HELD
    return HeadIndex(head(log, size) for log, size in held.items()).fingerprint()


def cast() -> Case:
    """What all cases share: the bundle that N holds, and the keys by name."""
    names = _NODES | {name: name for name in ("mia", "u", "x", "y", "z")}
    return {"hex": _story()[1]["hex"], "keys": {name: signer(who).public.hex() for name, who in names.items()}}


class Scene:
    """One case. Times are seconds here, and milliseconds in the file."""

    def __init__(self, name: str) -> None:
        self.name = name
        self._events: list[Case] = []
        self._expect: list[Case] = []
        self._more: Case = {}
        self._now = 0.0

    def at(self, seconds: float) -> Self:
        """Set the time of the next events, and from which the next expectations hold."""
        self._now = seconds
        return self

    def _event(self, times: int = 1, every: float = 0, **what: object) -> Self:
        repeated = {"times": times, "every": round(every * 1000)} if times > 1 else {}
        self._events.append({"at": round(self._now * 1000), **what, **repeated})
        return self

    # -- what happens -----------------------------------------------------------------------------

    def opens(self, peer: str, answers: str = "ping digest frame", version: int = 2, *, inbound: bool = False) -> Self:
        """A link comes up. answers: the messages to which the peer replies by itself."""
        return self._event(peer=peer, opens=version, inbound=inbound, answers=answers.split())

    def link(
        self,
        peers: str,
        answers: str = "ping digest frame",
        version: int = 2,
        *,
        inbound: bool = False,
        same: bool = True,
    ) -> Self:
        """Links come up, and each peer says hello. same: with the digest that N begins with."""
        for peer in peers:
            self.opens(peer, answers, version, inbound=inbound)
            self.sends(peer, hello(digest() if same else filler("another digest"), version))
        return self

    def sends(self, peer: str, message: Message | list[object], times: int = 1, every: float = 0) -> Self:
        """A peer sends a message."""
        raw = encode(message) if isinstance(message, list) else encode_message(message)
        return self._event(times, every, peer=peer, message=raw.hex())

    def pushes(self, peer: str, runs: Run | Sequence[Run] | bytes, times: int = 1) -> Self:
        """A peer sends a frame, under its next number."""
        runs = [runs] if isinstance(runs, Run) else runs
        frame = runs if isinstance(runs, bytes) else encode_frame(runs, compress=False)
        self._more |= {"zstd": True} if frame[0] else {}
        return self._event(times, peer=peer, frame=frame.hex())

    def lives(self, peer: str, seconds: int) -> Self:
        """A peer keeps its link alive for so long, and answers nothing."""
        return self.sends(peer, Pong(0), seconds // 4 + 1, 4)

    def fleet(self, peers: str, metered: str = "") -> Self:
        """Not all nodes link with all, and these peers link and know routes. metered: the nodes that are."""
        self._event(fleet="".join(_NODES), metered=metered)
        for peer in peers:
            self.opens(peer).sends(peer, Hello(NETWORK, digest(), 0, 2, Version("a peer", (FLEETS,))))
        return self

    def routes(self, peer: str, **hops: int) -> Self:
        """A peer says how far nodes are from it."""
        changes = tuple((signer(_NODES[node]).public[:TAG_BYTES], count) for node, count in hops.items())
        return self.sends(peer, Routes(1, changes))

    def trickles(self, peer: str, seconds: int) -> Self:
        """Parts of one message come from a peer for so long."""
        return self._event(seconds + 1, 1, peer=peer, part=True)

    def leaves(self, peer: str) -> Self:
        """A peer's link ends."""
        return self._event(peer=peer, ends=True)

    def writes(self, written: Run) -> Self:
        """Somebody writes at N."""
        return self._event(write=encode_frame([written], compress=False).hex())

    def ails(self, *parts: str) -> Self:
        """From now on these parts of N need somebody."""
        return self._event(unwell=[*parts])

    def has_room(self, *, room: bool) -> Self:
        """From now on N's disk has room for what peers send, or has none."""
        return self._event(room=room)

    def stalls(self) -> Self:
        """From now on nothing reaches N's disk."""
        return self._event(stalls=True)

    # -- what N must do ---------------------------------------------------------------------------

    def gets(
        self,
        peers: str,
        name: str,
        within: float = 0.2,
        count: int | tuple[int, int] = 1,
        *,
        says: object = None,
        silence: tuple[float, float] | None = None,
    ) -> Self:
        """From now on and within so long, N sends so many such messages to these peers together."""
        times = [round(self._now * 1000), round((self._now + within) * 1000)]
        row: Case = {"to": peers, "name": name, "ms": times, "count": [count] * 2 if isinstance(count, int) else count}
        row |= {} if says is None else {"says": says}
        row |= {} if silence is None else {"silence": [round(one * 1000) for one in silence]}
        self._expect.append(row)
        return self

    def never(self, peers: str, names: str, within: float = 5) -> Self:
        """From now on and for so long, N sends none of these messages."""
        for name in names.split():
            self.gets(peers, name, within, 0)
        return self

    def case(self, **counts: int) -> Case:
        """The case. counts: how many entries of these logs count in the end."""
        more = self._more | ({"counts": counts} if counts else {})
        return {"name": self.name, **more, "events": self._events, "expect": self._expect}


def hello(said: bytes, version: int = 2, network: NetworkId = NETWORK) -> Message:
    """The hello of a peer with no optional abilities."""
    return Hello(network, said, 0, version, Version("a peer") if version == 2 else None)
