"""Reads one page of changed records from a node, plain and sealed together, each with its current state."""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Final, cast

from keys.errors import BusyError, IndexBehindError
from keys.translatable import translatable
from ledger.search.changes import ChangeFinder
from ledger.search.marked_records import UNKNOWN, late_marks
from node.api.arguments import LIMIT_MAX
from node.api.calls.states import StateRow, StatesAnswer, StatesRequest
from node.api.feed_cursor import parse_cursor
from node.api.request import Purpose
from node.api.table import spec_of
from node.requests.alerts.kept_list import UNINDEXED_MAX
from node.requests.backend import Backend, count_unopened, merge_sealed_records
from node.requests.changed_ids import ChangedIds, ChangedIdsRequest
from node.requests.readings.access import Access

_ATTEMPTS: Final = 3


@dataclass(frozen=True, slots=True)
class IdPage:
    """The ids of some changed records, and the cursor after them."""

    ids: list[bytes]
    cursor: str
    is_reset: bool  # the given cursor was empty or outdated, so this is the first page of all records
    is_full: bool
    sealed_unread: int


@dataclass(frozen=True, slots=True)
class FeedReader:
    """Reads the feed for one request. Its rows are complete: the caller must log or hide the marked ones."""

    node: Backend
    purpose: Purpose
    types: Sequence[str]
    unexpired: bool = False  # the first reading may leave out expired records
    limit: int = LIMIT_MAX
    select_to_read: Callable[[Sequence[bytes]], Awaitable[list[bytes]]] | None = None  # of a page; by default, all

    async def read_page(self, since: str) -> tuple[IdPage, list[StateRow]]:
        """Return the next page with its rows. Raises IndexBehindError if the index is being built again."""
        for _ in range(_ATTEMPTS - 1):
            try:
                return await self._read_consistent_page(since)
            except IndexBehindError:  # a revocation or an erasure has just arrived
                await self.node.catch_up(spec_of(StatesRequest.op))
        return await self._read_consistent_page(since)

    async def list_ids(self, since: str) -> IdPage:
        """Return the ids of the next page, starting again if the cursor is outdated."""
        page = await self._list_ids_after(since) or await self._list_ids_after("")
        if page is None:
            raise _index_is_behind()
        return page

    async def _read_consistent_page(self, since: str) -> tuple[IdPage, list[StateRow]]:
        """Read a page, and check that its rows are no older than its cursor says."""
        ledger, index = self.node.desk.ledger, self.node.desk.index
        index_file = index.progress(ledger).file
        page = await self.list_ids(since)
        rows: list[StateRow] = []
        ids = await self.select_to_read(page.ids) if self.select_to_read else page.ids
        for start in range(0, len(ids), LIMIT_MAX):
            rows += await self._read_states(ids[start : start + LIMIT_MAX])
        if not page.ids:
            return page, rows
        first = self._request("")
        finder = ChangeFinder(ledger, index, first.selection(Access.of(first.as_map())))
        position, progress = parse_cursor(page.cursor).plain, finder.progress()
        if position is None or progress.file != index_file or not finder.is_valid(position, progress):
            raise _index_is_behind()
        if UNKNOWN in late_marks(ledger, index, page.ids[:1]).values():  # every row would be masked, and stay so
            raise _index_is_behind()
        return page, rows

    async def _list_ids_after(self, since: str) -> IdPage | None:
        """Return the ids of the page after a cursor, or None if that is outdated."""
        request = self._request(since)
        changed = cast("ChangedIds | None", await self.node.look_up(request.as_map(), spec_of(request.op)))
        if changed is None:
            return None
        older, is_full, sealed_unread = changed["older"], changed["is_full"], 0
        if self.node.desk.index.sealed(0, 1):
            sealed_result = await self._ask_sealed_reader(self._request(changed["cursor"], changed["touched"]))
            changed = cast("ChangedIds | None", sealed_result["answer"])
            if changed is None:
                return None
            older += changed["older"]
            is_full |= changed["is_full"]
            is_full |= bool(sealed_result["missing"]) and not self.unexpired
            sealed_unread = cast("int", sealed_result["unread"])
        ids = list(dict.fromkeys([*older, *changed["touched"]]))
        return IdPage(ids, changed["cursor"], not since.strip(), is_full, sealed_unread)

    async def _ask_sealed_reader(self, request: ChangedIdsRequest) -> Mapping[str, object]:
        sealed_result = await self.node.read_sealed(request.as_map())
        if sealed_result is None or count_unopened(sealed_result):
            raise _index_is_behind()
        if sealed_result.get("must_run") and sealed_result["unread"]:
            raise BusyError(
                "the node's key has a passphrase, so the node must be running to read records sealed for it",
                hint=translatable("start it with: hamkor run"),
            )
        return sealed_result

    async def _read_states(self, ids: Sequence[bytes]) -> list[StateRow]:
        request = StatesRequest(records=ids, **self.purpose).as_map()
        plain = await self.node.look_up(request, spec_of(StatesRequest.op))
        answer, unopened = await merge_sealed_records(self.node, request, plain, count=count_unopened)
        if unopened:
            raise _index_is_behind()
        return cast("StatesAnswer", answer)["rows"]

    def _request(self, since: str, touched: Sequence[bytes] = ()) -> ChangedIdsRequest:
        return ChangedIdsRequest(
            since=since, types=self.types, unexpired=self.unexpired, limit=self.limit, touched=touched, **self.purpose
        )


async def follow_wanted_list(node: Backend) -> None:
    """Bring the node's list up to date. Raises IndexBehindError and BusyError as the feed does."""
    reader, kept = _make_list_reader(node), node.desk.wanted_list
    while True:
        page, rows = await reader.read_page(cursor := kept.cursor)
        if cursor == kept.cursor:  # or another request has been quicker
            kept.take(rows, page.cursor, is_reset=page.is_reset)
            if not page.is_full:
                return


async def is_wanted_list_far_behind(node: Backend) -> bool:
    """Return whether so many alerts have changed that the node's list needs a new index."""
    return (await _make_list_reader(node).list_ids(node.desk.wanted_list.cursor)).is_full


def _make_list_reader(node: Backend) -> FeedReader:
    return FeedReader(node, {"why": "the list is not shown"}, ("alert",), unexpired=True, limit=UNINDEXED_MAX)


def _index_is_behind() -> IndexBehindError:
    return IndexBehindError("the search index is catching up; try again in a while")
