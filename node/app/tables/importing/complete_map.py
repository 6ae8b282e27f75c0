"""Asks about what a map leaves open: unclear rows, unread numbers, the unit, who seized, and where.

Each answer becomes part of the map. Those about units and single rows hold for one file, and the others are remembered.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Final

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.records.handling import strictest
from ledger.search.language.folding import fold
from node.app.core.interaction import QuestionKind, Unranked, can_ask, choose, insist, notify
from node.app.core.session import Session
from node.app.forms.ledger_names import find_agencies
from node.app.forms.parse_values import UNITS
from node.app.forms.regions import ask_region, region_question
from node.app.reading.reader import agency_titles
from node.app.tables.cell_question import CellQuestion
from node.app.tables.column_formats import is_empty
from node.app.tables.column_maps import AMOUNT, UNIT, FieldSource, Map
from node.app.tables.headers.header_names import is_same_mass_in_other_unit, normalize, split_unit
from node.app.tables.importing.unread_columns import find_telling_cells
from node.app.tables.read_workbook import FormattedNumber
from node.app.tables.rows.row_fields import cell_at
from node.app.tables.rows.row_sorter import SortedRow
from node.app.tables.table_rows import Table
from node.app.tables.wanted_columns import WANTED_STATUS, read_status
from node.text.i18n import _, translate
from node.text.notices import Notice

_NUMBER: Final = re.compile(r"\d[\d\s.,]*(?:[^\W\d]{1,7}\.?)?")
_AGENCY_HEADERS: Final = frozenset(
    fold("кто изъял,кем изъято,ведомство,орган,kim olgan,kim ushlagan,idora,seized by,agency").split(",")
)
_ROWS_ASKED_AT_ONCE: Final = 5
_PLACES_ASKED_MAX: Final = 20  # with more unclear places, adding a column of regions is less work
_PLACES_ASKED_AT_ONCE: Final = 2  # about more, one question comes first
_AGENCIES_ASKED_MAX: Final = 20  # a column with more unknown names holds persons, not agencies


def complete_map(
    session: Session, table: Table, *, is_users_map: bool, asks_unit: bool = True, last_unit: str = ""
) -> Table:
    """Return the table with a map that includes the answers. Agencies are added only to a proposed map.

    `last_unit` is the one that was given for the last table with this header. It is only mentioned.
    """
    table = decide_statuses(decide_unclear_rows(table))
    table = table.with_map(decide_unread_columns(table, is_users_map=is_users_map))
    table = table.with_map(_add_unit(table, last_unit)) if asks_unit else table
    return table if is_users_map else table.with_map(_add_agencies(session, table))


def decide_unclear_rows(table: Table) -> Table:
    """Return the table with a person's answers about the rows that may be no records."""
    while can_ask() and (unclear_rows := table.sorter.listed(are_unclear=True)):  # an answer changes the sums
        table = table.with_map(_ask_about_rows(table.map, unclear_rows))
    return table


def decide_statuses(table: Table) -> Table:
    """Return a wanted list with a meaning for each status. Raises UsageError if nobody can be asked about one."""
    if (index := table.place_of(WANTED_STATUS)) is None:
        return table
    source = next(source for source in table.map.sources if source.field == WANTED_STATUS)
    cells = (cell for cell in dict.fromkeys(table.column(index)) if not is_empty(cell))
    values = dict(source.values)
    for status in [cell for cell in cells if not read_status(source.of([cell]))][:_PLACES_ASKED_MAX]:
        if not can_ask():
            example = f'"{WANTED_STATUS}" = {{ column = "{table.names[index]}", values = {{ "{status}" = "ended" }} }}'
            hint = translatable('say "wanted" or "ended" in a column map: [fields] {example}', example=example)
            raise UsageError("the status «{status}» is not known", hint=hint, status=status[:60])
        question = CellQuestion(
            _("What does «{status}» mean?").format(status=status[:60]), column=table.names[index].strip()
        )
        values[status] = ("wanted", "ended")[choose(question, Unranked([_("still wanted"), _("the search has ended")]))]
    sources = (replace(one, values=values) if one is source else one for one in table.map.sources)
    return table.with_map(replace(table.map, sources=tuple(sources)))


def _ask_about_rows(column_map: Map, rows: Sequence[SortedRow]) -> Map:
    """Return the map that says which of these rows are records. About many, one question comes first."""
    options, choices = Unranked([_("a record"), _("not a record: leave it out")]), None
    if len(rows) > _ROWS_ASKED_AT_ONCE:
        for row in rows:
            notify(Notice(_("line {line}: {reason}").format(line=row.line, reason=row.text)))
        question = _("Rows that may be headings, totals or signatures: {count}.").format(count=len(rows))
        choice = choose(question, Unranked([_("all are records"), _("leave them out"), _("ask about each")]))
        choices = [choice] * len(rows) if choice < len(options) else None
    question = _("Line {line} may be a heading, a total or a signature: «{text}». What is it?")
    questions = (CellQuestion(question.format(line=row.line, text=row.text), line=row.line) for row in rows)
    choices = choices or [choose(question, options) for question in questions]
    lines = {name: [*column_map.options.get(name, ())] for name in ("data_lines", "skip_lines")}
    for row, choice in zip(rows, choices, strict=True):
        lines["skip_lines" if choice else "data_lines"].append(row.line)
    return column_map.with_options(**lines)


def decide_unread_columns(table: Table, *, is_users_map: bool) -> Map:
    """Return the map with a decision on each unread column that has unnamed numbers, or may change an item.

    If the person wrote the map, only a column that may belong to the weight needs a decision.
    Raises UsageError if nobody can be asked.
    """
    column_map = table.map
    amount_index = table.place_of(AMOUNT)
    amount_name = "" if amount_index is None else table.names[amount_index]

    def needs_decision(index: int) -> bool:
        name = table.names[index].strip()
        return not name or bool(amount_name and is_same_mass_in_other_unit(amount_name, name))

    indexes = [
        index for index in _visible_unread_columns(table) if needs_decision(index) and index in table.first_values
    ]
    numbers = _first_numbers(table, indexes)
    for index in indexes:
        name, example = table.names[index].strip(), numbers.get(index, "")
        may_be_weight = bool(name) or index - 1 == amount_index
        if example and (may_be_weight or not is_users_map):
            column_map = _ask_about_column(column_map, index, name, example, may_be_weight=may_be_weight)
        elif not name:
            notify(Notice(_("column {column} has no name, and is left out").format(column=f"#{index + 1}")))
    other_indexes = [] if is_users_map else [index for index in _visible_unread_columns(table) if index not in numbers]
    for index, example in find_telling_cells(table, other_indexes).items():
        column_map = _ask_about_column(column_map, index, table.names[index].strip(), example, may_be_weight=False)
    return column_map


def reconsider_ignored_columns(table: Table) -> Table:
    """Return the table with those columns undecided that were left out of an earlier one, but matter in this one."""
    if not (ignored := table.map.ignored(table.names)):
        return table
    undecided = table.with_map(table.map.with_options(ignore=[]))
    indexes = {*find_telling_cells(undecided, sorted(ignored))}
    if undecided.unread_marking is not None:
        indexes.add(undecided.unread_marking[0])
    if ignored.isdisjoint(indexes):
        return table
    return undecided.with_map(table.map.with_options(ignore=[f"#{index + 1}" for index in sorted(ignored - indexes)]))


def _visible_unread_columns(table: Table) -> list[int]:
    return [index for index in table.unread() if index not in table.layout.hidden_columns]


def mark_of_all_rows(table: Table) -> str:
    """Return the mark that a stamp or the map gives to a whole table, or ""."""
    constants = [source.value.upper() for source in table.map.sources if source.field.startswith("handling.")]
    return strictest(table.stamped_mark, *constants)


def check_markings_read(table: Table) -> None:
    """Raise UsageError if a column that restricts its rows would be left out, although the map does not say so.

    A stamp on the table counts as such a column, until a TLP stamp or the map says which mark it stands for.
    """
    if table.stamps and not mark_of_all_rows(table):
        raise UsageError(
            "nothing was written: line {line} restricts the table ({text}). Write its mark beside that stamp, "
            "such as TLP:AMBER or TLP:RED",
            hint=translatable('or give the mark in a map: "handling.tlp" = {value}', value='{ value = "AMBER" }'),
            line=table.stamps[0].line,
            text=table.stamps[0].text[:40],
        )
    if table.unread_marking is not None:
        index, name, text = table.unread_marking
        raise UsageError(
            "nothing was written: column {column} restricts its rows ({text}), and would not be read",
            hint=_ignoring_hint(f"#{index + 1}"),
            column=f"#{index + 1} {name[:40]}".strip(),
            text=text[:40],
        )


def _ignoring_hint(column: str) -> str:
    return translatable(
        'Name it in the header or in the map; to leave it out: [options] ignore = ["{column}"]', column=column
    )


def _first_numbers(table: Table, indexes: Sequence[int]) -> dict[int, str]:
    """Return the first number in each of these columns that has one. Row numbers in column 0 do not count."""
    numbers: dict[int, str] = {}
    wanted, row_number = set(indexes), None
    for cells in table.visible_rows() if wanted else ():
        for index in wanted.intersection(range(len(cells))):
            text = cell_at(cells, index)
            if index == 0 and re.fullmatch(r"\d{1,7}\.?", text):
                number = int(text.rstrip("."))
                if row_number in (None, number - 1) or table.hidden_lines:  # hidden rows leave gaps
                    row_number = number
                    continue
            if _NUMBER.fullmatch(text):
                numbers[index] = text
                wanted.remove(index)
        if not wanted:
            break
    return numbers


def describe_telling_columns(table: Table) -> tuple[str, ...]:
    """Return a sentence for each unread column that may change an item, for a review in which nothing is asked."""
    examples = find_telling_cells(table, _visible_unread_columns(table))
    return tuple(translate(_describe_unread(index, table.names[index], text)) for index, text in examples.items())


def _describe_unread(index: int, name: str, example: str) -> str:
    values = {"column": f"#{index + 1} {name}".strip(), "example": example}
    if _NUMBER.fullmatch(example):
        return translatable("Column {column} has numbers, such as {example}, and would not be read.", **values)
    return translatable(
        "Column {column} would not be read, but «{example}» in it may change what was seized. Give each drug "
        "its own row, and put what qualifies it into the cell of the drug or amount.",
        **values,
    )


def _ask_about_column(column_map: Map, index: int, name: str, example: str, *, may_be_weight: bool) -> Map:
    """Ask whether an unread column holds grams or is to be ignored, and return the map that says so."""
    position = f"#{index + 1}"
    problem = _describe_unread(index, name, example)
    if not can_ask():
        raise UsageError(problem, hint=_ignoring_hint(position))
    sources = {source.field: source for source in column_map.sources}
    maps_by_option: dict[str, Map] = {}
    kilograms = FieldSource(UNIT, value="kg")
    may_be_grams = may_be_weight and split_unit(name)[1] in ("", "g") and not sources[AMOUNT].grams
    if may_be_grams and sources.get(UNIT, kilograms) == kilograms:
        with_grams = sources | {AMOUNT: replace(sources[AMOUNT], grams=position), UNIT: kilograms}
        maps_by_option[_("grams, to add to the kilograms")] = replace(column_map, sources=tuple(with_grams.values()))
    ignored = [*column_map.options.get("ignore", ()), position]
    maps_by_option[_("leave it out")] = column_map.with_options(ignore=ignored)
    choice = choose(translate(problem), Unranked([*maps_by_option, _("stop: I will name the column")]))
    if choice == len(maps_by_option):
        raise UsageError("nothing was changed; nothing was written")
    return list(maps_by_option.values())[choice]


def find_unitless_amounts(table: Table) -> dict[str, str]:
    """Return, by the field of its unit, each column of amounts, if neither its name nor the first amount has a unit."""
    amounts = [amount.source for amount, _substance, unit in table.columns.items if not unit.source.field]
    unitless = {source.field.removesuffix("amount") + "unit": source.columns[0] for source in amounts}
    indexes = list(map(table.index_of, unitless.values()))
    texts = (cell_at(cells, index) for cells in (table.visible_rows() if indexes else ()) for index in indexes)
    first_amount = next((text for text in texts if not is_empty(text)), "")
    has_unit = any(map(str.isalpha, first_amount)) or isinstance(first_amount, FormattedNumber)
    return unitless if first_amount and not has_unit else {}


def _add_unit(table: Table, last_unit: str) -> Map:
    """Return the map with the unit of the amounts, which is asked for if they have none."""
    if not (can_ask() and (unitless := find_unitless_amounts(table))):
        return table.map
    question = _("{column}: in which unit?").format(column=", ".join(unitless.values()))
    if last_unit:
        question += " " + _("(the last table with these columns: {unit})").format(unit=_(last_unit))
    unit = UNITS[choose(question, Unranked(map(_, UNITS)))]
    return replace(table.map, sources=(*table.map.sources, *(FieldSource(field, value=unit) for field in unitless)))


def find_agency_column(table: Table) -> int | None:
    """Return the unread column that says who has made a table's seizures, or None."""
    columns = _visible_unread_columns(table) if table.type == "seizure" else []
    return next((index for index in columns if normalize(table.names[index]) in _AGENCY_HEADERS), None)


def _add_agencies(session: Session, table: Table) -> Map:
    """Return the map with the column that says who seized, and the agency for each name in it.

    If nobody can be asked about a name, the column could only stay unread. Raises UsageError unless that is meant.
    """
    old_source = next((source for source in table.map.sources if source.field == "counting_agency"), None)
    index = table.place_of("counting_agency") if old_source else find_agency_column(table)
    if table.type != "seizure" or index is None:
        return table.map
    source = old_source or FieldSource("counting_agency", (table.names[index].strip(),))
    with session.node() as node:
        titles = agency_titles(node)
    agencies, unknown = _match_agencies(table.column(index), source, titles)
    if unknown and (not titles or not can_ask() or len(unknown) > _AGENCIES_ASKED_MAX):
        if old_source is None:
            warning = _("column {column} is left out: all rows are counted for {agency}")
            notice = Notice(warning.format(column=source.columns[0], agency=session.key[1].agency))
            insist(session, QuestionKind.COLUMN, notice, _("Import it all the same?"))
        return table.map
    options = Unranked(f"{code} ({title})" for code, title in titles.items())
    for name in unknown:
        agencies[name] = list(titles)[choose(_("{name}: which agency?").format(name=name), options)]
    others = [other for other in table.map.sources if other is not old_source]
    return replace(table.map, sources=(*others, replace(source, values={**source.values, **agencies})))


def _match_agencies(
    cells: Iterable[str], source: FieldSource, titles: Mapping[str, str]
) -> tuple[dict[str, str], list[str]]:
    """Return the agency for each name that fits just one, and the other names. Those that `source` has are skipped."""
    agencies, unknown = dict[str, str](), list[str]()
    for name in dict.fromkeys(cells):
        if is_empty(name) or name in source.values:
            continue
        if len(unknown) <= _AGENCIES_ASKED_MAX and len(codes := find_agencies(name, titles)) == 1:
            agencies[name] = codes[0]
        else:
            unknown.append(name)
    return agencies, unknown


def ask_about_places(column_map: Map, unclear: Mapping[str, Sequence[str]]) -> Map:
    """Return the map with a region for each unclear place, if the person wants to give them.

    `unclear` has the regions that each place may be in, or none if it may be in any.
    """
    if not unclear or len(unclear) > _PLACES_ASKED_MAX:
        return column_map
    if len(unclear) > _PLACES_ASKED_AT_ONCE and column_map.options.get("unknown_regions"):
        question = _("The region of {count} places is not known.").format(count=len(unclear))
        if choose(question, Unranked([_('write "region unknown"'), _("ask about each")])) == 0:
            return column_map
    regions = {place: ask_region(region_question(place), codes, choose) for place, codes in unclear.items()}
    return column_map.with_options(places={**column_map.options.get("places", {}), **regions})
