"""The only module that reads a clock. It also defines the waits between retries.

The nodes of an exercise use a clock that the instructor sets, in a file beside their homes (`set_clock`). It dates
everything written and shown. Timers always use this machine's time.
"""

import json
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Final

from keys.files import replace_file
lazy from node.engine.events import Now

RETRY_WAIT_S: Final = (1, 2, 5, 10, 30, 60)
CLOCK_FILE: Final = "clock"  # beside the homes of an exercise's nodes


@dataclass(frozen=True, slots=True)
class Pace:
    """A clock that showed `shown_ms` at machine time `real_ms`, and runs `speed` times as fast (0 is stopped)."""

    real_ms: int
    shown_ms: int
    speed: float = 1.0

    def at(self, real_ms: int) -> int:
        """Return the time that this clock shows at machine time `real_ms`."""
        return self.shown_ms + int(max(0, real_ms - self.real_ms) * self.speed)


@dataclass(slots=True)
class _ExerciseClock:
    """The clock file that is followed, if any, and its last content. It is reread when it changes."""

    path: Path | None = None
    version: tuple[int, int] | None = None  # of the file that was read last
    pace: Pace | None = None


_process_clock: Final = _ExerciseClock()
_block_clock: Final[ContextVar[_ExerciseClock | None]] = ContextVar("clock", default=None)


def follow_clock_file(path: Path | None) -> None:
    """Follow the exercise clock in the file `path` from now on, or the machine's clock if `path` is None."""
    clock = _block_clock.get() or _process_clock
    if path != clock.path:
        clock.path, clock.version, clock.pace = path, None, None


@contextmanager
def separate_clock() -> Iterator[None]:
    """Let `follow_clock_file` affect only this block, for a process that uses an exercise and a real node at once."""
    token = _block_clock.set(_ExerciseClock())
    try:
        yield
    finally:
        _block_clock.reset(token)


def set_clock(path: Path, pace: Pace) -> None:
    """Write the clock that `follow_clock_file` reads; running programs follow it at once. Raises OSError."""
    replace_file(path, json.dumps(asdict(pace)).encode())


def now() -> "Now":
    """Return the current monotonic and wall-clock time."""
    return Now(mono_ns=time.monotonic_ns(), wall_ms=wall_ms())


def mono_ns() -> int:
    """Return the monotonic time in nanoseconds. Unlike `now`, this does not import the engine."""
    return time.monotonic_ns()


def wall_ms() -> int:
    """Return the milliseconds since the Unix epoch, by the exercise clock if one is set. Used for all dates."""
    real_ms = machine_ms()
    clock = _block_clock.get() or _process_clock
    pace = None if clock.path is None else _read_pace(clock, clock.path)
    return real_ms if pace is None else pace.at(real_ms)


def machine_ms() -> int:
    """Return the milliseconds since the Unix epoch by this machine's clock, even during an exercise."""
    return time.time_ns() // 1_000_000


def _read_pace(clock: _ExerciseClock, path: Path) -> Pace | None:
    """Return the clock in the file, or the last one read if the file is unreadable now."""
    with suppress(OSError, ValueError, TypeError):
        file_stat = path.stat()
        version = (
            file_stat.st_mtime_ns,
            file_stat.st_ino,
        )  # two settings within one tick of the clock differ in their inodes
        if version != clock.version:
            clock.pace = Pace(**json.loads(path.read_bytes()))
            clock.version = version
    return clock.pace


def retry_wait_s(failures: int) -> int:
    """Return the seconds to wait before the next attempt, after this many failures."""
    return RETRY_WAIT_S[min(failures, len(RETRY_WAIT_S) - 1)]
