"""Checks the rows of an imported file, and signs a record for each row that was not imported before.

Rows are signed in batches, so memory does not grow with the file. A row is identified by its key, or else by its file
and cells (`table_rows.py`). Two agencies that import the same table each get their own records, and a row whose record
was retracted can be imported again.
"""

import csv
import json
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from functools import cache, partial
from hashlib import sha256
from itertools import islice
from pathlib import Path
from typing import Final, NamedTuple, TextIO

from keys.errors import FormatError, HamkorError, LocalError, UsageError
from keys.files import written_file
from keys.keyfile import KeyOwner
from node.api.calls.imports import ImportedByOldVersionRequest, ImportedRequest
from node.api.request import send
from node.app.core.files import check_target
from node.app.core.interaction import can_ask, choose, notify, progress
from node.app.core.plain_text_rules import never_plain
from node.app.core.session import Session
from node.app.forms.normalize import AS_WRITTEN, record_filler
from node.app.reading.prior_records import LOOKED_UP_MAX, notify_prior_records
from node.app.reading.purpose import to_write
from node.app.records.duplicates import TwinCheck
from node.app.tables.cells import guard_cell, open_workbook_writer, unguard_cell
from node.app.tables.column_maps import Map
from node.app.tables.export_table import ROWS_MAX
from node.app.tables.sheet import Sheet
from node.app.tables.table_rows import FROM, WHY, ImportedRow, quoted
from node.app.tables.write_workbook import text_into
from node.client.writing import resubmit
from node.system.clock import wall_ms
from node.text.field_lines import lines_of
from node.text.i18n import _, translate
from node.text.labels import is_bookkeeping, label, page_lines
from node.text.notices import Notice, notice_of
from protocol.body import encode_record
from protocol.codec import Value
from protocol.frame import Draft
from protocol.schema import record_problems

BATCH_ROWS: Final = 5000  # records that are compared with the ledger, signed and submitted at once
_IDS_PER_REQUEST: Final = 2000
_PROBLEMS_MAX: Final = 1000  # refused rows that a result lists
_PROBLEM_NOTICES_MAX: Final = 20
_TITLE_ROWS_MAX: Final = 100  # rows that are not records, such as a title and the header
_PREVIEW_ROWS: Final = 3  # records that are shown before anything is signed


@dataclass(frozen=True)
class ImportOptions:
    """How a file is to be imported."""

    type: str | None = None  # of its records; None: detect it from the columns
    map: Path | None = None  # a column map that the person wrote
    dry_run: bool = False
    refused: Path | None = None  # the file that gets the refused rows


@dataclass(frozen=True, slots=True)
class ImportResult:
    """How many rows of a file had each outcome. It lists no ids, because there may be a million."""

    rows: int = 0
    new: int = 0  # valid, and not imported before
    written: int = 0  # equal to `new`, except in a dry run
    duplicates: int = 0  # imported before
    refused: int = 0
    problems: tuple[tuple[int, str], ...] = ()  # the line and reason of the first refused rows
    notices: tuple[Notice, ...] = ()
    declined_map: Map | None = None  # the person stopped at this proposed map, so nothing was signed

    def summary(self, *, is_dry_run: bool) -> str:
        """Return the counts as a sentence."""
        if is_dry_run:
            text = _("{rows} rows: {fresh} would be written, {known} are here already, {refused} are refused")
        else:
            text = _("{rows} rows: {written} written, {known} were here already, {refused} refused")
        return text.format(
            rows=self.rows, fresh=self.new, written=self.written, known=self.duplicates, refused=self.refused
        )


class _ValidRecord(NamedTuple):
    """A record that is ready to be signed."""

    ids: tuple[str, ...]  # it was imported before if the node knows any of these
    draft: Draft
    fields: Mapping[str, Value]


def import_rows(
    session: Session,
    rows: Iterable[ImportedRow],
    file_name: str,
    options: ImportOptions,
    *,
    row_count: int,
    header: Sequence[str] = (),
    total_line: int = 0,
) -> ImportResult:
    """Sign a record for each valid row that was not imported before.

    `header` is for the table of refused rows. `total_line` is the line of a row of totals that was skipped, or 0.
    """
    if row_count > ROWS_MAX:
        raise _too_many_rows(file_name)
    preview_count = _PREVIEW_ROWS if options.dry_run and not session.json else 0
    importer = _Importer(session, file_name, options, preview_count)
    batch: list[_ValidRecord] = []
    problems: list[tuple[int, Notice]] = []
    rows_read = refused = 0
    with _open_refused_rows(options.refused, header) as write_refused, progress(_("rows")) as bar:
        for rows_read, row in enumerate(rows, 1):
            record_or_reason = importer.check(row)
            if isinstance(record_or_reason, Notice):
                refused += 1
                if refused <= _PROBLEMS_MAX:
                    problems.append((row.line, record_or_reason))
                write_refused(row, record_or_reason.with_advice())
            else:
                batch.append(record_or_reason)
            if len(batch) == BATCH_ROWS:
                bar.clear()
                importer.write(batch)
                batch = []
            if rows_read % 500 == 0:
                bar.count(rows_read, row_count)
        bar.clear()
        importer.write(batch)
    notices = _refusal_notices(problems, refused, options.refused)
    if total_line:
        notices.append(Notice(_("line {line} is a total of the others, and was left out").format(line=total_line)))
    return ImportResult(
        rows=rows_read,
        new=importer.new_count,
        written=0 if options.dry_run else importer.new_count,
        duplicates=rows_read - refused - importer.new_count,
        refused=refused,
        problems=tuple((line, reason.with_advice()) for line, reason in problems),
        notices=tuple(notices),
    )


def show_first(session: Session, brought: Iterable[ImportedRow], name: str, *, options: ImportOptions) -> None:
    """Preview the first records of the file `name` as they would be signed, or say why they would be refused."""
    preview_count = 1 if can_ask() else _PREVIEW_ROWS  # more would push the columns off the screen
    importer = _Importer(session, name, options, preview_count)
    for row in islice(brought, _PREVIEW_ROWS):
        if isinstance(reason := importer.check(row), Notice):
            notify(_problem_notice(row.line, reason))


def check_rows(sheet: Sheet) -> None:
    """Raise UsageError if a CSV file has over ROWS_MAX rows, before any slower work is done. Cost: 2 us a row."""
    if not sheet.sheet and next(islice(sheet.rows(), ROWS_MAX + _TITLE_ROWS_MAX, None), None) is not None:
        raise _too_many_rows(sheet.name)


def _too_many_rows(file_name: str) -> UsageError:
    return UsageError("{file} has over {count} rows; cut it into parts", file=file_name, count=ROWS_MAX)


def has_rows_of_0_1(session: Session) -> bool:
    """Return whether rows must also be looked up by the import ids that version 0.1 gave them."""
    try:
        return send(session, ImportedByOldVersionRequest())
    except HamkorError:  # an older node; any other error comes up again later, after the table's own errors
        return True


class _Importer:
    """Turns the rows of one file into records and signs them. It shows the first `preview_count` valid records."""

    def __init__(self, session: Session, file_name: str, options: ImportOptions, preview_count: int) -> None:
        self.new_count = 0  # valid rows that were not imported before
        self._session, self._file_name, self._options = session, file_name, options
        self._key_path, self._owner = session.key
        filler = partial(record_filler, owner=self._owner, now_ms=wall_ms(), choose=self._choose_once, typed=False)
        self._filler_of_type = cache(filler)
        self._row_id_prefix = f'["row", {quoted(file_name)},'
        self._has_resubmitted = False
        self._twin_check = TwinCheck(session, ask=not options.dry_run)
        self._lookups_left = LOOKED_UP_MAX
        self._previews_left = preview_count

    def check(self, row: ImportedRow) -> _ValidRecord | Notice:
        """Return the record for a row, or the reason why the row is refused."""
        if row.problem:
            return Notice(row.problem)
        type_name = row.type or self._options.type or ""
        import_id = _import_id(self._owner, type_name, row)
        try:
            fields = self._filler_of_type(type_name)(row.fields)
            fields |= {"import_id": import_id, "import_file": self._source_file(row)}
            if tlp := never_plain(fields):
                return Notice(_("TLP {tlp} is not written in plain:").format(tlp=tlp), _("write it with hamkor add"))
            if problems := record_problems(type_name, fields):
                return Notice("; ".join(translate(problem.told) for problem in problems))
            draft: Draft = ("record", encode_record(type_name, fields), ())
        except (UsageError, FormatError) as error:
            return notice_of(error)
        if self._previews_left:
            self._previews_left -= 1
            notify(Notice(_("line {line} would be signed as:").format(line=row.line)))
            for name, text in _preview_lines(fields):
                notify(Notice(f"    {name}: {text}"))
        return _ValidRecord(tuple(filter(None, (import_id, row.before, row.record))), draft, fields)

    def _source_file(self, row: ImportedRow) -> str:
        """Return this file's name; for a row that was refused earlier and then fixed, the name of its first file."""
        if row.known_as.startswith(self._row_id_prefix):
            return self._file_name
        try:
            row_id = json.loads(row.known_as or "0")
        except ValueError:  # somebody edited the cell
            return self._file_name
        return (str(row_id[1]) if isinstance(row_id, list) and len(row_id) == 4 else "") or self._file_name

    def _choose_once(self, question: str, options: Sequence[str]) -> int:
        """Ask the person, and reuse the answer whenever the same question comes again."""
        choices, key = self._session.memory.choices, (question, tuple(options))
        if key not in choices:
            choices[key] = choose(question, options)
        return choices[key]

    def write(self, batch: Sequence[_ValidRecord]) -> None:
        """Sign and submit the records that were not imported before. A dry run only counts them."""
        if not batch:
            return
        imported_ids = self._imported_ids([import_id for record in batch for import_id in record.ids])
        new_records = [(record.fields, record.draft) for record in batch if imported_ids.isdisjoint(record.ids)]
        self._lookups_left = notify_prior_records(
            self._session, [fields for fields, _draft in new_records], self._lookups_left
        )
        drafts = [draft for _fields, draft in self._twin_check.linked(new_records)]
        self.new_count += len(drafts)
        if drafts and not self._options.dry_run:
            self._session.write("record", drafts, show_progress=False)

    def _imported_ids(self, import_ids: Sequence[str]) -> set[str]:
        """Return those of the ids that the officer's agency has imported already."""
        imported_ids: set[str] = set()
        with self._session.node() as node:
            if not self._options.dry_run and not self._has_resubmitted:  # rows signed before a crash count as imported
                resubmit(node, self._owner.public, self._key_path, "record")
                self._has_resubmitted = True
            for start in range(0, len(import_ids), _IDS_PER_REQUEST):
                request = ImportedRequest(ids=import_ids[start : start + _IDS_PER_REQUEST], agency=self._owner.agency)
                answer = send(node, request.with_purpose(to_write(self._session)))
                imported_ids.update(answer)
        return imported_ids


def _preview_lines(fields: dict[str, Value]) -> list[tuple[str, str]]:
    """Return the name and text of each field: with labels for a person, else with the names that a map uses."""
    if not can_ask():
        return [(name, text) for name, text in lines_of(fields, "") if not name.startswith("import_")]
    texts = {name: page_lines(name, fields[name]).replace("\n", "; ") for name in fields if not is_bookkeeping(name)}
    return [
        (label(name), text.removesuffix(" 00:00") if name + AS_WRITTEN in fields else text)  # no hour is known
        for name, text in texts.items()
    ]


def _import_id(owner: KeyOwner, type_name: str, row: ImportedRow) -> str:
    """Return the id that is stored with a record, by which a later import by the same agency recognises its row."""
    identity = f"[{quoted(owner.agency)}, {quoted(type_name)}, {quoted(row.record or row.known_as)}]"
    return sha256(identity.encode("utf-8", "replace")).hexdigest()[:32]


# -- refused rows -------------------------------------------------------------------------------------


def _refusal_notices(problems: Sequence[tuple[int, Notice]], refused_count: int, path: Path | None) -> list[Notice]:
    """Say why the first rows were refused, and where to find all of them. `path` is the file of refused rows."""
    notices = [_problem_notice(line, reason) for line, reason in problems[:_PROBLEM_NOTICES_MAX]]
    if refused_count > _PROBLEM_NOTICES_MAX:
        notices.append(Notice(_("and {count} more").format(count=refused_count - _PROBLEM_NOTICES_MAX)))
    if refused_count and path is not None:
        notices.append(Notice(_("the refused rows are in {file}").format(file=path)))
    elif refused_count and can_ask():
        notices.append(Notice("", _("to get the refused rows as a table to mend, add: --refused refused.xlsx")))
    return notices


def _problem_notice(line: int, reason: Notice) -> Notice:
    return replace(reason, text=_("line {line}: {reason}").format(line=line, reason=reason.text))


@contextmanager
def _open_refused_rows(path: Path | None, header: Sequence[str]) -> Iterator[Callable[[ImportedRow, str], None]]:
    """Yield a function that writes a refused row and its reason to `path`, or nowhere if that is None.

    An .xlsx or .csv file is a table that can be fixed and imported again. Any other file gets JSON lines.
    """
    if path is None:
        yield lambda _row, _reason: None
        return
    check_target(path)
    try:
        with written_file(path, mode=0o666) as file:
            if path.suffix.lower() == ".xlsx":
                with open_workbook_writer(file, path.resolve().parent) as append:
                    yield _table_writer(append, header)
            elif path.suffix.lower() == ".csv":
                with text_into(file, "utf-8-sig") as out:
                    writer = csv.writer(out, delimiter=";")
                    yield _table_writer(lambda cells: writer.writerow(map(guard_cell, cells)), header)
            else:
                with text_into(file) as out:
                    yield partial(_write_json_line, out)
    except OSError as error:
        raise LocalError("{refused}: {strerror}", refused=path, strerror=error) from None


def _write_json_line(out: TextIO, row: ImportedRow, reason: str) -> None:
    out.write(json.dumps({"line": row.line, "reason": reason}, ensure_ascii=False) + "\n")


def _table_writer(
    append: Callable[[Sequence[str]], object], header: Sequence[str]
) -> Callable[[ImportedRow, str], None]:
    """Write a header, and return a function that writes a refused row: the reason, its cells, and its identity."""
    original_columns = [index for index, name in enumerate(header) if name not in (WHY, FROM)]
    append([WHY, *(unguard_cell(header[index]) for index in original_columns), FROM])

    def write_refused(row: ImportedRow, reason: str) -> None:
        cells = [row.cells[index] if index < len(row.cells) else "" for index in original_columns]
        append([unguard_cell(cell) for cell in [reason, *cells, *row.cells[len(header) :], row.known_as]])

    return write_refused
