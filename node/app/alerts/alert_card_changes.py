"""What has happened to an alert whose card has returned: when, by whom and why.

An officer may see the card hours later, so the time is that of the entry, and not that at which it was noticed.
"""

from typing import NamedTuple, cast

from node.api.calls.records import ShowAnswer, ShowRequest
from node.api.calls.rows import EntryView
from node.api.request import send
from node.api.row_state import binding_successor
from node.app.alerts.alert_cards import AlertCard
from node.client import Node
from node.text.i18n import _
from node.text.record_state import cause_word, describe_absence, describe_foreign_sequel, sender_name


class AlertCardChange(NamedTuple):
    word: str  # such as "RETRACTED"; "" if the card's text says it, or if a mark hides it
    time_ms: int
    unit: str  # that made the change; "" if none did, or if that is not known
    reason: str = ""


def load_card_change(node: Node, card: AlertCard) -> AlertCardChange:
    """Return the change that a card reports. For a new alert, that is its sending."""
    row, word = card.row, choose_word(card)
    if card.cause in ("cancelled", "replaced"):
        return _describe_ending(card, word)
    if card.cause == "expired":
        return AlertCardChange(word, card.state["ended_ms"], "")
    if not (card.cause or card.told.turn):
        return AlertCardChange(word, row["time_ms"], sender_name(row))
    reason = card.state.get("retracted") or ""
    if card.cause and not cause_word(card.cause):
        reason = describe_absence(card.cause, row["short"])
    time_ms, unit = max(_list_changes(node, card), default=(card.time_ms, ""))
    return AlertCardChange(word, time_ms, unit, reason)


def choose_word(card: AlertCard) -> str:
    """Return the word for what has happened to a card's alert, or "" if it is simply new."""
    if card.cause:
        return cause_word(card.cause) or _("NO LONGER IN FORCE")
    if card.is_back:
        return _("IN FORCE AGAIN")
    if card.ends_search:
        return cause_word("cancelled")
    if not describe_foreign_sequel(card.state):
        return ""
    return _("DOES NOT END") if card.state["fields"].get("kind") == "cancel" else _("DOES NOT BIND")


def _describe_ending(card: AlertCard, word: str) -> AlertCardChange:
    """Return the later alert that ends this one or, if that cannot be read, the step that says so."""
    if (successor := binding_successor(card.state)) is None:
        return AlertCardChange(word, card.state["end"]["time_ms"], sender_name(card.state["end"]))
    reason = _("its text is marked") if successor.get("masked") else successor["text"]
    return AlertCardChange(word, successor["time_ms"], sender_name(successor), reason)


def _list_changes(node: Node, card: AlertCard) -> list[tuple[int, str]]:
    """Return (time, unit) for each entry that may have brought the card back. Nothing marked is read for that."""
    if card.state.get("masked"):
        ids = [*card.state.get("retractions", ()), *cast("list[str]", card.row.get("amendments", []))]
        return [(step["time_ms"], sender_name(step)) for id_ in ids if (step := _load(node, id_))]
    if (alert := _load(node, card.state["id"])) is None:
        return []
    orders = alert.get("gone", {}).get("words", [])
    changes = [(order["time_ms"], sender_name(order)) for order in orders]
    return changes + [(step["time_ms"], sender_name(step)) for step in alert["steps"] if _may_explain(step, card)]


def _may_explain(step: EntryView, card: AlertCard) -> bool:
    """Return whether a step counts, and is of a kind that leads to the card's state."""
    if step["status"] != "ok" or step["author"]["agency"] != card.state["author"]["agency"]:
        return False
    if card.cause:
        return card.cause == "retracted" and step["type"] == "retract" and not step["fields"].get("undo")
    return step["type"] in ("amend", "accept") or bool(step["fields"].get("undo"))


def _load(node: Node, id_: str) -> ShowAnswer | None:
    return send(node, ShowRequest(prefix=id_, is_unshown=True))
