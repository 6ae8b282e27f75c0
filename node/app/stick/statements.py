"""Keeps the newest word of each node that came by stick, and creates this node's next word."""

from collections.abc import Callable, Iterable
from contextlib import suppress
from hashlib import sha256
from random import Random
from typing import Final

from keys.errors import FormatError
from keys.files import replace_file
from keys.signing import PublicKey
from ledger.entries.late_bodies import wanted
from ledger.entries.ledger import Ledger
from node.files.store import FileStore
from node.home import Home
from node.home.sureness import may_assure_others
from protocol.codec import decode, encode
from protocol.limits import SEQ_MAX, STICK_FILES_MAX, STICK_SPANS_MAX
from protocol.stick_word import (
    PRINT_BYTES,
    SignedWord,
    Word,
    encode_word,
    pack_heads,
    pack_spans,
    pack_words,
    read_word,
    unpack_hashes,
    unpack_words,
)

_FILE: Final = "stick-words"


class KnownWords:
    """The words of the valid nodes, kept in a file of the home. If that is lost, the next stick is merely fuller."""

    def __init__(self, home: Home, ledger: Ledger, me: PublicKey) -> None:
        self._path = home.path / _FILE
        self._home = home
        self._me = me
        self._newest: dict[PublicKey, SignedWord] = {}
        self.took: set[bytes] = set()  # sealed files that came by stick; if one is missing now, it was erased
        with suppress(OSError, FormatError):
            raw = self._path.read_bytes()
            stored = value if isinstance(value := decode(raw, size_max=len(raw)), list) else []
            took, *parts = [part for part in stored if isinstance(part, bytes)] or [b""]
            self.took = unpack_hashes(took)
            for part in parts:
                self.hear(unpack_words(part), ledger)

    def hear(self, words: Iterable[SignedWord], ledger: Ledger) -> None:
        """Keep each word that is newer than the known one, and is signed by a valid node."""
        for signed in words:
            node = signed.word.node
            is_newer = node not in self._newest or signed.word.serial > self._newest[node].word.serial
            if is_newer and (node == self._me or ledger.authority.is_node(node)) and signed.holds(ledger.network_id):
                self._newest[node] = signed

    def forget_revoked(self, ledger: Ledger) -> None:
        """Drop the words of nodes that have been revoked."""
        is_valid_node = ledger.authority.is_node
        self._newest = {
            node: signed for node, signed in self._newest.items() if node == self._me or is_valid_node(node)
        }

    def others(self) -> dict[PublicKey, Word]:
        """Return the word of each other node."""
        return {node: signed.word for node, signed in self._newest.items() if node != self._me}

    def offered(self) -> set[bytes]:
        """Return the sealed files that other nodes offer now."""
        return {list_hash for word in self.others().values() for list_hash in unpack_hashes(word.offers)}

    def own_log_size(self) -> int:
        """Return the largest size of this node's log that any word reports."""
        return max((signed.word.holding().get(self._me, (0, b""))[0] for signed in self._newest.values()), default=0)

    def make_own_word(
        self, ledger: Ledger, store: FileStore, attached: Iterable[bytes], now_ms: int, sign: Callable[[bytes], bytes]
    ) -> None:
        """Create this node's next word. `attached` has the files of unencrypted entries; `sign` signs a digest."""
        previous = self._newest.get(self._me)
        serial = min(SEQ_MAX, max(now_ms, 0 if previous is None else previous.word.serial + 1))
        holding = {head.key: (head.size, (head.id or b"")[:PRINT_BYTES]) for head in ledger.heads if head.size}
        lacking = [list_hash for list_hash in attached if not store.is_whole(list_hash)]
        word = Word(
            self._me,
            serial,
            now_ms,
            max(ledger.heads.get(self._me).size, self.own_log_size()),
            pack_heads(holding),
            pack_spans(wanted(ledger, 0)[0][:STICK_SPANS_MAX]),
            _pack_sample(lacking, serial),
            _pack_sample(store.pinned(), serial),
            _pack_sample(self.took & self.offered(), serial),
            unsure=not may_assure_others(self._home),
        )
        raw = encode_word(word)
        self._newest[self._me] = read_word(sign(sha256(raw).digest()) + raw)

    def parts(self) -> list[bytes]:
        """Return all words, packed for a stick, with this node's first."""
        return list(
            pack_words(self._newest[node] for node in sorted(self._newest, key=lambda key: (key != self._me, key)))
        )

    def save(self) -> None:
        """Write the words to the home. Raises OSError."""
        replace_file(self._path, encode([b"".join(sorted(self.took)), *self.parts()]))


def _pack_sample(hashes: Iterable[bytes], serial: int) -> bytes:
    """Pack as many hashes as a word holds. The sample differs each time, so files that nobody has block no others."""
    ordered = sorted(hashes)
    return b"".join(sorted(Random(serial).sample(ordered, min(len(ordered), STICK_FILES_MAX))))
