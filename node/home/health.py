"""The parts of a running node that have failed, so that `status` never wrongly reports all as well.

Parts: "disk", on which nothing can be written; "store", which was made anew; "index", the process that keeps the search
index; "own log", what the node signs (addresses, receipts, checkpoints, who read what); "peers", the addresses to dial.
What ends the whole node needs no telling here.
"""

from collections.abc import Sequence
from typing import cast

from keys.errors import KeyFileError, MarkError
from keys.keyfile import COSTS, read_cost
from keys.signing import PublicKey
from keys.swap import is_swapped
from keys.translatable import parted, told
from ledger.entries.ledger import Ledger
from node.home.layout import Home
from node.text.i18n import noted
from protocol.codec import Value

_REVOKED = noted("this node's certificate was revoked: make a new key (hamkor rekey) and have its card certified")
_STOLEN = noted("this machine was reported stolen, and its key is closed for good: hand it to its agency")
_AWAITED = noted("it was lost and made anew: this node waits for a linked node that has what was in it")
_FORKED = noted("the log of this node's key is forked: make a new key (hamkor rekey) and have its card certified")


def unwell(
    index: str, signing: str, addresses: Sequence[str] = (), *, disk: str = "", awaited: bool = False
) -> list[Value]:
    """The failed parts, with reasons. A reason of "" means that the part works. addresses: invalid ones to dial.

    awaited: a lost store is still being refilled. "told" is "why" in translatable form.
    """
    parts = [("disk", disk), ("store", _AWAITED if awaited else ""), ("index", index), ("own log", signing)]
    parts += [("peers", told("{address} in the settings is no address of a node", address=one)) for one in addresses]
    return [{"part": part, "why": str(why), "told": cast("Value", parted(why))} for part, why in parts if why]


def has_passphrase(home: Home) -> bool:
    """Whether the node's key has a passphrase. Without one, the disk alone opens the node's sealed entries."""
    try:
        return read_cost(home.key_path) != COSTS["none"]
    except KeyFileError:  # it was taken away while the node runs
        return False


def may_be_swapped(home: Home) -> bool:
    """Whether swap may put this node's sealed texts on its disk in plain, although its key has a passphrase."""
    return has_passphrase(home) and is_swapped()


def why_silent(home: Home, ledger: Ledger, me: PublicKey | None) -> str:
    """Why the node's own key may sign nothing here, or "". Changes nothing. Cost: reading the mark."""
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
        mark.refuse_lost()
        mark.refuse_copy(log.size if log is not None else 0)
    except MarkError as error:
        return error.told
    return ""
