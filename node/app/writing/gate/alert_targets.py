"""What an alert wants before a change and after it, by the rules of the wanted list."""

from collections.abc import Iterable, Mapping, Sequence

from ledger.records.causes import alert_is_in_force
from ledger.records.document import REVIEWED
from ledger.records.field_values import expiry_ms, names
from ledger.search.reviews import Term, Terms, asked_ms, due_from
from ledger.search.wanted_list import WantedAlert, WantedList, is_meant_target, read_sought
from node.api.calls.records import ShowRequest
from node.api.calls.reviews import ReviewRequest
from node.api.request import send
from node.api.wanted_alerts import can_want
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.app.writing.change import RecordChange
from node.app.writing.target import Target
from node.system.clock import wall_ms
from protocol.codec import Value
from protocol.field_meanings import texts_holding


def to_wanted_alert(fields: Mapping[str, Value], cause: str = "", *, is_addition: bool = False) -> WantedAlert:
    """Return an alert as the wanted list has it. One that is not on that list has no targets and no texts."""
    if not (alert_is_in_force(fields.get("kind"), cause) and can_want(fields)):
        return WantedAlert("", ())
    texts = [text for _field, text in texts_holding(fields, "prose")]
    return WantedAlert("", names(fields.get("targets")), texts, is_addition)


def wanted_now(alert: Target, *, if_in_force: bool = False) -> WantedAlert:
    """Do `to_wanted_alert` for a record whose content is loaded. With `if_in_force`, it need not be."""
    fields: dict[str, Value] = {**alert.values, "targets": [*alert.all_targets]}
    return to_wanted_alert(fields, "" if if_in_force else alert.cause, is_addition=_is_addition(alert))


def wanted_after(alert: Target, steps: Sequence[RecordChange], *, is_lapsed: bool) -> WantedAlert:
    """Do `to_wanted_alert` for an alert as it will be after these steps by its own agency.

    `is_lapsed` is from `is_lapsed_after`.
    """
    fields: dict[str, Value] = {**alert.values, "targets": [*alert.all_targets]}
    is_retracted, end_cause = alert.cause == "retracted", alert.end_cause
    for step in steps:
        fields |= step.assigned
        if step.step == "retract":
            is_retracted = "undo" not in step.fields
        elif step.step == "end":
            end_cause = str(step.fields.get("cause", ""))
    ends_ms = expiry_ms("alert", fields)
    has_ended = is_retracted or is_lapsed or end_cause or (ends_ms is not None and ends_ms <= wall_ms())
    return to_wanted_alert(fields, "ended" if has_ended else "", is_addition=_is_addition(alert))


def is_lapsed_after(session: Session, alert: Target, step: RecordChange) -> bool:
    """Return whether an alert's review will be so long overdue that it lapses (`ledger/search/reviews.py`)."""
    asked = asked_ms(step.assigned.get("handling"))
    if step.step == "review" or "handling" not in step.assigned or asked == asked_ms(alert.values.get("handling")):
        return alert.is_lapsed and step.step != "review"
    if REVIEWED in alert.live:  # that review has settled every earlier day
        return alert.is_lapsed and (asked is None or asked <= wall_ms())
    with open_reading(session) as node:
        record = send(node, ShowRequest(prefix=alert.record.hex(), is_unshown=True))
        rows = send(node, ReviewRequest(agency=alert.agency, limit=1))["said"]
    terms = Terms({(row["agency"], row["type"]): Term(row["months"], row["closed_days"]) for row in rows})
    written_ms = record["time_ms"] if record else wall_ms()
    due_ms = terms.due_ms(due_from(asked and max(asked, written_ms), written_ms, 0), alert.agency, "alert")
    return terms.closes_ms(due_ms, alert.agency, "alert") <= wall_ms()


def _is_addition(alert: Target) -> bool:
    return alert.values.get("kind") == "update" and not alert.follows


class Targets:
    """The targets of some alerts."""

    def __init__(self, alerts: Iterable[WantedAlert]) -> None:
        self._alerts = [alert for alert in alerts if alert.targets or alert.texts]
        self._written = {target for alert in self._alerts for target in alert.targets}
        self._list = WantedList(self._alerts)

    @classmethod
    def named_by(cls, words: Iterable[str]) -> "Targets":
        return cls([WantedAlert("", [*words])])

    def __contains__(self, target: str) -> bool:
        """Return whether every look-up that finds this target finds one of these too, and as surely."""
        if target in self._written or not self._alerts:
            return target in self._written
        own_matches = WantedList([WantedAlert("", [target])]).list_matches(read_sought(target))
        sought = {value for value, match in own_matches if not match.doubt}
        if not sought:  # a nickname, say
            return is_meant_target(target, [*self._written])
        return sought <= {value for value, match in self._list.list_matches(sought) if not match.doubt}


def is_named(target: str, words: Iterable[str]) -> bool:
    """Return whether one of these words means a target. A plate names its car, with all that is said about that."""
    words = [*words]
    return (
        target in words or any(is_meant_target(word, [target]) for word in words) or target in Targets.named_by(words)
    )
