"""Asks what becomes of each column that hamkor does not know: a field of hamkor, an own field, or nothing."""

from typing import Final

from node.app.core.interaction import Unranked, choose, notify
from node.app.tables.column_maps import Map
from node.app.tables.importing.change_map import ask_for_field, keeping_field, with_answer
from node.app.tables.importing.complete_map import find_agency_column
from node.app.tables.table_rows import Table
from node.text.formatting import abbreviate_list
from node.text.i18n import _
from node.text.notices import Notice

_COLUMNS_ASKED_AT_ONCE: Final = 5  # about more, one question comes first
_NAMES_LISTED_MAX: Final = 30
_EXAMPLE_CHARS: Final = 24


def list_unknown_columns(table: Table) -> list[int]:
    """Return the visible columns that have a name and a value, and of which nothing else will ask."""
    values, agency_column = table.first_values, find_agency_column(table)
    unread = (index for index in table.unread() if index in values and index not in table.layout.hidden_columns)
    named = (index for index in unread if table.names[index].strip() and index != agency_column)
    return [index for index in named if not (index == 0 and (values[0] in ("1", "1.") or table.columns.numbers_rows))]


def ask_about_unknown_columns(table: Table, readers: str) -> Table:
    """Return the table with an answer for each unknown column. `readers` says who will read what is kept."""
    if not (indexes := list_unknown_columns(table)):
        return table
    notify(Notice(readers))
    keeping, column_map = keeping_field(table.type, table.map), table.map
    for_all = _ask_about_all(table, indexes, keeping) if len(indexes) > _COLUMNS_ASKED_AT_ONCE else None
    for index in indexes:
        field = _ask_about_one(table, column_map, index, keeping) if for_all is None else for_all
        column_map = with_answer(table, column_map, index, field, asks_about_joining=field != keeping)
    return table.with_map(column_map)


def _ask_about_all(table: Table, indexes: list[int], keeping: str) -> str | None:
    """Return the field that all these columns go to, which is "" to leave them out; None to ask about each."""
    names = abbreviate_list([table.names[index].strip() for index in indexes], _NAMES_LISTED_MAX)
    fields = {_("ask about each"): None, _("keep them all as they are written"): keeping, _("leave them out"): ""}
    if not keeping:
        del fields[_("keep them all as they are written")]
    question = _("hamkor does not know these columns: {columns}.").format(columns=names)
    return [*fields.values()][choose(question, Unranked(fields))]


def _ask_about_one(table: Table, column_map: Map, index: int, keeping: str) -> str:
    """Return the field that a column goes to; "" to leave it out."""
    name = table.names[index].strip()
    keep = _("add it to the instruction") if table.type == "alert" else _("keep it as an own field")
    fields = {_("it is one of hamkor's fields"): None, **({keep: keeping} if keeping else {}), _("leave it out"): ""}
    question = _("hamkor does not know the column «{column}», which has «{example}».")
    choice = choose(question.format(column=name, example=table.first_values[index][:_EXAMPLE_CHARS]), Unranked(fields))
    field = [*fields.values()][choice]
    return ask_for_field(table.type, column_map, name) if field is None else field
