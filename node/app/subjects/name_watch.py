"""Watches a name together with the person's other names, which may become known while the watch runs.

The node streams the matches of the name itself. It must not learn every other name, so those are looked up again
whenever something has happened to any record.
"""

from collections.abc import Iterator
from queue import Empty, Queue
from threading import Thread
from typing import Final

from node.api.arguments import LIMIT_MAX
from node.api.calls.news import NewsRequest
from node.api.calls.search import IndexLagItem, SearchMatch, WatchRequest
from node.api.calls.states import StateRow, StatesRequest
from node.api.request import Purpose, follow, send
from node.app.core.interaction import notify
from node.app.core.session import Session
from node.app.reading.reader import ReadingNode
from node.app.subjects.identity import Likeness, Subject, judge_match, mentions_in
from node.app.subjects.linked_records import LinkedRecord
from node.app.subjects.other_names import follow_query, read_name_query
from node.client import Node, running_node
from node.requests.readings.access import Access
from node.requests.watched_records import WatchedRecords
from node.system.clock import mono_ns
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value
from protocol.frame import Run

type WatchEvent = SearchMatch | IndexLagItem | LinkedRecord[SearchMatch]
_TICK_S: Final = 1
_TICK: Final[dict[str, Value]] = {"tick": True}


def watch_query(session: Session, node: Node, query: str) -> Iterator[WatchEvent]:
    """Yield the items of a `WatchRequest` and, for a name, each record that its other names newly lead to."""
    request = WatchRequest(words=query, tell_behind=True, **session.purpose())
    if not node.running or (name_query := read_name_query(query)) is None:
        yield from follow(node, request)
        return
    session.memory.asks_to_open = False  # a stream never prompts
    other_names = _OtherNamesWatch(session, ReadingNode(session, node), query, name_query[0])
    for event in follow(ReadingNode(session, _TickingNode(running_node(session.home, node.coverage))), request):
        if event is _TICK:
            yield from other_names.list_news()
        else:
            yield event


class _OtherNamesWatch:
    """Remembers what a name's other names have led to so far."""

    def __init__(self, session: Session, node: ReadingNode, query: str, subject: Subject) -> None:
        self._session = session
        self._node = node
        self._query = query
        self._subject = subject
        self._watched = WatchedRecords(Access(has_purpose=bool(session.purpose())))
        self._said: set[str] = set()
        self._member_ids: set[bytes] = set()
        self._cursor = send(node, NewsRequest(since="1h", limit=1, plain=True))["cursor"]
        self._known = {_identify(record) for record in self._look_up()}
        self._causes = self._load_public_causes()

    def list_news(self) -> Iterator[WatchEvent]:
        """Yield the new records under other names, and the changes to those that were yielded before."""
        if not self._has_anything_happened():
            return
        records = self._look_up()
        known_records, self._known = self._known, {_identify(record) for record in records}
        changes = self._watched.find_changes(self._load_states(self._watched.all_ids(), self._session.purpose()))
        new_records = [record for record in reversed(records) if _identify(record) not in known_records]
        self._watched.add_matches(record.row for record in new_records)
        self._causes = self._load_public_causes()
        yield from changes
        yield from new_records

    def _has_anything_happened(self) -> bool:
        """Return whether a record has changed. A look-up may itself be logged, which must not lead to the next."""
        news = send(self._node, NewsRequest(after=self._cursor, limit=1, plain=True))
        if news["cursor"] == self._cursor and not news["rows"]:  # an alert may be indexed out of turn
            return False
        self._session.memory.opened.clear()
        news = send(self._node, NewsRequest(after=self._cursor, limit=1))
        self._cursor = news["cursor"]
        return bool(news["rows"]) or self._load_public_causes() != self._causes

    def _look_up(self) -> list[LinkedRecord[SearchMatch]]:
        """Return the records under the other names that the node's stream lacks, and say which names those are."""
        followed = follow_query(self._session, self._node, self._query, with_cases=False)
        self._member_ids = {bytes.fromhex(member.record["id"]) for member in followed.group.members}
        notices = [Notice(_("also watched: {name}").format(name=name.label)) for name in followed.group.names]
        notices += followed.list_notices()
        for notice in notices:
            if notice.text not in self._said:
                notify(notice)
        self._said = {notice.text for notice in notices}
        return [record for record in followed.records if not self._is_streamed(record.row)]

    def _is_streamed(self, row: SearchMatch) -> bool:
        likeness = judge_match(self._subject, row, [*mentions_in(row["fields"])])
        return likeness >= (Likeness.SAME if self._subject.year else Likeness.IN_TEXT)

    def _load_public_causes(self) -> dict[str, str]:
        """Return why each record does not stand. An erasure or a revocation changes that, but is not in the news."""
        return {row["id"]: row["cause"] for row in self._load_states(self._watched.all_ids() | self._member_ids, {})}

    def _load_states(self, ids: set[bytes], purpose: Purpose) -> list[StateRow]:
        records = sorted(ids)
        batches = (records[start : start + LIMIT_MAX] for start in range(0, len(records), LIMIT_MAX))
        return [row for batch in batches for row in send(self._node, StatesRequest(records=batch, **purpose))["rows"]]


def _identify(record: LinkedRecord[SearchMatch]) -> tuple[str, bool]:
    """Return what makes a record news. It is news again when its tie becomes disputed, or ceases to be."""
    return record.row["id"], record.is_disputed


class _TickingNode:
    """A node whose streams also have `_TICK` every second. Only the waiting is done in another thread."""

    def __init__(self, node: Node) -> None:
        self._node = node
        self.running = node.running
        self.coverage = node.coverage

    def ask(self, op: str, **fields: Value) -> Value:
        return self._node.ask(op, **fields)

    def submit(self, run: Run) -> Value:
        return self._node.submit(run)

    def follow(self, op: str, **fields: Value) -> Iterator[Value]:
        items: Queue[Value | Exception] = Queue(1)
        Thread(target=_pass_on, args=(self._node.follow(op, **fields), items), daemon=True).start()
        next_tick_ns = 0
        while True:
            if mono_ns() >= next_tick_ns:
                yield _TICK
                next_tick_ns = mono_ns() + _TICK_S * 10**9
            try:
                streamed = items.get(timeout=_TICK_S)
            except Empty:
                continue
            if isinstance(streamed, StopIteration):
                return
            if isinstance(streamed, Exception):
                raise streamed
            yield streamed


def _pass_on(stream: Iterator[Value], items: "Queue[Value | Exception]") -> None:
    """Put a stream's items into a queue, and at last the exception that ended it."""
    try:
        while True:
            items.put(next(stream))
    except Exception as error:  # the reading thread raises it
        items.put(error)
