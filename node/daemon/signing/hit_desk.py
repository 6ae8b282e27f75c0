"""Signs the messages that the agency's hit desk must send, if this node serves there (SPEC.md 20).

The indexer drafts them.
"""

import logging
from collections.abc import Callable, Sequence
from functools import partial
from typing import Final, NamedTuple

import trio

from keys.errors import HamkorError
from ledger.entries.ledger import Ledger
from node.daemon.indexer.process import Indexing
from node.daemon.signing.node_writer import NodeWriter, Sealed
from node.daemon.support.signal import RepeatingEvent

log = logging.getLogger("hamkor")
_DESK_POLL_S: Final = 0.05  # what arrives between two polls is answered together
_NO_DESK_POLL_S: Final = 2.0  # between polls on a node that serves at no desk
_RETRY_S: Final = 5.0  # after a failure
_SLEEP_S_MAX: Final = 60.0  # the clock may be set meanwhile
_FRESH_S: Final = 1.0  # how long drafts stay valid if nothing has arrived


class _DueDrafts(NamedTuple):
    """The drafts that were due at one arrival count. `again_s` is None if this node serves at no desk."""

    drafts: Sequence[Sealed]
    again_s: float | None
    arrival: int
    at_s: float


class DeskService:
    """The daemon task that signs the hit desk's drafts.

    `arrived` is signalled when the ledger grows. `coming` returns whether entries are known to be missing.
    """

    def __init__(
        self, ledger: Ledger, indexing: Indexing, own: NodeWriter, arrived: RepeatingEvent, coming: Callable[[], object]
    ) -> None:
        self._ledger, self._indexing, self._own, self._arrived, self._coming = ledger, indexing, own, arrived, coming
        self._is_desk = False

    async def run(self) -> None:
        """Sign the due drafts whenever entries arrive, a round begins or this node's turn comes. Runs forever."""
        last_error = ""
        while True:
            changed = (self._arrived if self._is_desk else self._indexing.indexed).next
            try:
                due = await self._fetch_due()
                if due.drafts:
                    await self._own.write_sealed(partial(trio.from_thread.run, self._current_drafts, due))
                again_s, last_error = due.again_s, ""
            except HamkorError as error:
                if str(error) != last_error and self._is_desk:
                    log.error("the desk cannot write", extra={"error": (last_error := str(error))})
                # on other nodes the indexer may just be starting
                await trio.sleep(_RETRY_S if self._is_desk else _FRESH_S)
                continue
            await trio.sleep(_DESK_POLL_S if self._is_desk else _NO_DESK_POLL_S)
            with trio.move_on_after(float("inf") if again_s is None else min(again_s, _SLEEP_S_MAX)):
                await changed.wait()

    async def _fetch_due(self) -> _DueDrafts:
        """Ask the indexer which drafts are due.

        None are until it has this node's last entry, or they would be repeated.
        """
        arrival = self._ledger.arrival()
        missing = await self._indexing.caught_up() if self._is_desk else self._indexing.missing()
        match await self._indexing.ask({"op": "desk", "is_behind": bool(self._coming())}):
            case {"drafts": list() as drafts, "again_ms": int() as again_ms}:
                self._is_desk = True
                due_drafts = [] if missing else [(str(kind), space, body) for kind, space, body in drafts]
                return _DueDrafts(due_drafts, _FRESH_S if missing else again_ms / 1000, arrival, trio.current_time())
            case _:
                self._is_desk = False
                return _DueDrafts((), None, arrival, trio.current_time())

    async def _current_drafts(self, due: _DueDrafts) -> Sequence[Sealed]:
        """Return the drafts of `due`, or fresh ones if they became stale while waiting for the log."""
        is_fresh = due.arrival == self._ledger.arrival() and trio.current_time() - due.at_s < _FRESH_S
        return due.drafts if is_fresh else (await self._fetch_due()).drafts
