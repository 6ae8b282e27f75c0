"""Waits for a view of a store that has every entry which its checkpoints attest.

Logs arrive one by one, so a checkpoint often arrives before the entries that it attests. An audit of that moment would
report them as held back.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from time import perf_counter, sleep
from typing import Final

from ledger.entries.checkpoint_store import is_missing_attested_entries
from ledger.entries.ledger import load
from ledger.storage import Reader, Storage
from node.home import Home
from node.home.layout import is_alive

WAIT_S: Final = 20.0  # entries still missing by then are held back, or their holder is offline
_POLL_S: Final = 0.05


@contextmanager
def settled_view(home: Home, storage: Storage) -> Iterator[tuple[Reader, bool]]:
    """Yield a view of a home's store, and whether it has every attested entry.

    If the node runs, this waits up to WAIT_S for them. If it is stopped, nothing can arrive, so nothing is checked.
    """
    deadline = perf_counter() + WAIT_S if is_alive(home) else 0.0
    while deadline:
        authority = load(storage).authority
        with storage.read() as view:
            settled = not is_missing_attested_entries(view, authority)
            if settled or perf_counter() >= deadline:
                yield view, settled
                return
        sleep(_POLL_S)
    with storage.read() as view:
        yield view, True
