"""Decides what becomes of each row of a table, by comparing it with the ledger. It signs nothing.

| the row   | its record                   | result                                                   |
|-----------|------------------------------|----------------------------------------------------------|
| new       |                              | written                                                  |
| the same  | stands                       | nothing; an officer's own correction stays               |
| changed   | stands                       | corrected if `corrects`, and otherwise named             |
| gone      | stands                       | retracted if `ends`, and otherwise named                 |
| is back   | retracted as gone            | restored, and then compared like one that stands         |
| any       | erased, closed or retracted  | withheld                                                 |
| gone      | has others' work on it       | kept, and named                                          |
| any       | an alert that was updated    | left to the officer who updated it, with a notice        |
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from hashlib import blake2b
from operator import itemgetter
from typing import Final, cast

from keys.errors import FormatError
from ledger.records.field_values import names
from ledger.records.imported import describe_edition
from node.api.calls.tables import ImportedRecordRow
from node.app.core.session import Session
from node.app.tables.importing.changed_rows import Correction, compare_exported, compare_row, has_same_mark
from node.app.tables.importing.checked_rows import CheckedRow, NewRow, RowIdentity
from node.app.tables.importing.known_seizures import KnownSeizures, count_known_seizures, is_unodc_table
from node.app.tables.importing.node_notes import NewNote, NodeNotes
from node.app.tables.importing.options import ImportOptions, PlannedRow, RowCounts, RowReason
from node.app.tables.importing.pairing import Pairing
from node.app.tables.importing.read_rows import BATCH_ROWS, ReadRow, ReadRows
from node.app.tables.importing.record_facts import RecordReader
from node.app.tables.importing.refused_rows import RefusedRow, with_reason
from node.app.tables.importing.registers import recognise_register
from node.app.tables.importing.row_guard import RowGuard
from node.app.tables.importing.spool import Spool
from node.app.tables.importing.updated_alerts import (
    find_updates_in_force,
    has_added_target,
    has_removed_target,
    was_restored_by_officer,
)
from node.app.tables.limits import batches
from node.app.writing.gate.readers import is_beyond_named
from node.app.writing.protection import Protector
from node.client.writing import resubmit
from node.text.i18n import _
from node.text.notices import Notice, notice_of
from protocol.body import encode_record
from protocol.codec import Value
from protocol.entry import EntryId
lazy from node.app.tables.importing.worked_on import describe_kept_records, find_work_on_rows
lazy from node.app.writing.gate.wanted import list_unwanted

LISTED_MAX: Final = 1000  # refused, withheld or disputed rows that a result lists
_WITHHOLDING: Final = ("erased", "closed", "retracted")


class ImportPlan:
    """What an import would sign. `corrects` and `ends` begin as a script's answers, and a person may change them."""

    def __init__(self, session: Session, rows: ReadRows, options: ImportOptions) -> None:
        self._session, self.rows, self.options = session, rows, options
        self.file_name, self.table = rows.source.file_name, rows.source.table
        self.edition_sentence = describe_edition(self.file_name, rows.edition)
        self.corrects = bool(options.source) if options.corrects is None else options.corrects
        self.ends = options.whole if options.ends is None else options.ends
        self.keeps_on_purpose = options.ends is False
        self.notes, self.reader = NodeNotes(session, options), RecordReader(session)
        self.guard = RowGuard(session, self.table, self.reader, options.readers or (), may_ask=rows.may_ask)

        self.new_rows = Spool(lambda plain: NewRow(CheckedRow(*plain[0]), RowIdentity(*plain[1]), plain[2]))
        self.corrections: list[Correction] = []  # of changed rows
        self.bookkeeping: dict[bytes, dict[str, Value]] = {}  # values that are set although no row has changed
        self.restorations: list[bytes] = []
        self.gone: list[bytes] = []  # standing records whose rows the table no longer has
        self.old_values = Spool[tuple[str, dict[str, Value]]](tuple)  # the type and fields of what is not signed
        self.new_notes = Spool(NewNote._make)  # about rows that have their records already
        self.refused_rows = Spool(RefusedRow._make)  # only if they are to be saved
        self.problems: list[tuple[int, Notice]] = []
        self.set_aside: list[PlannedRow] = []  # the first rows that are withheld, or cannot correct their records
        self.disputes: list[PlannedRow] = []  # the first rows that change what an officer has changed too
        # The alerts that an officer has updated, each with its update, whose rows are gone or have changed.
        self.updates_of_gone, self.updates_of_changed = dict[bytes, str](), dict[bytes, str]()
        self.extended_alerts: list[bytes] = []  # their rows are gone, but an officer has added a target
        self.restored_by_officers: list[bytes] = []  # their rows are gone too
        self.kept_for_work: list[Notice] = []  # about the records whose rows are gone, and on which others' work hangs
        # By record, the targets that are new in its row and that no correction gives it.
        self._unsigned_targets: dict[bytes, list[str]] = {}
        self._protector = Protector(session)
        self.on_record = KnownSeizures()  # among the new rows of a table for UNODC
        self.may_lack_unit = False  # a refused row might be valid if its amounts had a unit
        self.compared_refusals = 0  # the refused rows that are valid, and so are compared with the wanted list
        self.breaks_off = bool(rows.source.end and rows.source.end.lacks_cells)
        self.has_unidentified_rows = self.breaks_off  # so it is not known which rows are gone
        self._counts = Counter(rows=len(rows))  # by the fields of RowCounts
        self.ended_searches: list[bytes] = []  # standing alerts whose rows say that the search is over
        self._unguarded: list[tuple[ReadRow, NewRow | Correction]] = []  # of one batch

        with session.node() as node:
            if not options.dry_run:  # rows that were signed before a crash count as imported
                resubmit(node, session.key[1].public, session.key[0], "record")
            self.register = recognise_register(self.reader, rows, options, self._find_returning())
            self._pairs = Pairing(self.reader, self.notes, rows, self.register, options.type).records
        self._members, missing = {*self.register.members}, self.register.expected - {*self._pairs.values()}
        kept_keys = {*self.table.sorter.left_out_keys} if self.table else set()  # whatever their rows were taken for
        standing = (record for record in self.register.members if record in missing and self.reader.stands(record))
        self._missing = [record for record in standing if self.reader.rows[record]["key"] not in kept_keys]
        for batch in batches(rows, BATCH_ROWS):
            with session.node():  # a stopped node is then opened once, and not for each changed row
                self.reader.list_facts(self._list_changed(batch))  # all at once, and not one for each row
                for row in batch:
                    self._place(row)
            self._guard_batch()
        self._settle_gone_rows()
        self._move_other_members()
        self._compare_with_source()

    def _compare_with_source(self) -> None:
        table = self.table
        with self._session.node() as node:
            unreadable = self.reader.load(self.notes.list_records_of_source(node))
            self.unreadable_count = sum(row["status"] == "sealed" for row in unreadable)  # of the named source
            if table and table.type == "seizure" and len(self.new_rows) and is_unodc_table(table.names):
                self.on_record = count_known_seizures(node, table.names, (new.row for new in self.new_rows))

    @property
    def has_questions(self) -> bool:
        return self.guard.has_questions or self.rows.has_questions

    @property
    def corrected(self) -> Sequence[Correction]:
        return self.corrections if self.corrects and not self.breaks_off else ()

    @property
    def retracted(self) -> Sequence[bytes]:
        return self.gone if self.ends else ()

    @property
    def undecided_count(self) -> int:
        """How many rows in force the table lacks, and yet stay."""
        return 0 if self.ends else sum(record not in self.reader.ended for record in self.gone)

    @property
    def missing_count(self) -> int:
        """How many rows seem to be gone, but do not count as such while a refused row is unidentified."""
        return len(self._missing) * self.has_unidentified_rows

    @property
    def has_sealed_rows(self) -> bool:
        """Whether a row is that of a sealed record, and so must stay secret from the node."""
        return not self.reader.sealed.isdisjoint([*self._pairs.values(), *self._list_noted(self.notes.records)])

    @property
    def register_size(self) -> int:
        return sum(map(self.reader.stands, self.register.members))

    def counts(self) -> RowCounts:
        changed = Counter(changed=len(self.corrections) - len(self.corrected))
        return RowCounts(
            **self._counts + changed,
            new=len(self.new_rows),
            corrected=len(self.corrected),
            gone=len(self.retracted),
            kept=self.undecided_count,
            restored=len(self.restorations),
        )

    def describe_unwanted(self) -> list[Notice]:
        """Name the new targets of rows whose alerts an officer has taken over or ended, unless they are wanted."""
        return [*list_unwanted(self._session, self._unsigned_targets)] if self._unsigned_targets else []

    def fingerprint(self) -> str:
        """Return a text that differs between two plans for the same rows if they would sign something else."""
        corrections = [(change.record, change.values, change.tags) for change in self.corrections]
        new_rows = sum(int.from_bytes(new.row.noted_digest) for new in self.new_rows)
        signed = [new_rows, corrections, sorted(self.gone), self.restorations, sorted(self._members)]
        return blake2b(repr(signed).encode(errors="replace"), digest_size=8).hexdigest()

    def _find_returning(self) -> set[bytes]:
        """Load the records that any row may stand for, and return those with a row's very content or cells."""
        reader, returning = self.reader, set[bytes]()
        for batch in batches(self.rows, BATCH_ROWS):
            valid = [row.checked for row in batch if row.checked]
            digests = {row.digest for row in valid}
            with self._session.node() as node:
                row_ids = [row_id for row in batch for row_id in row.ids.noted]
                noted = self.notes.look_up(node, row_ids, [*digests.union(row.noted_digest for row in valid)])
            reader.load([row.ids.record for row in batch if row.checked and row.ids.record], with_fields=True)
            found = [row["record"] for row in reader.load(noted, digests) if "register" in row]
            returning.update(record for record in found if not digests.isdisjoint(reader.list_digests(record)))
            cell_ids = (row_id for row in batch if not row.key for row_id in row.ids.noted)
            returning.update(filter(reader.stands, self._list_noted(cell_ids)))
        return returning

    def _list_noted(self, hashes: Iterable[bytes]) -> Iterator[bytes]:
        return (record for one in hashes for record in self.notes.records.get(one, ()) if record in self.reader.rows)

    # -- each row ---------------------------------------------------------------------------------

    def _list_changed(self, batch: Iterable[ReadRow]) -> Iterator[bytes]:
        """Yield the standing records that say something else than their rows."""
        for row in batch:
            record = self.reader.rows.get(self._pairs.get(row.index_, b""))
            if row.checked and record and record["status"] == "stands" and record["digest"] != row.checked.digest:
                yield record["record"]

    def _place(self, row: ReadRow) -> None:
        record, checked = self.reader.rows.get(self._pairs.get(row.index_, b"")), row.checked
        if row.is_hidden:
            self._counts["hidden"] += 1
        elif checked is None:
            self._place_invalid(row, record)
        elif row.has_ended:
            self._counts["ended"] += 1
            if record and record["record"] in self._members and record["status"] == "stands":
                self.ended_searches.append(record["record"])
            else:  # so that an alert of another register is named
                self.old_values.append((checked.type, checked.fields))
        elif record is None:
            self._place_unpaired(row, checked)
        elif record["status"] in _WITHHOLDING:
            self._withhold(row, checked, record)
        elif "register" not in record or (record["status"] != "stands" and row.ids.record):
            self._keep(row, checked, record["record"])  # an export's record is sealed for others, or was taken back
        elif record["status"] == "absent" and self._would_publish(record["record"]):
            self._add_new(row, checked)
        else:
            self.restorations += [record["record"]] * (record["status"] == "absent")
            self._compare(row, checked, record)

    def _would_publish(self, record: bytes) -> bool:
        """Return whether a record has readers whom the import does not name."""
        if not self.options.readers or record not in self.reader.sealed:
            return bool(self.options.readers)
        with self._session.node() as node:
            view = self.reader.decrypted(node)
        circle = frozenset(view.opened.list_compartments(EntryId(record)) if view else ())
        return is_beyond_named(self._protector, self.reader.rows[record]["type"], circle, self.options.readers)

    def _place_invalid(self, row: ReadRow, record: ImportedRecordRow | None) -> None:
        """Refuse a row that gives no record, unless these very cells were imported after a question or a fix."""
        if record is not None and self._has_same_cells(row, record["record"]):
            self._counts["known"] += 1
        else:
            self.has_unidentified_rows |= not row.key and record is None
            self._refuse(row, Notice(*row.problem))

    def _has_same_cells(self, row: ReadRow, record: bytes) -> bool:
        return not (row.key or row.was_refused) and record in self._list_noted(row.ids.noted)

    def _place_unpaired(self, row: ReadRow, checked: CheckedRow) -> None:
        """Only the notes know a row whose record has no text here. What was erased must not come back under any key."""
        hashes = [*row.ids.noted, checked.digest, checked.noted_digest]
        noted = {self.reader.rows[record]["status"]: record for record in self._list_noted(hashes)}
        if record := noted.get("erased") or noted.get("closed"):
            self._withhold(row, checked, self.reader.rows[record])
        elif "sealed" in noted:
            self._keep(row, checked, noted["sealed"])
        elif row.unless_known:
            self._refuse(row, Notice(row.unless_known))
        else:
            self._add_new(row, checked)

    def _add_new(self, row: ReadRow, checked: CheckedRow) -> None:
        origin = {"import_id": row.ids.import_id, "import_file": self.file_name, "import_edition": self.rows.edition}
        fields = checked.fields | origin | self._place_in_register(checked.key)
        try:
            new = NewRow(checked._replace(fields=fields), row.ids, encode_record(checked.type, fields))
        except FormatError as error:
            self._refuse(row, notice_of(error))
        else:
            self._unguarded.append((row, new))

    def _place_in_register(self, key: str) -> dict[str, Value]:
        return {"import_source": self.register.name, **({"import_key": key} if key else {})}

    def _compare(self, row: ReadRow, checked: CheckedRow, record: ImportedRecordRow) -> None:
        id_, sources = record["record"], self.rows.source.sources
        if id_ in self._members and (
            record["register"] != self.register.name or checked.key not in ("", record["key"])
        ):
            self._move(id_, checked.key)
        states_tags = (
            any(source.field.startswith("tags") for source in sources) if sources else "tags" in checked.fields
        )
        tags = names(checked.fields.get("tags")) if states_tags else None
        is_equal = checked.digest == record["digest"] and has_same_mark(checked.fields, record["handling"])
        is_equal &= tags is None or {*tags} == {*record["tags"]}
        if (is_equal and (row.ids.record or not record["is_edited"])) or (facts := self.reader.facts(id_)) is None:
            self._keep(row, checked, id_)
            return
        is_exported = row.ids.record == id_
        compare = compare_exported if is_exported else compare_row
        change = compare(checked, row.ids, facts, sources, tags)
        self._note_disputes(change)
        if checked.type == "alert" and not is_exported:
            signed_targets = () if facts.target.cause == "replaced" else names(change.values.get("targets"))
            self._note_new_targets(checked, id_, [*names(facts.imported.get("targets")), *signed_targets])
        if not change.fields:
            if change.values and not self._would_publish(id_):  # the register now says what an officer has said
                self.bookkeeping[id_] = self.bookkeeping.get(id_, {}) | change.values
            self._keep(row, checked, id_)
        elif is_exported and id_ in self._list_noted([checked.noted_digest]):  # this very edit was made before
            self._keep(row, checked, id_)
        elif (facts.target.agency, facts.target.type) != (self.reader.agency, checked.type):
            self._set_aside(checked, id_, "changed", change.fields)
        elif facts.target.cause == "replaced" and not is_exported:
            self.updates_of_changed[id_] = facts.target.successor or id_.hex()
            self._keep(row, checked, id_)
        else:
            self._unguarded.append((row, change))

    def _note_disputes(self, change: Correction) -> None:
        """The register may have dropped a target too and want it again now, which the record's steps do not show."""
        row = change.row
        disputed = change.disputed or ("targets",) * has_removed_target(row.fields, change.facts)
        if (disputed or change.is_outdated) and len(self.disputes) < LISTED_MAX:
            why: RowReason = "disputed" if disputed else "outdated"
            self.disputes.append(PlannedRow(row.line, row.key, change.record, why, disputed))

    def _note_new_targets(self, row: CheckedRow, record: bytes, known: Sequence[str]) -> None:
        if targets := [target for target in names(row.fields.get("targets")) if target not in known]:
            self._unsigned_targets[record] = targets

    def _move(self, record: bytes, key: str = "") -> None:
        """Give a record the register's name and its row's key, unless that would publish them."""
        if not self._would_publish(record):
            self.bookkeeping[record] = self._place_in_register(key)

    def _keep(self, row: ReadRow, checked: CheckedRow, record: bytes) -> None:
        self._counts["known"] += 1
        self.old_values.append((checked.type, checked.fields))
        self._note(row, checked, record)

    def _withhold(self, row: ReadRow, checked: CheckedRow, record: ImportedRecordRow) -> None:
        if checked.type == "alert" and record["status"] == "retracted" and not row.ids.record:
            self.reader.load([record["record"]], with_fields=True)
            self._note_new_targets(
                checked, record["record"], names(self.reader.imported_fields(record["record"]).get("targets"))
            )
        self._set_aside(checked, record["record"], cast("RowReason", record["status"]))
        self._note(row, checked, record["record"])  # so that it stays withheld if its text is erased later

    def _note(self, row: ReadRow, checked: CheckedRow, record: bytes) -> None:
        if not row.ids.record and record not in self._list_noted(row.ids.to_note[:1]):
            is_sealed = record in self.reader.sealed or bool(self.options.readers)
            for row_id in row.ids.to_note:
                self.new_notes.append(NewNote(row_id, record, checked.noted_digest, is_sealed))

    def _set_aside(self, row: CheckedRow, record: bytes, why: RowReason, fields: Sequence[str] = ()) -> None:
        self._counts["changed" if why == "changed" else "withheld"] += 1
        self.old_values.append((row.type, row.fields))
        if len(self.set_aside) < LISTED_MAX:
            self.set_aside.append(PlannedRow(row.line, row.key, record, why, tuple(fields)))

    def _refuse(self, row: ReadRow, reason: Notice) -> None:
        self._counts["refused"] += 1
        self.may_lack_unit |= row.may_lack_unit
        if len(self.problems) < LISTED_MAX:
            self.problems.append((row.line, reason))
        for refused_row in with_reason(row.if_refused, reason.with_advice(), self.register.name):
            self.refused_rows.append(refused_row)

    def _guard_batch(self) -> None:
        """Refuse the new and changed rows that have an error, or a risk that nobody accepts."""
        batch, self._unguarded = self._unguarded, []
        end = self.rows.source.end
        for row, planned in batch if end is not None else ():
            if row.index_ == len(self.rows) - 1 and (isinstance(planned, Correction) or self._missing):
                self.guard.unfinished_line = row.line
        refusals = self.guard.find_refusals(batch)
        for row, planned in batch:
            fields = planned.row.fields
            if row.line not in refusals and isinstance(planned, NewRow):
                self.new_rows.append(planned)
                continue
            if row.line not in refusals and isinstance(planned, Correction):
                self.corrections.append(planned)
                fields = {name: value for name, value in fields.items() if name not in planned.fields}
            elif (
                isinstance(planned, Correction)
                and not planned.changes_unit
                and self._has_same_cells(row, planned.record)
            ):
                self._counts["known"] += 1
            else:
                self._refuse(row, refusals[row.line])
                self.compared_refusals += 1
                self.has_unidentified_rows |= isinstance(planned, NewRow) and row.line == self.guard.unfinished_line
            self.old_values.append((planned.row.type, fields))
        self.problems.sort(key=itemgetter(0))

    # -- records without a row --------------------------------------------------------------------

    def _settle_gone_rows(self) -> None:
        gone = [*(() if self.has_unidentified_rows else self._missing), *self.ended_searches]
        if self.options.type == "alert":
            self.reader.load_ends(gone)
            with self._session.node() as node:
                self.updates_of_gone = find_updates_in_force(self._session, node, gone)
            self.extended_alerts = [facts.record for facts in self.reader.list_touched(gone) if has_added_target(facts)]
        touched = self.reader.list_touched([record for record in gone if record not in self.ended_searches])
        self.restored_by_officers = [facts.record for facts in touched if was_restored_by_officer(facts)]
        kept = {*self.updates_of_gone, *self.extended_alerts, *self.restored_by_officers}
        self.gone = [record for record in gone if record not in kept]
        if self.gone and self.options.type != "alert" and self.ends:
            self._keep_worked_on()

    def _keep_worked_on(self) -> None:
        """Leave out what the gate would stop at, so that one such record does not hold up a feed."""
        hanging = find_work_on_rows(self._session, self.reader, self.gone)
        kept = {work.record: work.text for work in hanging if not (work.is_own or work.kind in self._session.allowed)}
        self.kept_for_work = describe_kept_records(kept, _("The row of record {id} is gone, but it stays."))
        self.gone = [record for record in self.gone if record not in kept]

    def _move_other_members(self) -> None:
        for record in filter(self.reader.stands, self.register.members):
            if record not in self.bookkeeping and self.reader.rows[record]["register"] != self.register.name:
                self._move(record)
