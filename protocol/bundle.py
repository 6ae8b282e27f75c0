"""Bundles: entries in a file, to carry between nodes on a stick (SPEC.md 8).

    bundle = "hamkor bundle 1" LF  network_id(32)  (u32 length, message)*  u32 0  SHA-256 of all before it

The messages are `frame` and `fork` messages, as on a link. Except in an invitation, frames are left uncompressed, so
that damage can be traced to one entry. The end mark proves that the file is complete. A bundle is not trusted: it goes
through the same admission as a peer's frames.
"""

from collections.abc import Callable, Iterator
from hashlib import sha256
from os import SEEK_END
from typing import BinaryIO, Final

from keys.errors import FormatError, NetworkMismatchError
from keys.translatable import translatable
from protocol.limits import MESSAGE_BYTES_MAX
from protocol.message import Fork, Frame, decode_message, encode_message

MAGIC: Final = b"hamkor bundle 1\n"
_DIGEST_BYTES: Final = 32
_PART_BYTES: Final = 1 << 20


class BundleWriter:
    """Writes one bundle through `write`; call `close` last."""

    def __init__(self, write: Callable[[bytes], object], network_id: bytes) -> None:
        self._write = write
        self._digest = sha256()
        self._write_and_hash(MAGIC + network_id)

    def add(self, message: Frame | Fork) -> None:
        """Append one message."""
        raw = encode_message(message)
        self._write_and_hash(len(raw).to_bytes(4, "big") + raw)

    def close(self) -> None:
        """Write the end mark."""
        self._write_and_hash(bytes(4))
        self._write(self._digest.digest())

    def _write_and_hash(self, raw: bytes) -> None:
        self._digest.update(raw)
        self._write(raw)


def read_bundle(stream: BinaryIO, network_id: bytes | None = None) -> Iterator[Frame | Fork]:
    """Yield the messages of a bundle. Memory is bounded by the largest message.

    network_id: the network that it must belong to; None accepts any.
    Raises NetworkMismatchError, or FormatError if the file is not a bundle, is damaged or is truncated; the error gives
    the offset. The checksum comes last, so trust nothing before the iterator is exhausted.
    """
    digest = sha256()
    offset = 0

    def take(size: int, what: str) -> bytes:
        nonlocal offset
        raw = stream.read(size)
        if len(raw) != size:
            raise FormatError(
                "the bundle is truncated at byte {where}, in {what}; copy it again",
                where=offset + len(raw),
                what=translatable(what),
            )
        offset += size
        return raw

    magic = take(len(MAGIC), "its first line")
    if magic != MAGIC:
        raise FormatError("this is not a hamkor bundle (its first line is not 'hamkor bundle 1')")
    network = take(32, "its network id")
    if network_id is not None and network != network_id:
        raise NetworkMismatchError(
            "the bundle belongs to network {network}, but this ledger belongs to {network_id}",
            network=network.hex()[:12],
            network_id=network_id.hex()[:12],
        )
    digest.update(magic + network)
    while True:
        size_raw = take(4, "a length")
        digest.update(size_raw)
        size = int.from_bytes(size_raw, "big")
        if size == 0:
            break
        if size > MESSAGE_BYTES_MAX:
            raise FormatError(
                "the bundle is damaged: it declares a message of {size} bytes at byte {where}", size=size, where=offset
            )
        raw = take(size, "a message")
        digest.update(raw)
        try:
            message = decode_message(raw)
        except FormatError as error:
            raise FormatError(
                "the bundle is damaged in the message at byte {where}: {error}", where=offset - size, error=error
            ) from None
        if not isinstance(message, (Frame, Fork)):
            raise FormatError(
                "the bundle contains an unexpected {lower} message at byte {where}",
                lower=type(message).__name__.lower(),
                where=offset - size,
            )
        yield message
    if take(32, "its end mark") != digest.digest():
        raise FormatError("the bundle's checksum does not match its content; copy it again")
    if stream.read(1):
        raise FormatError("the bundle is damaged: it has extra data after its end at byte {where}", where=offset)


def is_bundle(stream: BinaryIO) -> bool:
    """Return whether a file begins as a bundle does."""
    stream.seek(0)
    return stream.read(len(MAGIC)) == MAGIC


def is_damaged(stream: BinaryIO) -> bool:
    """Return whether a bundle fails its checksum. This reads the whole file.

    The faults of a damaged bundle are no evidence against anybody.
    """
    remaining_bytes, digest = stream.seek(0, SEEK_END) - _DIGEST_BYTES, sha256()
    stream.seek(0)
    while remaining_bytes > 0 and (part := stream.read(min(_PART_BYTES, remaining_bytes))):
        digest.update(part)
        remaining_bytes -= len(part)
    return stream.read(_DIGEST_BYTES + 1) != digest.digest()
