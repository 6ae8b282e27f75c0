"""Reads all rows of a file once, and checks each by itself. A plan then compares them with the ledger."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import nullcontext
from hashlib import sha256
from itertools import islice
from typing import Any, Final, NamedTuple

from keys.errors import UsageError
from node.app.core.interaction import can_ask, progress
from node.app.core.session import Session
from node.app.tables.column_maps import FieldSource
from node.app.tables.importing.checked_rows import CheckedRow, RowChecker, RowIdentity
from node.app.tables.importing.options import ImportOptions
from node.app.tables.importing.refused_rows import RefusedRow, list_refused_rows
from node.app.tables.importing.spool import Spool
from node.app.tables.importing.unfinished_editions import choose_edition, name_command
from node.app.tables.sheet import FileEnd
from node.app.tables.table_rows import ImportedRow, Table
from node.text.i18n import _
from node.text.notices import Notice
from node.text.prompter import Unattended, prompting
from protocol.codec import Value

BATCH_ROWS: Final = 2000  # that are checked, or compared with the ledger, at once


class RowSource(NamedTuple):
    """The rows of a file."""

    rows: Iterable[ImportedRow]
    row_count: int
    file_name: str
    table: Table | None = None  # if they are read by a column map
    sources: Sequence[FieldSource] = ()  # of the fields that the file has columns for; empty for JSON
    end: FileEnd | None = None  # if its last line has no line end


class ReadRow(NamedTuple):
    """A row, with its record or else the reason why it has none. See `ImportedRow` for the rest."""

    index_: int
    ids: RowIdentity
    checked: CheckedRow | None
    problem: tuple[str, str]  # and the advice
    if_refused: tuple[RefusedRow, ...]  # what is then saved, still without the reason
    line: int
    key: str
    cells: list[str]
    is_hidden: bool
    has_ended: bool
    was_refused: bool
    unless_known: str
    may_lack_unit: bool


def _restore(plain: tuple[Any, ...]) -> ReadRow:
    index, ids, checked, problem, if_refused, *rest = plain
    saved = tuple(map(RefusedRow._make, if_refused))
    return ReadRow(index, RowIdentity(*ids), checked and CheckedRow(*checked), problem, saved, *rest)


class _QuestionCounter(Unattended):
    """Stands in for a person who is to see the preview first. It counts the questions that they would be asked."""

    question_count = 0

    def choose(self, question: str, options: Sequence[str]) -> int:
        self.question_count += 1
        raise UsageError("{question} Possible answers: {options}", question=question, options=" / ".join(options))


class ReadRows:
    """The rows of one import, which can be gone through several times.

    With `may_ask`, a person who is present is asked about ambiguous values. Otherwise those rows are refused for now,
    and `has_questions` is set. `observe` is called with each valid row that is to be imported.
    """

    def __init__(
        self,
        session: Session,
        source: RowSource,
        options: ImportOptions,
        observe: Callable[[CheckedRow], None],
        *,
        may_ask: bool,
    ) -> None:
        self.source, self.may_ask = source, may_ask
        self.checker = RowChecker(session, options, source.table.columns_by_field() if source.table else {})
        self.has_marks, self._saves_refused = False, options.refused is not None
        self.register: str | None = None  # that of the table from which these rows were refused
        self._rows = Spool(_restore)
        digest = sha256()
        counter, rows = _QuestionCounter(), iter(source.rows)
        with progress(_("rows")) as bar:
            while True:
                with prompting(counter) if can_ask() and not may_ask else nullcontext():
                    batch = [self._read(row) for row in islice(rows, BATCH_ROWS)]
                bar.clear()
                if not batch:
                    break
                digest.update(b"".join(row.checked.noted_digest for row in batch if row.checked))
                for row in batch:
                    if row.checked and not (row.is_hidden or row.has_ended):
                        observe(row.checked)
                        self.has_marks |= "handling" in row.checked.fields
                bar.count(len(self), max(len(self), source.row_count))
        self.has_questions = counter.question_count > 0
        self.command = name_command(source.file_name, digest.digest(), options.source)
        self.edition = choose_edition(session, self.command)

    def __len__(self) -> int:
        return len(self._rows)

    def __iter__(self) -> Iterator[ReadRow]:
        return iter(self._rows)

    def _read(self, row: ImportedRow) -> ReadRow:
        end, ids = self.source.end, self.checker.identity(row)
        self.register = self.register or row.register or None
        if end is not None and end.lacks_cells and row.line == end.line:
            row.problem = _("the file breaks off in this row")
        with prompting(Unattended()) if row.is_hidden else nullcontext():  # it is only kept from counting as gone
            checked = self.checker.check(row)
        valid, problem = (None, checked) if isinstance(checked, Notice) else (checked, Notice(""))
        read = ReadRow(
            len(self),
            ids,
            valid,
            (problem.text, problem.advice),
            tuple(list_refused_rows(row, self.source.table)) if self._saves_refused else (),
            row.line,
            row.key,
            [*map(str, row.cells)],
            row.is_hidden,
            row.has_ended,
            row.was_refused,
            row.unless_known,
            may_lack_unit=valid is None and (bool(row.problem) or _has_bare_amount(row.fields.get("items"))),
        )
        self._rows.append(read)
        return read


def _has_bare_amount(items: Value) -> bool:
    drugs = [drug for drug in items if isinstance(drug, dict) and "unit" not in drug] if isinstance(items, list) else []
    return any("amount" in drug and not any(map(str.isalpha, str(drug["amount"]))) for drug in drugs)
