"""Keeps partly received chunks, so that a transfer resumes after a cut (SPEC.md 18.2)."""

from typing import Final

from keys.signing import PublicKey

_PARTS_MAX: Final = 32  # of 256 KiB at the most


class Parts:
    """Partial chunks, each from a single peer, so that a wrong byte can be blamed on its sender."""

    def __init__(self) -> None:
        self._parts: dict[tuple[PublicKey, bytes], bytearray] = {}

    def size(self, peer: PublicKey, known: bytes) -> int:
        """How much of a chunk has come from that peer."""
        return len(self._parts.get((peer, known), b""))

    def add(self, peer: PublicKey, known: bytes, start: int, whole_bytes: int, content: bytes) -> bytes | None:
        """Add a piece; the chunk, once it is whole. What does not join is passed over."""
        part = self._parts.setdefault((peer, known), bytearray())
        if start <= len(part) < start + len(content):
            part += content[len(part) - start :]
        if len(part) >= whole_bytes:
            return bytes(self._parts.pop((peer, known)))
        while len(self._parts) > _PARTS_MAX:
            del self._parts[next(iter(self._parts))]
        return None

    def clear(self) -> None:
        """Forget all of it."""
        self._parts.clear()
