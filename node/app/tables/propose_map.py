"""Proposes a record type and a column map from a table's header in Uzbek, Russian or English."""

import json
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cache
from importlib import resources
from itertools import islice, pairwise, zip_longest
from typing import Final

from ledger.search.language.folding import fold, words_of
from ledger.search.language.gazetteer import unit_of
from node.app.forms.amounts import GRAMS
from node.app.tables.column_maps import AMOUNT, UNIT, FieldSource, Map
from node.app.tables.sheet import Row, Sheet
from protocol.schema import resolve, type_schema

_EXACT_MATCH: Final = 3  # the certainty of a column whose name matches exactly
_UNIT_AFTER: Final = re.compile(r"[,(]\s*([^\W\d]{1,12})\.?\s*\)?\s*$")
_LAST_WORD: Final = re.compile(r"(?:^|[\s,(]+)([^\W\d]{1,12})\.?\s*\)?\s*$")
PLACE: Final = "place"
REGION: Final = "region"
HEADER_ROWS: Final = 20  # the header is looked for among this many rows


@dataclass(frozen=True, slots=True)
class Proposal:
    """A proposed map for one type of record. `unknown` has the columns that it leaves out."""

    type: str
    map: Map
    unknown: tuple[str, ...]
    needed: int  # how many of the type's required fields it fills


@cache
def _known_headers() -> Mapping[str, Mapping[str, Sequence[str]]]:
    """Return the usual column names by type and field, the commonest first."""
    headers: Mapping[str, Mapping[str, Sequence[str]]] = json.loads(
        resources.files("node.app.tables").joinpath("headers.json").read_text("utf-8")
    )
    return headers


def _names_by_field(type_name: str) -> Mapping[str, Sequence[str]]:
    """Return the column names for each field of a type. For a type without a list, its simple fields have none."""
    if type_name in _known_headers():
        return _known_headers()[type_name]
    fields = type_schema(type_name)["properties"]
    return {name: () for name, schema in fields.items() if resolve(schema).get("type") not in ("object", "array")}


def fields_with_columns(type_name: str) -> list[str]:
    """Return the fields of a type that a single column can fill."""
    return list(_names_by_field(type_name))


@cache
def _fields_by_name(type_name: str) -> Mapping[str, tuple[str, int]]:
    """Return, for each normalized column name, its field and its rank among that field's names."""
    fields: dict[str, tuple[str, int]] = {}
    for field, names in _names_by_field(type_name).items():
        for rank, name in enumerate([*names, field.replace("_", " ")]):
            fields.setdefault(_normalize(name), (field, rank))
    return fields


def _normalize(name: str) -> str:
    return " ".join(words_of(fold(name)))


def _match_column(type_name: str, column: str) -> tuple[str, int, int] | None:
    """Return (field, certainty, rank of the name) for a column's name, or None if it matches no field.

    The full name is tried first, then the name without its unit, and last its first words.
    """
    names = _fields_by_name(type_name)
    full_name, without_unit = _normalize(column), _normalize(_UNIT_AFTER.sub("", split_unit(column)[0]))
    lower_name = _normalize(split_unit(column)[0].partition(" / ")[2])  # of a header in two rows
    for name, certainty in (
        (full_name, _EXACT_MATCH),
        (without_unit, _EXACT_MATCH - 1),
        (lower_name, _EXACT_MATCH - 1),
    ):
        if name in names:
            return names[name][0], certainty, names[name][1]
    words = without_unit.split()
    for size in range(len(words) - 1, 0, -1):
        if (start := " ".join(words[:size])) in names and len(start) > _EXACT_MATCH:
            return names[start][0], 0, names[start][1]
    return None


def proposed(type_name: str, header: Sequence[str]) -> Proposal:
    """Propose a map for one type: each field gets the column whose name matches it best."""
    # field -> (minus certainty, rank, column index); the least is the best
    candidates: dict[str, list[tuple[int, int, int]]] = {}
    for index, column in enumerate(header):
        if column.strip() and (match := _match_column(type_name, column)) is not None:
            candidates.setdefault(match[0], []).append((-match[1], match[2], index))
    indexes = {field: min(columns)[2] for field, columns in candidates.items()}
    used = set(indexes.values())
    fields = [field for field in _names_by_field(type_name) if field in indexes]
    sources = [FieldSource(field, (header[indexes[field]].strip(),)) for field in fields]
    if type_name == "seizure":
        sources = _with_grams([*sources, *_implied_fields(header, indexes, used)], header, used)
    needed = {re.split(r"[.\[]", field.field)[0] for field in sources} & set(type_schema(type_name)["required"])
    unknown = tuple(column.strip() for index, column in enumerate(header) if column.strip() and index not in used)
    return Proposal(type_name, Map(tuple(sources)), unknown, len(needed))


def _implied_fields(header: Sequence[str], indexes: Mapping[str, int], used: set[int]) -> list[FieldSource]:
    """Return the fields that a seizure table's header implies: the region of its places, a unit, and a form.

    `indexes` has the column of each field so far. A column that is taken here is added to `used`.
    """
    sources: list[FieldSource] = []
    if REGION not in indexes and PLACE in indexes:
        sources.append(FieldSource(REGION, (header[indexes[PLACE]].strip(),)))
    if AMOUNT not in indexes:  # a column that is called "kg"
        for index, column in enumerate(header):
            if index not in used and (unit := unit_of(column)) is not None:
                sources.append(FieldSource(AMOUNT, (column.strip(),)))
                used.add(index)
                if UNIT not in indexes:
                    sources.append(FieldSource(UNIT, value=unit))
                break
    elif UNIT not in indexes:
        unit = split_unit(header[indexes[AMOUNT]])[1]
        sources += [FieldSource(UNIT, value=unit)] if unit else []
    if "items[0].form" not in indexes:
        sources.append(FieldSource("items[0].form", value="unspecified"))
    return sources


def split_unit(column: str) -> tuple[str, str]:
    """Return a column's name without the unit at its end, and that unit or "". «Вес, кг» gives ("Вес", "kg")."""
    last = _LAST_WORD.search(column[:200])
    unit = unit_of(last[1]) if last else None
    return (column[: last.start()], unit) if last and unit else (column, "")


def is_same_mass_in_other_unit(amounts: str, column: str) -> bool:
    """Return whether the name `column` means the same weight as the column named `amounts`, in another unit of mass."""
    (name, unit), (other_name, other_unit) = split_unit(amounts), split_unit(column)
    return other_unit in GRAMS and other_unit != unit and _normalize(other_name) in ("", _normalize(name))


def _with_grams(sources: list[FieldSource], header: Sequence[str], used: set[int]) -> list[FieldSource]:
    """Return the sources with the amount read from two columns, if one has kilograms and the other grams."""
    by_field = {source.field: source for source in sources}
    if AMOUNT not in by_field or UNIT not in by_field:
        return sources
    amounts = by_field[AMOUNT].columns[0]
    for index, column in enumerate(header):
        pair = {by_field[UNIT].value: amounts, split_unit(column)[1]: column.strip()}
        if index not in used and pair.keys() == {"kg", "g"} and is_same_mass_in_other_unit(amounts, column):
            used.add(index)
            by_field[AMOUNT] = FieldSource(AMOUNT, (pair["kg"],), grams=pair["g"])
            by_field[UNIT] = FieldSource(UNIT, value="kg")
            break
    return list(by_field.values())


def with_one_header(sheet: Sheet, users_map: Map | None = None) -> Sheet:
    """Return the sheet with a header of two rows joined: «Вес» above «кг» and «гр» gives «Вес, кг» and «Вес, гр».

    If `users_map` names the columns of a single row, the sheet is returned unchanged.
    """
    for upper, lower in pairwise(islice(sheet.rows(), HEADER_ROWS)):
        if sum(map(_is_column_name, upper.cells)) > 1:
            names = _joined_names(upper.cells, lower.cells)
            wanted = {_normalize(name) for name in users_map.wanted() if name[0] != "#"} if users_map else set()
            if names and wanted <= set(map(_normalize, names)):
                return replace(sheet, two_headers=(upper, lower, Row(upper.line, names)))
            break
    return sheet


def _is_column_name(text: str) -> bool:
    return any(_match_column(type_name, text) for type_name in _known_headers())


def _joined_names(upper: Sequence[str], lower: Sequence[str]) -> list[str]:
    """Return the column names that two header rows give together, or [] if the lower row may be a record."""
    pairs = [(above.strip(), below.strip()) for above, below in zip_longest(upper, lower, fillvalue="")]
    parts = [below for above, below in pairs if below not in ("", above)]
    recognised = [part for part in parts if unit_of(part) or _is_column_name(part)]
    has_merged_cells = any(below and not above for above, below in pairs) and len(recognised) > 1
    only_units = bool(parts) and all(map(unit_of, parts))
    if not (has_merged_cells or only_units) or any(map(str.isdigit, "".join(parts))):
        return []
    names, group = [], ""
    for above, below in pairs:
        group = (above or group) if below else ""
        joint = ", " if unit_of(below) else " / "
        names.append(group + joint + below if group not in ("", below) else below or above)
    return names


def likeliest(header: Sequence[str], type_name: str = "") -> list[Proposal]:
    """Return the best proposals for a header: first by required fields, then by columns used; [] if none fits."""
    proposals = [proposed(name, header) for name in ([type_name] if type_name else _known_headers())]
    proposals = [proposal for proposal in proposals if any(source.columns for source in proposal.map.sources)]

    def score(proposal: Proposal) -> tuple[bool, int]:
        lacking = len(set(type_schema(proposal.type)["required"]) - {"counting_agency"}) - proposal.needed
        return lacking <= 0, -len(proposal.unknown)

    best_score = max(map(score, proposals), default=None)
    return [proposal for proposal in proposals if score(proposal) == best_score]
