"""Tracks the entries that people wrote at this node and that no other node is known to hold.

For each log that was written to here, `outbox.json` in the home stores how much of it another node has confirmed
(`node/daemon/links/delivery_acks.py`). Other nodes' checkpoints count as confirmations too, because a courier's bundle
brings no other reply.
"""

import json
import logging
from collections.abc import Collection, Iterator
from contextlib import suppress
from heapq import nsmallest
from itertools import islice
from operator import attrgetter
from threading import Lock
from typing import Final

from keys.errors import StorageError
from keys.files import replace_file
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.entries.rows import count_kinds, held_id
from node.api.calls.writing import SentAnswer
from node.home import Home
from node.requests.core.rows import entry_row
from node.requests.core.sources import Sources
from protocol import list_limits
from protocol.entry import Entry, EntryId
from protocol.frame import Run
from protocol.limits import SEQ_MAX

log = logging.getLogger("hamkor")
_UNCOUNTED: Final = frozenset({"keys", "readers"})  # kinds that only accompany what a person wrote
_BATCH_ENTRIES: Final = 4096


class UnsentEntries:
    """The outbox of one home. Only the process that owns the store may use it. `view` may run in a thread."""

    def __init__(self, home: Home, ledger: Ledger) -> None:
        self._path = home.path / "outbox.json"
        self._ledger = ledger
        try:
            stored = json.loads(self._path.read_text())
            self._confirmed = {PublicKey(bytes.fromhex(key)): max(0, int(size)) for key, size in stored.items()}
        except OSError, ValueError, AttributeError, TypeError, OverflowError:
            self._confirmed = {}  # counting starts again with the next entry
        self._saved = dict(self._confirmed)
        self._confirm_lock = Lock()
        self._uncounted_by_last_id: dict[EntryId | None, int] = {}  # for each whole batch that was read

    def add(self, run: Run) -> None:
        """Start tracking a run before it is committed. This writes to the disk only for a log that is new here."""
        size = self._ledger.heads.get(run.key).size
        if self._confirmed.get(run.key, SEQ_MAX) > size and self._ledger.authority.of(run.key) is not None:
            self._confirmed[run.key] = size
            self.save()

    def confirm(self, key: PublicKey, size: int) -> None:
        """Record that another node holds the first `size` entries of a log."""
        with self._confirm_lock:
            if key in self._confirmed:
                self._confirmed[key] = max(size, self._confirmed[key])

    def unconfirmed(self) -> dict[PublicKey, range]:
        """Return the seqs of each log that no node has confirmed."""
        spans = {key: range(size, self._ledger.heads.get(key).size) for key, size in self._confirmed.copy().items()}
        return {key: span for key, span in spans.items() if span}

    def save(self) -> None:
        """Write any changes to the disk. If it is full, only the count after a restart is affected."""
        confirmed = self._confirmed.copy()
        if self._saved == confirmed:
            return
        text = json.dumps({key.hex(): size for key, size in sorted(confirmed.items())})
        try:
            replace_file(self._path, f"{text}\n".encode())
            self._saved = confirmed
        except OSError as error:
            log.info("outbox not saved", extra={"error": str(error)})

    def view(
        self,
        sources: Sources,
        linked: Collection[PublicKey] = (),
        holders: Collection[PublicKey] = (),
        *,
        named: bool = False,
    ) -> SentAnswer:
        """Return how many entries wait to be sent, and which nodes are linked.

        `holders` are the nodes that hold the entry that was asked about. With `named`, the ids and types of the oldest
        waiting entries are included, but none of their content.
        """
        with suppress(StorageError):  # without the index, only what was confirmed over links counts
            for key in self.unconfirmed():
                for node in sources.index.attesting(key) - {sources.me}:
                    self.confirm(key, sources.index.attested_size(node, key, SEQ_MAX))
        spans = self.unconfirmed()
        authority = self._ledger.authority
        unsent_count = sum(self._count_written(key, span) for key, span in spans.items())
        owners = [(key, authority.of(key)) for key in sorted(linked)]
        answer: SentAnswer = {
            "unsent": unsent_count,
            "linked": [
                {"name": owner.name, "unit": authority.unit_of(key), "agency": owner.agency, "holds": key in holders}
                for key, owner in owners
                if owner is not None
            ],
            "not_heard": sources.absent(),
            "unit": authority.unit_of(sources.me) if sources.me is not None else "",
        }
        if named:
            firsts = (entry for key, span in spans.items() for entry in self._list_first_written(key, span))
            oldest = nsmallest(list_limits.UNSENT_ENTRIES, firsts, key=attrgetter("time_ms"))
            views = (entry_row(self._ledger, entry) for entry in oldest)
            answer["first"] = [{"short": view["short"], "kind": view["kind"], "type": view["type"]} for view in views]
        return answer

    def _count_written(self, key: PublicKey, span: range) -> int:
        """Return how many of these entries of a log a person wrote. Each whole batch is read only once."""
        count, first, log_state = len(span), span.start, self._ledger.log(key)
        with self._ledger.storage.read() as view:
            while log_state is not None and first < span.stop:
                stop = min(span.stop, first - first % _BATCH_ENTRIES + _BATCH_ENTRIES)
                last_id = held_id(view, log_state, stop - 1) if stop - first == _BATCH_ENTRIES else None
                if (uncounted := self._uncounted_by_last_id.get(last_id)) is None:
                    uncounted = count_kinds(view, log_state, _UNCOUNTED, first, stop)
                    if last_id is not None:
                        self._uncounted_by_last_id[last_id] = uncounted
                count, first = count - uncounted, stop
        return count

    def _list_first_written(self, key: PublicKey, span: range) -> Iterator[Entry]:
        """Return the first few of these entries of a log that a person wrote, which are also its oldest."""
        most = list_limits.UNSENT_ENTRIES
        pages = (self._ledger.log_entries(key, first, min(span.stop - first, most)) for first in span[::most])
        return islice((row.entry for page in pages for row in page if row.entry.kind not in _UNCOUNTED), most)
