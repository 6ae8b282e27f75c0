"""The engine sends on its links what the vectors expect, in time, whichever peers it chooses at random."""

from collections import deque
from functools import cache
from random import Random
from types import SimpleNamespace
from typing import Any, NamedTuple

import pytest

from ledger.entries.disk_quota import DiskQuota
from ledger.entries.ledger import Ledger
from node.engine import events
from node.engine.engine import Engine
from protocol.codec import decode, encode
from protocol.frame import decode_frame
from protocol.limits import CLOCK_SAID_MS_MIN, MESSAGE_BYTES_MAX
from tests.conformance.bundles import CHARTER, Case, copied, imported
from tests.support.vector_links import CASES, KEYS, MS, NAMES, UPTIME_NS


class Sent(NamedTuple):
    ms: int
    to: str
    name: str
    says: object
    silence: int


def summary(name: str, *items: Any) -> object:
    """What a message says, as the vectors write it."""
    match name:
        case "frame":
            return [[NAMES[run.key], run.seq, run.end] for run in decode_frame(items[1])]
        case "want":
            return [[NAMES[key], first, end] for key, first, end in items[0]]
        case "have":
            return [[NAMES[key], size] for key, size, *_ in items[0]]
        case "routes":
            tags = {key[:8]: node for key, node in NAMES.items()}
            return [items[0], {tags[items[1][at : at + 8]]: items[1][at + 8] for at in range(0, len(items[1]), 9)}]
        case "ids":
            return [seq for seq, _ in items[1]]
        case _:
            return items[0]


@cache
def first_ledger() -> Ledger:
    """What the node holds when a case begins."""
    return imported(bytes.fromhex(CASES[0]["hex"]))


class Stage:
    """An engine with a clock, a disk and links that take no time."""

    def __init__(self, seed: int) -> None:
        self.engine = Engine(KEYS["N"], copied(first_ledger()), Random(seed))
        self.sent: list[Sent] = []
        self._ms = 0
        self._links: dict[str, Case] = {}
        self._stalled = False
        self._free_bytes = 0

    def wait(self, ms: int) -> None:
        """Fire the timers that are due before that time."""
        while (due_ns := self.engine.deadline()) is not None and due_ns < UPTIME_NS + ms * MS:
            self._ms = max(self._ms, -((UPTIME_NS - due_ns) // MS))
            self._handle(events.TimerFired())
        self._ms = ms

    def play(self, event: Case) -> None:
        peer = event.get("peer", "")
        if "opens" in event:
            self._links[peer] = {"answers": event["answers"], "frames": 0, "heard": self._ms}
            self._handle(events.PeerUp(KEYS[peer], event["inbound"]))
        elif "write" in event:
            self._handle(events.Submitted(0, decode_frame(bytes.fromhex(event["write"]))))
        elif "fleet" in event:
            nodes, metered = (frozenset(KEYS[node] for node in event[name]) for name in ("fleet", "metered"))
            self._handle(events.FleetChanged(nodes, metered))
        elif "unwell" in event:
            self._handle(events.FaultsChanged(frozenset(event["unwell"])))
        elif "room" in event:
            self._free_bytes = event["room"] << 40
            disk: Any = SimpleNamespace(size_bytes=int, free_bytes=lambda: self._free_bytes, log_bytes=dict)
            self.engine.ledger.room = self.engine.ledger.room or DiskQuota(disk)
            self._handle(events.Submitted(0, ()))  # as the daemon does: only a commit measures the room
        elif "stalls" in event:
            self._stalled = True
        elif peer in self._links:
            self._handle(self._from_peer(peer, event))

    def _from_peer(self, peer: str, event: Case) -> events.Event:
        link = self._links[peer]
        link["heard"] = self._ms
        if "ends" in event:
            del self._links[peer]
            return events.PeerDown(KEYS[peer], "it left")
        if "part" in event:
            return events.Alive(KEYS[peer])
        if "frame" in event:
            link["frames"] += 1
            return events.Received(KEYS[peer], encode(["frame", link["frames"] - 1, bytes.fromhex(event["frame"])]))
        return events.Received(KEYS[peer], bytes.fromhex(event["message"]))

    def _handle(self, first: events.Event) -> None:
        queue = deque([first])
        now = events.Now(UPTIME_NS + self._ms * MS, CHARTER.founded_ms + self._ms)
        while queue:
            for output in self.engine.handle(queue.popleft(), now):
                queue += self._carry_out(output)

    def _carry_out(self, output: events.Output) -> list[events.Event]:
        if isinstance(output, events.Commit) and not self._stalled:
            return [events.Committed(output.batch, self.engine.ledger.commit(output.items))]
        if not isinstance(output, events.Send | events.Disconnect) or NAMES[output.peer] not in self._links:
            return []
        peer = NAMES[output.peer]
        link = self._links[peer]
        if isinstance(output, events.Disconnect):
            self.sent.append(Sent(self._ms, peer, "end", None, self._ms - link["heard"]))
            return [self._from_peer(peer, {"ends": True})]
        message: Any = decode(output.message, size_max=MESSAGE_BYTES_MAX)
        name, item = message[:2]
        if name != "ping" or item >= CLOCK_SAID_MS_MIN:  # a ping that only counts is the sender's own choice
            self.sent.append(Sent(self._ms, peer, name, summary(*message), self._ms - link["heard"]))
        if name == "hello" and item == 2:
            words = [word for word in message[5]["can"] if word.startswith(("crowded", "unwell-"))]
            self.sent.append(self.sent[-1]._replace(name="words", says=words))
        if name not in link["answers"]:
            return []
        answer = ["ack", item + 1] if name == "frame" else [{"ping": "pong", "digest": "same"}[name], item]
        return [self._from_peer(peer, {"message": encode(answer).hex()})]


def fits(one: Sent, row: Case) -> bool:
    least, most = row.get("silence", (one.silence, one.silence))
    in_time = row["ms"][0] <= one.ms <= row["ms"][1] and least <= one.silence <= most
    return in_time and one.name == row["name"] and one.to in row["to"] and one.says == row.get("says", one.says)


def is_flood(case: Case) -> bool:
    return sum(event.get("times", 1) for event in case["events"]) > 2000


def check(case: Case, seed: int = 0) -> None:
    stage = Stage(seed)
    timed = [
        (event["at"] + turn * event.get("every", 0), event)
        for event in case["events"] for turn in range(event.get("times", 1))
    ]  # fmt: skip
    for ms, event in sorted(timed, key=lambda pair: pair[0]):
        stage.wait(ms)
        stage.play(event)
    stage.wait(1 + max([row["ms"][1] for row in case["expect"]] + [ms for ms, _ in timed]))
    for row in case["expect"]:
        count = sum(fits(one, row) for one in stage.sent)
        assert row["count"][0] <= count <= row["count"][1], (row, count, stage.sent[-12:])
    for log, size in case.get("counts", {}).items():
        assert stage.engine.ledger.heads.get(KEYS[log]).size == size


@pytest.mark.parametrize(
    "case", [pytest.param(case, id=case["name"], marks=[pytest.mark.slow] * is_flood(case)) for case in CASES]
)
def test_node_sends_what_is_expected_in_time(case: Case) -> None:
    for seed in range(1 if is_flood(case) else 3):
        check(case, seed)
