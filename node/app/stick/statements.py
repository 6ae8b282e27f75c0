"""The newest word of each node that a stick has told of, kept in the home; and this node's own next word."""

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
from protocol.codec import decode, encode
from protocol.limits import SEQ_MAX, STICK_FILES_MAX, STICK_SPANS_MAX
from protocol.stick_word import (
    PRINT_BYTES,
    SignedWord,
    Word,
    encode_word,
    hashes_in,
    pack_heads,
    pack_spans,
    pack_words,
    read_word,
    unpack_words,
)

_FILE: Final = "stick-words"


class KnownWords:
    """The words of the nodes that count in `ledger`. A lost or damaged file costs one fuller stick."""

    def __init__(self, home: Home, ledger: Ledger, me: PublicKey) -> None:
        self._path = home.path / _FILE
        self._me = me
        self._newest: dict[PublicKey, SignedWord] = {}
        self.took: set[bytes] = set()  # sealed files that came by stick: one that is gone since was erased
        with suppress(OSError, FormatError):
            raw = self._path.read_bytes()
            kept = value if isinstance(value := decode(raw, size_max=len(raw)), list) else []
            took, *parts = [item for item in kept if isinstance(item, bytes)] or [b""]
            self.took = hashes_in(took)
            for part in parts:
                self.hear(unpack_words(part), ledger)

    def hear(self, words: Iterable[SignedWord], ledger: Ledger) -> None:
        """Keep those that are newer than what is known, and signed by a node that counts."""
        for one in words:
            node = one.word.node
            is_newer = node not in self._newest or one.word.serial > self._newest[node].word.serial
            if is_newer and (node == self._me or ledger.authority.is_node(node)) and one.holds(ledger.network_id):
                self._newest[node] = one

    def forget_ended(self, ledger: Ledger) -> None:
        """Drop the words of nodes that were revoked since."""
        counts = ledger.authority.is_node
        self._newest = {node: one for node, one in self._newest.items() if node == self._me or counts(node)}

    def others(self) -> dict[PublicKey, Word]:
        """The word of each other node."""
        return {node: one.word for node, one in self._newest.items() if node != self._me}

    def offered(self) -> set[bytes]:
        """The sealed files that other nodes offer now."""
        return {known for word in self.others().values() for known in hashes_in(word.offers)}

    def own_log_size(self) -> int:
        """How far this node's own log goes by anybody's word."""
        return max((one.word.holding().get(self._me, (0, b""))[0] for one in self._newest.values()), default=0)

    def speak(
        self, ledger: Ledger, store: FileStore, attached: Iterable[bytes], now_ms: int, sign: Callable[[bytes], bytes]
    ) -> None:
        """Make this node's next word. attached: the files that entries attach in plain. sign: of a digest."""
        before = self._newest.get(self._me)
        serial = min(SEQ_MAX, max(now_ms, 0 if before is None else before.word.serial + 1))
        holding = {head.key: (head.size, (head.id or b"")[:PRINT_BYTES]) for head in ledger.heads if head.size}
        lacking = [known for known in attached if not store.is_whole(known)]
        word = Word(
            self._me,
            serial,
            now_ms,
            max(ledger.heads.get(self._me).size, self.own_log_size()),
            pack_heads(holding),
            pack_spans(wanted(ledger, 0)[0][:STICK_SPANS_MAX]),
            _some(lacking, serial),
            _some(store.pinned(), serial),
            _some(self.took & self.offered(), serial),
        )
        raw = encode_word(word)
        self._newest[self._me] = read_word(sign(sha256(raw).digest()) + raw)

    def parts(self) -> list[bytes]:
        """All words, packed; this node's first."""
        return list(pack_words(self._newest[node] for node in sorted(self._newest, key=lambda n: (n != self._me, n))))

    def save(self) -> None:
        """Keep them. Raises OSError."""
        replace_file(self._path, encode([b"".join(sorted(self.took)), *self.parts()]))


def _some(hashes: Iterable[bytes], serial: int) -> bytes:
    """As many as a word takes, and others in the next: files that nobody has must not keep the rest out."""
    listed = sorted(hashes)
    return b"".join(sorted(Random(serial).sample(listed, min(len(listed), STICK_FILES_MAX))))
