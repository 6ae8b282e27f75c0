"""Lists the ids of the changed records in one ledger. The process that holds the decrypted entries runs this too."""

from collections.abc import Sequence
from typing import Final, TypedDict

from ledger.entries.in_memory import InMemory
from ledger.entries.ledger import Ledger
from ledger.search.changes import ChangeFinder, Selection, find_dependents
from node.api.arguments import LIMIT_MAX, RowLimit
from node.api.feed_cursor import Cursor, format_cursor, parse_cursor
from node.api.request import NodeRequest
from node.requests.core.sources import Handlers, Sources
from node.requests.readings.access import Access
lazy from ledger.search.sqlite.sqlite_index import SearchIndex


class ChangedIds(TypedDict):
    """One page of one ledger's changes."""

    older: list[bytes]
    touched: list[bytes]  # by new entries, or through links by those
    cursor: str  # the request's, with this ledger's position moved on
    is_full: bool


class ChangedIdsRequest(NodeRequest[ChangedIds | None]):
    """The first step of "changes" and "wanted". It is never sent over the socket. None says to start again."""

    op = "changes"
    since: str = ""
    types: Sequence[str] = ()
    unexpired: bool = False
    limit: RowLimit = LIMIT_MAX
    touched: Sequence[bytes] = ()  # in the other ledger

    def selection(self, access: Access) -> Selection:
        return Selection(self.types, marked=access.has_purpose, unexpired=self.unexpired)


def list_changed_ids(
    sources: Sources, request: ChangedIdsRequest, beside: Sequence[tuple[Ledger, SearchIndex]] = ()
) -> ChangedIds | None:
    """Return the next page. For decrypted entries, `beside` has the plain ledger, so that links are followed there."""
    ledger, index, cursor = sources.ledger, sources.index, parse_cursor(request.since)
    is_sealed = isinstance(ledger, InMemory)
    selection = request.selection(sources.access)
    finder = ChangeFinder(ledger, index, selection)
    page = finder.next_page(cursor.sealed if is_sealed else cursor.plain, sources.clock(), request.limit)
    if page is None:
        return None
    touched = find_dependents([*request.touched, *page.touched], [(ledger, index), *beside], marked=selection.marked)
    cursor = Cursor(cursor.plain, page.position) if is_sealed else Cursor(page.position, cursor.sealed)
    return {"older": [*page.older], "touched": [*touched], "cursor": format_cursor(cursor), "is_full": page.is_full}


_HANDLER: Final = ChangedIdsRequest.answered_by(list_changed_ids)[1]
HANDLERS: Handlers = [("changes", _HANDLER), ("wanted", _HANDLER)]
