"""Generate `handshake.json`: how a connection becomes the link between two nodes (SPEC.md 4.2, 4.4.2, 6).

The expected results are written out here, not computed.
"""

from collections.abc import Iterator

from tests.vectors.fixtures.ledger import signer
from tests.vectors.fixtures.vector_cast import Case
from tests.vectors.network.duty import OfficeStory

_PEER_ID_B = "12D3KooWCtV8AyjYvwsRx3Bj8HJQw6sHCrLv7a37WnBMCfyMUhNA"  # the peer id of the key B


def _make_address_cases() -> Iterator[Case]:
    """Yield cases about which published addresses a node dials."""
    for name, address, host in (
        ("an address with its peer id", f"/ip4/192.0.2.1/tcp/4090/p2p/{_PEER_ID_B}", "192.0.2.1"),
        ("a missing peer id is added", "/ip4/192.0.2.1/tcp/4090", "192.0.2.1"),
        ("an address with ip6", f"/ip6/2001:db8::1/tcp/4090/p2p/{_PEER_ID_B}", "2001:db8::1"),
        *((f"an address with {kind}", f"/{kind}/b.example/tcp/4090", "b.example") for kind in ("dns", "dns4", "dns6")),
        ("an address with udp is not dialled", f"/ip4/192.0.2.1/udp/4090/p2p/{_PEER_ID_B}", None),
        ("an address with more parts is not dialled", f"/ip4/192.0.2.1/tcp/4090/ws/p2p/{_PEER_ID_B}", None),
        ("other text is not dialled", "b.example:4090", None),
    ):
        dials = host and [host, 4090]
        yield {"name": name, "is": "address", "key": signer("B").public.hex(), "address": address, "dials": dials}


def _make_peer_key_cases() -> Iterator[Case]:
    """Yield cases about which keys may open a link, and when an open link must end."""

    def case(name: str, peer: str, *, links: bool, linked_at: int | None = None) -> Case:
        key = signer(peer).public.hex()
        return office.bundle(name) | {"is": "key", "key": key, "linked_at": linked_at, "links": links}

    office = OfficeStory()
    yield case("a node of another agency is let in", "B", links=True)
    for who, peer in (("an officer", "ali"), ("an admin", "admin"), ("a root key", "scc"), ("a stranger", "C")):
        yield case(f"{who} is refused", peer, links=False)
    office.hire("admin", "C", "node", "mia")
    office.records("B", 1)
    before = office.sent
    office.revoke("scc", "B", 1)
    yield case("a node with a cutoff is refused, though its entries count", "B", links=False)
    yield case("a link ends when the peer gets a cutoff", "B", links=False, linked_at=before)
    yield case("a link stays when another node gets a cutoff", "C", links=True, linked_at=before)
    office.revoke("mia", "admin", 0)
    yield case("a link ends when the peer loses its rank", "C", links=False, linked_at=before)


def _make_protocol_cases() -> Iterator[Case]:
    """Yield cases of protocol negotiation, for the accepting and for the dialling side."""
    for name, security, multiplexer, stream in (
        ("a node accepts version 2", ["/noise"], ["/yamux/1.0.0"], ["/hamkor/2"]),
        (
            "a node answers na to other protocols, and waits for the next offer",
            ["/plaintext/2.0.0", "/tls/1.0.0", "/noise"],
            ["/mplex/6.7.0", "/yamux/1.0.0"],
            ["/hamkor/1", "/hamkor/3", "/hamkor/2"],
        ),
    ):
        offers = [security, multiplexer, stream]
        answers = [["na"] * (len(stage) - 1) + stage[-1:] for stage in offers]
        yield {"name": name, "is": "accept", "offers": offers, "answers": answers, "first": "00000000"}
    for name, takes, first, streams, links in (
        ("a dialler offers version 2", "/hamkor/1 /hamkor/2", "00000000", "/hamkor/2", True),
        ("after na there is no link", "/hamkor/1", "", "/hamkor/2", False),
        ("there is no link before the empty message", "/hamkor/2", "", "/hamkor/2", False),
        ("there is no link after another first message", "/hamkor/2", "00000001c0", "/hamkor/2", False),
    ):
        offered = [["/noise"], ["/yamux/1.0.0"], streams.split()]
        yield {"name": name, "is": "dial", "takes": takes.split(), "first": first, "offers": offered, "links": links}


def _make_second_connection_cases() -> Iterator[Case]:
    """Yield cases about which of two connections between the same nodes becomes the link."""
    for name, smaller, dialler, state, link in (
        ("the greater key's newer connection is the link", "N", "peer", "answers", "second"),
        ("the smaller key's newer connection is the link", "peer", "peer", "answers", "second"),
        ("the smaller key keeps its own connection", "N", "N", "answers", "first"),
        ("the smaller key gives up its own connection that no longer answers", "N", "N", "silent", "second"),
        ("the smaller key gives up its own connection that does not come up", "N", "N", "stalled", "second"),
        ("the smaller key waits for its own connection that is coming up", "N", "N", "late", "first"),
        ("the greater key gives up its own connection, though it answers", "peer", "N", "answers", "second"),
        ("the greater key does not wait for its own connection", "peer", "N", "late", "second"),
    ):
        yield {"name": name, "is": "second", "smaller": smaller, "dialler": dialler, "state": state, "link": link}


def make_handshake_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `handshake.json` (SPEC.md 4.2, 4.4.2, 6)."""
    about = (
        "SPEC.md 4.2, 4.4.2, 6. The node is N; its seed is SHA-256 of that letter. `is` address: the node `key` has"
        " published `address`; N `dials` it at this host and port, or not. `is` key: N holds the bundle, of the network"
        " in charter.json, and `links` with `key` or not. With `linked_at` they were linked when N held so many of its"
        " messages. `is` accept: a peer dials N and `offers` these protocols for security, multiplexer and stream, one"
        " after another; N `answers` so, and then sends the bytes `first`. `is` dial: N dials a peer that `takes` these"
        " protocols for the stream and then sends `first`. N `offers` these, and `links` or sends nothing on the"
        " stream. `is` second: the peer dials N while there is a first connection, by this `dialler`. That is a link"
        " which `answers` or is `silent`; or its empty message comes `late`, after the second is open, or never"
        " (`stalled`). `smaller`: who has the smaller key. `link`: which connection N uses; it closes the other."
    )
    return (
        about,
        [*_make_address_cases(), *_make_peer_key_cases(), *_make_protocol_cases(), *_make_second_connection_cases()],
        [],
    )
