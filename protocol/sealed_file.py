"""Files of sealed records (SPEC.md 13.7): each piece encrypted under a key that the sealed `attach` step has.

To the nodes that store and forward it, the result is an ordinary file.
"""

from collections.abc import Mapping
from typing import Final

from keys.errors import FormatError
from keys.sealing import NONCE_BYTES, SECRET_BYTES, TAG_BYTES, decrypt, encrypt
from protocol.codec import Value
from protocol.limits import CHUNK_BYTES_MAX

FILE_KEY_BYTES: Final = SECRET_BYTES
PIECE_BYTES_MAX: Final = CHUNK_BYTES_MAX - TAG_BYTES
_CONTEXT: Final = b"hamkor/file/1\x00"


def seal_piece(key: bytes, number: int, piece: bytes) -> bytes:
    """Encrypt the piece of a file with this number into a chunk. `key` must be used for this file only."""
    return encrypt(key, number.to_bytes(NONCE_BYTES, "big"), _CONTEXT, piece)


def open_piece(key: bytes, number: int, chunk: bytes) -> bytes:
    """Decrypt a chunk into the piece with this number. Raises FormatError if the chunk or the key is wrong."""
    nonce = number.to_bytes(NONCE_BYTES, "big")
    piece = decrypt(key, nonce, _CONTEXT, chunk) if len(chunk) >= TAG_BYTES else None
    if piece is None:
        raise FormatError("part of the file cannot be decrypted with the attachment's key")
    return piece


def without_file_key(fields: Mapping[str, Value]) -> dict[str, Value]:
    """Return a step's fields without the key of an attached file, which must never be shown or printed."""
    return {name: value for name, value in fields.items() if name != "key" or "chunks" not in fields}
