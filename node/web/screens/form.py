"""Writing a record of any type, and correcting one: the questions and the drafts of `hamkor new` and `hamkor fix`."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from itertools import zip_longest
from typing import Final

from starlette.responses import JSONResponse, Response

from keys.errors import UsageError
from keys.translatable import Told
from node.api.calls.members import UnitsRequest
from node.api.request import send
from node.app.core.input_errors import digits
from node.app.core.plain_text_rules import Readers, is_sealed
from node.app.core.results import WriteResult
from node.app.forms.defaults import implied, menu
from node.app.forms.questions import Answers, Question, questions_of, told
from node.app.reading.prior_records import known_as
from node.app.records.addressees import ADDRESSED
from node.app.records.correct import correct_record, current_answers, differences
from node.app.records.drafts import drafts_of, drop, keep
from node.app.records.write import target_of
from node.app.submission.answers import add_implied_answers, describe_plate_words, move_plate_words
from node.app.submission.readers import EVERY_AGENCY, must_choose_readers, reader_choices
from node.app.submission.submit import submit_form
from node.system.clock import wall_ms
from node.text.formatting import short_ids
from node.text.i18n import _, noted
from node.web.core.lines import FormLine, answers_from, read, texts_of
from node.web.core.rendering import render
from node.web.core.request import PageCall
from node.web.screens.files import open_uploads
from protocol.schema import resolve, type_schema

_FIRST: Final = {  # of long forms, what is asked at once; the rest is folded
    "alert": ("to", "instruction", "targets", "valid_until"),
    "rfi": ("to", "question", "urgency"),
    "intel": ("narrative", "report_no", "source_grade", "info_grade", "vehicles", "phones", "persons"),
}
_Lines = Mapping[str, Sequence[FormLine]]


def new(call: PageCall) -> Response:
    """An empty form, or the draft that the address names."""
    type_name = call.part("type")
    questions = _questions(type_name)
    drafts = {str(draft.began_ms): draft for draft in drafts_of(call.session, type_name)}
    draft = drafts.pop(call.part("draft"), None)
    if draft is None:
        began_ms = call.shift.last_draft_ms = max(wall_ms(), call.shift.last_draft_ms + 1)  # exercise clocks may stand
        draft = Answers(type_name, began_ms=began_ms)
        texts = _usual(call, draft)
    else:
        given = current_answers(type_name, draft.given, questions).lines  # on a command line
        texts = {
            question.name: texts_of(call.session, draft, question) or given[question.name] for question in questions
        }
    return _form(
        call,
        type_name,
        texts,
        draft=draft,
        drafts=[(other.began_ms, told(other, questions) or other.typed) for other in drafts.values()],
        marks=resolve(type_schema(type_name)["properties"]["handling"])["properties"]["tlp"]["enum"],
        reader_choices=reader_choices(call.session) if must_choose_readers(Answers(type_name), None) else {},
        chosen_readers=EVERY_AGENCY if draft.is_for_everybody else "",
        menus={
            question.name: menu(call.session, question, draft) for question in questions if question.name == "record"
        },
    )


def read_line(call: PageCall) -> Response:
    """What one line means, and what is known of the plate, phone or person in it."""
    type_name = call.part("type")
    question = next((one for one in _questions(type_name) if one.name == call.field("name")), None)
    if question is None:
        return call.not_found()
    line = read(call.session, Answers(type_name), question, call.field("text"), call.field("chosen"))
    if line.is_open and not call.field("finished"):
        return JSONResponse({"html": ""})
    meanings = [short_ids(question.understood(value)) for _text, value in line.parts]
    known = {text: known_as(call.session, question.about, text) for text in meanings if question.about}
    remarks = [remark for text, _value in line.parts if (remark := describe_plate_words(type_name, question, text))]
    html = render("reading", line=line, meaning="; ".join(meanings), known=known)
    return JSONResponse({"html": html, "remarks": remarks})


def keep_draft(call: PageCall) -> Response:
    """Keep what was typed beside the officer's key. What is to be sealed leaves no draft."""
    answers, _lines = _typed(call)
    readers = _named_readers(call)
    is_secret = call.field(":sealed") or is_sealed(answers.given, readers=readers)
    if is_secret or must_choose_readers(answers, readers) or call.shift.sent_forms.get(str(answers.began_ms)):
        drop(call.session, answers)
    else:
        keep(call.session, answers)
    return Response(status_code=204)


def drop_draft(call: PageCall) -> Response:
    """Throw a draft away."""
    drop(call.session, Answers(call.part("type"), began_ms=call.number(":began")))
    return call.go(call.back())


def write(call: PageCall) -> Response:
    """Sign a new record with its files, and lead to it."""
    session, (answers, lines) = call.session, _typed(call)
    questions, record = _questions(answers.type), ""
    add_implied_answers(session, questions, answers)  # so that a question which they answer is not reported as open

    def sign() -> WriteResult:
        nonlocal record
        with open_uploads(call) as files:
            written = submit_form(session, questions, answers, readers=_readers(call, answers), files=files).written
        record = written.ids[0].hex()
        call.shift.sent_forms.add(record, str(answers.began_ms))  # a draft that is still under way is not kept
        return written

    return _first_open(answers, lines) or call.run(sign, lambda: f"/r/{record}")


def correction(call: PageCall) -> Response:
    """The form with a record's fields in it."""
    id_ = digits(call.part("id"))
    target = target_of(call.session, id_, content=bool(call.session.why))
    if target.marked and not call.session.why:
        return call.go(f"/r/{id_}")
    return _form(
        call,
        target.type,
        current_answers(target.type, target.values, _questions(target.type)).lines,
        target=target,
        token=call.shift.corrections.add(replace(target, mine=None)),
    )


def correct(call: PageCall) -> Response:
    """Sign what differs from the record as the form showed it. So a colleague's change meanwhile is not undone."""
    seen = call.shift.corrections.get(call.field(":seen"))
    if seen is None:
        raise UsageError("The record has changed meanwhile. Open it again.")
    questions = _questions(seen.type)
    before = current_answers(seen.type, seen.values, questions)
    lines = _read_all(call, before)
    after = answers_from(before, lines)

    def sign() -> WriteResult:
        move_plate_words(questions, after)
        changed = differences(before.fields(questions), after.fields(questions))
        target = replace(target_of(call.session, seen.record.hex()), live=seen.live, values=seen.values)
        return correct_record(call.session, target, changed)

    return _first_open(after, lines) or call.run(sign, lambda: f"/r/{digits(call.part('id'))}")


def _form(call: PageCall, type_name: str, texts: Mapping[str, Sequence[str]], **values: object) -> Response:
    questions = {question.name: question for question in _questions(type_name)}
    first = [questions.pop(name) for name in _FIRST.get(type_name, [*questions])]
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


def _questions(type_name: str) -> list[Question]:
    return [question for question in questions_of(type_name, wall_ms()) if question.name != "photos"]


def _usual(call: PageCall, empty: Answers) -> dict[str, list[str]]:
    """The answers that an empty form begins with."""
    usual = {
        "seizure": {"seized_at": _("now")},
        "rfi": {"urgency": "normal"},
        "alert": {"kind": "alert", "status": "exercise" if call.workplace.home.exercise else "actual"},
    }.get(empty.type, {})
    return {name: [text] for name, text in (implied(call.session, empty) | usual).items()}


def _typed(call: PageCall) -> tuple[Answers, _Lines]:
    """The form of a new record. Fields of its draft that no question asks for stay."""
    type_name, began_ms = call.part("type"), call.number(":began")
    given = next((draft.given for draft in drafts_of(call.session, type_name) if draft.began_ms == began_ms), {})
    given = current_answers(type_name, given, _questions(type_name)).given
    stated = given.pop("handling", None)
    handling = {**(stated if isinstance(stated, dict) else {}), "tlp": call.field(":tlp")}
    if handling := {name: value for name, value in handling.items() if value}:
        given["handling"] = {**handling}
    empty = Answers(type_name, given=given, began_ms=began_ms, is_for_everybody=call.field(":choice") == EVERY_AGENCY)
    lines = _read_all(call, empty)
    return answers_from(empty, lines), lines


def _read_all(call: PageCall, before: Answers) -> _Lines:
    return {
        question.name: [
            read(call.session, before, question, text, chosen)
            for text, chosen in zip_longest(call.fields(question.name), call.fields(f":{question.name}"), fillvalue="")
        ]
        for question in _questions(before.type)
    }


def _named_readers(call: PageCall) -> list[str]:
    """Return the agency that was picked as a reader, and the readers that were typed."""
    agency = "" if call.field(":choice") == EVERY_AGENCY else call.field(":choice")
    return [*filter(None, (agency, call.field(":readers")))]


def _readers(call: PageCall, answers: Answers) -> Readers:
    """Return the readers that the form asks to seal the record for, or None. Raises UsageError if they are missing."""
    readers = _named_readers(call)
    if call.field(":sealed") and not readers and answers.type in ADDRESSED:
        readers = [*map(str, answers.values.get("to", ()))]
    if call.field(":sealed") and not readers:
        raise UsageError("{field}: this is needed", field=Told(noted("Only for")))
    return readers or None


def _first_open(answers: Answers, lines: _Lines) -> Response | None:
    """The first line that keeps the form from being signed."""
    for question in _questions(answers.type):
        open_lines = [(index, line) for index, line in enumerate(lines[question.name]) if line.is_open]
        if question.needed and question.name not in answers.values:
            open_lines.append((0, FormLine("", problem=_("this is needed"))))
        for index, line in open_lines:
            return JSONResponse({"line": [question.name, index], "html": render("reading", line=line, known={})}, 422)
    return None
