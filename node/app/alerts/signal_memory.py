"""Remembers, beside an officer's key, which signals they were told of, and when each card last rang. It has no text.

The limit on rings is kept here, so it holds for all of the officer's devices and across restarts.
"""

from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import asdict, dataclass, field, replace
from threading import Lock
from typing import Final

from keys.patterns import LazyPattern
from node.app.alerts.ring_limit import may_ring
from node.app.core.officer_files import own_file, read_own, write_own
from node.app.core.session import Session
from protocol import list_limits
from protocol.codec import Value

_NAME: Final = LazyPattern(r"signal ([0-9a-f]{16})((?: [0-9a-f]{16}:[0-9]{1,18})+)")
_WRITING: Final = Lock()

type Places = Mapping[str, int]  # as in `HeardSignal`


@dataclass(frozen=True, slots=True)
class RememberedSignalCard:
    noticed: Places = field(default_factory=dict)
    dismissed: Places = field(default_factory=dict)
    printed: Places = field(default_factory=dict)  # by `hamkor news`, which shows everything once
    ring_count: int = 0
    rang_ms: int = 0
    is_ringing: bool = False  # the card has stayed since its last ring
    needs_key: bool = True  # it was never seen without the officer's key
    rung: Places = field(default_factory=dict)  # what its rings were for. Any other signal is owed one

    def with_news(self, places: Places, now_ms: int) -> "RememberedSignalCard":
        """Return the card with the signals that it has now. It rings if one is owed that, and the pause is over."""
        card = replace(self, noticed=join_places(self.noticed, places))
        if not is_beyond(places, join_places(self.rung, self.dismissed)) or not may_ring([self.rang_ms], now_ms):
            return card
        rung = join_places(self.rung, places)
        return replace(card, rung=rung, ring_count=self.ring_count + 1, rang_ms=now_ms, is_ringing=True)


type SignalMemory = dict[str, RememberedSignalCard]  # by the card's key, the least recently changed first


def is_beyond(places: Places, known: Places) -> bool:
    """Return whether a signal comes after all those that are known."""
    return any(seq > known.get(name, -1) for name, seq in places.items())


def join_places(*all_places: Places) -> dict[str, int]:
    joined: dict[str, int] = {}
    for name, seq in (place for places in all_places for place in places.items()):
        joined[name] = max(seq, joined.get(name, seq))
    return joined


def name_signal_card(key: str, places: Places) -> str:
    """Return what `dismiss_signals` takes. It names the signals that were shown, so that a later one is not lost."""
    return " ".join(["signal", key, *(f"{name}:{seq}" for name, seq in sorted(places.items()))])


def read_signal_memory(session: Session) -> SignalMemory:
    """Return what is remembered. Damaged rows are left out, so their signals get a card again."""
    stored = read_own(own_file(session, "signals"))
    return {key: card for key, raw in stored.items() if (card := _parse_card(raw))}


@contextmanager
def changing_signal_memory(session: Session) -> Iterator[SignalMemory]:
    """Provide the memory to a block that asks the node nothing, and save it if the block has changed it."""
    with _WRITING:
        before = read_signal_memory(session)
        memory = dict(before)
        yield memory
        if memory != before:
            by_age = sorted(memory.items(), key=lambda row: row[1] != before.get(row[0]))
            kept_cards = by_age[-list_limits.PAGE_DISMISSED_ALERTS :]
            write_own(own_file(session, "signals"), {key: asdict(card) for key, card in kept_cards})


def dismiss_signals(session: Session, names: Iterable[str]) -> None:
    """Remember that the officer has seen these cards. Names of any other form are ignored."""
    with changing_signal_memory(session) as memory:
        for match in filter(None, map(_NAME.fullmatch, names)):
            if (card := memory.get(match[1])) is None:
                continue
            shown_seqs = {name: int(seq) for name, _colon, seq in (word.partition(":") for word in match[2].split())}
            noticed_seqs = {
                name: min(seq, card.noticed[name]) for name, seq in shown_seqs.items() if name in card.noticed
            }
            memory[match[1]] = replace(card, dismissed=join_places(card.dismissed, noticed_seqs), is_ringing=False)


def _parse_card(raw: Value) -> RememberedSignalCard | None:
    stored = raw if isinstance(raw, dict) else {}
    match stored:
        case {"ring_count": int() as count, "rang_ms": int() as rang_ms, "is_ringing": rings, "needs_key": needs_key}:
            noticed, dismissed, printed = map(_parse_places, map(stored.get, ("noticed", "dismissed", "printed")))
            rung = _parse_places(stored["rung"]) if "rung" in stored else noticed  # version 0.7 owed no rings
            return RememberedSignalCard(noticed, dismissed, printed, count, rang_ms, bool(rings), bool(needs_key), rung)
        case _:
            return None


def _parse_places(raw: Value) -> Places:
    return {name: seq for name, seq in raw.items() if isinstance(seq, int)} if isinstance(raw, dict) else {}
