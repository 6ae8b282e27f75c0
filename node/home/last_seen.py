"""Which nodes are not heard from now, and since when. Kept in the home, so that a restart does not forget."""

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
    """When each node was last heard, ms; empty where that was never kept, or cannot be read."""
    try:
        found = json.loads(home.heard_path.read_text(encoding="utf-8"))
        return {PublicKey(bytes.fromhex(key)): int(at) for key, at in found.items()}
    except (OSError, ValueError, AttributeError, TypeError):
        return {}  # then it says "never", which is less than was known and not wrong


def save_heard(home: Home, heard: Mapping[PublicKey, int]) -> None:
    """Keep it. Raises OSError."""
    text = json.dumps({key.hex(): at for key, at in sorted(heard.items())})
    replace_file(home.heard_path, (text + "\n").encode())


def absent_nodes(
    ledger: Ledger, me: PublicKey | None, heard: Mapping[PublicKey, int], linked: Container[PublicKey] = ()
) -> list[Value]:
    """Certified nodes whose key was not ended, without a link now, and when they were last heard (None: never)."""
    return [
        {"name": standing.name, "unit": standing.unit, "heard_ms": heard.get(key)}
        for key, standing in sorted(ledger.authority.standings.items())
        if standing.rank == "node" and standing.ended is None and key != me and key not in linked
    ]


def cut_off_ms(
    ledger: Ledger, me: PublicKey, heard: Mapping[PublicKey, int], unlinked: Container[str], now_ms: int
) -> int | None:
    """When a node that has no link last had one, if that is a day ago; None also if there is nobody to link with.

    One that never had a link counts from when both it and another node were certified. unlinked: agencies it refuses.
    """
    authority = ledger.authority
    nodes = {key: one for key, one in authority.standings.items() if authority.is_node(key)}
    others = [key for key, one in nodes.items() if key != me and one.agency not in unlinked]
    if not others or me not in nodes:
        return None

    def certified_ms(key: PublicKey) -> int:
        act, entry = nodes[key].act, None
        with suppress(DamagedError):  # `status` tells of that
            entry = None if act is None else ledger.entry(act)
        return now_ms if entry is None else time_of(entry)

    since_ms = max(certified_ms(me), min(map(certified_ms, others)), *heard.values())
    return since_ms if now_ms - since_ms >= _CUT_OFF_MS else None
