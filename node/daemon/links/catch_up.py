"""Tells readers whether entries are known to be missing, and remembers that across restarts."""

import logging
from typing import Final

import trio

from ledger.entries.shortfall import PeerHolding
from node.engine.backlog import BRIEF_NS, Backlog
from node.home import Home
from node.home.missing_entries import load_holdings, save_holdings
from node.system.clock import mono_ns

log = logging.getLogger("hamkor")
_POLL_S: Final = 0.005


class CatchUp:
    """The daemon's side of the engine's `backlog`."""

    def __init__(self, home: Home, backlog: Backlog) -> None:
        self._home = home
        self._backlog = backlog
        self._saved = load_holdings(home)
        backlog.restore(self._saved, mono_ns())

    async def wait_for_announced(self) -> None:
        """Wait until all entries that are missing now have arrived, or are old enough to be reported as missing.

        That takes at most BRIEF_NS. A busy network always has some entries on their way, so later ones do not count.
        """
        began_ns = now_ns = mono_ns()
        while (since_ns := self._backlog.missing_since_ns(now_ns)) is not None:
            if since_ns > began_ns or now_ns - since_ns >= BRIEF_NS:
                return
            await trio.sleep(_POLL_S)
            now_ns = mono_ns()

    async def list_holdings(self) -> list[PeerHolding]:
        """Return what peers hold beyond this ledger, after a moment for entries that were just announced."""
        await self.wait_for_announced()
        return self._backlog.holdings(mono_ns())

    def save(self) -> None:
        """Write what is missing to the home, if that has changed. A full disk is only logged."""
        holdings = self._backlog.holdings(mono_ns())
        if holdings == self._saved:
            return
        try:
            save_holdings(self._home, holdings)
            self._saved = holdings
        except OSError as error:
            log.warning("not kept which entries are missing", extra={"error": str(error)})
