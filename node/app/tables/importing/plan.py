"""Decides what becomes of each row of a file, and signs nothing.

| the row   | its record                   | result                                                   |
|-----------|------------------------------|----------------------------------------------------------|
| new       |                              | written                                                  |
| unchanged | stands                       | known; an officer's own correction stays                 |
| changed   | stands                       | with a source, corrected; otherwise reported             |
| any       | erased, closed or retracted  | withheld, unless an import retracted it                  |
| is back   | retracted as gone            | restored, and then compared like one that stands         |
| gone      | stands                       | with the whole source, retracted; otherwise it stays     |
| any       | an alert that was updated    | left to the officer who updated it, with a notice        |
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import nullcontext
from dataclasses import replace
from itertools import islice
from operator import itemgetter
from typing import Final, NamedTuple, cast

from keys.errors import BusyError, UsageError
from ledger.records.document import RETRACTED
from ledger.records.imported import row_content
from node.app.core.interaction import can_ask, progress
from node.app.core.session import Session
from node.app.records.selection import fetch_states
from node.app.tables.column_maps import FieldSource
from node.app.tables.importing.changed_rows import (
    Correction,
    Lookalikes,
    as_exported,
    changed_names,
    correction_for,
    is_outdated,
    may_adopt,
    operation_draft,
    with_unread_values,
)
from node.app.tables.importing.checked_rows import CheckedRow, RowChecker, restore_row
from node.app.tables.importing.earlier_rows import BLOCKING, STANDING, EarlierRecord, RowFindings, find_earlier
from node.app.tables.importing.known_seizures import KnownSeizures, count_known_seizures, is_unodc_table
from node.app.tables.importing.node_notes import NewNote, NodeNotes
from node.app.tables.importing.options import ImportOptions, RowCounts, RowReason, RowWithRecord
from node.app.tables.importing.record_facts import RecordFacts, RecordReader
from node.app.tables.importing.refused_rows import RefusedRow, list_refused_rows
from node.app.tables.importing.row_guard import RowGuard
from node.app.tables.importing.spool import Spool
from node.app.tables.importing.updated_alerts import find_updates_in_force, has_added_target, has_removed_target
from node.app.tables.table_rows import ImportedRow, Table
from node.client import Node
from node.client.writing import resubmit
from node.text.changes import change_lines
from node.text.i18n import _
from node.text.notices import Notice, notice_of
from node.text.prompter import Unattended, prompting
from protocol.body import parse_step
from protocol.codec import Value
from protocol.frame import Draft

_BATCH_ROWS: Final = 2000  # that are compared with the ledger at once
LISTED_MAX: Final = 1000  # refused, withheld or changed rows that a result lists
_FEW_CHANGED_ROWS: Final = 3
_UNCHANGED_ROWS_PER_CHANGED: Final = 4
_LOOKALIKES_MAX: Final = 5000  # vanished rows whose records are fetched, at about 1 ms each
_Observer = Callable[[CheckedRow], None]


class RowSource(NamedTuple):
    """The rows of a file. `sheet` is None if the same rows are not expected in this file again, as on a pipe."""

    rows: Iterable[ImportedRow]
    row_count: int
    file_name: str
    sheet: str | None = None
    table: Table | None = None  # if they are read by a column map
    sources: Sequence[FieldSource] = ()  # of the fields that the file has columns for; empty for JSON


class NewRow(NamedTuple):
    row: CheckedRow
    notes_second_id: bool = False


class _QuestionCounter(Unattended):
    """Stands in for a person who is to see the preview first. It counts the questions that they would be asked."""

    def __init__(self) -> None:
        super().__init__()
        self.question_count = 0

    def choose(self, question: str, options: Sequence[str]) -> int:
        self.question_count += 1
        raise UsageError("{question} Possible answers: {options}", question=question, options=" / ".join(options))


class ImportPlan:
    """What an import would write. It reads all rows when it is made.

    With `may_ask`, a person who is present is asked about ambiguous values. Otherwise those rows are refused for now,
    and `has_questions` is set. `observe` is called with each valid row.
    """

    compared_refusals = 0  # the refused rows that are valid, and so are compared with the wanted list

    def __init__(
        self, session: Session, source: RowSource, options: ImportOptions, observe: _Observer, *, may_ask: bool
    ) -> None:
        self._session, self.options, self.file_name = session, options, source.file_name
        self.sheet_origin = sheet = ["file", source.file_name, source.sheet] if source.sheet is not None else []
        self.table = table = source.table
        has_key = bool(table and table.map.option("key"))
        origin = ["source", options.source] if options.source else [] if has_key else sheet
        self._origin, self._sources, self._agency = origin, source.sources, session.key[1].agency
        self.notes = NodeNotes(session, options, origin)
        self.reader = RecordReader(session, includes_sealed=bool(options.readers))
        self.checker = RowChecker(session, source.file_name, options, table.columns_by_field() if table else {})
        self.guard = RowGuard(session, table, self.reader, options.readers or (), may_ask=may_ask)
        # The new and changed rows of one batch, until the guard has seen them.
        self._unguarded: list[tuple[ImportedRow, NewRow | Correction]] = []
        self._new = Spool(lambda plain: NewRow(restore_row(plain[0]), plain[1]))
        self._not_new: set[int] = set()  # the lines among those that turned out to have a record
        self.corrections = Spool(lambda plain: Correction(restore_row(plain[0]), *plain[1:]))
        self.old_values = Spool[tuple[str, dict[str, Value]]](tuple)  # the type and unchanged fields of known rows
        self.rewritten = 0  # the corrections that change what a record says, and do not only give it its key
        self.restorations = Spool[tuple[bytes, Draft]](tuple)  # undo the retractions of records whose rows are back
        self.lookalikes: list[Correction] = []  # for changed rows without a key; a person may approve them
        self.has_edits = False  # those are edited rows of an export, so they cannot be new records
        self.new_notes = Spool(NewNote._make)  # about known rows
        self.refused_rows = Spool(RefusedRow._make)  # only if they are to be saved
        self.problems: list[tuple[int, Notice]] = []
        self.set_aside: list[RowWithRecord] = []
        self.disputes: list[RowWithRecord] = []  # the first rows that change what an officer has changed too
        self.gone: list[bytes] = []  # standing records whose rows the origin no longer has
        # The alerts that an officer has updated, each with its update, whose rows are gone or have changed.
        self.updates_of_gone: dict[bytes, str] = {}
        self.updates_of_changed: dict[bytes, str] = {}
        self.extended_alerts: list[bytes] = []  # their rows are gone, but an officer has added a target
        self.unreadable_count = 0  # standing records of the source that the officer's key does not decrypt
        self.repeated = 0  # new rows that say the same as a record from another file
        self.on_record = KnownSeizures()  # among the new rows of a table for UNODC
        self.may_lack_unit = False  # a refused row might be valid if its amounts had a unit
        self.has_unidentified_rows = False  # so it is not known which rows are gone
        self._counts = Counter[str]()  # by the fields of RowCounts
        self._unattended = _QuestionCounter() if can_ask() and not may_ask else None
        self._contents: dict[bytes, dict[str, Value]] = {}  # of the records that a batch of an export's rows names
        self._alike: dict[bytes, list[bytes]] = {}  # the standing records with the content of new rows, by digest
        with session.node() as node:
            if not options.dry_run:  # rows that were signed before a crash count as imported
                resubmit(node, session.key[1].public, session.key[0], "record")
            # The notes on the rows that the origin had. Those that it still has are removed as they are met.
            self.handles = self.notes.handles_in(node, origin)
            self._handles_before_key = self.notes.handles_in(node, sheet if has_key else [])
        self.origin_size, self._handles_digest = len(self.handles), _digest_of(self.handles)
        self._voided = self._find_voided_records()
        self._read(source, observe)
        if self.handles or self._handles_before_key:
            with session.node() as node:
                self._keep_keys(node, table.sorter.left_out_keys if table and options.source else ())
                self._look_for_vanished_rows(node)
        self._count_duplicates()

    @property
    def has_questions(self) -> bool:
        return self.guard.has_questions or (self._unattended is not None and self._unattended.question_count > 0)

    @property
    def retracted(self) -> Sequence[bytes]:
        """The records to retract."""
        return self.gone if self.options.whole and not self.has_unidentified_rows else ()

    @property
    def source_size(self) -> int:
        """The number of records that came from the source, including those that it is about to take over."""
        return max(self.origin_size, self._counts["known"] + len(self.corrections) + len(self.gone))

    def check_current(self, node: Node) -> None:
        """Raise BusyError if the plan changes records, and another import has fed their source since it was made."""
        changes_records = self.corrections or self.restorations or self.retracted
        if changes_records and _digest_of(self.notes.handles_in(node, self._origin)) != self._handles_digest:
            raise BusyError("nothing was written, because another import has changed these records; try again")

    def counts(self) -> RowCounts:
        counts = self._counts + Counter(new=len(self._new) - len(self._not_new), changed=len(self.lookalikes))
        return RowCounts(
            **counts, corrected=len(self.corrections), gone=len(self.retracted), restored=len(self.restorations)
        )

    def new_rows(self) -> Iterator[NewRow]:
        return (new for new in self._new if new.row.line not in self._not_new)

    def list_doubts(self) -> tuple[tuple[int, str], ...]:
        """Return, by line, the doubts about the rows that are signed all the same."""
        return tuple(doubt for doubt in self.guard.doubts if doubt[0] not in self._not_new)

    def rows_set_aside(self) -> tuple[RowWithRecord, ...]:
        """Return the first withheld and changed rows."""
        return (*self.set_aside, *map(self.describe, self.lookalikes[:LISTED_MAX]))

    def describe(self, correction: Correction) -> RowWithRecord:
        """Return a changed row; for an edited export, with each value before and after."""
        after = cast("dict[str, Value]", parse_step(correction.draft[1]).fields["set"])
        lines = change_lines(correction.before[0], {name: after[name] for name in correction.fields * self.has_edits})
        row = correction.row
        return RowWithRecord(row.line, row.key, correction.record, "changed", correction.fields, tuple(lines))

    def decide_lookalikes(self, *, are_corrections: bool) -> None:
        """Take the changed rows without a key as corrections of their records, or else as new records."""
        for correction in self.lookalikes:
            if are_corrections:
                self.corrections.append(correction)
            else:
                self._not_new.remove(correction.row.line)
        self.lookalikes = []

    def _find_voided_records(self) -> set[bytes]:
        """Return the source's records on which a revocation has undone a step. The notes on them may be untrue."""
        if not self.options.source:
            return set()
        with self._session.node() as node:
            rows = self.reader.with_void_steps(node, self.options.source, self.options.type)
            for copy in self.reader.copies_of(node, [*self.handles]):  # it stands for the void record's row
                self.handles.setdefault(copy["record"], []).extend(self.handles.pop(copy["copy_of"], ()))
        for row in rows:
            if row.get("has_void_retraction") and row["status"] in STANDING:  # unless its row is met, it is gone again
                self.handles.setdefault(row["record"], [])
        return {row["record"] for row in rows}

    # -- each row ---------------------------------------------------------------------------------

    def _read(self, source: RowSource, observe: _Observer) -> None:
        with progress(_("rows")) as bar:
            checked_rows = ((row, None if row.is_hidden else self.checker.check(row)) for row in source.rows)
            while True:
                with prompting(self._unattended) if self._unattended else nullcontext():
                    batch = list(islice(checked_rows, _BATCH_ROWS))
                bar.clear()
                if not batch:
                    return
                self._counts["rows"] += len(batch)
                for _row, checked in batch:
                    if isinstance(checked, CheckedRow):
                        observe(checked)
                with self._session.node() as node:
                    self._place_batch(node, batch)
                self._guard_batch()
                bar.count(self._counts["rows"], max(self._counts["rows"], source.row_count))

    def _place_batch(self, node: Node, batch: Sequence[tuple[ImportedRow, CheckedRow | Notice | None]]) -> None:
        """Decide on a batch of rows. Hidden and refused rows are looked up too, since they are not gone."""
        identities = [
            (checked.ids, checked.digest) if isinstance(checked, CheckedRow) else (self.checker.identity(row), b"")
            for row, checked in batch
        ]
        all_findings = find_earlier(self._session, node, self.notes, self.reader, identities)
        placed = list(zip(batch, all_findings, strict=True))
        exported = [findings.own[-1].record for (row, _checked), findings in placed if row.record and findings.own]
        states = fetch_states(node, list(filter(None, exported)), {})  # many times faster than their facts
        self._contents = {bytes.fromhex(state["id"]): row_content(state["fields"]) for state in states}
        for (row, checked), findings in placed:
            if type(checked) is CheckedRow and not (findings.own or findings.alike or row.unless_known):
                self._unguarded.append(
                    (row, NewRow(checked, findings.is_second_id_free))
                )  # as nearly all of a new table
                continue
            own_handles = [self.handles.pop(own.record) for own in findings.own if own.record in self.handles]
            is_back = self.notes.has_origin and not own_handles
            if checked is None:
                self._counts["hidden"] += 1
            elif isinstance(checked, Notice):
                self._place_invalid(row, checked, findings)
            elif not self._place_by_record(node, row, checked, findings, is_back=is_back):
                self._place_as_new(node, row, checked, findings)

    def _guard_batch(self) -> None:
        rows, self._unguarded = self._unguarded, []
        refusals = self.guard.find_refusals(
            [(source, planned.row if isinstance(planned, NewRow) else planned) for source, planned in rows]
        )
        for source, planned in rows:
            if source.line in refusals:
                self._refuse(source, refusals[source.line])
                self.old_values.append((planned.row.type, dict(planned.row.fields)))  # its target may be wanted
                self.compared_refusals += 1
            elif isinstance(planned, NewRow):
                self._new.append(planned)
            else:
                self.corrections.append(planned)
                self.rewritten += bool(planned.fields)
        self.problems.sort(key=itemgetter(0))

    def _place_invalid(self, row: ImportedRow, reason: Notice, findings: RowFindings) -> None:
        """Refuse a row that gives no record, unless these very cells were imported after a question or a fix."""
        is_identified_by_cells = not (row.key or row.record or row.was_refused)
        if is_identified_by_cells and any(earlier.status in STANDING for earlier in findings.own):
            self._counts["known"] += 1
        else:
            self.has_unidentified_rows |= not row.key
            self._refuse(row, reason)

    def _refuse(self, row: ImportedRow, reason: Notice) -> None:
        self._counts["refused"] += 1
        self.may_lack_unit = self.may_lack_unit or bool(row.problem) or _has_bare_amount(row.fields.get("items"))
        if len(self.problems) < LISTED_MAX:
            self.problems.append((row.line, reason))
        if self.options.refused is not None:
            for refused_row in list_refused_rows(row, reason.with_advice(), self.table):
                self.refused_rows.append(refused_row)

    def _place_as_new(self, node: Node, row: ImportedRow, checked: CheckedRow, findings: RowFindings) -> None:
        """Decide on a row that has no standing record of its own."""
        # Under another key, equal content is another row. But what was erased must not come back under any key.
        blockers = [earlier for earlier in findings.own if earlier.status in BLOCKING]
        for earlier in findings.alike:
            is_same_row = not checked.key or earlier.record in self._handles_before_key
            blockers += [earlier] if earlier.status in (BLOCKING if is_same_row else ("erased", "closed")) else []
        if blockers:
            self._withhold(checked, blockers[0])
        elif row.unless_known:
            self._refuse(row, Notice(row.unless_known))
        elif not self._restore(node, row, checked, findings):
            self._unguarded.append((row, NewRow(checked, findings.is_second_id_free)))
            if standing := [earlier.record for earlier in findings.alike if earlier.status in STANDING]:
                self._alike.setdefault(checked.digest, standing)

    def _restore(self, node: Node, imported: ImportedRow, row: CheckedRow, findings: RowFindings) -> bool:
        """Give a row the record that was retracted when its source lost it; return False if there is none."""
        for earlier in findings.own if self.options.source else ():
            facts = self.reader.facts(node, earlier.record) if earlier.record in self.reader.absent else None
            if facts is None or facts.values.get("import_source") != self.options.source:
                continue
            if self.options.readers and not facts.is_sealed:  # it must not come back in the open
                return False
            if self._compare(imported, row, facts, second_id=findings.is_second_id_free):
                draft = operation_draft(facts.target, "retract", {"undo": True}, [RETRACTED])
                self.restorations.append((facts.record, draft))
            return True
        return False

    def _withhold(self, row: CheckedRow, earlier: EarlierRecord) -> None:
        self._set_aside(row, earlier.record, cast("RowReason", earlier.status))
        if not earlier.is_noted:  # so that it stays withheld if its text is erased later
            self._note(row, earlier.record, is_sealed=bool(self.options.readers))

    def _place_by_record(
        self, node: Node, imported: ImportedRow, row: CheckedRow, findings: RowFindings, *, is_back: bool
    ) -> bool:
        """Decide on a row by its standing record; return False if it has none. `is_back`: its origin had lost it."""
        earlier = next((candidate for candidate in findings.own if candidate.status in STANDING), None)
        if earlier is None:
            return False
        if earlier.record in self._voided:
            earlier = earlier._replace(is_same=None)
        second_id = findings.is_second_id_free
        is_exported = bool(imported.record) and (not self.options.source or imported.record == earlier.record.hex())
        if is_exported and not earlier.is_same:
            self._compare_exported(node, row, earlier)
        # Without a key, a row is identified by its cells, so it is unchanged unless its record was corrected since.
        elif earlier.is_same or (
            not (row.key or imported.was_refused) and (earlier.is_same is False or not earlier.is_noted)
        ):
            self._add_known(row, earlier.record, is_noted=earlier.is_noted and not is_back, second_id=second_id)
        elif (facts := self.reader.facts(node, earlier.record)) is None:
            self._set_aside(row, earlier.record, "changed")
        elif earlier.is_adopted and not may_adopt(row, facts):
            self._unguarded.append((imported, NewRow(row)))
        else:
            self._compare(imported, row, facts, second_id=second_id)
        return True

    def _compare(self, imported: ImportedRow, row: CheckedRow, facts: RecordFacts, *, second_id: bool) -> bool:
        """Decide on a row that may differ from its record. Return False if the row is refused."""
        row = with_unread_values(row, facts, self._sources)
        names = changed_names(row, facts)
        is_known = self._agrees(row, facts) if not self.options.source else not names and "import_key" in facts.values
        if is_known or (not names and self.options.readers and not facts.is_sealed):
            self._add_known(row, facts.record, is_noted=False, second_id=second_id)
        elif self.options.readers and not facts.is_sealed:
            text = _("the row has changed, but its record is not sealed, so every agency could read the change")
            self._refuse(imported, Notice(text))
            return False
        elif self.options.source and names and facts.target.cause == "replaced":
            self.updates_of_changed[facts.record] = facts.target.successor or facts.record.hex()
            self._add_known(row, facts.record, is_noted=True)
        elif self.options.source:
            try:
                correction = self._correction_for(row, facts)._replace(notes_second_id=second_id)
            except UsageError as error:
                self._refuse(imported, notice_of(error))
                return False
            if correction.fields or facts.values.get("import_source") != self.options.source:
                self._unguarded.append((imported, correction))
                unchanged = {name: value for name, value in row.fields.items() if name not in correction.fields}
                self.old_values.append((row.type, unchanged))
            else:
                self._add_known(correction.row, facts.record, is_noted=False, second_id=second_id)
        else:
            self._set_aside(row, facts.record, "changed", names)
        self._note_removed_target(row, facts)
        return True

    def _note_removed_target(self, row: CheckedRow, facts: RecordFacts) -> None:
        """The source may have dropped that target too and want it again now, which the record's steps do not show."""
        is_named = bool(self.disputes) and self.disputes[-1].line == row.line
        if not is_named and len(self.disputes) < LISTED_MAX and has_removed_target(row.fields, facts):
            self.disputes.append(RowWithRecord(row.line, row.key, facts.record, "disputed", ("targets",)))

    def _compare_exported(self, node: Node, row: CheckedRow, earlier: EarlierRecord) -> None:
        """Decide on a row of an export. A value that its record never had is an edit, which a person may approve."""
        is_equal = self._contents.get(earlier.record) == row_content(row.fields)
        if not is_equal and (facts := self.reader.facts(node, earlier.record)):
            row = with_unread_values(row, replace(facts, imported=row_content(facts.values)), self._sources)
            facts = replace(facts, imported=as_exported(row, facts))
            edit = correction_for(row, facts, is_edit=True) if changed_names(row, facts) else None
            if edit and edit.fields and (facts.target.agency, facts.target.type) == (self._agency, row.type):
                self.lookalikes.append(edit)
                self.has_edits = True
                return
            if edit and (edit.fields or edit.disputed):
                self._set_aside(row, facts.record, "changed", edit.fields + edit.disputed)
                return
            if is_outdated(row, facts) and len(self.disputes) < LISTED_MAX:
                self.disputes.append(RowWithRecord(row.line, row.key, facts.record, "outdated"))
        self._add_known(row, earlier.record, is_noted=earlier.is_noted or not is_equal)

    def _correction_for(self, row: CheckedRow, facts: RecordFacts) -> Correction:
        correction = correction_for(row, facts)
        if correction.disputed and len(self.disputes) < LISTED_MAX:
            self.disputes.append(RowWithRecord(row.line, row.key, facts.record, "disputed", correction.disputed))
        return correction

    def _add_known(self, row: CheckedRow, record: bytes, *, is_noted: bool, second_id: bool = False) -> None:
        self._counts["known"] += 1
        self.old_values.append((row.type, dict(row.fields)))
        if not is_noted:
            self._note(row, record, second_id=second_id)

    def _set_aside(self, row: CheckedRow, record: bytes, why: RowReason, names: Iterable[str] = ()) -> None:
        self._counts[outcome := "changed" if why == "changed" else "withheld"] += 1
        self.old_values.append((row.type, dict(row.fields)))
        if self._counts[outcome] <= LISTED_MAX:
            self.set_aside.append(RowWithRecord(row.line, row.key, record, why, tuple(names)))

    def _note(self, row: CheckedRow, record: bytes, *, is_sealed: bool = False, second_id: bool = False) -> None:
        for note in notes_for(row, record, is_sealed=is_sealed or record in self.reader.sealed, second_id=second_id):
            self.new_notes.append(note)

    def _count_duplicates(self) -> None:
        """Count the new rows that seem to be on record already: from another file, or as a seizure of a UNODC table."""
        if self._alike:
            self.repeated = sum(1 for new in self.new_rows() if self._alike.get(new.row.digest))
        table = self.table
        if table and table.type == "seizure" and len(self._new) and is_unodc_table(table.names):
            with self._session.node() as node:
                self.on_record = count_known_seizures(node, table.names, (new.row for new in self.new_rows()))

    # -- rows that the origin no longer has -------------------------------------------------------

    def _keep_keys(self, node: Node, keys: Iterable[str]) -> None:
        """Note that these keys are still in the file, whatever their rows were taken for."""
        rows = [(self.checker.identity(ImportedRow(0, [], key=key)), b"") for key in set(keys)]
        for findings in find_earlier(self._session, node, self.notes, self.reader, rows) if rows else ():
            for earlier in findings.own:
                self.handles.pop(earlier.record, None)

    def _look_for_vanished_rows(self, node: Node) -> None:
        """Find the records whose rows are gone. A row without a key may only have been renumbered or changed."""
        statuses = self.reader.statuses(node, [*self.handles, *self._handles_before_key])
        if self.options.source and not self.notes.is_key_locked:
            self.unreadable_count = sum(statuses.get(record) == "sealed" for record in self.handles)
        vanished, before_key = (
            dict.fromkeys(record for record in handles if statuses.get(record) in STANDING)
            for handles in (self.handles, self._handles_before_key)
        )
        if before_key and len(self._new):  # the table has a key now, and had none when these were imported
            records = set(before_key)
            self._match_new_rows(node, before_key, len(self._handles_before_key))
            self.handles |= {record: self._handles_before_key[record] for record in records - before_key.keys()}
        elif vanished and len(self._new) and not self.options.source:
            self._match_new_rows(node, vanished, self.origin_size)
        if self.options.whole and self.options.type in ("alert", None):
            self.updates_of_gone = find_updates_in_force(self._session, node, [*vanished])
            touched = self.reader.touched(node, [*vanished])
            self.extended_alerts = [record for record, facts in touched.items() if has_added_target(facts)]
        kept = {*self.updates_of_gone, *self.extended_alerts}
        self.gone = [record for record in vanished if record not in kept]

    @staticmethod
    def _agrees(row: CheckedRow, facts: RecordFacts) -> bool:
        """Return whether a row is unchanged, or an officer has made the same change to its record."""
        return all(row.fields.get(name) == facts.values.get(name) for name in changed_names(row, facts))

    def _match_new_rows(self, node: Node, vanished: dict[bytes, None], earlier_count: int) -> None:
        """Remove from `vanished` the records that new rows stand for, unless the file was replaced by another table."""
        moved = self._find_moved_rows(vanished)
        changed = self._find_changed_rows(node, vanished, moved, earlier_count)
        for row, facts in changed:
            if self._agrees(row, facts):
                moved.append((row, facts.record))
            elif facts.is_sealed or not self.options.readers:
                self.lookalikes.append(self._correction_for(row, facts))
                self._not_new.add(row.line)
                del vanished[facts.record]
        for row, record in moved:
            keyless = self.reader.facts(node, record) if self.options.source else None
            if keyless is not None and (keyless.is_sealed or not self.options.readers):
                self.corrections.append(self._correction_for(row, keyless))  # it gets its key
            else:
                self._add_known(row, record, is_noted=False)
            self._not_new.add(row.line)
            del vanished[record]

    def _find_moved_rows(self, vanished: dict[bytes, None]) -> list[tuple[CheckedRow, bytes]]:
        """Return the new rows that say the same as a vanished record, each with that record."""
        if not self._alike:
            return []
        candidates = {digest: [*filter(vanished.__contains__, records)] for digest, records in self._alike.items()}
        return [(new.row, twins.pop()) for new in self._new if (twins := candidates.get(new.row.digest))]

    def _find_changed_rows(
        self, node: Node, vanished: dict[bytes, None], moved: Sequence[tuple[CheckedRow, bytes]], earlier_count: int
    ) -> list[tuple[CheckedRow, RecordFacts]]:
        """Return the other new rows that look like a vanished record, each with that record, if they are few."""
        moved_lines = {row.line for row, _record in moved}
        unmatched = vanished.keys() - {record for _row, record in moved}
        if not 0 < len(unmatched) <= _LOOKALIKES_MAX or len(moved) >= len(self._new):
            return []
        all_facts = (self.reader.facts(node, record) for record in vanished if record in unmatched)
        lookalikes = Lookalikes(filter(None, all_facts))
        rows = (new.row for new in self._new if new.row.line not in moved_lines)
        changed = [
            (with_unread_values(row, facts, self._sources), facts) for row in rows if (facts := lookalikes.take(row))
        ]
        # In another table a likeness is chance, and so is one of all rows: next week's may differ only in its dates.
        is_another_table = 2 * (len(unmatched) - len(changed)) > earlier_count
        changed_max = max(_FEW_CHANGED_ROWS, (earlier_count - len(unmatched)) // _UNCHANGED_ROWS_PER_CHANGED)
        return [] if is_another_table or len(changed) > changed_max else changed


def _has_bare_amount(items: Value) -> bool:
    if not isinstance(items, list):
        return False
    drugs = [drug for drug in items if isinstance(drug, dict) and "unit" not in drug]
    return any("amount" in drug and not any(map(str.isalpha, str(drug["amount"]))) for drug in drugs)


def _digest_of(handles: Mapping[bytes, Sequence[int]]) -> int:
    """Return a number that changes when a note is added, replaced or detached."""
    return sum(hash((record, *record_handles)) for record, record_handles in handles.items())


def notes_for(row: CheckedRow, record: bytes, *, is_sealed: bool, second_id: bool) -> list[NewNote]:
    """Return the notes that say that a row became a record."""
    notes = [NewNote(row.ids.import_id, record, row.digest, is_sealed)]
    if second_id and row.ids.without_source:
        notes.append(NewNote(row.ids.without_source, record, row.digest, is_sealed, in_origin=False))
    return notes
