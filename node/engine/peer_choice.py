"""Chooses peers for various purposes. No I/O, no clock; randomness is passed in.

| purpose                         | chosen peer                                           | where                |
|---------------------------------|-------------------------------------------------------|----------------------|
| a link                          | every node; in a large fleet, a few                   | `link_choice.py`     |
| making room at a full node      | the one that says it has the most links               | `choose_peer_to_evict`
|
| the first sync of a link        | each; the node with the smaller key starts it         | `opens`              |
| every later sync                | one at random                                         | `to_compare_with`    |
| fetching a log that is behind   | the first to announce it; another if nothing arrives  | `sync.py`            |
| pushing relayed entries         | a few at random, and those that nobody else pushes to | `make_eager`         |
| announcing the other entries    | those that have waited longest for an announcement    | `by_oldest_announcement`
|
| a temporary ban                 | one that broke rules often, or exceeded a budget      | `engine.py`, `_drop` |
"""

from collections.abc import Callable, Mapping
from random import Random

from keys.signing import PublicKey
from node.engine.peer import Peer
from node.engine.settings import EngineSettings


def opens(own: PublicKey, peer: PublicKey) -> bool:
    """Return whether this node, and not the peer, starts the first reconciliation on their link."""
    return own < peer


def to_compare_with(peers: Mapping[PublicKey, Peer], rng: Random) -> Peer | None:
    """Return a random peer to sync with next, or None if there are no peers."""
    return peers[rng.choice(sorted(peers))] if peers else None


def make_eager(peers: Mapping[PublicKey, Peer], most: int, rng: Random) -> None:
    """Choose peers at random to be pushed relayed entries, until `most` are eager. Eager peers stay so."""
    lazy = [key for key, peer in sorted(peers.items()) if not peer.eager]
    missing = most - (len(peers) - len(lazy))
    for key in rng.sample(lazy, min(max(missing, 0), len(lazy))):
        peers[key].eager = True


def choose_peer_to_evict(
    peers: Mapping[PublicKey, Peer], links_of: Callable[[PublicKey], int | None], settings: EngineSettings
) -> Peer | None:
    """Return the peer that a full node should disconnect, or None: the oldest of those with the most links.

    A peer that has no other link, or has not said so, stays as long as the transport has room. The links that this node
    opened stay too: they connect it and its vehicles to the rest of the network.
    """
    inbound_peers = [peer for peer in peers.values() if peer.inbound] if len(peers) > settings.links_max else []
    if not inbound_peers:
        return None
    best_connected = max(inbound_peers, key=lambda peer: links_of(peer.key) or 1)  # the first of equals
    return best_connected if (links_of(best_connected.key) or 1) > 1 or len(peers) > settings.lone_links_max else None


def by_oldest_announcement(peers: Mapping[PublicKey, Peer]) -> list[Peer]:
    """Return all peers, those with the oldest last announcement first."""
    return sorted(peers.values(), key=lambda peer: peer.told_ns)
