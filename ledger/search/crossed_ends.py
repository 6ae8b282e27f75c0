"""Finds the change that an alert's end has crossed: two officers acted on the alert, and neither knew of the other.

The end holds all the same (SPEC.md 11.2). But a wanted car may be off the list, or an innocent one on it, although
nobody decided that. So the agency is asked.
"""

from collections.abc import Sequence
from typing import Final, Literal

from ledger.entries.ledger import Ledger
from ledger.records.amendments import CONTENT_FIELDS
from ledger.records.document import FIELD, RETRACTED, Document, SlotValue
from ledger.records.field_values import time_ms
from ledger.records.handling import document_mark
from ledger.records.state import RecordState
from ledger.search.alert_chain import AlertChains
from ledger.search.alert_ends import list_ends
from protocol.body import last_seen, parse_step

type CrossedChange = Literal["update", "correction", "retraction", "conflict"]

_DECISIVE_FIELDS: Final = (*CONTENT_FIELDS["alert"], "to")


def find_crossed_change(ledger: Ledger, chains: AlertChains, state: RecordState) -> CrossedChange | None:
    """Return what was unknown to whoever ended or retracted an alert, or set its end. It uses no marked value."""
    alert = state.document
    if alert is None:
        return None
    if state.end is not None:
        return _find_unseen_change(ledger, chains, alert)
    if alert.retracted is not None:
        retractions = [step for step in alert.slots[RETRACTED].values() if step.value]
        return _find_lost_correction(ledger, chains, alert, retractions)
    conflicts = alert.conflicts().keys()  # until one is settled, an arbitrary side counts
    is_decisive = bool(conflicts) if state.mark else not conflicts.isdisjoint(("valid_until", "status"))
    is_open = is_decisive and not chains.cause_of_end(chains.outline_of(alert))
    return "conflict" if is_open else _find_lost_correction(ledger, chains, alert, list_ending_corrections(alert))


def list_ending_corrections(alert: Document) -> list[SlotValue]:
    """Return the corrections that ended an alert at once, as a register's do. Those of a marked one are a secret."""
    kinds, ends = (alert.slots.get(FIELD + name, {}).values() for name in ("kind", "valid_until"))
    steps = [step for step in kinds if step.value == "cancel"]
    steps += (step for step in ends if (end_ms := time_ms(step.value)) is not None and end_ms <= step.time_ms)
    return [] if document_mark(alert) else [step for step in steps if step.op != alert.record]


def _find_lost_correction(
    ledger: Ledger, chains: AlertChains, alert: Document, ends: Sequence[SlotValue]
) -> CrossedChange | None:
    """Judge an alert that these steps have ended, although none of them is an `end`."""
    crossed_slots = _list_crossed_slots(ledger, alert, ends) if ends else set()
    return "correction" if _has_lost_correction(chains, alert, crossed_slots, is_given_up=True) else None


def _find_unseen_change(ledger: Ledger, chains: AlertChains, alert: Document) -> CrossedChange | None:
    ends = list_ends(ledger, alert)
    if not ends:  # so the cancellation of an earlier alert ends it, whose writer would have ended this one too
        is_latest = all(later.agency != alert.agency for later in chains.list_followers(alert.record))
        return "update" if is_latest and alert.retracted is None else None
    crossed_slots = _list_crossed_slots(ledger, alert, [end.step for end in ends])
    is_cancelled = ends[0].cause == "cancelled"
    if alert.retracted is not None:
        return "retraction" if RETRACTED in crossed_slots and not is_cancelled else None
    return "correction" if _has_lost_correction(chains, alert, crossed_slots, is_given_up=is_cancelled) else None


def _list_crossed_slots(ledger: Ledger, alert: Document, ends: Sequence[SlotValue]) -> set[str]:
    """Return the slots with a correction or retraction that was written apart from all of these ends."""
    return {
        slot
        for slot, values in alert.slots.items()
        if slot.startswith((FIELD, RETRACTED))
        for change in values.values()
        if change.op != alert.record and all(_were_apart(ledger, change, end) for end in ends)
    }


def _has_lost_correction(chains: AlertChains, alert: Document, crossed_slots: set[str], *, is_given_up: bool) -> bool:
    """Return whether a crossed correction matters, now that the alert is replaced, or cancelled or retracted."""
    if document_mark(alert):
        return bool(crossed_slots)
    if is_given_up and alert.fields().get("targets"):  # without any, its text says what is wanted
        return FIELD + "targets" in crossed_slots
    corrected_fields = [name for name in _DECISIVE_FIELDS if FIELD + name in crossed_slots]
    return bool(corrected_fields) and not _is_taken_up(chains, alert, corrected_fields)


def _were_apart(ledger: Ledger, change: SlotValue, end: SlotValue) -> bool:
    """Return whether nothing shows that one writer had the other's step. Ends before 0.8 name no corrections."""
    if change.author == end.author:
        return False
    change_entry, end_entry = ledger.entry(change.op), ledger.entry(end.op)
    if change_entry is None or change_entry.body is None or end_entry is None or change.op in end_entry.refs:
        return False
    end_saw = parse_step(end_entry.body).saw if end_entry.body else None  # an `end` has none
    if last_seen(end.author, end_entry.seq, end_saw, change.author) >= change_entry.seq:
        return False
    return last_seen(change.author, change_entry.seq, parse_step(change_entry.body).saw, end.author) < end_entry.seq


def _is_taken_up(chains: AlertChains, alert: Document, corrected_fields: list[str]) -> bool:
    """Return whether one of an alert's updates has the corrected values too."""
    fields = alert.fields()
    for later in chains.follow(alert.record, alert.agency):
        update = chains.read_alert(later.alert.record) if later.is_binding and not later.alert.is_marked else None
        if update is not None and all(update.fields().get(name) == fields.get(name) for name in corrected_fields):
            return True
    return False
