"""Decides which logs wait for all others on a link: long stretches of nodes' logs, which are mostly checkpoints.

Both ends apply the rule. The sender puts such a log last in its queue, which also helps a receiver of an earlier
release. The receiver asks for it last, which also works with several senders.

This is only about order. A node's log may hold anything, so answers stay incomplete until it is here: see
`node/api/incomplete.py`.
"""

from typing import Final

from keys.signing import PublicKey
from ledger.authority.evaluate import Authority

_SHORT_STRETCH_ENTRIES: Final = 64  # a few receipts or keys, which somebody may be waiting for


def goes_last(authority: Authority, log: PublicKey, count: int, receiver: PublicKey | None) -> bool:
    """Return whether `count` entries of `log` should reach the node `receiver` only after people's logs."""
    if log == receiver:  # it was restored from a backup, and must have its own log before it signs again
        return False
    return count > _SHORT_STRETCH_ENTRIES and authority.is_or_was_node(log)
