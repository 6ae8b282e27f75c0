"""Adds to the wanted list what only the officer's key decrypts. Scanners load that list, so it must be asked for."""

from node.api.calls.changes import Wanted
from node.api.calls.sealed import SealedStateAnswer, SealedStateRequest
from node.api.calls.search import FindRequest
from node.api.request import send
from node.app.core.session import Session
from node.app.reading.all_matches import find_all
from node.app.reading.linked import load_linked
from node.app.reading.reader import ReadingNode
from node.client import Node
from node.requests.alerts.kept_list import list_targets
from node.system.clock import wall_ms
from protocol.limits import NEVER_MS


class OwnAlerts:
    """The officer's own part of the wanted list, for a command that has named their key with --key."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._state: SealedStateAnswer | None = None
        self._next_expiry_ms = NEVER_MS

    def add_to(self, node: Node, listed: Wanted) -> Wanted:
        """Return the node's list as the officer reads it now."""
        if self._session.key_option is None:
            return listed
        self._state = _fetch_state(node)
        self._session.memory.opened.clear()
        listed = _add_own_alerts(self._session, node, listed)
        self._session.memory.asks_to_open = False  # a person who has skipped the passphrase is not asked again
        self._next_expiry_ms = min((target["until_ms"] or NEVER_MS for target in listed["targets"]), default=NEVER_MS)
        return listed

    def may_have_changed(self, node: Node) -> bool:
        """Return whether a sealed entry has come or gone since `add_to`, or an alert has expired."""
        has_key = self._session.key_option is not None
        return has_key and (wall_ms() >= self._next_expiry_ms or _fetch_state(node) != self._state)


def _fetch_state(node: Node) -> SealedStateAnswer | None:
    return send(node, SealedStateRequest()) if node.running else None


def _add_own_alerts(session: Session, node: Node, listed: Wanted) -> Wanted:
    """Return the list with the targets of the officer's own alerts, and without those that such alerts have ended."""
    reading = ReadingNode(session, node)
    # Without a purpose, this reads no marked record. The rows still say which alerts have ended.
    search = find_all(reading, FindRequest(words="type:alert", unexpired_alerts=True))
    own_ids = [row["id"] for row in search["hits"] if bytes.fromhex(row["id"]) in (reading.own_entries or ())]
    ended_ids = {row["id"] for row in search["hits"] if any(later["binding"] for later in row.get("followed_by", ()))}
    alerts = load_linked(session, reading, reversed(own_ids))
    targets = [target for target in listed["targets"] if target["alert"] not in ended_ids]
    masked_count = sum(bool(alert.get("masked")) and not alert["state"] for alert in alerts)
    return {
        **listed,
        "targets": [*targets, *(target for alert in alerts for target in list_targets(alert))],
        "marked_left_out": listed["marked_left_out"] + masked_count,
        "sealed_unread": search.get("sealed_unread", listed["sealed_unread"]),
    }
