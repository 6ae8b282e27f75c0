"""Rebuilds the search index of a running or a stopped node."""

import time
from typing import Final

from keys.errors import IndexBehindError, LocalError
from keys.files import delete_durably, owned_file
from keys.paths import exists
from keys.translatable import deserialize_message
from node.api.calls.operating import ReindexRequest
from node.api.calls.status import StatusRequest
from node.api.request import send
from node.app.core.interaction import progress
from node.app.core.store import open_reader
from node.client import open_node
from node.home import Home
from node.home.layout import is_alive
from node.home.quota import BoundedIndex
from node.home.write_check import why_unwritable
from node.system.clock import mono_ns

_STUCK_NS: Final = 5 * 10**9  # of a fault without any progress, after which waiting does not help


def rebuild_index(home: Home) -> tuple[int, dict[str, int]]:
    """Rebuild the index, or resume that. Return the number of entries, and the records by type ("" if malformed)."""
    if why := why_unwritable(home.path):  # check this before the old index is deleted
        raise LocalError(why)
    return _reindex_running(home) if is_alive(home) else _reindex_stopped(home)


def _reindex_running(home: Home) -> tuple[int, dict[str, int]]:
    """Have the running node rebuild its index, and wait. Return the number of entries, and the records by type."""
    with open_node(home) as node, progress() as bar:
        entries = send(node, ReindexRequest())["entries"]
        done, deadline_ns, counts = -1, 0, dict[str, int]()
        while done < entries:
            time.sleep(0.05)
            status, previous = send(node, StatusRequest()), done
            done, counts = status["projected"], status["types"] | {"": status["malformed"]}
            bar.count(done, entries)
            troubles = [
                deserialize_message(part.get("told")) or part["why"]
                for part in status.get("unwell", ())
                if part["part"] == "index"
            ]
            if done != previous or not troubles:
                deadline_ns = mono_ns() + _STUCK_NS
            elif mono_ns() > deadline_ns:
                raise IndexBehindError(troubles[0])
    return entries, counts


def _reindex_stopped(home: Home) -> tuple[int, dict[str, int]]:
    """Rebuild a stopped node's index. Return the number of entries, and the records by type ("" for malformed ones)."""
    marker = home.path / "reindexing"  # exists while the index is being rebuilt
    projection = BoundedIndex(home)
    if not exists(marker):
        owned_file(marker)
        projection.start_again()
    with open_reader(home) as ledger, progress() as bar:
        entries = ledger.arrival()
        while projection.catch_up(ledger):
            bar.count(projection.cursor(), entries)
    delete_durably(marker)
    return entries, projection.counts()
