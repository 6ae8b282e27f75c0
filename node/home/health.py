"""Lists the failed parts of a running node, so that `status` never wrongly reports that all is well.

The parts are "disk" (not writable), "store" (lost and being refilled), "index" (the process that keeps the search
index), "own log" (what the node signs: addresses, receipts, checkpoints and readings) and "peers" (the addresses to
dial). A failure that stops the whole node needs no report here.
"""

from collections.abc import Sequence
from typing import cast

from keys.errors import KeyFileError, MarkError
from keys.keyfile import COSTS, read_cost
from keys.signing import PublicKey
from keys.swap import is_swapped
from keys.translatable import serialize_message, translatable
from ledger.entries.ledger import Ledger
from node.home.layout import Home
from node.text.i18n import noted
from protocol.codec import Value

_REVOKED = noted("this node's certificate was revoked: create a new key (hamkor rekey) and have its card certified")
_STOLEN = noted("this machine was reported stolen, and its key is permanently revoked: return it to its agency")
_AWAITED = noted("it was lost and recreated: this node is waiting to connect to a node that has the lost entries")
_FORKED = noted("the log of this node's key is forked: create a new key (hamkor rekey) and have its card certified")


def list_failed_parts(
    index: str, signing: str, addresses: Sequence[str] = (), *, disk: str = "", awaited: bool = False
) -> list[Value]:
    """Return a row for each failed part, with its reason in English ("why") and in translatable form ("told").

    An empty reason means that the part works. `addresses` are the invalid ones in the settings, and `awaited` means
    that a lost store is still being refilled.
    """
    parts = [("disk", disk), ("store", _AWAITED if awaited else ""), ("index", index), ("own log", signing)]
    parts += [
        ("peers", translatable("{address} in the settings is not a node address", address=address))
        for address in addresses
    ]
    return [
        {"part": part, "why": str(why), "told": cast("Value", serialize_message(why))} for part, why in parts if why
    ]


def has_passphrase(home: Home) -> bool:
    """Return whether the node's key has a passphrase. Without one, the disk alone decrypts its sealed entries."""
    try:
        return read_cost(home.key_path) != COSTS["none"]
    except KeyFileError:  # the key file was removed while the node runs
        return False


def may_be_swapped(home: Home) -> bool:
    """Return whether swap may write this node's decrypted texts to the disk, although its key has a passphrase."""
    return has_passphrase(home) and is_swapped()


def why_cannot_sign(home: Home, ledger: Ledger, me: PublicKey | None) -> str:
    """Return why the node's own key may not sign, or "" if it may. This only reads the ledger and the mark."""
    standing = ledger.authority.of(me) if me is not None else None
    if me is None or standing is None or home.past is not None:
        return ""  # not certified yet, which is reported separately
    if standing.ended is not None:
        return _STOLEN if standing.ended.reason == "stolen" else _REVOKED
    log = ledger.log(me)
    if log is not None and log.forked_at is not None:
        return _FORKED
    try:
        mark = home.open_mark(me)
        mark.check_not_lost()
        mark.refuse_copy(log.size if log is not None else 0)
    except MarkError as error:
        return error.told
    return ""
