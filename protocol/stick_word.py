"""A node's word on a stick: what it held when the stick was there, signed by it (SPEC.md 21.2).

    words = 00 signed* | 01 zstd(signed*)           signed = u32 length, signature (64), canonical map

Words name the same logs, so several are compressed together. A word changes nothing in a ledger: it only tells other
nodes what to put on a stick.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from hashlib import sha256
from struct import Struct
from typing import Final, TypeAlias

import zstandard

from keys.errors import FormatError
from keys.signing import SIGNATURE_BYTES, PublicKey, SigningKey, verify
from protocol.codec import Value, decode, encode
from protocol.limits import SEQ_MAX, STICK_FILES_MAX, STICK_SPANS_MAX, STICK_WORDS_BYTES_MAX, TIME_MS_MAX
from protocol.shape import mapping, number, public_key

PRINT_BYTES: Final = 8  # of the id of a log's last entry
_HEAD: Final = Struct(">32sQ8s")
_SPAN: Final = Struct(">32sQQ")
_HASH_BYTES: Final = 32
_PURPOSE: Final = b"hamkor/stick/word/1\x00"
_PLAIN, _ZSTD = b"\x00", b"\x01"
_PART_BYTES: Final = 2 * 1024 * 1024  # of words, at which a writer begins another part: zstd looks back so far

Holding: TypeAlias = Mapping[PublicKey, tuple[int, bytes]]  # log -> its size, and the print of its last entry


@dataclass(frozen=True, slots=True)
class Word:
    """What a node says. Its lists stay packed, since a node keeps the word of every visitor."""

    node: PublicKey
    serial: int  # of two words of a node the greater holds
    time_ms: int  # by its clock
    signed: int  # how far its own log goes, here or by anybody's word: checkpoints before that are older
    heads: bytes = b""  # `pack_heads`
    bodies: bytes = b""  # `pack_spans`: entries that it holds without their bodies
    wants: bytes = b""  # hashes of the lists of files that its entries attach in plain, and that it lacks
    offers: bytes = b""  # the same of the sealed files that were attached there
    took: bytes = b""  # the same of the offered files that it has, or had

    def holding(self) -> dict[PublicKey, tuple[int, bytes]]:
        """How far it held each log."""
        return {PublicKey(key): (size, last) for key, size, last in _HEAD.iter_unpack(self.heads)}

    def spans(self) -> list[tuple[PublicKey, int, int]]:
        """Log, first seq and end of each stretch of `bodies`."""
        return [(PublicKey(key), first, end) for key, first, end in _SPAN.iter_unpack(self.bodies)]


@dataclass(frozen=True, slots=True)
class SignedWord:
    """A word as it travels. Nothing in it is checked yet but its shape."""

    word: Word
    raw: bytes  # the signature, then the map

    def holds(self, network_id: bytes) -> bool:
        """Whether its node signed it for this network."""
        message = _signed_bytes(network_id, sha256(self.raw[SIGNATURE_BYTES:]).digest())
        return verify(self.word.node, message, self.raw[:SIGNATURE_BYTES])


def pack_heads(holding: Holding) -> bytes:
    """`Word.heads`."""
    return b"".join(_HEAD.pack(key, *holding[key]) for key in sorted(holding))


def pack_spans(spans: Iterable[tuple[PublicKey, int, int]]) -> bytes:
    """`Word.bodies`."""
    return b"".join(_SPAN.pack(*span) for span in spans)


def hashes_in(packed: bytes) -> set[bytes]:
    """The hashes in `Word.wants`, `offers` or `took`."""
    return {packed[at : at + _HASH_BYTES] for at in range(0, len(packed), _HASH_BYTES)}


def encode_word(word: Word) -> bytes:
    """The map, which stands after its signature."""
    return encode({name: getattr(word, name) for name in Word.__dataclass_fields__})


def word_signature(key: SigningKey, network_id: bytes, digest: bytes) -> bytes:
    """A node's signature on the word whose map has this SHA-256."""
    return key.sign(_signed_bytes(network_id, digest))


def _signed_bytes(network_id: bytes, digest: bytes) -> bytes:
    return _PURPOSE + network_id + digest


def read_word(raw: bytes) -> SignedWord:
    """The word in a signature and a map; other names in it are a newer program's. Raises FormatError."""
    fields = mapping(decode(raw[SIGNATURE_BYTES:], size_max=STICK_WORDS_BYTES_MAX), "a word")
    word = Word(
        public_key(fields, "node"),
        number(fields, "serial", 0, SEQ_MAX),
        number(fields, "time_ms", 0, TIME_MS_MAX),
        number(fields, "signed", 0, SEQ_MAX),
        _items(fields, "heads", _HEAD.size, STICK_WORDS_BYTES_MAX // _HEAD.size),
        _items(fields, "bodies", _SPAN.size, STICK_SPANS_MAX),
        *(_items(fields, name, _HASH_BYTES, STICK_FILES_MAX) for name in ("wants", "offers", "took")),
    )
    sizes = [size for _, size, _ in _HEAD.iter_unpack(word.heads)] + [max(span[1:]) for span in word.spans()]
    if max(sizes, default=0) > SEQ_MAX:
        raise FormatError("a word names more entries than a log can have")
    return SignedWord(word, raw)


def _items(fields: Mapping[str, Value], name: str, size: int, most: int) -> bytes:
    value = fields.get(name)
    if not isinstance(value, bytes) or len(value) % size or len(value) > most * size:
        raise FormatError("{name} is at most {most} items of {size} bytes", name=name, most=most, size=size)
    return value


def pack_words(words: Iterable[SignedWord]) -> Iterator[bytes]:
    """The contents of the parts that hold these words."""
    plain = b""
    for word in words:
        if plain and len(plain) + len(word.raw) > _PART_BYTES:
            yield _ZSTD + zstandard.compress(plain)
            plain = b""
        plain += len(word.raw).to_bytes(4, "big") + word.raw
    if plain:
        yield _ZSTD + zstandard.compress(plain)


def unpack_words(content: bytes) -> Iterator[SignedWord]:
    """The words in one part. Raises FormatError. Memory: twice STICK_WORDS_BYTES_MAX."""
    plain, at = _unpacked(content), 0
    while at < len(plain):
        start, at = at + 4, at + 4 + int.from_bytes(plain[at : at + 4], "big")
        if at > len(plain):
            raise FormatError("a word is cut short")
        yield read_word(plain[start:at])


def _unpacked(content: bytes) -> bytes:
    flag, content = content[:1], content[1:]
    if flag == _PLAIN and len(content) <= STICK_WORDS_BYTES_MAX:
        return content
    try:
        if flag == _ZSTD:
            size = zstandard.get_frame_parameters(content).content_size
            if 0 < size <= STICK_WORDS_BYTES_MAX:
                return zstandard.ZstdDecompressor().decompress(content, allow_extra_data=False)
            if size == 0 and _is_empty_frame(content):
                return b""
    except zstandard.ZstdError as error:
        raise FormatError("the compressed words are damaged: {error}", error=error) from None
    raise FormatError("words are plain or compressed, and at most {most} bytes", most=STICK_WORDS_BYTES_MAX)


def _is_empty_frame(content: bytes) -> bool:
    """For a frame that states 0 bytes, which the library's `decompress` would believe without reading it."""
    reader = zstandard.ZstdDecompressor().decompressobj()
    is_empty = content.startswith(zstandard.FRAME_HEADER) and not reader.decompress(content)
    return is_empty and reader.eof and not reader.unused_data
