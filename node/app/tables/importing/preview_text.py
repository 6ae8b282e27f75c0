"""Puts the preview of an import into sentences. A person gets labels, and a script the names that a map uses."""

import codecs
import itertools
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict, replace
from typing import Final

from ledger.records.imported import IMPORT_FIELDS
from ledger.records.qualifiers import AS_WRITTEN, with_qualifiers
from ledger.search.language.gazetteer import substance_name
from node.app.core.interaction import QuestionKind, can_ask
from node.app.forms.parse_values import UNITS
from node.app.records.drug_totals import DrugTotal
from node.app.tables.column_maps import SUBSTANCE
from node.app.tables.importing.field_names import field_label
from node.app.tables.importing.planned_rows import ROWS_SHOWN, describe_row, list_rows
from node.app.tables.importing.preview import Cells, Extreme, FieldPreview, ImportPreview
from node.app.tables.propose_map import Guess
from node.app.tables.rows.row_evidence import RowKind
from node.text.field_lines import lines_of
from node.text.formatting import abbreviate_list
from node.text.i18n import _, language, noted
from node.text.labels import amount_text, code_label, is_bookkeeping, label, page_lines, qualifiers_text, type_label
from node.text.notices import Notice
from protocol.codec import Value

_LISTED_MAX: Final = 5  # names in one sentence
_SUMS_MAX: Final = 20
_VALUE_CHARS: Final = 18
_ROW_CHARS: Final = 44  # of a row that is left out, so that its line fits a terminal
_KIND_NAMES: Final[Mapping[RowKind, str]] = {
    "title": noted("title of the table"),
    "header": noted("further header"),
    "numbers": noted("column numbers"),
    "heading": noted("section heading"),
    "subtotal": noted("subtotal"),
    "total": noted("grand total"),
    "signature": noted("signature line"),
    "note": noted("side note"),
}
_ENCODING_NAMES: Final = {"utf-8": "UTF-8", "utf-8-sig": "UTF-8", "utf-16": "UTF-16", "cp1251": "Windows-1251"}


def preview_notices(preview: ImportPreview, *, sample_count: int) -> Iterator[Notice]:
    """Yield the map with each column's range, the first records, the sums and the counts. Warnings are separate."""
    samples = [notice for line, fields in preview.samples[:sample_count] for notice in sample_notices(line, fields)]
    if can_ask():  # on a small screen, it is then the sample that scrolls out of sight
        yield from samples
    if preview.map is not None:
        yield Notice(_("these seem to be records of type {type}:").format(type=type_label(preview.type)))
        yield from map(Notice, filter(None, (_field_line(field, preview) for field in preview.fields)))
        if labels := [*preview.map.own_labels(preview.header).values()]:
            yield Notice(_("kept as own fields: {columns}").format(columns=abbreviate_list(labels, 30)))
        if preview.sheet:
            yield Notice(_("sheet: {name}").format(name=preview.sheet))
        else:
            yield Notice(_("encoding: {name}").format(name=_encoding_name(preview.encoding)))
    if not can_ask():
        yield from samples


def describe_left_out_columns(preview: ImportPreview) -> list[Notice]:
    columns = preview.left_out_columns
    return [Notice(_("left out: {columns}").format(columns=abbreviate_list(columns, 30)))] if columns else []


def describe_register(preview: ImportPreview) -> str:
    """Say which register a table belongs to; "" if that is of no consequence."""
    register = preview.register
    if register.members:
        text = _("This is the next edition of «{name}».") if register.expected else _("This adds to «{name}».")
        return text.format(name=register.name)
    if register.overlap is None:
        return ""
    text = _("This is a new register, and ends nothing. Rows that it has of «{name}»: only {shared} of {size}.")
    return text.format_map(register.overlap._asdict())


def edition_notices(preview: ImportPreview) -> Iterator[Notice]:
    """Yield the register, and how the table differs from it."""
    if text := describe_register(preview):
        yield Notice(text)
    yield from list_rows(_("new: {count}"), preview.new[:ROWS_SHOWN], preview.counts.new)
    yield from list_rows(_("changed: {count}"), preview.changes)
    yield from list_rows(_("gone: {count}"), preview.gone)


def outcome_notices(preview: ImportPreview) -> Iterator[Notice]:
    """Yield the sums and the counts."""
    if preview.sums:
        sums = abbreviate_list(list(map(_sum_text, preview.sums)), _SUMS_MAX, "; ")
        yield Notice(_("sum of the new rows: {sums}").format(sums=sums))
    counts = preview.counts
    text = _(
        "new: {new}, known: {known}, changed: {changed}, withheld: {withheld}, hidden: {hidden}, refused: {refused}"
    )
    text = text.format_map(asdict(counts) | {"changed": counts.changed + counts.corrected})
    yield Notice(f"{text}, {_('gone: {count}').format(count=len(preview.gone))}" if preview.gone else text)


def left_out_notices(preview: ImportPreview, *, rows_max: int, chars_max: int = _ROW_CHARS) -> Iterator[Notice]:
    """Say how many rows of each kind are no data, and show them. If not all fit, each kind gets its turn."""
    if not preview.left_out_counts:
        return
    counts = ", ".join(f"{_(_KIND_NAMES[kind])}: {count}" for kind, count in preview.left_out_counts)
    yield Notice(_("rows that are not data, and are left out ({counts})").format(counts=counts))
    turns = {kind: itertools.count() for kind in _KIND_NAMES}
    shown_rows = sorted(sorted(preview.left_out, key=lambda row: next(turns[row.kind]))[:rows_max])
    for line, kind, text in shown_rows:
        yield Notice(
            "    " + problem_notice(line, Notice(f"{_(_KIND_NAMES[kind])}: {_shortened(text, chars_max)}")).text
        )
    if (more := sum(count for _kind, count in preview.left_out_counts) - len(shown_rows)) > 0:
        yield Notice("    " + _("and {count} more").format(count=more), _("--dry-run --json lists them"))


def total_notice(line: int) -> Notice:
    return Notice(_("line {line} is a total of other rows, and was left out").format(line=line))


def _difference_warnings(preview: ImportPreview) -> Iterator[Notice]:
    """Name the first totals that are not the sums of their rows."""
    for line, stated, computed_sum in preview.differences[:_LISTED_MAX]:
        unit, drug = stated.unit if stated.unit in UNITS else "", substance_name(stated.drug, language())
        total, added = (
            amount_text(f"{value:.6f}".rstrip("0").rstrip("."), unit) for value in (stated.value, computed_sum)
        )
        text = _("the total in line {line} is {total}, but its rows add up to {sum}")
        yield Notice(text.format(line=line, total=f"{drug} {total}".strip(), sum=added))
    if more := len(preview.differences[_LISTED_MAX:]):
        yield Notice(_("more totals that differ from their rows: {count}").format(count=more))


def _field_line(field: FieldPreview, preview: ImportPreview) -> str:
    """Return the line that says where a field comes from; "" for one that tells a person nothing."""
    source = field.source
    columns, name, value = " + ".join(source.all_columns), source.field, source.value
    if can_ask():
        has_drug_columns = any(other.source.field == SUBSTANCE and other.source.value for other in preview.fields)
        if value == "unspecified" or (value and has_drug_columns and name.startswith("items[")):
            return ""
        name, value = field_label(name), f"= {_(value)}" if value else ""
    ends = dict.fromkeys(
        _shortened(extreme_text(source.field, end), _VALUE_CHARS) for end in (field.smallest, field.largest) if end
    )
    is_guess = any(guess.field == source.field for guess in preview.guesses)
    parts = [f"{name} {value}".rstrip(), f"[{_('a guess')}]" if is_guess else ""]
    return f"    {columns or '-'}  ->  " + "  ".join(filter(None, [*parts, f"({' … '.join(ends)})" if ends else ""]))


def extreme_text(field: str, extreme: Extreme) -> str:
    if extreme.unit:
        return amount_text(extreme.value, extreme.unit)
    name = field.rpartition(".")[2]
    text = substance_name(extreme.value, language()) if name == "substance" else code_label(name, extreme.value)
    return " ".join(text.removesuffix(" 00:00").split())


def _shortened(text: str, chars_max: int) -> str:
    return text if len(text) <= chars_max else text[: chars_max - 2] + ".."


def _sum_text(total: DrugTotal) -> str:
    amount = amount_text(*total.for_reader()) + qualifiers_text(total.qualifiers)
    return f"{substance_name(total.substance, language())} {amount} ({total.item_count})"


def _encoding_name(encoding: str) -> str:
    name = codecs.lookup(encoding).name
    return _ENCODING_NAMES.get(name, name.replace("cp125", "Windows-125"))


def sample_notices(line: int, fields: Mapping[str, Value]) -> Iterator[Notice]:
    """Yield a record as it would be signed."""
    yield Notice(_("line {line} would be signed as:").format(line=line))
    if not can_ask():
        lines = [(name, text) for name, text in lines_of(dict(fields), "") if name not in IMPORT_FIELDS]
    else:
        shown_fields = with_qualifiers(fields)
        texts = {
            name: page_lines(name, shown_fields[name]).replace("\n", "; ")
            for name in fields
            if not is_bookkeeping(name)
        }
        lines = [  # a day that keeps its words has no hour
            (label(name), text.removesuffix(" 00:00") if name + AS_WRITTEN in fields else text)
            for name, text in texts.items()
        ]
    yield from (Notice(f"    {name}: {text}") for name, text in lines)


# -- warnings -----------------------------------------------------------------------------------------


def warning_notices(preview: ImportPreview) -> list[Notice]:
    """Return all that the person must know before anything is signed, besides the guesses."""
    kinds = _sheet_warnings, _difference_warnings, _value_warnings, _history_warnings
    return [notice for warnings in kinds for notice in warnings(preview)]


def list_table_risks(preview: ImportPreview) -> Iterator[tuple[QuestionKind, Notice]]:
    """Yield the doubts that concern no single row."""
    yield from ((QuestionKind.AMOUNT, problem_notice(line, Notice(text))) for line, text in preview.heading_doubts)
    if preview.may_strike_out:
        text = _("a style rule may show some cells as struck out; hamkor reads them like all others")
        yield QuestionKind.STRUCK_OUT, Notice(text)
    if preview.unknown_columns:
        text = _("these columns are not known, and are left out, although one of them may end a search: {names}")
        advice = _('in a column map, give each to a field such as "wanted.details", or to [options] ignore = ["NAME"]')
        yield QuestionKind.COLUMN, replace(_naming(text, preview.unknown_columns), advice=advice)
    if preview.unwanted_list is not None:
        yield QuestionKind.NOT_WANTED, preview.unwanted_list


def guess_notice(guess: Guess) -> Notice:
    """Say why a column is only a guess."""
    field = field_label(guess.field) if can_ask() else guess.field
    if guess.reason == "competing":
        text = _("several columns may be the field {field}: {columns}")
    elif guess.reason == "repeating":
        text = _("column {columns} would be added as a separate lot, but may repeat another column")
    elif guess.reason == "other_meaning":
        text = _("column {columns} looks like the field {field}, but seems to contain something else")
    else:
        text = _("column {columns} is read as the field {field}; this is a guess, because the name matches only partly")
    columns = abbreviate_list([f"«{column}»" for column in guess.columns], _LISTED_MAX)
    return Notice(text.format(field=field, columns=columns))


def _sheet_warnings(preview: ImportPreview) -> Iterator[Notice]:
    if preview.stamped_mark:
        yield Notice(
            _("the table is stamped TLP {tlp}, so every record gets that mark").format(tlp=preview.stamped_mark)
        )
    if preview.counts.hidden:
        text = _("rows that are hidden in the sheet, and left out: {count}").format(count=preview.counts.hidden)
        yield Notice(text, _("to import them, unhide them, or use a column map with [options] hidden = true"))
    hidden = [column for column in preview.unread if column.is_hidden and column.example]
    if hidden:
        names = [column.name or column.position for column in hidden]
        yield _naming(_("columns that are hidden in the sheet, and left out: {names}"), names)
    if preview.hidden_read_columns:
        yield _naming(_("columns that are hidden in the sheet, but read: {names}"), preview.hidden_read_columns)
    errors = _("cells that show an error: {cells}. #N/A is read as empty; rows with other errors are refused")
    merged = _("merged cells: {cells}. Their value applies to all their rows, but an amount counts only once")
    cell_warnings = {
        errors: preview.error_cells,
        merged: preview.merged_cells,
        _("qualified or not understood, and kept as written in the record, by line: {cells}"): preview.kept_values,
        _('texts with "?" in place of a letter, by line: {cells}'): preview.lost_letters,
    }
    yield from (Notice(text.format(cells=_cells_text(cells))) for text, cells in cell_warnings.items() if cells.count)
    is_given = preview.map is not None and preview.map.option("encoding")
    if preview.encoding and not is_given and not preview.encoding.startswith(("utf", "cp1251")):
        text = _("the encoding seems to be {name}; check the letters").format(name=_encoding_name(preview.encoding))
        yield Notice(text, _("to choose another encoding, use a column map with [options] encoding = '...'"))


def _value_warnings(preview: ImportPreview) -> Iterator[Notice]:
    for field in preview.fields:
        if field.outlier_factor and field.largest:
            text = _("{amount} in line {line} is {times} times the next largest amount")
            amount = amount_text(field.largest.value, field.largest.unit)
            yield Notice(text.format(amount=amount, line=field.largest.line, times=field.outlier_factor))
    doubts = (problem_notice(line, Notice(text)) for line, text in preview.doubts[:_SUMS_MAX])
    yield from with_rest(doubts, len(preview.doubts))
    if unlisted := preview.unlisted_drugs:
        yield _naming(_("drugs that are not on the standard list, and get their own codes: {names}"), unlisted)
    if preview.unknown_regions:
        text = _('seizures that are written with "region unknown": {count}').format(count=preview.unknown_regions)
        places = abbreviate_list([place[:40] for place in preview.unclear_places], _LISTED_MAX)
        yield Notice(f"{text} ({places})" if places else text)


def _history_warnings(preview: ImportPreview) -> Iterator[Notice]:
    if preview.stop is not None:
        yield preview.stop
    yield from with_rest(map(describe_row, preview.disputes[:_SUMS_MAX]), len(preview.disputes))
    yield from list_rows(_("records to restore, because their rows are back: {count}"), preview.restored)
    if preview.breaks_off:
        yield Notice(_("the file breaks off in its last line, so it corrects and retracts nothing"), is_alarm=True)
    elif preview.missing_count:
        text = _("rows that seem to be gone: {count}. None counts as gone, because a refused row may be one of them")
        yield Notice(text.format(count=preview.missing_count), is_alarm=True)
    if preview.on_record.rows:
        text = _("rows that may be seizures which are on record already: {count}. If so, they are counted twice")
        yield Notice(text.format(count=preview.on_record.rows))
    if not preview.on_record.is_complete:
        yield Notice(_("not all rows could be compared with the seizures on record, so some may be counted twice"))


def _naming(template: str, names: Sequence[str]) -> Notice:
    return Notice(template.format(names=abbreviate_list(names, _LISTED_MAX)))


def with_rest(notices: Iterable[Notice], total: int) -> list[Notice]:
    """Return the first notices, and one that says how many more there are."""
    shown_notices = list(notices)
    return (
        [*shown_notices, Notice(_("and {count} more").format(count=total - len(shown_notices)))]
        if total > len(shown_notices)
        else shown_notices
    )


def problem_notice(line: int, reason: Notice) -> Notice:
    return replace(reason, text=_("line {line}: {reason}").format(line=line, reason=reason.text))


def _cells_text(cells: Cells) -> str:
    more = cells.count - len(cells.examples)
    return ", ".join(cells.examples) + (" " + _("and {count} more").format(count=more) if more else "")
