"""Lays out what is new in an inbox that is loaded again and again, so that `watch` rings once for each thing."""

from collections.abc import Iterable, Sequence
from dataclasses import replace

from node.app.alerts.signal_cards import SignalCard
from node.app.news.case_handovers import CaseHandovers, CaseNews
from node.app.news.inbox import InboxRow, OfficerInbox, inbox_row
from node.cli.views.news_lines import pressing_sections
from node.cli.views.signal_card_lines import leave_out_shown_steps, select_printed_cards, urgent_section


class PrintedNews:
    """Remembers what one command has laid out."""

    def __init__(self) -> None:
        self._keys: set[str] = set()

    def lay_out_new(self, inbox: OfficerInbox, cards: Sequence[SignalCard]) -> list[tuple[str, list[list[str]]]]:
        """Return the sections of `news` that concern the officer, without what an earlier call has returned."""
        new_inbox = self._drop_printed(inbox)
        new_cards = [*filter(self._is_new_card, select_printed_cards(cards))]
        leave_out_shown_steps(new_inbox, new_cards)
        urgent = [urgent_section(new_cards, inbox.now_ms)] if new_cards else []
        return [*urgent, *pressing_sections(new_inbox)]

    def _drop_printed(self, inbox: OfficerInbox) -> OfficerInbox:
        """Return the inbox without the rows that were printed before, and without those that are no reason to ring."""
        overlaps = [row for row in inbox.overlaps if self._note(row["id"] + other["id"] for other in row["meets"])]
        happens = [match for match in inbox.happens if self._is_new_row(inbox_row(match))]
        watched = [(name, row) for name, row in inbox.watched if self._is_new_row(row)]
        stand_ins = [row for row in inbox.stand_ins if self._note([f"stand-in {row['id']}"])]
        return replace(
            inbox,
            happens=happens,
            alerts=[*filter(self._is_new_row, inbox.alerts)],
            answers=[*filter(self._is_new_row, inbox.answers)],
            questions=[*filter(self._is_new_row, inbox.questions)],
            exhibits=[*filter(self._is_new_row, inbox.exhibits)],
            overlaps=overlaps,
            mine=[*filter(self._is_new_row, inbox.mine)],
            others=[*filter(self._is_new_row, inbox.others)],
            watched=watched,
            stand_ins=stand_ins,
            cases=self._drop_printed_cases(inbox.cases),
            awaited=[],
            same=[],
            lost=[],
        )

    def _drop_printed_cases(self, cases: CaseHandovers) -> CaseHandovers:
        to_take = [waiting for waiting in cases.to_take if self._note([f"transfer {waiting.transfer['id']}"])]
        return CaseHandovers(to_take=to_take, outcomes=[*filter(self._is_new_outcome, cases.outcomes)])

    def _is_new_row(self, row: InboxRow) -> bool:
        parts = (*(row.get("steps") or ()), *row.get("gives", ()))
        return self._note([row["id"], *(part["id"] for part in parts), *row.get("amendments", ())])

    def _is_new_outcome(self, outcome: CaseNews) -> bool:
        return self._note(f"outcome {fact.key}" for fact in outcome.facts)

    def _is_new_card(self, card: SignalCard) -> bool:
        return self._note(f"{card.key} {signal.entry['id']}" for signal in card.latest)

    def _note(self, keys: Iterable[str]) -> bool:
        """Remember these keys, and return whether any is new. A step has a key for each section that may have it."""
        new_keys = set(keys) - self._keys
        self._keys |= new_keys
        return bool(new_keys)
