"""Adds to the change feed what only the officer's key decrypts. Other systems store it, so it must be asked for."""

from functools import partial
from hashlib import sha256
from typing import Final, cast

from ledger.search.changes import ChangeFinder, ChangePage, Selection, find_dependents
from node.api.arguments import LIMIT_MAX, Request
from node.api.calls.changes import ChangedRecord, Page
from node.api.calls.states import StatesRequest
from node.api.feed_cursor import Cursor, format_cursor, parse_cursor, split_own_cursor
from node.api.request import send
from node.app.core.session import Session
from node.app.reading.purpose import ask_again
from node.app.reading.reader import ReadingNode
from node.client import Node, changes, running_node
from node.client.sealed_access import DecryptedView
from node.client.sealed_cache import DecryptedCache, OutdatedError
from node.requests.feed.answers import change_of
from node.system.clock import wall_ms

_WAIT_S_MAX: Final = 1  # the node does not know when the officer's own records change
_DIGEST_CHARS: Final = 16
type _CountedAs = dict[bytes, bytes]  # a second report -> the one that counts


class OwnChanges:
    """The feed as the officer reads it."""

    def __init__(self, session: Session, selection: Selection) -> None:
        self._session, self._selection = session, selection
        self._why = session.purpose().get("why", "")
        self._key = session.signer(session.key[0])[0]
        self._cache: DecryptedCache | None = None

    def read_page(self, node: Node, since: str, wait_s: float) -> Page:
        """Return the next page. If the node has nothing new, wait a part of `wait_s` for it."""
        node_cursor, joint, own_cursor = split_own_cursor(since)
        page = changes(node, node_cursor, types=self._selection.types, why=self._why, wait_s=min(wait_s, _WAIT_S_MAX))
        view = self._decrypt(node)
        finder = ChangeFinder(view.desk.ledger, view.desk.index, self._selection)
        position = None if page["reset"] else parse_cursor(own_cursor).plain
        if (own_page := finder.next_page(position, wall_ms(), LIMIT_MAX)) is None:
            return self.read_page(node, "", 0)
        if position is None or own_page.touched or any(row.get("type") == "seizure" for row in page["rows"]):
            own_seconds, nodes_seconds = self._find_second_reports(node, view)
            own_digest, nodes_digest = _digest(own_seconds), _digest(nodes_seconds) if nodes_seconds else ""
            # Which of the reports have changed is not known, so all come again.
            if nodes_digest != joint[_DIGEST_CHARS:] and node_cursor and not page["reset"]:
                return self.read_page(node, "", 0)
            if own_digest != joint[:_DIGEST_CHARS] and position is not None:
                own_page = finder.next_page(None, wall_ms(), LIMIT_MAX) or own_page
            joint = own_digest + nodes_digest
            for row in page["rows"]:
                if counted := nodes_seconds.get(bytes.fromhex(row["id"])):
                    row["counted_as"] = counted.hex()
        return {
            **page,
            "rows": [*page["rows"], *self._read_rows(node, view, own_page)],
            "cursor": f"{page['cursor']}+{joint}+{format_cursor(Cursor(own_page.position))}",
            "more": page["more"] or own_page.is_full,
        }

    def _decrypt(self, node: Node) -> DecryptedView:
        """Return all that the key decrypts now. Only what has arrived since the last call is decrypted, if possible."""
        home = self._session.home
        while True:
            if self._cache is None:
                self._cache = DecryptedCache(home, running_node(home) if node.running else node, self._key)
            try:
                return self._cache.catch_up(alerts_first=False)
            except OutdatedError:
                self._cache = None

    def _find_second_reports(self, node: Node, view: DecryptedView) -> tuple[_CountedAs, _CountedAs]:
        """Return the reports that count as another: the officer's own, and those of which the node cannot know it."""
        purpose = cast("Request", self._session.purpose())
        own_seconds, nodes_seconds = {}, {}
        for report, counted in view.count_elsewhere(partial(ask_again, self._session, node), purpose).items():
            if view.opened.ledger.opened(report):
                own_seconds[report] = counted
            else:
                nodes_seconds[report] = counted
        return own_seconds, nodes_seconds

    def _read_rows(self, node: Node, view: DecryptedView, page: ChangePage) -> list[ChangedRecord]:
        """Return the rows of the officer's own page, after logging the reading of marked ones or hiding them."""
        session, desk = self._session, view.desk
        ids = [*page.older, *find_dependents(page.touched, [(desk.ledger, desk.index)], marked=self._selection.marked)]
        ids = [*dict.fromkeys(ids)]
        session.memory.opened[None] = view
        requests = (
            StatesRequest(records=ids[start : start + LIMIT_MAX], **session.purpose())
            for start in range(0, len(ids), LIMIT_MAX)
        )
        return [change_of(row) for request in requests for row in send(ReadingNode(session, node), request)["rows"]]


def _digest(counted_as: _CountedAs) -> str:
    """Return what a cursor keeps of the second reports, which the node's entries can change too."""
    return sha256(repr(sorted(counted_as.items())).encode()).hexdigest()[:_DIGEST_CHARS]
