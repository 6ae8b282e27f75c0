"""Asks for whom a wanted list is, and warns of one that would make nobody wanted or would ring too often."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from itertools import takewhile
from shlex import quote
from typing import Final

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.search.language.folding import fold
from node.app.core.interaction import agreed, ask_text, can_ask
from node.app.core.session import Session
from node.app.questions.sending import check_addressees, resolve_units
from node.app.tables.column_maps import FieldSource, Map
from node.app.tables.table_rows import Table
from node.app.tables.wanted_columns import is_wanted_list
from node.text.i18n import _
from node.text.notices import Notice

ADDRESS_FIELDS: Final = ("to", "instruction")
_WANTED_WORDS: Final = tuple(map(fold, ("розыск", "разыскива", "qidiruv", "қидирув", "wanted")))


def list_missing_address(column_map: Map) -> list[str]:
    """Return those of the addressees and the instruction that the map of a wanted list has yet to get."""
    given = {source.field for source in column_map.sources}
    return [field for field in ADDRESS_FIELDS if field not in given] if is_wanted_list(column_map.sources) else []


def read_address(column_map: Map) -> dict[str, str]:
    """Return the addressees and the instruction that the map of a wanted list gives all rows, by their fields."""
    sources = column_map.sources if is_wanted_list(column_map.sources) else ()
    return {source.field: source.value for source in sources if source.field in ADDRESS_FIELDS and not source.columns}


def without_address(column_map: Map) -> Map:
    address = read_address(column_map)
    return replace(column_map, sources=tuple(source for source in column_map.sources if source.field not in address))


def offer_last_address(column_map: Map, last: Mapping[str, str]) -> Map:
    """Return the map with the last list's addressees and instruction, if a person wants those again."""
    if not (last and can_ask()):
        return column_map
    question = _("As last time: {address}?").format(address="; ".join(f"«{text}»" for text in last.values()))
    added = (FieldSource(field, value=text) for field, text in last.items())
    return replace(column_map, sources=(*column_map.sources, *added)) if agreed(question) else column_map


def complete_address(session: Session, column_map: Map, *, to: str = "", instruction: str = "") -> Map:
    """Return the map of a wanted list with addressees and an instruction, which are asked for unless they are given.

    Raises UsageError if nobody can be asked.
    """
    missing, values = list_missing_address(column_map), dict[str, str]()
    if not can_ask() and any(not {"to": to, "instruction": instruction}[field] for field in missing):
        example = '[fields] to = { value = "UNIT, UNIT" }, instruction = { value = "TEXT" }'
        hint = translatable("give them in a column map with --map: {example}", example=example)
        raise UsageError("a wanted list needs addressees and an instruction", hint=hint)
    if "to" in missing:
        units = resolve_units(session, [to] if to else [])
        check_addressees(session, units)
        values["to"] = ", ".join(units)
    if "instruction" in missing:
        values["instruction"] = instruction or ask_text(_("What should they do?"))
        if not values["instruction"].strip():
            raise UsageError("the alert has no text")
    return _with_values(session, column_map, values)


def with_sample_address(session: Session, column_map: Map) -> Map:
    """Return a map by which the rows of a wanted list can be previewed before anybody is asked. Never sign by it."""
    samples = {"to": session.officer.unit, "instruction": "…"}
    return _with_values(session, column_map, {field: samples[field] for field in list_missing_address(column_map)})


def _with_values(session: Session, column_map: Map, values: dict[str, str]) -> Map:
    has_status = any(source.field == "status" for source in column_map.sources)
    if session.home.exercise and is_wanted_list(column_map.sources) and not has_status:
        values = {**values, "status": "exercise"}
    added = (FieldSource(field, value=value) for field, value in values.items())
    return replace(column_map, sources=(*column_map.sources, *added))


def doubt_unwanted_list(table: Table) -> Notice | None:
    if table.type not in ("person", "vehicle", "phone") or not _speaks_of_wanted(_list_titles(table)):
        return None
    text = _("This looks like a wanted list. It makes nobody wanted unless you import it as alerts.")
    command = f"hamkor import {quote(table.sheet.name)} --type alert"
    return Notice(text, _("To do so: {command}").format(command=command), is_alarm=True, kind="target")


def _list_titles(table: Table) -> list[str]:
    rows_above = takewhile(lambda row: row.line < table.header, table.sheet.rows())
    return [table.sheet.name, table.sheet.sheet, *table.names, *(cell for row in rows_above for cell in row.cells)]


def _speaks_of_wanted(titles: Sequence[str]) -> bool:
    folded = fold(" ".join(titles))
    return any(word in folded for word in _WANTED_WORDS)
