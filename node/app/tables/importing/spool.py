"""A list that keeps its older elements in a temporary file, so that memory does not grow with an imported table."""

import marshal
from collections.abc import Callable, Iterator
from tempfile import TemporaryFile
from typing import IO, Any, Final

from keys.errors import LocalError

_IN_MEMORY_MAX: Final = 12_000  # about 40 MB of rows


class Spool[Element: tuple[Any, ...]]:
    """Named tuples of plain values, in the order in which they were added. The file has no name.

    `restore` turns the plain tuple that comes back from the file into an element again.
    """

    def __init__(self, restore: Callable[[Any], Element]) -> None:
        self._restore = restore
        self._latest: list[Element] = []
        self._file: IO[bytes] | None = None
        self._part_sizes: list[int] = []

    def __len__(self) -> int:
        return len(self._part_sizes) * _IN_MEMORY_MAX + len(self._latest)

    def __del__(self) -> None:
        if self._file is not None:
            self._file.close()

    def append(self, element: Element) -> None:
        """Add an element, but not during an iteration. Raises LocalError if the disk is full."""
        if len(self._latest) == _IN_MEMORY_MAX:
            try:
                self._file = self._file or TemporaryFile(buffering=0)  # noqa: SIM115
                part = memoryview(marshal.dumps(list(map(_plain, self._latest))))
                self._part_sizes.append(len(part))
                while part:
                    part = part[self._file.write(part) :]
            except OSError as error:
                raise LocalError("a temporary file cannot be written: {why}", why=error) from None
            self._latest = []
        self._latest.append(element)

    def __iter__(self) -> Iterator[Element]:
        if self._file is not None:
            self._file.seek(0)
            for size in self._part_sizes:
                yield from map(self._restore, marshal.loads(self._file.read(size)))  # noqa: S302  # written above
        yield from self._latest


def _plain(element: tuple[Any, ...]) -> tuple[Any, ...]:
    return tuple([_plain(part) if isinstance(part, tuple) else part for part in element])
