"""The files that entries attach in plain, and which other nodes have them."""

from collections.abc import Iterable, Mapping
from typing import TypeAlias

from keys.signing import PublicKey
from ledger.entries.eraser import attachments
from ledger.entries.ledger import Ledger
from ledger.entries.missing_bodies import log_numbered
from ledger.storage.layout import PLACE
from node.files.store import FileStore
from protocol.limits import STICK_FILES_MAX
from protocol.stick_word import Word, hashes_in

Attached: TypeAlias = Mapping[bytes, tuple[PublicKey, int]]  # hash of a file's list -> log and seq of a step with it


def attached_files(ledger: Ledger) -> Attached:
    """Those of steps that count. An erased step attaches none. Cost: 1 us an entry."""
    found = {}
    with ledger.storage.read() as view:
        for known, place in list(attachments(view)):
            number, seq = PLACE.unpack(place)
            log = log_numbered(view, number)
            if log is not None and seq < log.size:
                found[known] = log.key, seq
    return found


def note_holders(ledger: Ledger, store: FileStore, attached: Attached, words: Iterable[Word]) -> None:
    """Note a second copy of each file whose step a node holds without wanting the file. Raises OSError."""
    alone = {
        known
        for known in attached
        if store.has(known) and not ((holder := store.holder(known)) and ledger.authority.is_node(holder))
    }
    for word in words:
        holding, wants = word.holding(), hashes_in(word.wants)
        for known in alone - wants if len(wants) < STICK_FILES_MAX else ():  # else it may want more
            key, seq = attached[known]
            if seq < holding.get(key, (0, b""))[0]:
                store.note_holder(known, word.node)
                alone.remove(known)
