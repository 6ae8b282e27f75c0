"""Why a record no longer stands, and the status that follows. This file is small because most commands import it.

| status      | cause                               | meaning                                                 |
|-------------|-------------------------------------|---------------------------------------------------------|
| `stands`    | ""                                  | It is in force.                                         |
| `ended`     | `cancelled`, `replaced`, `expired`  | It was true, but nobody should act on it any more.      |
| `retracted` | `retracted`                         | Its agency has taken it back.                           |
| `gone`      | `erased`, `closed`                  | Its text was erased, or is hidden until it is.          |
|             | `void`, `disputed`, `uncertified`   | Its entry does not count (`Ledger.status`).             |
|             | `withheld`                          | Its text has not been sent to this node.                |
|             | `unreviewed`                        | It is closed to searches until it is reviewed.          |
"""

from collections.abc import Mapping
from typing import Final, Literal

type Status = Literal["stands", "ended", "retracted", "gone"]
_CAUSE_OF_RELATION: Final = {"cancels": "cancelled", "updates": "replaced"}
ENDING_RELATIONS: Final = tuple(_CAUSE_OF_RELATION)  # of the links by which an alert ends an earlier one
_STATUS_OF_CAUSE: Final[Mapping[str, Status]] = {
    "": "stands",
    "cancelled": "ended",
    "replaced": "ended",
    "expired": "ended",
    "retracted": "retracted",
}


def status_of_cause(cause: str) -> Status:
    """Return the status of a record that has this cause."""
    return _STATUS_OF_CAUSE.get(cause, "gone")


def alert_is_in_force(kind: object, cause: str) -> bool:
    """Return whether an alert is in force, so that units must act on it. Every output takes this answer.

    A cancellation only ends another alert. A dispute by another agency ends nothing, so it gives no `cause`.
    """
    return kind != "cancel" and not cause


def cause_of_end(*, is_retracted: bool, relation: str, has_expired: bool, end: str = "") -> str:
    """Return why a readable record is no longer in force, or "" if it is.

    `relation` is "cancels" or "updates" if a later alert of the record's own agency ends it, and otherwise "". `end`
    is the cause that a step `end` gives.
    """
    if is_retracted:
        return "retracted"
    if end == "cancelled":
        return end
    return _CAUSE_OF_RELATION.get(relation) or end or ("expired" if has_expired else "")
