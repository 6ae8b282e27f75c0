"""Settles what a map leaves open, so that nothing is lost: numbers that it does not read, who seized, and where.

Each answer becomes part of the map, so a person is asked once for a kind of table.
"""

import re
from dataclasses import replace
from functools import lru_cache
from typing import Final

from keys.errors import UsageError
from ledger.search.language.folding import fold, words_of
from ledger.search.language.gazetteer import region_codes
from node.app.core.interaction import Unranked, can_ask, choose
from node.app.core.session import Session
from node.app.forms.regions import region_options, region_question, regions_named
from node.app.reading.reader import agency_titles
from node.app.tables.column_formats import is_empty
from node.app.tables.column_maps import AMOUNT, UNIT, FieldSource, Map
from node.app.tables.propose_map import REGION, is_mass_beside, split_unit
from node.app.tables.table_rows import Table
from node.cli.terminal.output import note
from node.text.i18n import _

_NUMBER: Final = re.compile(r"\d[\d\s.,]*(?:[^\W\d]{1,7}\.?)?")
_SEIZED_BY: Final = frozenset(
    map(
        fold,
        (
            "кто изъял",
            "кем изъято",
            "ведомство",
            "орган",
            "kim olgan",
            "kim ushlagan",
            "idora",
            "seized by",
            "agency",
        ),
    )
)
_PLACES_MAX: Final = 20  # that are asked about; with more, a column of regions is less work
_PLACES_REMEMBERED: Final = 4096
_AGENCIES_MAX: Final = 20  # different names in a column; more are persons


def settle_numbers(table: Table, *, own_map: bool) -> Map:
    """The table's map, with a decision on each unread column of numbers that has no name or is part of the weight.

    own_map: a person wrote the map; then only a column beside the amounts needs a decision. Raises UsageError if
    nobody can be asked.
    """
    settled = table.map
    amount = table.place_of(AMOUNT)
    for at in table.unread():
        name = table.names[at].strip()
        if name and (amount is None or not is_mass_beside(table.names[amount], name)):
            continue
        example, filled = _first_number(table, at)
        of_weight = bool(name) or at - 1 == amount
        if example and (of_weight or not own_map):
            settled = _decide(settled, at, name, example, of_weight=of_weight)
        elif filled:
            note(_("column {column} has no name, and is left out").format(column=f"#{at + 1}"))
    return settled


def _first_number(table: Table, at: int) -> tuple[str, bool]:
    """(a number in the column, unless it is the first column and counts the rows; whether it has anything)."""
    before = None
    filled = False
    for text in table.column(at):
        filled = filled or not is_empty(text)
        if at == 0 and re.fullmatch(r"\d{1,7}\.?", text) and before in (None, int(text.rstrip(".")) - 1):
            before = int(text.rstrip("."))
        elif _NUMBER.fullmatch(text):
            return text, True
    return "", filled


def _decide(old: Map, at: int, name: str, example: str, *, of_weight: bool) -> Map:
    column = f"#{at + 1}"
    problem = _("Column {column} has numbers, such as {example}, and would not be read.")
    problem = problem.format(column=f"{column} {name}".strip(), example=example)
    if not can_ask():
        advice = _('Name it in the header or in the map; to leave it out: [options] ignore = ["{column}"]')
        raise UsageError(" ".join((problem, advice.format(column=column))))
    sources = {source.field: source for source in old.sources}
    choices: dict[str, Map] = {}
    kilograms = FieldSource(UNIT, value="kg")
    may_be_grams = of_weight and split_unit(name)[1] in ("", "g") and not sources[AMOUNT].grams
    if may_be_grams and sources.get(UNIT, kilograms) == kilograms:
        both = sources | {AMOUNT: replace(sources[AMOUNT], grams=column), UNIT: kilograms}
        choices[_("grams, beside the kilograms")] = replace(old, sources=tuple(both.values()))
    ignored = [*old.options.get("ignore", ()), column]
    choices[_("leave it out")] = replace(old, options={**old.options, "ignore": ignored})
    chosen = choose(problem, Unranked([*choices, _("stop: I will name it")]))
    if chosen == len(choices):
        raise UsageError("nothing was changed; nothing was written")
    return list(choices.values())[chosen]


def settle_agencies(table: Table, session: Session) -> Map:
    """The table's map with the column that says who seized, and the agency for each name in it.

    If nobody can be asked about a name, the column stays unread, and a note says so.
    """
    known = next((source for source in table.map.sources if source.field == "counting_agency"), None)
    places = [at for at in table.unread() if " ".join(words_of(fold(table.names[at]))) in _SEIZED_BY]
    at = table.place_of("counting_agency") if known else next(iter(places), None)
    if table.type != "seizure" or at is None:
        return table.map
    source = known or FieldSource("counting_agency", (table.names[at].strip(),))
    with session.node() as node:
        agencies = agency_titles(node)
    codes = {fold(name): code for code, title in agencies.items() for name in (code, title)}
    names = [name for name in dict.fromkeys(table.column(at)) if not is_empty(name) and name not in source.values]
    values = {name: codes[fold(name)] for name in names if fold(name) in codes}
    unknown = [name for name in names if name not in values]
    if unknown and (not agencies or not can_ask() or len(unknown) > _AGENCIES_MAX):
        if known is None:
            warning = _("column {column} is left out: all rows count for {agency}")
            note(warning.format(column=source.columns[0], agency=session.key[1].agency))
        return table.map
    options = Unranked(f"{code} ({title})" for code, title in agencies.items())
    for name in unknown:
        values[name] = list(agencies)[choose(_("{name}: which agency?").format(name=name), options)]
    others = [other for other in table.map.sources if other is not known]
    return replace(table.map, sources=(*others, replace(source, values={**source.values, **values})))


def settle_regions(table: Table) -> Map:
    """The table's map with the region of each place that does not tell it, if somebody can be asked about them all."""
    source = next((source for source in table.map.sources if source.field == REGION), None)
    at = table.place_of(REGION)
    if source is None or at is None or not can_ask():
        return table.map
    unclear: dict[str, list[str]] = {}
    named = lru_cache(_PLACES_REMEMBERED)(regions_named)
    for place in table.column(at):
        if not is_empty(place) and place not in source.values and len(named(place)) != 1:
            unclear[place] = named(place) or list(region_codes())
            if len(unclear) > _PLACES_MAX:
                return table.map
    values = {place: codes[choose(region_question(place), region_options(codes))] for place, codes in unclear.items()}
    settled = replace(source, values={**source.values, **values})
    return replace(table.map, sources=tuple(settled if one is source else one for one in table.map.sources))
