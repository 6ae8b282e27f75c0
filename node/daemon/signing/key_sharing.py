"""Gives missing keys to readers without being asked, such as to a reader's new laptop (SPEC.md 13.5)."""

import logging
from collections.abc import Sequence

import trio

from keys.errors import HamkorError
from ledger.search.sqlite.projection import Projection
from node.daemon.indexer.process import Indexing
from node.daemon.signing.node_writer import NodeWriter

log = logging.getLogger("hamkor")
_GAP_S = 2.0  # between checks of who lacks keys; one costs the indexer about 1 ms for each compartment
type _Keys = Sequence[tuple[str, bytes | None, bytes]]


async def share_missing_keys(indexing: Indexing, projection: Projection, own: NodeWriter) -> None:
    """Share compartment keys with readers who lack them. Runs forever.

    Nodes take turns: the first acts at once, and each further one a minute later.
    """

    async def due() -> tuple[_Keys, float]:
        """Return the drafts to sign now, and the seconds until more may be due."""
        if await indexing.caught_up() or not projection.sealed(0, 1):
            return (), float("inf")
        match await indexing.ask({"op": "help"}):
            case {"drafts": list() as drafts, "again_ms": int() | None as again_ms}:
                key_drafts = [(str(kind), space, body) for kind, space, body in drafts]
                return key_drafts, float("inf") if again_ms is None else again_ms / 1000
            case _:
                return (), float("inf")

    def drafts() -> _Keys:
        return trio.from_thread.run(due)[0]

    while True:
        indexed = indexing.indexed.next
        again_s = float("inf")
        try:
            due_drafts, again_s = await due()
            if due_drafts:
                await own.write_keys(drafts)  # it drafts them again, in case it had to wait
                log.info("keys given", extra={"entries": len(due_drafts)})
        except HamkorError as error:
            log.warning("keys not given", extra={"error": str(error)})
        await trio.sleep(_GAP_S)
        with trio.move_on_after(again_s):
            await indexed.wait()
