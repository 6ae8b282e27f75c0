"""Lets the person correct a proposed map, one column at a time."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from node.app.core.interaction import Unranked, choose
from node.app.tables.column_formats import same_name
from node.app.tables.column_maps import AMOUNT, UNIT, FieldSource, Map, name_in_map
from node.app.tables.headers.header_names import names_by_field, split_unit
from node.app.tables.importing.field_names import field_label
from node.app.tables.propose_map import PLACE, REGION
from node.app.tables.table_rows import Table
from node.app.tables.wanted_columns import WANTED_DETAILS, WANTED_DOCUMENT, WANTED_FIELDS, WANTED_PERSON, is_wanted_list
from node.text.i18n import _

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


def ask_for_change(table: Table) -> Map | None:
    """Ask for a column and the field that it holds. Return the changed map, or None if the person stops."""
    indexes = [index for index, name in enumerate(table.names) if name.strip()]
    names = [table.names[index].strip() for index in indexes]
    others = [_("none: read the hidden rows too")] if table.hidden_lines else []
    column_choice = choose(_("Which column should be read differently?"), Unranked([*names, *others, _("none: stop")]))
    if column_choice >= len(names):
        return table.map.with_options(hidden=True) if column_choice < len(names) + len(others) else None
    name, fields = names[column_choice], list_fields(table.type, table.map)
    options = Unranked([*map(field_label, fields), _("leave it out")])
    field_choice = choose(_("What is in {column}?").format(column=name), options)
    index, field = indexes[column_choice], "".join(fields[field_choice:][:1])
    return with_column(table.map, table.type, table.names, index, field, _ask_about_joining(table, field, index))


def list_fields(type_name: str, column_map: Map) -> list[str]:
    """Return the fields that a person can choose for a column."""
    fields = [*names_by_field(type_name)]
    if is_wanted_list(column_map.sources):
        return [*WANTED_FIELDS, "valid_until", *(field for field in fields if field.startswith("handling"))]
    return fields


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
    if not field:
        ignored.append(position)
    else:
        sources[field] = FieldSource(field, tuple(name_in_map(header, other) for other in sorted(joined)))
        if field == AMOUNT and UNIT in sources and not sources[UNIT].columns:
            del sources[UNIT]  # that unit came from the header of another column
        if field == AMOUNT and (unit := split_unit(name)[1]):
            sources.setdefault(UNIT, FieldSource(UNIT, value=unit))
        if field == PLACE and REGION in names_by_field(type_name):
            sources.setdefault(REGION, FieldSource(REGION, (name_in_map(header, index),)))
    return replace(column_map, sources=tuple(sources.values()), options={**column_map.options, "ignore": ignored})


def _ask_about_joining(table: Table, field: str, index: int) -> list[int]:
    """Return the columns for a field. If it has some already and can take several, ask whether those stay."""
    earlier = {table.index_of(name) for source in table.map.sources if source.field == field for name in source.columns}
    if field not in JOINABLE_FIELDS or not earlier - {index}:
        return [index]
    options = [index], sorted({*earlier, index})
    labels = Unranked([" + ".join(name_in_map(table.names, column) for column in option) for option in options])
    return options[choose(_("Which column is the field «{field}»?").format(field=field_label(field)), labels)]
