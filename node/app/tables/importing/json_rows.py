"""Reads the objects of a JSON file as rows to import."""

import json
from collections.abc import Iterator, Sequence
from hashlib import sha256
from pathlib import Path

from keys.errors import UsageError
from node.app.core.session import Session
from node.app.forms.dotted_amounts import settle_fields
from node.app.forms.fields import read_json, without_nothing
from node.app.tables.limits import CELLS_PER_VALUE_MAX, COLUMNS_MAX, SPARE_CELLS_MAX
from node.app.tables.read_workbook import NumberCell
from node.app.tables.sheet import Sheet, is_workbook
from node.app.tables.table_rows import ImportedRow
from node.text.notices import notice_of
from protocol.codec import Value


def is_json(path: Path) -> bool:
    """Return whether a file begins like JSON."""
    if is_workbook(path):
        return False
    with path.open("rb") as file:
        start = file.read(4096)
    if start.startswith(b"{\\rtf"):
        return False
    return start.decode(json.detect_encoding(start), "replace").lstrip()[:1] in ("{", "[")


def object_rows(session: Session, objects: Sequence[dict[str, Value]], file_name: str) -> Iterator[ImportedRow]:
    """Yield a row for each object. It is identified by its file and its hash."""
    for line, fields in enumerate(objects, 1):
        digest = sha256(json.dumps(fields, ensure_ascii=True, sort_keys=True).encode()).hexdigest()[:32]
        row_id = json.dumps(["row", file_name, digest, 1], ensure_ascii=False)
        try:
            yield ImportedRow(line, [], without_nothing(settle_fields(session, fields)), known_as=row_id)
        except UsageError as error:
            yield ImportedRow(line, [], problem=notice_of(error).with_advice(), known_as=row_id)


def as_sheet(path: Path, file_name: str) -> Sheet:
    """Return objects whose keys are column names, as other programs export them, as a table. Numbers stay numbers."""
    objects = list(read_json(str(path), fraction=_number_cell))
    columns = list(dict.fromkeys(column for row in objects for column in row))
    cells_max = SPARE_CELLS_MAX + CELLS_PER_VALUE_MAX * sum(map(len, objects))
    if len(columns) > COLUMNS_MAX or len(columns) * len(objects) > cells_max:
        raise UsageError(
            "the objects in {file} have {count} different keys, too many for a table",
            file=file_name,
            count=len(columns),
        )
    rows = [columns, *([_cell(row.get(column)) for column in columns] for row in objects)]
    return Sheet(path, file_name, "utf-8", loaded=tuple(enumerate(rows, 1)))


def _number_cell(text: str) -> str:
    """Return a JSON number as a cell. One with an exponent is read like the same text in a CSV file."""
    return text if "e" in text.lower() else NumberCell(text)


def _cell(value: Value) -> str:
    return value if isinstance(value, str) else "" if value is None else str(value)
