"""Finds out that what is looked up was wanted and is no longer, so that nobody acts on an old order."""

from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple, cast

from ledger.records.field_values import names
from ledger.search.named_targets import list_wanted
from ledger.search.wanted_list import Sought, find_target_of
from node.api.calls.records import HistoryAnswer, HistoryRequest
from node.api.calls.rows import Author
from node.api.calls.search import SearchMatch
from node.api.request import as_value, send
from node.api.row_state import cause_in
from node.api.wanted_alerts import read_wanted_alert
from node.app.core.session import Session
from node.client import Node
from node.text.formatting import when, who_of
from node.text.i18n import _
from node.text.notices import Notice
from node.text.record_state import is_drill

_HISTORIES_MAX: Final = 5  # each is a request, and the number to call back stands in the text of many alerts


class FormerTarget(NamedTuple):
    """When, and by whom, something was last taken off the wanted list."""

    time_ms: int
    author: Author
    alert_id: str  # that wanted it
    later_ids: frozenset[str]  # the alerts that have taken it out. Their text may still name it, as in "X, and not Y"

    @property
    def details(self) -> str:
        return _("since {time}, by {who}").format(time=when(self.time_ms), who=who_of({"author": self.author}))

    @property
    def notice(self) -> Notice:
        return Notice(f"{_('No longer wanted')}: {self.details}", kind="target", records=(self.alert_id,))

    def describe_for_programs(self) -> dict[str, object]:
        return {"alert": self.alert_id, "time_ms": self.time_ms, "author": self.author}


def find_former_target(
    session: Session, node: Node, sought: Sequence[Sought], found: Sequence[SearchMatch]
) -> FormerTarget | None:
    """Return the latest ending among the alerts that were found. The caller knows that no alert wants these now.

    A marked alert is found only with a purpose. If the reader cannot read what has replaced an alert, nothing is known.
    """
    alerts = {row["id"]: row for row in found if row["type"] == "alert" and row["status"] == "ok"}
    readable = [row for row in alerts.values() if not (row.get("masked") or is_drill(row))]
    endings: list[FormerTarget] = []
    for alert in readable:
        if cause_in(alert) in ("replaced", "cancelled") and _wants(list_wanted(read_wanted_alert(alert)), sought):
            if (ending := _find_ending(alert)) is None:
                return None
            endings.append(ending)
    # An alert in force may have had it before a correction, whether or not its text still names it.
    in_force = (row for row in readable if row["fields"].get("targets") and not cause_in(row))
    likeliest = sorted(in_force, key=lambda row: (row.get("only_in") != "earlier", -row["time_ms"]))
    for alert in likeliest[:_HISTORIES_MAX]:
        endings += _list_corrections(session, node, alert, sought)
    return max(endings, key=lambda ending: (ending.time_ms, ending.alert_id), default=None)


def _wants(targets: Sequence[str], sought: Sequence[Sought]) -> bool:
    match = find_target_of(sought, targets)
    return match is not None and not match.doubt


def _find_ending(alert: SearchMatch) -> FormerTarget | None:
    later = [row for row in alert.get("followed_by", ()) if row.get("binding")]
    if cause_in(alert) == "replaced" and not later:
        return None
    first = min(later, key=lambda row: row["order_ms"]) if later else alert["end"]
    return FormerTarget(first["time_ms"], first["author"], alert["id"], frozenset(row["id"] for row in later))


def _list_corrections(
    session: Session, node: Node, alert: SearchMatch, sought: Sequence[Sought]
) -> Iterator[FormerTarget]:
    """Yield each correction of an alert that has replaced a list of targets with these among them."""
    answer = send(node, HistoryRequest(prefix=alert["id"], **session.purpose()))
    for row in cast("HistoryAnswer", answer or {}).get("history", ()):
        versions = (old for change in row["changes"] if change["field"] == "targets" for old in change["replaces"])
        if any(_wants(names(as_value(old.get("value"))), sought) for old in versions):
            yield FormerTarget(row["time_ms"], row["author"], alert["id"], frozenset([alert["id"]]))
