"""A map proposed from the header of a table in Uzbek, Russian or English, for a type that is found out from it, too."""

import json
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from importlib import resources
from typing import Final

from ledger.search.folding import fold, words_of
from ledger.search.gazetteer import unit_of
from node.commands.import_export.column_maps import FieldSource, Map
from protocol.schema import resolve, type_schema

_SURE: Final = 3  # of how it was found: exactly that name
_UNIT_AFTER: Final = re.compile(r"[,(]\s*([^\W\d]{1,12})\.?\s*\)?\s*$")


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
        resources.files("node.commands.import_export").joinpath("headers.json").read_text("utf-8")
    )
    return found


def _columns(type_name: str) -> Mapping[str, Sequence[str]]:
    """The same of one type; where none are listed, its plain fields, whose columns have their names."""
    if type_name in _headers():
        return _headers()[type_name]
    fields = type_schema(type_name)["properties"]
    return {name: () for name, said in fields.items() if resolve(said).get("type") not in ("object", "array")}


@cache
def _names(type_name: str) -> Mapping[str, tuple[str, int]]:
    """The folded name of a column -> (field, how early it stands in its list)."""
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
    whole, short = _plain(column), _plain(_UNIT_AFTER.sub("", column))
    for said, sure in ((whole, _SURE), (short, _SURE - 1)):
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
        sources += _implied(header, places, used)
    needed = {re.split(r"[.\[]", field.field)[0] for field in sources} & set(type_schema(type_name)["required"])
    unknown = tuple(column.strip() for at, column in enumerate(header) if column.strip() and at not in used)
    return Proposal(type_name, Map(tuple(sources)), unknown, len(needed))


def _implied(header: Sequence[str], places: Mapping[str, int], used: set[int]) -> list[FieldSource]:
    """What a seizure's header says without a column: the unit of its amounts; and a form that no column has."""
    found: list[FieldSource] = []
    if "items[0].amount" not in places:  # a column that is called "kg"
        for at, column in enumerate(header):
            if at not in used and (unit := unit_of(column)) is not None:
                found.append(FieldSource("items[0].amount", (column.strip(),)))
                used.add(at)
                if "items[0].unit" not in places:
                    found.append(FieldSource("items[0].unit", value=unit))
                break
    elif "items[0].unit" not in places:
        after = _UNIT_AFTER.search(header[places["items[0].amount"]])
        unit = unit_of(after[1]) if after else None
        found += [FieldSource("items[0].unit", value=unit)] if unit else []
    if "items[0].form" not in places:
        found.append(FieldSource("items[0].form", value="unspecified"))
    return found


def likeliest(header: Sequence[str], type_name: str = "") -> list[Proposal]:
    """The proposals for a header that have the most of what their type needs, and then the most columns; none: []."""
    found = [proposed(name, header) for name in ([type_name] if type_name else _headers())]
    found = [one for one in found if any(source.columns for source in one.map.sources)]

    def worth(one: Proposal) -> tuple[bool, int]:
        lacking = len(set(type_schema(one.type)["required"]) - {"counting_agency"}) - one.needed
        return lacking <= 0, -len(one.unknown)

    most = max(map(worth, found), default=None)
    return [one for one in found if worth(one) == most]
