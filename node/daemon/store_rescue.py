"""Saves the entries of a running node whose store was deleted or replaced. They would be lost when it stops."""

import logging
from pathlib import Path
from shlex import join
from shutil import disk_usage

import trio

from keys.errors import HamkorError
from keys.files import written_file
from keys.paths import exists
from keys.translatable import translatable, with_advice
from ledger.entries.ledger import Ledger
from node.home import Home
from node.home.bundle_export import write_bundle
from node.home.command_lines import command_for
from node.home.lost_store import find_displacement
from node.system.clock import wall_ms

log = logging.getLogger("hamkor")


class StoreRescue:
    """Writes the entries as a bundle, which `import` can add to whatever store the node has after a restart."""

    def __init__(self, home: Home, ledger: Ledger) -> None:
        self._home = home
        self._ledger = ledger
        self._lock = trio.Lock()
        self._bundle: Path | None = None  # once it is written
        self._saved_arrival = 0  # a store that was only moved away for a while takes more entries afterwards

    async def save_if_needed(self) -> None:
        """Write the bundle if the store was removed, unless that is done. A failure is logged."""
        async with self._lock:
            if find_displacement(self._ledger) != "removed" or self._is_saved():
                return
            try:
                await trio.to_thread.run_sync(self._save)
            except (OSError, HamkorError) as error:
                log.error("the store is gone, and its entries are not saved yet", extra={"error": str(error)})

    def _is_saved(self) -> bool:
        return self._bundle is not None and exists(self._bundle) and self._saved_arrival == self._ledger.arrival()

    def _save(self) -> None:
        if disk_usage(self._home.path).free < self._ledger.storage.size_bytes():
            raise OSError(0, "the disk has too little space")  # rather than fill it at every attempt
        bundle, arrival = self._home.path.absolute() / f"rescued-{wall_ms() // 1000}.bundle", self._ledger.arrival()
        with written_file(bundle) as file:
            write_bundle(self._ledger, file.write, {head.key: 0 for head in self._ledger.heads})
        self._bundle, self._saved_arrival = bundle, arrival
        log.error("the store is gone, and its entries are saved", extra={"bundle": str(bundle)})

    def describe(self) -> str:
        """Say what has happened to the store and what to do, or return "" if it is in its place."""
        displacement = find_displacement(self._ledger)
        if not displacement:
            return ""
        if displacement == "overwritten":
            advice = translatable("restart the node; it gets back what other nodes have")
        elif self._is_saved():
            advice = translatable(
                "its entries are saved. Restart the node, run this, and then delete that file: {command}",
                command=command_for(self._home.path.absolute(), join(["import", str(self._bundle)])),
            )
        else:
            advice = translatable(
                "do NOT stop the node yet: it is saving its entries, which needs as much free space as the store took"
            )
        return with_advice(translatable("it was deleted or replaced while the node ran, so nothing is written"), advice)
