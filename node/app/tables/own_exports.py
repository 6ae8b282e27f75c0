"""hamkor's own exports, read again: each row says which record it is, so that none is written twice."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any, Final

from keys.errors import UsageError
from node.app.forms.fields import put_field
from node.app.tables.cells import join_long
from node.app.tables.column_formats import cleaned
from node.app.tables.sheet import Sheet
from node.app.tables.table_rows import Brought, Table
from node.app.tables.write_workbook import HEAD, field_kind
from node.text.i18n import _, spoken
from protocol.codec import Value

_ROW: Final = frozenset({*HEAD, "links", "masked"})
_PLAIN: Final = frozenset({"True", "true"})


def is_export(names: Sequence[str]) -> bool:
    """Whether columns, or the names of a JSON object, are those of an export."""
    return list(names[:4]) == list(HEAD[:4]) or {"id", "type", "time_ms", "fields"} <= set(names)


def with_records(table: Table) -> Iterator[Brought]:
    """The records that a map finds in a table. In an export, rows of the same type are the records that they were."""
    if not is_export(list(map(cleaned, table.names))):
        yield from table
        return
    names = list(map(cleaned, table.names))
    for one in table:
        head = dict(zip(names, map(cleaned, one.cells), strict=False))
        known = head["id"] if head.get("type") == table.type else ""
        yield replace(one, problem=_why_not(head, one.fields, one.problem), record=known)


def exported_rows(sheet: Sheet) -> Iterator[Brought]:
    """The records of an exported table."""
    rows = sheet.rows()
    names = [cleaned(name) for name in next(rows).cells]
    for row in rows:
        cells = {name: cleaned(text) for name, text in join_long(zip(names, row.cells, strict=False)).items()}
        fields: dict[str, Value] = {}
        try:
            for name in names[len(HEAD) :]:
                if cells.get(name):
                    comma = sheet.separator == ";" and field_kind(name) == "number"  # as `write_excel` has it
                    put_field(fields, name, cells[name].replace(",", ".") if comma else cells[name])
            yield _record(row.line, row.cells, cells, fields, row.problem)
        except UsageError as error:
            yield Brought(row.line, row.cells, problem=spoken(error.told))


def exported_objects(found: Iterator[dict[str, Any]]) -> Iterator[Brought]:
    """The records of an export as JSON lines or as a map."""
    line = 0
    for one in found:
        listed = one.get("features") if one.get("type") == "FeatureCollection" else None
        for row in [_feature(each) for each in listed] if isinstance(listed, list) else [one]:
            line += 1
            fields = row.get("fields")
            yield _record(line, [], row, fields if isinstance(fields, dict) else {}, "")


def _feature(feature: Mapping[str, Any]) -> dict[str, Any]:
    said = dict(feature.get("properties") or {})
    return {name: said.pop(name) for name in _ROW & set(said)} | {"fields": said, "id": feature.get("id", "")}


def _why_not(head: Mapping[str, Any], fields: Mapping[str, Value], problem: str) -> str:
    """Why an exported record must not be imported; "" if it may be. problem: any fault in its row."""
    if fields.get("exercise") or head.get("exercise"):
        return _("it is from an exercise")
    if str(head.get("retracted")) in _PLAIN:
        return _("it was retracted")
    return problem or ("" if fields else _("its content was left out when it was exported, since it is marked"))


def _record(line: int, cells: list[str], head: Mapping[str, Any], fields: dict[str, Value], problem: str) -> Brought:
    problem = _why_not(head, fields, problem)
    kept = {name: value for name, value in fields.items() if name not in ("import_id", "import_file")}
    return Brought(line, cells, kept, problem, record=str(head.get("id") or ""), type=str(head.get("type") or ""))
