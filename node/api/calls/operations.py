"""Requests for the lists of operations, and of rosters, reports and equipment."""

from typing import Annotated, NotRequired

from node.api.calls.rows import Author, BoardAnswer, BoardRow, Fields, FieldValue, OverlappingOperation
from node.api.request import NodeRequest
from node.api.table import RequestSpec


class OperationRow(BoardRow):
    kind: FieldValue
    window: FieldValue
    area: FieldValue
    lead_unit: FieldValue
    participants: FieldValue
    meets: list[OverlappingOperation]  # other units' operations in the same place at the same time
    meets_total: NotRequired[int]  # how many there are, since that list may be cut


class OperationsAnswer(BoardAnswer):
    rows: list[OperationRow]
    answer: str  # "conflict" if any overlap; else "unknown" if some may be missing here; else "none"
    now_ms: int


class OperationsRequest(NodeRequest[OperationsAnswer]):
    """List the operations that have not ended, and which of them overlap."""

    op = "operations"
    spec = RequestSpec("rows", answered_in="operations.board", join="operations")
    all: bool = False  # include those that have ended


class InventoryRow(BoardRow):
    fields: Fields  # including what a later move, service or score has changed
    latest: str  # the latest such step and its unit; "" if there is none
    stated_by: NotRequired[
        dict[str, Author]
    ]  # for each field that names a unit or agency: who wrote it, if an outsider


class RecordsAnswer(BoardAnswer):
    rows: list[InventoryRow]


class RecordsRequest(NodeRequest[RecordsAnswer]):
    """List the records of one type with their fields."""

    op = "records"
    spec = RequestSpec("rows", answered_in="operations.board", join="rows")
    type: Annotated[str, lambda raw, _name: str(raw)]
