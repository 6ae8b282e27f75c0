"""Imports hamkor's own exports. Each row has the id of its record, so that no record is written twice."""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any, Final

from keys.errors import UsageError
from ledger.records.imported import IMPORT_FIELDS
from node.app.forms.fields import put_field
from node.app.tables.cells import join_long
from node.app.tables.column_formats import cleaned
from node.app.tables.export_rows import CASE_HANDOVER_COLUMN, CUSTODY_COLUMN, RESULTS_COLUMN, STATE_COLUMNS
from node.app.tables.sheet import Sheet
from node.app.tables.table_rows import ImportedRow, Table
from node.app.tables.write_workbook import HEAD, field_kind
from node.text.i18n import _, translate
from protocol.codec import Value

_COMPUTED_PREFIXES: Final = (f"{RESULTS_COLUMN}[", f"{CASE_HANDOVER_COLUMN}.", f"{CUSTODY_COLUMN}.")
_METADATA_KEYS: Final = frozenset(
    {*HEAD, *STATE_COLUMNS, RESULTS_COLUMN, CASE_HANDOVER_COLUMN, CUSTODY_COLUMN, "links", "masked"}
)
_FALSE_TEXTS: Final = frozenset({"", "none", "false", "ложь"})


def is_export(names: Sequence[str]) -> bool:
    """Return whether these column names, or keys of a JSON object, are those of an export."""
    return list(names[:4]) == list(HEAD[:4]) or {"id", "type", "time_ms", "fields"} <= set(names)


def with_records(table: Table) -> Iterator[ImportedRow]:
    """Yield the rows of a mapped table. If it is an export, rows of the same type get the id of their record."""
    if not is_export(names := list(map(cleaned, table.names))):
        yield from table
        return
    for row in table:
        head = dict(zip(names, map(cleaned, row.cells), strict=False))
        record_id = head["id"] if head.get("type") == table.type else ""
        problem = _refusal_reason(head, row.fields, row.problem)
        objection = _state_objection(head, is_same_type=bool(record_id))
        yield replace(row, problem=problem, record=record_id, unless_known=objection)


def exported_rows(sheet: Sheet) -> Iterator[ImportedRow]:
    """Yield the records of an exported table."""
    rows = sheet.rows()
    names = [cleaned(name) for name in next(rows).cells]
    for row in rows:
        cells = {name: cleaned(text) for name, text in join_long(zip(names, row.cells, strict=False)).items()}
        fields: dict[str, Value] = {}
        try:
            for name in names[len(HEAD) :]:
                if cells.get(name) and name not in STATE_COLUMNS and not name.startswith(_COMPUTED_PREFIXES):
                    # as `write_excel` writes numbers
                    has_decimal_comma = sheet.separator == ";" and field_kind(name) == "number"
                    put_field(fields, name, cells[name].replace(",", ".") if has_decimal_comma else cells[name])
            fields |= {"tags": [*tags]} if (tags := re.findall(r"[^\s,;]+", cells.get("tags", ""))) else {}
            yield _exported_row(row.line, row.cells, cells, fields, row.problem)
        except UsageError as error:
            yield ImportedRow(row.line, row.cells, problem=translate(error.told))


def exported_objects(found: Iterator[dict[str, Any]], file_name: str = "") -> Iterator[ImportedRow]:
    """Yield the records of an export in JSON lines or GeoJSON. Raises UsageError if a feature is malformed."""
    line = 0
    for document in found:
        features = document.get("features") if document.get("type") == "FeatureCollection" else None
        for row in _rows_of_features(features, file_name) if isinstance(features, list) else [document]:
            line += 1
            fields = row.get("fields")
            yield _exported_row(line, [], row, fields if isinstance(fields, dict) else {}, "")


def _rows_of_features(features: Sequence[Any], file_name: str) -> Iterator[dict[str, Any]]:
    """Yield for each GeoJSON feature the row that an export in JSON lines would have."""
    for number, feature in enumerate(features, 1):
        if not isinstance(feature, dict) or not isinstance(properties := feature.get("properties") or {}, dict):
            raise UsageError("{file}: feature {number} is not an object with properties", file=file_name, number=number)
        fields = {name: value for name, value in properties.items() if name not in _METADATA_KEYS}
        metadata = {name: value for name, value in properties.items() if name in _METADATA_KEYS}
        yield metadata | {"fields": fields, "id": feature.get("id", "")}


def _refusal_reason(head: Mapping[str, Any], fields: Mapping[str, Value], problem: str) -> str:
    """Return why an exported record must not be imported, or "" if it may be. `problem` is any fault in its row."""
    if fields.get("exercise") or head.get("exercise"):
        return _("the record is from an exercise")
    return problem or ("" if fields else _("the record is marked, so its content was left out of the export"))


def _state_objection(head: Mapping[str, Any], *, is_same_type: bool = True) -> str:
    """Return why the state of an exported record forbids signing it again, or "". If it is here already, all is well.

    A new record would have neither the steps, the links nor the encryption of the exported one. `is_same_type` is False
    if only something that the record names is imported, such as a seizure's suspect.
    """
    if _is_set(head.get("retracted")):
        return _("the record was retracted")
    if _is_set(head.get("sealed")):
        return _("the record is sealed, and would be imported unencrypted")
    if is_same_type and head.get("state_cause") in ("cancelled", "replaced"):
        return _("a later alert has cancelled or replaced it")
    if is_same_type and (counted_id := head.get("counted_as")):
        return _("it is a second report of the seizure {id}").format(id=str(counted_id)[:7])
    return ""


def _is_set(cell: object) -> bool:
    """Return whether a cell, or a value in JSON, is neither empty nor false."""
    return str(cell).casefold() not in _FALSE_TEXTS


def _exported_row(
    line: int, cells: list[str], head: Mapping[str, Any], fields: dict[str, Value], problem: str
) -> ImportedRow:
    """Return the row to import for an exported record. `head` has its metadata; its earlier import id is dropped."""
    is_masked = head.get("marked") and "handling" not in fields  # whatever was typed into its cells since
    problem = _refusal_reason(head, {} if is_masked else fields, problem)
    fields = fields | {"tags": head["tags"]} if isinstance(head.get("tags"), list) else fields
    own_fields = {name: value for name, value in fields.items() if name not in IMPORT_FIELDS}
    record, type_name, objection = str(head.get("id") or ""), str(head.get("type") or ""), _state_objection(head)
    return ImportedRow(line, cells, own_fields, problem, record=record, type=type_name, unless_known=objection)
