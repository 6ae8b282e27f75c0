"""A column map applied to one header. A sheet may have several headers, each with its own columns and units."""

import re
from collections.abc import Sequence
from functools import cached_property
from typing import Final

from keys.errors import UsageError
from ledger.records.seized_items import GRAMS
from node.app.forms.amount_phrases import split_amount_qualifiers
from node.app.forms.amounts import split_words, two_columns_error
from node.app.tables.column_formats import cleaned, is_empty, same_name
from node.app.tables.column_maps import WHOLE_ITEMS, FieldSource, Map, position_of
from node.app.tables.headers.header_names import (
    counts_pieces,
    factor_in,
    is_birth_column,
    split_unit,
    unit_named,
    with_unit_last,
)
from node.app.tables.rows.row_fields import NO_MARKING, FieldPlan, cell_at, plan_field, read_shown_text
from node.app.tables.wanted_columns import WANTED_PERSON
from protocol.codec import Value
from protocol.own_fields import OWN, spell_label
from protocol.schema import type_schema

WHY: Final = "hamkor: why refused"  # columns of a table of refused rows
FROM: Final = "hamkor: row"
LATER_MARK: Final = "&"  # stands there between a record's id and the number of one of its later rows
UNCLEAR_MARK: Final = "? "  # begins the reason there, if the row may be no record at all
_RUNNING_NUMBER: Final = re.compile(r"(?:[№#n]|no\.?)(?: ?п[/.]?п\.?)?|т/р|t/r")
_MARKING_NAME: Final = re.compile(
    r"(?i)\b(?:handling(?:\.|$| ?code)|tlp\b|гриф\b|секретн|maxfiy|махфий|конфиденц|confident)"
)
_MARKING: Final = re.compile(
    r"(?i)tlp\W?(?:red|amber|green|clear|white)|(?-i:AMBER)|(?:дсп|для служебного пользования|(?:сов\w*\W+)?секретно"
    r"|конфиденциально|xdfu|хдфу|maxfiy|махфий|restricted|confidential|secret)\W*$"
)


def _find_grams_in_unit(column: str) -> int:
    """Return the grams in the unit that a column's name has. Raises UsageError unless that is g or kg."""
    unit = unit_named(column) or split_unit(column)[1] or "g"
    if unit not in ("g", "kg"):
        raise UsageError("{column}: this field needs grams or kilograms", column=column)
    return int(GRAMS[unit])


class HeaderColumns:
    """How to read the rows under one header. `problem` says why they are all refused."""

    def __init__(self, file_name: str, names: list[str], column_map: Map, type_name: str, problem: str = "") -> None:
        """Raises UsageError if a column is missing or ambiguous."""
        self._file_name, self.names, self.problem = file_name, names, problem
        self.map, self.type = column_map, type_name
        self._indexes_by_name: dict[str, list[int]] = {}
        for index, name in enumerate(names):
            self._indexes_by_name.setdefault(same_name(name), []).append(index)
        self.plans = [plan_field(source, type_name, column_map, self.index_of) for source in column_map.sources]
        self.all_plans = [*self.plans, *(plan.grams for plan in self.plans if plan.grams)]
        for plan in self.all_plans:  # whoever wrote the map, it cannot say this
            if plan.indexes and plan.source.field.endswith((".amount", "mass_g")):
                plan.factor = factor_in(cell_at(names, plan.indexes[0]))
            if plan.indexes and plan.source.field.endswith("_g"):
                plan.factor *= _find_grams_in_unit(cell_at(names, plan.indexes[0]))
            if plan.source.field in ("suspects", WANTED_PERSON) and len(plan.indexes) > 1:
                plan.ends_with_birth = is_birth_column(cell_at(names, plan.indexes[-1]))
        self._whole_items = [plan for plan in self.plans if WHOLE_ITEMS.fullmatch(plan.source.field)]
        for name in (cell_at(names, index) for plan in self._whole_items for index in plan.indexes):
            if split_amount_qualifiers(name).qualifiers or factor_in(name) != 1:  # neither would reach the items
                raise two_columns_error(name)
        self.key, self.group, self.country = (
            self.index_of(column_map.option(name)) if column_map.option(name) else None
            for name in ("key", "group", "country")
        )
        self.own = {self.index_of(column): label for column, label in column_map.options.get(OWN, {}).items()}
        self.row_id, self.why = (self._indexes_by_name.get(name, [None])[0] for name in (FROM, WHY))
        self.has_drug_columns = any(plan.kind == "substance" and not plan.indexes for plan in self.plans)
        by_field, absent = {plan.source.field: plan for plan in self.plans}, FieldPlan(FieldSource(""), ())
        amounts = {field: plan for field, plan in by_field.items() if field.endswith("].amount") and plan.indexes}
        self.items = [  # the plans of each amount, and of its drug and its unit
            (plan, *(by_field.get(field.removesuffix("amount") + part, absent) for part in ("substance", "unit")))
            for field, plan in amounts.items()
        ]

    def index_of(self, name: str) -> int:
        """Return the index of a column that the map names, or gives as "#3". Raises UsageError if several have it."""
        if (position := position_of(name)) is not None:
            return position
        indexes = self._indexes_by_name.get(same_name(name), [])
        if not indexes:
            raise missing_columns_error(self._file_name, [name], self.names)
        if len(indexes) > 1:
            raise UsageError(
                "{file} has {count} columns named {name}; choose one by its position: {places}",
                file=self._file_name,
                count=len(indexes),
                name=name,
                places=", ".join(f'"#{index + 1}"' for index in indexes),
            )
        return indexes[0]

    def key_of(self, cells: Sequence[str]) -> str:
        """Return the text in a row's key column; "" if there is none."""
        return "" if self.key is None else str(cell_at(cells, self.key))

    def read_own(self, cells: Sequence[str], line: int) -> dict[str, Value]:
        """Return a row's own fields as the clerk sees them. Raises UsageError.

        They have no plans, so that nothing takes them for an amount or a date.
        """
        own: dict[str, Value] = {}
        for index, label in self.own.items():
            add_own_text(own, label, read_shown_text(cells, index, line))
        return own

    def were_one_record(self, first: Sequence[str], later: Sequence[str]) -> bool:
        """Return whether two rows in a table of refused rows were saved as parts of one record."""
        if self.row_id is None:
            return False
        return cell_at(later, self.row_id).startswith(cell_at(first, self.row_id) + LATER_MARK)

    def of_field(self, *starts: str) -> list[int]:
        """Return the columns of the fields whose names begin with one of `starts`."""
        return [index for plan in self.all_plans if plan.source.field.startswith(starts) for index in plan.indexes]

    @cached_property
    def read(self) -> set[int]:
        """The columns that the map reads."""
        return {*self.of_field("")} | {i for i in (self.key, self.group, self.country, self.row_id) if i is not None}

    @cached_property
    def unread(self) -> dict[int, bool]:
        """The columns that the map neither reads nor ignores, and whether each is named like one of markings."""
        indexes = {*range(len(self.names))} - self.read - self.map.ignored(self.names) - {self.why}
        return {index: bool(_MARKING_NAME.search(self.names[index])) for index in sorted(indexes)}

    def unread_marking(self, cells: Sequence[str]) -> tuple[int, str, str] | None:
        """Return the index, name and text of an unread column that restricts this row."""
        for index, is_named in self.unread.items():
            text = cell_at(cells, index)
            if (is_named or _MARKING.match(text)) and not (is_empty(text) or NO_MARKING.fullmatch(text)):
                return index, self.names[index], text
        return None

    @cached_property
    def anchors(self) -> frozenset[int]:
        """The columns whose value must not count twice: amounts, or else what a record is about, such as a plate."""
        required = type_schema(self.type)["required"]
        if self.type == "seizure":
            plans = [plan for plan in self.all_plans if plan.source.field.endswith(".amount")] + self._whole_items
        else:
            plans = [plan for plan in self.plans if len(required) == 1 and plan.source.field.startswith(required[0])]
        return frozenset(index for plan in plans for index in plan.indexes[:1])

    @cached_property
    def items_in_pieces(self) -> dict[int, str]:
        """By its index, the last word of the header of each item that counts as tablets only because that is «шт.»."""
        last_words = {}
        for amount, _substance, unit in self.items:
            name = with_unit_last(cell_at(self.names, amount.indexes[0]))
            if unit.source.value == "tablet" and counts_pieces(name):
                last_words[amount.item_index] = split_words(name)[-1].strip("()")
        return last_words

    @cached_property
    def of_items(self) -> frozenset[int]:
        return frozenset(self.of_field("items[")).union(*(plan.indexes for plan in self._whole_items))

    @cached_property
    def of_own_name(self) -> frozenset[int]:
        """The columns with the parts of one name, in a table of persons."""
        plans = (plan for plan in self.plans if plan.has_name_parts and self.type == "person")
        return frozenset(index for plan in plans for index in plan.indexes)

    @cached_property
    def numbers_seizures(self) -> bool:
        """Whether the first column has the running numbers of seizures."""
        return self.type == "seizure" and self.numbers_rows

    @property
    def numbers_rows(self) -> bool:
        return _RUNNING_NUMBER.fullmatch(same_name(cell_at(self.names, 0))) is not None


def add_own_text(own: dict[str, Value], label: str, text: str) -> None:
    """Add a cell's text to the own fields. Several columns or rows with one label give a line each."""
    label = spell_label(label, own)
    earlier = str(own.get(label, ""))
    if text and f"\n{text}\n" not in f"\n{earlier}\n":
        own[label] = f"{earlier}\n{text}".lstrip()


def missing_columns_error(file_name: str, missing: Sequence[str], names: Sequence[str]) -> UsageError:
    return UsageError(
        "{file} has no column {missing}; its columns are {columns}",
        file=file_name,
        missing=", ".join(sorted(missing)),
        columns=", ".join(map(cleaned, names))[:1000],
    )
