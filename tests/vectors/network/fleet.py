"""Generate `fleet.json`: how the nodes of a large fleet must behave towards each other (SPEC.md 6, 15, 18.3, 18.5).

The expected results are written out here, not computed.
"""

from collections.abc import Iterator

from tests.vectors.fixtures.vector_cast import Case


def _make_dial_cases() -> Iterator[Case]:
    """Yield cases about how soon a node dials a peer."""
    for name, peer, publishes, in_settings, after_s in (
        ("the smaller key dials at once", "B", "BN", False, [0, 2]),
        ("the greater key dials after 15 seconds", "A", "AN", False, [15, 17]),
        ("a node without an address dials at once", "A", "A", False, [0, 2]),
        ("the greater key dials an address in its settings at once", "A", "AN", True, [0, 2]),
        ("an address in the settings is dialled though it is not published", "A", "N", True, [0, 2]),
        ("a node without an address is not dialled", "B", "N", False, None),
    ):
        yield {
            "name": name,
            "is": "dial",
            "peer": peer,
            "publishes": publishes,
            "in_settings": in_settings,
            "after_s": after_s,
        }


def _make_peer_choice_cases() -> Iterator[Case]:
    """Yield cases about which nodes a node dials when some are metered or full."""
    for name, linked, metered, full, after_s, dials in (
        ("a node with a link dials no metered node", "B", "CD", "", 0, "AEFG"),
        ("a node without a link dials metered nodes too", "", "CD", "", 0, "ABCDEFG"),
        ("a full node is left alone", "B", "G", "C", 1799, "ADEF"),
        ("a full node is dialled again after 30 minutes", "B", "G", "C", 1801, "ACDEF"),
        ("a node without a link dials a full node too", "", "G", "C", 60, "ABCDEFG"),
    ):
        yield {
            "name": name,
            "is": "choice",
            "linked": linked,
            "metered": metered,
            "full": full,
            "after_s": after_s,
            "dials": dials,
        }


def _make_search_cases() -> Iterator[Case]:
    """Yield cases in which a node dials the nodes that no route reaches."""
    for name, links, routes, metered, full, dials in (
        ("a node that no route reaches is dialled", 3, "AEF", "", "", "G"),
        ("a node that a route reaches is not dialled", 3, "AEFG", "", "", ""),
        ("each node that no route reaches has its turn", 3, "A", "", "", "EFG"),
        ("a metered node that no route reaches is dialled", 3, "AEF", "G", "", "G"),
        ("a full node is left alone though no route reaches it", 3, "AE", "", "G", "F"),
        ("a metered node dials one that no route reaches, but no metered one", 2, "ADE", "G", "", "F"),
        ("a metered node whose peers tell no routes dials nobody", 2, None, "", "", ""),
    ):
        yield {
            "name": name,
            "is": "search",
            "links": links,
            "routes": routes,
            "metered": metered,
            "full": full,
            "dials": dials,
        }


def _make_spare_link_cases() -> Iterator[Case]:
    """Yield cases about when a metered node closes a link that it does not need."""
    for name, links, routes, inbound, ends in (
        ("a metered node ends a further link whose peer is reached through another", 1, "C", True, "C"),
        ("a metered node keeps a further link whose peer is not reached otherwise", 1, "D", True, ""),
        ("a metered node keeps as many links as it is set to", 2, "C", True, ""),
    ):
        yield {
            "name": name,
            "is": "spare",
            "links": links,
            "routes": routes,
            "inbound": inbound,
            "ends": ends,
        }


def _make_file_link_cases() -> Iterator[Case]:
    """Yield cases for the number and lifetime of links that are opened to transfer a file."""
    for name, links, callers, used_s, at_s, linked in (
        ("a link for a file stays where no route reaches the peer", 3, "H", 0, 121, "H"),
        ("a node has at most 4 links for files", 3, "AEFGH", 0, 119, "AEFG"),
        ("a metered node has one link for a file", 2, "EF", 0, 119, "E"),
        ("a link for a file ends after 2 minutes", 3, "E", 0, 121, ""),
        ("a link for a file stays for 2 minutes after its last use", 3, "E", 100, 219, "E"),
        ("a link for a file ends 2 minutes after its last use", 3, "E", 100, 221, ""),
    ):
        yield {
            "name": name,
            "is": "file",
            "links": links,
            "callers": callers,
            "used_s": used_s,
            "at_s": at_s,
            "linked": linked,
        }


def _make_link_limit_cases() -> Iterator[Case]:
    """Yield cases about which peers a node drops when it has too many links."""
    cases: dict[str, tuple[list[tuple[int, bool, int | None]], list[int]]] = {
        "256 links are not too many": ([(256, True, 8)], []),
        "the peer with the most links makes room": ([(255, True, 3), (1, True, 9), (1, True, 2)], [255]),
        "peers make room until 256 are left": ([(1, True, 4), (256, True, 3), (1, True, 5)], [0, 257]),
        "of equal peers the oldest makes room": ([(5, True, 1), (252, True, 3)], [5]),
        "a peer that the node dialled stays": ([(1, False, 9), (1, True, 3), (255, True, 2)], [1]),
        "peers with no other link stay, and those that have not said": ([(248, True, 1), (248, True, None)], []),
        "beyond 496 links the oldest goes": ([(497, True, None)], [0]),
    }
    for name, (peers, full) in cases.items():
        yield {"name": name, "is": "room", "peers": [list(group) for group in peers], "full": full}


def _make_call_step(at_s: float, peer: str, call: str, *does: str) -> Case:
    """Return a step in which `peer` sends `call` ("purpose caller subject"), and the node reacts as in `does`."""
    return {"at": round(at_s * 1000), "peer": peer, "call": call, "does": sorted(does)}


def _make_steps_case(name: str, *steps: Case, holds: bool = False) -> Case:
    """Return a case of these call steps, with fixed routes. `holds` says whether the node has the file."""
    routes = {"B": {"E": 1, "F": 3}, "C": {"F": 2, "B": 1}, "D": {}}
    return {"name": name, "is": "call", "routes": routes, "holds": holds, "steps": list(steps)}


def _make_call_cases() -> Iterator[Case]:
    """Yield cases about how a node forwards, acts on and rate-limits calls."""
    yield _make_steps_case("a call to attest reaches this node", _make_call_step(0, "B", "attest E N", "attests"))
    yield _make_steps_case(
        "a call goes to the node that is meant", _make_call_step(0, "D", "attest D B", "B: attest D B")
    )
    yield _make_steps_case("a call goes to the nearest peer", _make_call_step(0, "D", "attest D F", "C: attest D F"))
    yield _make_steps_case("a call for a node that no route reaches ends here", _make_call_step(0, "D", "attest D G"))
    unknown = _make_call_step(0, "D", "later D F", "C: later D F"), _make_call_step(0, "D", "later D N")
    yield _make_steps_case("an unknown purpose is passed on, and not acted on", *unknown)
    yield _make_steps_case(
        "a call by this node or by no node is dropped", *(_make_call_step(0, "B", f"attest {who} C") for who in "Nx")
    )
    yield _make_steps_case(
        "a call for a file goes to all others", _make_call_step(0, "B", "file E *", "C: file E *", "D: file E *")
    )
    yield _make_steps_case(
        "a call for a file does not go to the caller", _make_call_step(0, "B", "file C *", "D: file C *")
    )
    answer = _make_call_step(0, "C", "file E *", "dials E", "B: link N E")
    yield _make_steps_case("who holds the file dials the caller and calls for a link", answer, holds=True)
    yield _make_steps_case(
        "who holds the file and is linked does nothing", _make_call_step(0, "B", "file C *"), holds=True
    )
    seeks: Case = {"at": 10_000, "seeks": True, "does": [f"{peer}: file N *" for peer in "BCD"]}
    yield _make_steps_case(
        "a call for a link is heeded for a minute after a call for a file",
        _make_call_step(0, "B", "link E N"),
        seeks,
        _make_call_step(69, "B", "link E N", "dials E"),
        _make_call_step(71, "B", "link F N"),
    )
    forwarded = "C: attest E F"
    yield _make_steps_case(
        "a call that was seen in the last 5 seconds is dropped, from any peer",
        _make_call_step(0, "B", "attest E F", forwarded),
        _make_call_step(4.9, "D", "attest E F"),
        _make_call_step(5.1, "D", "attest E F", forwarded),
    )
    burst = [_make_call_step(0, "B", f"p{number} E C", f"C: p{number} E C") for number in range(64)]
    yield _make_steps_case(
        "a peer has 64 calls at once, and then 2 a second",
        *burst,
        _make_call_step(0, "B", "more E C"),
        _make_call_step(0, "D", "other E C", "C: other E C"),
        _make_call_step(0.4, "B", "soon E C"),
        _make_call_step(0.5, "B", "late E C", "C: late E C"),
        _make_call_step(0.5, "B", "again E C"),
    )


def _make_interval_cases() -> Iterator[Case]:
    """Yield cases about how the checkpoint interval grows with the fleet."""
    for name, setting_s, nodes, interval_s, stated_s in (
        ("a small fleet attests as its settings say", 300, 3, 300, 300),
        ("the interval grows with the fleet, and what is stated covers it", 300, 20, 750, 1200),
        ("a stated interval that is just long enough is not doubled", 300, 16, 600, 600),
        ("the interval is a day at most", 3600, 1000, 86_400, 86_400),
    ):
        yield {
            "name": name,
            "is": "interval",
            "setting_s": setting_s,
            "nodes": nodes,
            "interval_s": interval_s,
            "stated_s": stated_s,
        }


def make_fleet_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `fleet.json` (SPEC.md 6, 15, 18.3, 18.5)."""
    about = (
        "SPEC.md 6, 15, 18.3, 18.5. The node is N; the nodes A to G and officer x are as in link.json, so A alone has"
        " a smaller key. `is` dial: N and the `peer` have no link; `publishes`: which of them have addresses;"
        " `in_settings`: N has the peer's there. N first dials from `after_s` to `after_s`, null: never. `is` choice:"
        " all nodes have addresses, and these are `metered`. N is `linked` with these, and was sent `full` by those"
        " `after_s` ago. To have enough links it `dials` these. `is` search: among ten nodes, N is set to so many"
        " `links` and has them, with B, C and on. B's `routes` reach these nodes; null: its peers tell none. Others"
        " are `metered`, or have just sent `full`. In 30 minutes N `dials` these, and fails. `is` spare: N is set to so"
        " many `links`, and has had one with B and one with C for a minute. B's `routes` reach these nodes. C has"
        " dialled (`inbound`) or not. N `ends` these links. `is` file: N has all its"
        " `links` as in a search, and B reaches all but H. It holds a file, for which the `callers` call in turn, and"
        " links with those that it dials. These links are last used at `used_s`; at `at_s` those in `linked` are left."
        " `is` room: `peers` link with N in this order, as [how many, whether they dialled, the links that they say"
        " they have or null]; N sends `full` to those with these indexes. `is` call: N is linked with the peers in"
        " `routes`, which say these hops. It `holds` the file * or"
        ' not. In `steps`, `at` ms a `peer` sends a `call`, "purpose caller subject", or N `seeks` the file; N then'
        ' `does` this: attests, dials a node, or sends "peer: call". `is` interval: with `setting_s`, among so many'
        " `nodes` that have written, N attests every `interval_s` and has `stated_s` in"
        " its `version` entry."
    )
    linking = *_make_search_cases(), *_make_spare_link_cases(), *_make_file_link_cases()
    return (
        about,
        [
            *_make_dial_cases(),
            *_make_peer_choice_cases(),
            *linking,
            *_make_link_limit_cases(),
            *_make_call_cases(),
            *_make_interval_cases(),
        ],
        [],
    )
