"""Streams the matches of a query as they arrive, and what later happens to the records that matched."""

from typing import Any, Final, NamedTuple, Protocol

import trio

from keys.errors import BusyError
from ledger.search.index import SHORT_BACKLOG
from node.api.arguments import LIMIT_MAX, MATCHES_MAX, Request
from node.api.calls.sealed import UnreadForAnswer, UnreadForRequest
from node.api.calls.search import FindAnswer, SearchMatch, WatchRequest
from node.api.request import as_value
from node.api.table import spec_of
from node.daemon.indexer.process import Indexing
from node.requests.backend import Backend, SendItems, count_unopened, count_unsearched, merge_sealed_records
from node.requests.core.rows import held_log_rows
from node.requests.dispatch import fault_notes
from node.requests.readings.access import Access
from node.requests.watched_records import WatchedRecords
from protocol.limits import SEQ_MAX

_LAG_S: Final = 5.0  # how long the index may lag, or a log be held back, before watchers are warned


class WatchedNode(Backend, Protocol):
    """What a watch needs of a running node."""

    async def on_unread_for(self, request: UnreadForRequest) -> UnreadForAnswer:
        """Return the sealed entries that only a watcher's own key may open."""


class _Cursors(NamedTuple):
    """The first arrivals in one ledger that have not been searched yet. Alerts may be searched out of turn."""

    records: int = 0
    alerts: int = 0

    def advance(self, records: int, alerts: int) -> "_Cursors":
        """Return the cursors after a search. What an index finds on its way back from a rebuild is not new."""
        return _Cursors(max(self.records, records), max(self.alerts, alerts))


class MatchStream:
    """One client's watch. `raw_request` is its `WatchRequest`, which may also state a purpose."""

    def __init__(self, node: WatchedNode, indexing: Indexing, raw_request: Request, send_items: SendItems) -> None:
        self._node, self._indexing, self._send_items = node, indexing, send_items
        self._request = WatchRequest.parse(raw_request)
        self._asked_search: Request = {**raw_request, "op": "find"}
        self._search: Request = self._asked_search  # without its purpose, while the disk has no room to log readings
        self._watched = WatchedRecords(Access.of(raw_request))
        self._unchecked: set[bytes] = set()  # watched records that may have changed
        self._basis = self._read_basis()
        self._plain = self._sealed = _Cursors()
        self._sent_early: set[str] = set()  # the alerts and their steps that may be found again in their turn
        self._marked_left_out = 0
        self._announced: set[int] = set()  # the arrivals that the watcher was told to open with its own key

    async def run(self) -> None:
        """Send items until the client disconnects. Raises UsageError at once if the query is wrong."""
        arrived = self._node.desk.ledger.arrival()
        self._plain = _Cursors(arrived, arrived)
        sealed_cursor = (await self._search_news(1)).get("sealed_alerts_cursor", 0)
        self._sealed = _Cursors(sealed_cursor, sealed_cursor)
        self._announced, has_warned, faults = await self._unread_arrivals(), False, set[str]()
        while True:
            indexed, arrived = self._indexing.indexed.next, self._node.desk.ledger.arrival()
            if await self._send_news():
                continue
            if self._request.tell_behind:
                faults = await self._warn_of_faults(faults)
            with trio.move_on_after(_LAG_S) as waiting:
                await indexed.wait()
            missing, trouble = self._indexing.missing(arrived), self._indexing.trouble()
            is_behind = missing > (0 if has_warned or trouble or waiting.cancelled_caught else SHORT_BACKLOG)
            if is_behind and self._request.tell_behind and not has_warned:
                await self._send_items([{"behind": {"missing": missing, "why": trouble}}])
            has_warned = is_behind

    async def _warn_of_faults(self, known: set[str]) -> set[str]:
        """Tell the watcher of a new reason for doubt, or of a further log that is held back. Return all of them."""
        desk = self._node.desk
        notes = fault_notes(desk, desk.index.progress(desk.ledger).skipped)
        notes |= {"marked_left_out": self._marked_left_out} if self._marked_left_out else {}
        if self._search is not self._asked_search:
            notes["no_room_to_log"] = {"count": self._marked_left_out}
        faults = {*notes, *(log["key"] for log in held_log_rows(desk.ledger))}
        if faults - known:
            lag = {"missing": self._indexing.missing(), "why": self._indexing.trouble()}
            await self._send_items([as_value({"behind": lag, **notes})])
        return faults

    async def _search_news(self, limit: int) -> FindAnswer:
        """Return the matches in the next batch of entries, and among the new alerts beyond it."""
        plain = {"after": self._plain.records - 1, "alerts_after": self._plain.alerts - 1}
        sealed = {"sealed_after": self._sealed.records - 1, "sealed_alerts_after": self._sealed.alerts - 1}
        answer: FindAnswer = (await self._ask({**self._search, **plain, **sealed, "limit": limit}))[0]
        self._marked_left_out = answer["marked_left_out"]
        return answer

    async def _send_news(self) -> bool:
        """Send the matches and changes since the last call. Return whether the index has advanced since then."""
        basis, arrived = self._read_basis(), self._node.desk.ledger.arrival()
        self._search = self._node.desk.disclosure.without_purpose_if_full(self._asked_search)
        self._watched.access = Access.of(self._search)
        answer = await self._search_news(MATCHES_MAX)
        plain = self._plain.advance(answer["cursor"], answer["alerts_cursor"])
        sealed_cursor = answer.get("sealed_alerts_cursor", self._sealed.alerts)
        sealed = self._sealed.advance(answer.get("sealed_cursor", 0), sealed_cursor)
        if sealed_cursor < self._sealed.alerts:  # the entries were decrypted again, so every one of them looks new
            answer["hits"] = [match for match in answer["hits"] if "sealed" not in match]
            sealed = _Cursors(sealed_cursor, sealed_cursor)
        self._watched.add_matches(reversed(answer["hits"]))
        answer["hits"] = self._drop_repeats(
            answer, is_early=plain.records < plain.alerts or sealed.records < sealed_cursor
        )
        has_new_basis = basis != self._basis and answer["alerts_cursor"] >= arrived
        if has_new_basis:
            self._basis, self._unchecked = basis, self._watched.all_ids()
        elif self._watched:
            touched = self._node.desk.index.touched(self._plain.records, plain.records, (), SEQ_MAX)
            touched += self._node.desk.index.touched(self._plain.alerts, plain.alerts, ["alert"], SEQ_MAX)
            records = (row.record for row in touched)
            self._unchecked |= self._watched.affected_by(records, has_sealed_news=sealed != self._sealed)
        has_advanced = (plain, sealed) != (self._plain, self._sealed)
        self._plain, self._sealed = plain, sealed
        alerts = self._watched.alerts_among(self._unchecked)
        changes = await self._find_changes(alerts, are_alerts=True)
        changes += await self._find_changes(self._unchecked - alerts, are_alerts=False)
        answer["hits"] = [*changes, *answer["hits"]]
        disclosed = self._node.desk.disclose(self._search, as_value(answer), follows=True)
        if isinstance(disclosed, dict) and "to_sign" in disclosed:
            await self._send_items([disclosed])
        else:
            await self._send_items([as_value(match) for match in reversed(answer["hits"])])
        await self._announce_unread(has_new_basis=has_new_basis)
        return has_advanced

    def _drop_repeats(self, answer: FindAnswer, *, is_early: bool) -> list[SearchMatch]:
        """Return the matches of a search, without the alerts that were reported before their turn.

        `is_early` says that the turn of some has still not come.
        """
        matches = []
        for match in reversed(answer["hits"]):
            entries = {match["id"], *match["matched"]}
            if "change" in match or not self._sent_early >= entries:
                matches.append(match)
            if match["type"] == "alert":
                self._sent_early |= entries
        if not is_early:
            self._sent_early.clear()
        return matches[::-1]

    async def _find_changes(self, records: set[bytes], *, are_alerts: bool) -> list[SearchMatch]:
        """Return the changes to these unchecked records. They stay unchecked while the index lacks their states."""
        changes, ids = [], sorted(records) if records and self._is_indexed(only_alerts=are_alerts) else []
        for start in range(0, len(ids), LIMIT_MAX):
            part = ids[start : start + LIMIT_MAX]
            answer, is_whole = await self._ask(
                {**self._search, "op": "states", "records": [*part]}, are_alerts=are_alerts
            )
            if not (is_whole and self._is_indexed(only_alerts=are_alerts)):
                break
            changes += self._watched.find_changes(answer["rows"])
            self._unchecked.difference_update(part)
        return changes

    def _is_indexed(self, *, only_alerts: bool) -> bool:
        """Return whether the index has all that was searched so far, which it has not while it is being rebuilt."""
        progress = self._node.desk.index.progress(self._node.desk.ledger)
        return progress.has_alerts(self._plain.alerts) and (only_alerts or not progress.missing(self._plain.records))

    def _read_basis(self) -> tuple[object, ...]:
        """Return a value that changes when any record may have been erased, or have started or stopped counting."""
        ledger = self._node.desk.ledger
        return ledger.emptied(), dict(ledger.cuts), len(ledger.all_acts)

    async def _ask(self, request: Request, *, are_alerts: bool = False) -> tuple[Any, bool]:
        """Return the plain and sealed answer, and whether it covers the sealed entries. Nothing is masked yet."""
        plain = await self._node.look_up(request, spec_of(request["op"]))
        count = count_unopened if are_alerts else count_unsearched
        answer, unopened = await merge_sealed_records(self._node, request, plain, count)
        return answer, not unopened

    async def _announce_unread(self, *, has_new_basis: bool) -> None:
        """Tell a watcher that has a key of its own what to open. An empty list makes it check all again."""
        if new_arrivals := await self._unread_arrivals() - self._announced:
            self._announced |= new_arrivals
            await self._send_items([as_value({"unread": sorted(new_arrivals)})])
        if has_new_basis and self._announced:
            await self._send_items([{"unread": []}])

    async def _unread_arrivals(self) -> set[int]:
        """Return the arrivals that a watcher opens with its own key; none without one, or if the indexer is busy."""
        if self._request.unread_for is None:
            return set()
        try:
            return set((await self._node.on_unread_for(UnreadForRequest(key=self._request.unread_for)))["arrivals"])
        except BusyError:
            return set()
