"""The alerts that an officer has yet to dismiss.

A unit acknowledges an alert once, but each of its officers must see it. So each has a card for every alert that was
sent to the unit, or by a teammate, until they dismiss it. The card comes back whenever the text changes, the alert ends
other than by expiry, or it is in force again. The card of a cancellation or an update stands for the alerts it ends.
"""

from collections.abc import Iterable, Mapping, Sequence
from hashlib import sha256
from typing import Final, NamedTuple

from ledger.records.field_values import names
from ledger.records.signals import list_raised_precedences, rank_precedence
from node.api.arguments import MATCHES_MAX
from node.api.calls.alerts import AlertRow
from node.api.calls.questions import WaitingAnswer, WaitingRequest
from node.api.calls.rows import Author
from node.api.calls.search import FindRequest
from node.api.calls.states import StateRow
from node.api.request import send
from node.api.row_state import binding_successor, is_in_force
from node.api.wanted_alerts import list_alert_targets
from node.app.alerts.alert_memory import (
    CANCELLATION,
    ENDED,
    IN_FORCE,
    UNKNOWN,
    AlertMemory,
    RememberedAlert,
    read_alert_memory,
    save_alert_memory,
)
from node.app.core.officer_files import officer_of, public_key_of
from node.app.core.session import Session
from node.app.questions.waiting import is_duty, receiver_names, unlisted_work
from node.app.reading.linked import load_states_by_id
from node.client import Node
from protocol import list_limits

_CANCELLATION_MS: Final = 7 * 86_400_000  # for which an acknowledged cancellation is still news


class AlertCard(NamedTuple):
    row: AlertRow | StateRow  # the latter if its state has changed, and the unit need not acknowledge that
    state: StateRow
    told: RememberedAlert
    cause: str  # why the alert is no longer in force, or ""
    ends_search: bool  # it is a cancellation, and the alerts that it names have ended
    targets: Sequence[str]  # for a cancellation, those of the alerts that it names
    is_owed: bool  # the unit has yet to acknowledge it
    acknowledged_by: Sequence[Author]  # for the unit
    covered: Sequence["AlertCard"] = ()  # those of the alerts that this one ends

    @property
    def version(self) -> str:
        return self.told.version

    @property
    def ring(self) -> str:
        """The version for which a device rings once. Every turn of an alert rings."""
        return self.version

    @property
    def time_ms(self) -> int:
        return self.told.changed_ms or self.row["time_ms"]

    @property
    def precedence(self) -> str:
        """How urgent it is; "" if it is routine, masked or over."""
        precedence = self.state["fields"].get("precedence")
        return str(precedence) if rank_precedence(precedence) and not self.cause else ""

    @property
    def is_back(self) -> bool:
        """Whether the alert had ended, and is known to be in force again."""
        return self.told.state == IN_FORCE and bool(self.told.changed_ms) and not self.row.get("masked")

    @property
    def names(self) -> list[str]:
        """What `dismiss_alarm_cards` takes for this card."""
        return [f"{card.row['id']} {card.version}" for card in (self, *self.covered)]


class AlertCards(NamedTuple):
    """An officer's cards, and all else that waits for their unit."""

    cards: list[AlertCard]
    unlisted: int  # further alerts that the unit must acknowledge
    request: WaitingRequest
    waiting: WaitingAnswer


def load_alert_cards(
    session: Session, node: Node, unit: str, *, is_shown: bool = True, has_key: bool = True
) -> AlertCards:
    """Return the cards of the session's officer, and remember the state of each alert.

    Without `is_shown`, an exercise does not count them as read. `has_key` says whether the answers of `node` include
    what only the officer's key decrypts.
    """
    before = read_alert_memory(session)
    states = load_states_by_id(node, sorted(id_ for id_, alert in before.items() if alert.is_followed), {})
    request = _build_request(session, unit, before, is_shown=is_shown)
    waiting = _load_with_raised(node, request)
    rows = {row["id"]: row for row in waiting["rows"] if "message" in row}
    named_ids = [earlier["id"] for row in rows.values() for earlier in row.get("follows", ())]
    states |= load_states_by_id(node, sorted({*rows, *named_ids} - states.keys()), {})

    memory, cards = dict(before), list[AlertCard]()
    for id_, state in states.items():
        row, remembered_alert = rows.get(id_), before.get(id_)
        if remembered_alert is not None and remembered_alert.needs_key and not has_key:
            continue
        is_owed = row is not None and is_duty(row, request)
        if remembered_alert is not None:
            memory[id_] = _follow_change(remembered_alert, state, row, waiting["now_ms"], is_owed=is_owed)
        elif row is not None or state["cause"]:
            memory[id_] = _remember(state, row)._replace(waits=is_owed or not state["cause"])
        if id_ in memory and memory[id_].waits and (row is not None or memory[id_].needs_dismissal):
            cards.append(_build_card(state, row, memory[id_], _list_cancelled(state, states), unit, is_owed=is_owed))

    cards = _drop_needless(session, _cover_ended(cards), memory, waiting["now_ms"])
    save_alert_memory(session, before, memory)
    return AlertCards(cards, unlisted_work(waiting)["owed_alerts"], request, waiting)


def reveal_marked_alerts(session: Session, node: Node, alerts: AlertCards) -> list[AlertCard]:
    """Return the cards with the content of marked alerts, in a logged reading. Without a purpose, do nothing.

    Which cards there are, and their versions, never depend on a purpose. So a card does not ring again for one.
    """
    masked_cards = [card for card in alerts.cards if card.row.get("masked") and card.state["state"] != "gone"]
    if not masked_cards or not (purpose := session.purpose()):
        return alerts.cards
    unit = alerts.request.unit
    states = load_states_by_id(node, (card.row["id"] for card in masked_cards), purpose)
    cancelled_ids = {id_ for state in states.values() for id_ in _list_cancelled_ids(state)}
    named_states = states | load_states_by_id(node, sorted(cancelled_ids - states.keys()), purpose)
    rows: dict[str, AlertRow] = {}
    if owed_ids := [bytes.fromhex(card.row["id"]) for card in masked_cards if card.is_owed]:
        request = WaitingRequest(unit=unit, owed_max=0, own_max=0, also=owed_ids, **purpose)
        rows = {row["id"]: row for row in send(node, request)["rows"] if "message" in row}

    def reveal(card: AlertCard) -> AlertCard:
        if (state := states.get(card.row["id"])) is None:
            return card
        cancelled = _list_cancelled(state, named_states)
        revealed = _build_card(state, rows.get(state["id"]), card.told, cancelled, unit, is_owed=card.is_owed)
        return revealed._replace(acknowledged_by=card.acknowledged_by, covered=card.covered)

    return [*map(reveal, alerts.cards)]


def _build_request(session: Session, unit: str, memory: AlertMemory, *, is_shown: bool) -> WaitingRequest:
    """Return the request for what waits for the unit, and for the recent alerts that the officer has not dismissed."""
    return WaitingRequest(
        unit=unit,
        given=receiver_names(session, unit),
        owed_max=list_limits.PAGE_OWED,
        own_max=0,
        recent_max=list_limits.PAGE_RECENT_ALERTS,
        dismissed=[bytes.fromhex(id_) for id_, alert in memory.items() if not (alert.waits or alert.state == ENDED)],
        is_unshown=not is_shown,
    )


def _build_card(
    state: StateRow,
    row: AlertRow | None,
    told: RememberedAlert,
    cancelled: Sequence[StateRow],
    unit: str,
    *,
    is_owed: bool,
) -> AlertCard:
    """Return the card of an alert. If it is a cancellation, `cancelled` are the alerts that it names."""
    targets = (target for alert in (state, *cancelled) for target in list_alert_targets(alert))
    return AlertCard(
        row=row or state,
        state=state,
        told=told,
        cause=state["cause"],
        ends_search=bool(cancelled) and not any(map(is_in_force, cancelled)),
        targets=[*dict.fromkeys(targets)],
        is_owed=is_owed,
        acknowledged_by=_list_acknowledgers(row, unit),
    )


def _load_with_raised(node: Node, request: WaitingRequest) -> WaitingAnswer:
    """Load what waits. An alert of a raised precedence is listed behind any number of newer ones."""
    waiting = send(node, request)
    if not unlisted_work(waiting)["owed_alerts"]:
        return waiting
    search = FindRequest(
        words="type:alert",
        any_words=list_raised_precedences(),
        limit=MATCHES_MAX,
        unexpired_alerts=True,
        brief_fields=["precedence", "to"],
    )
    hits = send(node, search)["hits"]
    ranks = {
        hit["id"]: rank_precedence(hit["fields"].get("precedence"))
        for hit in hits
        if request.unit in names(hit["fields"].get("to"))
    }
    raised_ids = sorted(filter(ranks.__getitem__, ranks), key=ranks.__getitem__, reverse=True)
    also = [*map(bytes.fromhex, raised_ids[: list_limits.PAGE_RECENT_ALERTS])]
    return send(node, WaitingRequest.parse({**request.fields(), "also": [*also]})) if also else waiting


def _remember(state: StateRow, row: AlertRow | None) -> RememberedAlert:
    """Return an alert as it is now, without a history."""
    amendments = row.get("amendments", []) if row is not None else []
    text_digest = sha256(" ".join([state["id"], *amendments]).encode()).hexdigest()[:12]
    if is_in_force(state):
        return RememberedAlert(IN_FORCE, text_digest, retractions=" ".join(state.get("retractions", ())))
    if not state["cause"]:
        return RememberedAlert(CANCELLATION, text_digest)
    successor = binding_successor(state)
    needs_key = successor is not None and bool(successor.get("sealed")) and "end" not in state
    return RememberedAlert(ENDED, text_digest, needs_key=needs_key)


def _follow_change(
    told: RememberedAlert, state: StateRow, row: AlertRow | None, now_ms: int, *, is_owed: bool
) -> RememberedAlert:
    """Return what to remember of an alert that the officer knows. A change begins a new turn."""
    current = _remember(state, row)._replace(turn=told.turn + 1)
    if row is None:
        current = current._replace(text_digest=told.text_digest)
    if told.state != UNKNOWN and (told.state, told.retractions) != (current.state, current.retractions):
        is_quiet_end = current.state == ENDED and (told.state == CANCELLATION or state["cause"] == "expired")
        needs_dismissal = current.state == ENDED or not is_owed
        return current._replace(waits=not is_quiet_end, changed_ms=now_ms, needs_dismissal=needs_dismissal)
    if current.text_digest != told.text_digest and (is_owed or current.state != ENDED):
        return current._replace(waits=True)
    return told._replace(state=current.state, needs_key=current.needs_key, retractions=current.retractions)


def _cover_ended(cards: Sequence[AlertCard]) -> list[AlertCard]:
    """Put the card of each ended alert under that of the alert which ends it, if that one says as much."""
    covered: dict[str, list[AlertCard]] = {card.row["id"]: [] for card in cards if not card.cause}
    uncovered = []
    for card in cards:
        covering_id = _find_covering_id(card)
        if covering_id in covered:
            covered[covering_id].append(card)
        else:
            uncovered.append(card)
    return [card._replace(covered=covered.get(card.row["id"], ())) for card in uncovered]


def _find_covering_id(card: AlertCard) -> str:
    """Return the id of the alert whose card may stand for this one, or "" if this one must be shown itself."""
    successor = binding_successor(card.row)
    if successor is None or not card.cause or card.is_owed:
        return ""
    # The row of a masked or sealed alert does not name the plain one that it ends.
    is_only_successor_masked = successor.get("masked") and not card.row.get("masked")
    is_only_successor_sealed = successor.get("sealed") and not card.row.get("sealed")
    return "" if is_only_successor_masked or is_only_successor_sealed else successor["id"]


def _drop_needless(session: Session, cards: Iterable[AlertCard], memory: AlertMemory, now_ms: int) -> list[AlertCard]:
    """Return the cards without those that tell the officer nothing new, which are dismissed in `memory`."""
    officer_key, needed = public_key_of(officer_of(session)) or b"", []
    for card in cards:
        if card.is_owed or card.told.needs_dismissal:
            needed.append(card)
        elif _is_known(card, officer_key) or card.cause:
            memory.update((seen.row["id"], seen.told._replace(waits=False)) for seen in (card, *card.covered))
        elif card.told.state == CANCELLATION and now_ms - card.row["time_ms"] > _CANCELLATION_MS:
            memory[card.row["id"]] = card.told._replace(waits=False)
            needed += card.covered
        else:
            needed.append(card)
    return needed


def _is_known(card: AlertCard, officer_key: bytes) -> bool:
    """Return whether the officer has written or acknowledged the alert's present text."""
    knowers = [*card.acknowledged_by]
    if not card.row.get("amendments"):  # or a teammate may have changed it
        knowers.append(card.row["author"])
    return officer_key.hex() in (author["key"] for author in knowers)


def _list_acknowledgers(row: AlertRow | None, unit: str) -> list[Author]:
    units = row["units"] if row is not None else []
    return [officer for state in units if state["unit"] == unit for officer in state.get("acknowledged_by", ())]


def _list_cancelled(alert: StateRow, states: Mapping[str, StateRow]) -> list[StateRow]:
    return [states[id_] for id_ in _list_cancelled_ids(alert) if id_ in states]


def _list_cancelled_ids(alert: StateRow) -> list[str]:
    """Return the alerts that a cancellation names; none for any other alert."""
    if alert["fields"].get("kind") != "cancel":
        return []
    return [earlier["id"] for earlier in alert.get("follows", ())]
