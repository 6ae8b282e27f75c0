"""The one progress bar: a line on standard error, drawn only on a terminal and gone when the work is done."""

import sys
from time import perf_counter
from typing import Final, Self

from node.cli.terminal.output import terminal_width
from node.text.formatting import fit
from node.text.i18n import _

_WIDTH: Final = 20  # characters
_EVERY_S: Final = 0.1
_CLEAR: Final = "\r\x1b[K"


class ProgressBar:
    """A bar that shows how much is done and how long the rest will take. `what` names the counted units."""

    def __init__(self, what: str = "", *, shown: bool = True) -> None:
        self._what = what
        self._shown = shown and sys.stderr.isatty()
        self._began = perf_counter()
        self._drawn: float | None = None

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_error: object) -> None:
        self.clear()

    def count(self, done: int, total: int, more: str = "") -> None:
        """Show `done` of `total`."""
        if total:
            self.show(done / total, f"{done} / {total} {self._what}".rstrip() + more)

    def show(self, part: float, text: str) -> None:
        """Draw the bar for a fraction between 0 and 1, at most ten times a second."""
        now = perf_counter()
        if not self._shown or (self._drawn is not None and now - self._drawn < _EVERY_S):
            return
        self._drawn = now
        if 0 < part < 1 and (left_s := int((now - self._began) * (1 - part) / part)):
            text += ", " + _("{time} left").format(time=f"{left_s // 3600}:{left_s // 60 % 60:02}:{left_s % 60:02}")
        bar = "#" * int(_WIDTH * min(part, 1))
        # a line that wraps would stay
        sys.stderr.write(_CLEAR + fit(f"[{bar:.<{_WIDTH}}] {text}", terminal_width() - 1))
        sys.stderr.flush()

    def say(self, text: str) -> None:
        """Print a line that stays above the bar, if the bar is shown."""
        if self._shown:
            sys.stderr.write(f"{_CLEAR}{text}\n")

    def clear(self) -> None:
        """Erase the bar, so that a line can be printed."""
        if self._drawn is not None:
            self._drawn = None
            sys.stderr.write(_CLEAR)
            sys.stderr.flush()


def progress(what: str, done: int, of: int) -> None:
    """Draw the bar once, for callers that keep none."""
    bar = ProgressBar(what)
    bar.count(done, of)
    if done >= of:
        bar.clear()
