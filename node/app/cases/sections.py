"""A case file as lists of plain sentences, for the terminal and for paper."""

from typing import NamedTuple

from node.app.cases.case_file import CaseFile, describe_exhibit, describe_keeping
from node.app.subjects.associates import Associate
from node.app.subjects.events import RecordEvent
from node.app.teamwork.inbox import describe_owing_units
from node.text.i18n import _
from node.text.record_state import state_word
from node.text.summaries import row_text


class CaseLine(NamedTuple):
    start: str  # a day, or a count
    text: str
    details: str = ""
    short: str = ""  # the id of its record


class CaseSection(NamedTuple):
    title: str
    lines: list[CaseLine]


def list_sections(case_file: CaseFile, now_ms: int) -> list[CaseSection]:
    """Return the parts of a case file that are not empty."""
    exhibits = [CaseLine("", describe_exhibit(row), describe_keeping(row), row["short"]) for row in case_file.exhibits]
    questions = [
        CaseLine("", row_text(row), describe_owing_units(row, now_ms), row["short"]) for row in case_file.open_questions
    ]
    sections = [
        CaseSection(_("Seized so far"), [CaseLine("", total) for total in case_file.seized]),
        CaseSection(_("Case history"), [*map(_event_line, case_file.events)]),
        CaseSection(_("People, vehicles and phones"), [*map(_associate_line, case_file.associates)]),
        CaseSection(_("Exhibits"), exhibits),
        CaseSection(_("Open questions"), questions),
        CaseSection(_("Still open"), [CaseLine("", task.text, "", task.record_id[:7]) for task in case_file.tasks]),
        CaseSection(_("Not shown"), [CaseLine("", gap) for gap in case_file.gaps]),
    ]
    return [section for section in sections if section.lines]


def _event_line(event: RecordEvent) -> CaseLine:
    states = [] if event.is_step else [state_word(event.row)]
    title = " ".join(filter(None, (*states, event.title, f"[{_('sealed')}]" if event.row.get("sealed") else "")))
    return CaseLine(event.day, f"{title}: {event.text}", event.details, event.row["short"])


def _associate_line(associate: Associate) -> CaseLine:
    caveat = _("name only") if associate.is_name_only else ""
    details = (associate.role, caveat, _("records: {count}").format(count=associate.count))
    return CaseLine("", associate.subject.text, " · ".join(filter(None, details)))
