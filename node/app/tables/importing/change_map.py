"""Lets the person correct a proposed map, one column at a time."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from node.app.core.interaction import Unranked, choose
from node.app.tables.column_formats import same_name
from node.app.tables.column_maps import AMOUNT, FORM, SUBSTANCE, UNIT, FieldSource, Map, name_in_map
from node.app.tables.headers.column_samples import sample_columns
from node.app.tables.headers.header_names import known_headers, names_by_field, split_unit
from node.app.tables.importing.field_names import field_label
from node.app.tables.propose_map import PLACE, REGION, proposed
from node.app.tables.sheet import Row
from node.app.tables.table_rows import Table
from node.app.tables.wanted_columns import WANTED_DETAILS, WANTED_DOCUMENT, WANTED_FIELDS, WANTED_PERSON
from node.text.i18n import _
from node.text.labels import type_label
from protocol.own_fields import OWN
from protocol.schema import type_schema

_LABEL_CHARS_MAX: Final = 100  # the schema's limit
JOINABLE_FIELDS: Final = (
    "names[0].name",
    "suspects",
    "owner",
    "officer",
    "seized_at",
    "place",
    "narrative",
    WANTED_PERSON,
    WANTED_DOCUMENT,
    WANTED_DETAILS,
)


def ask_for_change(table: Table) -> Table | None:
    """Ask for a column and the field that it holds, or for another type. Return None if the person stops."""
    indexes = [index for index, name in enumerate(table.names) if name.strip()]
    hidden_rows, other_type = _("none: read the hidden rows too"), _("none: these are records of another type")
    options = [*(table.names[index].strip() for index in indexes), *[hidden_rows] * bool(table.hidden_lines)]
    options += [other_type, _("none: stop")]
    choice = choose(_("Which column should be read differently?"), Unranked(options))
    if choice < len(indexes):
        field = ask_for_field(table.type, table.map, options[choice])
        return table.with_map(with_answer(table, table.map, indexes[choice], field))
    if options[choice] == other_type:
        return _as_type(table, ask_for_type())
    return table.with_map(table.map.with_options(hidden=True)) if options[choice] == hidden_rows else None


def list_table_types() -> list[str]:
    """Return the types of record that a person can choose for a table."""
    return [*known_headers(), "alert"]


def ask_for_type() -> str:
    types = list_table_types()
    return types[choose(_("which type of record is it?"), Unranked(map(type_label, types)))]


def _as_type(table: Table, type_name: str) -> Table:
    """Return the table with only those columns read whose names are certain for another type."""
    header = Row(table.header, table.names)
    proposal = proposed(type_name, table.names, sample_columns(table.sheet.rows(), header), table.layout.hidden_columns)
    guessed = {guess.field for guess in proposal.guesses}
    sources = tuple(source for source in proposal.map.sources if source.field not in guessed)
    return Table(table.sheet, replace(proposal.map, sources=sources), type_name, header=header)


def ask_for_field(type_name: str, column_map: Map, column: str) -> str:
    """Return the field that a person chooses for a column; "" to leave it out."""
    fields = list_fields(type_name, column_map)
    options = Unranked([*map(field_label, fields), _("leave it out")])
    return [*fields, ""][choose(_("What is in {column}?").format(column=column), options)]


def list_fields(type_name: str, column_map: Map) -> list[str]:
    """Return the fields that a person can choose for a column."""
    fields = [*names_by_field(type_name)]
    if type_name == "alert" and not any(source.field.startswith("targets") for source in column_map.sources):
        return [*WANTED_FIELDS, "valid_until", *(field for field in fields if field.startswith("handling"))]
    return [*fields, *(field for field in ("items", OWN) if field in type_schema(type_name)["properties"])]


def keeping_field(type_name: str, column_map: Map) -> str:
    """Return the field that keeps a column as it is written; "" if the type has none."""
    return next((field for field in list_fields(type_name, column_map) if field in (OWN, WANTED_DETAILS)), "")


def with_answer(table: Table, column_map: Map, index: int, field: str, *, asks_about_joining: bool = True) -> Map:
    """Return the map with a column read as `field`. If that has columns and can take several, ask if those stay."""
    earlier = {
        table.index_of(name) for source in column_map.sources if source.field == field for name in source.columns
    }
    joined = sorted({*earlier, index}) if field in JOINABLE_FIELDS else [index]
    if asks_about_joining and joined != [index]:
        options = [index], joined
        labels = Unranked([" + ".join(name_in_map(table.names, column) for column in option) for option in options])
        joined = options[choose(_("Which column is the field «{field}»?").format(field=field_label(field)), labels)]
    return with_column(column_map, table.type, table.names, index, field, joined)


def with_column(
    column_map: Map, type_name: str, header: Sequence[str], index: int, field: str, joined: Sequence[int]
) -> Map:
    """Return the map with the column at `index` read as `field`, or left out if that is "".

    `joined` has the indexes of all columns that the field is then read from, including this one.
    """
    position, name = f"#{index + 1}", header[index].strip()
    aliases = (position, same_name(name)) if name else (position,)
    sources = {}
    for source in column_map.sources:
        columns = tuple(other for other in source.columns if same_name(other) not in aliases)
        if columns or not source.columns:
            grams = "" if same_name(source.grams) in aliases else source.grams
            sources[source.field] = replace(source, columns=columns, grams=grams)
    ignored = [other for other in column_map.options.get("ignore", ()) if same_name(str(other)) not in aliases]
    own = {
        column: label for column, label in column_map.options.get(OWN, {}).items() if same_name(column) not in aliases
    }
    if not field:
        ignored.append(position)
    elif field == OWN:
        own[name_in_map(header, index)] = _as_label(name) or position
    else:
        if field.startswith("items"):  # a cell has a whole item, or else each of its parts has a cell
            replaced = "items[" if field == "items" else "items."
            sources = {other: source for other, source in sources.items() if not f"{other}.".startswith(replaced)}
        sources[field] = FieldSource(field, tuple(name_in_map(header, other) for other in sorted(joined)))
        if field == AMOUNT and UNIT in sources and not sources[UNIT].columns:
            del sources[UNIT]  # that unit came from the header of another column
        if field == AMOUNT and (unit := split_unit(name)[1]):
            sources.setdefault(UNIT, FieldSource(UNIT, value=unit))
        if field in (AMOUNT, SUBSTANCE):
            sources.setdefault(FORM, FieldSource(FORM, value="unspecified"))
        if field == PLACE and REGION in names_by_field(type_name):
            sources.setdefault(REGION, FieldSource(REGION, (name_in_map(header, index),)))
    options = {**column_map.options, "ignore": ignored, OWN: own}
    if not own:
        del options[OWN]
    return replace(column_map, sources=tuple(sources.values()), options=options)


def _as_label(name: str) -> str:
    """Return the label of an own field that a column's name gives."""
    return " ".join(name.replace("=", " ").split())[:_LABEL_CHARS_MAX].rstrip(" :")
