"""Lets the person correct a proposed map, one column at a time."""

from dataclasses import replace

from node.app.core.interaction import Unranked, choose
from node.app.tables.column_formats import is_empty
from node.app.tables.column_maps import AMOUNT, UNIT, FieldSource, Map
from node.app.tables.propose_map import PLACE, REGION, fields_with_columns
from node.app.tables.table_rows import Table, same_name
from node.text.i18n import _
from node.text.labels import label


def field_label(name: str) -> str:
    """Return the translated label of a field that a map names, such as "items[0].amount"."""
    return _("unit of measure") if name == UNIT else label(name.rpartition(".")[2])


def first_value(table: Table, column_index: int) -> str:
    """Return the first value in a column, or "" if it has none."""
    return next((text for text in table.column(column_index) if not is_empty(text)), "")


def ask_for_change(table: Table) -> Map | None:
    """Ask for a column and the field that it holds. Return the changed map, or None if the person stops."""
    indexes = [index for index, name in enumerate(table.names) if name.strip()]
    names = [table.names[index].strip() for index in indexes]
    column_choice = choose(_("Which column is to be read otherwise?"), Unranked([*names, _("none: stop")]))
    if column_choice == len(names):
        return None
    name, fields = names[column_choice], fields_with_columns(table.type)
    options = Unranked([*map(field_label, fields), _("leave it out")])
    field_choice = choose(_("What is in {column}?").format(column=name), options)
    position = f"#{indexes[column_choice] + 1}"
    aliases = (position, same_name(name))
    column = name if list(map(same_name, names)).count(same_name(name)) == 1 else position
    sources = {
        source.field: replace(source, grams="") if same_name(source.grams) in aliases else source
        for source in table.map.sources
        if not any(same_name(source_column) in aliases for source_column in source.columns)
    }
    ignored = [other for other in table.map.options.get("ignore", ()) if same_name(str(other)) not in aliases]
    if field_choice == len(fields):
        ignored.append(position)
    else:
        field = fields[field_choice]
        sources[field] = FieldSource(field, (column,))
        if field == AMOUNT and UNIT in sources and not sources[UNIT].columns:
            del sources[UNIT]  # that unit came from the header of another column
        if field == PLACE and REGION in fields:
            sources.setdefault(REGION, FieldSource(REGION, (column,)))
    return replace(table.map, sources=tuple(sources.values()), options={**table.map.options, "ignore": ignored})
