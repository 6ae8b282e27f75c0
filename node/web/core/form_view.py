"""Renders the form of a whole record, new or corrected, and parses what it posts."""

from collections.abc import Callable, Mapping, Sequence
from itertools import zip_longest
from typing import Final

from starlette.responses import JSONResponse, Response

from node.api.calls.members import UnitsRequest
from node.api.request import send
from node.app.forms.questions import Answers, Question, questions_of
from node.app.submission.all_fields import POINT_FIELDS, list_own_labels
from node.app.writing.addressees import ADDRESSED
from node.text.i18n import _
from node.web.core.lines import FormLine, parse_line
from node.web.core.rendering import render
from node.web.core.request import PageCall
from protocol.own_fields import OWN

_UNFOLDED_FIELDS: Final = {  # what a long form shows at once, what and where first; the other fields are folded away
    "seizure": ("items", "place", "seized_at", "vehicles", "suspects", "narrative", "phones"),
    "alert": ("instruction", "targets", "valid_until", "to"),
    "rfi": ("question", "urgency", "to", "officer", "kind"),
    "intel": (
        "narrative",
        "place",
        "activity_at",
        "vehicles",
        "phones",
        "persons",
        "source_grade",
        "info_grade",
        "report_no",
    ),
    "operation": (
        "kind",
        "area.point",
        "area.radius_m",
        "window.from",
        "window.to",
        "lead_unit",
        "targets",
        "narrative",
    ),
    "evidence": ("object", "place", "record", "exhibit_no", "seal_no", "net_mass_g", "narrative"),
    "case": ("title", "region", "narrative", "lead_unit", "deadline"),
}
type FormLines = Mapping[str, Sequence[FormLine]]


def render_form(
    call: PageCall, type_name: str, questions: Sequence[Question], texts: Mapping[str, Sequence[str]], **values: object
) -> Response:
    """Render a form whose inputs hold `texts`. `values` are passed on to the template."""
    folded = {question.name: question for question in questions}
    usual = [question.name.removesuffix(".latitude") for question in questions_of(type_name, 0)]
    first = [folded.pop(name) for name in _UNFOLDED_FIELDS.get(type_name, usual) if name in folded]
    rows = send(call.session, UnitsRequest()) if type_name in (*ADDRESSED, "case") else []
    units = {row["unit"]: row["title"] for row in sorted(rows, key=lambda row: row["unit"] == call.shift.owner.unit)}
    return call.screen(
        "form",
        renews=False,
        type=type_name,
        first=first,
        folded=[*folded.values()],
        texts={name: lines for name, lines in texts.items() if any(lines)},
        units=dict.fromkeys(texts.get("to", ()), "") | units if type_name in ADDRESSED else {},
        lead_units=dict.fromkeys(filter(None, texts.get("lead_unit", ())), "") | units if type_name == "case" else {},
        point_fields=POINT_FIELDS,
        own_labels=list_own_labels(call.session, type_name) if OWN in folded else [],
        **values,
    )


def parse_lines(call: PageCall, before: Answers, questions: Sequence[Question]) -> FormLines:
    """Parse every input of the posted form, by question. A text that is in `before` keeps its value."""
    return {
        question.name: [
            parse_line(call.session, before, question, text, chosen)
            for text, chosen in zip_longest(_posted(call, question), call.fields(f":{question.name}"), fillvalue="")
        ]
        for question in questions
    }


def refuse_open_lines(
    answers: Answers, questions: Sequence[Question], lines: FormLines, check_readers: Callable[[], str] = str
) -> Response | None:
    """Return a response that points to every line which prevents signing, or None if there is none.

    The problem that `check_readers` finds is shown with them. Alone, it is left to the action.
    """
    refused = []
    for question in questions:
        open_lines = [(index, line) for index, line in enumerate(lines[question.name]) if line.is_open]
        if question.needed and question.name not in answers.values and not open_lines:
            open_lines.append((0, FormLine("", problem=_("this is required"))))
        for index, line in open_lines:
            html = render("reading", line=line, known={}, is_refused=True)
            refused.append({"line": [question.name, index], "html": html})
    return JSONResponse({**refused[0], "further": refused[1:], "readers": check_readers()}, 422) if refused else None


def _posted(call: PageCall, question: Question) -> list[str]:
    """Return a question's inputs. A point may also be posted as its two coordinates."""
    coordinates = [*filter(None, (call.field(f"{question.name}.{part}") for part in ("latitude", "longitude")))]
    return call.fields(question.name) or ([", ".join(coordinates)] if coordinates else [])
