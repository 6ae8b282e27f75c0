"""A case file as lists of plain sentences, for the terminal and for paper."""

from typing import NamedTuple

from node.api.calls.exhibits import ExhibitRow
from node.api.calls.questions import RfiRow
from node.app.case_contents.alerts import CaseAlert
from node.app.case_contents.open_items import describe_conflicts
from node.app.cases.case_file import CaseFile, describe_exhibit, describe_keeping
from node.app.exhibits.exhibits import list_alarms
from node.app.news.inbox import describe_owing_units
from node.app.subjects.associates import Associate
from node.app.subjects.events import RecordEvent, describe_event
from node.text.cut_list import CutList, cut_list
from node.text.i18n import _
from node.text.labels import label, page_lines, value_text
from node.text.record_state import describe_foreign_sequel, sender_name, state_word
from node.text.summaries import describe_comparison, list_protections, row_text, with_protections
from node.text.tasks import describe_officer, is_task
from protocol.own_fields import OWN
from protocol.zone import written


class CaseLine(NamedTuple):
    start: str  # a day, or a count
    text: str
    details: str = ""
    short: str = ""  # the id of its record


class CaseSection(NamedTuple):
    title: str
    lines: CutList[CaseLine]


def list_sections(case_file: CaseFile, now_ms: int, rows_max: int | None = None, more: str = "") -> list[CaseSection]:
    """Return the parts of a case file that are not empty, each with its first `rows_max` lines."""
    exhibits = [_exhibit_line(row) for row in case_file.exhibits]
    open_tasks = [_request_line(row, now_ms) for row in case_file.open_questions if is_task(row)]
    questions = [_request_line(row, now_ms) for row in case_file.open_questions if not is_task(row)]
    totals = [CaseLine("", total) for total in case_file.seized]
    if amounts := "; ".join(case_file.seized_by_name):
        totals.append(CaseLine("", _("of this, matched by name only: {amounts}").format(amounts=amounts)))
    staying = [_exhibit_line(row) for row in case_file.staying_exhibits]
    alerts = [CaseLine("", _describe_alert(row), sender_name(row), row["short"]) for row in case_file.alerts]
    conflicts = {row["id"]: [*describe_conflicts(row)] for row in case_file.records if not row["retracted"]}
    history = [
        _event_line(event, case_file.caveat_of(event), *(() if event.is_step else conflicts.get(event.row["id"], ())))
        for event in case_file.events
    ]
    handover = [CaseLine("", fact.text) for fact in case_file.handover]
    inherited = [
        CaseLine("", with_protections(field.case, f"{label(field.name)}: {field.text}"), "", field.case["short"])
        for field in case_file.inherited_fields
    ]
    lists = [
        (_("From the earlier case"), inherited),
        (_("Handover of a case"), handover),
        (_("Exhibits that have not been handed over"), staying),
        (_("Case history"), history),
        (_("People, vehicles and phones"), [*map(_associate_line, case_file.associates)]),
        (_("Exhibits"), exhibits),
        (_("Open tasks"), open_tasks),
        (_("Open questions"), questions),
        (_("Alerts in force"), alerts),
        (_("Still open"), [CaseLine("", task.text, "", task.record_id[:7]) for task in case_file.tasks]),
        (_("Not shown"), [CaseLine("", gap) for gap in case_file.gaps]),
    ]
    sections = [
        CaseSection(_("Seized so far"), cut_list(totals, None)),
        CaseSection(_("About this total"), cut_list([CaseLine("", note) for note in case_file.total_notes], None)),
        *(CaseSection(title, cut_list(lines, rows_max, more)) for title, lines in lists),
    ]
    return [section for section in sections if section.lines.total]


def list_offers(case_file: CaseFile, rows_max: int | None, more: str) -> list[CaseSection]:
    """Return the seizures that may belong to a case, if there are any. They are no part of its printed file."""
    lines = [_event_line(describe_event(row)) for row in case_file.pursuit.seizures]
    title = _("Seizures that name its targets, and are not in the case")
    return [CaseSection(title, cut_list(lines, rows_max, more))] if lines else []


def _exhibit_line(row: ExhibitRow) -> CaseLine:
    details = " · ".join(dict.fromkeys([describe_keeping(row), *list_alarms(row)]))
    return CaseLine("", with_protections(row, describe_exhibit(row)), details, row["short"])


def _event_line(event: RecordEvent, *caveats: str) -> CaseLine:
    states = [] if event.is_step else [state_word(event.row)]
    title = " ".join(filter(None, (*states, event.title, *(f"[{word}]" for word in list_protections(event.row)))))
    is_seizure = event.row["type"] == "seizure" and not event.is_step
    fields = event.row["fields"] if is_seizure else {}
    own_lines = page_lines(OWN, fields[OWN]).splitlines() if OWN in fields else []
    details = " · ".join(filter(None, (value_text(fields.get("narrative", "")), *own_lines, event.details, *caveats)))
    moment = written(event.at_ms).removesuffix(" 00:00")  # midnight is how a day without an hour is stored
    return CaseLine(moment, f"{title}: {event.text}", details, event.row["short"])


def _request_line(row: RfiRow, now_ms: int) -> CaseLine:
    details = filter(None, (describe_officer(row), describe_owing_units(row, now_ms)))
    return CaseLine("", with_protections(row, row_text(row)), " · ".join(details), row["short"])


def _associate_line(associate: Associate) -> CaseLine:
    caveat = _("name only") if associate.is_name_only else ""
    details = (associate.role, caveat, _("records: {count}").format(count=associate.count))
    text = with_protections({"sealed": associate.is_sealed}, associate.subject.text)
    return CaseLine("", text, " · ".join(filter(None, details)))


def _describe_alert(alert: CaseAlert) -> str:
    is_doubtful = alert.get("wanted") == "possibly_wanted"
    text = " · ".join([*describe_foreign_sequel(alert), with_protections(alert, row_text(alert))])
    return f"{text} [{describe_comparison(alert)}]" if is_doubtful else text
