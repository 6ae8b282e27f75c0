"""Reads and writes column maps: TOML files that say which column of a table fills which field of a record.

[fields]
seized_at = "Дата"                                 # a column by its name, or by its place: "#3"
region = { column = "Обл.", values = { Сурх = "UZ-SU" }, default = "UZ-TK" }
place = { columns = ["Район", "Село"], with = ", " }
suspects = { column = "Задержанные", split = "," }
"items[0].form" = { value = "powder" }             # the same in all rows
"items[0].amount" = { column = "кг", grams = "гр" } # a weight in two columns; the unit is then kg

[options]
encoding = "cp866"      # if it is neither UTF-8, UTF-16 nor Windows-1251
delimiter = ";"         # if it cannot be detected
sheet = "2026"          # of a workbook with several
header = false          # the table begins with its first row; columns are "#1", "#2"
decimal = ","           # the decimal separator, if the column is ambiguous
dates = "dmy"           # or "mdy", likewise
key = "№"               # a column that identifies each record, even if the rest of its row changes
ignore = ["#5"]         # columns of numbers that are left out on purpose
group = "№ протокола"   # rows in which it is the same, or empty, are one record with several items
"""

import json
import re
import tomllib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from dataclasses import field as dataclass_field
from pathlib import Path
from typing import Any, Final

from keys.errors import LocalError, UsageError
from node.app.tables.column_formats import ORDERS
from node.system.encodings import decoded
from protocol.schema import Schema, resolve, type_schema

AMOUNT: Final = "items[0].amount"
UNIT: Final = "items[0].unit"
_BYTES_MAX: Final = 1024 * 1024
_OPTIONS: Final = {
    "delimiter": str,
    "encoding": str,
    "sheet": str,
    "header": bool,
    "decimal": str,
    "dates": str,
    "key": str,
    "group": str,
    "ignore": list,
}
_SOURCE_KEYS: Final = frozenset({"column", "columns", "with", "value", "values", "default", "split", "grams"})


@dataclass(frozen=True, slots=True)
class FieldSource:
    """The source of a field: columns with a mapping of their values, or one value for all rows."""

    field: str
    columns: tuple[str, ...] = ()
    value: str = ""
    values: Mapping[str, str] = dataclass_field(default_factory=dict)
    default: str = ""
    joined: str = " "
    split: str = ""
    grams: str = ""  # the column of grams, if `columns` has the kilograms

    def of(self, texts: Sequence[str]) -> str:
        """Return the field's text, given the cells of its columns in one row; "" if it has none."""
        if not self.columns:
            return self.value
        text = texts[0] if len(texts) == 1 else self.joined.join(text for text in texts if text)
        return self.values.get(text, text) if text else self.default


@dataclass(frozen=True, slots=True)
class Map:
    """A column map with its options. `name` is its file's name, for messages."""

    sources: tuple[FieldSource, ...]
    options: Mapping[str, Any] = dataclass_field(default_factory=dict)
    name: str = ""

    def option(self, name: str) -> str:
        """Return an option as text, or "" if it is not given."""
        return str(self.options.get(name, ""))

    def wanted(self) -> tuple[str, ...]:
        """Return every column that the map names, each once."""
        columns = [column for source in self.sources for column in (*source.columns, source.grams) if column]
        return tuple(dict.fromkeys([*columns, *filter(None, (self.option("key"), self.option("group")))]))


def read_map(path: Path) -> Map:
    """Read a map from a file. Raises LocalError or UsageError."""
    try:
        with path.open("rb") as file:
            text = decoded(file.read(_BYTES_MAX))
    except OSError as error:
        raise LocalError("{file} cannot be read: {why}", file=path, why=error) from None
    return parse_map(text or "", str(path))


def parse_map(text: str, name: str) -> Map:
    """Parse the TOML text of a map. `name` is its file's name, for messages. Raises UsageError."""
    try:
        document = tomllib.loads(text.replace("\r\n", "\n"))
    except tomllib.TOMLDecodeError as error:
        raise UsageError("{file} is not TOML: {why}", file=name, why=error) from None
    fields, options = document.get("fields"), document.get("options", {})
    if not isinstance(fields, dict) or not fields or set(document) - {"fields", "options"}:
        raise UsageError('{file} has a table [fields]: FIELD = "COLUMN", and may have [options]', file=name)
    if not _are_valid_options(options):
        raise UsageError("{file}: [options] may have: {names}", file=name, names=", ".join(_OPTIONS))
    sources = {field_name: _parse_source(name, field_name, definition) for field_name, definition in fields.items()}
    for source in [source for source in sources.values() if source.grams]:
        unit = source.field.removesuffix("amount") + "unit"
        sources[unit] = FieldSource(unit, value="kg")
    return Map(tuple(sources.values()), options, name)


def _are_valid_options(options: object) -> bool:
    return (
        isinstance(options, dict)
        and all(name in _OPTIONS and isinstance(setting, _OPTIONS[name]) for name, setting in options.items())
        and options.get("decimal", ".") in (".", ",")
        and options.get("dates", "dmy") in ORDERS
    )


def _parse_source(file: str, name: str, definition: object) -> FieldSource:
    """Parse the entry for the field `name` in a map's [fields] table. Raises UsageError."""
    if isinstance(definition, str):
        return FieldSource(name, (definition,))
    if (
        isinstance(definition, dict)
        and not set(definition) - _SOURCE_KEYS
        and len({"column", "columns", "value"} & set(definition)) == 1
    ):
        columns, values = (
            definition.get("columns", [definition["column"]] if "column" in definition else []),
            definition.get("values", {}),
        )
        texts = [definition.get(key, "") for key in ("value", "default", "split", "grams")]
        separator = definition.get("with", " ")
        if (
            isinstance(columns, list)
            and isinstance(values, dict)
            and all(isinstance(text, str) for text in (*columns, *texts, separator))
        ):
            value_map = {str(cell): str(value) for cell, value in values.items()}
            constant, default, split, grams = texts
            return FieldSource(name, tuple(columns), constant, value_map, default, separator, split, grams)
    raise UsageError(
        '{file}: {field} is "COLUMN", or a table with column, values, default, or with value alone',
        file=file,
        field=name,
    )


def written_map(found: Map) -> str:
    """Return a proposed map as TOML text that `parse_map` reads back as the same map."""
    lines = ["[fields]"]
    for source in found.sources:
        name = source.field if re.fullmatch("[A-Za-z0-9_-]+", source.field) else _quoted(source.field)
        if source.grams:
            lines.append(f"{name} = {{ column = {_quoted(source.columns[0])}, grams = {_quoted(source.grams)} }}")
        elif source.values:
            values = ", ".join(f"{_quoted(text)} = {_quoted(value)}" for text, value in source.values.items())
            lines.append(f"{name} = {{ column = {_quoted(source.columns[0])}, values = {{ {values} }} }}")
        elif source.columns:
            lines.append(f"{name} = {_quoted(source.columns[0])}")
        else:
            lines.append(f"{name} = {{ value = {_quoted(source.value)} }}")
    if found.options:
        lines += ["", "[options]", *(f"{name} = {json.dumps(value)}" for name, value in found.options.items())]
    return "\n".join(lines) + "\n"


def _quoted(text: str) -> str:
    return json.dumps(text, ensure_ascii=False)  # TOML reads a JSON string the same way


def schema_of(type_name: str, name: str) -> Schema | None:
    """Return the schema of a field such as "items[0].amount", with its `$ref` unresolved; None if there is none."""
    schema: Schema = type_schema(type_name)
    for part in re.findall(r"[^.\[\]]+|\[\d*\]", name):
        resolved = resolve(schema)
        child = resolved.get("items") if part[0] == "[" else resolved.get("properties", {}).get(part)
        if child is None:
            return None
        schema = child
    return schema
