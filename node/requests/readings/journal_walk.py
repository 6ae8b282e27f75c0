"""Goes through the lines of the reading journal in their order, a page at a time, so that no lock is held for long."""

import re
from collections.abc import Iterator
from typing import Final

from node.requests.readings.journal_file import JournalFile, LinePosition
from node.requests.readings.journal_lines import JournalLine, SealedLine, decode_line, parse_line

_REPLACES_SOME: Final = re.compile(rb'"replaces": \[\d')  # saves decoding nearly every line


class JournalWalk:
    """A place among the lines that are to become entries. It holds for as long as the journal has `first_line`."""

    def __init__(self, first_line: bytes) -> None:
        self.first_line = first_line
        self.passed = 0  # how many such lines lie before the place
        self._place = LinePosition().after(first_line)
        self._searched = self._place  # up to here, all lines that replace others are known
        self._replaced: set[tuple[str, int]] = set()  # by reading and `added_ns`

    def advance(self, file: JournalFile, count: int) -> bool:
        """Do a page of the work of moving past `count` lines in all. Return whether the place is reached."""
        page = file.read(self._searched)
        for fields in map(decode_line, filter(_REPLACES_SOME.search, page)):
            self._replaced.update((fields["reading"], added_ns) for added_ns in fields["replaces"])
        self._searched = self._searched.after(*page)
        if self._searched.offset < file.end.offset:
            return False
        page = file.read(self._place) if self.passed < count else []
        for line in page:
            if self.passed < count:
                self.passed += self._parse(line) is not None
                self._place = self._place.after(line)
        return self.passed >= count or not page

    def lines_ahead(self, file: JournalFile, size_bytes: int | None = None) -> Iterator[JournalLine | SealedLine]:
        """Yield the lines after the place, without moving, until they take `size_bytes` in the file."""
        position, taken_bytes = self._place, 0
        while page := file.read(position):
            for line in page:
                if (parsed := self._parse(line)) is not None:
                    yield parsed
                    taken_bytes += len(line)
                    if size_bytes is not None and taken_bytes >= size_bytes:
                        return
            position = position.after(*page)

    def _parse(self, line: bytes) -> JournalLine | SealedLine | None:
        """Return a line's content, or None if it is replaced or has only a tally."""
        fields = decode_line(line)
        if fields.keys() == {"tally"} or (fields.get("reading"), fields.get("added_ns")) in self._replaced:
            return None
        return parse_line(fields)
