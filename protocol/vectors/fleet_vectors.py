"""What nodes owe each other in a fleet (SPEC.md 6, 15, 18.3, 18.5), for `fleet.json`. No code decides the outcomes."""

from collections.abc import Iterator

from protocol.vectors.vector_cast import Case


def _dials() -> Iterator[Case]:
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


def _choices() -> Iterator[Case]:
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


def _searches() -> Iterator[Case]:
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


def _spare_links() -> Iterator[Case]:
    for name, links, routes, older, inbound, ends in (
        ("a metered node ends a further link whose peer is reached through another", 1, "C", False, True, "C"),
        ("a metered node keeps a further link whose peer is not reached otherwise", 1, "D", False, True, ""),
        ("a metered node keeps as many links as it is set to", 2, "C", False, True, ""),
        ("a metered node keeps a further link that an older program dialled", 1, "C", True, True, ""),
        ("a metered node ends a further link with an older program that it dialled itself", 1, "C", True, False, "C"),
    ):
        yield {
            "name": name,
            "is": "spare",
            "links": links,
            "routes": routes,
            "older": older,
            "inbound": inbound,
            "ends": ends,
        }


def _file_links() -> Iterator[Case]:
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


def _room() -> Iterator[Case]:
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


def _call(at_s: float, peer: str, call: str, *does: str) -> Case:
    return {"at": round(at_s * 1000), "peer": peer, "call": call, "does": sorted(does)}


def _called(name: str, *steps: Case, holds: bool = False) -> Case:
    routes = {"B": {"E": 1, "F": 3}, "C": {"F": 2, "B": 1}, "D": {}}
    return {"name": name, "is": "call", "routes": routes, "older": "A", "holds": holds, "steps": list(steps)}


def _calls() -> Iterator[Case]:
    yield _called("a call to attest reaches this node", _call(0, "B", "attest E N", "attests"))
    yield _called("a call goes to the node that is meant", _call(0, "D", "attest D B", "B: attest D B"))
    yield _called("a call goes to the nearest peer", _call(0, "D", "attest D F", "C: attest D F"))
    yield _called("a call for a node that no route reaches ends here", _call(0, "D", "attest D G"))
    yield _called("a peer without fleets is sent no call", _call(0, "D", "attest D A"))
    unknown = _call(0, "D", "later D F", "C: later D F"), _call(0, "D", "later D N")
    yield _called("an unknown purpose is passed on, and not acted on", *unknown)
    yield _called("a call by this node or by no node is dropped", *(_call(0, "B", f"attest {who} C") for who in "Nx"))
    yield _called("a call for a file goes to all others", _call(0, "B", "file E *", "C: file E *", "D: file E *"))
    yield _called("a call for a file does not go to the caller", _call(0, "B", "file C *", "D: file C *"))
    answer = _call(0, "C", "file E *", "dials E", "B: link N E")
    yield _called("who holds the file dials the caller and calls for a link", answer, holds=True)
    yield _called("who holds the file and is linked does nothing", _call(0, "B", "file C *"), holds=True)
    seeks: Case = {"at": 10_000, "seeks": True, "does": [f"{peer}: file N *" for peer in "BCD"]}
    yield _called(
        "a call for a link is heeded for a minute after a call for a file",
        _call(0, "B", "link E N"),
        seeks,
        _call(69, "B", "link E N", "dials E"),
        _call(71, "B", "link F N"),
    )
    passed = "C: attest E F"
    yield _called(
        "a call that was seen in the last 5 seconds is dropped, from any peer",
        _call(0, "B", "attest E F", passed),
        _call(4.9, "D", "attest E F"),
        _call(5.1, "D", "attest E F", passed),
    )
    burst = [_call(0, "B", f"p{number} E C", f"C: p{number} E C") for number in range(64)]
    yield _called(
        "a peer has 64 calls at once, and then 2 a second",
        *burst,
        _call(0, "B", "more E C"),
        _call(0, "D", "other E C", "C: other E C"),
        _call(0.4, "B", "soon E C"),
        _call(0.5, "B", "late E C", "C: late E C"),
        _call(0.5, "B", "again E C"),
    )


def _intervals() -> Iterator[Case]:
    for name, setting_s, nodes, older, interval_s, stated_s in (
        ("a small fleet attests as its settings say", 300, 3, False, 300, 300),
        ("the interval grows with the fleet, and what is stated covers it", 300, 20, False, 750, 1200),
        ("a stated interval that is just long enough is not doubled", 300, 16, False, 600, 600),
        ("beside an older node the interval stays within 540 seconds", 300, 100, True, 540, 600),
        ("an older node does not shorten the setting", 900, 100, True, 900, 900),
        ("the interval is a day at most", 3600, 1000, False, 86_400, 86_400),
    ):
        yield {
            "name": name,
            "is": "interval",
            "setting_s": setting_s,
            "nodes": nodes,
            "older": older,
            "interval_s": interval_s,
            "stated_s": stated_s,
        }


def fleets() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 6, 15, 18.3, 18.5."""
    about = (
        "SPEC.md 6, 15, 18.3, 18.5. The node is N; the nodes A to G and officer x are as in link.json, so A alone has"
        " a smaller key. `is` dial: N and the `peer` have no link; `publishes`: which of them have addresses;"
        " `in_settings`: N has the peer's there. N first dials from `after_s` to `after_s`, null: never. `is` choice:"
        " all nodes have addresses, and these are `metered`. N is `linked` with these, and was sent `full` by those"
        " `after_s` ago. To have enough links it `dials` these. `is` search: among ten nodes, N is set to so many"
        " `links` and has them, with B, C and on. B's `routes` reach these nodes; null: its peers tell none. Others"
        " are `metered`, or have just sent `full`. In 30 minutes N `dials` these, in vain. `is` spare: N is set to so"
        " many `links`, and has had one with B and one with C for a minute. B's `routes` reach these nodes. C runs an"
        " `older` program or not, and has dialled (`inbound`) or not. N `ends` these links. `is` file: N has all its"
        " `links` as in a search, and B reaches all but H. It holds a file, for which the `callers` call in turn, and"
        " links with those that it dials. These links are last used at `used_s`; at `at_s` those in `linked` are left."
        " `is` room: `peers` link with N in this order, as [how many, whether they dialled, the links that they say"
        " they have or null]; N sends `full` to those with these indexes. `is` call: N is linked with the peers in"
        " `routes`, which say these hops, and with the `older` ones, which lack `fleets`. It `holds` the file * or"
        ' not. In `steps`, `at` ms a `peer` sends a `call`, "purpose caller subject", or N `seeks` the file; N then'
        ' `does` this: attests, dials a node, or sends "peer: call". `is` interval: with `setting_s`, among so many'
        " `nodes` that have written, one of them `older` or none, N attests every `interval_s` and has `stated_s` in"
        " its `version` entry."
    )
    linking = *_searches(), *_spare_links(), *_file_links()
    return about, [*_dials(), *_choices(), *linking, *_room(), *_calls(), *_intervals()], []
