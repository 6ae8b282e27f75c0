"""Reads and writes column maps: TOML files that say which column of a table fills which field of a record.

docs/tables.md lists what a map can say. A map without [fields] only sets options for the map that is proposed.
"""

import re
import tomllib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from dataclasses import field as dataclass_field
from pathlib import Path
from typing import Any, Final

from keys.errors import LocalError, UsageError
from node.app.tables.column_formats import ORDERS, same_name
from node.system.encodings import decoded
from node.text.formatting import toml_value
from protocol.own_fields import OWN
from protocol.schema import Schema, resolve, type_schema

AMOUNT: Final = "items[0].amount"
WHOLE_ITEMS: Final = re.compile(r"items(?:\[\d+\])?")  # a field whose cells are read as typed lines: «опий 5 г»
UNIT: Final = "items[0].unit"
SUBSTANCE: Final = "items[0].substance"
FORM: Final = "items[0].form"
_BYTES_MAX: Final = 1024 * 1024
_DEEP_KEY: Final = re.compile(r"""(?:\.[ \t]*+(?:[\w-]++|"[^"\n]*+"|'[^'\n]*+')[ \t]*+){32}""")  # slow to parse
_POSITION: Final = re.compile(r"#[1-9]\d{0,3}", re.ASCII)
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
    OWN: dict,
    "hidden": bool,
    "country": str,
    "places": dict,
    "unknown_regions": bool,
    "data_lines": list,
    "skip_lines": list,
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

    @property
    def all_columns(self) -> tuple[str, ...]:
        return (*self.columns, self.grams) if self.grams else self.columns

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
        columns = [column for source in self.sources for column in source.all_columns]
        columns += self.options.get(OWN, ())
        return tuple(dict.fromkeys([*columns, *filter(None, map(self.option, ("key", "group", "country")))]))

    def ignored(self, header: Sequence[str]) -> set[int]:
        """Return the indexes of the columns that the map says to leave out."""
        names = {same_name(str(name)) for name in self.options.get("ignore", ())}
        return {index for index, name in enumerate(header) if {f"#{index + 1}", same_name(name)} & names}

    def own_labels(self, header: Sequence[str]) -> dict[int, str]:
        """Return, by its index, the label of each column that the map keeps as an own field."""
        labels = {same_name(column): label for column, label in self.options.get(OWN, {}).items()}
        aliases = ((index, alias) for index, name in enumerate(header) for alias in (same_name(name), f"#{index + 1}"))
        return {index: labels[alias] for index, alias in aliases if alias in labels}

    def with_options(self, **options: Any) -> "Map":
        """Return this map with further or changed options."""
        return Map(self.sources, {**self.options, **options}, self.name)


def position_of(column: str) -> int | None:
    """Return the index of a column that is given by its place, such as "#3"; None if it is given by name."""
    return int(column[1:]) - 1 if _POSITION.fullmatch(column) else None


def name_in_map(header: Sequence[str], index: int) -> str:
    """Return how a map refers to a column: by its name, or by its place if it has none or shares it."""
    name = header[index].strip()
    is_unique = name and name[0] != "#" and [*map(same_name, header)].count(same_name(name)) == 1
    return name if is_unique else f"#{index + 1}"


def read_map(path: Path) -> Map:
    """Read a map from a file. Raises LocalError or UsageError."""
    try:
        with path.open("rb") as file:
            raw = file.read(_BYTES_MAX + 1)
        text = decoded(raw)
    except (OSError, UnicodeError) as error:
        raise LocalError("{file} cannot be read: {why}", file=path, why=error) from None
    if len(raw) > _BYTES_MAX:
        raise UsageError(
            "{file} is too large for a column map: the limit is {count} bytes", file=path, count=_BYTES_MAX
        )
    return parse_map(text or "", str(path))


def parse_map(text: str, name: str) -> Map:
    """Parse the TOML text of a map. `name` is its file's name, for messages. Raises UsageError."""
    try:
        document = None if _DEEP_KEY.search(text) else tomllib.loads(text.replace("\r\n", "\n"))
    except ValueError as error:
        raise UsageError("{file} is not valid TOML: {why}", file=name, why=error) from None
    except RecursionError:
        document = None
    if document is None:
        raise UsageError("{file} is nested too deeply for a column map", file=name)
    fields, options = document.get("fields", {}), document.get("options", {})
    if not isinstance(fields, dict) or not (fields or options) or set(document) - {"fields", "options"}:
        raise no_fields_error(name)
    if not _are_valid_options(options):
        raise UsageError("{file}: [options] may contain only: {names}", file=name, names=", ".join(_OPTIONS))
    sources = {field_name: _parse_source(name, field_name, definition) for field_name, definition in fields.items()}
    for source in [source for source in sources.values() if source.grams]:
        unit = source.field.removesuffix("amount") + "unit"
        sources[unit] = FieldSource(unit, value="kg")
    return Map(tuple(sources.values()), options, name)


def no_fields_error(name: str) -> UsageError:
    return UsageError(
        '{file} must have a [fields] table with lines FIELD = "COLUMN", and may have [options]', file=name
    )


def _are_valid_options(options: object) -> bool:
    if not isinstance(options, dict):
        return False
    if not all(name in _OPTIONS and isinstance(setting, _OPTIONS[name]) for name, setting in options.items()):
        return False
    if options.get("decimal", ".") not in (".", ",") or options.get("dates", "dmy") not in ORDERS:
        return False
    texts = (*options.get("ignore", ()), *options.get("places", {}).values(), *options.get(OWN, {}).values())
    lines = (*options.get("data_lines", ()), *options.get("skip_lines", ()))
    return all(isinstance(text, str) for text in texts) and all(type(line) is int for line in lines)


def _parse_source(file: str, name: str, definition: Any) -> FieldSource:
    """Parse the entry for the field `name` in a map's [fields] table. Raises UsageError."""
    definition = definition if isinstance(definition, dict) else {"column": definition}
    if not _is_valid_source(definition):
        raise UsageError(
            '{file}: {field} must be "COLUMN", a table with column, values and default, or a table with only value',
            file=file,
            field=name,
        )
    return FieldSource(
        name,
        tuple(_columns_in(definition)),
        value=definition.get("value", ""),
        values={str(cell): str(value) for cell, value in definition.get("values", {}).items()},
        default=definition.get("default", ""),
        joined=definition.get("with", " "),
        split=definition.get("split", ""),
        grams=definition.get("grams", ""),
    )


def _is_valid_source(definition: dict[str, Any]) -> bool:
    """Return whether an entry has either columns or one value for all rows, and only known keys of the right types."""
    if not definition.keys() <= _SOURCE_KEYS or len({"column", "columns", "value"} & definition.keys()) != 1:
        return False
    columns, values = _columns_in(definition), definition.get("values", {})
    if not isinstance(columns, list) or not all(isinstance(column, str) and column.strip() for column in columns):
        return False
    if not isinstance(values, dict) or any(isinstance(value, dict | list) for value in values.values()):
        return False
    if not all(isinstance(definition.get(key, ""), str) for key in ("value", "default", "split", "grams", "with")):
        return False
    return bool(columns) or ("value" in definition and not definition.get("grams"))


def _columns_in(definition: dict[str, Any]) -> Any:
    """Return the columns that an entry names. They are a list of texts only if the entry is valid."""
    return [definition["column"]] if "column" in definition else definition.get("columns", [])


def written_map(found: Map) -> str:
    """Return a proposed map as TOML text that `parse_map` reads back as the same map."""
    lines = ["[fields]"]
    for source in found.sources:
        name = source.field if re.fullmatch("[A-Za-z0-9_-]+", source.field) else _written(source.field)
        lines.append(f"{name} = {_written_source(source)}")
    if found.options:
        lines += ["", "[options]", *(f"{name} = {_written(value)}" for name, value in found.options.items())]
    return "\n".join(lines) + "\n"


def _written_source(source: FieldSource) -> str:
    if not source.columns:
        return _written({"value": source.value})
    parts: dict[str, Any] = {"column": source.columns[0]} if len(source.columns) == 1 else {"columns": source.columns}
    parts |= {"with": source.joined} if source.joined != " " else {}
    optional = {"grams": source.grams, "values": source.values, "default": source.default, "split": source.split}
    parts |= {name: part for name, part in optional.items() if part}
    return _written(source.columns[0] if list(parts) == ["column"] else parts)


def _written(value: object) -> str:
    """Return a text, a boolean, a list or a table as TOML on one line."""
    if isinstance(value, Mapping):
        pairs = (f"{key if key in _SOURCE_KEYS else _written(key)} = {_written(part)}" for key, part in value.items())
        return "{ " + ", ".join(pairs) + " }"
    return toml_value(value)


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
