"""A certified node that follows no rule: it forges, garbles, and promises what it does not have.

It never signs a valid entry, so whatever of its own making is found in a ledger is a violation. As a relay it
forwards what others signed: late, again, out of order, altered, without optional bodies, or not at all.
"""

from dataclasses import replace
from functools import partial
from itertools import islice

from keys.signing import PublicKey, SigningKey
from node.engine.events import PeerDown, PeerUp, Received
from protocol.body import encode_record
from protocol.entry import EntryId, Place
from protocol.frame import Run, encode_frame
from protocol.message import Ack, Fork, Frame, Have, Hello, Ids, Message, Ping, Want, encode_message
from protocol.reconcile import Head
from sim.actors.hostile import without_body
from sim.machines.founding import sign_run
from sim.machines.stage import MS, SECOND, Machine, Stage


class Liar:
    """A node key from which every machine accepts links. There is no engine behind it."""

    def __init__(self, stage: Stage, key: SigningKey) -> None:
        self.key = key
        self._stage = stage
        stage.every(stage.weather.lie_every_s, self._visit)

    def _visit(self) -> None:
        """Link with a random machine for up to two minutes, and schedule some lies."""
        stage, rng = self._stage, self._stage.rng
        machine = rng.choice(stage.machines)
        if not machine.alive or machine.engine.is_banned(self.key.public, stage.now()):
            return
        if self.key.public not in machine.engine.peers:
            stage.feed(machine, PeerUp(self.key.public, inbound=True))
            hello = Hello(machine.ledger.network_id, rng.randbytes(32), rng.randrange(10**9))  # else nobody listens
            stage.feed(machine, Received(self.key.public, encode_message(hello)))
        life = machine.life
        for _ in range(rng.randint(1, 12)):
            stage.at(rng.randrange(60 * SECOND), partial(self._lie, machine, life))
        stage.at(rng.randrange(60 * SECOND, 120 * SECOND), partial(self._leave, machine, life, "it left"))

    def hung_up(self, machine: Machine, reason: str) -> None:
        """Tell a machine, after a short delay, that the link which it has closed is down."""
        self._stage.at(self._stage.rng.randrange(100 * MS), partial(self._leave, machine, machine.life, reason))

    def _leave(self, machine: Machine, life: int, reason: str) -> None:
        if machine.life == life and machine.alive:
            self._stage.feed(machine, PeerDown(self.key.public, reason))

    def _lie(self, machine: Machine, life: int) -> None:
        """Send one random lie to a machine, unless it has restarted since `life` or the faults have stopped."""
        if machine.life != life or not machine.alive or self._stage.calm:
            return
        kind, messages = self._draw_lie(machine, self._stage.rng.choice(_list_running_machines(self._stage)))
        self._stage.count(kind, f"a certified node lies to it: {kind}", machine)
        for message in messages:
            if machine.life == life:
                self._stage.feed(machine, Received(self.key.public, message))

    def _draw_lie(self, machine: Machine, source: Machine) -> tuple[str, list[bytes]]:
        """Return the name of a random kind of lie and its messages. `source` supplies real entries to misuse."""
        rng = self._stage.rng
        kind = rng.choice(("forge", "corrupt", "garble", "claim", "claim", "replay", "reorder", "withhold", "flood"))
        number = rng.randrange(9)
        match kind:
            case "forge":
                return kind, [encode_message(Frame(number, encode_frame([self._forge(machine)])))]
            case "corrupt":
                return kind, [encode_message(Frame(number, self._alter(machine)))]
            case "garble":
                raw = bytearray(encode_message(self._draw_false_claim(machine)))
                raw[rng.randrange(len(raw))] ^= 1 << rng.randrange(8)
                return kind, [bytes(raw[: rng.randrange(len(raw))] if rng.randrange(2) else raw)]
            case "replay" | "reorder":  # true entries, again and again, or those that come later first
                frames = self._make_real_frames(source, late=kind == "reorder")
                return kind, [encode_message(Frame(number, frame)) for frame in frames]
            case "withhold":  # announces real entries, and never sends them
                return kind, [encode_message(Have(tuple(islice(source.ledger.heads, 16))))]
            case "flood":
                ping = encode_message(Ping(number))
                claim = encode_message(self._draw_false_claim(machine))
                return kind, [ping] * rng.randint(10, 40) + [claim] * rng.randint(10, 40)
            case _:
                return kind, [encode_message(self._draw_false_claim(machine))]

    def _draw_false_claim(self, machine: Machine) -> Message:
        """Return a well-formed message that says something untrue."""
        rng = self._stage.rng
        claims: tuple[Message, ...] = (
            Hello(machine.ledger.network_id, rng.randbytes(32), rng.randrange(10**9)),
            Have((Head(self._draw_log_key(machine), rng.randint(1, 10**6), self._draw_id()),)),
            Have((Head(self._draw_log_key(machine), rng.randint(1, 9), self._draw_id(), forked=True),)),
            Want(((self._draw_log_key(machine), rng.randrange(9), 10**9),)),
            Ids(self._draw_log_key(machine), ((rng.randrange(9), self._draw_id()),)),
            Fork((rng.randbytes(120), rng.randbytes(64)), (rng.randbytes(120), rng.randbytes(64))),
            Ack(rng.randrange(100)),
        )
        return rng.choice(claims)

    def _make_real_frames(self, source: Machine, *, late: bool) -> list[bytes]:
        """Return frames with two of `source`'s logs: each twice or, with `late`, its second half before its first."""
        frames = []
        for _ in range(2):
            head = source.ledger.heads.get(self._draw_log_key(source))
            middle = head.size // 2
            spans = ((middle, head.size), (0, middle)) if late else ((0, head.size), (0, head.size))
            runs = [source.ledger.run(head.key, first, stop) for first, stop in spans]
            bare = [replace(run, rows=tuple(map(without_body, run.rows))) for run in runs if run is not None]
            frames += [encode_frame([run]) for run in bare]
        return frames

    def _draw_log_key(self, machine: Machine) -> PublicKey:
        return self._stage.rng.choice([head.key for head in machine.ledger.heads])

    def _draw_id(self) -> EntryId:
        return EntryId(self._stage.rng.randbytes(32))

    def _forge(self, machine: Machine) -> Run:
        """Return a run that exactly continues somebody's log, but is signed by the liar."""
        head = machine.ledger.heads.get(self._draw_log_key(machine))
        drafts = [("record", encode_record("sitrep", {"text": "forged"})) for _ in range(2)]
        place = Place(self.key.public, head.size, head.id)
        run = sign_run(machine.ledger.charter, self.key, place, drafts, self._stage.now().wall_ms)
        return Run(head.key, run.seq, run.prev, run.rows)

    def _alter(self, machine: Machine) -> bytes:
        """Return a frame of entries that the machine holds, with one bit flipped."""
        head = machine.ledger.heads.get(self._draw_log_key(machine))
        run = machine.ledger.run(head.key, 0, head.size, entries_max=8)
        raw = bytearray(encode_frame([run or self._forge(machine)], compress=False))
        raw[self._stage.rng.randrange(len(raw))] ^= 1 << self._stage.rng.randrange(8)
        return bytes(raw)


def _list_running_machines(stage: Stage) -> list[Machine]:
    return [machine for machine in stage.machines if machine.alive]
