"""Previews and imports the records in a table (CSV, xlsx, xls, ods) or a JSON file.

Unless the person gives a column map, one is proposed from the header. They see the preview, answer what it leaves open,
and confirm or change the map, which is remembered for the next table with the same header.
"""

from collections import deque
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Final

from keys.errors import UsageError
from keys.translatable import translatable
from node.app.core.interaction import Unranked, agreed, can_ask, choose, count_on, notify, progress
from node.app.core.session import Session
from node.app.forms.dotted_amounts import JsonNumber
from node.app.forms.fields import read_json
from node.app.tables.column_maps import FieldSource, Map, read_map
from node.app.tables.import_rows import Planned, check_rows, import_source, reason_notices, show_preview, sign_plan
from node.app.tables.importing.change_map import ask_for_change
from node.app.tables.importing.complete_map import (
    ask_about_places,
    complete_map,
    decide_statuses,
    decide_unclear_rows,
    describe_telling_columns,
    find_unitless_amounts,
    reconsider_ignored_columns,
)
from node.app.tables.importing.guards import find_stopping_error, import_turn
from node.app.tables.importing.header_rows import find_header, with_one_header
from node.app.tables.importing.json_rows import as_sheet, is_json, object_rows
from node.app.tables.importing.map_choice import (
    MapChoice,
    ask_about_guesses,
    choose_map,
    refuse_guesses,
    remember_map,
    unknown_type_error,
)
from node.app.tables.importing.options import ImportOptions, ImportResult
from node.app.tables.importing.planned_rows import describe_row
from node.app.tables.importing.preview import ImportPreview
from node.app.tables.importing.preview_text import guess_notice
from node.app.tables.importing.read_rows import RowSource
from node.app.tables.importing.signing import rehearse_import
from node.app.tables.importing.unknown_columns import ask_about_unknown_columns
from node.app.tables.importing.wanted_import import (
    complete_address,
    list_missing_address,
    offer_last_address,
    read_address,
    with_sample_address,
    without_address,
)
from node.app.tables.own_exports import exported_objects, exported_rows, is_export, with_records
from node.app.tables.propose_map import Guess, likeliest
from node.app.tables.read_workbook import SheetChoiceError, forget_workbook
from node.app.tables.sheet import Row, Sheet, sheet_of
from node.app.tables.table_rows import ImportedRow, Table
from node.app.tables.write_workbook import HEAD
from node.app.writing.protection import Protection, Protector
from node.text.i18n import _
from node.text.notices import Notice
from node.text.prompter import Unattended, prompting
from protocol.schema import type_schema

_SOURCE_CHARS_MAX: Final = 100
_ROWS_BEFORE_CONFIRMING: Final = 3  # withheld or changed rows that are shown with the question


def preview_import(
    session: Session, path: Path, file_name: str, options: ImportOptions, *, compares: bool = False, asks: bool = False
) -> ImportPreview:
    """Describe what importing a file would do. It shows nothing but progress, and writes nothing.

    To decide a guess, preview again with a changed `preview.map` as `options.map`, or with a map that only ignores a
    column. `import_records` with the map and type of a preview signs what that showed. With `compares`, the rows are
    compared with the wanted list, as in a dry run. With `asks`, it asks about rows and values, and about nothing else.

    Raises:
        SheetChoiceError: `options.sheet` must name one of its `sheets`.
        TypeChoiceError: `options.type` must name one of its `types`.
        UsageError, LocalError, FormatError: the file cannot be read.
    """
    options = replace(options, dry_run=True, refused=None)
    with _opened(session, path, file_name, options, may_ask=False) as (source, choice):
        rows = source
        if (
            asks
            and source.table
            and (decided := decide_statuses(decide_unclear_rows(source.table))) is not source.table
        ):
            rows = _rows_of(decided)
        planned = Planned(session, rows, options, may_ask=asks)
        preview = planned.preview
        if compares and preview.type != "alert":
            with prompting(unattended := Unattended()):
                rehearse_import(session, planned.plan)
            wanted = (alarm for alarm in unattended.alarms if "wanted" in alarm.kind)
            preview = replace(preview, wanted=tuple(wanted))
        telling_columns = describe_telling_columns(source.table) if source.table else ()
        unitless = find_unitless_amounts(source.table) if source.table else {}
    if choice is None:
        return preview
    missing_address = {field: choice.last_address.get(field, "") for field in list_missing_address(choice.map)}
    preview = replace(preview, map=choice.map, guesses=choice.guesses, missing_address=missing_address)
    return replace(preview, telling_columns=telling_columns, unitless=unitless)


def import_records(session: Session, path: Path, file_name: str, options: ImportOptions) -> ImportResult:
    """Import a table or a JSON file, and ask the person about whatever is unclear.

    `path` is read several times. `file_name` is shown, and stored with each record.
    """
    with _scripts_turn(session, options), _opened(session, path, file_name, options, may_ask=True) as (source, choice):
        if source.table is None or choice is None:
            return import_source(session, source, options)
        return _import_table(session, source.table, choice, options)


def _scripts_turn(session: Session, options: ImportOptions) -> AbstractContextManager[None]:
    """Return the turn that a script has from its first look at the ledger. A person takes it only to sign."""
    return import_turn(session, is_needed=not (can_ask() or options.dry_run))


# -- opening a file -----------------------------------------------------------------------------------


@contextmanager
def _opened(
    session: Session, path: Path, file_name: str, options: ImportOptions, *, may_ask: bool
) -> Iterator[tuple[RowSource, MapChoice | None]]:
    """Yield a file's rows, and the map that was found. An export needs none, nor does JSON with a type's fields."""
    users_map = _checked_map(options)
    try:
        if is_json(path):
            objects = list(read_json(str(path), fraction=JsonNumber))
            if objects and (is_export(list(objects[0])) or objects[0].get("type") == "FeatureCollection"):
                rows = list(exported_objects(read_json(str(path)), file_name))
                yield RowSource(rows, len(rows), file_name), None
                return
            if not objects or (users_map is None and (options.type or not likeliest(list(objects[0])))):
                if options.type is None:
                    raise unknown_type_error()
                yield RowSource(object_rows(session, objects, file_name), len(objects), file_name), None
                return
            del objects
            sheet = as_sheet(path, file_name)
        else:
            sheet = open_sheet(path, file_name, users_map, options.sheet, may_ask=may_ask)
        header = find_header(sheet, options.type or "")
        if is_export(header.cells) and not (users_map and (users_map.sources or users_map.option("key"))):
            sources = [FieldSource(name, (name,)) for name in ("tags", *header.cells[len(HEAD) :])]
            row_count = sum(1 for _row in sheet.rows()) - 1
            yield (
                RowSource(
                    _exported_rows(sheet, users_map), row_count, file_name, None, sources, sheet.find_open_end(header)
                ),
                None,
            )
            return
        choice = choose_map(session, sheet, header, users_map, options.type, may_ask=may_ask)
        choice = _with_address(session, choice, options, may_ask=may_ask)
        column_map = with_sample_address(session, choice.map)
        known_header = None if column_map.wanted() else header  # otherwise the map's columns say where it is
        table = Table(sheet, column_map, choice.type, header=known_header)
        if choice.is_remembered and not (users_map and users_map.options.get("ignore")):
            table = reconsider_ignored_columns(table)
            choice = replace(choice, map=replace(table.map, sources=choice.map.sources))
        yield _rows_of(table), replace(choice, header=header.cells)
    finally:
        forget_workbook()


def _with_address(session: Session, choice: MapChoice, options: ImportOptions, *, may_ask: bool) -> MapChoice:
    """Give a wanted list its addressees and instruction. Only a named register has the last ones without a question."""
    last = read_address(choice.map) if choice.is_remembered and not options.source else {}
    column_map = without_address(choice.map) if last else choice.map
    is_confirmed = choice.is_confirmed and not list_missing_address(column_map)
    if may_ask:
        column_map = complete_address(session, offer_last_address(column_map, {} if session.yes else last))
    return replace(choice, map=column_map, is_confirmed=is_confirmed, last_address=last)


def _checked_map(options: ImportOptions) -> Map | None:
    """Return the person's own map. Raises UsageError for an unknown type, or incomplete options for a source."""
    if options.type is not None:
        type_schema(options.type)
    users_map, source = read_map(options.map) if isinstance(options.map, Path) else options.map, options.source
    if source is not None and (not source.strip() or len(source) > _SOURCE_CHARS_MAX or not source.isprintable()):
        raise UsageError("a source name must have 1 to {count} characters", count=_SOURCE_CHARS_MAX)
    return users_map


def open_sheet(
    path: Path, file_name: str, users_map: Map | None, sheet_name: str | None, *, may_ask: bool = True
) -> Sheet:
    """Open a table with the settings in the person's map, check its length, and join a header of two rows."""
    encoding, separator, name = (
        users_map.option(setting) if users_map else "" for setting in ("encoding", "delimiter", "sheet")
    )
    try:
        sheet = sheet_of(path, file_name, encoding, separator, sheet_name or name)
    except SheetChoiceError as error:
        if not (may_ask and can_ask() and error.sheets):
            raise
        sheet = sheet_of(path, file_name, sheet=error.sheets[choose(_("Which sheet?"), Unranked(error.sheets))])
    if sheet_name and not sheet.sheet:
        raise UsageError("{file} is not a workbook, so it has no sheets", file=file_name)
    check_rows(sheet)
    return with_one_header(sheet, users_map)


def _exported_rows(sheet: Sheet, users_map: Map | None) -> Iterator[ImportedRow]:
    hidden_lines = set() if users_map and users_map.options.get("hidden") else sheet.layout().hidden_lines
    for row in exported_rows(sheet):
        row.is_hidden = row.line in hidden_lines
        yield row


def _rows_of(table: Table) -> RowSource:
    end = table.sheet.find_open_end(Row(table.header, table.names))
    return RowSource(with_records(table), table.rows, table.sheet.name, table, table.sources(), end)


# -- the dialogue about a table -----------------------------------------------------------------------


def _show_plan(
    session: Session, table: Table, guesses: tuple[Guess, ...], options: ImportOptions, *, may_ask: bool
) -> Planned:
    planned = Planned(session, _rows_of(table), options, may_ask=may_ask)
    show_preview(replace(planned.preview, guesses=guesses))
    return planned


def _import_table(session: Session, table: Table, choice: MapChoice, options: ImportOptions) -> ImportResult:
    if options.shown_plan is not None or (choice.is_users_map and not can_ask()):
        refuse_guesses(session, choice.guesses)
        table = complete_map(session, table, is_users_map=True, asks_unit=False)
        return import_source(session, _rows_of(table), options)
    if choice.is_remembered:
        notify(Notice(_("read in the same way as the last table with these columns")))
    is_asking = can_ask() and not session.yes
    if not is_asking:
        refuse_guesses(session, choice.guesses)
    table, planned = _preview_and_ask(session, table, choice, options)
    guesses = () if is_asking else choice.guesses
    if not options.dry_run and (error := find_stopping_error(planned.plan)):  # before a useless confirmation
        raise error
    is_confirmed = choice.is_confirmed and not (is_asking and _needs_another_look(table, choice, planned.preview))
    while not (is_confirmed or options.dry_run or _confirm(session, planned.preview, options)):
        if (changed := ask_for_change(table)) is None:
            return ImportResult(declined_map=table.map)
        if changed.type != table.type:
            changed = ask_about_unknown_columns(changed, _describe_readers(session, changed.type, options))
        table = complete_map(session, changed, is_users_map=choice.is_users_map)
        planned = _show_plan(session, table, (), options, may_ask=True)
    are_reasons_shown = is_asking and not (is_confirmed or options.dry_run)
    result = sign_plan(session, planned, are_reasons_shown=are_reasons_shown)
    has_refused_rows = bool(result.counts.refused)
    if not options.dry_run and (has_refused_rows or not is_confirmed):
        _remember_proposed_map(session, table, choice, is_asking=is_asking, has_refused_rows=has_refused_rows)
    return replace(result, warnings=(*map(guess_notice, guesses), *result.warnings))


def _needs_another_look(table: Table, choice: MapChoice, preview: ImportPreview) -> bool:
    """Return whether a person should confirm a map again: answers have changed it, or the table has a surprise."""
    # The unit is asked for each time, so that answer is no change.
    kept_sources = (
        source for source in table.map.sources if source in choice.map.sources or not source.field.endswith(".unit")
    )
    is_changed = replace(table.map, sources=tuple(kept_sources)) != choice.map
    if choice.is_remembered and (preview.doubts or any(field.outlier_factor for field in preview.fields)):
        return True
    return bool(is_changed or preview.counts.hidden or preview.hidden_read_columns or preview.differences)


def _remember_proposed_map(
    session: Session, table: Table, choice: MapChoice, *, is_asking: bool, has_refused_rows: bool
) -> None:
    """Keep the map for the next table with this header, unless it is the person's own."""
    if not choice.is_users_map:
        was_asked = is_asking or (choice.is_remembered and not choice.guesses)
        remember_map(
            session, choice.header, table.type, table.map, was_asked=was_asked, has_refused_rows=has_refused_rows
        )


def _preview_and_ask(
    session: Session, table: Table, choice: MapChoice, options: ImportOptions
) -> tuple[Table, Planned]:
    """Show the preview, ask about what it leaves open, and show it again if the answers change it."""
    if not can_ask():
        table = complete_map(session, table, is_users_map=False)
    planned = _show_plan(session, table, choice.guesses, options, may_ask=False)
    guesses = choice.guesses if session.yes or not can_ask() else ()
    for guess in guesses:
        notify(guess_notice(guess))
    if not can_ask():
        return table, planned
    answered = table if guesses else ask_about_guesses(table, choice.guesses)
    if not (choice.is_users_map or session.yes):
        answered = ask_about_unknown_columns(answered, _describe_readers(session, answered.type, options))
    is_all_known = planned.preview.counts.known > 0 and not planned.plan.may_lack_unit
    answered = complete_map(
        session, answered, is_users_map=choice.is_users_map, asks_unit=not is_all_known, last_unit=choice.last_unit
    )
    if answered.regions is not None and not (choice.is_users_map or session.yes):
        if answered is not table:  # other columns may have other places
            with progress(_("rows")) as bar, prompting(Unattended()):
                deque(count_on(bar, answered, answered.rows), maxlen=0)  # converting the rows finds them
        answered = answered.with_map(ask_about_places(answered.map, answered.regions.unclear))
    if answered is table and not planned.preview.has_questions:
        return table, planned
    return answered, _show_plan(session, answered, guesses, options, may_ask=True)


def _confirm(session: Session, preview: ImportPreview, options: ImportOptions) -> bool:
    """Ask whether the preview is right. The readers come last, so that they stay in sight."""
    if session.yes:
        return True
    set_aside = map(describe_row, preview.set_aside[:_ROWS_BEFORE_CONFIRMING])
    for notice in (*reason_notices(preview.problems, preview.counts.refused), *set_aside):
        notify(notice)
    if not can_ask():
        hint = translatable("add --yes, or give your own column map with --map")
        raise UsageError("cannot ask for confirmation without a terminal", hint=hint)
    session.writing.readers_shown = _describe_readers(session, preview.type, options)
    notify(Notice(session.writing.readers_shown))
    return agreed(_("Is this right?"))


def _describe_readers(session: Session, type_name: str, options: ImportOptions) -> str:
    return Protector(session).describe_readers(type_name, Protection({}, list(options.readers or ())))
