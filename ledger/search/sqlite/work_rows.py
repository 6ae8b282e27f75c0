"""Writes the tables from which `board_tables.py` and `news_tables.py` select, as entries arrive.

| table            | a row for each                       | holds                                                     |
|------------------|--------------------------------------|-----------------------------------------------------------|
| `work`           | alert, request, exhibit or operation | its stage, earliest deadline, end, and its wanted list    |
| `work_units`     | unit that one of these concerns      | whether the record waits for that unit, and until when    |
| `successors`     | alert that ends another, or itself   | the id of the one that ends, and the agency that says so  |
| `erasure_refs`   | id that an erasure refers to         | the erasure; a tag says who holds an erased exhibit       |
| `import_files`   | imported record                      | the name of its file                                      |
| `type_counts`    | type                                 | how many records count, and how many of them are retracted |
| `arrival_counts` | author, span of arrivals and type    | how many records count; author 0 has all, without a type  |

The rows of a marked record hold only what a masked row shows too, so it never expires here and has no handovers. The
exceptions are to whom and for whom an exhibit was given, the officer whom a request names, and an alert's wanted list.
Triggers follow the changed and deleted rows of `docs`.
"""

import sqlite3
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from ledger.records.causes import alert_is_in_force
from ledger.records.document import ENDED, TAG, Document, Operation
from ledger.records.exhibits import Receivers, is_listed
from ledger.records.field_values import expiry_ms, named_officer
from ledger.records.handling import document_mark
from ledger.records.wanted_rows import find_list_name
from ledger.records.workflow import area, compute_alert_progress, compute_request_progress
from ledger.search.alert_outline import AlertOutline
from ledger.search.exhibit_state import ExhibitState, compute_exhibit_state
from ledger.search.sqlite.additions import chain_prefix, with_additions
from ledger.search.sqlite.chain_table import write_members
from ledger.search.sqlite.imports import rewrite_import_row
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.limits import NEVER_MS

WORK_TYPES: Final = frozenset({"alert", "rfi", "evidence", "operation"})
SPAN_BITS: Final = 11  # 2,048 arrivals are counted together
EVERYBODY: Final = 0  # in place of an author's number
GIVE: Final = "give"  # in place of a type in `work_units`: the unit is a folded name to which an exhibit was given
STAND_IN: Final = "stand_in"  # likewise: an agency or unit that must be told of a step that affects what it holds
OFFICER: Final = "officer"  # likewise: the folded name of the officer for whom an open request is meant
# The stages of a record, the most urgent first.
WAITING: Final = 0  # somebody must acknowledge, answer or take it
NOTABLE: Final = 1  # an acknowledged alert, or an exhibit with a handover that went wrong
QUIET: Final = 2  # it needs nobody, but a reader would want it before the settled ones
SETTLED: Final = 3
RETRACTED: Final = 4
IS_SUPERSEDED: Final = (  # for a row `w` of `work`: its own agency has updated or cancelled the alert
    "EXISTS (SELECT 1 FROM successors s WHERE s.earlier = w.record"
    " AND s.agency = (SELECT agency FROM authors WHERE number = w.author))"
)

SCHEMA: Final = f"""
CREATE TABLE work (
  doc INTEGER PRIMARY KEY, record BLOB NOT NULL, type TEXT NOT NULL, author INTEGER NOT NULL,
  is_marked INTEGER NOT NULL, stage INTEGER NOT NULL, due_ms INTEGER NOT NULL, end_ms INTEGER NOT NULL,
  list_name TEXT NOT NULL
) STRICT;
CREATE INDEX work_stage ON work (type, stage, due_ms, doc DESC, author) WHERE type = 'rfi' OR type = 'evidence';
CREATE INDEX work_end ON work (type, end_ms) WHERE type = 'alert' OR type = 'operation';
CREATE INDEX work_alerts ON work (record) WHERE type = 'alert';
CREATE TABLE work_units (
  doc INTEGER NOT NULL, type TEXT NOT NULL, unit TEXT NOT NULL, waits INTEGER NOT NULL, until_ms INTEGER NOT NULL,
  PRIMARY KEY (doc, type, unit)
) STRICT, WITHOUT ROWID;
CREATE INDEX work_units_unit ON work_units (unit, type, waits, until_ms, doc DESC);
CREATE INDEX work_units_stand_in ON work_units (doc) WHERE type = '{STAND_IN}';
CREATE TABLE successors (doc INTEGER NOT NULL, earlier BLOB NOT NULL, agency TEXT NOT NULL, PRIMARY KEY (doc, earlier))
STRICT, WITHOUT ROWID;
CREATE INDEX successors_earlier ON successors (earlier, agency);
CREATE TABLE erasure_refs (
  arrival INTEGER NOT NULL, ref BLOB NOT NULL, erasure BLOB NOT NULL, PRIMARY KEY (arrival, ref)
) STRICT, WITHOUT ROWID;
CREATE TABLE import_files (doc INTEGER PRIMARY KEY, name TEXT NOT NULL) STRICT;
CREATE TABLE type_counts (type TEXT PRIMARY KEY, count INTEGER NOT NULL, retracted INTEGER NOT NULL)
STRICT, WITHOUT ROWID;
CREATE TABLE arrival_counts (
  author INTEGER NOT NULL, span INTEGER NOT NULL, type TEXT NOT NULL, count INTEGER NOT NULL,
  PRIMARY KEY (author, span, type)
) STRICT, WITHOUT ROWID;
CREATE INDEX docs_retracted ON docs (arrival) WHERE retracted;
CREATE INDEX steps_news ON steps (arrival) WHERE type NOT IN ('receipt', 'read');
CREATE INDEX steps_results ON steps (doc) WHERE type = 'result';
CREATE INDEX steps_sightings ON steps (arrival) WHERE type = 'sighting';
CREATE INDEX steps_withdrawals ON steps (arrival) WHERE type = 'withdraw';
CREATE TRIGGER count_retraction AFTER UPDATE OF retracted ON docs WHEN old.counts AND new.retracted != old.retracted
BEGIN
  UPDATE type_counts SET retracted = retracted + new.retracted - old.retracted WHERE type = old.type;
END;
CREATE TRIGGER forget_work AFTER DELETE ON docs WHEN old.counts
BEGIN
  UPDATE type_counts SET count = count - 1, retracted = retracted - old.retracted WHERE type = old.type;
  UPDATE arrival_counts SET count = count - 1
    WHERE author IN ({EVERYBODY}, old.author) AND span = old.arrival >> {SPAN_BITS} AND type IN ('', old.type);
  DELETE FROM work WHERE doc = old.arrival;
  DELETE FROM work_units WHERE doc = old.arrival;
  DELETE FROM successors WHERE doc = old.arrival;
  DELETE FROM import_files WHERE doc = old.arrival;
END;
"""  # noqa: S608  # the values are constants


class WorkRecord(NamedTuple):
    """The present state of a record of one of the `WORK_TYPES`."""

    arrival: int
    id: bytes
    type: str
    author: bytes
    agency: str
    fields: Mapping[str, Value]
    is_marked: bool
    is_retracted: bool = False  # of an exhibit: only if it has left the lists too
    steps: Sequence[Operation] = ()


class _Concern(NamedTuple):
    """A row of `work_units`, without its record."""

    type: str
    unit: str
    waits: bool  # for the holder of an exhibit: it has given the exhibit to somebody
    until_ms: int = NEVER_MS  # when an alert expires, or when the unit's answer is due


class _Outline(NamedTuple):
    stage: int
    concerns: Sequence[_Concern] = ()
    due_ms: int = NEVER_MS
    end_ms: int = NEVER_MS


@dataclass(slots=True)
class WorkRows:
    """Rows of these tables that are written together. Only records that count have any."""

    work: list[tuple[object, ...]] = field(default_factory=list)
    units: list[tuple[object, ...]] = field(default_factory=list)
    successors: list[tuple[int, bytes, str]] = field(default_factory=list)
    chain_members: list[AlertOutline] = field(default_factory=list)
    import_files: list[tuple[int, str]] = field(default_factory=list)
    erasure_refs: list[tuple[int, EntryId, EntryId]] = field(default_factory=list)
    new_records: list[tuple[str, int, int]] = field(default_factory=list)  # type, author's number, span of arrivals

    def add_new_record(self, arrival: int, type_name: str, author: int) -> None:
        """Count a record that gets its row in `docs`."""
        self.new_records.append((type_name, author, arrival >> SPAN_BITS))

    def add_import_file(self, arrival: int, name: Value) -> None:
        if name:
            self.import_files.append((arrival, str(name)))

    def add_work(self, record: WorkRecord, author: int, receivers: Receivers) -> None:
        """Add the rows that say for whom a record waits. `author` is its author's number."""
        stage, concerns, due_ms, end_ms = _OUTLINES[record.type](record, receivers)
        if record.is_retracted:  # its addressees stay, because the retraction is news for them
            stage, due_ms, end_ms = RETRACTED, NEVER_MS, -NEVER_MS
            addressees = [concern for concern in concerns if concern.type == record.type != "evidence"]
            concerns = [_Concern(record.type, addressee.unit, waits=False, until_ms=end_ms) for addressee in addressees]
        list_name = find_list_name(record.fields)
        self.work.append(
            (record.arrival, record.id, record.type, author, record.is_marked, stage, due_ms, end_ms, list_name)
        )
        self.units += [(record.arrival, *concern) for concern in concerns]

    def add_successor(self, arrival: int, alert: Document) -> None:
        """Add its outline, a row for each alert that it cancels or updates, and one for itself if a step ends it."""
        member = AlertOutline.of(alert)
        self.chain_members.append(member)
        if agencies := {end.agency for _cause, ends in alert.standing(ENDED) for end in ends}:
            self.successors.append((arrival, alert.record, alert.agency if alert.agency in agencies else min(agencies)))
        if alert.retracted is None:
            self.successors += [(arrival, earlier, alert.agency) for earlier in member.earlier]

    def insert(self, db: sqlite3.Connection) -> None:
        """Write the rows, and add the new records to the counts."""
        if self.work:
            db.executemany("INSERT INTO work VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)", self.work)
            db.executemany("INSERT OR IGNORE INTO work_units VALUES (?, ?, ?, ?, ?)", self.units)
            db.executemany("INSERT OR IGNORE INTO successors VALUES (?, ?, ?)", self.successors)
            write_members(db, self.chain_members)
        if self.import_files:
            db.executemany("INSERT INTO import_files VALUES (?, ?)", self.import_files)
        if self.erasure_refs:
            db.executemany("INSERT OR IGNORE INTO erasure_refs VALUES (?1, ?3, ?2)", self.erasure_refs)
        if self.new_records:
            self._add_to_counts(db)

    def _add_to_counts(self, db: sqlite3.Connection) -> None:
        by_type, by_arrival = Counter[str](), Counter[tuple[int, int, str]]()
        for (type_name, author, span), count in Counter(self.new_records).items():
            by_type[type_name] += count
            by_arrival[author, span, type_name] += count
            by_arrival[EVERYBODY, span, ""] += count
        sql = "INSERT INTO type_counts VALUES (?, ?, 0) ON CONFLICT DO UPDATE SET count = count + excluded.count"
        db.executemany(sql, by_type.items())
        sql = "INSERT INTO arrival_counts VALUES (?, ?, ?, ?) ON CONFLICT DO UPDATE SET count = count + excluded.count"
        db.executemany(sql, [(*key, count) for key, count in by_arrival.items()])


def rewrite_work_rows(
    db: sqlite3.Connection,
    arrival: int,
    type_name: str,
    document: Document,
    steps: Sequence[Operation],
    receivers: Receivers,
) -> None:
    """Replace the rows of a record of any type, after steps have changed it."""
    rows, fields = WorkRows(), document.fields()
    db.execute("DELETE FROM import_files WHERE doc = ?", (arrival,))
    rows.add_import_file(arrival, fields.get("import_file"))
    rewrite_import_row(db, arrival, document.agency, type_name, fields)
    if type_name in WORK_TYPES:
        for table in ("work", "work_units", "successors"):
            db.execute(f"DELETE FROM {table} WHERE doc = ?", (arrival,))  # noqa: S608
        (author,) = db.execute("SELECT author FROM docs WHERE arrival = ?", (arrival,)).fetchone()
        is_marked, is_retracted = bool(document_mark(document)), document.retracted is not None
        if type_name == "evidence":
            is_retracted = not is_listed(document, steps, receivers)
        record = WorkRecord(
            arrival,
            document.record,
            type_name,
            document.author,
            document.agency,
            {**fields, "tags": [*document.members(TAG)]} if type_name == "alert" else fields,
            is_marked,
            is_retracted,
            steps,
        )
        rows.add_work(record, author, receivers)
        if type_name == "alert":
            rows.add_successor(arrival, with_additions(db, arrival, document, chain_prefix(document)))
    rows.insert(db)


def _outline_alert(alert: WorkRecord, receivers: Receivers) -> _Outline:
    expires_ms = None if alert.is_marked else expiry_ms("alert", alert.fields)
    end_ms = NEVER_MS if expires_ms is None else expires_ms
    units = compute_alert_progress(alert.fields, alert.steps, receivers.voices, alert.agency)
    concerns = [_Concern("alert", unit.unit, unit.acknowledged_ms is None, end_ms) for unit in units]
    if any(step.step == "end" and step.agency != alert.agency for step in alert.steps):
        concerns.append(_Concern(STAND_IN, alert.agency, waits=False, until_ms=end_ms))
    if any(concern.waits for concern in concerns):
        return _Outline(WAITING, concerns, end_ms=end_ms)
    # Whether it has ended is decided when the row is read. The kind of a marked alert must not affect its place.
    may_be_in_force = alert.is_marked or alert_is_in_force(alert.fields.get("kind"), cause="")
    return _Outline(NOTABLE if may_be_in_force else QUIET, concerns, end_ms=end_ms)


def _outline_request(request: WorkRecord, receivers: Receivers) -> _Outline:
    units = compute_request_progress(request.fields, request.steps, receivers.voices, request.agency)
    concerns = [
        _Concern("rfi", unit.unit, unit.is_open, NEVER_MS if unit.due_ms is None else unit.due_ms) for unit in units
    ]
    if deadlines := [concern.until_ms for concern in concerns if concern.waits]:
        if officer := receivers.fold(named_officer(request.fields)).strip():
            concerns.append(_Concern(OFFICER, officer, waits=True))
        return _Outline(WAITING, concerns, min(deadlines))
    return _Outline(QUIET if request.is_marked else SETTLED, concerns)


def _outline_exhibit(exhibit: WorkRecord, receivers: Receivers) -> _Outline:
    registrar = receivers.workplace(receivers.author(exhibit.author, exhibit.id))
    if not exhibit.steps:
        return _Outline(QUIET if exhibit.is_marked else SETTLED, [_Concern("evidence", registrar, waits=False)])
    state = compute_exhibit_state(EntryId(exhibit.id), exhibit.author, exhibit.steps, receivers)
    handovers, possession = state.handovers, state.possession
    pending = [handover.give for handover in handovers if handover.is_pending]
    takers = [_Concern(GIVE, receivers.fold(str(give.fields.get("to"))), waits=True) for give in pending]
    takers += [_Concern(STAND_IN, unit, waits=False) for unit in sorted(_list_units_to_tell(state, receivers))]
    if exhibit.is_marked:
        return _Outline(QUIET, [_Concern("evidence", registrar, waits=False), *takers])
    pending = [give for give in pending if give.id not in possession.reclaimed]
    if state.end is not None:  # it is on nobody's shelf
        return _Outline(NOTABLE if _has_gone_wrong(state) else SETTLED, takers)
    holders = [_Concern("evidence", unit, waits=bool(pending)) for unit in sorted(possession.holders) or [registrar]]
    if pending:
        return _Outline(WAITING, [*holders, *takers])
    return _Outline(NOTABLE if _has_gone_wrong(state) else QUIET, [*holders, *takers])


def _list_units_to_tell(state: ExhibitState, receivers: Receivers) -> set[str]:
    """Return the units for which somebody else has handed an exhibit on, or whose handover was undone or called off."""
    returns = state.list_returns()
    handovers = [move for move in state.handovers if move.give.id not in returns]
    units = {str(move.give.fields["for_unit"]) for move in handovers if "for_unit" in move.give.fields}
    if any(move.reclaims for move in handovers):
        units.update(receivers.workplace(receivers.signer(move.take)) for move in handovers if move.take)
    units.update(place for move in handovers if move.called_off for place in receivers.list_parties(move))
    return units


def _has_gone_wrong(state: ExhibitState) -> bool:
    """Return whether the list of exhibits has a warning about this one."""
    for move in state.handovers:
        sides_differ = move.difference_g or move.seal_differs
        is_taken_anyway = move.take and move.called_off
        if sides_differ or is_taken_anyway or move.other_takes:
            return True
    if any(statement.contradicts_handover or not statement.has_held for statement in state.statements):
        return True
    return any((state.possession.doubts, state.comparisons, state.open_ids, state.alarms, state.missing_ids))


def _outline_operation(operation: WorkRecord, _receivers: Receivers) -> _Outline:
    """Outline an operation. It still runs in the last millisecond of its window, and its overlaps are never hidden."""
    place = area(operation.fields)
    return _Outline(SETTLED, end_ms=NEVER_MS if place is None else place.to_ms + 1)


_OUTLINES: Final = {
    "alert": _outline_alert,
    "rfi": _outline_request,
    "evidence": _outline_exhibit,
    "operation": _outline_operation,
}
