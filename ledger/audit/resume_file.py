"""The file from which an interrupted audit resumes, without checking the same signatures again.

    file = "hamkor audit 1" LF network_id (32) u32 count digest (32)* SHA-256(all before it)

Each digest identifies a stretch of one log whose signatures are all valid (`stretch.py`). It covers their ids, and an
id covers header, body hash and signature. The audit recomputes all hashes, so an altered stretch has another digest and
is checked again. The auditor must protect this file: anyone who can write it can make signatures pass.
"""

from dataclasses import dataclass, field
from hashlib import sha256
from typing import Final

from keys.errors import FormatError, NetworkMismatchError
from ledger.storage.layout import U32
from protocol.entry import NetworkId

MAGIC: Final = b"hamkor audit 1\n"
JOURNAL_BYTES_MAX: Final = 256 * 1024 * 1024  # 8 million stretches
_HEADER_BYTES: Final = len(MAGIC) + 32 + U32.size


@dataclass(slots=True)
class Journal:
    """The digests of checked stretches: those `known` from before this run, and those that this run has `met`.

    `met` includes the known stretches that this run came across again.
    """

    network_id: NetworkId
    known: frozenset[bytes] = frozenset()
    met: set[bytes] = field(default_factory=set)

    def lost(self) -> int:
        """Return how many stretches that were checked before have not come up in this run."""
        return len(self.known - self.met)

    def encode(self) -> bytes:
        """Return the content of the resume file."""
        digests = sorted(self.known | self.met)
        raw = MAGIC + self.network_id + U32.pack(len(digests)) + b"".join(digests)
        return raw + sha256(raw).digest()


def read_journal(raw: bytes, network_id: NetworkId) -> Journal:
    """Parse a resume file. Raises FormatError, or NetworkMismatchError if it belongs to another network."""
    if not raw.startswith(MAGIC):
        raise FormatError("this is not the resume file of an interrupted audit: its first line is not 'hamkor audit 1'")
    if len(raw) < _HEADER_BYTES + 32 or sha256(raw[:-32]).digest() != raw[-32:]:
        raise FormatError("the resume file of the interrupted audit is damaged; delete it to audit everything again")
    body = raw[_HEADER_BYTES:-32]
    if len(body) != 32 * U32.unpack(raw[_HEADER_BYTES - U32.size : _HEADER_BYTES])[0]:
        raise FormatError("the resume file of the interrupted audit is damaged; delete it to audit everything again")
    if raw[len(MAGIC) : len(MAGIC) + 32] != network_id:
        raise NetworkMismatchError("the interrupted audit was for another network; give another file to --resume")
    return Journal(network_id, frozenset(body[offset : offset + 32] for offset in range(0, len(body), 32)))
