"""Carries a column map over to the table that another header in the same sheet begins."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from node.app.tables.column_formats import same_name
from node.app.tables.column_maps import FieldSource, Map
from node.app.tables.headers.header_names import split_unit, unit_named
from node.app.tables.propose_map import Proposal, likeliest, proposed
from node.app.tables.rows.header_columns import HeaderColumns
from node.app.tables.rows.header_finder import matching_columns
from protocol.own_fields import OWN


def map_for_header(first: HeaderColumns, names: Sequence[str]) -> Map | None:
    """Return the map for the table under another header; None if only a guess could read it.

    A column that the first table has too is read, or left out, as it is there. Its unit comes from its own name.
    """
    matches = matching_columns(first.names, names)
    matched_fields = set(matches.values())
    left_out = {new for old, new in matches.items() if old not in first.read}
    proposal = proposed(first.type, names, hidden=left_out)
    if _is_of_another_type(first, names, matches):
        return None

    def moved(column: str) -> str:
        return f"#{matches[first.index_of(column)] + 1}" if column and first.index_of(column) in matches else ""

    sources: dict[str, FieldSource] = {}
    for source in first.map.sources:
        if all(map(moved, source.all_columns)):
            columns = tuple(map(moved, source.columns))
            sources[source.field] = replace(source, columns=columns, grams=moved(source.grams))
    item_units = _units_of_carried_items(first, names, matches, sources)
    new = HeaderColumns("", list(names), proposal.map, first.type)
    if item_units is None or new.of_items - matched_fields:
        sources = _with_proposed_items(sources, proposal)
    else:
        sources |= item_units
    for plan in new.plans:
        if set(plan.indexes) - matched_fields:
            sources[plan.source.field] = plan.source
    if _relies_on_a_guess(sources, proposal):
        return None
    options = {name: moved(first.map.option(name)) for name in ("key", "group", "country") if first.map.option(name)}
    own = {f"#{matches[index] + 1}": label for index, label in first.own.items() if index in matches}
    return Map(tuple(sources.values()), {**first.map.options, **options, OWN: own}) if all(options.values()) else None


def _is_of_another_type(first: HeaderColumns, names: Sequence[str], matches: Mapping[int, int]) -> bool:
    """Return whether a header lacks a column that is read, and suggests other records, as plates under seizures do."""
    types = {proposal.type for proposal in likeliest(names)}
    lacks_columns = bool(first.read - matches.keys())
    return lacks_columns and bool(types) and first.type not in types


def _units_of_carried_items(
    first: HeaderColumns, names: Sequence[str], matches: Mapping[int, int], carried: Mapping[str, FieldSource]
) -> dict[str, FieldSource] | None:
    """Return, by field, the unit of each amount whose column has another name now, as «Вес, кг» after «Вес, г».

    Return None if the items cannot be read as in the first table.
    """
    if any(amount.source.field not in carried for amount, _substance, _unit in first.items):
        return None
    units = {}
    for amount, _substance, unit in first.items:
        name = names[matches[amount.indexes[0]]]
        if unit.indexes or same_name(name) == same_name(first.names[amount.indexes[0]]):
            continue
        if amount.grams:  # its two columns may no longer be kilograms and grams
            return None
        unit_field = amount.source.field.removesuffix("amount") + "unit"
        units[unit_field] = FieldSource(unit_field, value=unit_named(name) or split_unit(name)[1])
    return units


def _with_proposed_items(sources: Mapping[str, FieldSource], proposal: Proposal) -> dict[str, FieldSource]:
    """Return the sources with those of the proposal in place of all that concern seized items."""
    others = {field: source for field, source in sources.items() if not field.startswith("items[")}
    return others | {source.field: source for source in proposal.map.sources if source.field.startswith("items[")}


def _relies_on_a_guess(sources: Mapping[str, FieldSource], proposal: Proposal) -> bool:
    guessed = {guess.field for guess in proposal.guesses}
    return any(source.field in guessed and sources.get(source.field) is source for source in proposal.map.sources)
