"""Boards of open work, laid out for a screen: requests, alerts, procedures, exhibits, operations.

Each board names the units that are not heard from: their entries may not have arrived.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict
from typing import Any, Final

from keys.signing import PublicKey
from ledger.authority.units import Voices
from ledger.entries.ledger import Ledger
from ledger.records.document import Document, Operation
from ledger.records.field_values import message_of, names
from ledger.records.handling import document_mark
from ledger.records.view import author_view, plain, short_id, summary
from ledger.records.workflow import Area, area, asked_units, custody, in_name_of, told_units
from ledger.search.index import Index
from ledger.search.marked_records import record_marks
from ledger.search.operations import step_operations
from node.requests.views.alert_chain import validity
from node.system.clock import wall_ms
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.limits import SEQ_MAX

ROWS_MAX: Final = 1000  # in one answer; its "total" says how many there are
_AT_ONCE: Final = 256  # documents in memory
_NEVER_MS: Final = 2**53
_MET_MAX: Final = 64  # operations that are named as meeting one
RECEIPTED: Final = ("alert", "rfi", "sop")  # types whose coming to a unit its node writes down
_CHANGING: Final = frozenset({"move", "service", "score"})  # steps that change a state
_CHANGED: Final = frozenset({"holder_unit", "condition", "next_service", "score"})


class Boards:
    """Reads one ledger; `me` is the node's own key, whose unit's rows are marked."""

    def __init__(
        self, ledger: Ledger, projection: Index, me: PublicKey | None, absent: Callable[[], list[Value]]
    ) -> None:
        self._ledger = ledger
        self._projection = projection
        self._me = me
        self._absent = absent

    def requests(self, request: Mapping[str, Value]) -> Value:
        """Requests for information with their clocks; `due`: only the unanswered, the most urgent first."""
        now_ms, voices = wall_ms(), self._projection.voices(self._ledger)
        due = request.get("due") is True
        ids = self.ids("rfi", "unanswered" if due else "")
        rows = [self.request_row(document, voices, now_ms) for document in self.documents(ids[:ROWS_MAX])]
        if due:
            rows = sorted((row for row in rows if row["open"]), key=lambda row: int(str(row["due_ms"])))
        return self._board(rows, len(ids)) | {"now_ms": now_ms}

    def request_row(self, document: Document, voices: Voices, now_ms: int) -> dict[str, Value]:
        """One request, and where it stands with each unit."""
        fields, steps = document.fields(), self._steps(document)
        units: list[Value] = []
        dues: list[int] = []
        for asked in asked_units(fields, steps, voices, document.agency):
            unit = self._plain(asdict(asked)) | {"overdue": asked.overdue(now_ms)}
            unit["others"] = self._others(asked.unit, document, steps, voices)
            if isinstance(asked.answer, bytes):
                unit["answer"] = asked.answer.hex()
            units.append(unit)
            if asked.state not in ("replied", "refused"):
                dues.append(asked.due_ms if asked.due_ms is not None else _NEVER_MS)
        return self._head("rfi", document) | {
            "question": fields.get("question"),
            "urgency": fields.get("urgency"),
            "units": units,
            "open": bool(dues),
            "due_ms": min(dues, default=None),
            "late": _late(units),
        }

    def alerts(self, _: Mapping[str, Value]) -> Value:
        """Alerts, the newest first."""
        now_ms, voices, ids = wall_ms(), self._projection.voices(self._ledger), self.ids("alert")
        return self._board([self.alert_row(one, voices, now_ms) for one in self.documents(ids[:ROWS_MAX])], len(ids))

    def alert_row(self, document: Document, voices: Voices, now_ms: int) -> dict[str, Value]:
        """One alert, whether it holds, and how far it has come with each unit: delivered, read, acknowledged."""
        fields, steps = document.fields(), self._steps(document)
        units: list[Value] = [
            {**self._plain(asdict(unit)), "others": self._others(unit.unit, document, steps, voices)}
            for unit in told_units(fields, steps, voices, document.agency)
        ]
        return {
            **self._head("alert", document),
            "units": units,
            "message": message_of("alert", fields),
            **{name: fields.get(name) for name in ("kind", "status", "headline", "instruction", "valid_until")},
            **validity(self._ledger, self._projection, "alert", document, now_ms),
        }

    def procedures(self, _: Mapping[str, Value]) -> Value:
        """Standing procedures, who has acknowledged each, and which certified officers have not."""
        rows: list[Value] = []
        officers = {key: item for key, item in self._ledger.authority.standings.items() if item.rank == "officer"}
        ids = self.ids("sop")
        for document in self.documents(ids[:ROWS_MAX]):
            head, fields, steps = self._head("sop", document), document.fields(), self._steps(document)
            units = names(fields.get("to"))
            done = {step.author: step.time_ms for step in reversed(steps) if step.step == "ack"}
            wanted = {key for key in officers if not units or self._ledger.authority.unit_of(key) in units}
            rows.append(
                head
                | {
                    "title": fields.get("title"),
                    "version": fields.get("version"),
                    "units": list(units),
                    "in_force_from": fields.get("in_force_from"),
                    "acknowledged": [
                        author_view(self._ledger.authority, key) | {"time_ms": at} for key, at in sorted(done.items())
                    ],
                    "missing": [author_view(self._ledger.authority, key) for key in sorted(wanted - set(done))],
                }
            )
        return self._board(rows, len(ids))

    def custody(self, _: Mapping[str, Value]) -> Value:
        """Exhibits; those with a pending move come first where not all fit."""
        ids = self.ids("evidence")
        if len(ids) > ROWS_MAX:
            ids = list(dict.fromkeys([*self.ids("evidence", "pending"), *ids]))
        return self._board([self.exhibit_row(one) for one in self.documents(ids[:ROWS_MAX])], len(ids))

    def exhibit_row(self, document: Document) -> dict[str, Value]:
        """One exhibit: every move with both sides' word, what is pending, and where masses or seals differ."""
        fields = document.fields()
        kept = {name: plain(fields.get(name)) for name in ("exhibit_no", "object", "seal_no", "net_mass_g")}
        return self._head("evidence", document) | kept | {"moves": self._moves(self._steps(document))}

    def moves(self, request: Mapping[str, Value]) -> Value:
        """The moves of one exhibit, `record`, as needed to write its next move."""
        record = request.get("record")
        if not isinstance(record, bytes):
            return []
        marked = record_marks(self._ledger, self._projection, [record])[record]
        moves = self._moves(step_operations(self._ledger, self._projection.steps_of(record)))
        return [{**move, "record": record.hex(), "marked": marked} for move in moves if isinstance(move, dict)]

    def _moves(self, steps: list[Operation]) -> list[Value]:
        return [
            {
                "give": self._side(move.give),
                "take": None if move.take is None else self._side(move.take),
                "difference_g": None if move.difference_g is None else f"{move.difference_g:f}",
                "seal_differs": move.seal_differs,
            }
            for move in custody(steps)
        ]

    def operations(self, request: Mapping[str, Value]) -> Value:
        """Operations that have not ended, and which of them meet in place and time.

        "answer" is "conflict" where any do; else "unknown" where units were not heard from, which may have planned
        one that is not here; else "none". request "all": those that have ended too.
        """
        now_ms = wall_ms()
        planned: list[tuple[dict[str, Any], Area | None]] = []
        for document in self.documents(self.ids("operation")):
            fields = document.fields()
            place = area(fields)
            if place is None or place.to_ms >= now_ms or request.get("all") is True:
                kept = ("kind", "window", "area", "lead_unit", "participants")
                row = self._head("operation", document) | {name: plain(fields.get(name)) for name in kept}
                planned.append((row | {"meets": []}, place))
        _note_meetings([(row, place) for row, place in planned if place is not None])
        rows = [row for row, _ in planned]
        if len(rows) > ROWS_MAX:
            rows.sort(key=lambda row: not row["meets"])
        board = self._board(rows[:ROWS_MAX], len(rows))
        answer = "conflict" if any(row["meets"] for row in rows) else "unknown" if board["not_heard"] else "none"
        return board | {"answer": answer, "now_ms": now_ms}

    def records(self, request: Mapping[str, Value]) -> Value:
        """The records of a `type`: their fields, with what a move or a service changed, and the latest such step."""
        rows: list[Value] = []
        type_name = str(request.get("type"))
        ids = self.ids(type_name)
        for document in self.documents(ids[:ROWS_MAX]):
            head, steps = self._head(type_name, document), self._steps(document)
            told = sorted((step for step in steps if step.step in _CHANGING), key=lambda step: (step.time_ms, step.id))
            fields: dict[str, Value] = {name: plain(value) for name, value in document.fields().items()}
            for step in told:
                fields |= {name: plain(value) for name, value in step.fields.items() if name in _CHANGED}
            latest = f"{told[-1].step} {told[-1].agency}/{told[-1].unit}" if told else ""
            rows.append(head | {"fields": fields, "latest": latest})
        return self._board(rows, len(ids))

    # -- parts ------------------------------------------------------------------------------------

    def ids(self, type_name: str, status: str = "") -> list[EntryId]:
        """All records of a type that are not retracted, newest first; with a status only those, the first due first."""
        listed = self._projection.listed(type_name, limit=SEQ_MAX)
        if status:
            listed = [one for one in listed if status in one.status.split()]
            listed.sort(key=lambda one: _NEVER_MS if one.due_ms is None else one.due_ms)
        return [one.record for one in listed]

    def documents(self, ids: Sequence[bytes]) -> Iterator[Document]:
        """The records with these ids, as they stand."""
        for at in range(0, len(ids), _AT_ONCE):
            yield from [one for _type, _entry, one in self._projection.documents(self._ledger, ids[at : at + _AT_ONCE])]

    def _board(self, rows: Iterable[Value], total: int) -> dict[str, Value]:
        return {"rows": list(rows), "total": total, "not_heard": self._absent()}

    def _steps(self, document: Document) -> list[Operation]:
        return step_operations(self._ledger, self._projection.steps_of(document.record))

    def _head(self, type_name: str, document: Document) -> dict[str, Value]:
        unit = self._ledger.authority.unit_of(self._me) if self._me is not None else ""
        fields = document.fields()
        to = names(fields.get("to"))
        return {
            "id": document.record.hex(),
            "short": short_id(self._ledger, document.record),
            "type": type_name,
            "author": author_view(self._ledger.authority, document.author),
            "time_ms": document.time_ms,
            "to": list(to),
            "summary": summary(fields),
            "conflicts": len(document.conflicts()),
            "for_us": unit != "" and unit in to,
            "marked": document_mark(document),
        }

    def _others(self, unit: str, document: Document, steps: list[Operation], voices: Voices) -> Value:
        """The steps written in a unit's name by people who may not speak for it."""
        to = names(document.fields().get("to"))
        return [
            {
                "short": short_id(self._ledger, step.id),
                "time_ms": step.time_ms,
                "step": step.step,
                "author": author_view(self._ledger.authority, step.author),
            }
            for step in in_name_of(unit, to, steps, voices, document.agency)
        ]

    def _side(self, step: Operation) -> Value:
        """A give or a take. What the entry proves comes last: no field may stand in for its author or its time."""
        return {
            "seal_no": None,
            "net_mass_g": None,
            **{name: plain(value) for name, value in step.fields.items()},
            "id": step.id.hex(),
            "short": short_id(self._ledger, step.id),
            "time_ms": step.time_ms,
            "author": author_view(self._ledger.authority, step.author),
        }

    @staticmethod
    def _plain(fields: Mapping[str, object]) -> dict[str, Value]:
        return {name: value for name, value in fields.items() if value is None or isinstance(value, (str, int))}


def _note_meetings(planned: list[tuple[dict[str, Any], Area]]) -> None:
    """Name in each row the operations of other units that it meets. Cost: O(pairs that overlap in time)."""
    running: list[tuple[dict[str, Any], Area]] = []
    for row, place in sorted(planned, key=lambda pair: pair[1].from_ms):
        running = [pair for pair in running if pair[1].to_ms >= place.from_ms]
        for other, other_place in running:
            if other["lead_unit"] != row["lead_unit"] and place.meets(other_place):
                note_meeting(row, other)
        running.append((row, place))


def note_meeting(one: dict[str, Any], other: dict[str, Any]) -> None:
    """Let the rows of two operations name each other."""
    for row, met in ((one, other), (other, one)):
        if len(row["meets"]) < _MET_MAX:
            row["meets"] = [*row["meets"], {"id": met["id"], "short": met["short"], "lead_unit": str(met["lead_unit"])}]


def _late(units: list[Value]) -> list[Value]:
    return [unit["unit"] for unit in units if isinstance(unit, dict) and unit["overdue"]]


def receipts_due(ledger: Ledger, projection: Index, me: PublicKey, after: int) -> tuple[list[EntryId], int]:
    """Records that arrived after `after`, are for this node's unit, and have no receipt by this node yet.

    Oldest first; with the arrival number to go on after. Cost: O(such records).
    """
    unit = ledger.authority.unit_of(me)
    stop = projection.cursor() - 1
    if not unit:
        return [], after
    found: list[tuple[int, EntryId]] = []
    for type_name in RECEIPTED:
        for listed in projection.listed(type_name, after=after, limit=SEQ_MAX):
            document = projection.document(ledger, listed.record)
            if document is None or unit not in names(document[1].fields().get("to")):
                continue
            steps = step_operations(ledger, projection.steps_of(listed.record))
            if not any(step.author == me and step.step == "receipt" for step in steps):
                found.append((listed.arrival, listed.record))
    return [record for _, record in sorted(found)], stop
