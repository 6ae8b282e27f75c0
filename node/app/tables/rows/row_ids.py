"""Gives each row of a table the id by which a later import recognises it: its key, or else its file and cells."""

import re
from collections.abc import Hashable, Sequence
from hashlib import sha256
from json.encoder import encode_basestring
from operator import add
from typing import Final

from node.app.tables.rows.row_fields import FieldPlan

COUNTED_ROWS_MAX: Final = 100_000  # so many rows are all counted, at 100 bytes each; later ones only if they repeat
_FILTER_BITS: Final = 1 << 26  # 8 MiB; with a million rows, one in seventy is a false positive
_DATE_CHARS: Final = 10  # of a date without a time
_DOTTED: Final = re.compile(r"^(\d\d)\.(\d\d)\.(\d{4})(?!\d)")  # 01.02.2026 for 2026-02-01
_SECONDS: Final = re.compile(r"(?<=\d:\d\d):00$")
_ZEROS: Final = re.compile(r"(?:\.0+|(\.\d*[1-9])0+)$")  # 250.0 and 0.50
quoted: Final = encode_basestring  # a faster `json.dumps(text, ensure_ascii=False)`, for building ids


class RowIds:
    """The ids of one table's rows. Each pass over them begins with `begin`."""

    def __init__(self, file_name: str, key_name: str) -> None:
        self._key_prefix, self._row_prefix = f'["key", {quoted(key_name)}, ', f'["row", {quoted(file_name)}, "'
        self._repeats = _RepeatCounter()

    def note(self, cells: Sequence[str], key: str) -> None:
        """Take note of a row before the first pass. Each row after the first COUNTED_ROWS_MAX needs this."""
        self._repeats.note(self._identity(cells, key))

    def begin(self) -> None:
        self._repeats.begin()

    def next_id(self, cells: Sequence[str], key: str) -> str:
        """Return the id of the next row; "" if an earlier row has the same key."""
        identity = self._identity(cells, key)
        digest = sha256(identity).digest()
        nth = self._repeats.nth(identity, digest)
        if key:
            return f"{self._key_prefix}{quoted(key)}]" if nth == 1 else ""
        return f'{self._row_prefix}{digest.hex()[:32]}", {nth}]'

    def reuse_id(self, earlier_id: str) -> str:
        """Return the id of a row that was refused under `earlier_id`. Each copy of that row gets one of its own."""
        nth = self._repeats.nth(earlier_id, sha256(earlier_id.encode("utf-8", "replace")).digest())
        return earlier_id if nth == 1 else f"{earlier_id} {nth}"

    @staticmethod
    def _identity(cells: Sequence[str], key: str) -> bytes:
        texts = [key] if key else ["", *[as_saved_again(cell) if cell[:1].isdigit() else cell for cell in cells]]
        return "\x1f".join(texts).encode("utf-8", "replace")


class FirstVersionIds:
    """The import ids that version 0.1 gave rows: a hash of the texts of the mapped fields. It is used like `RowIds`."""

    def __init__(self, type_name: str, plans: Sequence[FieldPlan]) -> None:
        self._type = type_name
        plans = sorted(plans, key=lambda plan: plan.source.field)
        self._plans = {f"{quoted(plan.source.field)}: ": plan for plan in plans}
        self._width = 1 + max((index for plan in plans for index in plan.indexes), default=0)
        self._repeats = _RepeatCounter()

    def note(self, cells: Sequence[str]) -> None:
        self._repeats.note(self._texts(cells))

    def begin(self) -> None:
        self._repeats.begin()

    def next_id(self, cells: Sequence[str]) -> str:
        texts = self._texts(cells)
        fields = ", ".join(map(add, self._plans, map(quoted, texts)))
        hasher = sha256(f"[{quoted(self._type)}, {{{fields}}}]\n".encode())
        hasher.update(b"%d" % self._repeats.nth(texts, hasher.digest()))
        return hasher.hexdigest()[:32]

    def _texts(self, raw_cells: Sequence[str]) -> tuple[str, ...]:
        cells = [*map(str.strip, raw_cells), *[""] * (self._width - len(raw_cells))]
        return tuple(plan.source.of([cells[index] for index in plan.indexes]) for plan in self._plans.values())


class _RepeatCounter:
    """Counts how often each row has occurred so far.

    It remembers the first COUNTED_ROWS_MAX different rows. Of later ones, it remembers those that `note` saw twice.
    """

    def __init__(self) -> None:
        self._seen_bits = bytearray()
        self._repeated_bits: set[int] = set()  # bits that several rows have
        self._counts: dict[bytes, int] = {}

    def note(self, identity: Hashable) -> None:
        seen_bits = self._seen_bits = self._seen_bits or bytearray(_FILTER_BITS // 8)
        bit = hash(identity) % _FILTER_BITS
        if seen_bits[bit >> 3] >> (bit & 7) & 1:
            self._repeated_bits.add(bit)
        seen_bits[bit >> 3] |= 1 << (bit & 7)

    def begin(self) -> None:
        """Start counting, or start again."""
        self._counts.clear()

    def nth(self, identity: Hashable, digest: bytes) -> int:
        """Return 1 for the first occurrence of a row, 2 for the second, and so on. Only its `digest` is kept."""
        count = self._counts.get(digest, 0) + 1
        if count > 1 or len(self._counts) < COUNTED_ROWS_MAX or hash(identity) % _FILTER_BITS in self._repeated_bits:
            self._counts[digest] = count
        return count


def as_saved_again(cell: str) -> str:
    """Normalise a cell, so that a row is still recognised after a spreadsheet has saved it again."""
    if not cell[:1].isdigit():
        return cell
    if cell[2:3] == "." and (day := _DOTTED.match(cell)):
        cell = f"{day[3]}-{day[2]}-{day[1]}{cell[_DATE_CHARS:]}"
    cell = cell.replace(",", ".")
    if not cell.endswith(("0", "0\n")):
        return cell
    return _ZEROS.sub(r"\1", _SECONDS.sub("", cell) if ":" in cell else cell)
