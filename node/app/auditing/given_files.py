"""Reads the files that somebody brings who checks a ledger without a node: the charter, and a proof."""

from pathlib import Path

from keys.errors import LocalError
from node.app.core.file_input import handed
from protocol.charter import Charter, decode_charter_file, verify_charter
from protocol.limits import PROOF_BYTES_MAX


def read_charter(path: Path) -> tuple[Charter, bytes]:
    """Return the verified charter in a file, and its encoding. Raises HamkorError."""
    charter_file = handed(path, "charter")
    return verify_charter(decode_charter_file(charter_file)), charter_file


def read_proof_file(file: Path) -> bytes:
    """Return the content of a proof, or enough of a larger file to refuse it for its size. Raises LocalError."""
    try:
        with file.open("rb") as stream:
            return stream.read(PROOF_BYTES_MAX + 1)
    except OSError as error:
        raise LocalError("{file} cannot be read: {strerror}", file=file, strerror=error) from None
