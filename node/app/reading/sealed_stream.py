"""Opens sealed entries with the officer's key as they arrive, while a command follows a node that cannot read them.

The key must be unlocked (`hamkor unlock`) or its passphrase given: a stream never prompts.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import cast

from keys.signing import SigningKey
from ledger.compartments.ring import Ring
from node.api.arguments import LIMIT_MAX
from node.api.calls.sealed import UnreadForRequest
from node.api.request import send
from node.app.core.session import Session
from node.app.reading.sealed import note_or_hide
from node.client import Node
from node.client.sealed_access import Mine, fetch
from node.requests.sealed.index import Opened
from node.requests.sealed.merge import joined
from protocol.codec import Value


def following(
    session: Session, node: Node, signer: SigningKey, asked: Mapping[str, Value], told: Iterable[Value]
) -> Iterator[Value]:
    """A node's stream, joined with the entries that only this key opens. asked: the request, with its "op"."""
    own = _Own(session, node, signer, asked)
    for item in told:
        match item:
            case {"unread": list() as arrivals}:
                yield from own.found([one for one in arrivals if isinstance(one, int)])
            case {"kind": "sealed", "arrival": int() as arrival}:
                yield own.entry(cast("dict[str, Value]", item), arrival)
            case _:
                yield item


class _Own:
    """The entries opened so far."""

    def __init__(self, session: Session, node: Node, signer: SigningKey, asked: Mapping[str, Value]) -> None:
        self._session = session
        self._node = node
        self._signer = signer
        self._asked = asked
        self._mine: Mine | None = None
        self._opened: Opened | None = None

    def found(self, arrivals: Collection[int]) -> Iterator[Value]:
        """Yield those of these entries that match the watched query, oldest first."""
        if self._opened is None:  # new steps need their records, so open the older entries first
            self._take(self._unread() - set(arrivals))
        before = self._take(arrivals)
        answer = self._answer({**self._asked, "op": "find", "after": before - 1, "limit": LIMIT_MAX, "why": "own"})
        rows = [{**hit, "sealed": True} for hit in reversed(cast("list[dict[str, Value]]", answer["hits"]))]
        yield from self._disclose(rows)

    def entry(self, row: dict[str, Value], arrival: int) -> Value:
        """An entry of the log, opened, where that can be."""
        if arrival not in self._unread():
            return row
        self._take([arrival])
        found = self._answer({"op": "entries", "ids": [row["id"]]})
        log_page = joined({"op": "log"}, {"entries": [row]}, {"answer": found})
        return next(self._disclose(cast("dict[str, list[dict[str, Value]]]", log_page)["entries"]))

    def _disclose(self, rows: list[dict[str, Value]]) -> Iterator[Value]:
        if self._mine is not None:
            note_or_hide(self._session, self._node, self._mine, self._asked, [row for row in rows if "marked" in row])
        yield from rows

    def _answer(self, question: Mapping[str, Value]) -> dict[str, Value]:
        assert self._opened is not None, "something was taken"
        answer = self._opened.answer(question)
        assert isinstance(answer, dict)
        return answer

    def _unread(self) -> set[int]:
        """The arrivals of entries that the node cannot read, and this key may."""
        return set(send(self._node, UnreadForRequest(key=self._signer.public))["arrivals"])

    def _take(self, arrivals: Collection[int]) -> int:
        """Open these, too; returns how many were open before."""
        sealed = fetch(self._session.home, self._node, sorted(arrivals))
        ring = Ring(self._signer)
        self._mine = Mine(sealed, ring)
        if self._opened is None:
            self._opened = sealed.decrypt(ring)
            return 0
        ledger = self._opened.ledger
        count_before = ledger.arrival()
        sealed.decrypt(ring, self._opened)
        if self._opened.ledger is not ledger:  # a withdrawal has renumbered them; those that just came are the last
            return sum(arrived.arrival < min(arrivals, default=0) for arrived in self._opened.ledger.found())
        return count_before
