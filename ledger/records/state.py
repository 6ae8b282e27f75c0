"""The current state of a record: what it says now, whether it still counts, and under which record.

`ledger/search/current.py` computes the state. `causes.py` lists the statuses and their causes.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, NamedTuple

from ledger.records.causes import Status, status_of_cause

if TYPE_CHECKING:
    from ledger.records.document import Document, SlotValue
    from protocol.codec import Value
    from protocol.ids import EntryId


class AlertEnd(NamedTuple):
    """A step `end` that holds."""

    cause: str  # "cancelled" or "replaced"
    step: "SlotValue"


@dataclass(frozen=True, slots=True)
class RecordState:
    """A record as it stands at one moment. A record that is gone has no content, unless it is only unreviewed."""

    id: "EntryId"
    cause: str  # why it does not stand; "" if it does
    type: str = ""
    document: "Document | None" = None  # its conflicts, proposals, tags, links and files
    fields: "Mapping[str, Value]" = field(default_factory=dict)  # merged, with one value for each
    mark: str = ""  # its handling mark
    expired_ms: int | None = None  # when it expired, if it has
    closed_ms: int | None = None  # when it was closed to searches for want of a review, if it is
    until_ms: int | None = None  # when its status will next change without any new entry: it expires or is closed
    counted_as: "EntryId | None" = None  # for a second report of a seizure: the report that statistics count
    end: AlertEnd | None = None  # the step that ends an alert

    @property
    def status(self) -> Status:
        """Whether the record stands, has ended, was retracted or is gone."""
        return status_of_cause(self.cause)
