"""The cards of the signals that an officer has yet to dismiss.

There is one card for each kind of signal, chain of alerts or request, and writing agency. Further signals update it.
It rings at most once in ten minutes, and what comes meanwhile rings after them. Cards and rings are decided without a
purpose, so they tell nothing of what a marked record says. `reveal_marked` then serves a reader who has one.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from hashlib import sha256
from typing import Final, NotRequired, TypedDict, get_args

from ledger.records.signals import rank_precedence
from node.api.calls.questions import RfiRow
from node.api.calls.rows import Author, Fields
from node.api.calls.states import StateRow
from node.app.alerts.signal_memory import (
    Places,
    RememberedSignalCard,
    SignalMemory,
    changing_signal_memory,
    is_beyond,
    join_places,
    name_signal_card,
    read_signal_memory,
)
from node.app.alerts.signals import NEWS_MS, HeardSignal, Listener, SignalKind, ask_for_signals, hear_signals
from node.app.core.interaction import notify
from node.app.core.officer_files import officer_of, public_key_of
from node.app.core.session import Session
from node.app.reading.reader import ReadingNode
from node.client import Node
from node.system.clock import machine_ms, wall_ms
from node.text.field_lines import fields_of
from node.text.i18n import _, noted
from node.text.notices import Notice
from protocol import list_limits
lazy from node.app.alerts.seizure_matches import count_uncompared_alerts, hear_marked_seizures, hear_seizures

_TITLES: Final = {
    "stopped": noted("TARGET STOPPED"),
    "seen": noted("TARGET SEEN"),
    "sighting": noted("TARGET SEEN OR STOPPED"),
    "comment": noted("URGENT COMMENT"),
    "seizure": noted("TARGET IN A SEIZURE"),
    "request": noted("URGENT REQUEST"),
    "answer": noted("URGENT REQUEST ANSWERED"),
    "withdrawn": noted("REPORT WITHDRAWN"),
    "called_off": noted("URGENT REQUEST CALLED OFF"),
}


class CardEntry(TypedDict):
    """A step or a record on a card."""

    id: str
    author: Author
    time_ms: int
    fields: Fields  # empty if it is masked
    text: str


class CardView(TypedDict):
    """A card for a program."""

    kind: str  # "alert", or a `SignalKind`
    record: str  # the alert or the request
    precedence: str
    masked: bool
    entries: list[CardEntry]  # the latest few, the oldest first
    cause: NotRequired[str]  # of an alert that is no longer in force: why


@dataclass(frozen=True, slots=True)
class SignalCard:
    key: str
    signals: Sequence[HeardSignal]  # those that are not dismissed, the oldest first
    told: RememberedSignalCard
    may_cancel: bool  # the target may have been found, and the officer's unit sent the alert
    is_owed = False  # unlike an alert, it needs no acknowledgement

    @property
    def kind(self) -> SignalKind:
        return self.signals[-1].kind

    @property
    def row(self) -> StateRow | RfiRow:
        return self.signals[-1].record

    @property
    def time_ms(self) -> int:
        return self.signals[-1].entry["time_ms"]

    @property
    def precedence(self) -> str:
        precedence = fields_of(self.row).get("precedence")
        return str(precedence) if rank_precedence(precedence) else ""

    @property
    def version(self) -> str:
        """What changes with each ring, and with nothing else."""
        return sha256(f"{self.key} {self.told.ring_count}".encode()).hexdigest()[:12]

    @property
    def ring(self) -> str:
        """The version for which a device rings once; "" while its ring waits for the pause to end."""
        return self.version if self.told.is_ringing else ""

    @property
    def places(self) -> Places:
        return join_places(*(signal.places for signal in self.signals))

    @property
    def names(self) -> list[str]:
        """What `dismiss` takes for this card."""
        return [name_signal_card(self.key, self.places)]

    @property
    def is_printed(self) -> bool:
        return not is_beyond(self.places, self.told.printed)

    @property
    def is_masked(self) -> bool:
        return bool(self.signals[-1].entry.get("masked"))

    @property
    def title(self) -> str:
        if self.kind == "comment" and self.is_masked:
            return _("COMMENT BY THE SENDER")
        if self.kind == "withdrawn" and self.is_masked:
            return _("REPORT WITHDRAWN OR RESTORED")
        if self.kind == "called_off" and self.is_masked:
            return _("URGENT REQUEST CALLED OFF OR RESTORED")
        if self.kind == "called_off" and self.signals[-1].is_restoring:
            return _("URGENT REQUEST RESTORED")
        if self.signals[-1].is_restoring:
            return _("REPORT RESTORED")
        return _(_TITLES[self.kind])

    @property
    def latest(self) -> Sequence[HeardSignal]:
        """The signals that it shows. The record has the others."""
        return self.signals[-list_limits.CARD_ENTRIES :]

    @property
    def targets(self) -> list[str]:
        """The targets that its latest signals are about."""
        targets = (signal.target or fields_of(signal.entry).get("target") for signal in reversed(self.latest))
        return [*dict.fromkeys(str(target) for target in targets if target)]

    def as_view(self) -> CardView:
        entries: list[CardEntry] = [
            {
                "id": signal.entry["id"],
                "author": signal.entry["author"],
                "time_ms": signal.entry["time_ms"],
                "fields": {**fields_of(signal.entry)},
                "text": signal.text,
            }
            for signal in self.latest
        ]
        return CardView(
            kind=self.kind, record=self.row["id"], precedence=self.precedence, masked=self.is_masked, entries=entries
        )


def load_signal_cards(session: Session, node: Node, unit: str, *, is_shown: bool = True) -> list[SignalCard]:
    """Return the cards of the session's officer, and note which of them ring."""
    listener = Listener(node, unit, public_key_of(officer_of(session)), wall_ms(), {}, is_shown)
    answer = ask_for_signals(listener)
    has_key = isinstance(node, ReadingNode) and node.own_entries is not None
    signals = hear_signals(listener, answer)
    if answer["sent"]:
        signals += hear_seizures(session, listener, answer, has_key=has_key)
    with changing_signal_memory(session) as memory:
        groups = _group_by_card(listener, signals, memory)
        for (key, _kind), group in groups.items():
            memory[key] = _notice(memory.get(key, RememberedSignalCard()), group, has_key=has_key)
        cards = _build_cards(listener, groups, memory)
        if not node.coverage.is_lagging:
            _end_rings(memory, cards, has_key=has_key)
    return cards


def reveal_marked(session: Session, node: Node, unit: str, cards: Sequence[SignalCard]) -> list[SignalCard]:
    """Return the cards as they would be if nothing were marked, in a logged reading. Without a purpose, do nothing."""
    if not session.purpose():
        return [*cards]
    listener = Listener(node, unit, public_key_of(officer_of(session)), wall_ms(), session.purpose())
    masked_keys = {card.key for card in cards if card.is_masked}
    answer = ask_for_signals(listener if masked_keys else replace(listener, purpose={}))
    signals = hear_signals(listener, answer) if masked_keys else []
    signals = [signal for signal in signals if _key_of(signal) in masked_keys]
    if answer["sent"]:
        signals += hear_marked_seizures(session, listener, answer["sent"])
    memory = read_signal_memory(session)
    revealed = _build_cards(listener, _group_by_card(listener, signals, memory), memory)
    return [*(card for card in cards if card.key not in masked_keys), *revealed]


def notify_of_uncompared(session: Session, node: Node, unit: str) -> None:
    """Say so if new seizures get no cards for the unit's marked alerts. That never depends on what those say."""
    if session.purpose():
        return
    listener = Listener(node, unit, public_key_of(officer_of(session)), wall_ms(), {}, is_shown=False)
    sent_ids = ask_for_signals(listener)["sent"]
    if sent_ids and (count := count_uncompared_alerts(listener, sent_ids)):
        text = _("your marked alerts that were NOT compared with new seizures: {count}").format(count=count)
        notify(Notice(text, _("add --why TEXT to include them"), kind="not_compared"))


def mark_printed(session: Session, cards: Iterable[SignalCard]) -> None:
    """Remember that the terminal has shown these cards. They stay on the officer's screens."""
    with changing_signal_memory(session) as memory:
        for card in cards:
            remembered_card = memory.get(card.key, RememberedSignalCard())
            memory[card.key] = replace(remembered_card, printed=join_places(remembered_card.printed, card.places))


def _key_of(signal: HeardSignal) -> str:
    """Return the key of a signal's card. It is the same with and without a purpose."""
    entry = signal.entry
    kind = "sighting" if entry["marked"] and entry["type"] == "sighting" else signal.kind
    return sha256(f"{kind} {signal.first_id} {entry['author']['agency']}".encode()).hexdigest()[:16]


def _may_rely_on(listener: Listener, withdrawal: HeardSignal, memory: SignalMemory) -> bool:
    """Return whether the officer has had a card for what is withdrawn. If that is masked, any of its agency will do."""
    signal, alert = withdrawal.taken_back, withdrawal.record
    may_be_stop = alert["type"] == "alert" and (signal is None or signal.kind == "stopped")
    if may_be_stop and listener.has_sent(alert) and listener.now_ms - withdrawal.entry["time_ms"] < NEWS_MS:
        return True  # a look-up shows a stop too, and its sender may have cancelled the alert for it
    if signal is not None:
        return not is_beyond(signal.places, memory.get(_key_of(signal), RememberedSignalCard()).noticed)
    return any(_key_of(replace(withdrawal, kind=kind)) in memory for kind in get_args(SignalKind.__value__))


def _group_by_card(
    listener: Listener, signals: Iterable[HeardSignal], memory: SignalMemory
) -> dict[tuple[str, str], list[HeardSignal]]:
    """Return the signals by their card's key and their kind, the oldest first."""
    groups: dict[tuple[str, str], list[HeardSignal]] = {}
    for signal in sorted(signals, key=lambda signal: (signal.entry["time_ms"], signal.entry["id"])):
        if signal.kind != "withdrawn" or _may_rely_on(listener, signal, memory):
            groups.setdefault((_key_of(signal), signal.kind), []).append(signal)
    return groups


def _notice(told: RememberedSignalCard, signals: Sequence[HeardSignal], *, has_key: bool) -> RememberedSignalCard:
    places = join_places(*(signal.places for signal in signals))
    told = told.with_news(places, machine_ms())
    return replace(told, needs_key=told.needs_key and has_key)


def _build_cards(
    listener: Listener, groups: dict[tuple[str, str], list[HeardSignal]], memory: SignalMemory
) -> list[SignalCard]:
    cards = []
    for (key, kind), signals in groups.items():
        remembered_card = memory.get(key, RememberedSignalCard())
        if waiting := [signal for signal in signals if is_beyond(signal.places, remembered_card.dismissed)]:
            may_cancel = kind in ("stopped", "seizure") and listener.has_sent(waiting[-1].record)
            may_cancel = may_cancel and not all(signal.is_of_former_target for signal in waiting)
            cards.append(SignalCard(key, waiting, remembered_card, may_cancel))
    return cards


def _end_rings(memory: SignalMemory, cards: Iterable[SignalCard], *, has_key: bool) -> None:
    """End the ring of each card that has gone, or else whoever withdraws and restores an entry could ring at will."""
    present_keys = {card.key for card in cards}
    for key in memory.keys() - present_keys:
        if has_key or not memory[key].needs_key:
            memory[key] = replace(memory[key], is_ringing=False)
