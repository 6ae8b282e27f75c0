"""Reads the records of an export, and turns the current state of each into the row that every format starts from."""

from collections.abc import Container, Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Any, Final, NotRequired, TypedDict, cast

from ledger.entries.ledger import Ledger
from ledger.records.document import TAG, Document
from ledger.records.seized_items import has_stale_mass, without_calculated_mass
from ledger.records.state import RecordState
from ledger.search.current import CurrentStates
from node.api.calls.rows import (
    Author,
    CaseHandoverRow,
    Fields,
    FieldVersion,
    LinkRow,
    RelatedAlert,
    ResultSummary,
    SealedAccess,
)
from node.api.case_rows import case_status
from node.api.masking import hide
from node.api.row_state import update_state
from node.requests.core.rows import conflict_rows, link_rows, plain_fields, writer_row
from node.requests.records.state_rows import state_row

if TYPE_CHECKING:
    from protocol.codec import Value

# These keys of a row are the last columns of a table. Those of versions 0.1 and 0.2 lack them, and are still read.
STATE_COLUMNS: Final = ("record_state", "state_cause", "counted_as", "sealed")
RESULTS_COLUMN: Final = "results"  # only in the rows of exhibits that a laboratory has examined. An import skips it
CUSTODY_COLUMN: Final = "custody"  # likewise, of every exhibit that may be read
CASE_HANDOVER_COLUMN: Final = "handover"  # likewise, of cases that were transferred or continue another


class ExportedState(TypedDict):
    """The keys of a `StateRow` that an export reads."""

    id: str
    type: str
    time_ms: int
    author: Author
    state: str
    cause: str
    marked: str
    fields: Fields
    conflicts: dict[str, list[FieldVersion]]
    tags: list[str]
    links: list[LinkRow]
    retracted: NotRequired[str | None]
    counted_as: NotRequired[str]
    results: NotRequired[list[ResultSummary]]
    handover: NotRequired[CaseHandoverRow]
    sealed: NotRequired[bool | SealedAccess | None]
    masked: NotRequired[bool]


def read_plain(
    states: CurrentStates,
    records: Iterable[bytes],
    may_show: Container[bytes],
    later_alerts: Mapping[str, list[RelatedAlert]],
) -> Iterator[ExportedState]:
    """Yield the state of each plain record. `may_show` has the marked records whose reading was logged."""
    ledger = states.ledger
    for entry, state in states.with_entries(records):
        followers = later_alerts.get(entry.id.hex())
        is_hidden = bool(state.mark) and state.id not in may_show
        if state.document is not None and not (followers or is_hidden or state.type in ("evidence", "case")):
            yield _exported_state(ledger, state, state.document, writer_row(ledger, entry.key, entry.id))
            continue
        row = state_row(states, state, entry)
        if followers:
            row["followed_by"] = followers
            update_state(row)
        if is_hidden:
            hide(cast("dict[str, Value]", row))
        yield row


def _exported_state(ledger: Ledger, state: RecordState, document: Document, author: Author) -> ExportedState:
    """Return only those keys of `state_row` that an export needs, which takes a fifth of the time."""
    return {
        "id": state.id.hex(),
        "type": state.type,
        "time_ms": document.time_ms,
        "author": author,
        "state": state.status,
        "cause": state.cause,
        "marked": state.mark,
        "fields": plain_fields(state.fields),
        "conflicts": conflict_rows(ledger, document),
        "tags": list(document.members(TAG)),
        "links": link_rows(ledger, document),
        "retracted": document.retracted,
        "counted_as": (state.counted_as or b"").hex(),
    }


def export_row(state: ExportedState, exercise: str, custody: Mapping[str, str] | None = None) -> dict[str, Any]:
    """Return a record as a line of the format "jsonl" has it. `exercise` is the charter's, or ""."""
    author, fields = state["author"], _without_stale_masses(state["fields"])
    row: dict[str, Any] = {
        "id": state["id"],
        "type": state["type"],
        "time_ms": state["time_ms"],
        "agency": author["agency"],
        "unit": author["unit"],
        "author": author["name"],
        "retracted": state["retracted"],
        "conflicts": state["conflicts"],
        "tags": state["tags"],
        "links": state["links"],
        # The table's later readers must see that it is from an exercise.
        "fields": {"exercise": exercise} | fields if exercise else fields,
        "marked": state["marked"],
        "record_state": state["state"],
        "state_cause": state["cause"],
        "counted_as": state.get("counted_as", ""),
        "sealed": bool(state.get("sealed")),
    }
    if custody:
        row[CUSTODY_COLUMN] = custody
    if results := state.get("results"):
        row[RESULTS_COLUMN] = results
    if handover := state.get("handover"):
        row[CASE_HANDOVER_COLUMN] = {
            "status": "" if state.get("masked") and not handover["continued_by"] else case_status(state),
            "continued_by": " ".join(handover["continued_by"]),
            "continues": handover["continues"]["id"] if "continues" in handover else "",
        }
    if state.get("masked"):
        row["masked"] = True
    return row


def _without_stale_masses(fields: Fields) -> Fields:
    """Return a record's fields without a mass that a correction by an earlier release left beside another unit."""
    items = fields.get("items")
    if not isinstance(items, list):
        return fields
    stale = [drug for drug in items if isinstance(drug, dict) and has_stale_mass(drug)]
    if not stale:
        return fields
    return fields | {"items": [without_calculated_mass(drug) if drug in stale else drug for drug in fields["items"]]}
