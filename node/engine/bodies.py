"""Chooses whom to ask for missing bodies, so that no relay can withhold them (SPEC.md 6.3). No I/O, no clock.

All missing bodies are in one list, in order of arrival. Each link has a cursor in it. One link is asked at a time, the
least recently asked first, and only for the bodies still missing. The peer that sent an entry without its body is not
asked for it at first.

A body that arrives late is forwarded to the peers that may lack it (see `engine.py`). A peer that was asked
for the whole list is asked again, since it may have received more, after an interval that doubles up to a day. So a
body that nobody has costs less and less.
"""

from collections.abc import Container
from dataclasses import dataclass
from typing import Final

from keys.signing import PublicKey
from ledger.entries.ingest import Outcome
from ledger.entries.late_bodies import wanted
from ledger.entries.ledger import Ledger
from node.engine.settings import MS, EngineSettings
from protocol.message import Want

_RETRY_NS: Final = 60 * 10**9  # until a link is asked for the second time
_RETRY_NS_MAX: Final = 86_400 * 10**9


@dataclass(slots=True)
class _Cursor:
    """How far through the list of missing bodies one link has been asked."""

    at: int = 0  # number of the next missing body
    wait_ns: int = _RETRY_NS
    again_ns: int | None = None  # mono: when to start again from the beginning
    asked_ns: int = 0


@dataclass(slots=True)
class _OpenRequest:
    """The open request to one link."""

    peer: PublicKey
    logs: set[PublicKey]  # that it has not sent yet
    start: int  # number of the first missing body among them
    got_bodies: bool = False  # whether it has sent any of the bodies


class Bodies:
    """The requests for missing bodies. Memory is bounded by the number of links."""

    def __init__(self, ledger: Ledger, settings: EngineSettings) -> None:
        self._ledger = ledger
        self._wait_ns = settings.want_wait_ms * MS
        self._news_wait_ns = 2 * settings.tell_wait_ms * MS  # mostly another link brings the entry, too, and its body
        self._cursors: dict[PublicKey, _Cursor] = {}
        self._request: _OpenRequest | None = None
        self._next_ns = 0  # mono: nobody is asked before this time

    def size(self) -> int:
        """Return the number of items held in memory."""
        return len(self._cursors) + (len(self._request.logs) if self._request else 0)

    def linked(self, peer: PublicKey) -> None:
        """Start a cursor for a new link."""
        self._cursors[peer] = _Cursor()

    def forget(self, peer: PublicKey) -> None:
        """Drop the cursor and any open request of a closed link."""
        self._cursors.pop(peer, None)
        if self._request is not None and self._request.peer == peer:
            self._request, self._next_ns = None, 0

    def brought(self, peer: PublicKey, outcome: Outcome, mono_ns: int) -> set[PublicKey]:
        """Note what a link sent. Returns the logs that it sent because it was asked for bodies in them."""
        cursor = self._cursors.get(peer)
        if outcome.bare is not None:
            first, end = outcome.bare
            if cursor is not None and cursor.at == first:
                self._move_cursor(cursor, end, mono_ns)
            self._next_ns = max(self._next_ns, mono_ns + self._news_wait_ns)
        request = self._request
        if request is None or cursor is None or request.peer != peer:
            return set()
        late_logs = {stretch.key for stretch in outcome.late}
        answered_logs = request.logs & late_logs.union(outcome.repeated)
        request.logs -= answered_logs
        request.got_bodies = request.got_bodies or not late_logs.isdisjoint(answered_logs)
        if answered_logs and not request.logs:
            # It may have sent only some of them.
            cursor.at = min(cursor.at, request.start) if request.got_bodies else cursor.at
            self._request, self._next_ns = None, mono_ns
        return answered_logs

    def due_ns(self) -> int | None:
        """Return the monotonic time at which to ask a peer next; None if there is nothing, or nobody, to ask."""
        times_ns = []
        for cursor in self._cursors.values():
            if cursor.at < self._ledger.wanted:
                times_ns.append(0)  # this peer has not been asked for everything yet
            elif cursor.again_ns is not None:
                times_ns.append(cursor.again_ns)
        return max(self._next_ns, min(times_ns)) if times_ns else None

    def ask(self, mono_ns: int, busy: Container[tuple[PublicKey, PublicKey]]) -> tuple[PublicKey, Want] | None:
        """Choose the peer to ask now, and return it with the want to send; None if there is nothing to ask.

        busy: the (peer, log) pairs that are being fetched. A want for one of them would cancel that fetch.
        """
        for cursor in self._cursors.values():
            if cursor.again_ns is not None and cursor.again_ns <= mono_ns:
                cursor.at, cursor.again_ns = 0, None
        self._request = None
        for peer, cursor in sorted(
            self._cursors.items(), key=lambda peer_and_cursor: (peer_and_cursor[1].asked_ns, peer_and_cursor[0])
        ):
            if cursor.at >= self._ledger.wanted:
                continue
            start = cursor.at
            spans, next_position = wanted(self._ledger, start)
            if any((peer, key) in busy for key, _, _ in spans):
                continue
            self._move_cursor(cursor, next_position, mono_ns)
            if spans:
                cursor.asked_ns = mono_ns
                self._request = _OpenRequest(peer, {key for key, _, _ in spans}, start)
                self._next_ns = mono_ns + self._wait_ns
                return peer, Want(tuple(spans))
        self._next_ns = mono_ns + self._wait_ns
        return None

    def _move_cursor(self, cursor: _Cursor, position: int, mono_ns: int) -> None:
        """Move a link's cursor to `position`.

        At the end of the list, schedule the next full round if none is scheduled.
        This also applies if nothing is wanted now: a log with missing bodies may start to count later.
        """
        cursor.at = position
        if position >= self._ledger.wanted > 0 and cursor.again_ns is None:
            cursor.again_ns = mono_ns + cursor.wait_ns
            missing_spans = wanted(self._ledger, 0)[0]
            cursor.wait_ns = min(2 * cursor.wait_ns, _RETRY_NS_MAX) if missing_spans else _RETRY_NS
