"""Records in the home when each node was last heard, so that a restart does not forget it."""

import json
from collections.abc import Container, Mapping
from contextlib import suppress
from typing import Final

from keys.errors import DamagedError
from keys.files import replace_file
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from node.home.layout import Home
from protocol.body import time_of
from protocol.codec import Value

_CUT_OFF_MS: Final = 86_400_000  # a team may be out of reach for a shift, or a night


def load_heard(home: Home) -> dict[PublicKey, int]:
    """Return when each node was last heard, in milliseconds. A missing or unreadable file gives an empty result."""
    try:
        saved = json.loads(home.heard_path.read_text())
        return {PublicKey(bytes.fromhex(key)): int(time_ms) for key, time_ms in saved.items()}
    except OSError, ValueError, AttributeError, TypeError:
        return {}  # the nodes are then shown as never heard


def save_heard(home: Home, heard: Mapping[PublicKey, int]) -> None:
    """Save when each node was last heard. Raises OSError."""
    text = json.dumps({key.hex(): time_ms for key, time_ms in sorted(heard.items())})
    replace_file(home.heard_path, (text + "\n").encode())


def absent_nodes(
    ledger: Ledger, me: PublicKey | None, heard: Mapping[PublicKey, int], linked: Container[PublicKey] = ()
) -> list[Value]:
    """Return the other certified nodes that are not in `linked`, each with when it was last heard or None."""
    authority = ledger.authority
    other_nodes = [key for key in sorted(authority.standings) if authority.is_node(key) and key != me]
    absent = [authority.standings[key] for key in other_nodes if key not in linked]
    return [{"name": node.name, "unit": node.unit, "heard_ms": heard.get(node.key)} for node in absent]


def cut_off_ms(
    ledger: Ledger, me: PublicKey, heard: Mapping[PublicKey, int], unlinked: Container[str], now_ms: int
) -> int | None:
    """Return when this node last had a connection, if that is at least a day ago and there is a node to connect to.

    For a node that never had one, the time counts from when both it and another node were certified. `unlinked` holds
    the agencies that it refuses.
    """
    authority = ledger.authority
    nodes = {key: standing for key, standing in authority.standings.items() if authority.is_node(key)}
    others = [key for key, standing in nodes.items() if key != me and standing.agency not in unlinked]
    if not others or me not in nodes:
        return None

    def certified_ms(key: PublicKey) -> int:
        act, entry = nodes[key].act, None
        with suppress(DamagedError):  # `status` reports the damage
            entry = None if act is None else ledger.entry(act)
        return now_ms if entry is None else time_of(entry)

    since_ms = max(certified_ms(me), min(map(certified_ms, others)), *heard.values())
    return since_ms if now_ms - since_ms >= _CUT_OFF_MS else None
