"""Which program a node runs: what its peers make of it on a link, and what its log says of it."""

import pytest

from keys.errors import FormatError
from keys.signing import SigningKey
from ledger.entries.versions import lacking, versions
from node.cli import main
from node.engine.events import Disconnect, FaultsChanged, PeerUp, Received
from node.package.version import build_version
from protocol.acts import Certify, Revoke
from protocol.body import encode_address
from protocol.card import consent_bytes
from protocol.codec import encode
from protocol.message import Hello, Ping, Same, encode_message
from protocol.release import RELEASE
from protocol.version import FIRST_RELEASE, LINKED, THIS, UNKNOWN, Version, encode_version, parse_version, troubles_of
from tests.support.ledgers import World
from tests.support.wired_engines import NODES, OFFICERS, Wire, new_ledger, records

OTHER = NODES[1].public
LATER = Version("hamkor 7.0.0", ("sealed", "singing"))


def link(wire: Wire) -> None:
    wire.feed(0, PeerUp(OTHER, inbound=False))
    wire.feed(1, PeerUp(NODES[0].public, inbound=True))


def test_hello_tells_the_program_and_both_come_together() -> None:
    wire = Wire()
    wire.ledgers[0].apply(wire.ledgers[0].commit([(records(wire.ledgers[0], OFFICERS[0], 3),)]))
    link(wire)
    wire.pump()
    assert {engine.peers[peer].runs for engine, peer in zip(wire.engines, (OTHER, NODES[0].public), strict=True)} == {
        LINKED
    }
    assert wire.ledgers[0].root() == wire.ledgers[1].root()
    assert not any(peer.counted() for engine in wire.engines for peer in engine.peers.values())


def test_troubles_are_told_once() -> None:
    wire = Wire()
    link(wire)
    wire.pump()
    peer, troubles = wire.engines[1].peers[NODES[0].public], FaultsChanged(frozenset({"disk", "of-a-later-day"}))
    assert len(wire.feed(0, troubles)) == 1
    assert wire.feed(0, troubles) == []
    wire.pump()
    assert peer.runs is not None
    assert troubles_of(peer.runs) == ["disk", "of-a-later-day"]
    wire.feed(0, FaultsChanged(frozenset()))
    wire.pump()
    assert troubles_of(peer.runs) == []
    assert not peer.counted()


def test_second_release_tells_only_of_a_crowded_disk() -> None:
    assert troubles_of(Version(THIS.program, ("sealed",))) is None
    assert troubles_of(Version(THIS.program, ("crowded", "sealed"))) == ["disk"]


def test_what_a_newer_program_adds_is_passed_over_and_counted() -> None:
    wire = Wire()
    link(wire)
    wire.pump()
    digest = wire.ledgers[0].heads.fingerprint()
    hello = ["hello", 2, wire.ledgers[0].network_id, digest, 0, LATER.value() | {"mood": "good"}, "more"]
    for _ in range(100):
        assert wire.feed(0, Received(OTHER, encode(["sing", "a song"]))) == []
    wire.feed(0, Received(OTHER, encode(hello)))
    outputs = wire.feed(0, Received(OTHER, encode(["digest", digest, "and more"])))
    assert [output.message for output in outputs] == [encode_message(Same(digest))]  # type: ignore[union-attr]
    peer = wire.engines[0].peers[OTHER]
    assert peer.runs == LATER
    assert peer.counted() == {"unknown": 102}
    assert not peer.refusals


def test_only_its_volume_is_held_against_a_peer() -> None:
    wire = Wire(unknown_bytes_max=1000)
    link(wire)
    wire.pump()
    large = encode(["sing", bytes(400)])
    assert [wire.feed(0, Received(OTHER, large)) for _ in range(2)] == [[], []]
    assert any(isinstance(output, Disconnect) for output in wire.feed(0, Received(OTHER, large)))
    assert wire.engines[0].is_banned(OTHER, wire.now)


@pytest.mark.parametrize("message", [encode(["ping", "now"]), encode(["hello", 2, bytes(32), bytes(32), 0])])
def test_what_is_not_in_the_form_of_the_link_is_refused(message: bytes) -> None:
    wire = Wire()
    link(wire)
    wire.pump()
    wire.feed(0, Received(OTHER, message))
    assert wire.engines[0].peers[OTHER].refusals.total() == 1
    assert wire.feed(0, Received(OTHER, encode_message(Ping(1)))) != []


def test_hello_of_another_version_than_the_link_ends_it() -> None:
    wire = Wire()
    link(wire)
    wire.pump()
    said = wire.feed(0, Received(OTHER, encode_message(Hello(new_ledger().network_id, bytes(32), 0, 3, THIS))))
    assert any(isinstance(output, Disconnect) for output in said)


# -- in the log -----------------------------------------------------------------------------------


def certified(world: World, agency: str, rank: str, unit: str) -> SigningKey:
    """A key of that agency, at that unit."""
    key = world.key(rank, agency, unit)
    roles = ("officer",) if rank == "officer" else ()
    consent = key.sign(consent_bytes(agency))
    world.act(world.key(agency), Certify(key.public, rank, f"{rank} {unit}", agency, unit, roles, consent))
    return key


def says(world: World, node: SigningKey, version: Version) -> None:
    """As a node that starts: its version, and right after it its addresses."""
    world.write(node, [("version", encode_version(version), ()), ("address", encode_address([]), ())])


def test_what_a_node_runs_is_what_it_said_last() -> None:
    world = World()
    silent, upgraded = certified(world, "mia", "node", "imt-1"), certified(world, "mia", "node", "imt-2")
    says(world, upgraded, THIS)
    says(world, upgraded, LATER)
    world.write(upgraded, [("address", encode_address(["/ip4/192.0.2.1/tcp/1"]), ())])
    world.write(silent, [("address", encode_address([]), ())])
    assert versions(world.ledger) == {silent.public: FIRST_RELEASE, upgraded.public: LATER}


def test_version_of_a_node_is_unknown_until_its_log_has_an_entry() -> None:
    world = World()
    node = certified(world, "mia", "node", "imt-1")
    assert versions(world.ledger) == {node.public: UNKNOWN}
    world.write(node, [("address", encode_address([]), ())])
    assert versions(world.ledger) == {node.public: FIRST_RELEASE}


def test_what_does_not_count_or_cannot_be_read_says_nothing() -> None:
    world = World()
    node, revoked = certified(world, "mia", "node", "imt-1"), certified(world, "mia", "node", "imt-2")
    says(world, node, LATER)
    world.write(node, [("version", encode({"can": 1}), ()), ("address", encode_address([]), ())])
    says(world, revoked, LATER)
    world.act(world.key("mia"), Revoke(revoked.public, 0, None, "lost"))
    assert versions(world.ledger) == {node.public: LATER}


def test_who_cannot_is_named_by_the_nodes_where_people_serve() -> None:
    world = World()
    old, new = certified(world, "mia", "node", "imt-1"), certified(world, "mia", "node", "imt-2")
    central = certified(world, "scc", "node", "")
    says(world, new, LATER)
    world.write(old, [("address", encode_address([]), ())])
    guests = [certified(world, "scc", "officer", unit).public for unit in ("imt-1", "imt-2")]
    assert lacking(world.ledger, "sealed", guests) == {old.public: FIRST_RELEASE}
    assert lacking(world.ledger, "sealed", [new.public, old.public]) == {old.public: FIRST_RELEASE}
    assert lacking(world.ledger, "sealed", [new.public]) == {}
    assert lacking(world.ledger, "dancing", [new.public]) == {new.public: LATER}
    assert lacking(world.ledger, "sealed", [certified(world, "scc", "officer", "").public]) == {central.public: UNKNOWN}


# -- of this program ------------------------------------------------------------------------------


def test_other_nodes_are_told_the_release_and_not_the_commit() -> None:
    assert THIS.program == LINKED.program == f"hamkor {RELEASE}"


def test_command_line_prints_the_version_of_the_build(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["--version"]) == 0
    assert capsys.readouterr().out.strip() == f"hamkor {build_version()}"


def test_names_that_a_newer_program_adds_are_passed_over() -> None:
    assert parse_version(encode(LATER.value() | {"mood": "good"})) == LATER
    for wrong in (
        {"can": []},
        {"can": ["b", "a"], "program": "x"},
        {"can": ["A"], "program": "x"},
        {"can": [], "program": ""},
    ):
        with pytest.raises(
            FormatError,
            match=r"(can|program) must be",
        ):
            parse_version(encode(wrong))
