"""Keeps partly received chunks, so that a transfer resumes after a cut (SPEC.md 18.2)."""

from typing import Final

from keys.signing import PublicKey

_PARTS_MAX: Final = 32  # each of at most 256 KiB


class PartialChunks:
    """Partial chunks, each from a single peer, so that a wrong byte can be blamed on its sender."""

    def __init__(self) -> None:
        self._parts: dict[tuple[PublicKey, bytes], bytearray] = {}

    def size(self, peer: PublicKey, known: bytes) -> int:
        """Return how many bytes of a chunk have arrived from a peer."""
        return len(self._parts.get((peer, known), b""))

    def add(self, peer: PublicKey, known: bytes, start: int, whole_bytes: int, content: bytes) -> bytes | None:
        """Add a piece, and return the chunk once it is complete. A piece that leaves a gap is ignored."""
        part = self._parts.setdefault((peer, known), bytearray())
        if start <= len(part) < start + len(content):
            part += content[len(part) - start :]
        if len(part) >= whole_bytes:
            return bytes(self._parts.pop((peer, known)))
        while len(self._parts) > _PARTS_MAX:
            del self._parts[next(iter(self._parts))]
        return None

    def clear(self) -> None:
        """Forget all partial chunks."""
        self._parts.clear()
