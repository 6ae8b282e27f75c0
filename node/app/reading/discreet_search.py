"""Searches that go on from what they have found, without telling the node what only the officer's key decrypts."""

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from typing import TYPE_CHECKING

from node.api.calls.rows import RecordRow
from node.api.calls.search import FindRequest
from node.api.request import send
from node.app.core.session import Session
from node.app.reading.linked import RecordLookup, load_linked
from node.app.reading.purpose import reader
from node.app.reading.reader import ReadingNode, fetch_officer_sealed_facts
from node.client import Node
from node.text.i18n import _
lazy from node.app.reading.private_search import open_private_search

if TYPE_CHECKING:
    from node.app.reading.private_search import PrivateSearch


class DiscreetSearch:
    """Chooses who answers a request: the node, or for a secret this process (`private_search.py`).

    With `is_all_secret`, even the first words come from a record that the node cannot read.
    """

    def __init__(self, session: Session, node: Node, at_end: ExitStack, *, is_all_secret: bool) -> None:
        self.session = session
        self.node = node
        self._gaps: dict[str, None] = {}
        self._at_end = at_end
        self._is_all_secret = is_all_secret
        self._private: PrivateSearch | None = None

    def is_secret(self, row: RecordRow) -> bool:
        """Return whether only the officer's key has decrypted a row of the node's answers."""
        own_entries = self.node.own_entries if isinstance(self.node, ReadingNode) else None
        return bytes.fromhex(row["id"]) in (own_entries or ())

    def is_secret_record(self, row: RecordRow) -> bool:
        """Return what `is_secret` would for a row that was read before this search began."""
        if row.get("sealed"):
            load_linked(self.session, self.node, [row["id"]])
        return self.is_secret(row)

    def for_words(self, *, is_secret: bool = False) -> RecordLookup:
        """Return what to ask about a name or a number. A stopped node is this process, and so learns nothing."""
        if not self.node.running or not (is_secret or self._is_all_secret):
            return self.node
        if self._private is None:
            self._private = self._at_end.enter_context(open_private_search(self.session, self.node))
        return self._private

    def for_ids(self, *, is_secret: bool = False) -> RecordLookup:
        """Return what to ask about ids. They name nobody, so the node gets them if only it has the plain records."""
        if self.lacks_plain_records(is_secret=is_secret):
            return self.node
        return self.for_words(is_secret=is_secret)

    def lacks_plain_records(self, *, is_secret: bool) -> bool:
        """Return whether `for_words` searches only sealed records, because this account cannot open the others."""
        target = self.for_words(is_secret=is_secret)
        return self._private is not None and target is self._private and not self._private.has_plain_records

    def add_gap(self, clause: str) -> None:
        """Take note that some records were not searched."""
        self._gaps[clause] = None

    def list_gaps(self) -> list[str]:
        """Return a clause for each kind of records that the searches so far have left out."""
        gaps = [*self._gaps]
        if self._private is not None and not self._private.has_plain_records:
            gaps.append(_("unencrypted records were NOT searched, because the node would learn the name"))
        return gaps


@contextmanager
def open_discreet_search(session: Session, node: Node) -> Iterator[DiscreetSearch]:
    """Provide a search that begins with words which the officer has given to the node anyway."""
    with ExitStack() as at_end:
        yield DiscreetSearch(session, node, at_end, is_all_secret=False)


def has_sealed_entries(session: Session) -> bool:
    """Return whether the node holds any sealed entry at all."""
    with session.node() as node:
        send(node, FindRequest(words="type:alert", limit=1))  # a search waits for the index, and the next request not
        return "count" in fetch_officer_sealed_facts(session, node)


def unlock_for_sealed_records(session: Session) -> None:
    """Open the officer's key now if it hides records from a check. Once signing has opened it, it is too late."""
    if reader(session) is not None:
        return
    with session.node() as node:
        has_sealed_records = bool(fetch_officer_sealed_facts(session, node)["arrivals"])
    if has_sealed_records:
        session.signer(session.key[0])


@contextmanager
def open_search_for_writing(session: Session, *, is_secret: bool) -> Iterator[DiscreetSearch]:
    """Provide a search of the records that the officer reads without a prompt, for a check before signing.

    `is_secret` says that the node cannot read what is being written.
    """
    is_locked = reader(session) is None
    with session.node() as node, ExitStack() as at_end:
        at_end.callback(session.memory.opened.clear)  # what is decrypted now may soon be outdated
        reading_node = node if is_locked else ReadingNode(session, node)
        search = DiscreetSearch(session, reading_node, at_end, is_all_secret=is_secret)
        if is_locked and ((is_secret and node.running) or fetch_officer_sealed_facts(session, node)["arrivals"]):
            search.add_gap(_("your sealed records were NOT searched, because your key is locked"))
            session.writing.has_compared_while_locked = True
        yield search
