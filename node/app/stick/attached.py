"""Finds the files that unencrypted entries attach, and notes which other nodes have them."""

from collections.abc import Iterable, Mapping

from keys.signing import PublicKey
from ledger.entries.eraser import scan_attachments
from ledger.entries.ledger import Ledger
from ledger.entries.missing_bodies import log_numbered
from ledger.storage.layout import PLACE
from node.files.store import FileStore
from protocol.limits import STICK_FILES_MAX
from protocol.stick_word import Word, unpack_hashes

# hash of a file's chunk list -> log and seq of a step that attaches it
type Attached = Mapping[bytes, tuple[PublicKey, int]]


def attached_files(ledger: Ledger) -> Attached:
    """Return the files that valid steps attach. An erased step attaches none. Cost: 1 us an entry."""
    attached = {}
    with ledger.storage.read() as view:
        for list_hash, place in list(scan_attachments(view)):
            number, seq = PLACE.unpack(place)
            log = log_numbered(view, number)
            if log is not None and seq < log.size:
                attached[list_hash] = log.key, seq
    return attached


def note_holders(ledger: Ledger, store: FileStore, attached: Attached, words: Iterable[Word]) -> None:
    """Note that another node has a file, if it holds the attaching step and does not ask for the file.

    Raises OSError.
    """

    def has_other_holder(list_hash: bytes) -> bool:
        holder = store.holder(list_hash)
        return bool(holder and ledger.authority.is_node(holder))

    only_here = {list_hash for list_hash in attached if store.has(list_hash) and not has_other_holder(list_hash)}
    for word in words:
        holding, wants = word.holding(), unpack_hashes(word.wants)
        if len(wants) >= STICK_FILES_MAX:
            continue  # a full list may be incomplete
        for list_hash in only_here - wants:
            key, seq = attached[list_hash]
            if seq < holding.get(key, (0, b""))[0]:
                store.note_holder(list_hash, word.node)
                only_here.remove(list_hash)
