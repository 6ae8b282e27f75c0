"""Lets the person correct a proposed map, one column at a time."""

from dataclasses import replace
from typing import Final

from node.app.core.interaction import Unranked, choose
from node.app.tables.column_maps import AMOUNT, UNIT, FieldSource, Map
from node.app.tables.headers.header_names import names_by_field, split_unit
from node.app.tables.importing.preview_text import field_label
from node.app.tables.propose_map import PLACE, REGION
from node.app.tables.table_rows import Table, same_name
from node.text.i18n import _

_JOINABLE_FIELDS: Final = ("names[0].name", "suspects", "owner", "officer", "seized_at", "place", "narrative")


def ask_for_change(table: Table) -> Map | None:
    """Ask for a column and the field that it holds. Return the changed map, or None if the person stops."""
    indexes = [index for index, name in enumerate(table.names) if name.strip()]
    names = [table.names[index].strip() for index in indexes]
    others = [_("none: read the hidden rows too")] if table.hidden_lines else []
    column_choice = choose(_("Which column is to be read otherwise?"), Unranked([*names, *others, _("none: stop")]))
    if column_choice >= len(names):
        return table.map.with_options(hidden=True) if column_choice < len(names) + len(others) else None
    name, fields = names[column_choice], list(names_by_field(table.type))
    options = Unranked([*map(field_label, fields), _("leave it out")])
    field_choice = choose(_("What is in {column}?").format(column=name), options)
    position = f"#{indexes[column_choice] + 1}"
    aliases = (position, same_name(name))
    column = name if list(map(same_name, names)).count(same_name(name)) == 1 else position
    sources = {}
    for source in table.map.sources:
        columns = tuple(other for other in source.columns if same_name(other) not in aliases)
        if columns or not source.columns:
            grams = "" if same_name(source.grams) in aliases else source.grams
            sources[source.field] = replace(source, columns=columns, grams=grams)
    ignored = [other for other in table.map.options.get("ignore", ()) if same_name(str(other)) not in aliases]
    if field_choice == len(fields):
        ignored.append(position)
    else:
        field = fields[field_choice]
        sources[field] = FieldSource(field, _with_earlier_columns(table, sources.get(field), column))
        if field == AMOUNT and UNIT in sources and not sources[UNIT].columns:
            del sources[UNIT]  # that unit came from the header of another column
        if field == AMOUNT and (unit := split_unit(name)[1]):
            sources.setdefault(UNIT, FieldSource(UNIT, value=unit))
        if field == PLACE and REGION in fields:
            sources.setdefault(REGION, FieldSource(REGION, (column,)))
    return replace(table.map, sources=tuple(sources.values()), options={**table.map.options, "ignore": ignored})


def _with_earlier_columns(table: Table, earlier: FieldSource | None, column: str) -> tuple[str, ...]:
    """Return the columns for a field. If it has some already and can take several, ask whether those stay."""
    if earlier is None or not earlier.columns or earlier.field not in _JOINABLE_FIELDS:
        return (column,)
    joined = tuple(sorted([*earlier.columns, column], key=table.index_of))
    question = _("Which column is the field «{field}»?").format(field=field_label(earlier.field))
    return ((column,), joined)[choose(question, Unranked([column, " + ".join(joined)]))]
