"""The node's one list of the alerts in force. It follows the change feed, so only what has changed is read again.

It has marked alerts too, and is never shown as it is. It only spares work: a comparison reads afresh the alerts that it
selects, and `wanted` those that are marked.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from threading import Lock
from typing import Final, NamedTuple

from ledger.records.field_values import expiry_ms, extract_message
from ledger.search.language.targets import read_alert_target
from ledger.search.named_targets import list_wanted
from ledger.search.wanted_list import Sought, WantedAlert, WantedList, WantedMatch
from node.api.calls.changes import WantedTarget
from node.api.calls.states import StateRow
from node.api.row_state import is_lapsed
from node.api.wanted_alerts import is_on_wanted_list, read_wanted_alert

UNINDEXED_MAX: Final = 200  # alerts that are compared apart, before the whole list gets a new index


class ListedAlert(NamedTuple):
    """What the wanted list needs of an alert's row."""

    wanted: WantedAlert | None  # None unless it is on the list
    targets: list[WantedTarget]
    is_marked: bool
    is_sealed: bool
    is_left_out: bool  # it is masked, and may be in force
    is_lapsed: bool

    @classmethod
    def of(cls, row: StateRow) -> "ListedAlert":
        wanted = read_wanted_alert(row) if is_on_wanted_list(row) else None
        is_left_out = bool(row.get("masked")) and not row["state"]
        return cls(
            wanted, [*list_targets(row)], bool(row["marked"]), bool(row.get("sealed")), is_left_out, is_lapsed(row)
        )


class KeptWantedList:
    """The alerts that have not expired, plain and sealed for the node. `compare` may run in threads."""

    def __init__(self) -> None:
        self.alerts: dict[bytes, ListedAlert] = {}
        self.cursor = ""
        self._indexed = _IndexedAlerts()

    def take(self, rows: Iterable[StateRow], cursor: str, *, is_reset: bool) -> None:
        """Apply one page of the feed."""
        if is_reset:  # nothing of an erased text may stay
            self.alerts, self._indexed = {}, _IndexedAlerts()
        self.alerts |= {bytes.fromhex(row["id"]): ListedAlert.of(row) for row in rows}
        self.cursor = cursor

    def compare(
        self, sought: Sequence[Sought], give_way: Callable[[], None], other_than: Collection[bytes] = ()
    ) -> list[tuple[Sought, WantedMatch]]:
        """Return every match with an alert in force, and maybe some with `other_than`, or with earlier targets."""
        in_force = {alert.wanted.id: alert.wanted for alert in [*self.alerts.values()] if alert.wanted}
        others = in_force.keys() - {alert.hex() for alert in other_than}
        if other_than and len(others) <= UNINDEXED_MAX:  # as when a whole list is taken back
            return [*WantedList(map(in_force.__getitem__, others)).list_matches(sought)]
        return [match for part in self._indexed.update(in_force, give_way) for match in part.list_matches(sought)]


class _IndexedAlerts:
    """Keeps the index of a list that changes a little at a time."""

    def __init__(self) -> None:
        self._lock = Lock()
        self._alerts: dict[str, WantedAlert] = {}
        self._list = WantedList(())

    def update(self, alerts: dict[str, WantedAlert], give_way: Callable[[], None]) -> tuple[WantedList, WantedList]:
        """Return the list that has an index, and the alerts that it lacks."""
        with self._lock:
            unindexed = [alert for id_, alert in alerts.items() if self._alerts.get(id_) != alert]
            if len(unindexed) > UNINDEXED_MAX:
                self._alerts, self._list, unindexed = alerts, WantedList(alerts.values(), give_way), []
                self._list.build_index()
            return self._list, WantedList(unindexed)


def list_targets(alert: StateRow) -> Iterator[WantedTarget]:
    """Yield the targets that an alert has on the wanted list. No camera stops a car for an exercise."""
    fields = alert["fields"]
    if not is_on_wanted_list(alert) or fields.get("status") == "exercise":
        return
    wanted = read_wanted_alert(alert)
    instruction = extract_message("alert", {"instruction": [*wanted.texts]})
    for text in wanted.targets or list_wanted(wanted):
        for kind, value in read_alert_target(text):
            yield {
                "kind": kind,
                "value": value,
                "written": text,
                "alert": alert["id"],
                "instruction": instruction,
                "until_ms": expiry_ms("alert", fields),
                "marked": alert["marked"],
                "sealed": bool(alert.get("sealed")),
            }
