"""The only place that reads a clock. Also has the waits between retries.

The nodes of an exercise use a clock that the instructor sets, in a file beside their homes (`set_clock`). It dates
everything written and shown. Timers always use this machine's time.
"""

import json
import time
from contextlib import suppress
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Final

from keys.files import replace_file

if TYPE_CHECKING:
    from node.engine.events import Now

RETRY_WAIT_S: Final = (1, 2, 5, 10, 30, 60)
CLOCK_FILE: Final = "clock"  # beside the homes of an exercise's nodes


@dataclass(frozen=True, slots=True)
class Pace:
    """A clock that showed `shown_ms` at machine time `real_ms`, and runs `speed` times as fast; 0: stopped."""

    real_ms: int
    shown_ms: int
    speed: float = 1.0

    def at(self, real_ms: int) -> int:
        """The time that it shows at machine time `real_ms`."""
        return self.shown_ms + int(max(0, real_ms - self.real_ms) * self.speed)


class _Chosen:
    """The clock of this process: the machine's, or that of a file, read again whenever it was written."""

    path: Path | None = None
    version: tuple[int, int] | None = None  # of the file that was read last
    pace: Pace | None = None


def go_by(path: Path | None) -> None:
    """Go by the clock in a file from now on; None: by the machine's."""
    if path != _Chosen.path:
        _Chosen.path, _Chosen.version, _Chosen.pace = path, None, None


def set_clock(path: Path, pace: Pace) -> None:
    """Write the clock that `go_by` reads; running programs follow it at once. Raises OSError."""
    replace_file(path, json.dumps(asdict(pace)).encode())


def now() -> "Now":
    """Both clocks at this moment."""
    from node.engine.events import Now  # not above: the client reads the time, and needs no engine

    return Now(mono_ns=time.monotonic_ns(), wall_ms=wall_ms())


def mono_ns() -> int:
    """The clock for waiting, without loading the engine as `now` does."""
    return time.monotonic_ns()


def wall_ms() -> int:
    """Milliseconds since the Unix epoch, for dates in entries and on screen."""
    real_ms = machine_ms()
    pace = None if _Chosen.path is None else _pace(_Chosen.path)
    return real_ms if pace is None else pace.at(real_ms)


def machine_ms() -> int:
    """The same by this machine's clock, whatever clock is gone by."""
    return time.time_ns() // 1_000_000


def _pace(path: Path) -> Pace | None:
    """The clock in the file. One that cannot be read now leaves it as it was read last."""
    with suppress(OSError, ValueError, TypeError):
        found = path.stat()
        version = found.st_mtime_ns, found.st_ino  # two settings within one tick of the clock differ in their inodes
        if version != _Chosen.version:
            _Chosen.pace = Pace(**json.loads(path.read_bytes()))
            _Chosen.version = version
    return _Chosen.pace


def retry_wait_s(failures: int) -> int:
    """The seconds to wait before the next try, after this many failures."""
    return RETRY_WAIT_S[min(failures, len(RETRY_WAIT_S) - 1)]
