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

_SURE: Final = 3  # of how it was found: exactly that name
_UNIT_AFTER: Final = re.compile(r"[,(]\s*([^\W\d]{1,12})\.?\s*\)?\s*$")
_LAST_WORD: Final = re.compile(r"(?:^|[\s,(]+)([^\W\d]{1,12})\.?\s*\)?\s*$")
PLACE: Final = "place"
REGION: Final = "region"
HEADER_ROWS: Final = 20  # among which the header is looked for


@dataclass(frozen=True, slots=True)
class Proposal:
    """A map for a type. unknown: columns that it leaves out."""

    type: str
    map: Map
    unknown: tuple[str, ...]
    needed: int  # fields that the type needs and this has


@cache
def _headers() -> Mapping[str, Mapping[str, Sequence[str]]]:
    """Type -> field -> the names that its column has, the usual ones first."""
    found: Mapping[str, Mapping[str, Sequence[str]]] = json.loads(
        resources.files("node.app.tables").joinpath("headers.json").read_text("utf-8")
    )
    return found


def _columns(type_name: str) -> Mapping[str, Sequence[str]]:
    """The column names of one type. If none are listed, its simple fields' own names are used."""
    if type_name in _headers():
        return _headers()[type_name]
    fields = type_schema(type_name)["properties"]
    return {name: () for name, said in fields.items() if resolve(said).get("type") not in ("object", "array")}


def fields_with_columns(type_name: str) -> list[str]:
    """The fields of a type that one column can fill."""
    return list(_columns(type_name))


@cache
def _names(type_name: str) -> Mapping[str, tuple[str, int]]:
    """The folded name of a column -> (field, its rank among that field's names)."""
    found: dict[str, tuple[str, int]] = {}
    for field, listed in _columns(type_name).items():
        for at, name in enumerate([*listed, field.replace("_", " ")]):
            found.setdefault(_plain(name), (field, at))
    return found


def _plain(name: str) -> str:
    return " ".join(words_of(fold(name)))


def _found(type_name: str, column: str) -> tuple[str, int, int] | None:
    """(field, how sure, how early) for a column's name: all of it, all but the unit after it, or the words before."""
    names = _names(type_name)
    whole, short = _plain(column), _plain(_UNIT_AFTER.sub("", split_unit(column)[0]))
    lower = _plain(split_unit(column)[0].partition(" / ")[2])  # of two header rows
    for said, sure in ((whole, _SURE), (short, _SURE - 1), (lower, _SURE - 1)):
        if said in names:
            return names[said][0], sure, names[said][1]
    words = short.split()
    for size in range(len(words) - 1, 0, -1):
        if (start := " ".join(words[:size])) in names and len(start) > _SURE:
            return names[start][0], 0, names[start][1]
    return None


def proposed(type_name: str, header: Sequence[str]) -> Proposal:
    """The map that a header suggests: each column for the field whose name it is most surely."""
    found: dict[str, list[tuple[int, int, int]]] = {}  # field -> (how sure, how early, which column), the least first
    for at, column in enumerate(header):
        if column.strip() and (meant := _found(type_name, column)) is not None:
            found.setdefault(meant[0], []).append((-meant[1], meant[2], at))
    places = {field: min(columns)[2] for field, columns in found.items()}
    used = set(places.values())
    known = [field for field in _columns(type_name) if field in places]
    sources = [FieldSource(field, (header[places[field]].strip(),)) for field in known]
    if type_name == "seizure":
        sources = _with_grams([*sources, *_implied_fields(header, places, used)], header, used)
    needed = {re.split(r"[.\[]", field.field)[0] for field in sources} & set(type_schema(type_name)["required"])
    unknown = tuple(column.strip() for at, column in enumerate(header) if column.strip() and at not in used)
    return Proposal(type_name, Map(tuple(sources)), unknown, len(needed))


def _implied_fields(header: Sequence[str], places: Mapping[str, int], used: set[int]) -> list[FieldSource]:
    """The fields that a seizure table's header implies: the region of its places, the unit of its amounts, a form."""
    found: list[FieldSource] = []
    if REGION not in places and PLACE in places:
        found.append(FieldSource(REGION, (header[places[PLACE]].strip(),)))
    if AMOUNT not in places:  # a column that is called "kg"
        for at, column in enumerate(header):
            if at not in used and (unit := unit_of(column)) is not None:
                found.append(FieldSource(AMOUNT, (column.strip(),)))
                used.add(at)
                if UNIT not in places:
                    found.append(FieldSource(UNIT, value=unit))
                break
    elif UNIT not in places:
        unit = split_unit(header[places[AMOUNT]])[1]
        found += [FieldSource(UNIT, value=unit)] if unit else []
    if "items[0].form" not in places:
        found.append(FieldSource("items[0].form", value="unspecified"))
    return found


def split_unit(column: str) -> tuple[str, str]:
    """(a column's name without the unit at its end, that unit or ""): «Вес, кг» is ("Вес", "kg")."""
    last = _LAST_WORD.search(column[:200])
    unit = unit_of(last[1]) if last else None
    return (column[: last.start()], unit) if last and unit else (column, "")


def is_mass_beside(amounts: str, column: str) -> bool:
    """Whether a column has the same weight as the column of amounts, in another unit."""
    (name, unit), (other_name, other_unit) = split_unit(amounts), split_unit(column)
    return other_unit in GRAMS and other_unit != unit and _plain(other_name) in ("", _plain(name))


def _with_grams(sources: list[FieldSource], header: Sequence[str], used: set[int]) -> list[FieldSource]:
    """The sources with the amount read from two columns, if one has kilograms and one grams."""
    by_field = {source.field: source for source in sources}
    if AMOUNT not in by_field or UNIT not in by_field:
        return sources
    amounts = by_field[AMOUNT].columns[0]
    for at, column in enumerate(header):
        pair = {by_field[UNIT].value: amounts, split_unit(column)[1]: column.strip()}
        if at not in used and pair.keys() == {"kg", "g"} and is_mass_beside(amounts, column):
            used.add(at)
            by_field[AMOUNT] = FieldSource(AMOUNT, (pair["kg"],), grams=pair["g"])
            by_field[UNIT] = FieldSource(UNIT, value="kg")
            break
    return list(by_field.values())


def with_one_header(sheet: Sheet, given: Map | None = None) -> Sheet:
    """The sheet with a header of two rows as one: «Вес» above «кг» and «гр» gives «Вес, кг» and «Вес, гр».

    A map that names the columns of a single row gets the sheet as it is.
    """
    for upper, lower in pairwise(islice(sheet.rows(), HEADER_ROWS)):
        if sum(map(_is_column_name, upper.cells)) > 1:
            names = _joined_names(upper.cells, lower.cells)
            wanted = {_plain(name) for name in given.wanted() if name[0] != "#"} if given else set()
            if names and wanted <= set(map(_plain, names)):
                return replace(sheet, two_headers=(upper, lower, Row(upper.line, names)))
            break
    return sheet


def _is_column_name(text: str) -> bool:
    return any(_found(type_name, text) for type_name in _headers())


def _joined_names(upper: Sequence[str], lower: Sequence[str]) -> list[str]:
    """The names that two rows give together; none if the lower row may be a record."""
    pairs = [(above.strip(), below.strip()) for above, below in zip_longest(upper, lower, fillvalue="")]
    parts = [below for above, below in pairs if below not in ("", above)]
    known = [part for part in parts if unit_of(part) or _is_column_name(part)]
    spanned = any(below and not above for above, below in pairs) and len(known) > 1
    only_units = bool(parts) and all(map(unit_of, parts))
    if not (spanned or only_units) or any(map(str.isdigit, "".join(parts))):
        return []
    names, group = [], ""
    for above, below in pairs:
        group = (above or group) if below else ""
        joint = ", " if unit_of(below) else " / "
        names.append(group + joint + below if group not in ("", below) else below or above)
    return names


def likeliest(header: Sequence[str], type_name: str = "") -> list[Proposal]:
    """The best proposals for a header: first by required fields, then by columns used; [] if none fits."""
    found = [proposed(name, header) for name in ([type_name] if type_name else _headers())]
    found = [one for one in found if any(source.columns for source in one.map.sources)]

    def worth(one: Proposal) -> tuple[bool, int]:
        lacking = len(set(type_schema(one.type)["required"]) - {"counting_agency"}) - one.needed
        return lacking <= 0, -len(one.unknown)

    most = max(map(worth, found), default=None)
    return [one for one in found if worth(one) == most]
