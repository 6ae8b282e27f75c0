"""Searches for a name that the running node must not learn, because it stands in a record that the node cannot read.

This process reads the node's index from its file, and decrypts the sealed records with the officer's own key.
"""

from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager

from keys.paths import is_file
from ledger.entries.in_memory import InMemory
from ledger.search.sqlite.projection import MemoryIndex
from node.api.masking import content_rows, hide_or_collect
from node.api.request import purpose_of
from node.app.core.session import Session
from node.app.core.store import open_reader
from node.app.reading.purpose import log_reading, reader
from node.app.reading.sealed import note_or_hide
from node.client import Node
from node.client.local_index import open_node_index
from node.client.sealed_access import DecryptedView, fetch
from node.home.layout import is_closed
from node.requests.router import RequestRouter
from protocol.codec import Value


class PrivateSearch:
    """Answers requests for records. The node is asked only to log the reading of marked matches.

    `has_plain_records` is False if this account may not open the node's files, and so searches only sealed records.
    """

    def __init__(
        self, session: Session, node: Node, plain: RequestRouter, view: DecryptedView | None, *, has_plain_records: bool
    ) -> None:
        self._session = session
        self._node = node
        self._plain = plain
        self._view = view
        self.has_plain_records = has_plain_records
        self.coverage = node.coverage

    def ask(self, op: str, **fields: Value) -> Value:
        request = {"op": op, **fields}
        answer, sealed_rows = self._plain.look_up(request), []
        if self._view is not None:
            answer = self._view.joined(request, answer, self._plain.look_up)
            sealed_rows = self._view.decrypted_rows(request, answer)
            note_or_hide(self._session, self._node, self._view, request, sealed_rows)
        plain_rows = [row for row in content_rows(op, answer) if not any(row is other for other in sealed_rows)]
        marked_ids = hide_or_collect(request, plain_rows)
        has_compared = "sought" in request and isinstance(answer, dict) and answer.get("searched")
        if marked_ids or has_compared:
            log_reading(
                self._session, self._node, marked_ids, purpose_of(request), is_private=bool(request.get("is_private"))
            )
        return answer


@contextmanager
def open_private_search(session: Session, node: Node) -> Iterator[PrivateSearch]:
    """Open the plain records, and the sealed ones if the officer's key is open. Cost: decrypts all that it can."""
    home, signer = session.home, reader(session)
    sealed = fetch(home, node, None if signer else ())
    view = sealed.open(signer) if signer is not None and sealed.entries else None
    with ExitStack() as stack:
        has_access = not is_closed(home) and is_file(home.search_path)
        if has_access:
            ledger = stack.enter_context(open_reader(home))
            plain = RequestRouter(ledger, stack.enter_context(closing(open_node_index(home, ledger))))
        else:
            no_entries = InMemory(sealed.charter_file, sealed.charter, sealed.held.people.authority)
            plain = RequestRouter(no_entries, stack.enter_context(closing(MemoryIndex())))
        yield PrivateSearch(session, node, plain, view, has_plain_records=has_access)
