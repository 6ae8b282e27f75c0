"""Turns each row of an imported file into a valid record with its ids, or into the reason why it is refused.

The ids include the agency, so two agencies that import the same table each get their own records.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import cache, partial
from hashlib import sha256
from typing import Any, Final, NamedTuple

from keys.errors import FormatError, UsageError
from ledger.records.imported import IMPORT_FIELDS, content_digest, row_digest
from ledger.search.language.phone_numbers import is_possible_phone
from node.api.calls.records import ShowRequest
from node.api.request import send
from node.app.core.interaction import can_ask, choose, notify
from node.app.core.plain_text_rules import check_stated_recipients, list_stated_recipients, never_plain
from node.app.core.session import Session
from node.app.forms.kept_values import with_kept_values
from node.app.forms.ledger_names import LedgerNames
from node.app.forms.normalize import record_filler
from node.app.forms.phones import impossible_phone_error, list_stored_phones
from node.app.tables.cell_question import CellQuestion
from node.app.tables.importing.field_names import FieldNames
from node.app.tables.importing.options import ImportOptions
from node.app.tables.rows.row_ids import find_cells_hash, quoted
from node.app.tables.table_rows import ImportedRow
from node.app.writing.addressees import expand_every_unit
from node.system.clock import wall_ms
from node.text.field_problems import problem_message
from node.text.i18n import _, translate
from node.text.notices import Notice, notice_of
from protocol.codec import Value
from protocol.schema import Problem, record_problems, type_names

_ROW_CHARS_MAX: Final = 200  # of the row that is shown with a question about it
_KEPT_LISTED_MAX: Final = 10
_ITEM_UNIT: Final = re.compile(r"items\[(\d+)\]\.unit")
_RECORD_ID: Final = re.compile("[0-9a-fA-F]{64}")
_DAY_AND_MONTH: Final = re.compile(r"(0?[1-9]|[12]\d|3[01])[./](0?[1-9]|1[0-2])\.?")


class RowIdentity(NamedTuple):
    """The ids under which a row may have been imported before."""

    import_id: str  # the one that its record gets
    noted: tuple[bytes, ...]  # under which the node may have noted it
    to_note: tuple[bytes, ...]
    record: bytes = b""  # for a row of an export


class CheckedRow(NamedTuple):
    """A valid row. Its fields do not say yet where it comes from."""

    line: int
    key: str
    type: str
    fields: dict[str, Value]
    digest: bytes  # see `row_digest`
    noted_digest: bytes  # with its mark


class NewRow(NamedTuple):
    """A row whose record is ready to be signed."""

    row: CheckedRow
    ids: RowIdentity
    body: bytes


class RowChecker:
    """Checks the rows of one file. `columns` is as for `FieldNames`."""

    def __init__(self, session: Session, options: ImportOptions, columns: Mapping[str, Sequence[str]]) -> None:
        self._names = FieldNames(columns, is_for_person=can_ask() and not session.is_scripted)
        self._session, self._options = session, options
        self._agency = session.key[1].agency
        self._quoted_agency = quoted(self._agency)
        self._row = ImportedRow(0, [])  # that is being checked
        self._remarks: list[str] = []  # of that row
        filler = partial(
            record_filler,
            owner=session.officer,
            now_ms=wall_ms(),
            choose=self._choose_once,
            typed=False,
            keep=self._remarks.append,
        )
        self._filler_of_type = cache(filler)
        self._ledger_names = LedgerNames(session, self._choose_once)
        self.kept_count, self.kept = 0, list[str]()  # the values that are kept as written, and the first of them

    def check(self, row: ImportedRow) -> CheckedRow | Notice:
        """Return the record for a row, or the reason why the row is refused."""
        self._row = row
        checked, type_name = self._check(row), row.type or self._options.type
        if isinstance(checked, Notice) and row.fields and type_name in type_names() and not row.problem:
            self._remarks.clear()
            fields, kept_values = with_kept_values(type_name, row.fields, wall_ms())
            if kept_values and isinstance(checked := self._check(replace(row, fields=fields)), CheckedRow):
                self._note_kept(row, kept_values)
        if self._remarks:
            self._note_kept(row, self._remarks)
            self._remarks.clear()
        return checked

    def _note_kept(self, row: ImportedRow, texts: Sequence[str]) -> None:
        self.kept_count += len(texts)
        self.kept += [f"{row.line}: {text[:50]}" for text in texts][: _KEPT_LISTED_MAX - len(self.kept)]

    def _check(self, row: ImportedRow) -> CheckedRow | Notice:
        if row.is_unclear:
            advice = _("say which in a column map: [options] data_lines = [{line}], or skip_lines = [{line}]")
            return Notice(row.problem, advice.format(line=row.line))
        if row.problem:
            return Notice(row.problem)
        type_name = row.type or self._options.type or ""
        try:
            written: Mapping[str, Value] = row.fields
            check_stated_recipients(written, self._options.readers)
            if not row.record:
                written = self._ledger_names.read(type_name, expand_every_unit(self._session, type_name, written))
            fields = self._filler_of_type(type_name, is_export=bool(row.record))(written)
            if row.record:
                self._check_exported_phones(row.record, fields)
            fields = {name: value for name, value in fields.items() if name not in IMPORT_FIELDS}
            if (tlp := never_plain(fields)) and not self._options.readers:
                text = _("TLP {tlp} cannot be written unencrypted:").format(tlp=tlp)
                return Notice(text, _("name its readers with --to"))
            if list_stated_recipients(fields) and not self._options.readers:
                return Notice(
                    _("a row with recipients cannot be written unencrypted:"), _("name its readers with --to")
                )
            if problems := record_problems(type_name, fields):
                return Notice("; ".join(_describe_problem(problem, fields, self._names) for problem in problems))
        except (UsageError, FormatError) as error:
            return notice_of(error)
        digest = row_digest(self._agency, type_name, fields)
        noted_digest = content_digest(self._agency, type_name, fields) if "handling" in fields else digest
        return CheckedRow(row.line, row.key, type_name, fields, digest, noted_digest)

    def _check_exported_phones(self, record_id: str, fields: Mapping[str, Value]) -> None:
        """Raise UsageError for a phone that no country has, unless the exported record has it or is not readable."""
        for phone in list_stored_phones(fields):
            if is_possible_phone(phone):
                continue
            record = send(self._session, ShowRequest(prefix=record_id, is_unshown=True))
            is_hidden = record is not None and (record.get("masked") or record["kind"] == "sealed")
            if not is_hidden and (record is None or phone not in list_stored_phones(record["fields"])):
                raise impossible_phone_error(phone)

    def identity(self, row: ImportedRow) -> RowIdentity:
        """Return the ids of a row, which need not be valid."""
        type_name = row.type or self._options.type or ""
        import_id = self._import_id(type_name, row.record or row.known_as)
        noted: tuple[bytes, ...] = (bytes.fromhex(import_id),)
        to_note = noted
        if row.key and self._options.source:
            import_id = self._import_id(type_name, f'["source", {quoted(self._options.source)}, {quoted(row.key)}]')
            noted = to_note = (bytes.fromhex(import_id), *noted)
        elif cells_hash := find_cells_hash(row.known_as):
            to_note = (bytes.fromhex(self._import_id(type_name, cells_hash)),)
            noted = (*to_note, *noted)
        record = bytes.fromhex(row.record) if _RECORD_ID.fullmatch(row.record) else b""  # it may have been edited
        return RowIdentity(import_id, noted, to_note, record)

    def _import_id(self, type_name: str, known_as: str) -> str:
        identity = f"[{self._quoted_agency}, {quoted(type_name)}, {quoted(known_as)}]"
        return sha256(identity.encode("utf-8", "replace")).hexdigest()[:32]

    def _choose_once(self, question: str, options: Sequence[str]) -> int:
        """Ask the person, and reuse the answer whenever the same question comes again."""
        choices, key = self._session.memory.choices, (question, tuple(options))
        if key not in choices:
            if can_ask() and (cells := " | ".join(filter(None, map(str.strip, self._row.cells)))):
                notify(Notice(_("line {line}: {reason}").format(line=self._row.line, reason=cells[:_ROW_CHARS_MAX])))
            placed = CellQuestion(self._names.in_question(question), line=self._row.line, cells=self._row.cells)
            choices[key] = choose(placed, options)
        return choices[key]


def _describe_problem(problem: Problem, fields: Mapping[str, Any], names: FieldNames) -> str:
    """Word a row's problem. The two commonest, a missing unit and a missing year, are told in terms of the cell."""
    if unit_match := _ITEM_UNIT.fullmatch(problem.field):
        drug = fields["items"][int(unit_match[1])]
        if "unit" not in drug and "amount" in drug:
            return _('the amount "{text}" has no unit, such as g or kg').format(text=str(drug["amount"])[:20])
    elif problem.field.endswith("_at") and _DAY_AND_MONTH.fullmatch(text := str(fields.get(problem.field))):
        return _('the date "{text}" has no year').format(text=text)
    if not problem.field:
        return translate(problem_message(problem))
    if "value" not in problem.values and "allowed" not in problem.values and names.columns_of(problem.field):
        return _("{field}: the value is missing").format(field=names.name(problem.field))
    return translate(problem_message(problem, names.name(problem.field)))
