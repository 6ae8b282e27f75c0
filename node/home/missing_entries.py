"""Records in the home which entries other nodes have and this one lacks, so that a stopped node knows it too."""

import json
from collections.abc import Sequence
from typing import Final

from keys.files import delete_durably, replace_file
from keys.signing import PublicKey
from ledger.entries.shortfall import PeerHolding
from node.home.layout import Home

HOLDINGS_FILE: Final = "missing.json"


def load_holdings(home: Home) -> list[PeerHolding]:
    """Return what was saved. A missing or unreadable file gives an empty list; the next link tells it again."""
    try:
        rows = json.loads((home.path / HOLDINGS_FILE).read_text())
        return [PeerHolding(_key(source), None if log is None else _key(log), int(size)) for source, log, size in rows]
    except OSError, ValueError, TypeError, OverflowError, RecursionError:
        return []


def save_holdings(home: Home, holdings: Sequence[PeerHolding]) -> None:
    """Save the holdings, or remove the file if there are none. Raises OSError."""
    if not holdings:
        delete_durably(home.path / HOLDINGS_FILE)
        return
    rows = [[source.hex(), None if log is None else log.hex(), size] for source, log, size in holdings]
    replace_file(home.path / HOLDINGS_FILE, (json.dumps(rows) + "\n").encode())


def _key(text: str) -> PublicKey:
    return PublicKey(bytes.fromhex(text))
