"""Lists operations with their overlaps, and the records that are kept like an inventory."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, cast

from ledger.records.document import FIELD, REPORTING_STEPS
from ledger.records.view import plain
from ledger.records.workflow import Plan, area
from node.api.calls.operations import OperationsRequest, RecordsRequest
from node.api.row_state import workplace_in
from node.requests.core.boards import BoardBuilder, Listing
from node.requests.core.rows import writer_row
from node.requests.core.sources import Handlers
from node.system.clock import wall_ms
from protocol import list_limits

if TYPE_CHECKING:
    from collections.abc import Mapping

    from ledger.records.document import Document
    from node.api.calls.operations import InventoryRow, OperationRow, OperationsAnswer, RecordsAnswer
    from node.api.calls.rows import Author, Fields, OverlappingOperation
    from protocol.codec import Value

_NAMING_FIELDS: Final = ("holder_unit", "unit", "agency")  # of assets, rosters and situation reports


class OperationBoard(BoardBuilder):
    """Builds the rows of operations, rosters, situation reports and equipment."""

    def list_operations(self, request: OperationsRequest) -> OperationsAnswer:
        now_ms = wall_ms()
        ids = self.ids("operation") if request.all else self._projection.open_records("operation", now_ms)
        rows = [self._operation_row(document) for document in self._sources.documents(ids)]
        _note_overlaps(rows)
        silent_nodes = self._absent()
        if any(row["meets"] for row in rows):
            verdict = "conflict"
        else:
            verdict = "unknown" if silent_nodes else "none"  # they may have planned one that has not arrived
        return {
            "rows": rows,
            "total": len(rows),
            "not_heard": silent_nodes,
            "answer": verdict,
            "now_ms": now_ms,
        }

    def _operation_row(self, document: Document) -> OperationRow:
        fields = document.fields()
        return {
            **self._common_keys("operation", document),
            "kind": plain(fields.get("kind")),
            "window": plain(fields.get("window")),
            "area": plain(fields.get("area")),
            "lead_unit": plain(fields.get("lead_unit")),
            "participants": plain(fields.get("participants")),
            "meets": [],
            "meets_total": 0,
        }

    def list_records(self, request: RecordsRequest) -> RecordsAnswer:
        ids = self.ids(request.type)
        rows = [self._inventory_row(request.type, document) for document in self._sources.documents(ids)]
        return {"rows": rows, **self._describe(Listing(ids, len(ids)))}

    def _inventory_row(self, type_name: str, document: Document) -> InventoryRow:
        """Return a record's fields, with the latest score of an inject, and its latest move, service or score.

        The row also says who wrote each field that names another unit or agency than the writer's own.
        """
        steps = self._load_steps(document)
        updates = [step for step in steps if step.step in (*REPORTING_STEPS, "score")]
        updates.sort(key=lambda step: (step.time_ms, step.id))
        fields: Fields = {name: plain(field) for name, field in document.fields().items()}
        fields.update(("score", plain(step.fields["score"])) for step in updates if "score" in step.fields)
        versions = {name: values[0] for name, values in document.standing(FIELD)} | document.current_reports()
        writers = {name: (version.author, version.op) for name, version in versions.items()}
        authors = {name: writer_row(self._ledger, *writers[name]) for name in _NAMING_FIELDS if name in fields}
        return {
            **self._common_keys(type_name, document, self._list_uncounted(document, steps)),
            "fields": fields,
            "latest": f"{updates[-1].step} {updates[-1].agency}/{updates[-1].unit}" if updates else "",
            "stated_by": {name: author for name, author in authors.items() if not is_own_name(fields[name], author)},
        }


def is_own_name(name: object, author: Author) -> bool:
    """Return whether a field names its author's own unit or agency."""
    return bool(name) and name in (author["unit"], author["agency"])


def plan_of(row: OperationRow) -> Plan | None:
    """Return what decides whether an operation overlaps another; None if its row has no valid time and place."""
    place = area(cast("Mapping[str, Value]", row))
    return None if place is None else Plan(place, row["lead_unit"], workplace_in(row["author"]))


def _note_overlaps(rows: list[OperationRow]) -> None:
    """Add to each row the operations of other units that it overlaps. Cost: O(pairs that overlap in time)."""
    planned = [(row, plan) for row in rows if (plan := plan_of(row)) is not None]
    running: list[tuple[OperationRow, Plan]] = []
    for row, plan in sorted(planned, key=lambda pair: pair[1].area.from_ms):
        running = [pair for pair in running if pair[1].area.to_ms >= plan.area.from_ms]
        for other, other_plan in running:
            if plan.overlaps(other_plan):
                note_overlap(row, other)
        running.append((row, plan))


def note_overlap(first: OperationRow, second: OperationRow) -> None:
    """Add each of two overlapping operations to the other's "meets"."""
    for row, other in ((first, second), (second, first)):
        row["meets_total"] = row.get("meets_total", 0) + 1
        if len(row["meets"]) < list_limits.OVERLAPS:
            overlap: OverlappingOperation = {
                "id": other["id"],
                "short": other["short"],
                "lead_unit": str(other["lead_unit"]),
                "author": other["author"],
            }
            row["meets"] = [*row["meets"], overlap]


HANDLERS: Handlers = [
    OperationsRequest.answered_by(lambda sources, request: OperationBoard(sources).list_operations(request)),
    RecordsRequest.answered_by(lambda sources, request: OperationBoard(sources).list_records(request)),
]
