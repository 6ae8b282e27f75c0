"""`fleet.json`: a node dials, makes room, answers calls and attests as the cases say."""

from dataclasses import replace
from hashlib import sha256
from pathlib import Path
from random import Random
from types import SimpleNamespace
from typing import Any

import pytest
import trio
from trio.testing import MockClock

from keys.signing import PublicKey
from node.daemon.links import remote_requests as calls
from node.daemon.links.dialer import Dialler
from node.daemon.links.fleet_size import checkpoint_interval_s, stated_interval_s
from node.engine import events
from node.engine.engine import Engine
from node.engine.link_choice import FleetSummary, LinkChoice
from node.files.store import FileStore
from node.home.addresses import whole_address
from protocol.message import FULL, Bye, Hello, Message, NodeCall, Routes, encode_message, read_message
from protocol.version import Version
from tests.conformance.bundles import CHARTER, Case, imported, name_of, valid
from tests.support.vector_links import CASES, KEYS, MS, NAMES, UPTIME_NS

NODES = frozenset(KEYS[name] for name in "ABCDEFGN")
MORE = {name: PublicKey(name.encode() * 32) for name in "HI"}  # with these, not all link with all
ADDRESS = "/ip4/127.0.0.1/tcp/1"  # nothing connects to it


def cases(kind: str) -> Any:
    return pytest.mark.parametrize("case", [case for case in valid("fleet") if case["is"] == kind], ids=name_of)


def at(ms: float) -> events.Now:
    return events.Now(UPTIME_NS + round(ms * MS), CHARTER.founded_ms + round(ms))


class Node:
    """The engine of N in a fleet where not all link with all."""

    def __init__(self, metered: str = "G", links: int = 0) -> None:
        self.engine = Engine(KEYS["N"], imported(bytes.fromhex(CASES[0]["hex"])), Random(0))
        self.choice = LinkChoice(self.engine, links, (), ())
        self.choice.census = FleetSummary(NODES, len(NODES), NODES, frozenset(KEYS[name] for name in metered))
        self.outputs: list[events.Output] = []
        self.handle(events.FleetChanged(NODES, self.choice.census.metered))

    def handle(self, event: events.Event, ms: int = 0) -> None:
        self.outputs += self.engine.handle(event, at(ms))

    def hears(self, peer: PublicKey, message: Message) -> None:
        self.handle(events.Received(peer, encode_message(message)))

    def links(self, peer: PublicKey, *, inbound: bool = False) -> None:
        ledger = self.engine.ledger
        self.handle(events.PeerUp(peer, inbound))
        self.hears(peer, Hello(ledger.network_id, ledger.heads.fingerprint(), 0, 2, Version("a peer")))

    def hears_routes(self, peer: PublicKey, reached: str) -> None:
        self.hears(peer, Routes(2, tuple((KEYS[name][:8], 1) for name in reached)))

    def is_turned_away(self, peer: PublicKey) -> None:
        self.links(peer)
        self.hears(peer, Bye(FULL))
        self.handle(events.PeerDown(peer, FULL))

    def due(self) -> dict[PublicKey, int]:
        return dict.fromkeys(NODES - {KEYS["N"], *self.engine.peers}, 0)

    def ends(self, ms: int) -> str:
        """End the links that can be spared, as the dialler does."""
        ended = ""
        while (peer := self.choice.choose_to_close(at(ms))) is not None:
            self.handle(events.PeerDown(peer, "spare"), ms)
            ended += NAMES[peer]
        return ended


def with_all_links(case: Case, routes: str | None) -> Node:
    node = Node(case.get("metered", "") + "N" * (case["links"] <= 2), case["links"])
    node.choice.census = replace(node.choice.census, nodes=NODES.union(MORE.values()))
    for name in "BCD"[: case["links"]]:
        node.links(KEYS[name])
    if routes is not None:
        node.hears_routes(KEYS["B"], routes)
    return node


@cases("dial")
def test_who_dials_first(case: Case, monkeypatch: pytest.MonkeyPatch) -> None:
    peer, ledger, dialled = KEYS[case["peer"]], Node().engine.ledger, []
    monkeypatch.setattr(type(ledger), "addresses", lambda _: {KEYS[name]: (ADDRESS,) for name in case["publishes"]})
    given = [whole_address(ADDRESS, peer)] * case["in_settings"]

    async def dial(address: str) -> None:
        assert address == whole_address(ADDRESS, peer)
        dialled.append(trio.current_time())

    async def play() -> None:
        transport: Any = SimpleNamespace(addresses=[ADDRESS] * ("N" in case["publishes"]), dial=dial)
        with trio.move_on_after(30):
            await Dialler(KEYS["N"], ledger, given, {}, lambda _: True, lambda: False, Random(0)).run(transport)

    trio.run(play, clock=MockClock(autojump_threshold=0))
    assert case["after_s"][0] <= dialled[0] <= case["after_s"][1] if case["after_s"] else not dialled


@cases("choice")
def test_who_is_left_alone(case: Case) -> None:
    node = Node(case["metered"])
    for name in case["linked"]:
        node.links(KEYS[name])
    for name in case["full"]:
        node.is_turned_away(KEYS[name])
    chosen = node.choice.choose_to_dial(node.due(), (), at(1000 * case["after_s"]))
    assert "".join(sorted(NAMES[key] for key in chosen)) == case["dials"]


@cases("search")
def test_who_is_looked_for(case: Case) -> None:
    node = with_all_links(case, case["routes"])
    for name in case["full"]:
        node.is_turned_away(KEYS[name])
    dialled = {key for ms in range(0, 1_800_000, 10_000) for key in node.choice.choose_to_dial(node.due(), (), at(ms))}
    assert "".join(sorted(NAMES[key] for key in dialled)) == case["dials"]


@cases("spare")
def test_which_link_a_metered_node_ends(case: Case) -> None:
    node = Node("N", case["links"])
    node.links(KEYS["B"])
    node.hears_routes(KEYS["B"], case["routes"])
    node.links(KEYS["C"], inbound=case["inbound"])
    node.hears_routes(KEYS["C"], "")
    assert node.ends(60_000) == case["ends"]


@cases("file")
def test_how_long_links_for_files_last(case: Case) -> None:
    node = with_all_links(case, "ACDEFG")
    callers = {KEYS.get(name) or MORE[name]: name for name in case["callers"]}
    for key in callers:
        node.choice.request_link(key, at(0))
    for key in node.choice.choose_to_dial(dict.fromkeys(callers, 0), (), at(0)):
        node.links(key)
        node.choice.used(key, at(1000 * case["used_s"]))
    node.ends(1000 * case["at_s"])
    assert "".join(name for key, name in callers.items() if key in node.engine.peers) == case["linked"]


@cases("room")
def test_who_makes_room(case: Case) -> None:
    node, keys = Node(), list[PublicKey]()
    for count, inbound, links in case["peers"]:
        for _ in range(count):
            keys.append(PublicKey(sha256(b"%d" % len(keys)).digest()))
            node.links(keys[-1], inbound=inbound)
            if links is not None:
                node.hears(keys[-1], Routes(links))
    node.handle(events.TimerFired(), 2000)
    full = encode_message(Bye(FULL))
    told = [one.peer for one in node.outputs if isinstance(one, events.Send) and one.message == full]
    assert sorted(map(keys.index, told)) == case["full"]
    assert [one.peer for one in node.outputs if isinstance(one, events.Disconnect)] == told


@cases("call")
def test_what_follows_from_a_call(case: Case, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    node, files, clock, done = Node(), FileStore(tmp_path), MockClock(), list[str]()
    listed = files.save(b"a chunk") if case["holds"] else sha256(b"a chunk").digest()
    keys: dict[str, Any] = KEYS | {"*": files.save(listed)}
    names = {key: name for name, key in keys.items()}
    for peer, hops in case["routes"].items():
        node.links(KEYS[peer])
        node.hears(KEYS[peer], Routes(1, tuple((KEYS[name][:8], count) for name, count in hops.items())))

    def send(peer: PublicKey, raw: bytes) -> None:
        call: Any = read_message(raw)[0]
        done.append(f"{names[peer]}: {call.purpose} {names[call.caller]} {names[call.subject]}")

    def wish(key: PublicKey, now: events.Now) -> bool:
        done.append(f"dials {names[key]}")
        return LinkChoice.request_link(node.choice, key, now)

    monkeypatch.setattr(node.choice, "request_link", wish)
    monkeypatch.setattr(calls, "now", lambda: at(1000 * clock.current_time()))
    caller = calls.RemoteRequests(node.engine, node.choice, files, send, lambda: done.append("attests"), Random(0))

    async def play() -> None:
        for step in case["steps"]:
            clock.jump(max(0, step["at"] / 1000 - clock.current_time()))
            done.clear()
            if "seeks" in step:
                caller.for_file(keys["*"])
            else:
                purpose, who, subject = step["call"].split()
                caller.heard(KEYS[step["peer"]], NodeCall(purpose, keys[who], keys[subject]))
            assert sorted(done) == step["does"], step

    trio.run(play, clock=clock)


@cases("interval")
def test_interval_of_checkpoints(case: Case) -> None:
    census = FleetSummary(running=case["nodes"])
    assert checkpoint_interval_s(case["setting_s"], census) == case["interval_s"]
    assert stated_interval_s(case["setting_s"], census) == case["stated_s"]
