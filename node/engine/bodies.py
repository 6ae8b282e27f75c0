"""Chooses whom to ask for missing bodies, so that no relay can withhold them (SPEC.md 6.3). No I/O, no clock.

All missing bodies are in one list, in order of arrival. Each link has a cursor in it. One link is asked at a time, the
least recently asked first, and only for the bodies still missing. The peer that sent an entry without its body is not
asked for it at first.

A body that arrives late is forwarded to the peers that may lack it (`_hand_on` in `engine.py`). A peer that was asked
for the whole list is asked again, since it may have received more, after an interval that doubles up to a day. So a
body that nobody has costs less and less.
"""

from collections.abc import Container
from dataclasses import dataclass
from typing import Final

from keys.signing import PublicKey
from ledger.entries.ingest import Outcome
from ledger.entries.late_bodies import wanted
from ledger.entries.ledger import Ledger
from node.engine.settings import MS, EngineSettings
from protocol.message import Want

_AGAIN_NS: Final = 60 * 10**9  # until a link is asked for the second time
_AGAIN_NS_MAX: Final = 86_400 * 10**9


@dataclass(slots=True)
class _Place:
    """How far a link was asked."""

    at: int = 0  # number of the next missing body
    wait_ns: int = _AGAIN_NS
    again_ns: int | None = None  # mono: when to begin anew
    asked_ns: int = 0


@dataclass(slots=True)
class _Asked:
    """The open request to one link."""

    peer: PublicKey
    logs: set[PublicKey]  # that it has not sent yet
    start: int  # number of the first missing body among them
    gave: bool = False  # some of the bodies


class Bodies:
    """The requests for missing bodies. Memory is bounded by the number of links."""

    def __init__(self, ledger: Ledger, settings: EngineSettings) -> None:
        self._ledger = ledger
        self._wait_ns = settings.want_wait_ms * MS
        self._news_wait_ns = 2 * settings.tell_wait_ms * MS  # mostly another link brings the entry, too, and its body
        self._places: dict[PublicKey, _Place] = {}
        self._asked: _Asked | None = None
        self._next_ns = 0  # mono: nobody is asked before

    def size(self) -> int:
        """How many things are held."""
        return len(self._places) + (len(self._asked.logs) if self._asked else 0)

    def linked(self, peer: PublicKey) -> None:
        """A link is up."""
        self._places[peer] = _Place()

    def forget(self, peer: PublicKey) -> None:
        """The link is gone."""
        self._places.pop(peer, None)
        if self._asked is not None and self._asked.peer == peer:
            self._asked, self._next_ns = None, 0

    def brought(self, peer: PublicKey, outcome: Outcome, mono_ns: int) -> set[PublicKey]:
        """Note what a link sent. Returns the logs that it sent because it was asked for bodies in them."""
        place = self._places.get(peer)
        if outcome.bare is not None:
            first, end = outcome.bare
            if place is not None and place.at == first:
                self._go_on(place, end, mono_ns)
            self._next_ns = max(self._next_ns, mono_ns + self._news_wait_ns)
        asked = self._asked
        if asked is None or place is None or asked.peer != peer:
            return set()
        late = {stretch.key for stretch in outcome.late}
        came = asked.logs & late.union(outcome.repeated)
        asked.logs -= came
        asked.gave = asked.gave or not late.isdisjoint(came)
        if came and not asked.logs:
            place.at = min(place.at, asked.start) if asked.gave else place.at  # it may have sent a part of it
            self._asked, self._next_ns = None, mono_ns
        return came

    def due_ns(self) -> int | None:
        """When somebody is to be asked, mono; None: there is nothing to ask for, or nobody."""
        times = [
            0 if place.at < self._ledger.wanted else place.again_ns
            for place in self._places.values()
            if place.at < self._ledger.wanted or place.again_ns is not None
        ]
        return max(self._next_ns, min(time for time in times if time is not None)) if times else None

    def ask(self, mono_ns: int, busy: Container[tuple[PublicKey, PublicKey]]) -> tuple[PublicKey, Want] | None:
        """The peer to ask now, and for what. busy: the logs being fetched on each link; a want would cancel that."""
        for place in self._places.values():
            if place.again_ns is not None and place.again_ns <= mono_ns:
                place.at, place.again_ns = 0, None
        self._asked = None
        for peer, place in sorted(self._places.items(), key=lambda item: (item[1].asked_ns, item[0])):
            if place.at >= self._ledger.wanted:
                continue
            start = place.at
            spans, after = wanted(self._ledger, start)
            if any((peer, key) in busy for key, _, _ in spans):
                continue
            self._go_on(place, after, mono_ns)
            if spans:
                place.asked_ns = mono_ns
                self._asked = _Asked(peer, {key for key, _, _ in spans}, start)
                self._next_ns = mono_ns + self._wait_ns
                return peer, Want(tuple(spans))
        self._next_ns = mono_ns + self._wait_ns
        return None

    def _go_on(self, place: _Place, at: int, mono_ns: int) -> None:
        """Move a link's cursor to `at`. At the end of the list, schedule the next full round if none is scheduled.

        This also applies if nothing is wanted now: a log with missing bodies may start to count later.
        """
        place.at = at
        if at >= self._ledger.wanted > 0 and place.again_ns is None:
            place.again_ns = mono_ns + place.wait_ns
            lacks = wanted(self._ledger, 0)[0]
            place.wait_ns = min(2 * place.wait_ns, _AGAIN_NS_MAX) if lacks else _AGAIN_NS
