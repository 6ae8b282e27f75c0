"""Follows the change feed and the wanted list for a command. The officer signs the readings if their key is open."""

from collections.abc import Callable, Iterator, Sequence
from typing import Final

from keys.errors import BusyError, IndexBehindError
from ledger.search.changes import Selection
from node.api.calls.changes import Page, Wanted
from node.api.feed_cursor import split_own_cursor
from node.api.request import as_value
from node.app.core.interaction import notify
from node.app.core.session import Session
from node.app.feed.own_alerts import OwnAlerts
from node.app.reading.doubts import claim_all_records
from node.app.reading.reader import ReadingNode
from node.client import Node, changes, running_node, wanted
from node.system.clock import mono_ns
from node.text.i18n import _
from node.text.notices import Notice, notice_of
lazy from node.app.feed.own_changes import OwnChanges

_QUIET_S: Final = 10  # how long the node may be away before the person is told
_OWN_ALERTS_S: Final = 1  # between two looks for alerts that the node cannot read


def read_changes(
    session: Session,
    since: str,
    types: Sequence[str],
    *,
    follow: bool,
    with_own: bool = False,
    before_wait: Callable[[], None] = lambda: None,
) -> Iterator[Page]:
    """Yield the pages that are waiting, at least one. With `follow`, go on with each page that has news.

    `with_own` adds the records that only the officer's key decrypts. `before_wait` is called at least every few
    seconds while nothing is new, so that the caller can report new doubts.
    """
    why = session.purpose().get("why", "")

    def read_node_page(node: Node, since: str, wait_s: float) -> Page:
        has_own_rows = bool(split_own_cursor(since)[2])  # they must leave the reader's table
        return changes(node, "" if has_own_rows else since, types=types, why=why, wait_s=wait_s)

    read_page = read_node_page
    if with_own:
        read_page = OwnChanges(session, Selection(types, marked=bool(why))).read_page
    has_more = True
    while has_more:
        with session.node() as node:  # closed before each page is yielded, since its reader may use the node too
            try:
                page = read_page(node, since, 0)
            except BusyError, IndexBehindError:
                if follow and node.running:  # alerts may still come, and the wait below gives the reason
                    break
                raise
        since, has_more = page["cursor"], page["more"]
        if page["rows"] or page["reset"] or not has_more:
            yield page
    while follow:
        before_wait()
        page = _wait_for(session, lambda node: read_page(node, since, _QUIET_S))  # noqa: B023  # called at once
        since = page["cursor"]
        if page["rows"] or page["reset"]:
            yield page


def read_wanted(
    session: Session, *, follow: bool, before_wait: Callable[[], None] = lambda: None, repeats_stale: bool = False
) -> Iterator[Wanted]:
    """Yield the list. With `follow`, yield it again whenever it differs. `before_wait` is as for `read_changes`.

    What only the officer's key decrypts is added only if --key names that key. With `repeats_stale`, the list also
    comes again once the node has been away for a while: a program gets its notices only together with a list.
    """
    why, own_alerts = session.purpose().get("why", ""), OwnAlerts(session)
    with session.node() as node:
        of_node = wanted(node, why=why)
        listed = own_alerts.add_to(node, of_node)
    claim_all_records(session, listed["marked_left_out"])
    yield listed

    def wait(node: Node) -> tuple[Wanted, Wanted]:
        newer = wanted(node, of_node["cursor"], why=why, wait_s=_OWN_ALERTS_S if session.key_option else _QUIET_S)
        if newer is None and not own_alerts.may_have_changed(node):
            session.coverage.add_answer("wanted", as_value({**listed, "not_heard": []}))  # it still holds
            return of_node, listed
        return newer or of_node, own_alerts.add_to(node, newer or of_node)

    is_stale = False
    while follow:
        before_wait()
        before = listed
        try:
            of_node, listed = _wait_for(session, wait, gives_up=repeats_stale and not is_stale, has_warned=is_stale)
        except BusyError, IndexBehindError:
            is_stale = True
            yield listed
            continue
        is_stale = False
        claim_all_records(session, listed["marked_left_out"])
        if any(listed.get(key) != before.get(key) for key in ("targets", "marked_left_out", "closed")):
            yield listed


def _wait_for[Answer](
    session: Session, ask: Callable[[Node], Answer], *, gives_up: bool = False, has_warned: bool = False
) -> Answer:
    """Ask the running node until it answers. It may be restarting, so say once that it does not.

    With `gives_up`, that is said only after a while, as an alarm, and the node's error is then raised.
    """
    deadline_ns = mono_ns() + _QUIET_S * 10**9
    while True:
        try:
            return ask(ReadingNode(session, running_node(session.home, session.coverage), opens_key=False))
        except (BusyError, IndexBehindError) as error:
            if gives_up and mono_ns() < deadline_ns:
                continue
            if not has_warned:
                text = _("nothing new can be shown for now: {why}").format(why=notice_of(error).text)
                notify(Notice(text, is_alarm=gives_up))
            if gives_up:
                raise
            has_warned = True
