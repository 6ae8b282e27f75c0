"""A node's word on a stick: what it held when the stick was there, signed by it (SPEC.md 21.2).

    words = 00 signed* | 01 zstd(signed*)           signed = u32 length, signature (64), canonical map

Words name the same logs, so several are compressed together. A word changes nothing in a ledger: it only tells other
nodes what to put on a stick.
"""

from collections.abc import Iterable, Iterator, Mapping
from compression import zstd
from dataclasses import dataclass
from hashlib import sha256
from struct import Struct
from typing import Final

from keys.errors import FormatError
from keys.signing import SIGNATURE_BYTES, PublicKey, SigningKey, verify
from protocol.codec import Value, decode, encode
from protocol.limits import SEQ_MAX, STICK_FILES_MAX, STICK_SPANS_MAX, STICK_WORDS_BYTES_MAX, TIME_MS_MAX
from protocol.shape import mapping, number, public_key
from protocol.zstd_frame import decompress, read_header

PRINT_BYTES: Final = 8  # of the id of a log's last entry
_HEAD: Final = Struct(">32sQ8s")
_SPAN: Final = Struct(">32sQQ")
_HASH_BYTES: Final = 32
_PURPOSE: Final = b"hamkor/stick/word/1\x00"
_PLAIN, _ZSTD = b"\x00", b"\x01"
_PART_BYTES: Final = 2 * 1024 * 1024  # of words, at which a writer begins another part: zstd looks back so far

type Holding = Mapping[PublicKey, tuple[int, bytes]]  # log -> its size, and the print of its last entry


@dataclass(frozen=True, slots=True)
class Word:
    """A node's statement of what it holds. The lists stay packed, since a node stores one from every visitor."""

    node: PublicKey
    serial: int  # of two words by one node, the one with the greater serial applies
    time_ms: int  # by its clock
    signed: int  # the size of its own log, here or in anybody's word: checkpoints before that are older
    heads: bytes = b""  # `pack_heads`
    bodies: bytes = b""  # `pack_spans`: entries that it holds without their bodies
    wants: bytes = b""  # hashes of the chunk lists of files that its unsealed entries attach, and that it lacks
    offers: bytes = b""  # hashes of the chunk lists of the sealed files that were attached at this node
    took: bytes = b""  # hashes of the chunk lists of the offered files that it has, or had
    unsure: bool = False  # it may lack entries without knowing, as a restored node does

    def holding(self) -> dict[PublicKey, tuple[int, bytes]]:
        """Return, for each log, the size that the node held and the print of its last entry."""
        return {PublicKey(key): (size, id_print) for key, size, id_print in _HEAD.iter_unpack(self.heads)}

    def spans(self) -> list[tuple[PublicKey, int, int]]:
        """Return (log, first seq, end) for each range of entries that the node holds without bodies."""
        return [(PublicKey(key), first, end) for key, first, end in _SPAN.iter_unpack(self.bodies)]


@dataclass(frozen=True, slots=True)
class SignedWord:
    """A word with its signed bytes. Only its shape has been checked."""

    word: Word
    raw: bytes  # the signature, then the map

    def holds(self, network_id: bytes) -> bool:
        """Return whether the word's node signed it for this network."""
        message = _signed_bytes(network_id, sha256(self.raw[SIGNATURE_BYTES:]).digest())
        return verify(self.word.node, message, self.raw[:SIGNATURE_BYTES])


def pack_heads(holding: Holding) -> bytes:
    """Pack the size and print of each log into the bytes of `Word.heads`."""
    return b"".join(_HEAD.pack(key, *holding[key]) for key in sorted(holding))


def pack_spans(spans: Iterable[tuple[PublicKey, int, int]]) -> bytes:
    """Pack (log, first seq, end) ranges into the bytes of `Word.bodies`."""
    return b"".join(_SPAN.pack(*span) for span in spans)


def unpack_hashes(packed: bytes) -> set[bytes]:
    """Unpack the hashes in `Word.wants`, `Word.offers` or `Word.took`."""
    return {packed[start : start + _HASH_BYTES] for start in range(0, len(packed), _HASH_BYTES)}


def encode_word(word: Word) -> bytes:
    """Encode a word as the canonical map that follows its signature."""
    names = (name for name in Word.__dataclass_fields__ if name != "unsure" or word.unsure)
    return encode({name: getattr(word, name) for name in names})


def sign_word(key: SigningKey, network_id: bytes, digest: bytes) -> bytes:
    """Sign the word whose encoded map has the SHA-256 `digest`."""
    return key.sign(_signed_bytes(network_id, digest))


def _signed_bytes(network_id: bytes, digest: bytes) -> bytes:
    return _PURPOSE + network_id + digest


def read_word(raw: bytes) -> SignedWord:
    """Parse a signature followed by a word's map, ignoring fields that a newer program added. Raises FormatError."""
    fields = mapping(decode(raw[SIGNATURE_BYTES:], size_max=STICK_WORDS_BYTES_MAX), "a node summary")
    word = Word(
        public_key(fields, "node"),
        number(fields, "serial", 0, SEQ_MAX),
        number(fields, "time_ms", 0, TIME_MS_MAX),
        number(fields, "signed", 0, SEQ_MAX),
        _parse_packed(fields, "heads", _HEAD.size, STICK_WORDS_BYTES_MAX // _HEAD.size),
        _parse_packed(fields, "bodies", _SPAN.size, STICK_SPANS_MAX),
        _parse_packed(fields, "wants", _HASH_BYTES, STICK_FILES_MAX),
        _parse_packed(fields, "offers", _HASH_BYTES, STICK_FILES_MAX),
        _parse_packed(fields, "took", _HASH_BYTES, STICK_FILES_MAX),
        fields.get("unsure") is True,
    )
    sizes = [size for _, size, _ in _HEAD.iter_unpack(word.heads)] + [max(span[1:]) for span in word.spans()]
    if max(sizes, default=0) > SEQ_MAX:
        raise FormatError("a node summary lists more entries than a log can have")
    return SignedWord(word, raw)


def _parse_packed(fields: Mapping[str, Value], name: str, size: int, most: int) -> bytes:
    """Return the field `name`, which must be at most `most` joined items of `size` bytes. Raises FormatError."""
    value = fields.get(name)
    if not isinstance(value, bytes) or len(value) % size or len(value) > most * size:
        raise FormatError("{name} must be at most {most} items of {size} bytes", name=name, most=most, size=size)
    return value


def pack_words(words: Iterable[SignedWord]) -> Iterator[bytes]:
    """Yield the compressed contents of the parts that hold these words."""
    uncompressed = b""
    for word in words:
        if uncompressed and len(uncompressed) + len(word.raw) > _PART_BYTES:
            yield _ZSTD + zstd.compress(uncompressed)
            uncompressed = b""
        uncompressed += len(word.raw).to_bytes(4, "big") + word.raw
    if uncompressed:
        yield _ZSTD + zstd.compress(uncompressed)


def unpack_words(content: bytes) -> Iterator[SignedWord]:
    """Yield the words in one part. Raises FormatError. Memory: twice STICK_WORDS_BYTES_MAX."""
    uncompressed, offset = _decompress(content), 0
    while offset < len(uncompressed):
        start, offset = offset + 4, offset + 4 + int.from_bytes(uncompressed[offset : offset + 4], "big")
        if offset > len(uncompressed):
            raise FormatError("a node summary is truncated")
        yield read_word(uncompressed[start:offset])


def _decompress(content: bytes) -> bytes:
    """Return a part's words, decompressed if its first byte says so, within the size limit. Raises FormatError."""
    flag, content = content[:1], content[1:]
    if flag == _PLAIN and len(content) <= STICK_WORDS_BYTES_MAX:
        return content
    try:
        if flag == _ZSTD:
            size = read_header(content).size_bytes
            if size is not None and size <= STICK_WORDS_BYTES_MAX:
                return decompress(content, size)
    except zstd.ZstdError as error:
        raise FormatError("the compressed node summaries are damaged: {error}", error=error) from None
    raise FormatError(
        "node summaries must be uncompressed or zstd, and at most {most} bytes", most=STICK_WORDS_BYTES_MAX
    )
