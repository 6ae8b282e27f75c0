"""Makes the nodes of one desk take turns, so that usually only one of them writes (SPEC.md 20.4, rule 9).

The node that wrote the desk's latest entry writes at once. The others wait, each longer than the one before, and
restart their wait whenever another writes. If two write anyway, because they are disconnected, nothing is lost.
"""

from hashlib import sha256
from typing import Final

from keys.signing import PublicKey
from ledger.hits.papers import HitMessages

TURN_MS: Final = 10_000


class DeskTurn:
    """Tracks how long one node of a desk must wait before it writes."""

    def __init__(self, node: PublicKey) -> None:
        self._node = node
        # The desk's latest entry when the wait began, and the time at which it began.
        self._waiting_since: tuple[tuple[int, bytes], int] | None = None

    def wait_ms(self, papers: HitMessages, mono_ms: int, *, is_due: bool) -> int:
        """Return how much longer this node must leave the due entries to the desk's other nodes.

        `mono_ms` is the time on a monotonic clock. If nothing is due, the wait is reset and 0 is returned.
        """
        if not is_due:
            self._waiting_since = None
            return 0
        if self._waiting_since is None or self._waiting_since[0] != papers.last_writer:
            self._waiting_since = papers.last_writer, mono_ms
        desk, last_writer = papers.desk, papers.last_writer[1]
        order = sorted(desk.nodes & desk.members, key=lambda key: (key != last_writer, sha256(b"desk" + key).digest()))
        return max(0, self._waiting_since[1] + TURN_MS * order.index(self._node) - mono_ms)
