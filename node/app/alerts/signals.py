"""Decides which signals concern an officer. A signal is an entry, other than an alert, that must not wait to be seen.

| kind       | the entry                                    | it concerns                          |
|------------|----------------------------------------------|--------------------------------------|
| `stopped`  | a sighting with that outcome                 | the alert's sender and addressees    |
| `seen`     | any other sighting                           | the sender                           |
| `comment`  | an urgent comment by the sending agency      | the addressees                       |
| `seizure`  | a new seizure that names a target            | the sender; see `seizure_matches.py` |
| `request`  | an urgent request that is not answered       | its addressees                       |
| `answer`   | a reply, refusal or delay to such a request  | its sender                           |
| `called_off` | the retraction of such a request, or its undoing | its addressees                   |
| `sighting` | a sighting on a masked alert                 | the sender and the addressees        |
| `withdrawn`| a step that withdraws or restores a signal   | who had its card; of a stop, the sender |

What the steps on a masked alert say is not known. So each sighting may be a stop, and each comment by the sending
agency may be urgent. Nobody is told of their own entries.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final, Literal, cast

from ledger.records.field_values import list_replaced_answers, names, time_ms
from node.api.calls.alerts import SignalRow, SignalsAnswer, SignalsRequest
from node.api.calls.news import ANSWER_STEPS
from node.api.calls.questions import RfiRow, RfisRequest
from node.api.calls.rows import EntryView, RecordRow
from node.api.calls.states import StateRow
from node.api.request import Purpose, send
from node.api.row_state import is_in_force, list_update_ids
from node.app.reading.linked import load_states_by_id
from node.client import Node
from node.text.changes import describe_step
from node.text.field_lines import fields_of
from node.text.formatting import masked_text
from node.text.i18n import _
from node.text.labels import find_sealed_answer, or_not_stated, sighting_text, sighting_title
from node.text.summaries import row_text
lazy from ledger.search.wanted_list import is_still_target
lazy from node.api.wanted_alerts import list_alert_targets

type SignalKind = Literal[
    "stopped", "seen", "comment", "seizure", "request", "answer", "sighting", "withdrawn", "called_off"
]
NEWS_MS: Final = 7 * 86_400_000  # for which an answer is new enough for a card
_AT_ONCE_MS: Final = 60_000
_UNANSWERED_STATES: Final = ("undelivered", "open", "acknowledged")


@dataclass(frozen=True, slots=True)
class Listener:
    """An officer, and the node as they read it."""

    node: Node
    unit: str
    key: bytes | None
    now_ms: int
    purpose: Purpose
    is_shown: bool = True  # otherwise an exercise does not count the records as read

    def has_written(self, row: RecordRow) -> bool:
        return self.key is not None and row["author"]["key"] == self.key.hex()

    def has_sent(self, row: RecordRow) -> bool:
        """Return whether a record is the officer's or their unit's."""
        return self.has_written(row) or (bool(self.unit) and row["author"]["unit"] == self.unit)

    def load_states(self, ids: Iterable[str], *, is_shown: bool = True) -> dict[str, StateRow]:
        """Return the states of records by id. One that cannot be read here has none."""
        return load_states_by_id(self.node, sorted(ids), self.purpose, is_shown=is_shown and self.is_shown)

    def load_alerts_in_force(self, alerts: Iterable[StateRow]) -> dict[str, StateRow]:
        """Return, by the id of each alert, itself or its latest update in force. Ended chains are left out."""
        states = {alert["id"]: alert for alert in alerts}
        in_force = {id_: alert for id_, alert in states.items() if is_in_force(alert)}
        ended = [alert for alert in states.values() if alert["cause"] not in ("", "cancelled")]
        # Nearly always the latest update decides. An earlier one can outlast it only if their writers were apart.
        for part in (slice(1), slice(1, None)):
            later_ids = {alert["id"]: list_update_ids(alert)[part] for alert in ended if alert["id"] not in in_force}
            states |= self.load_states({id_ for ids in later_ids.values() for id_ in ids} - states.keys())
            for alert_id, ids in later_ids.items():
                if updates := [states[id_] for id_ in ids if id_ in states and is_in_force(states[id_])]:
                    in_force[alert_id] = updates[0]
        return in_force


@dataclass(frozen=True, slots=True)
class HeardSignal:
    """A signal that concerns an officer."""

    kind: SignalKind
    record: StateRow | RfiRow  # the alert in force, or the request
    first_id: str  # of the chain of alerts, or else of the request
    entry: EntryView | RfiRow
    # What tells it from earlier signals without any clock: its place in its author's log, or else ids with a 0.
    places: Mapping[str, int]
    target: str = ""  # of the alert, that a seizure names
    doubt: str = ""  # why that may be another person
    taken_back: "HeardSignal | None" = None  # by a withdrawal that is not masked

    @property
    def text(self) -> str:
        """What its entry says."""
        entry = self.entry
        if entry.get("masked"):
            return masked_text(entry)
        if self.taken_back is not None:
            return self._describe_withdrawal(self.taken_back)
        if "question" in entry or self.kind == "seizure":
            return row_text(entry) + (f" ({': '.join(filter(None, (self.target, self.doubt)))})" if self.doubt else "")
        if self.kind == "comment":
            return str(entry["fields"].get("text", ""))
        if self.kind in ("answer", "called_off"):
            return describe_step(entry, self.record)
        fields = dict(entry["fields"])
        if abs((time_ms(fields.get("seen_at")) or 0) - entry["time_ms"]) < _AT_ONCE_MS:
            fields.pop("seen_at", None)  # a card says when it was written
        text = sighting_text(fields) or sighting_title(fields)
        return f"[{_('NOT AMONG THE PRESENT TARGETS')}] {text}" if self.is_of_former_target else text

    @property
    def is_of_former_target(self) -> bool:
        if self.entry["type"] != "sighting":
            return False
        return not is_still_target(fields_of(self.entry), list_alert_targets(cast("StateRow", self.record)))

    @property
    def is_restoring(self) -> bool:
        return self.kind in ("withdrawn", "called_off") and bool(fields_of(self.entry).get("undo"))

    def _describe_withdrawal(self, taken_back: "HeardSignal") -> str:
        statement = describe_step(cast("EntryView", taken_back.entry), self.record)
        if self.is_restoring:
            return statement
        reason = or_not_stated(fields_of(self.entry).get("reason"))
        sentences = [_("«{statement}» is withdrawn: {reason}").format(statement=statement, reason=reason)]
        if taken_back.kind == "stopped" and not is_in_force(self.record):
            sentences.append(_("The alert is no longer in force, so nobody is looking for its target."))
        return ". ".join(sentences)


def ask_for_signals(listener: Listener) -> SignalsAnswer:
    request = SignalsRequest(unit=listener.unit, by=listener.key, is_unshown=not listener.is_shown, **listener.purpose)
    return send(listener.node, request)


def hear_signals(listener: Listener, answer: SignalsAnswer) -> list[HeardSignal]:
    """Return the steps and the requests of an answer that concern the officer."""
    steps = _drop_earlier_masked([step for step in answer["rows"] if not listener.has_written(step)])
    replaced = {
        (id_, step["author"]["unit"]) for step in steps for id_ in list_replaced_answers(step["type"], step["fields"])
    }
    steps = [step for step in steps if (step["id"], step["author"]["unit"]) not in replaced]
    beginnings = {step["id"][:10] for step in steps}  # a plain reply that points to one of these says nothing more
    steps = [step for step in steps if find_sealed_answer(str(step["fields"].get("answer"))) not in beginnings]
    records = listener.load_states(step["record"] for step in steps)
    in_force = listener.load_alerts_in_force(record for record in records.values() if record["type"] == "alert")
    signals = [*_hear_requests(listener, answer["requests"])]
    for step in steps:
        record, alert = records.get(step["record"]), in_force.get(step["record"])
        if record is None:
            continue
        if step["type"] == "withdraw":
            signals += _hear_withdrawal(listener, step, record, alert or record)
        elif step["type"] == "retract":
            signals += _hear_retraction(listener, step, record)
        elif alert is not None or record["type"] == "rfi":
            signals += _hear_step(listener, step, record, alert or record)
    return signals


def _hear_step(listener: Listener, step: SignalRow, record: StateRow, latest: StateRow) -> Iterator[HeardSignal]:
    """`latest` is the update in force that has replaced `record`, or else that record."""
    is_alert = record["type"] == "alert"
    kind = _judge_step(listener, step, record, latest) if is_alert else _judge_answer(listener, step, record)
    if kind is not None:
        yield HeardSignal(kind, latest, step["first_alert"], step, _place_of(step))


def _hear_withdrawal(listener: Listener, step: SignalRow, record: StateRow, latest: StateRow) -> Iterator[HeardSignal]:
    signal = HeardSignal("withdrawn", latest, step["first_alert"], step, _place_of(step))
    if step.get("masked"):
        yield signal
    elif "statement" in step:
        statement: SignalRow = {**step["statement"], "first_alert": step["first_alert"]}
        for taken_back in _hear_step(listener, statement, record, latest):
            yield replace(signal, taken_back=taken_back, target=str(statement["fields"].get("target", "")))


def _hear_retraction(listener: Listener, step: SignalRow, request: StateRow) -> Iterator[HeardSignal]:
    """A unit may be on its way, so it is told even if it has answered. Only the request's own agency can retract it."""
    is_in_effect = step.get("masked") or (request["cause"] == "retracted") != bool(step["fields"].get("undo"))
    is_binding = step["author"]["agency"] == request["author"]["agency"]
    is_for_unit = _is_urgent(request) and listener.unit in _list_addressees(request)
    if is_in_effect and is_binding and is_for_unit and listener.now_ms - step["time_ms"] < NEWS_MS:
        yield HeardSignal("called_off", request, request["id"], step, _place_of(step))


def _is_urgent(request: StateRow) -> bool:
    return (request.get("urgency") or request["fields"].get("urgency")) == "urgent"


def _place_of(step: SignalRow) -> dict[str, int]:
    return {step["author"]["key"][:16]: step["seq"]}


def _drop_earlier_masked(steps: Sequence[SignalRow]) -> list[SignalRow]:
    """Keep of each author's masked steps of one type only the last: which others were selected may tell content."""
    masked = sorted((step for step in steps if step.get("masked")), key=lambda step: step["seq"])
    latest = {(step["record"], step["type"], step["author"]["key"]): step for step in masked}
    return [*(step for step in steps if not step.get("masked")), *latest.values()]


def _list_addressees(record: StateRow) -> list[str]:
    return record.get("to") or names(record["fields"].get("to"))


def _judge_step(listener: Listener, step: SignalRow, record: StateRow, in_force: StateRow) -> SignalKind | None:
    """Return the kind of a step on the alert `record`, or None if it is no signal for the officer."""
    is_sender = listener.has_sent(record) or listener.has_sent(in_force)
    is_addressee = listener.unit in _list_addressees(in_force)
    if step["type"] == "comment":
        may_be_urgent = step.get("masked") or step["fields"].get("urgent") is True
        is_entitled = step["author"]["agency"] == record["author"]["agency"]
        return "comment" if is_addressee and is_entitled and may_be_urgent else None
    if step["type"] != "sighting" or not (is_sender or is_addressee):
        return None
    if step.get("masked"):
        return "sighting"
    if step["fields"].get("outcome") == "stopped":
        return "stopped"
    return "seen" if is_sender else None


def _judge_answer(listener: Listener, step: SignalRow, record: StateRow) -> SignalKind | None:
    if record["type"] != "rfi" or record["cause"] or step["type"] not in ANSWER_STEPS:
        return None
    if not _is_urgent(record) or not listener.has_sent(record):
        return None
    unit = step["author"]["unit"]  # an officer without one may speak for their agency's addressee
    is_from_addressee = not unit or unit in _list_addressees(record)
    is_new = listener.now_ms - step["time_ms"] < NEWS_MS
    return "answer" if is_from_addressee and is_new else None


def _hear_requests(listener: Listener, ids: Sequence[str]) -> Iterator[HeardSignal]:
    if not ids:
        return
    request = RfisRequest(only=[*map(bytes.fromhex, ids)], **listener.purpose)
    for row in send(listener.node, request)["rows"]:
        waits = any(state["unit"] == listener.unit and state["state"] in _UNANSWERED_STATES for state in row["units"])
        if waits and row["urgency"] == "urgent" and not listener.has_written(row):
            places = {id_[:16]: 0 for id_ in (row["id"], *row["amendments"])}  # a changed text is new again
            yield HeardSignal("request", row, row["id"], row, places)
