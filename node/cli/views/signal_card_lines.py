"""Lay out the cards of signals for a terminal."""

from collections.abc import Iterable

from node.app.alerts.alert_card_changes import choose_word
from node.app.alerts.alert_cards import AlertCard
from node.app.alerts.signal_cards import SignalCard
from node.app.news.inbox import InboxRow, OfficerInbox
from node.cli.terminal.output import bold, hanging_lines, red
from node.text.i18n import _
from node.text.labels import code_label
from node.text.record_state import clock_time, describe_absence, sender_name
from node.text.summaries import row_text, with_protections


def select_printed_cards(cards: Iterable[SignalCard]) -> list[SignalCard]:
    """Return the cards that a terminal lays out. Requests that stand have their own sections."""
    return [card for card in cards if card.row["type"] == "alert" or card.kind == "called_off"]


def urgent_section(cards: Iterable[SignalCard], now_ms: int) -> tuple[str, list[list[str]]]:
    """Return the title of the first section, and the lines of each card."""
    return _("urgent for you"), [card_lines(card, now_ms) for card in cards]


def describe_urgent(cards: Iterable[SignalCard]) -> str:
    """Return one line on the cards that `news` has yet to show in its first section; "" if there are none."""
    titles = [card.title for card in select_printed_cards(cards) if not card.is_printed]
    return f"{_('urgent for you')} ({len(titles)}): {', '.join(dict.fromkeys(titles))}" if titles else ""


def turned_section(cards: Iterable[AlertCard]) -> tuple[str, list[list[str]]]:
    """Return the title of the section for alerts that have ended or come back, and the lines of each."""
    return _("alerts that have ended or come back"), [_turned_lines(card) for card in cards]


def _turned_lines(card: AlertCard) -> list[str]:
    word = choose_word(card)
    style = bold if card.cause else red
    text = describe_absence(card.cause, card.row["short"]) if card.state["state"] == "gone" else row_text(card.row)
    return hanging_lines(
        "  " + bold(card.row["short"]) + "  ", f"[{word}] {with_protections(card.row, text)}", 6, style
    )


def card_lines(card: SignalCard, now_ms: int) -> list[str]:
    """Lay out a card: its alert, its latest signals, and the command that cancels the alert if that may be due."""
    precedence = f"[{code_label('precedence', card.precedence).upper()}] " if card.precedence else ""
    lines = hanging_lines(
        "  " + bold(card.row["short"]) + "  ", precedence + with_protections(card.row, card.title), 6, red
    )
    for signal in card.latest:
        start = bold(f"{clock_time(signal.entry['time_ms'], now_ms)} {sender_name(signal.entry)}")
        text = signal.text
        if card.kind == "seizure":  # another record than the card's
            text = f"{signal.entry['short']} {with_protections(signal.entry, text)}"
        lines += hanging_lines(f"      {start} ", text, 8)
    if not card.is_masked:
        lines += hanging_lines(" " * 6, row_text(card.row), 8)
    if card.may_cancel:
        lines.append(" " * 6 + _("to cancel it: {command}").format(command=f"hamkor alert cancel {card.row['short']}"))
    return lines


def leave_out_shown_steps(inbox: OfficerInbox, cards: Iterable[SignalCard]) -> None:
    """Take the steps that these cards show out of the other news, and with them each row that says nothing else."""
    shown_ids = {signal.entry["id"] for card in cards for signal in card.latest}

    def says_more(row: InboxRow) -> bool:
        if not row.get("steps"):
            return True
        row["steps"] = [step for step in row["steps"] if step["id"] not in shown_ids]
        return bool(row["steps"] or row.get("new") or row.get("waits"))

    for rows in (inbox.alerts, inbox.mine, inbox.others):
        rows[:] = filter(says_more, rows)
