"""How a peer is chosen, and for what. No I/O, no clock; chance is handed in.

| for                                | is chosen                                          | in                       |
|------------------------------------|----------------------------------------------------|--------------------------|
| a link                             | everybody; in a large fleet a few                  | `link_choice.py`         |
| to make room at a full node        | who says that it has the most links                | `to_turn_away`           |
| the first sync of a link           | each; the node with the smaller key opens it       | `opens`                  |
| every later sync                   | one at random                                      | `to_compare_with`        |
| a log that is longer elsewhere     | who said so first; another, where nothing comes    | `sync.py`                |
| to be pushed what came from others | a few at random, and who is reached by nobody else | `make_eager`             |
| to be told of the rest             | who was told nothing for longest                   | `least_told`             |
| to be left alone for a while       | who broke a rule often, or went over a budget      | `engine.py`, `_drop`     |
"""

from collections.abc import Callable, Mapping
from random import Random

from keys.signing import PublicKey
from node.engine.peer import Peer
from node.engine.settings import EngineSettings


def opens(own: PublicKey, peer: PublicKey) -> bool:
    """Whether it is up to this node to open the first reconciliation of a link: one of the two does."""
    return own < peer


def to_compare_with(peers: Mapping[PublicKey, Peer], rng: Random) -> Peer | None:
    """The peer to sync with next; None if none is linked."""
    return peers[rng.choice(sorted(peers))] if peers else None


def make_eager(peers: Mapping[PublicKey, Peer], most: int, rng: Random) -> None:
    """Make up to `most` peers eager. Peers that are already eager stay so."""
    lazy = [key for key, peer in sorted(peers.items()) if not peer.eager]
    missing = most - (len(peers) - len(lazy))
    for key in rng.sample(lazy, min(max(missing, 0), len(lazy))):
        peers[key].eager = True


def to_turn_away(
    peers: Mapping[PublicKey, Peer], links_of: Callable[[PublicKey], int | None], settings: EngineSettings
) -> Peer | None:
    """The peer whose link a full node ends: of those with the most links the one that has been linked longest.

    A peer that has no other link, or has not said so, stays as long as the transport has room. The links that this
    node opened stay, too: they join it and its vehicles to the rest.
    """
    guests = [peer for peer in peers.values() if peer.inbound] if len(peers) > settings.links_max else []
    if not guests:
        return None
    most = max(guests, key=lambda peer: links_of(peer.key) or 1)  # the first of equals
    return most if (links_of(most.key) or 1) > 1 or len(peers) > settings.lone_links_max else None


def least_told(peers: Mapping[PublicKey, Peer]) -> list[Peer]:
    """All peers, those with the oldest last announcement first."""
    return sorted(peers.values(), key=lambda peer: peer.told_ns)
