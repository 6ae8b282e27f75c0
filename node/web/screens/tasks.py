"""What the forms for tasks and for laboratory results offer, and the actions that they run."""

import re
from collections.abc import Callable, Sequence
from typing import Any

from node.api.calls.exhibits import ExhibitRow
from node.api.calls.members import UnitsRequest
from node.api.request import send
from node.app.case_contents.drug_difference import DrugDifference, load_drug_differences
from node.app.cases.task_sending import send_tasks
from node.app.core.results import WriteResult
from node.app.exhibits.lab_results import correct_drug
from node.app.forms.questions import field_questions
from node.app.questions.sending import Audience, stated_fields
from node.app.questions.tasks import choose_assignees
from node.system.clock import wall_ms
from node.text.i18n import _
from node.web.core.form_errors import read_every
from node.web.core.lines import typed_time_ms
from node.web.core.request import PageCall
from protocol.codec import Value


def list_units_for_task(call: PageCall) -> list[tuple[str, str]]:
    """Return (short name, name and title) of each unit. The officer's own is last: a task may be for a colleague."""
    units = send(call.session, UnitsRequest())
    rows = sorted(units, key=lambda row: row["unit"] == call.shift.owner.unit)
    return [(row["unit"], f"{row['unit']} {row['title']}".strip()) for row in rows]


def give_tasks(call: PageCall, case_id: str) -> WriteResult:
    """Send a task from a case to each unit that the form has ticked."""
    officers = [name.strip() for name in re.split("[,;]", call.field("officers")) if name.strip()]
    readers: dict[str, Callable[[], Any]] = {
        "text": lambda: call.required("question", _("What should be done?")),
        "assignees": lambda: choose_assignees(call.session, call.fields("to"), officers),
        "deadline": lambda: _read_deadline(call),
    }
    text, assignees, deadline = read_every(readers).values()
    fields = stated_fields(urgency="urgent" if call.field("urgent") else "normal", due_at=deadline)
    audience = Audience.ADDRESSEES if call.field("sealed") else Audience.EVERY_AGENCY
    return send_tasks(call.session, text, assignees, case_id=case_id, audience=audience, fields=fields)


def _read_deadline(call: PageCall) -> Value:
    """Words such as "in 2 hours" count from when they were typed."""
    [question] = field_questions("rfi", "due_at", typed_time_ms(call.field(":due_at")) or wall_ms())
    return question.read(call.field("due_at")) if call.field("due_at") else None


def correct_seized_drug(call: PageCall, seizure_id: str) -> WriteResult:
    stated, found_drug = call.required("stated"), call.required("found")
    return correct_drug(call.session, seizure_id, call.number("position"), stated=stated, found=found_drug)


def compare_with_seizures(call: PageCall, exhibits: Sequence[ExhibitRow]) -> list[DrugDifference]:
    """Return `load_drug_differences`, without a reading if no exhibit has a result."""
    if not any(exhibit.get("results") for exhibit in exhibits):
        return []
    with call.reading() as node:
        return load_drug_differences(call.session, node, exhibits)
