"""Reads the fields of a record from the cells of one row, as a column map says."""

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from decimal import Decimal
from functools import cache
from typing import Final, cast

from keys.errors import UsageError
from ledger.records.field_values import decimal
from ledger.records.qualifiers import AS_WRITTEN, QUALIFIED_PARTS, QUALIFIERS, add_qualifiers
from ledger.search.language.date_words import may_be_hours
from ledger.search.language.folding import fold
from ledger.search.language.targets import find_numbers
from ledger.search.language.unknown_plates import is_model
from ledger.search.language.unused_words import changes_meaning
from node.app.core.interaction import can_ask
from node.app.forms.amount_phrases import list_opposed_qualifiers, split_amount_qualifiers, split_name_qualifiers
from node.app.forms.amounts import COUNTING_UNITS, SMALL_UNITS, multiplied, read_unit, split_words
from node.app.forms.fields import put_field
from node.app.forms.kept_values import UNPAIRED_BIRTHS
from node.app.forms.plates import split_plates
from node.app.forms.split_answers import NOBODY, separate_phones, split_texts
from node.app.tables.column_formats import NO_NUMBER, Column, cleaned, clock_time, is_empty, is_total_label
from node.app.tables.column_maps import FieldSource, Map, schema_of
from node.app.tables.read_workbook import FormattedNumber, NumberCell
from node.app.tables.rows.wrapped_lines import several_names_error, unwrap, unwrap_own_name
from node.app.tables.wanted_columns import WANTED_PERSON
from node.app.tables.workbooks.layout import NO_RESULT, SCALED, cell_name
from node.text.i18n import noted
from protocol.codec import Value
from protocol.field_meanings import fields_holding
from protocol.schema import Schema, resolve, type_schema

_DATE_CHARS: Final = 10  # of a date without a time
_KNOWN_CELLS_MAX: Final = 500  # a column of drugs, units or regions has fewer different cells
_KNOWN_CELL_CHARS_MAX: Final = 100
_NUMBERS: Final = ("amount", "decimal")
_COORDINATES: Final = ("latitude", "longitude")
_NAME_FIELDS: Final = fields_holding("person", "own_name", "target", "officer")
_PLATE_FIELDS: Final = fields_holding("plate")
_LOST_LETTER: Final = re.compile(r"\?[^\W\d_]|\ufffd")  # what a program writes for a letter that its encoding lacks
_MISREAD_LETTER: Final = re.compile("[ЂЃЉЊЌЋЏђѓљњќћџ]")  # the Kazakh code page, read as Windows-1251
_ERROR_CELL: Final = re.compile(  # as spreadsheets show it in English and Russian. #N/A counts as an empty cell
    r"#(?:(?:REF|DIV/0|VALUE|NUM|NULL|SPILL|CALC|ССЫЛКА|ДЕЛ/0|ЗНАЧ|ЧИСЛО|ПУСТО)!|(?:NAME|ИМЯ)\?|#{2,})"
)
TO_BE_FIXED: Final = "#FIX! "  # in a table of refused rows, which keeps neither a cell's look nor its whole column
_YEAR_AS_DAYS: Final = re.compile(r"\b(?:1905-\d\d-\d\d|\d\d?[./]\d\d?[./]1905)\b")  # 1987 days after 1 January 1900
_NO_PATRONYMIC: Final = ("XXX", "ХХХ")  # as a passport says it
_FOOTNOTE_MARKS: Final = ("*", "*)", "¹", "²", "³")
_NO_COUNTRY: Final = frozenset(map(fold, ("other", "другое", "другая", "прочие", "boshqa")))
NO_MARKING: Final = re.compile(r"(?i)(?:tlp\W?)?(?:green|clear|white)|не ?секретно|открыто|ochiq|unclassified|no|0")
_TLP: Final = re.compile(r"^TLP[ :_-]*(?=\w)", re.IGNORECASE)
_CLOCK: Final = re.compile(r"(\d{1,2})[:.-](\d\d)(:\d\d)?")
_HOUR_24: Final = "1 day, 0:"  # a workbook stores 24:00 as a length of time
_NUMBER: Final = re.compile(r"\d+(?:[.,]\d+)?")
_DAY_FRACTION: Final = re.compile(r"0[.,]\d{3,}")
_PLAIN_NUMBER: Final = re.compile(r"\d{1,30}(?:\.\d{1,30})?", re.ASCII)
_MAY_BE_SEVERAL: Final = re.compile(
    r",|\. |\d[.)]| (?:[^\W\d]{1,5}|[&+]) "
)  # a quick test that spares most cells the reader of lists
_MIDNIGHT: Final = re.compile(r" 0?0:00(?::00)?$")
_YEAR: Final = re.compile(r"(?:19|20)\d\d")
_YEAR_AS_NUMBER: Final = re.compile(r"([12])[ ,.\u00a0]?([09]\d\d)(?:[.,]0+)?")  # "1985.0", "1 985"
_BIRTH: Final = re.compile(rf"(?:\d\d?[./-]){{0,2}}{_YEAR.pattern}(?:[./-]\d\d){{0,2}}(?:[ -]?[гйy][^\d?]{{0,14}})?")
_LIST_ELEMENT: Final = re.compile(r"(\w+)\[(\d{1,4})\]")
_LONG_FRACTION: Final = re.compile(r"-?\d{1,3}\.\d{10,30}", re.ASCII)


@dataclass(slots=True)
class FieldPlan:
    """How to read one field: the indexes of its columns, and their format."""

    source: FieldSource
    indexes: tuple[int, ...]
    column: Column | None = None  # the format of the first column
    is_list: bool = False  # the field is a list of texts
    has_codes: bool = False  # those texts contain no commas, so a comma separates them
    original_field: str = ""  # the field that keeps the cell's original text
    kind: str = ""  # "substance", "country", "name", "coordinate" or "qualifiers", which have rules of their own
    grams: "FieldPlan | None" = None  # the column with the grams of a weight in kilograms
    is_copied: bool = False  # it is the text of one column, which the map does not change
    item_key: str = ""  # for a part of the first seized item, such as "amount"; it is set in a faster way
    factor: int = 1  # by which the name of its column says to multiply, as «тыс. шт.» does
    ends_with_birth: bool = False  # its last column says when the persons in the others were born
    qualifiers: tuple[str, ...] = ()  # that the name of its column gives each amount, as «Вес брутто» does
    has_hours: bool = False  # its column of times has numbers from 1 up, so 0.30 is no fraction of a day
    has_solid_times: bool = False  # it has numbers such as 2240, so 15 may be 00:15
    has_day_fractions: bool = False  # it has texts such as 0.9444, so 0.5 may be noon
    has_decimal_hours: bool = False  # it has numbers such as 22.75, so 22.5 may be half past
    has_dashed_minutes: bool = False  # it has times such as 13-45, so 10-11 is no range of hours
    has_other_times: bool = False  # unless it also has times such as 13:45 or 9.05
    repeats_weight: bool = False  # in some row, its kilograms and its grams cannot be two parts of one weight
    known_cells: dict[str, str] = field(default_factory=dict)  # the value of each cell so far, while they are few

    @property
    def has_name_parts(self) -> bool:
        """Whether its columns together make one name."""
        return self.kind == "name" and self.source.joined == " " and len(self.indexes) - self.ends_with_birth > 1

    @property
    def item_index(self) -> int:
        """The index of the seized item that the field is part of: 2 for "items[2].amount"."""
        return int(self.source.field.partition("[")[2].partition("]")[0] or 0)


def cell_at(cells: Sequence[str], index: int) -> str:
    """Return the cleaned text of a cell; "" if the row ends before it."""
    return cleaned(cells[index]) if index < len(cells) else ""


def is_clock_time(text: str) -> bool:
    """Return whether a cell may be a time of day without a date."""
    return _CLOCK.fullmatch(text) is not None or _NUMBER.fullmatch(text) is not None


def has_lost_letter(text: str) -> bool:
    """Return whether a text has "?" in place of a letter."""
    return ("?" in text or "\ufffd" in text) and _LOST_LETTER.search(text) is not None


def see_time(plan: FieldPlan, cells: Sequence[str]) -> None:
    """Note how a date's column of times writes those that are numbers."""
    if _NUMBER.fullmatch(text := cell_at(cells, plan.indexes[-1])) and not text.startswith(("0.", "0,")):
        plan.has_hours = True
        plan.has_decimal_hours |= not text.isdigit() and not clock_time(text) and len(text.split(".")[0]) < 3
    plan.has_solid_times |= text.isdigit() and len(text) in (3, 4)
    plan.has_day_fractions |= _DAY_FRACTION.fullmatch(text) is not None
    plan.has_other_times |= "-" not in text and any(map(str.isdigit, text))
    plan.has_dashed_minutes |= "-" in text and _CLOCK.fullmatch(text) is not None and not _may_be_range(text)


def see_weight(kilograms: FieldPlan, grams: FieldPlan, cells: Sequence[str]) -> None:
    """Note whether the two columns of a weight both give all of it."""
    texts = (cell_at(cells, index) for index in (*kilograms.indexes[:1], *grams.indexes))
    numbers = [decimal(text.replace(",", ".").replace(" ", "")) or 0 for text in texts]
    if all(numbers):
        kilograms.repeats_weight |= numbers[0] != int(numbers[0]) or numbers[-1] >= 1000


def _may_be_range(clock: str) -> bool:
    match = _CLOCK.fullmatch(clock)
    return match is not None and "-" in clock and not match[3] and may_be_hours(int(match[1]), int(match[2]))


def plan_field(source: FieldSource, type_name: str, column_map: Map, index_of: Callable[[str], int]) -> FieldPlan:
    """Work out how to read a field, from its source in the map and its schema. `index_of` finds a column by name."""
    indexes = tuple(map(index_of, source.columns))
    schema: Schema = schema_of(type_name, source.field) or {}
    resolved = resolve(schema)
    items: Schema = resolved.get("items", {}) if resolved.get("type") == "array" else {}
    reference = str(schema.get("$ref", "")).rpartition("/")[2]
    is_date = resolved.get("format") == "date-time" or reference == "date"
    head, bracket, rest = source.field.partition("[")
    plan = FieldPlan(source, indexes, kind=_special_kind(source.field, resolved, reference))
    is_number = len(indexes) == 1 and (reference in _NUMBERS or plan.kind == "coordinate")
    if indexes and not source.values:
        plan.column = _column_format(source.columns[0], column_map, is_date=is_date, is_number=is_number)
    plan.is_list = bool(items) and resolve(items).get("type") == "string"
    plan.has_codes = str(items.get("$ref", "")).rpartition("/")[2] not in ("", "text")
    is_converted = bool(indexes) if is_date else len(indexes) == 1 and bool(source.values)
    if is_converted and head + AS_WRITTEN in type_schema(type_name)["properties"]:
        plan.original_field = head + AS_WRITTEN + bracket + rest
    if head == "items" and rest.endswith("].amount") and source.columns:
        plan.qualifiers = split_amount_qualifiers(source.columns[0]).qualifiers
    if head == "items" and rest.endswith("].substance") and source.columns:
        plan.qualifiers = split_name_qualifiers(source.columns[0]).qualifiers
    if source.grams:
        plan.grams = plan_field(FieldSource(source.field, (source.grams,)), type_name, column_map, index_of)
    if (head, rest[:3]) == ("items", "0].") and rest[3:].isidentifier():
        plan.item_key = rest[3:]
    plan.is_copied = len(indexes) == 1 and not source.values and not source.default
    return plan


def _special_kind(field_name: str, schema: Schema, reference: str) -> str:
    """Return `FieldPlan.kind` for a field. `reference` names its kind of value in the schema."""
    if reference == "country":
        return "country"
    if field_name.endswith(f"].{QUALIFIERS}"):
        return QUALIFIERS
    if schema.get("words") == "substance":
        return "substance"
    if field_name.partition("[")[0] in _NAME_FIELDS or field_name == WANTED_PERSON:
        return "name"
    return "coordinate" if field_name.endswith(_COORDINATES) else ""


def _column_format(name: str, column_map: Map, *, is_date: bool, is_number: bool) -> Column | None:
    """Return the format that the map gives a column of dates or numbers; None for any other column."""
    if is_date:
        return Column(name, "date", column_map.option("dates"))
    return Column(name, "number", column_map.option("decimal")) if is_number else None


def read_fields(plans: Sequence[FieldPlan], cells: Sequence[str], line: int) -> dict[str, Value]:
    """Return the fields in a row. Raises UsageError if a cell cannot be read."""
    fields: dict[str, Value] = {}
    first_item: dict[str, Value] = {}
    undecided_plans: list[FieldPlan] = []
    value: Value
    for plan in plans:
        if not plan.indexes:
            value = _split(plan, plan.source.value)
        elif plan.grams is not None:
            value = _combine_weight(plan, _field_value(plan, cells, line), _field_value(plan.grams, cells, line))
        elif plan.ends_with_birth:
            value, unpaired = _pair_with_births(plan, cells, line)
            fields |= {UNPAIRED_BIRTHS: unpaired} if unpaired else {}
        elif plan.is_copied and plan.column is None and not plan.is_list and plan.indexes[0] < len(cells):
            value = _cached_cell_value(plan, cells, line)
        else:
            value = _field_value(plan, cells, line)
            if plan.column is not None and plan.column.may_mean_thousands(str(value)):
                undecided_plans.append(plan)
        if not value:
            continue
        if plan.kind == QUALIFIERS:
            _add_item_qualifiers(fields, plan, str(value).casefold().replace(",", " ").split())
        elif plan.item_key and (first_item or "items" not in fields):
            if not first_item:
                fields["items"] = [first_item]
            first_item[plan.item_key] = value
        else:
            put_field(fields, _close_gap(fields, plan.source.field), value)
        if plan.qualifiers:
            _add_item_qualifiers(fields, plan, _list_header_qualifiers(plan, cell_at(cells, plan.indexes[0])))
        if plan.original_field and (original := _original_text(plan, cells, value)):
            put_field(fields, plan.original_field, original)
    for plan in undecided_plans:
        _settle_count(fields, plan)
    return fields


def _close_gap(fields: Mapping[str, Value], name: str) -> str:
    """Return "targets[]" for "targets[1]" if the row's cell for "targets[0]" was empty; otherwise the name as it is."""
    if not (name.endswith("]") and (element := _LIST_ELEMENT.fullmatch(name))):
        return name
    earlier = fields.get(element[1], [])
    return f"{element[1]}[]" if isinstance(earlier, list) and len(earlier) < int(element[2]) else name


def _list_header_qualifiers(plan: FieldPlan, cell: str) -> list[str]:
    """Return the qualifiers in a column's name, but for those that a cell such as «20 нетто» takes back."""
    taken_back = list_opposed_qualifiers(cell)
    return [word for word in plan.qualifiers if word not in taken_back]


def _settle_count(fields: dict[str, Value], plan: FieldPlan) -> None:
    """Ask about an amount such as 12.000, if its row's unit counts things or is small. Raises UsageError.

    Grams about which nobody can be asked stay as they are, for `doubt_cells`.
    """
    if plan.column is None or not re.fullmatch(r"items\[\d+\]\.amount", plan.source.field):
        return
    drug = cast("list[dict[str, Value]]", fields["items"])[plan.item_index]
    unit = read_unit(split_words(str(drug.get("unit")))).value
    if unit in COUNTING_UNITS or (unit.code in SMALL_UNITS and can_ask()):
        drug["amount"] = plan.column.settle_count(str(drug["amount"]))


def _add_item_qualifiers(fields: dict[str, Value], plan: FieldPlan, words: Sequence[str]) -> None:
    """Qualify the item that a field is part of, if the row has it. Raises UsageError for an unknown word."""
    is_in_packages = "packages" in words  # our UNODC table says so, since its "unit" may also be a tablet
    words = [word for word in words if word != "packages"]
    if text := " ".join(word for word in words if word not in QUALIFIED_PARTS):
        raise UsageError("{text} is none of these: {choices}", text=text[:40], choices=", ".join(QUALIFIED_PARTS))
    for drug in cast("list[dict[str, Value]]", fields.get("items", []))[plan.item_index : plan.item_index + 1]:
        add_qualifiers(drug, words)
        if is_in_packages and drug.get("unit") == "unit":
            drug["unit"] = "package"


def _cached_cell_value(plan: FieldPlan, cells: Sequence[str], line: int) -> str:
    """Return the value of a field that is the text of one cell. A column of drugs or regions repeats a few texts."""
    cell = cells[plan.indexes[0]]
    if (value := plan.known_cells.get(cell)) is None:
        value = str(_cell_value(plan, cells, plan.indexes[0], line))
        if len(plan.known_cells) < _KNOWN_CELLS_MAX and len(cell) <= _KNOWN_CELL_CHARS_MAX:
            plan.known_cells[cell] = value
    return value


def _pair_with_births(plan: FieldPlan, cells: Sequence[str], line: int) -> tuple[Value, str]:
    """Return a row's persons with their dates of birth, and that cell's text if it is not clear whose they are."""
    *name_texts, birth_text = (_cell_value(plan, cells, index, line) for index in plan.indexes)
    if year := _YEAR_AS_NUMBER.fullmatch(birth_text):
        birth_text = year[1] + year[2]
    if not plan.is_list:  # a target, which keeps the date as it is written
        name = _join_cells(plan, name_texts)
        return f"{name}, {_MIDNIGHT.sub('', birth_text)}" if name and birth_text else name, ""
    persons = cast("list[Value]", _split(plan, _join_cells(plan, name_texts)))
    births = [_MIDNIGHT.sub("", part.strip()) for part in _splitter(",;").split(birth_text) if part.strip()]
    if len(births) != len(persons) or not all(_BIRTH.fullmatch(birth) or is_empty(birth) for birth in births):
        return persons, str(birth_text)
    pairs = [(str(person), "" if is_empty(birth) else birth) for person, birth in zip(persons, births, strict=True)]
    if any(birth not in person and _YEAR.search(person) for person, birth in pairs):  # the name has another one
        return persons, str(birth_text)
    return [person if birth in person else f"{person}, {birth}" for person, birth in pairs], ""


def _original_text(plan: FieldPlan, cells: Sequence[str], value: Value) -> str:
    """Return the cell's original text if a code or a date replaced it; otherwise ""."""
    original = cell_at(cells, plan.indexes[0])
    if original == value or len(plan.indexes) > 2:
        return ""
    if plan.column is not None:
        return original if len(str(value)) <= _DATE_CHARS or plan.column.is_span(original) else ""
    return original if original in plan.source.values else ""


def _field_value(plan: FieldPlan, cells: Sequence[str], line: int) -> Value:
    """Return a row's value for a field; "" if it has none."""
    if plan.is_copied:
        text = _cell_value(plan, cells, plan.indexes[0], line)
        has_value = bool(text)
    else:
        texts = [_cell_value(plan, cells, index, line) for index in plan.indexes]
        if plan.column is not None and len(texts) > 1 and any(texts):
            return _joined_date(plan, plan.column, texts)
        text, has_value = _join_cells(plan, texts), any(texts)
    if plan.column is not None and has_value:
        if isinstance(text, FormattedNumber) and plan.column.kind == "number":
            text = _formatted_number(plan, text, line)
        text = plan.column.read(text)
        if plan.factor > 1:
            return _multiply_cell(plan, text, line)
        return f"{round(Decimal(text), 9):f}" if plan.kind and _LONG_FRACTION.fullmatch(text) else text
    if plan.factor > 1 and text:  # the map has replaced the cell
        return _multiply_cell(plan, text, line)
    return _split(plan, text) if plan.is_list else str(text)


def _join_cells(plan: FieldPlan, texts: Sequence[str]) -> str:
    """Return the text of a field's cells. Raises UsageError if they hold the parts of several names."""
    if not plan.has_name_parts:
        return plan.source.of(texts)
    parts = [text for text in texts if text and text not in _NO_PATRONYMIC]
    text = plan.source.of(parts)
    is_split = plan.is_list and len(parts) > 1 and len(cast("list[str]", _split(plan, text))) > 1
    if is_split or sum(_splitter(",;").search(part) is not None for part in parts) > 1:
        raise several_names_error(" / ".join(parts))
    return text


def _multiply_cell(plan: FieldPlan, text: str, line: int) -> str:
    """Return a number times its column's factor. Raises UsageError for any other text, which may not be meant so."""
    if not _PLAIN_NUMBER.fullmatch(text):
        raise UsageError(
            "cell {cell} has {text}, but its column counts in units of {factor}; write a plain number with one reading",
            cell=cell_name(line, plan.indexes[0]),
            text=text[:40],
            factor=plan.factor,
        )
    return multiplied(text, plan.factor)


def _formatted_number(plan: FieldPlan, number: FormattedNumber, line: int) -> str:
    """Return a number as its format means it: 0.35 that is shown as 35% is a purity of 35. Raises UsageError."""
    if number.word == "%" and plan.source.field.endswith("_pct"):
        return NumberCell(f"{Decimal(number).scaleb(2):f}")
    other_words = read_unit(split_words(number.word)).unused
    is_qualified = split_amount_qualifiers(number.word).qualifiers or any(map(changes_meaning, other_words))
    if number.word in ("%", SCALED) or is_qualified:
        raise UsageError(
            "cell {cell} holds {number}, but its format shows something else; give it a plain format",
            cell=cell_name(line, plan.indexes[0]),
            number=str(number),
        )
    if plan.source.field.endswith("_g") and number.word:
        return f"{Decimal(number):.9f} {number.word}"  # no thousands have so many digits
    return number


def _split(plan: FieldPlan, text: str) -> Value:
    """Return the elements in the text of a list field, or the text of any other field."""
    if not plan.is_list:
        return text
    text = text if plan.source.split else separate_phones(plan.source.field, text)
    if plan.source.field in _PLATE_FIELDS and "," in text and not plan.source.split:  # «Нексия, белая, 01 A 123 BC»
        vehicles = (", ".join(split_codes(part, ",")) for part in _splitter(";").split(text))
        return [part for vehicle in vehicles if vehicle for part in split_plates(vehicle)]
    if plan.has_codes or plan.source.split or not _MAY_BE_SEVERAL.search(text):
        return [*split_codes(text, plan.source.split or (",;" if plan.has_codes else ";"), has_codes=plan.has_codes)]
    parts = split_texts(plan.source.field, text, lambda _question, _options: 1)  # as in a script, they are several
    return [part for part in parts if not is_empty(part)]


def split_codes(text: str, separators: str = ",;", *, has_codes: bool = True) -> list[str]:
    """Return the plates, phones or other elements that a cell lists, without placeholders."""
    parts = [part for part in map(str.strip, _splitter(separators).split(text)) if not is_empty(part)]
    return [part for part in parts if not _lacks_number(part)] if has_codes else parts


def _lacks_number(text: str) -> bool:
    """Return True for «KAMAZ 5320 без номера», but not for «95 H 801 AA прицеп без номера»."""
    return text.casefold().endswith(NO_NUMBER) and all(is_model(number.value) for number in find_numbers(text))


def _cell_value(plan: FieldPlan, cells: Sequence[str], index: int, line: int) -> str:
    """Return a cell's text; "" for a placeholder. Raises UsageError if it does not show what its author meant."""
    text = cleaned(cells[index]) if index < len(cells) else ""
    if not text or text in plan.source.values:
        return text
    if text[0] == "#":
        _refuse_error(text, index, line)
    if plan.source.field == "handling.tlp":
        text = _TLP.sub("", text)
        return "" if is_empty(text) or (NO_MARKING.fullmatch(text) and text.upper() not in ("GREEN", "CLEAR")) else text
    if plan.kind == "substance":  # for a drug, "unknown" is a real value
        if is_total_label(text):
            raise UsageError("the row is a total of other rows")
        if text.endswith(_FOOTNOTE_MARKS):
            raise UsageError("{text} refers to a footnote; put what that says into the cell", text=text[:60])
        if text in ("-", "—", "–", "?", "#N/A", "#Н/Д"):
            return ""
    elif is_empty(text) or (plan.kind == "country" and fold(text) in _NO_COUNTRY):
        return ""
    if plan.kind == "name" and plan.is_copied and not any(map(str.isalnum, text)):
        return ""  # a rule or a row of dots
    if plan.kind == "name" and (plan.has_name_parts or not plan.is_list) and NOBODY.fullmatch(text):
        return ""  # from a list of people, such words go into the record's text
    if plan.kind and has_lost_letter(text):
        raise UsageError(
            'cell {cell} has "?" in place of a letter: {text}; save the original table as xlsx or as UTF-8',
            cell=cell_name(line, index),
            text=text[:60],
        )
    if _MISREAD_LETTER.search(text):
        raise UsageError(
            "cell {cell} seems to be misread: {text}; save the table as xlsx, or name its encoding in the column map",
            cell=cell_name(line, index),
            text=text[:60],
        )
    return _unwrap_cell(plan, text, index, line)


def _refuse_error(text: str, index: int, line: int) -> None:
    if text == NO_RESULT:
        message = noted("cell {cell} has a formula without a result; open the file in a spreadsheet, and save it again")
        raise UsageError(message, cell=cell_name(line, index))
    if _ERROR_CELL.fullmatch(text) or text.startswith(TO_BE_FIXED.strip()):
        raise UsageError("cell {cell} shows the error {text}", cell=cell_name(line, index), text=text[:20])


def read_shown_text(cells: Sequence[str], index: int, line: int) -> str:
    """Return a cell with the word or the per cent sign that its format adds. Raises UsageError."""
    _refuse_error(text := cell_at(cells, index), index, line)
    if not isinstance(text, FormattedNumber):
        return str(text)
    if text.word == SCALED:
        raise UsageError("cell {cell} shows another number than it holds", cell=cell_name(line, index))
    return f"{(Decimal(text) * 100).normalize():f}%" if text.word == "%" else f"{text} {text.word}"


def _unwrap_cell(plan: FieldPlan, text: str, index: int, line: int) -> str:
    """Return a cell with each name, plate or phone on one line. Raises UsageError for a doubtful name or birth."""
    if (plan.ends_with_birth or plan.source.field == "date_of_birth") and _YEAR_AS_DAYS.search(text):
        raise UsageError(
            "cell {cell} shows {text}, as a year does in the format of a date; give it a plain format",
            cell=cell_name(line, index),
            text=text[:60],
        )
    if plan.source.field in ("names[0].name", WANTED_PERSON) and not plan.has_name_parts:
        return unwrap_own_name(text)
    if "\n" in text and not (plan.ends_with_birth and index == plan.indexes[-1]):
        return text if plan.has_name_parts else unwrap(plan.source.field, text)
    return text


def _joined_date(plan: FieldPlan, column: Column, texts: Sequence[str]) -> str:
    """Return the date in several columns: a day and its time; or a day, a month, a year and perhaps a time."""
    source = plan.source
    *day_parts, clock = texts if len(texts) in (2, 4) else [*texts, ""]
    if clock.startswith(_HOUR_24):
        clock = clock.replace(_HOUR_24, "24:").removesuffix(":00")
    if _is_unclear_clock(plan, clock):
        raise UsageError(
            "{text} may not be hours and minutes; write the time with a colon, as in 22:40", text=str(clock)
        )
    if _NUMBER.fullmatch(clock):
        clock = clock_time(clock)
    match = _CLOCK.fullmatch(clock)
    if len(day_parts) == 3 and source.joined == "." and all(day_parts):
        day = ("." if day_parts[1].isdecimal() else " ").join(day_parts)
    elif len(day_parts) == 1 and day_parts[0] and (match or not clock):
        day = column.read(day_parts[0])
    elif len(day_parts) == 3 and day_parts[0] and day_parts[2] and not day_parts[1]:
        return f"{day_parts[0]}.?.{day_parts[2]}"  # or its day would be read as a month
    else:
        return source.of(texts)
    clock = f"{match[1]}:{match[2]}{match[3] or ''}" if match else clock
    return f"{_MIDNIGHT.sub('', day)} {clock}" if clock else day


def _is_unclear_clock(plan: FieldPlan, clock: str) -> bool:
    if plan.has_solid_times and re.fullmatch(r"[1-9]\d?", clock):
        return True
    if not _NUMBER.fullmatch(clock):
        return _may_be_range(clock) and (plan.has_other_times or not plan.has_dashed_minutes)
    has_fractions = plan.has_day_fractions or (isinstance(clock, NumberCell) and not plan.has_hours)
    may_be_fraction = has_fractions and clock.startswith(("0.", "0,"))
    return may_be_fraction or (plan.has_decimal_hours and isinstance(clock, NumberCell)) or not clock_time(clock)


def spell_out_cells(plans: Sequence[FieldPlan], cells: Sequence[str]) -> list[str]:
    """Return a row's cells so that they need no other rows to be read. One that those put in doubt is marked."""
    texts: dict[int, str | None] = {}
    for plan in plans:
        if plan.column is None:
            continue
        first, last = plan.indexes[0], plan.indexes[-1]
        texts[first] = plan.column.spell_out(cell_at(cells, first))
        if len(plan.indexes) in (2, 4) and _is_unclear_clock(plan, cell_at(cells, last)):
            texts[last] = None
        if plan.grams and plan.repeats_weight:
            try:
                _combine_weight(plan, *(cell_at(cells, i).replace(",", ".") for i in (first, plan.grams.indexes[0])))
            except UsageError:
                texts[first] = None
    return [
        TO_BE_FIXED + cell.removeprefix(TO_BE_FIXED) if (text := texts.get(index, cell)) is None else text
        for index, cell in enumerate(cells)
    ]


@cache
def _splitter(separators: str) -> re.Pattern[str]:
    return re.compile(f"[{re.escape(separators)}\n]")


def _combine_weight(plan: FieldPlan, kilograms: Value, grams: Value) -> str:
    """Return a weight in kilograms from two columns. Raises UsageError if they do not form one weight.

    They may hold its two parts (2 and 350), only one of them, or the same weight twice (2.35 and 2350).
    """
    if not grams:
        return str(kilograms)
    kg, g = decimal(kilograms or 0), decimal(grams)
    if kg is not None and g is not None and min(kg, g) >= 0:
        if g in (0, kg * 1000):
            return f"{kg:f}"
        may_be_rounded = plan.repeats_weight and abs(kg * 1000 - g) <= 500
        if not kg or (kg == int(kg) and g < 1000 and not may_be_rounded):
            return f"{kg + g.scaleb(-3):f}"
    raise UsageError(
        "{kilograms} kg and {grams} g cannot be combined into one weight; write the weight in one column",
        kilograms=kilograms or 0,
        grams=grams,
    )
