"""Signs what the agency's desk owes, if this node serves there (SPEC.md 20). The indexer drafts it."""

import logging
from collections.abc import Sequence
from functools import partial
from typing import Final, NamedTuple

import trio

from keys.errors import HamkorError
from ledger.entries.ledger import Ledger
from node.daemon.indexer.process import Indexing
from node.daemon.signing.node_writer import OwnLog, Sealed
from node.daemon.support.signal import Bell

log = logging.getLogger("hamkor")
_GAP_S: Final = 0.05  # between looks at a desk: what arrives meanwhile is answered together
_ELSEWHERE_S: Final = 2.0  # between looks at a node that is at no desk
_AGAIN_S: Final = 5.0  # after a failure
_SLEEP_S_MAX: Final = 60.0  # the clock may be set meanwhile
_FRESH_S: Final = 1.0  # so long drafts hold, if nothing has arrived


class _Due(NamedTuple):
    """What was due when the ledger had so many arrivals. again_s None: this node is at no desk."""

    drafts: Sequence[Sealed]
    again_s: float | None
    arrival: int
    at_s: float


class DeskService:
    """arrived: rung when the ledger has more."""

    def __init__(self, ledger: Ledger, indexing: Indexing, own: OwnLog, arrived: Bell) -> None:
        self._ledger, self._indexing, self._own, self._arrived = ledger, indexing, own, arrived
        self._serves = False

    async def run(self) -> None:
        """Look whenever entries have come, or a round or this node's turn is due."""
        said = ""
        while True:
            bell = (self._arrived if self._serves else self._indexing.indexed).next
            try:
                due = await self._due()
                if due.drafts:
                    await self._own.write_sealed(partial(trio.from_thread.run, self._still, due))
                again_s, said = due.again_s, ""
            except HamkorError as error:
                if str(error) != said and self._serves:
                    log.error("the desk cannot write", extra={"error": (said := str(error))})
                await trio.sleep(_AGAIN_S if self._serves else _FRESH_S)  # else the indexer may just be starting
                continue
            await trio.sleep(_GAP_S if self._serves else _ELSEWHERE_S)
            with trio.move_on_after(float("inf") if again_s is None else min(again_s, _SLEEP_S_MAX)):
                await bell.wait()

    async def _due(self) -> _Due:
        """Nothing is due until the indexer has this node's own last entry: it would be written again."""
        arrival = self._ledger.arrival()
        missing = await self._indexing.caught_up() if self._serves else self._indexing.missing()
        match await self._indexing.ask({"op": "desk"}):
            case {"drafts": list() as drafts, "again_ms": int() as again_ms}:
                self._serves = True
                found = [] if missing else [(str(kind), space, body) for kind, space, body in drafts]
                return _Due(found, _FRESH_S if missing else again_ms / 1000, arrival, trio.current_time())
            case _:
                self._serves = False
                return _Due((), None, arrival, trio.current_time())

    async def _still(self, due: _Due) -> Sequence[Sealed]:
        """The drafts, made again if the log has kept them waiting."""
        is_fresh = due.arrival == self._ledger.arrival() and trio.current_time() - due.at_s < _FRESH_S
        return due.drafts if is_fresh else (await self._due()).drafts
