"""Lets the nodes of one desk write as one (SPEC.md 20.4, rule 9).

The node that wrote the desk's latest entry writes at once. The others wait, each longer than the one before, and begin
to wait anew whenever another writes. If two write all the same, because they are cut off, nothing is lost.
"""

from hashlib import sha256
from typing import Final

from keys.signing import PublicKey
from ledger.hits.papers import Papers

TURN_MS: Final = 10_000


class DeskTurn:
    """One node's patience."""

    def __init__(self, node: PublicKey) -> None:
        self._node = node
        self._since: tuple[tuple[int, bytes], int] | None = None  # the desk's latest entry then, and when

    def wait_ms(self, papers: Papers, mono_ms: int, *, is_due: bool) -> int:
        """How much longer this node leaves what is due to the others. mono_ms: by a clock that does not go back."""
        if not is_due:
            self._since = None
            return 0
        if self._since is None or self._since[0] != papers.last_writer:
            self._since = papers.last_writer, mono_ms
        desk, last = papers.desk, papers.last_writer[1]
        order = sorted(desk.nodes & desk.members, key=lambda key: (key != last, sha256(b"desk" + key).digest()))
        return max(0, self._since[1] + TURN_MS * order.index(self._node) - mono_ms)
