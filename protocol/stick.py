"""The file on a stick: parts, sealed for the nodes of one network (SPEC.md 21).

    file    = ephemeral key (32)  box (48) x 2^n  segment*
    box     = (15 zeros, u8 n, the file's key) XOR what its reader and the ephemeral key agree on
    segment = up to 65,520 bytes of the text, encrypted; its number is its nonce
    text    = (u32 length, u8 kind, content)*  u32 0  zeros, so that the file has a padded size

Nothing in the file reveals that it is hamkor's, or exactly how many nodes can read it. The encryption protects a lost
stick and detects damage, but does not show who wrote the file. Each part is authenticated separately: words and
entries by their signatures, chunks by their hashes.

Memory: the boxes, one segment and one part.
"""

from collections.abc import Callable, Collection, Iterator
from enum import IntEnum
from typing import BinaryIO, Final

from keys.entropy import Entropy
from keys.errors import FormatError
from keys.sealing import (
    NONCE_BYTES,
    SECRET_BYTES,
    TAG_BYTES,
    compute_shared_secret,
    decrypt,
    derive_sealing_private,
    derive_x25519_public,
    derived,
    encrypt,
    sealing_public,
)
from keys.signing import PublicKey, SigningKey
from protocol.limits import STICK_BOXES_MAX, STICK_BYTES_MAX, STICK_BYTES_MIN, STICK_PART_BYTES_MAX
from protocol.sealed_body import padded_size

EPHEMERAL_BYTES: Final = 32
UNFINISHED: Final = bytes(EPHEMERAL_BYTES)  # in place of the ephemeral key: being written, or being removed
PART_HEAD_BYTES: Final = 5
_BOX_BYTES: Final = 48
_TAG_BYTES: Final = 15
_BOXES_MIN: Final = 8
_SEGMENT_BYTES: Final = 64 * 1024
_TEXT_BYTES: Final = _SEGMENT_BYTES - TAG_BYTES
_END: Final = bytes(4)
_PURPOSE: Final = b"hamkor/stick/box/1\x00"

type BoxPad = Callable[[bytes], bytes | None]  # `box_pad` with a node's key and network


class PartKind(IntEnum):
    """The kind of content in a part. A reader skips unknown kinds."""

    WORDS = 1  # `stick_word.py`
    FRAME = 2
    FORK = 3  # a `fork` message
    FILE = 4  # the chunk list of an attached file
    CHUNK = 5  # a chunk of the file whose list came last


def box_pad(key: SigningKey, network_id: bytes, ephemeral: bytes) -> bytes | None:
    """Return the 48 bytes that mask a node's box in the file with this ephemeral key; None if that is no usable key."""
    return _derive_pad(compute_shared_secret(derive_sealing_private(key), ephemeral), network_id, ephemeral, key.public)


def _derive_pad(secret: bytes | None, network_id: bytes, ephemeral: bytes, reader: PublicKey) -> bytes | None:
    return None if secret is None else derived(secret, _PURPOSE + network_id + ephemeral + reader, _BOX_BYTES)


def _xor(content: bytes, pad: bytes) -> bytes:
    return bytes(content_byte ^ pad_byte for content_byte, pad_byte in zip(content, pad, strict=True))


def padded_file_size(size_bytes: int) -> int:
    """Return the size to which a file is padded."""
    return max(STICK_BYTES_MIN, padded_size(size_bytes))


def largest_file_size(room_bytes: int) -> int:
    """Return the largest padded file size that fits in `room_bytes`, or 0 if none does."""
    size = min(room_bytes, STICK_BYTES_MAX)
    if size < STICK_BYTES_MIN:
        return 0
    exponent = size.bit_length() - 1
    return size & -(1 << (exponent - exponent.bit_length()))


class StickWriter:
    """Writes one file through `write`, with UNFINISHED at its start.

    After `close` the caller puts `ephemeral` there: until then nobody can read the file.
    room_bytes: the most that the file may take. Raises FormatError on too many readers.
    """

    def __init__(
        self,
        write: Callable[[bytes], object],
        network_id: bytes,
        readers: Collection[PublicKey],
        entropy: Entropy,
        room_bytes: int = STICK_BYTES_MAX,
    ) -> None:
        if len(readers) > STICK_BOXES_MAX:
            raise FormatError("a USB drive can be sealed for at most {most} nodes", most=STICK_BOXES_MAX)
        private, self._key = entropy(SECRET_BYTES), entropy(SECRET_BYTES)
        self.ephemeral = derive_x25519_public(private)
        exponent = (max(_BOXES_MIN, len(readers)) - 1).bit_length()
        content, boxes = bytes(_TAG_BYTES) + bytes([exponent]) + self._key, []
        for reader in sorted(readers):
            public = sealing_public(reader)
            pad = _derive_pad(public and compute_shared_secret(private, public), network_id, self.ephemeral, reader)
            boxes += [] if pad is None else [_xor(content, pad)]
        boxes += [entropy(_BOX_BYTES) for _ in range((1 << exponent) - len(boxes))]
        self._write = write
        self._head_bytes = EPHEMERAL_BYTES + _BOX_BYTES * len(boxes)
        self._text_bytes_max = self._text_bytes_in(largest_file_size(room_bytes))
        self._text_bytes = 0
        self._segments = 0
        self._buffer = b""  # less than a segment
        write(UNFINISHED + b"".join(sorted(boxes)))

    @property
    def room_bytes(self) -> int:
        """The largest content that the next part may have; negative if no further part fits."""
        return self._text_bytes_max - self._text_bytes - PART_HEAD_BYTES - len(_END)

    def add(self, kind: int, content: bytes) -> bool:
        """Append one part and return True. If it does not fit, write nothing and return False."""
        if len(content) > min(self.room_bytes, STICK_PART_BYTES_MAX - 1):
            return False
        self._append_text((1 + len(content)).to_bytes(4, "big") + bytes([kind]) + content)
        return True

    def close(self) -> int:
        """Write the end mark and the padding, and return the size of the file."""
        self._append_text(_END)
        size = padded_file_size(self._head_bytes + self._text_bytes + TAG_BYTES * -(-self._text_bytes // _TEXT_BYTES))
        while zeros := min(_TEXT_BYTES, self._text_bytes_in(size) - self._text_bytes):
            self._append_text(bytes(zeros))
        if self._buffer:
            self._write_segment(self._buffer)
        return size

    def _text_bytes_in(self, size: int) -> int:
        """Return how many bytes of text a file of this padded size holds. Its last segment has at least 96 bytes."""
        sealed = max(0, size - self._head_bytes)
        return sealed - TAG_BYTES * -(-sealed // _SEGMENT_BYTES)

    def _append_text(self, raw: bytes) -> None:
        """Add `raw` to the text, and encrypt and write each segment that is now full."""
        self._text_bytes += len(raw)
        text = self._buffer + raw
        full_bytes = len(text) - len(text) % _TEXT_BYTES
        for start in range(0, full_bytes, _TEXT_BYTES):
            self._write_segment(text[start : start + _TEXT_BYTES])
        self._buffer = text[full_bytes:]

    def _write_segment(self, text: bytes) -> None:
        self._write(encrypt(self._key, self._segments.to_bytes(NONCE_BYTES, "big"), self.ephemeral, text))
        self._segments += 1


class OpenedStick:
    """A file whose key is known. `open_stick` makes one."""

    def __init__(self, stream: BinaryIO, ephemeral: bytes, key: bytes, head_bytes: int) -> None:
        self._stream = stream
        self._ephemeral = ephemeral
        self._key = key
        self._head_bytes = head_bytes

    def parts(self) -> Iterator[tuple[int, bytes]]:
        """Yield the kind and content of each part, in order. Only one iteration may run at a time.

        Raises FormatError if the file is damaged or truncated. The parts yielded before that are intact.
        """
        segments, text = self._segments(), bytearray()

        def take(size: int) -> bytes:
            while len(text) < size:
                text.extend(next(segments))
            content = bytes(text[:size])
            del text[:size]
            return content

        while size := int.from_bytes(take(4), "big"):
            if size > STICK_PART_BYTES_MAX:
                raise FormatError("it declares a part of {size} bytes", size=size)
            yield take(1)[0], take(size - 1)

    def _segments(self) -> Iterator[bytes]:
        """Yield the decrypted segments. Raises FormatError at a damaged segment, and at the end of the file."""
        self._stream.seek(self._head_bytes)
        number = 0
        while True:
            sealed, nonce = self._stream.read(_SEGMENT_BYTES), number.to_bytes(NONCE_BYTES, "big")
            text = decrypt(self._key, nonce, self._ephemeral, sealed) if len(sealed) > TAG_BYTES else None
            if text is None:
                offset = self._head_bytes + number * _SEGMENT_BYTES
                raise FormatError("it is altered or truncated after byte {where}", where=offset)
            yield text
            number += 1


def open_stick(stream: BinaryIO, pad_of: BoxPad) -> OpenedStick | None:
    """Open a stick's file with a node's `pad_of`. Return None if it has no box for that node, or is another file."""
    stream.seek(0)
    ephemeral = stream.read(EPHEMERAL_BYTES)
    pad = pad_of(ephemeral) if len(ephemeral) == EPHEMERAL_BYTES else None
    if pad is None:
        return None
    boxes = stream.read(_BOX_BYTES * STICK_BOXES_MAX)
    offset = boxes.find(pad[:_TAG_BYTES])
    while offset > 0 and offset % _BOX_BYTES:
        offset = boxes.find(pad[:_TAG_BYTES], offset + 1)
    if offset < 0 or offset + _BOX_BYTES > len(boxes):
        return None
    exponent, *key = _xor(boxes[offset : offset + _BOX_BYTES], pad)[_TAG_BYTES:]
    if not _BOXES_MIN <= 1 << exponent <= STICK_BOXES_MAX:
        return None
    return OpenedStick(stream, ephemeral, bytes(key), EPHEMERAL_BYTES + (_BOX_BYTES << exponent))
