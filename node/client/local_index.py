"""The search index for a command that reads a home's store itself.

A running node's index belongs to its indexer, which may be of another version than the command. So a command only reads
it. If it is of no use, the command works on a scratch index, which is deleted when the command lets go of it.
"""

from collections.abc import Iterator
from contextlib import ExitStack, closing
from shutil import disk_usage
from time import sleep
from typing import Final
from weakref import finalize

from keys.errors import IndexDamagedError, LocalError, StorageError
from keys.translatable import translatable
from ledger.entries.ledger import Ledger
from ledger.search.sqlite.index_check import copy_live_index, is_current_index
from ledger.search.sqlite.projection import Projection
from ledger.search.sqlite.sqlite_index import SearchIndex
from ledger.storage.lmdb_store import has_owner, measure_index
from node.home import Home
from node.home.layout import is_alive
from node.home.quota import BoundedIndex
from node.system.clock import mono_ns
from node.text.i18n import _
from node.text.notices import Notice
from node.text.prompter import current_prompter
lazy from node.home.derived import scratch_folder

_STALLED_NS: Final = 3 * 10**9  # without progress, after which a command no longer waits for the node's indexer
_POLL_S: Final = 0.02


def up_to_date(home: Home, ledger: Ledger) -> SearchIndex:
    """Return a search index that has all of `ledger`, whether or not the home's node runs. Raises StorageError."""
    if not _is_in_use(home):
        index = BoundedIndex(home)
        list(update_index(index, ledger))
        return index
    if is_current_index(home.search_path) and _wait_for_indexer(home, ledger):
        return SearchIndex(home.search_path)
    return _build_scratch_index(home, ledger)


def open_node_index(home: Home, ledger: Ledger) -> SearchIndex:
    """Return a running node's index as far as it has got, or a scratch index if this program cannot read that."""
    return SearchIndex(home.search_path) if is_current_index(home.search_path) else _build_scratch_index(home, ledger)


def is_indexer_stalled(home: Home, ledger: Ledger) -> bool:
    """Wait for a running node's index, and return True if it stays behind. That of another version is not judged."""
    return _is_in_use(home) and is_current_index(home.search_path) and not _wait_for_indexer(home, ledger)


def update_index(index: Projection, ledger: Ledger) -> Iterator[tuple[int, int]]:
    """Bring an index up to date with the ledger. A damaged index is rebuilt, but only once.

    After each batch but the last, yield how many entries are indexed, and how many there are.
    """
    for is_retry in (False, True):
        try:
            while index.catch_up(ledger):
                if missing := index.progress(ledger).missing(total := ledger.arrival()):
                    yield max(0, total - missing), total
        except IndexDamagedError:
            if is_retry:
                raise
            index.start_again()
        else:
            return


def _is_in_use(home: Home) -> bool:
    """Return whether a node runs. One that starts or hangs takes no connection, and one whose store is gone no lock."""
    return has_owner(home.store_path) or is_alive(home)


def _wait_for_indexer(home: Home, ledger: Ledger) -> bool:
    """Wait while the node's index advances, and return whether it has all that the ledger has now."""
    due, previous, deadline_ns = ledger.arrival(), None, 0
    with closing(SearchIndex(home.search_path)) as index:
        while True:
            try:
                progress = index.progress(ledger)
            except StorageError:  # the node repairs its own index
                return False
            late_entries, _cursor = ledger.late(progress.late, 1)
            if progress.is_settled and not progress.missing(due) and not late_entries:
                return True
            if progress != previous:
                previous, deadline_ns = progress, mono_ns() + _STALLED_NS
            elif mono_ns() > deadline_ns:
                return False
            sleep(_POLL_S)


def _build_scratch_index(home: Home, ledger: Ledger) -> SearchIndex:
    """Index the ledger in the account's cache, from a copy of the node's index if this program can read that."""
    is_current = is_current_index(home.search_path)
    if not is_current:
        text = _("the running node's search index does not fit this version of hamkor, so this command builds its own")
        current_prompter().notify(Notice(text, _("restart the node")))
    try:
        with ExitStack() as until_unused:
            scratch = Home(until_unused.enter_context(scratch_folder(ledger.network_id)))
            has_room = disk_usage(scratch.path).free > 2 * measure_index(home.search_path)
            if is_current and has_room:
                _copy_if_readable(home, scratch)
            index = BoundedIndex(scratch)
            list(update_index(index, ledger))
            finalize(index, until_unused.pop_all().close)
    except LocalError as error:
        advice = translatable("see hamkor status") if is_current else translatable("restart the node")
        raise StorageError(
            "the running node's search index cannot be used, and no other could be built: {why}", why=error, hint=advice
        ) from None
    return index


def _copy_if_readable(home: Home, scratch: Home) -> None:
    try:
        copy_live_index(home.search_path, scratch.search_path)
    except IndexDamagedError:
        BoundedIndex(scratch).start_again()
