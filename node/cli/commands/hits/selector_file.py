"""Reads the file of `hamkor hit --file`. The import's reader finds its header, its columns and its rows of data."""

import re
import sys
from collections.abc import Iterator, Sequence
from itertools import islice, takewhile
from pathlib import Path
from typing import Final

from keys.errors import UsageError
from keys.files import file_in_memory
from ledger.hits.forms import find_numbers, forms_of, read_selectors
from node.app.core.file_input import read_file
from node.app.forms.normalize import fit
from node.app.tables.column_formats import is_empty, same_name
from node.app.tables.column_maps import FieldSource, Map
from node.app.tables.headers.header_names import match_name, part_named
from node.app.tables.import_file import open_sheet
from node.app.tables.importing.header_rows import find_header
from node.app.tables.importing.json_rows import as_sheet, is_json
from node.app.tables.rows.header_finder import matching_columns
from node.app.tables.rows.row_fields import cell_at, split_codes
from node.app.tables.rows.row_words import has_digit
from node.app.tables.sheet import Row, Sheet, is_workbook
from node.app.tables.table_rows import Table, unclear_header_problem
from node.cli.terminal.output import note
from node.system.clock import wall_ms
from node.system.encodings import encoding_of
from node.text.formatting import abbreviate_list
from node.text.i18n import _, translate
from protocol.hit import Selector
from protocol.schema import type_schema

_BYTES_MAX: Final = 4 * 1024 * 1024
_ROWS_MAX: Final = 10_000
_HEADINGS_SHOWN_MAX: Final = 10
_HEADING_CHARS_MAX: Final = 60
_NAME: Final = "names[0].name"
_BIRTH: Final = "date_of_birth"
_SHORT_DATE: Final = re.compile(r"\d\d?[./-]\d\d?[./-]\d\d")
type _Targets = list[list[int]]  # for each target in a row: the columns whose cells are read as one text


def read_selector_file(path: Path, column: str | None, sheet_name: str | None = None) -> list[Selector]:
    """Return the selectors in the rows of data. Raises UsageError naming the first row that has none."""
    raw = read_file(path, _BYTES_MAX, "a list") if path != Path("-") else sys.stdin.buffer.read(_BYTES_MAX + 1)
    with file_in_memory(raw) as copy:
        if len(raw) <= _BYTES_MAX and not is_workbook(copy) and encoding_of([raw]) is None:
            raise UsageError("{file} cannot be read as text or as a table; save it as UTF-8", file=path)
        sheet = as_sheet(copy, str(path)) if is_json(copy) else open_sheet(copy, str(path), None, sheet_name)
        rows = list(islice(sheet.rows(), _ROWS_MAX + 1))
        if len(rows) > _ROWS_MAX or len(raw) > _BYTES_MAX:
            raise UsageError("{file} has more than {most} rows; nothing was asked", file=path, most=_ROWS_MAX)
        selectors = []
        if rows:
            header, targets = _find_targets(sheet, rows, column)
            selectors = list(_read_table(_open_table(sheet, rows, header, targets), targets))
    if not selectors:
        raise UsageError("{file} contains nothing to ask about", file=path)
    return selectors


def _find_targets(sheet: Sheet, rows: Sequence[Row], column: str | None) -> tuple[Row | None, _Targets]:
    """Return the header, unless the file is a bare list, and the targets. Raises UsageError if they are unclear."""
    titles, header = _titles(rows), find_header(sheet, "")
    filled = {index for row in rows[len(titles) :] for index, cell in enumerate(row.cells) if cell.strip()}
    if column and not column.replace("+", "").isdecimal():
        header, has_header = next((row for row in (header, *rows) if _named_columns(row.cells, column)), header), True
    else:  # a word such as "phone" may also stand beside a target, or among the targets of a list
        has_header = bool(_targets_in(header.cells)) and (len(filled) > 1 or header in titles)
        has_header &= not any(find_numbers(cell) for cell in header.cells)
    if has_header and not column:
        return header, _targets_in(header.cells)
    chosen = _choose_columns(header, column, filled, has_header=has_header)
    if not chosen:
        raise UsageError(
            "choose a column of {file} with --column, by its heading or number. The first row is: {row}",
            file=sheet.name,
            row=" | ".join(filter(None, map(str.strip, (titles[-1] if titles else header).cells)))[:200],
        )
    if has_header and {*chosen}.issubset(_columns_of(header.cells, _NAME)):
        chosen += _columns_of(header.cells, _BIRTH)[:1]
    return header if has_header else None, [chosen]


def _choose_columns(header: Row, column: str | None, filled: set[int], *, has_header: bool) -> list[int]:
    """Return the columns that --column names, or else the only filled one; [] if the choice is unclear."""
    if not column:
        return [min(filled, default=0)] if len(filled) < 2 else []
    named = _named_columns(header.cells, column)
    names_empty_column = filled and not filled.issuperset(named)  # --column 3 for a bare list of two columns
    return [] if names_empty_column and not has_header else named


def _titles(rows: Sequence[Row]) -> list[Row]:
    """Return the rows before the first digit. Every target has one."""
    return list(takewhile(lambda row: not (row.problem or has_digit("".join(row.cells))), rows))


def _open_table(sheet: Sheet, rows: Sequence[Row], header: Row | None, targets: _Targets) -> Table:
    """Return the table as an import of its first target would sort it. Hidden rows count too."""
    names, first = header.cells if header else [], targets[0]
    births = [index for index in _columns_of(names, _BIRTH) if index in first[1:]]
    type_name, field = "person", _NAME
    if first[0] in _columns_of(names, "vehicles", "phones"):
        type_name, field = ("phone", "msisdn") if first[0] in _columns_of(names, "phones") else ("vehicle", "plate")
    parts = {field: [index for index in first if index not in births], _BIRTH: births}
    sources = [FieldSource(name, tuple(f"#{index + 1}" for index in parts[name])) for name in parts if parts[name]]
    below_header = [row for row in rows if row.line > header.line] if header else []
    further = [row.line for row in below_header if _has_only_other_target(row, targets)]
    titles = [] if header else [row.line for row in _titles(rows)]
    options = {"hidden": True, "header": bool(header), "skip_lines": titles, "data_lines": further}
    return Table(sheet, Map(tuple(sources), options), type_name, header=header)


def _has_only_other_target(row: Row, targets: _Targets) -> bool:
    """Return whether a row lacks the first target but has another, such as a phone without a name."""
    if any(cell_at(row.cells, index) for index in targets[0]):
        return False
    cells = (cell_at(row.cells, columns[-1]) for columns in targets)
    return any(forms_of(cell) or find_numbers(cell) for cell in cells)


def _targets_in(names: Sequence[str]) -> _Targets:
    """Return the targets under a header: people with their dates of birth, their documents, plates and phones."""
    people, births, parts = _columns_of(names, _NAME), _columns_of(names, _BIRTH), list(map(part_named, names))
    name_parts = [index for index in people if parts[index]]
    # Each column of whole names is a target of its own, such as one in Cyrillic and one in Latin letters.
    targets = [[index] for index in people if index not in name_parts] + [name_parts] * bool(name_parts)
    targets = [[*columns, *births] for columns in targets] if len(births) == 1 else []
    series = [index for index, part in enumerate(parts) if part == "series"]
    targets += [[index, index + 1] for index in series]  # the number follows its series
    codes = {*_columns_of(names, "phones", "vehicles"), *(at for at, part in enumerate(parts) if part == "document")}
    codes.update(_columns_of(names, "imei", *["msisdn"] * (not targets and not codes), type_name="phone"))
    return targets + [[index] for index in sorted(codes) if index - 1 not in series]


def _columns_of(names: Sequence[str], *fields: str, type_name: str = "person") -> list[int]:
    """Return the indexes of the columns whose headings stand for one of these fields."""

    def is_wanted(heading: str) -> bool:
        match = match_name(type_name, heading)
        if match and match.field in fields and not match.names_something_else():
            return True
        return _NAME in fields and part_named(heading) in ("surname", "given name", "patronymic")

    return [index for index, heading in enumerate(names) if is_wanted(heading)]


def _named_columns(names: Sequence[str], column: str) -> list[int]:
    """Return the indexes that `column` names by heading or number, several joined with +; [] if one is unknown."""
    headings = list(map(same_name, names))
    parts = [same_name(column)] if same_name(column) in headings else list(map(same_name, column.split("+")))
    numbers = {name: index + 1 for index, name in enumerate(headings) if headings.count(name) == 1}
    indexes = [(int(part) if part.isdecimal() and len(part) < 6 else numbers.get(part, 0)) - 1 for part in parts]
    return [] if -1 in indexes else indexes


def _read_table(table: Table, targets: _Targets) -> Iterator[Selector]:
    """Say what is left out, and yield the selectors. A row that may be no record is asked about if it can be."""
    _note_what_is_read(table, targets)
    for (row, cells, _merged_columns), columns in table.data_rows():
        own_targets = targets if columns is table.columns else _other_targets(table, targets, columns.names)
        problem = row.problem or ("" if own_targets else unclear_header_problem())
        try:
            for indexes in own_targets:
                yield from _read_target([text for index in indexes if not is_empty(text := cell_at(cells, index))])
        except UsageError as error:
            problem = translate(error.told)
        if problem:
            raise UsageError(
                "{file}, line {line}: {why}; nothing was asked", file=table.sheet.name, line=row.line, why=problem
            )


def _note_what_is_read(table: Table, targets: _Targets) -> None:
    """Say which rows are skipped as headings, and which columns are asked about and which are not."""
    if left_out := [row.text[:_HEADING_CHARS_MAX] for row in table.sorter.listed(are_unclear=False)]:
        note(_("skipped as a heading: {text}").format(text=abbreviate_list(left_out, _HEADINGS_SHOWN_MAX, " / ")))
    names, used = dict(enumerate(map(str.strip, table.names))), {index for columns in targets for index in columns}
    if table.header:
        asked_columns = "; ".join(
            " + ".join(names.get(index) or str(index + 1) for index in columns) for columns in targets
        )
        note(_("columns asked about: {columns}").format(columns=asked_columns[:200]))
    others = ", ".join(name for index, name in names.items() if name and index not in used)
    if others:
        note(_("columns not asked about: {columns}").format(columns=others[:200]))


def _other_targets(table: Table, targets: _Targets, names: Sequence[str]) -> _Targets:
    """Return the targets under a further header. If columns were chosen, they are those of the same names."""
    if targets == _targets_in(table.names):
        return _targets_in(names)
    places = matching_columns(table.names, names)
    return [[places[index] for index in columns] for columns in targets if places.keys() >= {*columns}]


def _read_target(texts: list[str]) -> list[Selector]:
    """Return the selectors in a target's cells. One cell may list several numbers, and a year may have two digits."""
    if len(texts) > 1 and _SHORT_DATE.fullmatch(texts[-1]):
        texts[-1] = str(fit(type_schema("person"), {_BIRTH: texts[-1]}, wall_ms(), typed=False)[_BIRTH])
    parts = split_codes(text := " ".join(texts))
    is_list = all(find_numbers(part) and forms_of(part) for part in parts)
    return [selector for part in (parts if is_list else [text]) for selector in read_selectors(part)]
