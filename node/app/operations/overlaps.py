"""Finds the overlapping operations that a unit must know of.

The requests state no purpose. Who announced a marked operation, its lead unit and its overlaps are not hidden.
"""

from ledger.records.field_values import names
from node.api.calls.operations import OperationRow, OperationsRequest
from node.api.calls.rows import OverlappingOperation
from node.api.request import send
from node.client import Node


def load_overlaps(node: Node, unit: str, officer_key: bytes | None = None) -> list[OperationRow]:
    """Return the operations that overlap another and have not ended, if they concern this unit or officer.

    They do if the unit leads them, takes part in them or has announced them.
    """
    overlapping = (row for row in send(node, OperationsRequest())["rows"] if row["meets"])
    return [row for row in overlapping if unit in _units_of(row) or bytes.fromhex(row["author"]["key"]) == officer_key]


def load_overlaps_of(node: Node, operation_id: str) -> tuple[list[OverlappingOperation], int]:
    """Return the first operations that overlap one operation, and how many do; none if it has ended."""
    for row in send(node, OperationsRequest())["rows"]:
        if row["id"] == operation_id:
            return row["meets"], row.get("meets_total", len(row["meets"]))
    return [], 0


def _units_of(row: OperationRow) -> set[str]:
    return {row["author"]["unit"], *names(row["lead_unit"]), *names(row["participants"])} - {""}
