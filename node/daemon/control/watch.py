"""Streams the matches of a query as they arrive, and what later happens to the records that matched."""

from typing import Any, Final, Protocol

import trio

from keys.errors import BusyError
from node.api.arguments import LIMIT_MAX, MATCHES_MAX, Request
from node.api.calls.sealed import UnreadForAnswer, UnreadForRequest
from node.api.calls.search import FindAnswer, SearchMatch, WatchRequest
from node.api.request import as_value
from node.api.table import spec_of
from node.daemon.indexer.process import Indexing
from node.requests.backend import Backend, SendItems, merge_sealed_records
from node.requests.watched_records import WatchedRecords
from protocol.codec import Value
from protocol.limits import SEQ_MAX

_LAG_S: Final = 5.0  # how long the index may lag before watchers are warned


class WatchedNode(Backend, Protocol):
    """What a watch needs of a running node."""

    async def on_unread_for(self, request: UnreadForRequest) -> UnreadForAnswer:
        """Return the sealed entries that only a watcher's own key may open."""


class MatchStream:
    """One client's watch. `raw_request` is its `WatchRequest`, which may also state a purpose."""

    def __init__(self, node: WatchedNode, indexing: Indexing, raw_request: Request, send_items: SendItems) -> None:
        self._node, self._indexing, self._send_items = node, indexing, send_items
        self._request = WatchRequest.parse(raw_request)
        self._search: dict[str, Value] = {**raw_request, "op": "find", "limit": 1, "sealed_after": -1}
        self._watched = WatchedRecords(has_purpose=bool(self._request.why))
        self._unchecked: set[bytes] = set()  # watched records that may have changed
        self._basis = self._read_basis()
        self._cursor = self._sealed_cursor = 0  # the first arrivals that have not been searched yet
        self._sent_early: set[str] = set()  # the entries that the last search may have found beyond its own cursor
        self._announced: set[int] = set()  # the arrivals that the watcher was told to open with its own key

    async def run(self) -> None:
        """Send items until the client disconnects. Raises UsageError at once if the query is wrong."""
        first_answer, _is_whole = await self._ask(self._search)
        self._cursor, self._sealed_cursor = self._node.desk.index.cursor(), first_answer.get("sealed_cursor", 0)
        self._announced, has_warned = await self._unread_arrivals(), False
        while True:
            indexed, arrived = self._indexing.indexed.next, self._node.desk.ledger.arrival()
            if await self._send_news():
                continue
            with trio.move_on_after(_LAG_S if arrived > self._cursor and not has_warned else float("inf")):
                await indexed.wait()
            missing = self._indexing.missing(arrived)
            if missing and self._request.tell_behind and not has_warned:
                await self._send_items([{"behind": {"missing": missing, "why": self._indexing.trouble()}}])
            has_warned = missing > 0

    async def _send_news(self) -> bool:
        """Send the matches and changes since the last call. Return whether the index has advanced since then."""
        basis, arrived = self._read_basis(), self._node.desk.ledger.arrival()
        self._search |= {"after": self._cursor - 1, "sealed_after": self._sealed_cursor - 1, "limit": MATCHES_MAX}
        answer: FindAnswer = (await self._ask(self._search))[0]
        sealed_cursor = answer.get("sealed_cursor", self._sealed_cursor)
        if sealed_cursor < self._sealed_cursor:
            # The indexer has restarted, so every sealed record looks new to it.
            answer["hits"] = [match for match in answer["hits"] if "sealed" not in match]
        self._watched.add_matches(reversed(answer["hits"]))
        answer["hits"] = self._drop_repeats(answer)
        has_new_basis = basis != self._basis and answer["cursor"] >= arrived
        if has_new_basis:
            self._basis, self._unchecked = basis, self._watched.all_ids()
        elif self._watched:
            touched = (record for _arrival, _entry, record in self._node.desk.index.came(self._cursor - 1, SEQ_MAX))
            self._unchecked |= self._watched.affected_by(touched, has_sealed_news=sealed_cursor != self._sealed_cursor)
        answer["hits"] = [*await self._find_changes(), *answer["hits"]]
        disclosed = self._node.desk.disclose(self._search, as_value(answer), follows=True)
        if isinstance(disclosed, dict) and "to_sign" in disclosed:
            await self._send_items([disclosed])
        else:
            await self._send_items([as_value(match) for match in reversed(answer["hits"])])
        await self._announce_unread(has_new_basis=has_new_basis)
        # After an erasure the index starts again from nothing. What it finds on its way back here is not new.
        has_advanced = answer["cursor"] > self._cursor
        self._cursor, self._sealed_cursor = max(self._cursor, answer["cursor"]), sealed_cursor
        return has_advanced

    def _drop_repeats(self, answer: FindAnswer) -> list[SearchMatch]:
        """Return the matches of a search, without those that the search before it has already reported.

        A search reads the index's cursor first, so it may find entries beyond it, which the next search finds again.
        """
        matches = answer["hits"]
        sent_early, self._sent_early = self._sent_early, set()
        if self._node.desk.index.cursor() > answer["cursor"]:
            self._sent_early = {entry for match in matches for entry in (match["id"], *match["matched"])}
        return [match for match in matches if "change" in match or not sent_early >= {match["id"], *match["matched"]}]

    async def _find_changes(self) -> list[SearchMatch]:
        """Return the changes to the unchecked records. They stay unchecked while an index is being rebuilt."""
        changes, ids = [], sorted(self._unchecked)
        for start in range(0, len(ids), LIMIT_MAX):
            part = ids[start : start + LIMIT_MAX]
            was_indexed = self._node.desk.index.cursor() >= self._cursor
            answer, is_whole = await self._ask({**self._search, "op": "states", "records": [*part]})
            if not (was_indexed and is_whole and self._node.desk.index.cursor() >= self._cursor):
                break
            changes += self._watched.find_changes(answer["rows"])
            self._unchecked.difference_update(part)
        return changes

    def _read_basis(self) -> tuple[object, ...]:
        """Return a value that changes when any record may have been erased, or have started or stopped counting."""
        ledger = self._node.desk.ledger
        return ledger.emptied(), dict(ledger.cuts), len(ledger.all_acts)

    async def _ask(self, request: Request) -> tuple[Any, bool]:
        """Return the plain and sealed answer, and whether all sealed entries are opened. Nothing is masked yet."""
        plain = await self._node.look_up(request, spec_of(request["op"]))
        answer, unopened = await merge_sealed_records(self._node, request, plain)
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
