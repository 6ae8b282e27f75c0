"""Lets a person say at the terminal which column is which field, where the proposed map is not right."""

from dataclasses import replace

from node.app.core.interaction import Unranked, choose
from node.app.tables.column_formats import is_empty
from node.app.tables.column_maps import AMOUNT, UNIT, FieldSource, Map
from node.app.tables.propose_map import PLACE, REGION, fields_with_columns
from node.app.tables.table_rows import Table, same_name
from node.text.i18n import _
from node.text.labels import label


def field_label(name: str) -> str:
    """What a person calls a field of a map."""
    return _("unit of measure") if name == UNIT else label(name.rpartition(".")[2])


def example_of(table: Table, at: int) -> str:
    """The first thing that a column says; "" if it is empty."""
    return next((text for text in table.column(at) if not is_empty(text)), "")


def changed_map(table: Table) -> Map | None:
    """The map with one column read otherwise; None if the person stops."""
    places = [at for at, name in enumerate(table.names) if name.strip()]
    names = [table.names[at].strip() for at in places]
    chosen = choose(_("Which column is to be read otherwise?"), Unranked([*names, _("none: stop")]))
    if chosen == len(places):
        return None
    name, fields = names[chosen], fields_with_columns(table.type)
    options = Unranked([*map(field_label, fields), _("leave it out")])
    meant = choose(_("What is in {column}?").format(column=name), options)
    known_as = (f"#{places[chosen] + 1}", same_name(name))
    column = name if list(map(same_name, names)).count(known_as[1]) == 1 else known_as[0]
    sources = {
        source.field: replace(source, grams="") if same_name(source.grams) in known_as else source
        for source in table.map.sources
        if not any(same_name(one) in known_as for one in source.columns)
    }
    ignored = [one for one in table.map.options.get("ignore", ()) if same_name(str(one)) not in known_as]
    if meant == len(fields):
        ignored.append(known_as[0])
    else:
        sources[fields[meant]] = FieldSource(fields[meant], (column,))
        if fields[meant] == AMOUNT and UNIT in sources and not sources[UNIT].columns:
            del sources[UNIT]  # it was that of another column
        if fields[meant] == PLACE and REGION in fields:
            sources.setdefault(REGION, FieldSource(REGION, (column,)))
    return replace(table.map, sources=tuple(sources.values()), options={**table.map.options, "ignore": ignored})
