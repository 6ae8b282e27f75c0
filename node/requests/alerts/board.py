"""Lists alerts, with when each unit got, read and acknowledged them."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from ledger.records.view import plain
from ledger.records.workflow import compute_alert_progress
from ledger.search.current import CurrentStates
from node.api.calls.alerts import AlertsRequest, OwedList
from node.requests.alerts.stops import list_stops
from node.requests.core.addressees import add_obstacles
from node.requests.core.alert_chain import alert_message, validity
from node.requests.core.boards import BoardBuilder, Listing, amendment_ids
from node.requests.core.rows import clamp_rows
from node.requests.core.sources import Handlers
from node.system.clock import wall_ms
from protocol.entry import EntryId

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from ledger.authority.units import Voices
    from ledger.records.document import Document
    from node.api.calls.alerts import AlertRow, AlertsAnswer, AlertUnit


class AlertBoard(BoardBuilder):
    """Builds the rows of alerts."""

    def list_alerts(self, request: AlertsRequest) -> AlertsAnswer:
        now_ms = wall_ms()
        lists: dict[str, OwedList] = {}
        if request.standing_for is not None:
            select = partial(self._projection.standing, request.standing_for, now_ms)
            standing = self.with_followed(select(clamp_rows(request.open_max)), select)
            ids = [record.id for record in standing.records]
            listing = Listing(ids, len(ids) + standing.unlisted, standing.unlisted)
        elif request.settled_max is None:
            listing = self._list_newest("alert")
        else:
            listing, lists = self._join_lists(self._list_open_first("alert", request), request, now_ms)
        rows = [*self.alert_rows(self._sources.documents(listing.ids), now_ms, with_stops=True)]
        for row in rows:
            if row["id"] in lists:
                row["wanted_list"] = lists[row["id"]]
        return {"rows": rows, **self._describe(listing)}

    def _join_lists(self, listing: Listing, request: AlertsRequest, now_ms: int) -> tuple[Listing, dict[str, OwedList]]:
        """Add the imported wanted lists. On a short board one row stands for each, and is returned with its list."""
        lists: dict[str, OwedList] = {}
        added_ids: list[EntryId] = []
        joined_ids, followed_ids = set[EntryId](), self._sources.searched.outside.followed
        for name, records in self._projection.lists_in_force(now_ms):
            ids = [record.id for record in records if request.open_max is not None and record.id not in followed_ids]
            if len(ids) > 1:
                lists[ids[0].hex()] = OwedList(name=name, size=len(ids))
                joined_ids.update(ids[1:])
            added_ids += [record.id for record in sorted(records) if record.id not in joined_ids]
        ids = [id_ for id_ in dict.fromkeys([*listing.ids, *added_ids]) if id_ not in joined_ids]
        return listing._replace(ids=ids, total=listing.total - len(joined_ids)), lists

    def alert_rows(self, documents: Iterable[Document], now_ms: int, *, with_stops: bool = False) -> Iterator[AlertRow]:
        voices, states = self._projection.voices(self._ledger), CurrentStates(self._ledger, self._projection, now_ms)
        for document in documents:
            row = self._alert_row(document, voices, states)
            if with_stops and (stops := list_stops(states, document)):
                row["stops"] = stops
            yield row

    def _alert_row(self, document: Document, voices: Voices, states: CurrentStates) -> AlertRow:
        """Return the row of an alert: whether it is in force, and when each unit got, read and acknowledged it."""
        fields, steps = document.fields(), self._load_steps(document)
        units: list[AlertUnit] = [
            {
                "unit": progress.unit,
                "delivered_ms": progress.delivered_ms,
                "read_ms": progress.read_ms,
                "acknowledged_ms": progress.acknowledged_ms,
                "changed_since": progress.changed_since,
                "others": self._unauthorised_steps(progress.unit, document, steps, voices),
            }
            for progress in compute_alert_progress(fields, steps, voices, document.agency)
        ]
        add_obstacles(self._ledger, document.record, [unit for unit in units if unit["acknowledged_ms"] is None])
        return {
            **self._common_keys("alert", document, self._list_uncounted(document, steps)),
            "units": units,
            "amendments": amendment_ids("alert", document, steps),
            "message": alert_message(document),
            "kind": fields.get("kind"),
            "status": fields.get("status"),
            "headline": fields.get("headline"),
            "instruction": fields.get("instruction"),
            "valid_until": fields.get("valid_until"),
            "precedence": plain(fields.get("precedence")),
            **validity(states, "alert", document),
        }


HANDLERS: Handlers = [
    AlertsRequest.answered_by(lambda sources, request: AlertBoard(sources).list_alerts(request)),
]
