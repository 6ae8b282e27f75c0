"""Tracks the entries that people wrote at this node and that no other node is known to hold.

For each log that was written to here, `outbox.json` in the home stores how much of it another node has confirmed
(`node/daemon/links/delivery_acks.py`). Other nodes' checkpoints count as confirmations too, because a courier's bundle
brings no other reply.
"""

import json
import logging
from collections.abc import Collection
from contextlib import suppress
from heapq import nsmallest
from operator import attrgetter
from typing import Final

from keys.errors import StorageError
from keys.files import replace_file
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from node.api.calls.writing import SentAnswer
from node.home import Home
from node.requests.views.rows import entry_row
from node.requests.views.sources import Sources
from protocol import list_limits
from protocol.entry import Entry
from protocol.frame import Run
from protocol.limits import SEQ_MAX

log = logging.getLogger("hamkor")
_UNCOUNTED: Final = frozenset({"keys", "readers"})  # kinds that only accompany what a person wrote
_BATCH_ENTRIES: Final = 1000


class UnsentEntries:
    """The outbox of one home. Only the process that owns the store may use it."""

    def __init__(self, home: Home, ledger: Ledger) -> None:
        self._path = home.path / "outbox.json"
        self._ledger = ledger
        try:
            stored = json.loads(self._path.read_text(encoding="utf-8"))
            self._confirmed = {PublicKey(bytes.fromhex(key)): max(0, int(size)) for key, size in stored.items()}
        except (OSError, ValueError, AttributeError, TypeError, OverflowError):
            self._confirmed = {}  # counting starts again with the next entry
        self._saved = dict(self._confirmed)

    def add(self, run: Run) -> None:
        """Start tracking a run before it is committed. This writes to the disk only for a log that is new here."""
        size = self._ledger.heads.get(run.key).size
        if self._confirmed.get(run.key, SEQ_MAX) > size and self._ledger.authority.of(run.key) is not None:
            self._confirmed[run.key] = size
            self.save()

    def confirm(self, key: PublicKey, size: int) -> None:
        """Record that another node holds the first `size` entries of a log."""
        if key in self._confirmed:
            self._confirmed[key] = max(size, self._confirmed[key])

    def unconfirmed(self) -> dict[PublicKey, range]:
        """Return the seqs of each log that no node has confirmed."""
        spans = {key: range(size, self._ledger.heads.get(key).size) for key, size in self._confirmed.items()}
        return {key: span for key, span in spans.items() if span}

    def save(self) -> None:
        """Write any changes to the disk. If it is full, only the count after a restart is affected."""
        if self._saved == self._confirmed:
            return
        text = json.dumps({key.hex(): size for key, size in sorted(self._confirmed.items())})
        try:
            replace_file(self._path, f"{text}\n".encode())
            self._saved = dict(self._confirmed)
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
        count, oldest = 0, list[Entry]()
        for key, span in self.unconfirmed().items():
            for first in span[::_BATCH_ENTRIES]:
                rows = self._ledger.log_entries(key, first, min(span.stop - first, _BATCH_ENTRIES))
                written = [row.entry for row in rows if row.entry.kind not in _UNCOUNTED]
                count += len(written)
                oldest = nsmallest(list_limits.UNSENT_ENTRIES, [*oldest, *written], key=attrgetter("time_ms"))
        authority = self._ledger.authority
        answer: SentAnswer = {
            "unsent": count,
            "linked": [
                {"name": owner.name, "unit": authority.unit_of(key), "agency": owner.agency, "holds": key in holders}
                for key in sorted(linked)
                if (owner := authority.of(key)) is not None
            ],
            "not_heard": sources.absent(),
            "unit": authority.unit_of(sources.me) if sources.me is not None else "",
        }
        if named:
            views = (entry_row(self._ledger, entry) for entry in oldest)
            answer["first"] = [{"short": view["short"], "kind": view["kind"], "type": view["type"]} for view in views]
        return answer
