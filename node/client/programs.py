"""Typed functions for the programs of an agency. docs/api.md describes each argument.

Every command imports this package, so the request classes are loaded only when a function is called.
"""

from __future__ import annotations

from time import sleep
from typing import TYPE_CHECKING, Final, overload

from keys.errors import BusyError, IndexBehindError
from keys.translatable import translatable
from node.api.request import send
from node.system.clock import mono_ns
lazy from node.api.calls.changes import ChangesRequest, WantedRequest
lazy from node.api.calls.status import StatusRequest

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from node.api.calls.changes import Page, Unchanged, Wanted
    from node.api.calls.status import StatusAnswer
    from node.api.request import Purpose
    from node.client.connection import Node

_POLL_S: Final = 0.25


def status(node: Node) -> StatusAnswer:
    """Return what `hamkor status --json` prints about the node."""
    return send(node, StatusRequest())


def changes(
    node: Node, since: str = "", *, types: Sequence[str] = (), why: str = "", wait_s: float = 0, limit: int = 1000
) -> Page:
    """Return the next page of changed records. If there is none, wait up to `wait_s` for one."""

    def ask(cursor: str) -> Page:
        return send(node, ChangesRequest(since=cursor, types=types, limit=limit, **_purpose(why, "changes")))

    page = _wait(node, ask, since, wait_s, lambda page: bool(page["rows"]) or page["reset"])
    if page["more"] and not page["rows"]:  # the index is catching up, and the caller will ask again at once
        sleep(_POLL_S)
    return page


@overload
def wanted(node: Node, *, why: str = "", wait_s: float = 0) -> Wanted: ...
@overload
def wanted(node: Node, since: str, *, why: str = "", wait_s: float = 0) -> Wanted | None: ...
def wanted(node: Node, since: str = "", *, why: str = "", wait_s: float = 0) -> Wanted | None:
    """Return the targets of all alerts in force.

    With the cursor of an earlier list in `since`, wait up to `wait_s` for an alert to change, and return None if none
    does.
    """

    def ask(cursor: str) -> Wanted | Unchanged:
        return send(node, WantedRequest(since=cursor, **_purpose(why, "wanted")))

    answer = _wait(node, ask, since, wait_s, lambda answer: "targets" in answer)
    return answer if "targets" in answer else None


def _wait[Answer: ("Page", "Wanted | Unchanged")](
    node: Node, ask: Callable[[str], Answer], cursor: str, wait_s: float, has_news: Callable[[Answer], bool]
) -> Answer:
    """Ask until there is news or the time is up. Meanwhile the node may restart, or build its index again."""
    deadline_ns = mono_ns() + wait_s * 10**9
    while True:
        try:
            answer = ask(cursor)
        except BusyError, IndexBehindError:
            if mono_ns() >= deadline_ns or not node.running:
                raise
        else:
            if has_news(answer) or mono_ns() >= deadline_ns:
                return answer
            if not node.running:  # this process has the store open, so nothing could arrive
                hint = translatable("start it with: hamkor run")
                raise BusyError("nothing new arrives while the node is stopped", hint=hint)
            cursor = answer["cursor"]
        sleep(_POLL_S)


def _purpose(why: str, command: str) -> Purpose:
    return {"why": why.strip(), "command": command} if why.strip() else {}
