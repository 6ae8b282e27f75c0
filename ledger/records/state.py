"""The current state of a record: what it says now, whether it still counts, and under which record.

| status      | cause                               | meaning                                                 |
|-------------|-------------------------------------|---------------------------------------------------------|
| `stands`    | ""                                  | It is in force.                                         |
| `ended`     | `cancelled`, `replaced`, `expired`  | It was true, but nobody should act on it any more.      |
| `retracted` | `retracted`                         | Its agency has taken it back.                           |
| `gone`      | `erased`, `closed`                  | Its text was erased, or is hidden until it is.          |
|             | `void`, `disputed`, `uncertified`   | Its entry does not count (`Ledger.status`).             |
|             | `withheld`                          | Its text has not been sent to this node.                |
|             | `unreviewed`                        | It is closed to searches until it is reviewed.          |

`ledger/search/current.py` computes the state. This file is small because every command imports it.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Final, Literal, NamedTuple

if TYPE_CHECKING:
    from ledger.records.document import Document
    from protocol.codec import Value
    from protocol.ids import EntryId

Status = Literal["stands", "ended", "retracted", "gone"]
_CAUSE_OF_RELATION: Final = {"cancels": "cancelled", "updates": "replaced"}
_STATUS_OF_CAUSE: Final[Mapping[str, Status]] = {
    "": "stands",
    "cancelled": "ended",
    "replaced": "ended",
    "expired": "ended",
    "retracted": "retracted",
}


class LaterAlert(NamedTuple):
    """An alert that cancels or updates an earlier one."""

    document: "Document"
    is_binding: bool  # it is from the agency that raised the earlier alert, and so ends it
    order_ms: int  # its time, but never before the alert that it names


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
    until_ms: int | None = None  # when its status will next change without any new entry: it expires or is closed
    later_alerts: tuple[LaterAlert, ...] = ()  # those that cancel or update it, the decisive one first
    counted_as: "EntryId | None" = None  # for a second report of a seizure: the report that statistics count

    @property
    def status(self) -> Status:
        """Whether the record stands, has ended, was retracted or is gone."""
        return status_of_cause(self.cause)


def status_of_cause(cause: str) -> Status:
    """Return the status of a record that has this cause."""
    return _STATUS_OF_CAUSE.get(cause, "gone")


def cause_of_end(*, is_retracted: bool, relation: str, has_expired: bool) -> str:
    """Return why a readable record is no longer in force, or "" if it is.

    `relation` is "cancels" or "updates" if a later alert of the record's own agency ends it, and otherwise "".
    """
    if is_retracted:
        return "retracted"
    return _CAUSE_OF_RELATION.get(relation, "expired" if has_expired else "")
