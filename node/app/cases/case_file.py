"""Gathers what a case contains: its story, people, exhibits and questions, and what remains to be done.

The terminal, the page and the printed file all show this. Nothing of it is stored.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from node.api.calls.records import ShowAnswer, ShowRequest
from node.api.calls.rows import EntryView
from node.api.calls.search import FindRequest
from node.api.calls.states import StateRow
from node.api.calls.teamwork import ExhibitRow, RfiRow, RfisRequest
from node.api.incomplete import Claim
from node.api.request import send
from node.api.row_duties import holder, is_pending, units_owing
from node.api.row_state import is_in_force, is_withdrawn
from node.app.cases.exhibits import find_exhibits_of, load_exhibits
from node.app.cases.membership import ids_added_by_name, member_ids
from node.app.core.session import Session
from node.app.reading.linked import load_linked
from node.app.records.drug_totals import add_up_drugs
from node.app.subjects.associates import Associate, count_associates
from node.app.subjects.events import RecordEvent, describe_event
from node.app.teamwork.exhibits import has_uncounted_take, move_doubts
from node.app.writing.exhibit_condition import last_condition
from node.client import Node
from node.text.changes import describe_condition_changes, describe_handover_differences, describe_uncertain_condition
from node.text.i18n import _
from node.text.labels import describe_item, qualifiers_text, step_label, value_text
from node.text.record_state import sender_name
from node.text.summaries import row_text

_STORY_STEPS: Final = {"comment": "text", "reply": "answer", "refuse": "reason"}  # and the field with their text


@dataclass(frozen=True, slots=True)
class CaseTask:
    """Something that should be settled before a case is closed."""

    text: str
    record_id: str  # on whose screen it is settled


@dataclass(frozen=True, slots=True)
class CaseFile:
    case: ShowAnswer
    records: Sequence[StateRow]  # its members whose text is here
    events: Sequence[RecordEvent]  # the oldest first
    seized: Sequence[str]  # the total of each drug
    by_name_ids: Collection[str]  # the members that may be about a namesake
    seized_by_name: Sequence[str]  # the part of `seized` that only they state
    associates: Sequence[Associate]
    exhibits: Sequence[ExhibitRow]
    open_questions: Sequence[RfiRow]
    tasks: Sequence[CaseTask]  # those that other units wait on come first
    gaps: Sequence[str]  # sentences on the members that are not shown

    def caveat_of(self, event: RecordEvent) -> str:
        return _("name only") if event.row["id"] in self.by_name_ids else ""


def load_case_file(session: Session, node: Node, case: ShowAnswer) -> CaseFile:
    """Return all that a readable case contains. Each answered question and each moved exhibit costs a request."""
    ids = member_ids(case)
    records = load_linked(session, node, ids)
    unreviewed_count = node.coverage.unreviewed
    node.coverage.claims(Claim.MATCHES)
    # The link from a marked member is hidden too, so have a search count the marked records.
    if not session.purpose() or node.coverage.no_room_to_log is not None:
        send(node, FindRequest(words=f"type:case {case['id']}", limit=1))
    standing = [row for row in records if not (row["retracted"] or row.get("masked"))]
    seizures = [row for row in standing if row["type"] == "seizure"]
    # Somebody still holds an exhibit after the report of its seizure has been retracted.
    exhibit_ids = find_exhibits_of(
        session, node, [row for row in records if row["type"] == "seizure" and not row.get("masked")]
    )
    own_exhibit_ids = [row["id"] for row in standing if row["type"] == "evidence"]
    exhibits = load_exhibits(
        session, node, [*(id_ for own_ids in exhibit_ids.values() for id_ in own_ids), *own_exhibit_ids]
    )
    questions = _load_questions(session, node, [row["id"] for row in standing if row["type"] == "rfi"])
    # Only these records' steps belong to the story, so only they are read in full.
    detailed_ids = [row["id"] for row in questions if any(unit["answer"] for unit in row["units"])]
    detailed_ids += [row["id"] for row in exhibits if row["moves"]]
    full_views = {
        id_: view for id_ in detailed_ids if (view := send(node, ShowRequest(prefix=id_, **session.purpose())))
    }
    events = [
        *map(describe_event, records),
        *(event for view in (case, *full_views.values()) for event in _step_events(view)),
    ]
    events += [
        event for row in exhibits if row["id"] in full_views for event in _handover_events(row, full_views[row["id"]])
    ]
    open_questions = [*filter(units_owing, questions)]
    counted, by_name_ids = _count_once(seizures), ids_added_by_name(case)
    certain_ids = {row.get("counted_as", row["id"]) for row in seizures if row["id"] not in by_name_ids}
    tasks = [
        *_message_tasks(open_questions, standing),
        *(task for row in exhibits for task in _exhibit_tasks(row, full_views.get(row["id"]))),
        *_seizure_tasks(counted, exhibit_ids),
    ]
    return CaseFile(
        case=case,
        records=records,
        events=sorted(events, key=lambda event: (event.at_ms, event.row["id"])),
        seized=_describe_totals(counted),
        by_name_ids=by_name_ids,
        seized_by_name=_describe_totals(
            [row for row in counted if row.get("counted_as", row["id"]) not in certain_ids]
        ),
        associates=count_associates(standing),
        exhibits=exhibits,
        open_questions=open_questions,
        tasks=tasks,
        gaps=_describe_gaps(len(ids) - unreviewed_count, records),
    )


def describe_exhibit(row: ExhibitRow) -> str:
    """Return an exhibit's number and what it is."""
    return row_text(row) if row.get("masked") else f"{value_text(row['exhibit_no'])}: {value_text(row['object'])}"


def describe_keeping(row: ExhibitRow) -> str:
    """Say who holds an exhibit, and its seal and mass when it was last taken over or else registered."""
    if row.get("masked"):
        return ""
    condition = last_condition(row, row["moves"]).text
    return " · ".join(filter(None, (condition, _("now at {unit}").format(unit=holder(row)))))


def _load_questions(session: Session, node: Node, ids: Sequence[str]) -> list[RfiRow]:
    request = RfisRequest(only=[*map(bytes.fromhex, ids)], **session.purpose())
    wanted_ids = set(ids)
    return [row for row in send(node, request)["rows"] if row["id"] in wanted_ids] if ids else []


def _step_events(record: ShowAnswer) -> Iterator[RecordEvent]:
    """Yield the remarks and answers on a record."""
    for step in record["steps"]:
        if step["type"] in _STORY_STEPS and step["status"] == "ok" and step["fields"] and not is_withdrawn(step):
            text = value_text(step["fields"].get(_STORY_STEPS[step["type"]], ""))
            about = "" if record["type"] == "case" else row_text(record)
            details = " · ".join(filter(None, (sender_name(step), step["author"]["name"], about)))
            row = record.copy()
            row["sealed"] = bool(record.get("sealed") or step.get("sealed"))
            yield RecordEvent(row, step["time_ms"], step_label(step["type"]), text, details, is_step=True)


def _handover_events(exhibit: ExhibitRow, record: ShowAnswer) -> Iterator[RecordEvent]:
    for move in exhibit["moves"]:
        give, take = move["give"], move["take"]
        names = {"exhibit": exhibit["exhibit_no"], "giver": sender_name(give), "taker": give.get("to")}
        if take is None and move.get("called_off"):
            text, differences = _("{giver} offered {exhibit} to {taker}").format(**names), list[str]()
        elif take is None and has_uncounted_take(move):
            text, differences = (
                _("{giver} gave {exhibit} to {taker}, whose signature does not count").format(**names),
                [],
            )
        elif take is None:
            text, differences = _("{giver} gave {exhibit} to {taker}, who has not accepted it yet").format(**names), []
        else:
            text = _("{taker} accepted {exhibit} from {giver}").format(**names)
            differences = describe_handover_differences(give, take)
        differences += move_doubts(move)
        last = take or give
        details = " · ".join(filter(None, (last["author"]["name"], value_text(last.get("remark") or ""))))
        text = "; ".join([text, *differences])
        yield RecordEvent(
            record, last["time_ms"], _("handover"), text, details, is_step=True, is_alarm=bool(differences)
        )


def _count_once(seizures: Sequence[StateRow]) -> list[StateRow]:
    """Return one report of each seizure: the one that statistics count, if the case has it."""
    reports = sorted(seizures, key=lambda row: "counted_as" not in row)
    return [*{row.get("counted_as", row["id"]): row for row in reports}.values()]


def _describe_totals(seizures: Sequence[StateRow]) -> list[str]:
    """Return the total of each drug as text."""
    lines = []
    for total in sorted(add_up_drugs(seizure["fields"] for seizure in seizures)):
        amount, unit = total.for_reader()
        text = describe_item({"substance": total.substance, "amount": amount, "unit": unit})
        lines.append(text + qualifiers_text(total.qualifiers))
    return lines


def _seizure_tasks(counted: Sequence[StateRow], exhibit_ids: Mapping[str, Sequence[str]]) -> Iterator[CaseTask]:
    """Yield a task for each seizure of which no report has an exhibit."""
    for seizure in counted:
        if not exhibit_ids[seizure["id"]]:
            text = _("The seizure of {day} has no exhibit").format(day=describe_event(seizure).day)
            yield CaseTask(text, seizure["id"])


def _is_remark(step: EntryView) -> bool:
    return step["type"] == "comment" and not is_withdrawn(step)


def _exhibit_tasks(exhibit: ExhibitRow, record: ShowAnswer | None) -> Iterator[CaseTask]:
    """Yield the pending handovers, and the differences that neither the taker nor a later remark has explained."""
    steps = record["steps"] if record else []
    last_comment_ms = max((step["time_ms"] for step in steps if _is_remark(step)), default=-1)
    commented_ids = {step["id"] for step in steps if step["time_ms"] <= last_comment_ms}
    for move in exhibit["moves"]:
        give, take = move["give"], move["take"]
        differences = []
        if give["id"] not in commented_ids:
            differences += describe_condition_changes(move.get("last_recorded"), give)
            differences += describe_uncertain_condition(move.get("maybe_recorded"), give)
        if is_pending(move):
            text = _("{exhibit} has not been accepted by {taker} yet")
            if has_uncounted_take(move):
                text = _("{taker} must sign for {exhibit} again: the first signature does not count")
            yield CaseTask(text.format(exhibit=exhibit["exhibit_no"], taker=give.get("to")), exhibit["id"])
        elif take is not None and not (take.get("remark") or take["id"] in commented_ids):
            differences += describe_handover_differences(give, take)
        if differences:
            text = _("No explanation yet for {exhibit}: {differences}")
            yield CaseTask(
                text.format(exhibit=exhibit["exhibit_no"], differences="; ".join(differences)), exhibit["id"]
            )


def _message_tasks(questions: Sequence[RfiRow], records: Sequence[StateRow]) -> Iterator[CaseTask]:
    for row in questions:
        yield CaseTask(_("no answer yet from {units}").format(units=", ".join(units_owing(row))), row["id"])
    for record in records:
        if is_in_force(record):
            yield CaseTask(_("An alert from {unit} is still in force").format(unit=sender_name(record)), record["id"])


def _describe_gaps(member_count: int, records: Sequence[StateRow]) -> list[str]:
    text = _("Records of this case that are erased, sealed for others or not on this node: {count}")
    return [text.format(count=member_count - len(records))] if member_count > len(records) else []
