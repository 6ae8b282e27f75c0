"""The file on a stick: parts, sealed for the nodes of one network (SPEC.md 21).

    file    = ephemeral key (32)  box (48) x 2^n  segment*
    box     = (15 zeros, u8 n, the file's key) XOR what its reader and the ephemeral key agree on
    segment = up to 65,520 bytes of the text, encrypted; its number is its nonce
    text    = (u32 length, u8 kind, content)*  u32 0  zeros, so that the file has a padded size

Nothing says that it is hamkor's, or for how many. The seal keeps finders out and shows damage; it does not say who
wrote the file. Each part proves itself: words and entries by their signatures, chunks by their hashes.
Memory: the boxes, one segment and one part.
"""

from collections.abc import Callable, Collection, Iterator
from enum import IntEnum
from typing import BinaryIO, Final, TypeAlias

from keys.entropy import Entropy
from keys.errors import FormatError
from keys.sealing import (
    NONCE_BYTES,
    SECRET_BYTES,
    TAG_BYTES,
    agreed_secret,
    decrypt,
    derived,
    encrypt,
    private_of,
    public_of,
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

BoxPad: TypeAlias = Callable[[bytes], bytes | None]  # `box_pad` with a node's key and network


class PartKind(IntEnum):
    """What a part holds. A reader passes over other kinds."""

    WORDS = 1  # `stick_word.py`
    FRAME = 2
    FORK = 3  # the message
    FILE = 4  # the list of an attached file
    CHUNK = 5  # of the file whose list came last


def box_pad(key: SigningKey, network_id: bytes, ephemeral: bytes) -> bytes | None:
    """The 48 bytes that mask a node's box in the file with this ephemeral key; None if that is no usable key."""
    return _pad(agreed_secret(private_of(key), ephemeral), network_id, ephemeral, key.public)


def _pad(secret: bytes | None, network_id: bytes, ephemeral: bytes, reader: PublicKey) -> bytes | None:
    return None if secret is None else derived(secret, _PURPOSE + network_id + ephemeral + reader, _BOX_BYTES)


def _masked(content: bytes, pad: bytes) -> bytes:
    return bytes(one ^ other for one, other in zip(content, pad, strict=True))


def file_size(size_bytes: int) -> int:
    """The size to which a file is padded."""
    return max(STICK_BYTES_MIN, padded_size(size_bytes))


def largest_file(room_bytes: int) -> int:
    """The largest padded size that fits; 0 if none does."""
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
            raise FormatError("a stick can be sealed for at most {most} nodes", most=STICK_BOXES_MAX)
        private, self._key = entropy(SECRET_BYTES), entropy(SECRET_BYTES)
        self.ephemeral = public_of(private)
        exponent = (max(_BOXES_MIN, len(readers)) - 1).bit_length()
        content, boxes = bytes(_TAG_BYTES) + bytes([exponent]) + self._key, []
        for reader in sorted(readers):
            public = sealing_public(reader)
            pad = _pad(public and agreed_secret(private, public), network_id, self.ephemeral, reader)
            boxes += [] if pad is None else [_masked(content, pad)]
        boxes += [entropy(_BOX_BYTES) for _ in range((1 << exponent) - len(boxes))]
        self._write = write
        self._head_bytes = EPHEMERAL_BYTES + _BOX_BYTES * len(boxes)
        self._text_bytes_max = self._text_bytes_in(largest_file(room_bytes))
        self._text_bytes = 0
        self._segments = 0
        self._waiting = b""  # less than a segment
        write(UNFINISHED + b"".join(sorted(boxes)))

    @property
    def room_bytes(self) -> int:
        """How large the content of the next part may be; below 0 if there is no room for one."""
        return self._text_bytes_max - self._text_bytes - PART_HEAD_BYTES - len(_END)

    def add(self, kind: int, content: bytes) -> bool:
        """Append one part; False, with nothing written, if there is no room for it."""
        if len(content) > min(self.room_bytes, STICK_PART_BYTES_MAX - 1):
            return False
        self._put((1 + len(content)).to_bytes(4, "big") + bytes([kind]) + content)
        return True

    def close(self) -> int:
        """Write the end mark and the padding; returns the size of the file."""
        self._put(_END)
        size = file_size(self._head_bytes + self._text_bytes + TAG_BYTES * -(-self._text_bytes // _TEXT_BYTES))
        while zeros := min(_TEXT_BYTES, self._text_bytes_in(size) - self._text_bytes):
            self._put(bytes(zeros))
        if self._waiting:
            self._seal(self._waiting)
        return size

    def _text_bytes_in(self, size: int) -> int:
        """How much text a file of a padded size holds. Its last segment never has less than 96 bytes."""
        sealed = max(0, size - self._head_bytes)
        return sealed - TAG_BYTES * -(-sealed // _SEGMENT_BYTES)

    def _put(self, raw: bytes) -> None:
        self._text_bytes += len(raw)
        text = self._waiting + raw
        whole = len(text) - len(text) % _TEXT_BYTES
        for at in range(0, whole, _TEXT_BYTES):
            self._seal(text[at : at + _TEXT_BYTES])
        self._waiting = text[whole:]

    def _seal(self, text: bytes) -> None:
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
        """Kind and content of each part, from the first on; one reading at a time.

        Raises FormatError where the file is damaged or ends too soon. The parts before that are as they were written.
        """
        segments, text = self._segments(), bytearray()

        def take(size: int) -> bytes:
            while len(text) < size:
                text.extend(next(segments))
            taken = bytes(text[:size])
            del text[:size]
            return taken

        while size := int.from_bytes(take(4), "big"):
            if size > STICK_PART_BYTES_MAX:
                raise FormatError("it states a part of {size} bytes", size=size)
            yield take(1)[0], take(size - 1)

    def _segments(self) -> Iterator[bytes]:
        """The text, for as long as it is asked for."""
        self._stream.seek(self._head_bytes)
        number = 0
        while True:
            sealed, nonce = self._stream.read(_SEGMENT_BYTES), number.to_bytes(NONCE_BYTES, "big")
            text = decrypt(self._key, nonce, self._ephemeral, sealed) if len(sealed) > TAG_BYTES else None
            if text is None:
                where = self._head_bytes + number * _SEGMENT_BYTES
                raise FormatError("it is altered or cut short after byte {where}", where=where)
            yield text
            number += 1


def open_stick(stream: BinaryIO, pad_of: BoxPad) -> OpenedStick | None:
    """The file, opened by a node; None if it has no box for that node, as any other file has not."""
    stream.seek(0)
    ephemeral = stream.read(EPHEMERAL_BYTES)
    pad = pad_of(ephemeral) if len(ephemeral) == EPHEMERAL_BYTES else None
    if pad is None:
        return None
    boxes = stream.read(_BOX_BYTES * STICK_BOXES_MAX)
    at = boxes.find(pad[:_TAG_BYTES])
    while at > 0 and at % _BOX_BYTES:
        at = boxes.find(pad[:_TAG_BYTES], at + 1)
    if at < 0 or at + _BOX_BYTES > len(boxes):
        return None
    exponent, *key = _masked(boxes[at : at + _BOX_BYTES], pad)[_TAG_BYTES:]
    if not _BOXES_MIN <= 1 << exponent <= STICK_BOXES_MAX:
        return None
    return OpenedStick(stream, ephemeral, bytes(key), EPHEMERAL_BYTES + (_BOX_BYTES << exponent))
