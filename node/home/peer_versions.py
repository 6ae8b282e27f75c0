"""Saves in the home what each node said about itself when it was last connected.

A node's log cannot say that its disk is full, or that it went back to an older program.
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
    """A node's last hello, and the version in its log at that time. A later change in the log overrides it."""

    announced: Version
    logged: Version


def programs(ledger: Ledger, hellos: Mapping[PublicKey, LastHello]) -> dict[PublicKey, Version]:
    """Return the version that each certified node runs, from its log or its last hello, whichever is newer."""
    return {
        key: hellos[key].announced if key in hellos and hellos[key].logged == logged else logged
        for key, logged in versions(ledger).items()
    }


def load_hellos(home: Home) -> dict[PublicKey, LastHello]:
    """Return the saved hellos. A missing or unreadable file gives none, and then only the logs are used."""
    try:
        saved = json.loads(home.hellos_path.read_text())
        return {PublicKey(bytes.fromhex(key)): LastHello(*map(version_of, pair)) for key, pair in saved.items()}
    except OSError, ValueError, AttributeError, TypeError, FormatError:
        return {}


def save_hellos(home: Home, hellos: Mapping[PublicKey, LastHello]) -> None:
    """Save the hellos in the home. Raises OSError."""
    text = json.dumps(
        {key.hex(): [hello.announced.value(), hello.logged.value()] for key, hello in sorted(hellos.items())}
    )
    replace_file(home.hellos_path, (text + "\n").encode())
