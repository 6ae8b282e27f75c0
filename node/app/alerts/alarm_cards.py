"""All of an officer's cards, in the order of precedence. Every screen, ring and program takes them from here."""

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from ledger.records.signals import rank_precedence
from node.app.alerts.alert_card_changes import AlertCardChange, load_card_change
from node.app.alerts.alert_cards import AlertCard, AlertCards, load_alert_cards, reveal_marked_alerts
from node.app.alerts.alert_memory import dismiss_alarm_cards
from node.app.alerts.signal_cards import (
    CardEntry,
    CardView,
    SignalCard,
    load_signal_cards,
    notify_of_uncompared,
    reveal_marked,
)
from node.app.alerts.signal_memory import dismiss_signals
from node.app.core.session import Session
from node.app.reading.reader import ReadingNode
from node.client import Node
from node.text.field_lines import fields_of
from node.text.summaries import row_text
from protocol import list_limits

type AlarmCard = AlertCard | SignalCard


class AlarmCards(NamedTuple):
    cards: list[AlarmCard]
    alerts: AlertCards  # those of them that are of alerts, with all else that waits for the unit
    changes: Mapping[str, AlertCardChange] = {}  # by the id of an alert; see `with_changes`

    @property
    def rings(self) -> list[str]:
        """For each card, the version for which a device rings once, or "" if it must not ring."""
        return [card.ring for card in self.cards]

    @property
    def unlisted(self) -> int:
        return self.alerts.unlisted


def load_alarm_cards(
    session: Session, node: Node, unit: str, *, is_shown: bool = True, has_key: bool = True
) -> AlarmCards:
    """Return the cards of the session's officer. The arguments are those of `load_alert_cards`."""
    alerts = load_alert_cards(session, node, unit, is_shown=is_shown, has_key=has_key)
    cards: list[AlarmCard] = [*alerts.cards, *load_signal_cards(session, node, unit, is_shown=is_shown)]
    return AlarmCards(in_order_of_precedence(cards), alerts)


def with_marked_alerts(session: Session, node: Node, officer_cards: AlarmCards) -> AlarmCards:
    """Add the content of marked alerts and of their signals, if the session has a purpose."""
    signal_cards = [card for card in officer_cards.cards if isinstance(card, SignalCard)]
    if any(card.is_masked for card in signal_cards):
        revealed = reveal_marked(session, node, officer_cards.alerts.request.unit, signal_cards)
        # A marked seizure's match has no card without a purpose, so the first screen lists it by itself.
        signal_cards = [card for card in revealed if card.kind != "seizure" or card in signal_cards]
    cards: list[AlarmCard] = [*reveal_marked_alerts(session, node, officer_cards.alerts), *signal_cards]
    return officer_cards._replace(cards=in_order_of_precedence(cards))


def with_changes(node: Node, officer_cards: AlarmCards) -> AlarmCards:
    """Add what has happened to each alert whose card a screen has room for. A ring needs none of it."""
    shown_cards = officer_cards.cards[: list_limits.PAGE_ALARMS]
    changes = {card.row["id"]: load_card_change(node, card) for card in shown_cards if isinstance(card, AlertCard)}
    return officer_cards._replace(changes=changes)


def load_revealed_alarm_cards(session: Session, node: Node, unit: str) -> list[AlarmCard]:
    """Return the cards for a reader who may have a purpose, and whom nothing rings."""
    notify_of_uncompared(session, node, unit)
    signal_cards = reveal_marked(session, node, unit, load_signal_cards(session, node, unit))
    alert_cards = reveal_marked_alerts(session, node, load_alert_cards(session, node, unit))
    cards: list[AlarmCard] = [*alert_cards, *signal_cards]
    return in_order_of_precedence(cards)


def load_cards_to_print(session: Session, node: Node, unit: str, start_ms: int | None = None) -> list[SignalCard]:
    """Return the cards of the signals from a time on, or else those that `news` has not shown yet."""
    notify_of_uncompared(session, node, unit)
    cards = load_signal_cards(session, node, unit)
    if start_ms is None:  # so that a marked alert is not read again for a card that was shown
        cards = [card for card in cards if not card.is_printed]
    cards = in_order_of_precedence(reveal_marked(session, node, unit, cards))
    return [card for card in cards if (not card.is_printed if start_ms is None else card.time_ms >= start_ms)]


def load_turned_alerts(session: Session, node: Node, unit: str) -> list[AlertCard]:
    """Return the cards of the alerts that have ended or come back since the officer was told of them."""
    has_key = isinstance(node, ReadingNode) and node.own_entries is not None
    cards = load_alert_cards(session, node, unit, is_shown=False, has_key=has_key).cards
    turned = (alert for card in cards for alert in (card, *card.covered) if alert.told.changed_ms)
    return [card for card in turned if card.cause or card.is_back]


def in_order_of_precedence[Card: AlarmCard](cards: Iterable[Card]) -> list[Card]:
    """Return the cards with the highest precedence first, and among equals the newest."""
    return sorted(cards, key=lambda card: (-rank_precedence(card.precedence), -card.time_ms))


def dismiss(session: Session, names: Sequence[str]) -> None:
    """Take cards off all of the officer's screens, by their `names`."""
    dismiss_alarm_cards(session, names)
    dismiss_signals(session, names)


def view_alarm_card(card: AlarmCard) -> CardView:
    if isinstance(card, SignalCard):
        return card.as_view()
    row = card.row
    fields = {**fields_of(card.state)}
    entry = CardEntry(id=row["id"], author=row["author"], time_ms=row["time_ms"], fields=fields, text=row_text(row))
    is_masked = bool(row.get("masked"))
    view = CardView(kind="alert", record=row["id"], precedence=card.precedence, masked=is_masked, entries=[entry])
    return {**view, "cause": card.cause} if card.cause else view
