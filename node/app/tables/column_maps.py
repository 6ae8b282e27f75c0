"""Which column of a table is which field of a record: read from a file that a person wrote, or proposed by its header.

[fields]
seized_at = "Дата"                                 # a column by its name, or by its place: "#3"
region = { column = "Обл.", values = { Сурх = "UZ-SU" }, default = "UZ-TK" }
place = { columns = ["Район", "Село"], with = ", " }
suspects = { column = "Задержанные", split = "," }
"items[0].form" = { value = "powder" }             # the same in all rows
"items[0].amount" = { column = "кг", grams = "гр" } # a weight in two columns; the unit is then kg

[options]
encoding = "cp866"      # where it is neither UTF-8, UTF-16 nor Windows-1251
delimiter = ";"         # where it is not seen from the rows
sheet = "2026"          # of a workbook with several
header = false          # the table begins with its first row; columns are "#1", "#2"
decimal = ","           # what stands before a fraction, where the column does not show it
dates = "dmy"           # or "mdy", likewise
key = "№"               # a column that names each record, whatever else changes in its row
ignore = ["#5"]         # columns of numbers that are left out on purpose
group = "№ протокола"   # rows in which it is the same, or empty, are one record with several items
"""

import json
import re
import tomllib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from dataclasses import field as made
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
_SOURCE: Final = frozenset({"column", "columns", "with", "value", "values", "default", "split", "grams"})


@dataclass(frozen=True, slots=True)
class FieldSource:
    """The source of a field: columns with a mapping of their values, or one value for all rows."""

    field: str
    columns: tuple[str, ...] = ()
    value: str = ""
    values: Mapping[str, str] = made(default_factory=dict)
    default: str = ""
    joined: str = " "
    split: str = ""
    grams: str = ""  # the column of grams, where `columns` has the kilograms

    def of(self, texts: Sequence[str]) -> str:
        """The field's text, from what its columns have in a row; empty where there is none."""
        if not self.columns:
            return self.value
        text = texts[0] if len(texts) == 1 else self.joined.join(text for text in texts if text)
        return self.values.get(text, text) if text else self.default


@dataclass(frozen=True, slots=True)
class Map:
    """A whole map. name: of its file, for messages."""

    sources: tuple[FieldSource, ...]
    options: Mapping[str, Any] = made(default_factory=dict)
    name: str = ""

    def option(self, name: str) -> str:
        """An option that is text; empty where it is not given."""
        return str(self.options.get(name, ""))

    def wanted(self) -> tuple[str, ...]:
        """The columns that it names, each once."""
        named = [column for source in self.sources for column in (*source.columns, source.grams) if column]
        return tuple(dict.fromkeys([*named, *filter(None, (self.option("key"), self.option("group")))]))


def read_map(path: Path) -> Map:
    """The map in a file. Raises LocalError or UsageError naming what is wrong."""
    try:
        with path.open("rb") as file:
            text = decoded(file.read(_BYTES_MAX))
    except OSError as error:
        raise LocalError("{file} cannot be read: {why}", file=path, why=error) from None
    return parse_map(text or "", str(path))


def parse_map(text: str, name: str) -> Map:
    """The map that a text is. Raises UsageError."""
    try:
        found = tomllib.loads(text.replace("\r\n", "\n"))
    except tomllib.TOMLDecodeError as error:
        raise UsageError("{file} is not TOML: {why}", file=name, why=error) from None
    fields, options = found.get("fields"), found.get("options", {})
    if not isinstance(fields, dict) or not fields or set(found) - {"fields", "options"}:
        raise UsageError('{file} has a table [fields]: FIELD = "COLUMN", and may have [options]', file=name)
    wrong = not isinstance(options, dict) or [
        one for one, value in options.items() if one not in _OPTIONS or not isinstance(value, _OPTIONS[one])
    ]
    if wrong or options.get("decimal", ".") not in (".", ",") or options.get("dates", "dmy") not in ORDERS:
        raise UsageError("{file}: [options] may have: {names}", file=name, names=", ".join(_OPTIONS))
    sources = {one: _source(name, one, given) for one, given in fields.items()}
    for source in [source for source in sources.values() if source.grams]:
        unit = source.field.removesuffix("amount") + "unit"
        sources[unit] = FieldSource(unit, value="kg")
    return Map(tuple(sources.values()), options, name)


def _source(file: str, name: str, given: object) -> FieldSource:
    if isinstance(given, str):
        return FieldSource(name, (given,))
    if isinstance(given, dict) and not set(given) - _SOURCE and len({"column", "columns", "value"} & set(given)) == 1:
        columns, values = given.get("columns", [given["column"]] if "column" in given else []), given.get("values", {})
        texts = [given.get(word, "") for word in ("value", "default", "split", "grams")]
        joined = given.get("with", " ")
        if (
            isinstance(columns, list)
            and isinstance(values, dict)
            and all(isinstance(text, str) for text in (*columns, *texts, joined))
        ):
            meant = {str(key): str(value) for key, value in values.items()}
            return FieldSource(name, tuple(columns), texts[0], meant, texts[1], joined, texts[2], texts[3])
    raise UsageError(
        '{file}: {field} is "COLUMN", or a table with column, values, default, or with value alone',
        file=file,
        field=name,
    )


def written_map(found: Map) -> str:
    """The map as a file that reads back as the same."""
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
    return json.dumps(text, ensure_ascii=False)  # which TOML reads as JSON does


def schema_of(type_name: str, name: str) -> Schema | None:
    """The schema of a field by its dotted name, with its own `$ref`; None where the type has no such field."""
    here: Schema = type_schema(type_name)
    for part in re.findall(r"[^.\[\]]+|\[\d*\]", name):
        full = resolve(here)
        found = full.get("items") if part[0] == "[" else full.get("properties", {}).get(part)
        if found is None:
            return None
        here = found
    return here
