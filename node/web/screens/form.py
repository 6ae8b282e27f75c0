"""The form that writes a record of any type or corrects one. It shares its questions and drafts with `hamkor new`."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from itertools import zip_longest
from typing import Final

from starlette.responses import JSONResponse, Response

from keys.errors import UsageError
from keys.translatable import TranslatableMessage
from node.api.calls.members import UnitsRequest
from node.api.request import send
from node.app.core.input_errors import parse_id_prefix
from node.app.core.plain_text_rules import Readers, is_sealed
from node.app.core.results import WriteResult
from node.app.forms.defaults import answer_menu, implied_answers
from node.app.forms.questions import Answers, Question, questions_of, summarize_answers
from node.app.reading.prior_records import known_as
from node.app.records.addressees import ADDRESSED
from node.app.records.correct import changed_fields, correct_record, current_answers
from node.app.records.drafts import drop, keep, list_drafts
from node.app.records.write import target_of
from node.app.submission.answers import add_implied_answers, describe_plate_words, move_plate_words
from node.app.submission.readers import EVERY_AGENCY, must_choose_readers, reader_choices
from node.app.submission.submit import submit_form
from node.system.clock import wall_ms
from node.text.formatting import shorten_ids
from node.text.i18n import _, noted
from node.web.core.lines import FormLine, answers_from, draft_texts, parse_line
from node.web.core.rendering import render
from node.web.core.request import PageCall
from node.web.screens.files import open_uploads
from protocol.schema import resolve, type_schema

_UNFOLDED_FIELDS: Final = {  # what a long form shows at once; the other fields are folded away
    "alert": ("to", "instruction", "targets", "valid_until"),
    "rfi": ("to", "question", "urgency"),
    "intel": ("narrative", "report_no", "source_grade", "info_grade", "vehicles", "phones", "persons"),
}
_Lines = Mapping[str, Sequence[FormLine]]


def new(call: PageCall) -> Response:
    """Show an empty form, or the draft that the address names."""
    type_name = call.part("type")
    questions = _list_questions(type_name)
    drafts = {str(draft.began_ms): draft for draft in list_drafts(call.session, type_name)}
    draft = drafts.pop(call.part("draft"), None)
    if draft is None:
        # an exercise's clock may be stopped
        began_ms = call.shift.last_draft_ms = max(wall_ms(), call.shift.last_draft_ms + 1)
        draft = Answers(type_name, began_ms=began_ms)
        texts = _default_texts(call, draft)
    else:
        command_line_texts = current_answers(type_name, draft.given, questions).lines  # on a command line
        texts = {
            question.name: draft_texts(call.session, draft, question) or command_line_texts[question.name]
            for question in questions
        }
    return _render_form(
        call,
        type_name,
        texts,
        draft=draft,
        drafts=[(other.began_ms, summarize_answers(other, questions) or other.typed) for other in drafts.values()],
        marks=resolve(type_schema(type_name)["properties"]["handling"])["properties"]["tlp"]["enum"],
        reader_choices=reader_choices(call.session) if must_choose_readers(Answers(type_name), None) else {},
        chosen_readers=EVERY_AGENCY if draft.is_for_everybody else "",
        menus={
            question.name: answer_menu(call.session, question, draft)
            for question in questions
            if question.name == "record"
        },
    )


def read_line(call: PageCall) -> Response:
    """Answer with what one line means, and with the earlier records of the plate, phone or person in it."""
    type_name = call.part("type")
    question = next(
        (candidate for candidate in _list_questions(type_name) if candidate.name == call.field("name")), None
    )
    if question is None:
        return call.not_found()
    line = parse_line(call.session, Answers(type_name), question, call.field("text"), call.field("chosen"))
    if line.is_open and not call.field("finished"):
        return JSONResponse({"html": ""})
    meanings = [shorten_ids(question.describe(value)) for _text, value in line.parts]
    prior_records = {text: known_as(call.session, question.about, text) for text in meanings if question.about}
    remarks = [remark for text, _value in line.parts if (remark := describe_plate_words(type_name, question, text))]
    html = render("reading", line=line, meaning="; ".join(meanings), known=prior_records)
    return JSONResponse({"html": html, "remarks": remarks})


def keep_draft(call: PageCall) -> Response:
    """Save what was typed beside the officer's key. A record that is or may be sealed leaves no draft."""
    answers, _lines = _parse_form(call)
    readers = _named_readers(call)
    is_secret = call.field(":sealed") or is_sealed(answers.given, readers=readers)
    if is_secret or must_choose_readers(answers, readers) or call.shift.sent_forms.get(str(answers.began_ms)):
        drop(call.session, answers)
    else:
        keep(call.session, answers)
    return Response(status_code=204)


def drop_draft(call: PageCall) -> Response:
    """Delete a draft."""
    drop(call.session, Answers(call.part("type"), began_ms=call.number(":began")))
    return call.go(call.back())


def write(call: PageCall) -> Response:
    """Sign a new record with its files, and go to its screen."""
    session, (answers, lines) = call.session, _parse_form(call)
    questions, record = _list_questions(answers.type), ""
    session.hit = "auto"  # as the terminal's form does without an option
    add_implied_answers(session, questions, answers)  # so that a question which they answer is not reported as open

    def sign() -> WriteResult:
        nonlocal record
        with open_uploads(call) as files:
            written = submit_form(
                session, questions, answers, readers=_require_readers(call, answers), files=files
            ).written
        record = written.ids[0].hex()
        call.shift.sent_forms.add(record, str(answers.began_ms))  # a draft that is still under way is not kept
        return written

    return _refuse_open_line(answers, lines) or call.run(sign, lambda: f"/r/{record}")


def show_correction_form(call: PageCall) -> Response:
    """Show the form filled with a record's fields."""
    id_ = parse_id_prefix(call.part("id"))
    target = target_of(call.session, id_, content=bool(call.session.why))
    if target.marked and not call.session.why:
        return call.go(f"/r/{id_}")
    return _render_form(
        call,
        target.type,
        current_answers(target.type, target.values, _list_questions(target.type)).lines,
        target=target,
        token=call.shift.corrections.add(replace(target, mine=None)),
    )


def correct(call: PageCall) -> Response:
    """Sign what differs from the record as the form showed it, so that a colleague's later change is not undone."""
    original = call.shift.corrections.get(call.field(":seen"))
    if original is None:
        raise UsageError("The record has changed meanwhile. Open it again.")
    questions = _list_questions(original.type)
    before = current_answers(original.type, original.values, questions)
    lines = _parse_lines(call, before)
    after = answers_from(before, lines)

    def sign() -> WriteResult:
        move_plate_words(questions, after)
        changed = changed_fields(before.fields(questions), after.fields(questions))
        target = replace(target_of(call.session, original.record.hex()), live=original.live, values=original.values)
        return correct_record(call.session, target, changed)

    return _refuse_open_line(after, lines) or call.run(sign, lambda: f"/r/{parse_id_prefix(call.part('id'))}")


def _render_form(call: PageCall, type_name: str, texts: Mapping[str, Sequence[str]], **values: object) -> Response:
    """Render a form whose inputs hold `texts`. `values` are passed on to the template."""
    questions = {question.name: question for question in _list_questions(type_name)}
    first = [questions.pop(name) for name in _UNFOLDED_FIELDS.get(type_name, [*questions])]
    rows = send(call.session, UnitsRequest()) if type_name in ADDRESSED else []
    units = {row["unit"]: row["title"] for row in sorted(rows, key=lambda row: row["unit"] == call.shift.owner.unit)}
    return call.screen(
        "form",
        renews=False,
        type=type_name,
        first=first,
        folded=[*questions.values()],
        texts=texts,
        units=units and dict.fromkeys(texts.get("to", ()), "") | units,
        **values,
    )


def _list_questions(type_name: str) -> list[Question]:
    """Return a type's questions, except that for photos: the page has a file picker instead."""
    return [question for question in questions_of(type_name, wall_ms()) if question.name != "photos"]


def _default_texts(call: PageCall, empty: Answers) -> dict[str, list[str]]:
    """Return the texts with which an empty form begins."""
    defaults = {
        "seizure": {"seized_at": _("now")},
        "rfi": {"urgency": "normal"},
        "alert": {"kind": "alert", "status": "exercise" if call.workplace.home.exercise else "actual"},
    }.get(empty.type, {})
    return {name: [text] for name, text in (implied_answers(call.session, empty) | defaults).items()}


def _parse_form(call: PageCall) -> tuple[Answers, _Lines]:
    """Parse the posted form of a new record. Fields of its draft that no question covers are kept."""
    type_name, began_ms = call.part("type"), call.number(":began")
    other_fields = next(
        (draft.given for draft in list_drafts(call.session, type_name) if draft.began_ms == began_ms), {}
    )
    other_fields = current_answers(type_name, other_fields, _list_questions(type_name)).given
    draft_handling = other_fields.pop("handling", None)
    handling = {**(draft_handling if isinstance(draft_handling, dict) else {}), "tlp": call.field(":tlp")}
    if handling := {name: value for name, value in handling.items() if value}:
        other_fields["handling"] = {**handling}
    empty = Answers(
        type_name, given=other_fields, began_ms=began_ms, is_for_everybody=call.field(":choice") == EVERY_AGENCY
    )
    lines = _parse_lines(call, empty)
    return answers_from(empty, lines), lines


def _parse_lines(call: PageCall, before: Answers) -> _Lines:
    """Parse every input of the posted form, by question. A text that is in `before` keeps its value."""
    return {
        question.name: [
            parse_line(call.session, before, question, text, chosen)
            for text, chosen in zip_longest(call.fields(question.name), call.fields(f":{question.name}"), fillvalue="")
        ]
        for question in _list_questions(before.type)
    }


def _named_readers(call: PageCall) -> list[str]:
    """Return the agency that was picked as a reader, and the readers that were typed."""
    agency = "" if call.field(":choice") == EVERY_AGENCY else call.field(":choice")
    return [*filter(None, (agency, call.field(":readers")))]


def _require_readers(call: PageCall, answers: Answers) -> Readers:
    """Return the readers that the form asks to seal the record for, or None. Raises UsageError if they are missing."""
    readers = _named_readers(call)
    if call.field(":sealed") and not readers and answers.type in ADDRESSED:
        readers = [*map(str, answers.values.get("to", ()))]
    if call.field(":sealed") and not readers:
        raise UsageError("{field}: this is needed", field=TranslatableMessage(noted("Only for")))
    return readers or None


def _refuse_open_line(answers: Answers, lines: _Lines) -> Response | None:
    """Return a response that points to the first line which prevents signing, or None if there is none."""
    for question in _list_questions(answers.type):
        open_lines = [(index, line) for index, line in enumerate(lines[question.name]) if line.is_open]
        if question.needed and question.name not in answers.values:
            open_lines.append((0, FormLine("", problem=_("this is needed"))))
        for index, line in open_lines:
            return JSONResponse({"line": [question.name, index], "html": render("reading", line=line, known={})}, 422)
    return None
