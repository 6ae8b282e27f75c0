"""Deadlines, receipts, alerts, reviews and marks (SPEC.md 9.3, 10.3, 11, 12), for `workflow.json`.

The expected values are written out here; no code computes them.
"""

from collections.abc import Iterator, Mapping, Sequence
from datetime import UTC, datetime
from typing import Final

from protocol.body import encode_step, with_time
from protocol.entry import EntryId
from protocol.team import encode_team, team
from protocol.vectors.ledger_vectors import signer
from protocol.vectors.record_story import RecordStory, hour
from protocol.vectors.vector_cast import ROOTS, Case

_ASKER: Final = "mia/mia-hq officer"
_OFFICER: Final = "scc/scc-hq officer"
_NODE: Final = "scc/scc-hq node"
_MONTH: Final = 730.5  # hours


def _text(hours: float) -> str:
    return datetime.fromtimestamp(hour(hours) / 1000, UTC).isoformat()


def _times(*hours: float | None) -> list[int | None]:
    return [None if one is None else hour(one) for one in hours]


class _Story(RecordStory):
    """All times are hours since the founding."""

    def ask(self, *to: str, **fields: object) -> EntryId:
        """A request by mia, by default to scc-hq."""
        return self.record(_ASKER, "rfi", question="Whose is it?", to=list(to or ["scc-hq"]), **fields)

    def alert(self, kind: str = "alert", named: EntryId | None = None, *, who: str = _ASKER, how: str = "") -> EntryId:
        """An alert to scc-hq. named: the one that it links to, by the relation of its kind or by `how`."""
        links = [] if named is None else [{"relation": how or f"{kind}s", "to": named.hex()}]
        return self.record(who, "alert", headline="A white van", kind=kind, to=["scc-hq"], links=links)

    def asked(self, name: str, record: EntryId, *units: tuple[str, float | None, float | None]) -> Case:
        """A case of one request: of each unit its state, when its clock started, and when its answer is due."""
        return self.bundle(name) | {"requests": {record.hex(): [[state, *_times(*at)] for state, *at in units]}}

    def told(self, name: str, record: EntryId, *hours: float | None) -> Case:
        """A case of one alert to one unit: when it was delivered, read and acknowledged."""
        return self.bundle(name) | {"alerts": {record.hex(): [_times(*hours)]}}

    def ended(self, name: str, by: Mapping[EntryId, Sequence[EntryId]]) -> Case:
        """A case of alerts, and those that end each."""
        return self.bundle(name) | {"ended": {one.hex(): sorted(map(bytes.hex, ids)) for one, ids in by.items()}}

    def due(self, name: str, due: Mapping[EntryId, float], closed_days: int = 90) -> Case:
        """A case of records, and when each is due for review."""
        times = {one.hex(): _times(hours, hours + 24 * closed_days) for one, hours in due.items()}
        return self.bundle(name) | {"reviews": times}


def _deadlines() -> Iterator[Case]:
    for urgency, hours in (("urgent", 8), ("normal", 72), ("routine", 168), ("whenever", 168)):
        one = _Story().at(1)
        request = one.ask(urgency=urgency)
        one.at(3).step(_NODE, request, "receipt", unit="scc-hq")
        yield one.asked(f"urgency {urgency}: the clock runs from the receipt", request, ("open", 3, 3 + hours))

    one = _Story().at(1)
    request = one.ask(urgency="urgent")
    one.at(2).step(_OFFICER, request, "comment", text="seen")
    yield one.asked("a comment starts no clock", request, ("undelivered", None, None))
    one.at(5).step(_NODE, request, "receipt", unit="scc-hq")
    one.at(4).step(_OFFICER, request, "ack")
    yield one.asked("the earliest step starts the clock", request, ("acknowledged", 4, 12))
    one.at(6).step(_OFFICER, request, "delay", until=_text(10))
    yield one.asked("a delay never moves the deadline earlier", request, ("delayed", 4, 12))
    one.at(7).step(_OFFICER, request, "delay", until="2026-01-02T11:00:00+05:00")
    one.at(8).step(_OFFICER, request, "delay", until=_text(20))
    one.step(_OFFICER, request, "delay", until="2026-01-09T00:00:00")
    yield one.asked("of several delays the latest time that has a zone", request, ("delayed", 4, 30))
    one.at(9).step(_OFFICER, request, "refuse", reason="no")
    yield one.asked("a refusal ends it", request, ("refused", 4, 30))
    one.at(10).step(_OFFICER, request, "reply", text="yes")
    one.at(11).step(_OFFICER, request, "refuse", reason="no")
    yield one.asked("a reply comes before any refusal", request, ("replied", 4, 30))
    one.revoke("scc", _OFFICER, 0)
    yield one.asked("void steps answer nothing", request, ("open", 5, 13))

    one = _Story().at(1)
    request = one.ask(urgency="urgent", due_at=_text(50))
    yield one.asked("due_at holds before any receipt", request, ("undelivered", None, 50))
    one.at(2).step(_NODE, request, "read", unit="scc-hq")
    yield one.asked("due_at takes the place of the urgency", request, ("open", 2, 50))
    one.step(_ASKER, request, "amend", set={"due_at": _text(6)})
    yield one.asked("due_at as it was amended", request, ("open", 2, 6))


def _written() -> Iterator[Case]:
    for name, said, started in (("an earlier time in the body holds", 2, 2), ("a later one does not", 9, 5)):
        one = _Story().at(1)
        request = one.ask(urgency="urgent")
        one.at(5).write(one.hired(_OFFICER), "step", with_time(encode_step(request, "ack", {}), hour(said)), [request])
        yield one.asked(name, request, ("acknowledged", started, started + 8))


def _who_answers() -> Iterator[Case]:
    silent = ("undelivered", None, None)
    one = _Story().at(1)
    request = one.ask("scc-hq", "ncdc-hq", urgency="urgent")
    one.at(2).step("ncdc/scc-hq officer", request, "reply", text="in their name")
    one.step("scc/scc-south node", request, "receipt", unit="scc-hq")
    yield one.asked("neither another agency nor another unit answers for a unit", request, silent, silent)
    one.at(3).step("scc officer", request, "reply", text="ours")
    yield one.asked("an officer without a unit answers for their agency's one", request, ("replied", 3, 11), silent)
    one.step(_ASKER, request, "amend", set={"to": ["scc-hq", "scc-south"]})
    yield one.asked("an officer without a unit answers for none of several", request, silent, ("open", 2, 10))

    one = _Story().at(1)
    request = one.ask("imt-4", urgency="urgent")
    one.at(2).step("ncdc/imt-4 officer", request, "reply", text="of the team")
    one.write("scc", "team", encode_team(team("imt-4", [ROOTS["scc"].public])))
    yield one.asked("any agency answers for a team of which the asker said nothing", request, ("replied", 2, 10))
    one.write("mia", "team", encode_team(team("imt-4", [ROOTS["mia"].public, ROOTS["scc"].public])))
    yield one.asked("only agencies that the asker means answer for a team", request, silent)


def _receipts() -> Iterator[Case]:
    one = _Story().at(1)
    alert = one.alert()
    one.at(2).step(_NODE, alert, "receipt", unit="scc-hq")
    yield one.told("a receipt delivers an alert", alert, 2, None, None)
    one.at(3).step(_NODE, alert, "read", unit="scc-hq")
    one.at(4).step(_OFFICER, alert, "ack")
    one.at(5).step(_OFFICER, alert, "ack")
    yield one.told("delivered, read and acknowledged, each at its earliest step", alert, 2, 3, 4)

    one = _Story().at(1)
    alert = one.alert()
    one.at(4).step(_OFFICER, alert, "ack")
    yield one.told("what is acknowledged was delivered and read", alert, 4, 4, 4)

    one = _Story().at(1)
    owed = [one.record(_ASKER, name, to=["ncdc-hq", "scc-hq"]) for name in ("alert", "rfi", "sop")]
    one.step(_OFFICER, owed[0], "receipt", unit="scc-hq")
    one.step(_NODE, owed[1], "read", unit="scc-hq")
    one.step(_NODE, one.ask(), "receipt", unit="scc-hq")
    one.record(_ASKER, "sitrep", to=["scc-hq"])
    one.ask("scc-south")
    receipts = {signer("scc-hq").public.hex(): sorted(map(bytes.hex, owed))}
    yield one.bundle("a node owes its own receipt for each alert, rfi and sop to its unit") | {"receipts": receipts}


def _cancellations() -> Iterator[Case]:
    one = _Story().at(1)
    first = one.alert()
    one.alert("cancel", first, who=_OFFICER)
    one.alert("cancel", first, how="updates")
    one.alert("alert", first, how="cancels")
    one.step(_OFFICER, one.alert("cancel"), "link", to=first.hex(), relation="cancels")
    yield one.ended("another agency's cancellation or link, another kind and another relation end nothing", {first: []})
    cancel = one.at(2).alert("cancel", first)
    yield one.ended("a cancellation ends an alert", {first: [cancel], cancel: []})
    one.step(_ASKER, cancel, "retract", reason="a mistake")
    yield one.ended("a retracted cancellation ends nothing", {first: []})

    one = _Story().at(1)
    first = one.alert()
    update = one.at(2).alert("update", first)
    yield one.ended("an update ends what it replaces", {first: [update], update: []})
    cancel = one.at(3).alert("cancel", update)
    yield one.ended("what ends an update ends what that replaced", {first: [update, cancel], update: [cancel]})

    one = _Story().at(1)
    first = one.alert()
    update = one.at(2).alert("update", first)
    second = one.at(3).alert("update", update)
    cancel = one.alert("cancel", first)
    later = one.at(4).alert("update", first)
    ends = {update: [second, cancel], second: [cancel], later: []}
    yield one.ended("a cancellation of the first alert ends its updates, but not those dated later", ends)


def _reviews() -> Iterator[Case]:
    one = _Story().at(10)
    seizure, alert, intel = (one.record(_ASKER, name) for name in ("seizure", "alert", "intel"))
    due = {seizure: 10 + 60 * _MONTH, alert: 10 + 12 * _MONTH, intel: 10 + 36 * _MONTH}
    yield one.due("a record is due for review after the months of its type", due)
    one.record(_OFFICER, "retention", record_type="seizure", review_months=1)
    yield one.due("another agency's retention changes nothing", {seizure: due[seizure]})
    one.at(11).record(_ASKER, "retention", record_type="seizure", review_months=6)
    yield one.due("an agency's retention for one type", due | {seizure: 10 + 6 * _MONTH})
    last = one.at(12).record(_ASKER, "retention", record_type="seizure", review_months=24, closed_days=30)
    yield one.due("the latest retention holds, with its days", {seizure: 10 + 24 * _MONTH}, 30)
    one.step(_ASKER, last, "retract", reason="a mistake")
    one.at(13).record(_ASKER, "retention", record_type="seizure", review_months=2, handling={"tlp": "RED"})
    yield one.due("a retracted or marked retention does not hold", {seizure: 10 + 6 * _MONTH})

    one = _Story().at(-9000)
    old = one.record(_ASKER, "alert")
    past = one.at(10).record(_ASKER, "alert", handling={"review_at": "2025"})
    yield one.due("months run from the founding at the earliest; no day is before the writing", {old: 8766, past: 10})


def _marks() -> Iterator[Case]:
    one = _Story().at(1)
    marks: list[dict[str, object]] = [{"tlp": word} for word in ("AMBER", "AMBER+STRICT", "RED")]
    marks += [{"tlp": "GREEN", "codes": [code]} for code in ("H0", "H3")]
    marked = {one.record(_ASKER, "intel", handling=mark).hex(): True for mark in marks}
    plain = one.record(_ASKER, "intel", handling={"tlp": "GREEN", "codes": ["H4"]})
    yield one.bundle("marked by a TLP above GREEN, or a code") | {"marked": marked | {plain.hex(): False}}
    twin = one.record(_ASKER, "intel")
    for record, words in ((plain, ("CLEAR", "RED", "GREEN")), (twin, ("GREEN", "CLEAR", "RED"))):
        for word in words:
            one.step(_ASKER, record, "amend", set={"handling": {"tlp": word}})
    yield one.bundle("marked by any value of a conflict") | {"marked": {plain.hex(): True, twin.hex(): True}}


def workflows() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 9.3, 10.3, 11.1, 11.2, 12."""
    about = (
        "SPEC.md 9.3, 10.3, 11.1, 11.2, 12. Bundles of the network in charter.json. Each case has one of these maps by"
        " record. `requests`: for each unit in `to` its state, when its clock started and when it is due; `alerts`: for"
        " each unit when it was delivered, read and acknowledged; `ended`: the alerts that end it; `reviews`: when it"
        " is due and when closed to searches; `marked`. Or `receipts`, by a node's key: the records that it owes one."
    )
    cases = [*_deadlines(), *_written(), *_who_answers(), *_receipts(), *_cancellations(), *_reviews(), *_marks()]
    return about, cases, []
