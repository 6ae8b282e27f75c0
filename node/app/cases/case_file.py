"""Gathers what a case contains: its story, people, exhibits and questions, and what remains to be done.

The terminal, the page and the printed file all show this. Nothing of it is stored.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final, NamedTuple, cast

from ledger.records.case_words import CASE_HANDOVER_STEPS
from node.api.calls.exhibits import ExhibitRow
from node.api.calls.questions import RfiRow
from node.api.calls.records import FileRow, ShowAnswer
from node.api.calls.rows import EntryView, TransferRow
from node.api.calls.states import StateRow
from node.api.case_rows import continued_case_id, list_transfers
from node.api.row_duties import has_uncounted_take, holder, units_owing
from node.api.row_state import cause_in, is_withdrawn
from node.app.case_contents.alerts import CaseAlert, CaseAlerts, find_case_alerts
from node.app.case_contents.contents import CaseContents, load_case_contents
from node.app.case_contents.exhibit_condition import last_condition
from node.app.case_contents.exhibits import event_of
from node.app.case_contents.open_items import CaseTask, describe_conflicts, list_open_items
from node.app.case_contents.pursuit import Pursuit, load_pursuit
from node.app.case_contents.total_notes import explain_total
from node.app.cases.removed_members import find_removed_ids
from node.app.core.session import Session
from node.app.exhibits.exhibits import describe_holder, move_doubts
from node.app.records.drug_totals import add_up_drugs
from node.app.records.show import displayed_fields
from node.app.subjects.associates import Associate, count_associates
from node.app.subjects.events import RecordEvent, describe_event
from node.client import Node
from node.text.case_handovers import CaseHandoverFact, list_case_handover_facts
from node.text.changes import describe_exhibit_handover_differences, with_caveat
from node.text.holder_statements import (
    describe_use_and_timing,
    is_timing_doubtful,
    list_statement_warnings,
    list_statements,
    name_statement,
    quote_statement,
)
from node.text.i18n import _
from node.text.labels import answer_text, describe_item, page_lines, qualifiers_text, step_label, value_text
from node.text.record_state import sender_name
from node.text.summaries import row_text, with_protections
from node.text.uncounted import warn_of_missing

# Each with the field that has its text.
_STORY_STEPS: Final = {"comment": "text", "reply": "answer", "refuse": "reason", "delay": "reason"}
_INHERITED_FIELDS: Final = ("narrative", "region", "deadline")


class InheritedField(NamedTuple):
    """A field that a case lacks, as an earlier case has it now. A copy would miss its erasure or a later mark."""

    name: str
    text: str
    case: ShowAnswer


@dataclass(frozen=True, slots=True)
class CaseFile:
    case: ShowAnswer
    records: Sequence[StateRow]  # its members whose text is here
    events: Sequence[RecordEvent]  # the oldest first
    seized: Sequence[str]  # the total of each drug
    total_notes: Sequence[str]  # what that leaves out, or may count twice
    printed_total_notes: Sequence[str]
    second_reports: Mapping[str, str]  # by id: the short id of the report that is in the total in its place
    files: Sequence[tuple[ShowAnswer, FileRow]]  # of the case and of all its records
    by_name_ids: Collection[str]  # the members that may be about a namesake
    seized_by_name: Sequence[str]  # the part of `seized` that only they state
    associates: Sequence[Associate]
    exhibits: Sequence[ExhibitRow]
    open_questions: Sequence[RfiRow]
    tasks: Sequence[CaseTask]  # those that other units wait on come first
    gaps: Sequence[str]  # sentences on the members that are not shown
    alerts: Sequence[CaseAlert]  # in force
    earlier_cases: Sequence[ShowAnswer]  # that it continues, the nearest first
    handover: Sequence[CaseHandoverFact]  # of the case that it continues, and then its own
    staying_exhibits: Sequence[ExhibitRow]  # that have not followed the case to its receiver
    pursuit: Pursuit
    has_results: bool  # something was seized, stopped or answered

    @property
    def story_rows(self) -> list[EntryView]:
        """The records and the sightings of its story."""
        return [*self.records, *self.pursuit.alerts, *self.pursuit.sightings]

    @property
    def inherited_fields(self) -> list[InheritedField]:
        """The description, region and deadline that the case lacks, each from the nearest earlier case that has it."""
        inherited: dict[str, InheritedField] = {}
        for earlier in self.earlier_cases:
            fields = displayed_fields(earlier)
            for name in _INHERITED_FIELDS:
                is_own = name in self.case["fields"] or name in self.case["conflicts"]
                if name in fields and not is_own:
                    inherited.setdefault(name, InheritedField(name, page_lines(name, fields[name]), earlier))
        return [*inherited.values()]

    def caveat_of(self, event: RecordEvent) -> str:
        """Return why an event may not belong to the case, or is not in its total; else ""."""
        caveats = [_("name only")] if event.row["id"] in self.by_name_ids else []
        if not event.is_step and (counted := self.second_reports.get(event.row["id"])):
            caveats.append(_("not counted: a second report of {id}").format(id=counted))
        return " · ".join(caveats)


def load_case_file(session: Session, node: Node, case: ShowAnswer) -> CaseFile:
    """Return all that a readable case contains."""
    contents = load_case_contents(session, node, case)
    counted, by_name_ids = contents.count_seizures_once(), contents.members.by_name_ids
    certain_ids = {event_of(row) for row in contents.seizures if row["id"] not in by_name_ids}
    transfer = _find_latest_transfer(contents)
    alerts = find_case_alerts(session, node, contents)
    pursuit = load_pursuit(session, node, contents, alerts)
    has_stop = any(row["fields"].get("outcome") == "stopped" for row in pursuit.sightings if "is_of_drill" not in row)
    has_answer = any(unit["answer"] for row in contents.questions for unit in row["units"])
    return CaseFile(
        pursuit=pursuit,
        has_results=has_stop or has_answer or bool(contents.seizures or contents.exhibits),
        case=case,
        records=contents.records,
        events=sorted(_list_events(contents, pursuit), key=lambda event: (event.at_ms, event.row["id"])),
        seized=_describe_totals(counted),
        total_notes=_explain_total(contents, is_printed=False),
        printed_total_notes=_explain_total(contents, is_printed=True),
        second_reports=_list_second_reports(contents),
        files=contents.files,
        by_name_ids=by_name_ids,
        seized_by_name=_describe_totals([row for row in counted if event_of(row) not in certain_ids]),
        associates=count_associates(_with_latest_alerts(contents, alerts)),
        exhibits=contents.exhibits,
        open_questions=[*filter(units_owing, contents.questions)],
        tasks=list_open_items(contents, alerts),
        gaps=[*_describe_gaps(contents), *(f"{_('Alerts in force')}: {clause}" for clause in alerts.gaps)],
        alerts=alerts.in_force,
        earlier_cases=contents.members.earlier_cases,
        handover=[*_describe_case_handover(contents), *_describe_second_thoughts(session, node, contents)],
        staying_exhibits=contents.list_exhibits_not_with(transfer) if transfer else [],
    )


def _explain_total(contents: CaseContents, *, is_printed: bool) -> list[str]:
    conflicts = (
        with_protections(row, f"{row['short']}: {text}")
        for row in contents.count_seizures_once()
        for text in describe_conflicts(row, only="items")
    )
    return [*(notice.text for notice in explain_total(contents, is_printed=is_printed)), *conflicts]


def _list_second_reports(contents: CaseContents) -> dict[str, str]:
    counted = {event_of(row): row for row in contents.count_seizures_once()}
    return {
        row["id"]: counted[event_of(row)]["short"] for row in contents.seizures if row is not counted[event_of(row)]
    }


def _with_latest_alerts(contents: CaseContents, alerts: CaseAlerts) -> list[EntryView]:
    """Return a case's standing records, with the latest update in the place of each alert that was replaced."""
    replaced_ids = {row["id"] for row in contents.standing if row["cause"] == "replaced"}
    updates = [
        row
        for row in (alerts.tied if replaced_ids else ())
        if row["fields"].get("kind") == "update" and cause_in(row) not in ("replaced", "retracted")
    ]
    rows: list[EntryView] = [*contents.standing, *updates]
    return [*{row["id"]: row for row in rows if not (updates and row["id"] in replaced_ids)}.values()]


def describe_exhibit(row: ExhibitRow) -> str:
    """Return an exhibit's number and what it is."""
    return row_text(row) if row.get("masked") else f"{value_text(row['exhibit_no'])}: {value_text(row['object'])}"


def describe_keeping(row: ExhibitRow) -> str:
    """Say who holds an exhibit, and the seal and mass that were last stated."""
    if row.get("masked"):
        return ""
    keeping = describe_holder(row) if "gone" in row else _("now at {unit}").format(unit=holder(row))
    return " · ".join(filter(None, (last_condition(row).text, keeping, warn_of_missing(row.get("missing_steps")))))


def _list_events(contents: CaseContents, pursuit: Pursuit) -> Iterator[RecordEvent]:
    for record in (*contents.records, *pursuit.alerts, *pursuit.sightings):
        row = record.copy()
        cast("dict[str, object]", row).pop("remarks", None)  # the sightings have lines of their own
        yield describe_event(row)
    for view in contents.full_views.values():
        yield from _step_events(view)
    yield from (_file_event(view, file) for view, file in contents.files if view is not contents.case)
    for exhibit in contents.exhibits:
        if exhibit["id"] in contents.full_views:
            yield from _exhibit_handover_events(exhibit, contents.full_views[exhibit["id"]])
            yield from _statement_events(exhibit, contents.full_views[exhibit["id"]])


def _file_event(record: ShowAnswer, file: FileRow) -> RecordEvent:
    """A file stays on its own record, to which the event leads."""
    row = record.copy()
    row["sealed"] = bool(record.get("sealed") or file.get("sealed"))
    about = "" if record["type"] == "case" else row_text(record)
    details = " · ".join(filter(None, (sender_name({"author": file["by"]}), file["by"]["name"], about)))
    name = value_text(file.get("name", ""))
    return RecordEvent(row, file["time_ms"], step_label("attach"), name, details, is_step=True)


def _step_events(record: ShowAnswer) -> Iterator[RecordEvent]:
    """Yield the remarks and answers on a record."""
    for step in record["steps"]:
        if step["type"] in _STORY_STEPS and step["status"] == "ok" and step["fields"] and not is_withdrawn(step):
            text = value_text(step["fields"].get(_STORY_STEPS[step["type"]], ""))
            if step["type"] == "delay":
                text = f"{value_text(step['fields'].get('until', ''))}, {text}"
            text = with_caveat(step, answer_text(text) if step["type"] == "reply" else text)
            about = "" if record["type"] == "case" else row_text(record)
            details = " · ".join(filter(None, (sender_name(step), step["author"]["name"], about)))
            row = record.copy()
            row["sealed"] = bool(record.get("sealed") or step.get("sealed"))
            yield RecordEvent(row, step["time_ms"], step_label(step["type"]), text, details, is_step=True)


def _exhibit_handover_events(exhibit: ExhibitRow, record: ShowAnswer) -> Iterator[RecordEvent]:
    for move in exhibit["moves"]:
        give, take = move["give"], move["take"]
        names = {"exhibit": exhibit["exhibit_no"], "giver": sender_name(give), "taker": give.get("to")}
        if move.get("ended_by"):
            text, differences = _("{giver} gave {exhibit} to {taker}, outside the network").format(**names), list[str]()
        elif take is None and move.get("called_off"):
            text, differences = _("{giver} offered {exhibit} to {taker}").format(**names), []
        elif take is None and has_uncounted_take(move):
            text, differences = (
                _("{giver} gave {exhibit} to {taker}, whose signature does not count").format(**names),
                [],
            )
        elif take is None:
            text, differences = _("{giver} gave {exhibit} to {taker}, who has not accepted it yet").format(**names), []
        else:
            text = _("{taker} accepted {exhibit} from {giver}").format(**names)
            differences = describe_exhibit_handover_differences(give, take)
        differences += move_doubts(move)
        last = take or give
        details = " · ".join(filter(None, (last["author"]["name"], value_text(last.get("remark") or ""))))
        text = "; ".join([text, *differences])
        yield RecordEvent(
            record, last["time_ms"], _("handover"), text, details, is_step=True, is_alarm=bool(differences)
        )


def _statement_events(exhibit: ExhibitRow, record: ShowAnswer) -> Iterator[RecordEvent]:
    for statement in list_statements(exhibit):
        warnings = list_statement_warnings(statement)
        text = "; ".join(filter(None, (quote_statement(statement), describe_use_and_timing(statement), *warnings)))
        is_alarm = bool(warnings) or is_timing_doubtful(statement)
        title, details = name_statement(statement), describe_exhibit(exhibit)
        yield RecordEvent(record, statement["time_ms"], title, text, details, is_step=True, is_alarm=is_alarm)


def _describe_totals(seizures: Sequence[StateRow]) -> list[str]:
    """Return the total of each drug as text, with a label if only sealed seizures have that drug."""
    lines = []
    plain = {total.substance for total in add_up_drugs(row["fields"] for row in seizures if not row.get("sealed"))}
    for total in sorted(add_up_drugs(seizure["fields"] for seizure in seizures)):
        amount, unit = total.for_reader()
        text = describe_item({"substance": total.substance, "amount": amount, "unit": unit})
        lines.append(
            with_protections({"sealed": total.substance not in plain}, text + qualifiers_text(total.qualifiers))
        )
    return lines


def _find_latest_transfer(contents: CaseContents) -> TransferRow | None:
    """Return the transfer by which a case has left its agency or is about to, or else the one that brought it."""
    transfers = list_transfers(contents.case, "taken", "waiting")
    if not transfers and contents.members.earlier_cases:
        transfers = _list_bringing_transfers(contents)
    return transfers[-1] if transfers else None


def _list_bringing_transfers(contents: CaseContents) -> list[TransferRow]:
    transfers, case_id = list_transfers(contents.members.earlier_cases[0]), contents.case["id"]
    return [transfer for transfer in transfers if any(answer["case"] == case_id for answer in transfer["answers"])]


def _describe_case_handover(contents: CaseContents) -> list[CaseHandoverFact]:
    """A case that continues another says how it came about, and whether there is a second one like it."""
    case, members = contents.case, contents.members
    facts = list_case_handover_facts(case, _list_reasons(case))
    if not continued_case_id(case):
        return facts
    source, *own_facts = facts
    if members.earlier_cases:
        earlier, bringing = members.earlier_cases[0], _list_bringing_transfers(contents)
        earlier_facts = list_case_handover_facts(earlier, _list_reasons(earlier))
        return [source, *(fact for fact in earlier_facts if _concerns_later_case(fact, bringing)), *own_facts]
    if members.unread_case_id or source.is_alarm:
        return facts
    if case.get("sealed"):  # the key of that step may not have come yet
        return [source, CaseHandoverFact(_("No takeover that you can read names this case.")), *own_facts]
    return [source, CaseHandoverFact(_("No takeover of that case names this one."), is_alarm=True), *own_facts]


def _describe_second_thoughts(session: Session, node: Node, contents: CaseContents) -> Iterator[CaseHandoverFact]:
    """Say why an earlier case was retracted, and which records were taken out of one."""
    for earlier in contents.members.earlier_cases:
        if earlier["retracted"]:
            text = _("Case {id} was retracted: {reason}")
            yield CaseHandoverFact(
                text.format(id=earlier["short"], reason=" ".join(earlier["retracted"].split())), is_alarm=True
            )
        for id_ in find_removed_ids(session, node, earlier):
            text = _("{id} was removed from the earlier case {case}.").format(id=id_[:7], case=earlier["short"])
            if id_ in contents.members.ids:
                yield CaseHandoverFact(
                    f"{text} {_('It is still in this one: check whether it belongs here.')}", is_alarm=True
                )
            else:
                yield CaseHandoverFact(text)


def _concerns_later_case(fact: CaseHandoverFact, bringing: Sequence[TransferRow]) -> bool:
    """The others would call the earlier case "this one", or are about another receiver."""
    return fact.news_for == "both" or (fact.transfer in bringing and not fact.news_for)


def _list_reasons(case: ShowAnswer) -> dict[str, str]:
    steps = (step for step in case["steps"] if step["type"] in CASE_HANDOVER_STEPS)
    return {step["id"]: value_text(step["fields"].get("reason", "")) for step in steps}


def _describe_gaps(contents: CaseContents) -> Iterator[str]:
    if contents.missing_count:
        text = _("Records of this case that are erased, sealed for others or not on this node: {count}")
        yield text.format(count=contents.missing_count)
    if earlier_id := contents.members.unread_case_id:
        text = _(
            "The earlier case {id} is marked, sealed for others or not on this node. What was added to it is not shown."
        )
        yield text.format(id=earlier_id[:7])
