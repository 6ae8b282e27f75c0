"""What each node said of itself when it was last linked. Kept in the home, so that a restart does not forget.

A node's log cannot say that it went back to version 0.1, which writes no `version` entry, nor that its disk is full.
"""

import json
from collections.abc import Mapping
from dataclasses import dataclass

from keys.errors import FormatError
from keys.files import replace_file
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.entries.versions import versions
from node.home.layout import Home
from protocol.version import Version, version_of


@dataclass(frozen=True, slots=True)
class LastHello:
    """said: on the link. logged: what the node's log stated then; once that states another, the log is newer."""

    said: Version
    logged: Version


def programs(ledger: Ledger, hellos: Mapping[PublicKey, LastHello]) -> dict[PublicKey, Version]:
    """What each certified node runs, by its log or its last hello, whichever is newer."""
    return {
        key: hellos[key].said if key in hellos and hellos[key].logged == logged else logged
        for key, logged in versions(ledger).items()
    }


def load_hellos(home: Home) -> dict[PublicKey, LastHello]:
    """Empty where none were kept, or they cannot be read: then the logs alone tell."""
    try:
        kept = json.loads(home.hellos_path.read_text(encoding="utf-8"))
        return {PublicKey(bytes.fromhex(key)): LastHello(*map(version_of, pair)) for key, pair in kept.items()}
    except (OSError, ValueError, AttributeError, TypeError, FormatError):
        return {}


def save_hellos(home: Home, hellos: Mapping[PublicKey, LastHello]) -> None:
    """Keep them. Raises OSError."""
    text = json.dumps({key.hex(): [one.said.value(), one.logged.value()] for key, one in sorted(hellos.items())})
    replace_file(home.hellos_path, (text + "\n").encode())
