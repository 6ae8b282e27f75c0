"""The agencies whose nodes this one refuses to link with, as set by `hamkor unlink`."""

import json
from collections.abc import Mapping

from keys.errors import LocalError, StorageError, UsageError
from keys.files import replace_file
from ledger.entries.ledger import Ledger
from node.home.layout import Home
from protocol.codec import Value


def load_unlinked(home: Home) -> frozenset[str]:
    """Return the codes of the blocked agencies. An unreadable file raises LocalError, so that no block is missed."""
    try:
        codes = json.loads(home.unlinked_path.read_text())
    except FileNotFoundError:
        return frozenset()
    except (OSError, ValueError) as error:
        raise LocalError("{path} cannot be read: {error}", path=home.unlinked_path, error=error) from None
    return frozenset(map(str, codes if isinstance(codes, list) else ()))


def set_unlinked(home: Home, ledger: Ledger, request: Mapping[str, Value]) -> frozenset[str]:
    """Block the agency in `request`, or unblock it with "undo". Save the list durably, and return it."""
    agency, blocked = str(request.get("agency")), load_unlinked(home)
    if agency not in ledger.authority.agencies | blocked:
        names = ", ".join(sorted(ledger.authority.agencies))
        raise UsageError("there is no agency {name}; the agencies are {names}", name=repr(agency), names=names)
    updated = blocked - {agency} if request.get("undo") else blocked | {agency}
    try:
        replace_file(home.unlinked_path, (json.dumps(sorted(updated)) + "\n").encode())
    except OSError as error:
        raise StorageError("{path} cannot be written: {error}", path=home.unlinked_path, error=error) from None
    return updated
