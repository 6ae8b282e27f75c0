"""Generate `workflow.json`: deadlines, receipts, alerts, reviews and marks (SPEC.md 9.3, 10.3, 11, 12).

The expected values are written out here, not computed.
"""

from collections.abc import Iterator, Mapping, Sequence
from datetime import UTC, datetime
from typing import Final

from protocol.body import encode_step, time_ref, with_acts, with_time
from protocol.entry import Entry, EntryId
from protocol.team import encode_team, team
from tests.vectors.fixtures.ledger import signer
from tests.vectors.fixtures.record_story import RecordStory, hour
from tests.vectors.fixtures.vector_cast import ROOTS, Case
from tests.vectors.rules.case_handover import make_case_handover_cases
from tests.vectors.rules.remains import make_erased_alert_cases

_ASKER: Final = "mia/mia-hq officer"
_OFFICER: Final = "scc/scc-hq officer"
_NODE: Final = "scc/scc-hq node"
_MONTH: Final = 730.5  # hours


def _to_iso_time(hours: float) -> str:
    """Return the time `hours` after the founding in ISO 8601."""
    return datetime.fromtimestamp(hour(hours) / 1000, UTC).isoformat()


def _to_ms(*hours: float | None) -> list[int | None]:
    """Convert each time from hours since the founding to ms since the epoch. None stays None."""
    return [None if offset is None else hour(offset) for offset in hours]


class _WorkflowStory(RecordStory):
    """A story of requests and alerts. All times are in hours since the founding."""

    def ask(self, *to: str, **fields: object) -> EntryId:
        """Let mia's officer write a request to the units in `to` (by default scc-hq), and return its id."""
        return self.record(_ASKER, "rfi", question="Whose is it?", to=list(to or ["scc-hq"]), **fields)

    def alert(
        self, kind: str = "alert", earlier: EntryId | None = None, *, who: str = _ASKER, how: str = ""
    ) -> EntryId:
        """Write an alert to scc-hq, and return its id.

        If `earlier` is given, the alert links to it with the relation `how`, or else with the one that fits `kind`.
        """
        links = [] if earlier is None else [{"relation": how or f"{kind}s", "to": earlier.hex()}]
        return self.record(who, "alert", headline="A white van", kind=kind, to=["scc-hq"], links=links)

    def request_case(self, name: str, record: EntryId, *units: tuple[str, float | None, float | None]) -> Case:
        """Return a case of one request, with (state, start of the clock, deadline) for each unit that it addresses."""
        return self.bundle(name) | {"requests": {record.hex(): [[state, *_to_ms(*hours)] for state, *hours in units]}}

    def alert_case(self, name: str, record: EntryId, *hours: float | None) -> Case:
        """Return a case of one alert to one unit. `hours` says when it was delivered, read and acknowledged."""
        return self.bundle(name) | {"alerts": {record.hex(): [_to_ms(*hours)]}}

    def ending_case(self, name: str, ended_by: Mapping[EntryId, Sequence[EntryId]]) -> Case:
        """Return a case that maps each alert to the alerts that end it."""
        return self.bundle(name) | {
            "ended": {alert_id.hex(): sorted(map(bytes.hex, ids)) for alert_id, ids in ended_by.items()}
        }

    def cause_case(self, name: str, causes: Mapping[EntryId, str]) -> Case:
        """Return a case that says why each alert is ended: "cancelled", "replaced" or ""."""
        return self.bundle(name) | {"causes": {alert_id.hex(): cause for alert_id, cause in causes.items()}}

    def review_case(self, name: str, due: Mapping[EntryId, float], closed_days: int = 90) -> Case:
        """Return a case that says when each record is due for review. It closes to searches `closed_days` later."""
        times = {record_id.hex(): _to_ms(hours, hours + 24 * closed_days) for record_id, hours in due.items()}
        return self.bundle(name) | {"reviews": times}


def _make_deadline_cases() -> Iterator[Case]:
    """Yield cases about when a request's clock starts, and when its answer is due."""
    for urgency, hours in (("urgent", 8), ("normal", 72), ("routine", 168), ("whenever", 168)):
        story = _WorkflowStory().at(1)
        request = story.ask(urgency=urgency)
        story.at(3).step(_NODE, request, "receipt", unit="scc-hq")
        yield story.request_case(f"urgency {urgency}: the clock runs from the receipt", request, ("open", 3, 3 + hours))

    story = _WorkflowStory().at(1)
    request = story.ask(urgency="urgent")
    story.at(2).step(_OFFICER, request, "comment", text="seen")
    yield story.request_case("a comment starts no clock", request, ("undelivered", None, None))
    story.at(5).step(_NODE, request, "receipt", unit="scc-hq")
    story.at(4).step(_OFFICER, request, "ack")
    yield story.request_case("the earliest step starts the clock", request, ("acknowledged", 4, 12))
    story.at(6).step(_OFFICER, request, "delay", until=_to_iso_time(10))
    yield story.request_case("a delay never moves the deadline earlier", request, ("delayed", 4, 12))
    story.at(7).step(_OFFICER, request, "delay", until="2026-01-02T11:00:00+05:00")
    story.at(8).step(_OFFICER, request, "delay", until=_to_iso_time(20))
    story.step(_OFFICER, request, "delay", until="2026-01-09T00:00:00")
    yield story.request_case("of several delays the latest time that has a zone", request, ("delayed", 4, 30))
    story.at(9).step(_OFFICER, request, "refuse", reason="no")
    yield story.request_case("a refusal ends it", request, ("refused", 4, 30))
    story.at(10).step(_OFFICER, request, "reply", text="yes")
    story.at(11).step(_OFFICER, request, "refuse", reason="no")
    yield story.request_case("a reply comes before any refusal", request, ("replied", 4, 30))
    story.revoke("scc", _OFFICER, 0)
    yield story.request_case("void steps answer nothing", request, ("open", 5, 13))

    story = _WorkflowStory().at(1)
    request = story.ask(urgency="urgent")
    done = story.at(4).step(_OFFICER, request, "reply", answer="Done")
    story.step("ncdc/ncdc-hq officer", request, "withdraw", [done], comment=done.hex(), kind="reply")
    story.step("ncdc/ncdc-hq officer", request, "refuse", reason="no", instead_of=[done.hex()])
    yield story.request_case("no other agency or unit withdraws or replaces an answer", request, ("replied", 4, 12))
    story.at(5).step(_OFFICER, request, "withdraw", [done], comment=done.hex(), kind="reply")
    yield story.request_case("a withdrawn answer only starts the clock", request, ("open", 4, 12))
    done = story.step(_OFFICER, request, "reply", answer="Done")
    delay = story.step(_OFFICER, request, "delay", until=_to_iso_time(20), instead_of=[done.hex()])
    yield story.request_case("a delay replaces the answer that it names", request, ("delayed", 4, 20))
    story.step(_OFFICER, request, "withdraw", [delay], comment=delay.hex(), kind="delay")
    yield story.request_case("a replaced answer does not return with a withdrawal", request, ("open", 4, 12))

    story = _WorkflowStory().at(1)
    request = story.ask(urgency="urgent", due_at=_to_iso_time(50))
    yield story.request_case("due_at holds before any receipt", request, ("undelivered", None, 50))
    story.at(2).step(_NODE, request, "read", unit="scc-hq")
    yield story.request_case("due_at takes the place of the urgency", request, ("open", 2, 50))
    story.step(_ASKER, request, "amend", set={"due_at": _to_iso_time(6)})
    yield story.request_case("due_at as it was amended", request, ("open", 2, 6))


def _make_body_time_cases() -> Iterator[Case]:
    """Yield cases in which a step's body states another time than its header."""
    for name, body_hours, started in (("an earlier time in the body holds", 2, 2), ("a later one does not", 9, 5)):
        story = _WorkflowStory().at(1)
        request = story.ask(urgency="urgent")
        story.at(5).write(
            story.ensure_certified(_OFFICER),
            "step",
            with_time(encode_step(request, "ack", {}), hour(body_hours)),
            [request],
        )
        yield story.request_case(name, request, ("acknowledged", started, started + 8))


def _make_responder_cases() -> Iterator[Case]:
    """Yield cases about whose steps count as a unit's answer."""
    undelivered = ("undelivered", None, None)
    story = _WorkflowStory().at(1)
    request = story.ask("scc-hq", "ncdc-hq", urgency="urgent")
    story.at(2).step("ncdc/scc-hq officer", request, "reply", text="in their name")
    story.step("scc/scc-south node", request, "receipt", unit="scc-hq")
    yield story.request_case(
        "neither another agency nor another unit answers for a unit", request, undelivered, undelivered
    )
    story.at(3).step("scc officer", request, "reply", text="ours")
    yield story.request_case(
        "an officer without a unit answers for their agency's one", request, ("replied", 3, 11), undelivered
    )
    story.step(_ASKER, request, "amend", set={"to": ["scc-hq", "scc-south"]})
    yield story.request_case(
        "an officer without a unit answers for none of several", request, undelivered, ("open", 2, 10)
    )

    story = _WorkflowStory().at(1)
    request = story.ask("imt-4", urgency="urgent")
    story.at(2).step("ncdc/imt-4 officer", request, "reply", text="of the team")
    story.write("scc", "team", encode_team(team("imt-4", [ROOTS["scc"].public])))
    yield story.request_case(
        "any agency answers for a team of which the asker said nothing", request, ("replied", 2, 10)
    )
    story.write("mia", "team", encode_team(team("imt-4", [ROOTS["mia"].public, ROOTS["scc"].public])))
    yield story.request_case("only agencies that the asker means answer for a team", request, undelivered)


def _make_receipt_cases() -> Iterator[Case]:
    """Yield cases about when an alert is delivered, read and acknowledged, and which receipts a node must write."""
    story = _WorkflowStory().at(1)
    alert = story.alert()
    story.at(2).step(_NODE, alert, "receipt", unit="scc-hq")
    yield story.alert_case("a receipt delivers an alert", alert, 2, None, None)
    story.at(3).step(_NODE, alert, "read", unit="scc-hq")
    story.at(4).step(_OFFICER, alert, "ack")
    story.at(5).step(_OFFICER, alert, "ack")
    yield story.alert_case("delivered, read and acknowledged, each at its earliest step", alert, 2, 3, 4)

    story = _WorkflowStory().at(1)
    alert = story.alert()
    story.at(4).step(_OFFICER, alert, "ack")
    yield story.alert_case("what is acknowledged was delivered and read", alert, 4, 4, 4)

    story = _WorkflowStory().at(1)
    pending_records = [story.record(_ASKER, name, to=["ncdc-hq", "scc-hq"]) for name in ("alert", "rfi", "sop")]
    story.step(_OFFICER, pending_records[0], "receipt", unit="scc-hq")
    story.step(_NODE, pending_records[1], "read", unit="scc-hq")
    story.step(_NODE, story.ask(), "receipt", unit="scc-hq")
    story.record(_ASKER, "sitrep", to=["scc-hq"])
    story.ask("scc-south")
    receipts = {signer("scc-hq").public.hex(): sorted(map(bytes.hex, pending_records))}
    yield story.bundle("a node owes its own receipt for each alert, rfi and sop to its unit") | {"receipts": receipts}


def _make_amended_alert_cases() -> Iterator[Case]:
    """Yield cases about which acknowledgements count after an alert was amended."""
    waits_again = (2, None, None)
    story = _WorkflowStory().at(1)
    alert = story.alert()
    story.at(2).step(_OFFICER, alert, "ack")
    story.at(3).step(_ASKER, alert, "amend", set={"handling": {"tlp": "GREEN"}, "to": ["scc-hq"]})
    proposal = story.step("ncdc/ncdc-hq officer", alert, "amend", set={"headline": "A grey van"})
    story.step(_ASKER, alert, "accept", proposal=proposal.hex(), set={"headline": "A grey van"})
    yield story.alert_case("other fields, a proposal and an acceptance without effect change nothing", alert, 2, 2, 2)
    first = story.at(1).step(
        "mia/mia-south officer", alert, "accept", [proposal], proposal=proposal.hex(), set={"headline": "A grey van"}
    )
    yield story.alert_case("an accepted proposal outdates an acknowledgement, whatever the clocks", alert, *waits_again)
    story.at(4).step(_OFFICER, alert, "ack")
    yield story.alert_case("an acknowledgement that names no amendment is about the first text", alert, *waits_again)
    second = story.step(_ASKER, alert, "amend", [first], set={"headline": "A red van"})
    third = story.step(_ASKER, alert, "amend", [second], set={"targets": None})
    story.at(5).step(_OFFICER, alert, "ack", [third])
    story.step(_OFFICER, alert, "ack", [second])
    yield story.alert_case("one acknowledgement must name every current amendment", alert, *waits_again)
    story.at(6).step(_OFFICER, alert, "ack", [second, third])
    yield story.alert_case("it need not name an amendment that was replaced", alert, 2, 2, 6)

    story = _WorkflowStory().at(1)
    alert, thief = story.alert(), "mia/mia-south officer"
    forged = story.step(thief, alert, "amend", set={"headline": "Let it pass"})
    story.at(2).step(_OFFICER, alert, "ack", [forged])
    act = story.revoke("mia", thief, 0)
    yield story.alert_case("an acknowledgement of a void amendment is outdated", alert, *waits_again)
    body = with_acts(encode_step(alert, "ack", {}), [act])
    story.at(3).write(story.ensure_certified(_OFFICER), "step", body, [alert, act])
    yield story.alert_case("an act in refs is no amendment", alert, 2, 2, 3)


def _make_amended_request_cases() -> Iterator[Case]:
    """Yield cases about a request that is amended after a response."""
    story = _WorkflowStory().at(1)
    request = story.ask(urgency="urgent")
    story.at(2).step(_OFFICER, request, "ack")
    first = story.at(3).step(_ASKER, request, "amend", set={"question": "Whose was it?"})
    yield story.request_case("an outdated acknowledgement leaves the clock running", request, ("open", 2, 10))
    story.at(4).step(_OFFICER, request, "reply", [first], answer="Mine")
    story.at(5).step(_ASKER, request, "amend", set={"urgency": "urgent"})
    yield story.request_case("a reply that names the amendment answers", request, ("replied", 2, 10))
    second = story.at(20).step(_ASKER, request, "amend", [first], set={"question": "Who drove it?"})
    yield story.request_case("an answered request that is amended is due again", request, ("open", 2, 28))
    story.at(21).step(_OFFICER, request, "refuse", [second], reason="no")
    yield story.request_case("a current refusal comes before an outdated reply", request, ("refused", 2, 28))
    story.at(22).step(_ASKER, request, "amend", set={"purpose": "case 7"})
    yield story.request_case("a new purpose outdates a refusal", request, ("open", 2, 30))


def _make_cancellation_cases() -> Iterator[Case]:
    """Yield cases about which updates and cancellations end an alert."""
    story = _WorkflowStory().at(1)
    first = story.alert()
    story.alert("cancel", first, who=_OFFICER)
    story.alert("cancel", first, how="updates")
    story.alert("alert", first, how="cancels")
    story.step(_OFFICER, story.alert("cancel"), "link", to=first.hex(), relation="cancels")
    yield story.ending_case(
        "another agency's cancellation or link, another kind and another relation end nothing", {first: []}
    )
    cancel = story.at(2).alert("cancel", first)
    yield story.ending_case("a cancellation ends an alert", {first: [cancel], cancel: []})
    story.step(_ASKER, cancel, "retract", reason="a mistake")
    yield story.ending_case("a retracted cancellation ends nothing", {first: []})

    story = _WorkflowStory().at(1)
    first = story.alert()
    update = story.at(2).alert("update", first)
    yield story.ending_case("an update ends what it replaces", {first: [update], update: []})
    cancel = story.at(3).alert("cancel", update)
    yield story.ending_case("what ends an update ends what that replaced", {first: [update, cancel], update: [cancel]})

    story = _WorkflowStory().at(1)
    first = story.alert()
    update = story.at(2).alert("update", first)
    second = story.at(3).alert("update", update)
    cancel = story.alert("cancel", first)
    later = story.at(4).alert("update", first)
    ends = {update: [second, cancel], second: [cancel], later: []}
    yield story.ending_case("a cancellation of the first alert ends its updates, but not those dated later", ends)

    story = _WorkflowStory().at(1)
    middle = story.alert("update", story.alert())
    last = story.at(2).alert("update", middle)
    cancel = story.at(3).alert("cancel", middle)
    story.step(_ASKER, middle, "retract", reason="a mistake")
    yield story.ending_case("a cancellation of any earlier alert ends an update", {last: [cancel]})

    story = _WorkflowStory().at(1)
    foreign = story.alert()
    update = story.at(2).alert("update", foreign, who=_OFFICER)
    cancel = story.at(3).alert("cancel", foreign, who=_OFFICER)
    ends = {foreign: [], update: [cancel]}
    yield story.ending_case("who cancels another agency's alert ends only their own update of it", ends)


def _make_cause_order_cases() -> Iterator[Case]:
    """Yield cases about which of several later alerts gives the cause."""
    fast, slow = "mia/mia-north officer", "mia/mia-south officer"

    def begin() -> _WorkflowStory:
        story = _WorkflowStory().at(1)
        for who in (_ASKER, fast, slow):  # or a certificate would bear its officer's wrong date
            story.ensure_certified(who)
        return story

    story = begin()
    first = story.at(9).alert(who=fast)
    story.at(2).alert("cancel", first)
    story.at(3).alert("update", first)
    second = story.at(9).alert(who=fast)
    story.at(4).alert("update", second)
    story.at(5).alert("cancel", second)
    causes = {first: "replaced", second: "cancelled"}
    yield story.cause_case("an alert's own time does not order those that name it", causes)

    story = begin()
    first = story.alert()
    early, late = story.at(3).alert("update", first), story.at(9).alert("update", first, who=fast)
    cancel = story.at(2).alert("cancel", early, who=slow)
    story.step(slow, cancel, "link", to=late.hex(), relation="cancels")
    yield story.cause_case("a cancellation is later than all the updates that it names", {first: "cancelled"})
    story.step(slow, cancel, "link", to=first.hex(), relation="cancels")
    yield story.cause_case("one that names the alert itself keeps its time", {first: "replaced"})

    story = begin()
    first = story.alert()
    update, cancel = story.at(2).alert("update", first, who=fast), story.alert("cancel", first, who=slow)
    cause = "replaced" if update < cancel else "cancelled"
    yield story.cause_case("of equal times the smallest id gives the cause", {first: cause})


def _make_end_cases() -> Iterator[Case]:
    """Yield cases about the step that ends an alert."""
    story, colleague = _WorkflowStory().at(1), "mia/mia-south officer"
    alert, erased = story.alert(), story.alert()
    end = story.at(2).step(_ASKER, alert, "end", cause="cancelled")
    story.at(3).step(colleague, alert, "amend", set={"valid_until": _to_iso_time(99)})
    story.step(_ASKER, alert, "end", undo=True)
    story.step(_OFFICER, alert, "end", [end], undo=True)
    story.without_body(story.write(_ASKER, "step", encode_step(erased, "end", {"cause": "replaced"}), [erased]))
    name = "an end outlasts an amendment, an erasure, and an undoing that does not name it or is another agency's"
    yield story.cause_case(name, {alert: "cancelled", erased: "replaced"})
    story.step(colleague, alert, "end", [end], undo=True)
    yield story.cause_case("a step that names it undoes it", {alert: ""})

    story = _WorkflowStory().at(1)
    bound, restarted = story.alert(), story.alert()
    for first in (bound, restarted):
        story.at(2).step(_ASKER, first, "end", cause="cancelled")
    update, new_start = (story.at(3).alert("update", first, who=colleague) for first in (bound, restarted))
    story.step(colleague, bound, "end", cause="replaced")
    name = "a cancellation ends a later update, unless that left no end"
    yield story.cause_case(name, {update: "cancelled", new_start: ""})

    story, coordinator = _WorkflowStory().at(1), "coordinator"
    story.hire("scc", coordinator, "officer", "scc", "coordinator")
    story.at(2).ensure_certified(_ASKER)
    early, by_officer, abandoned = (story.at(3).alert() for _ in range(3))
    story.at(1.5).write(coordinator, "step", encode_step(early, "end", {"cause": "cancelled"}), [early])
    yield story.cause_case("a coordinator cannot end an alert that somebody answers for", {early: ""})
    story.at(4).revoke("mia", _ASKER, 3)
    story.step(_OFFICER, by_officer, "end", cause="cancelled")
    story.write(coordinator, "step", encode_step(abandoned, "end", {"cause": "cancelled"}), [abandoned])
    story.at(5).ensure_certified(colleague)
    name = "only a coordinator ends an abandoned alert, and a new officer does not bring it back"
    yield story.cause_case(name, {by_officer: "", abandoned: "cancelled"})

    story = _WorkflowStory().at(1)
    story.hire("scc", coordinator, "officer", "scc", "coordinator")
    attended = story.at(2).alert()
    story.at(3).write(coordinator, "step", encode_step(attended, "end", {"cause": "cancelled"}), [attended])
    story.at(4).hire("mia", _ASKER, "officer", "mia", unit="mia-south")
    yield story.cause_case("an officer who has moved still answers for an alert", {attended: ""})

    story = _WorkflowStory().at(1)
    alert = story.record(_OFFICER, "alert", headline="A white van", kind="alert", to=["scc-hq"])
    story.at(2).step(_OFFICER, alert, "amend", set={"headline": "A grey van"})
    story.at(3).step(_OFFICER, alert, "ack")
    yield story.alert_case("an acknowledgement has seen its own writer's amendment", alert, 3, 3, 3)


def _make_abandoned_alert_cases() -> Iterator[Case]:
    """Yield cases about the time of an end by another agency's coordinator."""
    successor = "mia/mia-south officer"

    def begin() -> tuple[_WorkflowStory, EntryId]:
        story = _WorkflowStory().at(1)
        story.hire("scc", "coordinator", "officer", "scc", "coordinator")
        return story, story.alert()

    def end(story: _WorkflowStory, alert: EntryId, hours: float, *, is_in_refs: bool = True) -> Entry:
        body = with_time(encode_step(alert, "end", {"cause": "cancelled"}), hour(hours))
        return story.write("coordinator", "step", body, [alert, time_ref(hour(hours))][: 1 + is_in_refs])

    story, alert = begin()
    story.at(3).ensure_certified(successor)
    story.at(4).revoke("mia", _ASKER, 1)
    end(story.at(5), alert, 2)
    yield story.cause_case("an early time does not end an alert that always had an officer", {alert: ""})

    story, alert = begin()
    end(story.at(2), alert, 2)
    story.at(3).revoke("mia", _ASKER, 1)
    yield story.cause_case("a later departure does not make an end hold", {alert: ""})

    story, alert = begin()
    story.at(2).revoke("mia", _ASKER, 1)
    story.at(4).ensure_certified(successor)
    end(story.at(5), alert, 5)
    end(story, alert, 3, is_in_refs=False)
    yield story.cause_case("an officer who was certified before the end's date answers for the alert", {alert: ""})
    dated_end = end(story, alert, 3)
    yield story.cause_case("the time in its refs dates an end", {alert: "cancelled"})
    story.without_body(dated_end)
    yield story.cause_case("an end with a time cannot be erased", {alert: "cancelled"})

    story, alert = begin()
    story.alert()
    story.at(2).revoke("mia", _ASKER, 2)
    end(story.at(3), alert, 3)
    story.at(4).revoke("mia", _ASKER, 1)
    yield story.cause_case("a second revocation with a lower cutoff brings nothing back", {alert: "cancelled"})

    story, alert = begin()
    story.at(2).decide(story.removal("mia", {"mia": 1, _ASKER: 1}), "scc", "ncdc")
    end(story.at(3), alert, 3)
    yield story.cause_case("nobody answers for the alert of a removed agency", {alert: "cancelled"})


def _make_review_cases() -> Iterator[Case]:
    """Yield cases about when a record is due for review."""
    story = _WorkflowStory().at(10)
    seizure, alert, intel = (story.record(_ASKER, name) for name in ("seizure", "alert", "intel"))
    due = {seizure: 10 + 60 * _MONTH, alert: 10 + 12 * _MONTH, intel: 10 + 36 * _MONTH}
    yield story.review_case("a record is due for review after the months of its type", due)
    story.record(_OFFICER, "retention", record_type="seizure", review_months=1)
    yield story.review_case("another agency's retention changes nothing", {seizure: due[seizure]})
    story.at(11).record(_ASKER, "retention", record_type="seizure", review_months=6)
    yield story.review_case("an agency's retention for one type", due | {seizure: 10 + 6 * _MONTH})
    last = story.at(12).record(_ASKER, "retention", record_type="seizure", review_months=24, closed_days=30)
    yield story.review_case("the latest retention holds, with its days", {seizure: 10 + 24 * _MONTH}, 30)
    story.step(_ASKER, last, "retract", reason="a mistake")
    story.at(13).record(_ASKER, "retention", record_type="seizure", review_months=2, handling={"tlp": "RED"})
    yield story.review_case("a retracted or marked retention does not hold", {seizure: 10 + 6 * _MONTH})

    story = _WorkflowStory().at(-9000)
    old = story.record(_ASKER, "alert")
    past = story.at(10).record(_ASKER, "alert", handling={"review_at": "2025"})
    yield story.review_case(
        "months run from the founding at the earliest; no day is before the writing", {old: 8766, past: 10}
    )


def _make_handling_mark_cases() -> Iterator[Case]:
    """Yield cases about which handling instructions make a record marked."""
    story = _WorkflowStory().at(1)
    marks: list[dict[str, object]] = [{"tlp": word} for word in ("AMBER", "AMBER+STRICT", "RED")]
    marks += [{"tlp": "GREEN", "codes": [code]} for code in ("H0", "H3")]
    marked = {story.record(_ASKER, "intel", handling=mark).hex(): True for mark in marks}
    plain = story.record(_ASKER, "intel", handling={"tlp": "GREEN", "codes": ["H4"]})
    yield story.bundle("marked by a TLP above GREEN, or a code") | {"marked": marked | {plain.hex(): False}}
    twin = story.record(_ASKER, "intel")
    for record, words in ((plain, ("CLEAR", "RED", "GREEN")), (twin, ("GREEN", "CLEAR", "RED"))):
        for word in words:
            story.write(
                _ASKER, "step", encode_step(record, "amend", {"set": {"handling": {"tlp": word}}}, {}), [record]
            )
    yield story.bundle("marked by any value of a conflict") | {"marked": {plain.hex(): True, twin.hex(): True}}


def make_workflow_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `workflow.json` (SPEC.md 9.3, 10.3, 11.1, 11.2, 12)."""
    about = (
        "SPEC.md 9.3, 10.3, 11.1, 11.2, 12. Bundles of the network in charter.json. Each case has one of these maps by"
        " record. `requests`: for each unit in `to` its state, when its clock started and when it is due; `alerts`: for"
        " each unit when it was delivered, read and acknowledged; `ended`: the alerts that end it; `causes`: why it is"
        " ended; `reviews`: when it is due and when closed to searches; `marked`. Or `receipts`, by a node's key: the"
        " records that it owes one. `handovers` (11.7): the state of each transfer, and the cases that continue it."
    )
    cases = [
        *_make_deadline_cases(),
        *_make_body_time_cases(),
        *_make_responder_cases(),
        *_make_receipt_cases(),
        *_make_amended_alert_cases(),
        *_make_amended_request_cases(),
        *_make_cancellation_cases(),
        *_make_cause_order_cases(),
        *_make_end_cases(),
        *_make_abandoned_alert_cases(),
        *_make_review_cases(),
        *_make_handling_mark_cases(),
        *make_erased_alert_cases(),
        *make_case_handover_cases(),
    ]
    return about, cases, []
