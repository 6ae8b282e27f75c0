"""Remembers the records that a watch has matched, so that it can report when they are corrected, retracted or erased.

Only a hash of each field is kept, so no text outlives its erasure here. Without a purpose, a change to a marked record
is reported only if everybody may know it.
"""

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Final, NamedTuple, cast

from node.api.row_state import binding_successor, cause_in, public_cause_in
from node.requests.readings.access import Access
from protocol.codec import encode

if TYPE_CHECKING:
    from node.api.calls.search import SearchMatch
    from node.api.calls.states import StateRow

WATCHED_MAX: Final = 50_000  # about 50 MB; the records that matched longest ago are forgotten
_STATE_ONLY_KEYS: Final = ("state", "cause", "until_ms", "links")
_TIMED_CAUSES: Final = ("expired", "unreviewed")  # no entry brings these about, so a watch does not report them


class _Snapshot(NamedTuple):
    """What a watcher was last told about a record."""

    type: str
    arrival: int
    is_sealed: bool
    cause: str  # why it does not stand; "" if it does
    field_hashes: Mapping[str, int] | None  # None if its content is masked or gone


class WatchedRecords:
    """The records that one watch has reported."""

    def __init__(self, access: Access) -> None:
        self.access = access
        self._snapshots: dict[bytes, _Snapshot] = {}
        self._ending_alerts: set[bytes] = set()  # that have ended a watched alert, or may have

    def __bool__(self) -> bool:
        return bool(self._snapshots)

    def all_ids(self) -> set[bytes]:
        """Return the ids of all the watched records."""
        return set(self._snapshots)

    def alerts_among(self, records: Iterable[bytes]) -> set[bytes]:
        """Return those of these records that are watched alerts."""
        return {record for record in records if record in self._snapshots and self._snapshots[record].type == "alert"}

    def affected_by(self, records: Iterable[bytes], *, has_sealed_news: bool) -> set[bytes]:
        """Return the watched records that new steps on `records`, or any new sealed entries, may have changed."""
        touched = set(records)
        with_alerts = has_sealed_news or not touched.isdisjoint(self._ending_alerts)
        affected = touched & self._snapshots.keys()
        for record, snapshot in self._snapshots.items() if with_alerts else ():
            if snapshot.type == "alert" or (has_sealed_news and snapshot.is_sealed):
                affected.add(record)
        return affected

    def add_matches(self, matches: Iterable["SearchMatch"]) -> None:
        """Watch these records from now on. If one was reported before and has changed since, add that to its row."""
        for match in matches:
            if match["kind"] == "record":
                self._note_change(match, "" if match["status"] == "ok" else match["status"])

    def find_changes(self, states: Iterable["StateRow"]) -> list["SearchMatch"]:
        """Return a row with the keys of a match for each of these watched records that has changed."""
        changes = []
        for state in states:
            snapshot = self._snapshots.get(bytes.fromhex(state["id"]))
            if snapshot is None:
                continue
            row = {name: value for name, value in state.items() if name not in _STATE_ONLY_KEYS}
            row |= {"kind": "record", "type": snapshot.type, "arrival": snapshot.arrival, "matched": []}
            row["fields"] = {name: value for name, value in state["fields"].items() if name not in state["conflicts"]}
            match = cast("SearchMatch", row | ({"sealed": True} if snapshot.is_sealed else {}))
            if self._note_change(match, state["cause"] if state["state"] == "gone" else ""):
                changes.append(match)
        return changes

    def _note_change(self, match: "SearchMatch", cause_of_absence: str) -> bool:
        """Remember a record as it is now. If it has changed, add "change" and "reason" to its row and return True."""
        record = bytes.fromhex(match["id"])
        before, now = self._snapshots.pop(record, None), self._take_snapshot(match, cause_of_absence)
        self._snapshots[record] = now
        if len(self._snapshots) > WATCHED_MAX:
            del self._snapshots[next(iter(self._snapshots))]
        successor = binding_successor(match)
        if successor is not None:
            self._ending_alerts.add(bytes.fromhex(successor["id"]))
        if match.get("follows"):  # a search that finds a cancellation does not find the cancelled alert again
            self._ending_alerts.add(record)
        if before is None or (before.cause, before.field_hashes) == (now.cause, now.field_hashes):
            return False
        match["reason"] = match.get("reason") or match.get("retracted") or ""
        if now.cause != before.cause:
            match["change"] = now.cause or "restored"
            if successor is not None and not match["reason"] and self.access.allows(successor["marked"]):
                match["reason"] = successor["text"]
        elif now.field_hashes is None:
            match["change"] = "marked"
        else:
            match["change"] = "corrected"
            old_hashes, new_hashes = before.field_hashes or {}, now.field_hashes
            match["changed"] = sorted({name for name, _hash in old_hashes.items() ^ new_hashes.items()})
        return True

    def _take_snapshot(self, match: "SearchMatch", cause_of_absence: str) -> _Snapshot:
        field_hashes = None
        if cause_of_absence and cause_of_absence not in _TIMED_CAUSES:
            cause = cause_of_absence
        elif not self.access.allows(match["marked"]):
            cause = public_cause_in(match)
        else:
            cause = cause_in(match)
            rivals = {name: [side.get("value") for side in sides] for name, sides in match.get("conflicts", {}).items()}
            field_hashes = {name: hash(encode(value)) for name, value in (match["fields"] | rivals).items()}
        cause = "" if cause in _TIMED_CAUSES else cause
        return _Snapshot(match["type"], match["arrival"], bool(match.get("sealed")), cause, field_hashes)
