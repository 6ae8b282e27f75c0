"""Deletes a running node's stray chunks (`node/files/strays.py`): when it starts, and then every day."""

import logging
from typing import Final

import trio

from keys.errors import StorageError
from ledger.entries.ledger import Ledger
from node.home import Home
from node.home.stray_chunks import UNDER_WAY_S, sweep_home

log = logging.getLogger("hamkor")
_DAY_S: Final = 86_400


async def sweep_regularly(home: Home, ledger: Ledger) -> None:
    """Sweep the attached files. What had to be spared is looked at again as soon as it is old enough. Runs forever."""
    while True:
        try:
            is_done = await trio.to_thread.run_sync(sweep_home, home, ledger, abandon_on_cancel=True)
        except StorageError as error:
            log.warning("stray pieces of files are still on the disk", extra={"error": str(error)})
            is_done = False
        await trio.sleep(_DAY_S if is_done else UNDER_WAY_S)
