"""Limits what is sent on a link to what the peer has shown to arrive (SPEC.md 18.2). No I/O, no clock.

A cut loses the message that is on its way, and a throttled link passes its first bytes at full speed, so neither the
handshake nor the kernel can say how large a message may be. Each link therefore begins with small messages and a small
window. After every half window the sender adds a numbered `ping`, called a marker. Its `pong` confirms all bytes before
it, and its delay says how fast they moved. A node answers a ping at once, whereas an `ack` may wait two
seconds and covers no files.

The window grows by what was confirmed, so it doubles with each round trip of a fast link, and a cut loses no more than
the connection has delivered. It shrinks to what the link carries in TARGET_S, so an alert never waits long.
"""

from collections import deque
from typing import Final, NamedTuple

from node.engine.settings import MS
from protocol.limits import CLOCK_SAID_MS_MIN

WINDOW_BYTES_MIN: Final = 4096
WINDOW_BYTES_FIRST: Final = 12 * 1024  # a hundred records need no round trip, and an alert still fits into 20 KB
WINDOW_BYTES_MAX: Final = 32 * 1024 * 1024  # more than frames and files together may have under way
TARGET_S: Final = 3.0  # the time that a full window should take, in addition to two round trips
_STALE_NS: Final = 30_000 * MS  # an older measurement no longer says what the link carries
_MARKERS_MAX: Final = 16  # two or three are open at a time, unless the peer answers none


class _Marker(NamedTuple):
    number: int
    sent_ns: int
    total_bytes: int  # all that was sent before it
    unconfirmed_bytes: int  # of those, when it was sent
    new_bytes: int  # of those, since the previous marker


class SendWindow:
    """Counts the bytes of frames and files that were sent on one link, and how many of them have arrived."""

    def __init__(self) -> None:
        self._size_bytes = WINDOW_BYTES_FIRST
        self._measured_ns = 0
        self._sent_bytes = 0
        self._marked_bytes = 0
        self._confirmed_bytes = 0
        self._markers_sent = 0
        self._markers: deque[_Marker] = deque(maxlen=_MARKERS_MAX)
        self._frames: deque[tuple[int, int]] = deque()  # (number, total bytes up to its end) of unconfirmed frames

    def size_bytes(self, mono_ns: int) -> int:
        """Return how many bytes may be unconfirmed. Without a recent measurement, the link counts as new."""
        is_stale = not self._markers and mono_ns - self._measured_ns > _STALE_NS
        return min(self._size_bytes, WINDOW_BYTES_FIRST) if is_stale else self._size_bytes

    def message_bytes(self, mono_ns: int) -> int:
        """Return how large the next frame or piece may be: little more than all that went before it on this link."""
        return min(self.size_bytes(mono_ns), WINDOW_BYTES_MIN + self._sent_bytes)

    def is_full(self, mono_ns: int) -> bool:
        """Return whether the next frame or piece must wait. If so, a marker is open whose answer will end the wait."""
        return bool(self._markers) and self._sent_bytes - self._confirmed_bytes >= self.size_bytes(mono_ns)

    def waited_ms(self, mono_ns: int) -> int:
        """Return the time since the last marker was sent, or 0 if all are answered."""
        return (mono_ns - self._markers[-1].sent_ns) // MS if self._markers else 0

    def sent(self, size_bytes: int, mono_ns: int, frame: int | None = None) -> int | None:
        """Count a frame with this number, or part of a file. Return the number of a marker if one must follow."""
        self._size_bytes = self.size_bytes(mono_ns)
        self._sent_bytes += size_bytes
        if frame is not None:
            self._frames.append((frame, self._sent_bytes))
        return self.mark(mono_ns) if 2 * self._unmarked_bytes() >= self._size_bytes else None

    def mark(self, mono_ns: int) -> int:
        """Open a marker after all that was sent, and return its number."""
        number = self._markers_sent % CLOCK_SAID_MS_MIN  # a higher number would be read as a time
        unconfirmed_bytes = self._sent_bytes - self._confirmed_bytes
        self._markers.append(_Marker(number, mono_ns, self._sent_bytes, unconfirmed_bytes, self._unmarked_bytes()))
        self._markers_sent += 1
        self._marked_bytes = self._sent_bytes
        return number

    def answered(self, number: int, mono_ns: int, rtt_s: float) -> None:
        """Confirm the bytes before a marker, and resize the window. A pong that answers no marker is ignored."""
        marker = next((marker for marker in self._markers if marker.number == number), None)
        if marker is None:
            return
        while self._markers.popleft() is not marker:
            continue  # a later answer covers the earlier markers
        self._confirm(marker.total_bytes)
        rate = marker.unconfirmed_bytes * 1e9 / max(1, mono_ns - marker.sent_ns)
        size_bytes = min(self._size_bytes + marker.new_bytes, int(rate * (TARGET_S + 2 * rtt_s)), WINDOW_BYTES_MAX)
        self._size_bytes, self._measured_ns = max(size_bytes, WINDOW_BYTES_MIN), mono_ns

    def acknowledged(self, count: int) -> None:
        """Confirm the frames numbered below `count`, so that a link with little traffic needs no markers."""
        while self._frames and self._frames[0][0] < count:
            self._confirm(self._frames[0][1])

    def _confirm(self, total_bytes: int) -> None:
        self._confirmed_bytes = max(self._confirmed_bytes, total_bytes)
        while self._frames and self._frames[0][1] <= self._confirmed_bytes:
            self._frames.popleft()

    def _unmarked_bytes(self) -> int:
        return self._sent_bytes - max(self._marked_bytes, self._confirmed_bytes)
