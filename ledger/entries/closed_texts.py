"""Checks a store's note of which texts are closed against the orders to erase. Every index follows that note."""

from collections.abc import Iterator
from typing import cast

from keys.signing import PublicKey
from ledger.entries.eraser import CLOSED, GONE, NAMED, Eraser
from ledger.entries.ledger import Ledger
from ledger.storage import Reader, Writer
from ledger.storage.damage import Undamaged
from ledger.storage.layout import LogState, is_stored_kind
from protocol.codec import unpack_row
from protocol.entry import EntryId


def list_named_texts(view: Reader) -> Iterator[tuple[EntryId, bytes]]:
    """Yield the id and state (see `eraser.py`) of each text that an order to erase names, or that is closed."""
    for meta_key, status in view.scan("meta", GONE, GONE + b"\xff" * 33):
        if len(status) > 1 or status[:1] == CLOSED:
            yield EntryId(meta_key[len(GONE) :]), status[:1]


def find_wrongly_closed(ledger: Ledger) -> list[EntryId]:
    """Return the texts that are hidden without a valid order, or shown in spite of one. Cost: 1 us an entry."""
    with ledger.storage.read() as view:
        scratch = _WithoutErasureStates(view)
        eraser = Eraser(cast("Writer", scratch), lambda key: cast("LogState", ledger.log(PublicKey(key))))
        for place, id_and_row in scratch.scan("rows"):
            if is_stored_kind(id_and_row, "erasure") and isinstance(body := unpack_row(id_and_row[32:])[4], bytes):
                eraser.heard(place, body)
        eraser.due(ledger.authority, ledger.all_acts)
        stored = dict(list_named_texts(view))
    ordered = {key[len(GONE) :] for key, status in scratch.states.items() if len(status) > 1 and status[:1] != NAMED}
    hidden = [entry_id for entry_id, state in stored.items() if state == CLOSED and entry_id not in ordered]
    shown_ids = [EntryId(entry_id) for entry_id in ordered if stored.get(EntryId(entry_id), NAMED) == NAMED]
    return sorted([*hidden, *shown_ids])


class _WithoutErasureStates(Undamaged):
    """A view in which `Eraser` starts from nothing, and writes its states to memory."""

    def __init__(self, view: Reader) -> None:
        super().__init__(view)
        self.states: dict[bytes, bytes] = {}

    def get(self, table: str, key: bytes) -> bytes | None:
        return self.states.get(key) if table == "meta" and key.startswith(GONE) else super().get(table, key)

    def put(self, _table: str, key: bytes, value: bytes) -> None:
        self.states[key] = value
