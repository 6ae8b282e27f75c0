"""Asks about what a map leaves open, so that nothing is lost: unread numbers, the unit, who seized, and where.

Each answer becomes part of the map, so the person is asked only once for each kind of table.
"""

import re
from dataclasses import replace
from functools import lru_cache
from typing import Final

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.search.language.folding import fold, words_of
from node.app.core.interaction import Unranked, can_ask, choose, notify
from node.app.core.session import Session
from node.app.forms.parse_values import UNITS
from node.app.forms.regions import ask_region, find_regions, region_question
from node.app.reading.reader import agency_titles
from node.app.tables.column_formats import is_empty
from node.app.tables.column_maps import AMOUNT, UNIT, FieldSource, Map
from node.app.tables.propose_map import REGION, is_same_mass_in_other_unit, split_unit
from node.app.tables.table_rows import Table
from node.text.i18n import _, translate
from node.text.notices import Notice

_NUMBER: Final = re.compile(r"\d[\d\s.,]*(?:[^\W\d]{1,7}\.?)?")
_AGENCY_HEADERS: Final = frozenset(
    fold(name)
    for name in (
        "кто изъял",
        "кем изъято",
        "ведомство",
        "орган",
        "kim olgan",
        "kim ushlagan",
        "idora",
        "seized by",
        "agency",
    )
)
_PLACES_ASKED_MAX: Final = 20  # with more unclear places, adding a column of regions is less work
_PLACES_CACHED_MAX: Final = 4096
_AGENCIES_ASKED_MAX: Final = 20  # a column with more unknown names holds persons, not agencies


def complete_map(session: Session, table: Table, *, is_users_map: bool) -> Table:
    """Return the table with a map that includes the answers. Agencies and regions are added only to a proposed map."""
    table = table.with_map(decide_unread_numbers(table, is_users_map=is_users_map))
    table = table.with_map(_add_unit(table))
    if not is_users_map:
        table = table.with_map(_add_agencies(session, table))
        table = table.with_map(_add_regions(table))
    return table


def decide_unread_numbers(table: Table, *, is_users_map: bool) -> Map:
    """Return the map with a decision on each unread column of numbers that has no name or is part of the weight.

    If the person wrote the map, only a column that may belong to the weight needs a decision.
    Raises UsageError if nobody can be asked.
    """
    column_map = table.map
    amount_index = table.place_of(AMOUNT)
    for index in table.unread():
        name = table.names[index].strip()
        if name and (amount_index is None or not is_same_mass_in_other_unit(table.names[amount_index], name)):
            continue
        example, has_values = _first_number(table, index)
        may_be_weight = bool(name) or index - 1 == amount_index
        if example and (may_be_weight or not is_users_map):
            column_map = _ask_about_numbers(column_map, index, name, example, may_be_weight=may_be_weight)
        elif has_values:
            notify(Notice(_("column {column} has no name, and is left out").format(column=f"#{index + 1}")))
    return column_map


def _first_number(table: Table, index: int) -> tuple[str, bool]:
    """Return a column's first number, or "", and whether it has any value. Row numbers in column 0 do not count."""
    row_number = None
    has_values = False
    for text in table.column(index):
        has_values = has_values or not is_empty(text)
        if index == 0 and re.fullmatch(r"\d{1,7}\.?", text) and row_number in (None, int(text.rstrip(".")) - 1):
            row_number = int(text.rstrip("."))
        elif _NUMBER.fullmatch(text):
            return text, True
    return "", has_values


def _ask_about_numbers(column_map: Map, index: int, name: str, example: str, *, may_be_weight: bool) -> Map:
    """Ask whether a column of numbers holds grams or is to be ignored, and return the map that says so."""
    position = f"#{index + 1}"
    problem = translatable(
        "Column {column} has numbers, such as {example}, and would not be read.",
        column=f"{position} {name}".strip(),
        example=example,
    )
    if not can_ask():
        hint = translatable(
            'Name it in the header or in the map; to leave it out: [options] ignore = ["{column}"]', column=position
        )
        raise UsageError(problem, hint=hint)
    sources = {source.field: source for source in column_map.sources}
    maps_by_option: dict[str, Map] = {}
    kilograms = FieldSource(UNIT, value="kg")
    may_be_grams = may_be_weight and split_unit(name)[1] in ("", "g") and not sources[AMOUNT].grams
    if may_be_grams and sources.get(UNIT, kilograms) == kilograms:
        with_grams = sources | {AMOUNT: replace(sources[AMOUNT], grams=position), UNIT: kilograms}
        maps_by_option[_("grams, beside the kilograms")] = replace(column_map, sources=tuple(with_grams.values()))
    ignored = [*column_map.options.get("ignore", ()), position]
    maps_by_option[_("leave it out")] = replace(column_map, options={**column_map.options, "ignore": ignored})
    choice = choose(translate(problem), Unranked([*maps_by_option, _("stop: I will name it")]))
    if choice == len(maps_by_option):
        raise UsageError("nothing was changed; nothing was written")
    return list(maps_by_option.values())[choice]


def _add_unit(table: Table) -> Map:
    """Return the map with the unit of the amounts, which is asked for if neither header nor first amount has it."""
    sources = table.map.sources
    column = next((source.columns[0] for source in sources if source.field == AMOUNT and source.columns), None)
    first_item = next((items[0] for row in table if isinstance(items := row.fields.get("items"), list) and items), None)
    if column is None or not isinstance(first_item, dict) or not can_ask():
        return table.map
    if "amount" not in first_item or "unit" in first_item or any(map(str.isalpha, str(first_item["amount"]))):
        return table.map
    unit = UNITS[choose(_("{column}: in which unit?").format(column=column), Unranked(map(_, UNITS)))]
    return replace(table.map, sources=(*sources, FieldSource(UNIT, value=unit)))


def _add_agencies(session: Session, table: Table) -> Map:
    """Return the map with the column that says who seized, and the agency for each name in it.

    If nobody can be asked about a name, the column stays unread, and a notice says so.
    """
    old_source = next((source for source in table.map.sources if source.field == "counting_agency"), None)
    candidates = [index for index in table.unread() if " ".join(words_of(fold(table.names[index]))) in _AGENCY_HEADERS]
    index = table.place_of("counting_agency") if old_source else next(iter(candidates), None)
    if table.type != "seizure" or index is None:
        return table.map
    source = old_source or FieldSource("counting_agency", (table.names[index].strip(),))
    with session.node() as node:
        titles = agency_titles(node)
    codes = {fold(name): code for code, title in titles.items() for name in (code, title)}
    names = [name for name in dict.fromkeys(table.column(index)) if not is_empty(name) and name not in source.values]
    agencies = {name: codes[fold(name)] for name in names if fold(name) in codes}
    unknown = [name for name in names if name not in agencies]
    if unknown and (not titles or not can_ask() or len(unknown) > _AGENCIES_ASKED_MAX):
        if old_source is None:
            warning = _("column {column} is left out: all rows count for {agency}")
            notify(Notice(warning.format(column=source.columns[0], agency=session.key[1].agency)))
        return table.map
    options = Unranked(f"{code} ({title})" for code, title in titles.items())
    for name in unknown:
        agencies[name] = list(titles)[choose(_("{name}: which agency?").format(name=name), options)]
    others = [other for other in table.map.sources if other is not old_source]
    return replace(table.map, sources=(*others, replace(source, values={**source.values, **agencies})))


def _add_regions(table: Table) -> Map:
    """Return the map with a region for each ambiguous or unknown place, if the person can be asked about all."""
    source = next((source for source in table.map.sources if source.field == REGION), None)
    index = table.place_of(REGION)
    if source is None or index is None or not can_ask():
        return table.map
    unclear: dict[str, list[str]] = {}  # place -> the regions that it may be in
    regions_of = lru_cache(_PLACES_CACHED_MAX)(find_regions)
    for place in table.column(index):
        if not is_empty(place) and place not in source.values and len(regions_of(place)) != 1:
            unclear[place] = regions_of(place)
            if len(unclear) > _PLACES_ASKED_MAX:
                return table.map
    regions = {place: ask_region(region_question(place), codes, choose) for place, codes in unclear.items()}
    new_source = replace(source, values={**source.values, **regions})
    return replace(table.map, sources=tuple(new_source if other is source else other for other in table.map.sources))
