"""Counts the fleet from the nodes' logs, and derives how often a node writes checkpoints (SPEC.md 15.1)."""

from typing import Final

from keys.errors import StorageError
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.entries.versions import versions
from node.engine.link_choice import FleetSummary, is_metered
from protocol.version import CHECKPOINT_S_MAX, METERED, UNKNOWN

_SMALL_FLEET: Final = 8  # up to this many nodes, each writes checkpoints as often as its settings say


def take_census(ledger: Ledger, me: PublicKey, links: int) -> FleetSummary:
    """Return the size and make-up of the fleet as the ledger shows it.

    `links` is the setting of node `me`. O(nodes).
    """
    try:
        stated = versions(ledger)
    except StorageError:  # `status` reports the damage
        stated = dict.fromkeys(filter(ledger.authority.is_node, ledger.authority.standings), UNKNOWN)
    running = {key: version for key, version in stated.items() if key != me and ledger.heads.get(key).size}
    metered = {key for key, version in running.items() if METERED in version.can}
    with_address = frozenset(key for key, addresses in ledger.addresses().items() if addresses)
    return FleetSummary(
        frozenset(stated),
        len(running) + 1,
        with_address,
        frozenset(metered | ({me} if is_metered(links) else set())),
    )


def checkpoint_interval_s(setting_s: int, census: FleetSummary) -> int:
    """Return the seconds between a node's checkpoints, which grow with the fleet.

    Each checkpoint lists all logs that grew, and makes one grow. At a fixed interval, the traffic to every node would
    grow with the square of the fleet's size.
    """
    return max(setting_s, min(setting_s * census.running // _SMALL_FLEET, CHECKPOINT_S_MAX))


def stated_interval_s(setting_s: int, census: FleetSummary) -> int:
    """Return the checkpoint interval that a node states in its log, rounded up so that a new node rarely changes it."""
    stated_s, interval_s = setting_s, checkpoint_interval_s(setting_s, census)
    while stated_s < interval_s:
        stated_s *= 2
    return min(stated_s, CHECKPOINT_S_MAX)


def checkpoint_wait_s(setting_s: int, census: FleetSummary, me: PublicKey, last_ms: int) -> float:
    """Return how many seconds after its checkpoint at `last_ms` the node `me` may write the next one.

    In a large fleet each node has its own moment in every interval, so that some node attests any entry soon.
    """
    wait_ms, interval_ms = 1000 * setting_s, 1000 * checkpoint_interval_s(setting_s, census)
    if interval_ms > wait_ms:
        wait_ms = max(wait_ms, (int.from_bytes(me[-6:], "big") - last_ms - 1) % interval_ms + 1)
    return wait_ms / 1000
