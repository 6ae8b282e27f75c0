"""A builder for the cases of `link.json`: what happens to one node, and which messages it must send when.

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

ANY: Final = 2**31  # No upper limit on a count.
_STORED_SIZES: Final = {"x": 3, "z": 5}
_ASCENDING: Final = sorted((f"node {number}" for number in range(8)), key=lambda name: signer(name).public)
_NODES: Final = dict(zip("ANBCDEFG", _ASCENDING, strict=True))
_BODIES: Final = {("y", 0): encode({"noise": shake_256(b"noise").digest(8192)})}  # This body does not compress.


@cache
def _make_entries() -> tuple[Script, Case]:
    """Return a script with all entries that the cases use, and a bundle of those that N holds at the start."""
    story = Script()
    for name in _NODES.values():
        story.certify("mia", name, "node", "mia")
    for name in "xyz":
        story.certify("mia", name, "officer", "mia")
    for name, count in (("x", 50), ("y", 3), ("z", 10), ("u", 1)):
        for seq in range(count):
            story.write(name, "note", _BODIES.get((name, seq), encode({})))
    story.revoke("mia", "z", 8)
    stored = Script({log: story.entries[log][: _STORED_SIZES.get(log)] for log in ("mia", *_STORED_SIZES)}).case(
        "", {}, {}
    )
    return story, stored


def entry(log: str, seq: int) -> Entry:
    """Return the entry at `seq` of that log, whether or not N holds it."""
    return _make_entries()[0].entries[log][seq][0]


def head(log: str, size: int) -> Head:
    """Return the head that a peer announces if it holds `size` entries of that log."""
    return Head(signer(log).public, size, entry(log, size - 1).id)


def run(log: str, first: int, end: int) -> Run:
    """Return the entries of that log from seq `first` up to, but not including, `end`."""
    rows = tuple(row for _, row in _make_entries()[0].entries[log][first:end])
    return Run(signer(log).public, first, entry(log, first).prev, rows)


def bare(log: str, seq: int) -> Run:
    """Return a run of the one entry at `seq`, without its body."""
    original, full_run = entry(log, seq), run(log, seq, seq + 1)
    kind, time_ms, refs, space, _, signature = unpack_row(full_run.rows[0])
    row = pack([kind, time_ms, refs, space, [original.body_size, original.body_hash], signature])
    return Run(original.key, seq, original.prev, (bytes(row),))


def other(log: str, first: int, branch_seq: int, end: int, *, spoilt: bool = False, at_ms: int | None = None) -> Run:
    """Return a run from seq `first` up to `end` on a branch that differs from the log at `branch_seq`.

    With `spoilt`, the entry at that seq has an invalid signature. `at_ms` dates the entries of the branch.
    """
    story = Script()
    story.now_ms = at_ms
    story.entries[log] = _make_entries()[0].entries[log][:branch_seq]
    write = story.spoilt if spoilt else story.write
    write(log, "note", encode({"other": True}))
    for _ in range(branch_seq + 1, end):
        story.write(log, "note", encode({}))
    sent = story.entries[log][first:]
    return Run(signer(log).public, first, sent[0][0].prev, tuple(row for _, row in sent))


def digest() -> bytes:
    """Return the digest of the heads that N holds at the start."""
    sizes = {"mia": len(_make_entries()[0].entries["mia"])} | _STORED_SIZES
    return HeadIndex(head(log, size) for log, size in sizes.items()).fingerprint()


def cast() -> Case:
    """Return the fields that all cases share: the bundle that N holds, and the public keys by name."""
    names = _NODES | {name: name for name in ("mia", "u", "x", "y", "z")}
    return {"hex": _make_entries()[1]["hex"], "keys": {name: signer(who).public.hex() for name, who in names.items()}}


class Scene:
    """Builds one case from chained calls. Times are in seconds here, and in milliseconds in the file."""

    def __init__(self, name: str) -> None:
        self.name = name
        self._events: list[Case] = []
        self._expect: list[Case] = []
        self._extra_fields: Case = {}
        self._now = 0.0

    def at(self, seconds: float) -> Self:
        """Set the time at which the next events happen and the next expectations begin."""
        self._now = seconds
        return self

    def _add_event(self, times: int = 1, every: float = 0, **fields: object) -> Self:
        """Add an event at the current time. It happens `times` times, `every` seconds apart."""
        repeated = {"times": times, "every": round(every * 1000)} if times > 1 else {}
        self._events.append({"at": round(self._now * 1000), **fields, **repeated})
        return self

    # -- Events -----------------------------------------------------------------------------------

    def opens(self, peer: str, answers: str = "ping digest frame", version: int = 2, *, inbound: bool = False) -> Self:
        """Open a link with `peer`. `answers` lists the messages to which the peer replies automatically."""
        return self._add_event(peer=peer, opens=version, inbound=inbound, answers=answers.split())

    def link(
        self,
        peers: str,
        answers: str = "ping digest frame",
        version: int = 2,
        *,
        inbound: bool = False,
        same: bool = True,
    ) -> Self:
        """Open a link with each of `peers`, which says hello. With `same`, its digest equals N's initial one."""
        for peer in peers:
            self.opens(peer, answers, version, inbound=inbound)
            self.sends(peer, hello(digest() if same else filler("another digest"), version))
        return self

    def sends(self, peer: str, message: Message | list[object], times: int = 1, every: float = 0) -> Self:
        """Let `peer` send a message `times` times, `every` seconds apart. A list is encoded as it is."""
        raw = encode(message) if isinstance(message, list) else encode_message(message)
        return self._add_event(times, every, peer=peer, message=raw.hex())

    def pushes(self, peer: str, runs: Run | Sequence[Run] | bytes, times: int = 1) -> Self:
        """Let `peer` send these runs, or an encoded frame, under its next frame number."""
        runs = [runs] if isinstance(runs, Run) else runs
        frame = runs if isinstance(runs, bytes) else encode_frame(runs, compress=False)
        self._extra_fields |= {"zstd": True} if frame[0] else {}
        return self._add_event(times, peer=peer, frame=frame.hex())

    def lives(self, peer: str, seconds: int) -> Self:
        """Let `peer` keep its link alive for `seconds` by sending a pong every 4 seconds."""
        return self.sends(peer, Pong(0), seconds // 4 + 1, 4)

    def fleet(self, peers: str, metered: str = "") -> Self:
        """Make the network a fleet in which not all nodes link with each other, and link N with `peers`.

        These peers support routes. `metered` lists the nodes that are metered.
        """
        self._add_event(fleet="".join(_NODES), metered=metered)
        for peer in peers:
            self.opens(peer).sends(peer, Hello(NETWORK, digest(), 0, 2, Version("a peer", (FLEETS,))))
        return self

    def routes(self, peer: str, **hops: int) -> Self:
        """Let `peer` announce how many hops away from it these nodes are."""
        changes = tuple((signer(_NODES[node]).public[:TAG_BYTES], count) for node, count in hops.items())
        return self.sends(peer, Routes(1, changes))

    def trickles(self, peer: str, seconds: int) -> Self:
        """Let `peer` send a part of one long message every second, for `seconds`."""
        return self._add_event(seconds + 1, 1, peer=peer, part=True)

    def leaves(self, peer: str) -> Self:
        """End the link with `peer`."""
        return self._add_event(peer=peer, ends=True)

    def writes(self, new_entries: Run) -> Self:
        """Let a user at N write these entries."""
        return self._add_event(write=encode_frame([new_entries], compress=False).hex())

    def ails(self, *parts: str) -> Self:
        """Make exactly these parts of N, such as "clock" or "disk", unhealthy from now on."""
        return self._add_event(unwell=[*parts])

    def has_room(self, *, room: bool) -> Self:
        """Set whether N's disk has space for what peers send from now on."""
        return self._add_event(room=room)

    def stalls(self) -> Self:
        """Stall N's disk, so that no write completes from now on."""
        return self._add_event(stalls=True)

    # -- Expectations -----------------------------------------------------------------------------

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
        """Expect N to send `count` messages called `name` to `peers` in total, in the next `within` seconds.

        `count` may be a (least, most) pair. With `says`, only messages with that content are counted. With `silence`,
        only those are counted that follow the peer's last message by (least, most) seconds.
        """
        times = [round(self._now * 1000), round((self._now + within) * 1000)]
        row: Case = {"to": peers, "name": name, "ms": times, "count": [count] * 2 if isinstance(count, int) else count}
        row |= {} if says is None else {"says": says}
        row |= {} if silence is None else {"silence": [round(seconds * 1000) for seconds in silence]}
        self._expect.append(row)
        return self

    def never(self, peers: str, names: str, within: float = 5) -> Self:
        """Expect N to send `peers` none of the space-separated messages in `names` in the next `within` seconds."""
        for name in names.split():
            self.gets(peers, name, within, 0)
        return self

    def case(self, **counts: int) -> Case:
        """Return the finished case. `counts` gives, for each log named, how many entries count at the end."""
        extra_fields = self._extra_fields | ({"counts": counts} if counts else {})
        return {"name": self.name, **extra_fields, "events": self._events, "expect": self._expect}


def hello(heads_digest: bytes, version: int = 2, network: NetworkId = NETWORK) -> Message:
    """Return the hello of a peer that has no optional capabilities."""
    return Hello(network, heads_digest, 0, version, Version("a peer") if version == 2 else None)
