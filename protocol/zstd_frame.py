"""Reads one untrusted zstd frame (RFC 8878) in bounded memory.

The caller looks at the header first, and refuses what its format does not allow. `compression.zstd.decompress` would
not do: it has no limit, and reads on if another frame follows.
"""

from compression import zstd
from typing import Final, NamedTuple

MAGIC: Final = bytes.fromhex("28b52ffd")
_SINGLE_SEGMENT: Final = 0x20  # flags in the byte after the magic number
_HAS_CHECKSUM: Final = 0x04
_WINDOW_LOG_MIN: Final = 10
_PREFIX_BYTES_MIN: Final = 8  # `ZstdDict` refuses less
_WINDOW_LOG: Final = zstd.DecompressionParameter.window_log_max
# zstd never allocates more than the stated size, so the window needs no limit here.
_ANY_WINDOW: Final[dict[int, int]] = {_WINDOW_LOG: _WINDOW_LOG.bounds()[1]}


class ZstdHeader(NamedTuple):
    """What a frame says about itself. `size_bytes` is None if it does not state the size of its content."""

    size_bytes: int | None
    window_bytes: int
    has_checksum: bool


def read_header(frame: bytes | memoryview) -> ZstdHeader:
    """Return a frame's header (RFC 8878, 3.1.1.1). Raises ZstdError if there is none, or the frame is skippable."""
    size_bytes = zstd.get_frame_info(frame).decompressed_size
    if frame[: len(MAGIC)] != MAGIC:
        raise zstd.ZstdError("it is a skippable frame")
    # The library tells neither the window nor whether there is a checksum.
    flags, window = frame[len(MAGIC) : len(MAGIC) + 2]
    if flags & _SINGLE_SEGMENT:
        window_bytes = size_bytes or 0
    else:
        exponent, eighths = divmod(window, 8)
        window_bytes = (8 + eighths) * 2 ** (_WINDOW_LOG_MIN + exponent) // 8
    return ZstdHeader(size_bytes, window_bytes, has_checksum=bool(flags & _HAS_CHECKSUM))


def decompress(frame: bytes | memoryview, size_bytes: int, prefix: bytes = b"") -> bytes:
    """Return a frame's content. Raises ZstdError unless that has the stated `size_bytes`, and nothing follows."""
    reader = zstd.ZstdDecompressor(as_dictionary(prefix), _ANY_WINDOW)
    content = reader.decompress(frame, max_length=size_bytes + 1)
    if not reader.eof:
        raise zstd.ZstdError("it is cut short")
    if len(content) != size_bytes:
        raise zstd.ZstdError("it holds another size than it states")
    if reader.unused_data:
        raise zstd.ZstdError("something follows it")
    return content


def as_dictionary(prefix: bytes) -> tuple[zstd.ZstdDict, int] | None:
    """Return the dictionary that makes a frame refer to `prefix` as raw content, whatever that begins with."""
    return zstd.ZstdDict(prefix, is_raw=True).as_prefix if len(prefix) >= _PREFIX_BYTES_MIN else None
