"""The form that writes a record of any type. It shares its questions and drafts with `hamkor new`.

Each form has an address of its own, which ends in the time when it was begun. What is typed is held in memory
(`node/web/core/unsent.py`). Unless it is sealed or marked, it is also saved as an encrypted draft, which
outlasts the page. Both keep the same inputs, so a form comes back from either with all its choices.
"""

import re
from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from starlette.responses import JSONResponse, Response

from keys.errors import HamkorError, UsageError
from keys.translatable import TranslatableMessage
from keys.workplace import workplace_of
from ledger.records.handling import handling_level
from node.api.calls.search import SearchMatch
from node.app.core.interaction import YesOrNo, agreed
from node.app.core.plain_text_rules import Readers, is_sealed
from node.app.core.results import WriteResult
from node.app.forms.defaults import answer_menu, implied_answers
from node.app.forms.points import describe_point
from node.app.forms.questions import Answers, Question, summarize_answers
from node.app.reading.case_links import INCLUDES, PART_OF
from node.app.reading.discreet_search import open_discreet_search
from node.app.records.correct import current_answers
from node.app.records.drafts import PageInputs, SavedDraft, drop, is_gone, keep, list_drafts, open_draft
from node.app.records.show import load_entry
from node.app.sealing.addressee_access import join_audiences
from node.app.subjects.prior_records import describe_other_names, find_prior_records
from node.app.subjects.sightings import load_sightings
from node.app.submission.all_fields import POINT_FIELDS, all_questions, as_draft
from node.app.submission.answers import add_implied_answers, describe_plate_words
from node.app.submission.next_steps import FormStart, complete_links, start_from_record
from node.app.submission.readers import EVERY_AGENCY, must_choose_readers, reader_choices
from node.app.submission.submit import submit_form
from node.app.writing.addressees import ADDRESSED
from node.app.writing.change import PendingTie
from node.app.writing.protection import Protector
from node.app.writing.record_readers import ReaderPlanner
from node.app.writing.target import target_of
from node.system.clock import wall_ms
from node.text.consent import warn_of_limit
from node.text.formatting import shorten_ids
from node.text.i18n import _, noted
from node.text.notices import Notice, notice_of
from node.text.targets import describe_target
from node.web.core.dialogue import UnansweredError
from node.web.core.form_view import FormLines, parse_lines, refuse_open_lines, render_form
from node.web.core.lines import answers_from, draft_texts, parse_line, spell_out_times
from node.web.core.rendering import render
from node.web.core.request import PageCall, Responder
from node.web.core.unsent import TypedForm
from node.web.screens.files import listed_uploads, open_uploads
from protocol.codec import Value
from protocol.schema import resolve, type_schema


class _KnownSubject(NamedTuple):
    """What a line of the form says about the plate, phone or person in it."""

    records: str  # a summary; "" if there are none
    address: str
    alerts: Sequence[SearchMatch]
    notices: Sequence[Notice] = ()  # what is on record under them


def new(call: PageCall) -> Response:
    """Show an empty form, or the one that the address names as it was left."""
    type_name, began = call.part("type"), call.part("draft")
    questions, unsent = _list_questions(call, type_name), call.shift.typed
    if (signed_address := call.shift.sent_forms.get(began)) and signed_address != "/r/kept":
        return call.go(signed_address)  # Back has led here, and must not look as if the record were lost
    is_begun = re.fullmatch("[0-9]{1,15}", began) and not signed_address
    began_ms = int(began) if is_begun else _begin(call)
    drafts = {draft.answers.began_ms: draft for draft in list_drafts(call.session, type_name)}
    draft, key = drafts.pop(began_ms, None), _address(type_name, began_ms)
    if key in unsent.forms:
        form = unsent.forms[key]
        texts = spell_out_times(call.session, type_name, questions, form.texts(), form.time_ms)
    elif draft is not None:
        texts = _saved_texts(call, draft, questions)
        unsent.saved_drafts.add(began_ms)
    else:
        texts = _default_texts(call, Answers(type_name, began_ms=began_ms))
        texts = spell_out_times(call.session, type_name, questions, texts, wall_ms())
    others = {
        other_ms: summarize_answers(other.answers, questions) or "; ".join(other.answers.not_understood())
        for other_ms, other in drafts.items()
    }
    record_menu = [question for question in questions if question.name == "record"]
    return render_form(
        call,
        type_name,
        questions,
        texts,
        key=key,
        began_ms=began_ms,
        drafts=sorted((_list_unsaved(call, type_name, key) | others).items(), reverse=True),
        marks=resolve(type_schema(type_name)["properties"]["handling"])["properties"]["tlp"]["enum"],
        reader_choices=reader_choices(call.session) if must_choose_readers(Answers(type_name), None) else {},
        menus={question.name: answer_menu(call.session, question, Answers(type_name)) for question in record_menu},
        files=listed_uploads(call, texts.get(":file", ())),
        seized=_list_seized(call, questions, texts.get("record", ())),
    )


def _list_seized(call: PageCall, questions: Sequence[Question], seizure_ids: Sequence[str]) -> list[str]:
    """Return the drugs of an exhibit's seizure with their amounts, which stand beside the field for its own mass."""
    answers = Answers(
        "evidence", values={"record": [id_ for id_ in seizure_ids if re.fullmatch("[0-9a-f]{7,64}", id_)]}
    )
    menus = (answer_menu(call.session, question, answers) for question in questions if question.name == "object")
    return [text for menu in menus for _answer, text in menu]


def new_from_record(call: PageCall) -> Response:
    """Lead to a form that starts with what a record says, or that adds the new record to a case."""
    with call.reading() as node:
        record = load_entry(call.session, node, call.part("id"), asks_purpose=False).entry
        sightings = load_sightings(call.session, node, [record] if record else [])
    if record is None or record.get("masked") or "summary" not in record:
        return call.go(f"/r/{call.part('id')}")  # that screen says why
    if record.get("sealed"):
        warnings = warn_of_limit(record["short"], record["marked"], record["author"]["agency"], call.shift.owner.agency)
        call.shift.announce([(warning.text, True) for warning in warnings])
    start = start_from_record(record, call.part("type"), call.shift.owner.unit, sightings)
    return open_form(call, call.part("type"), start)


def open_form(call: PageCall, type_name: str, start: FormStart) -> Response:
    """Lead to a new form that is filled in as `start` says."""
    return call.go(prepare_form(call, type_name, start))


def prepare_form(call: PageCall, type_name: str, start: FormStart) -> str:
    """Return the address of a new form that is filled in as `start` says."""
    began_ms, owner = _begin(call), call.shift.owner
    texts = _default_texts(call, Answers(type_name, began_ms=began_ms)) | {
        name.replace("handling.tlp", ":tlp"): [*lines] for name, lines in start.texts.items()
    }
    texts |= {":case": [start.case], ":source": [start.source], ":link": ["1"]}
    texts |= {":member": [*start.members], ":member-by-name": [*start.members_by_name]}
    texts[":origin"] = ["sealed" if start.is_sealed else "marked" if start.is_marked else ""]
    if start.is_sealed and start.case:
        texts[":readers"] = [_name_case_readers(call, start.case)]
    elif start.is_sealed and type_name in ADDRESSED:
        texts[":sealed"] = ["on"]
    elif start.is_sealed and "record" not in texts:  # an exhibit gets the readers of its seizure
        texts[":readers"] = [", ".join(dict.fromkeys([workplace_of(owner), *start.readers]))]
    address = _address(type_name, began_ms)
    fields = [(name, text) for name, lines in texts.items() for text in lines]
    call.shift.typed.keep(address, TypedForm(address, fields, wall_ms(), is_touched=False))
    return address


def _name_case_readers(call: PageCall, case_id: str) -> str:
    """A list cannot be named beside other readers. If a case has both, the review offers the record to the list."""
    protector = Protector(call.session)
    case = protector.finder.find_source(case_id)
    assert case is not None, "the case has just been read"
    return protector.planner.name(join_audiences(case.audiences)[0])


def read_line(call: PageCall) -> Response:
    """Answer with what one line means, and with the earlier records of the plate, phone or person in it."""
    type_name, session = call.part("type"), call.session
    questions = {question.name: question for question in _list_questions(call, type_name)}
    if (question := questions.get(call.field("name"))) is None:
        return call.not_found()
    before = _answers_before(call, question)
    now_ms, chosen = wall_ms(), call.field("chosen")
    if call.field("is_fresh"):  # this clock is better than the browser's estimate of it
        chosen += f" @{now_ms}"
    line = parse_line(session, before, question, call.field("text"), chosen)
    if line.is_open and not call.field("finished"):
        return JSONResponse({"html": "", "now_ms": now_ms})
    describe = describe_point if question.name in POINT_FIELDS else question.describe
    meanings = [shorten_ids(describe(value)) for _text, value in line.parts]
    lookups = {text: _look_up(call, question.about, text) for text in meanings if question.about}
    if type_name == "alert" and question.name == "targets":
        meanings = [". ".join(filter(None, describe_target(meaning))) for meaning in meanings]
    drugs = []
    if question.name == "record" and line.parts:
        seizures = dict(answer_menu(session, question, before))
        meanings = [seizures.get(str(line.parts[0][1]), meanings[0])]
        drugs = answer_menu(session, questions["object"], Answers(type_name, values={"record": [line.parts[0][1]]}))
    remarks = [remark for text, _value in line.parts if (remark := describe_plate_words(type_name, question, text))]
    html = render("reading", line=line, meaning="; ".join(meanings), known=lookups, drugs=drugs)
    remarks += line.notices if question.as_of else ()
    return JSONResponse({"html": html, "remarks": remarks, "now_ms": now_ms})


def _answers_before(call: PageCall, question: Question) -> Answers:
    """Return the answer that a line corrects, if its region or its day is needed to read the line."""
    original = call.shift.typed.corrections.get(call.field(":seen"))
    if original and (question.name == "place" or question.correct):
        return current_answers(original.type, original.values, [question])
    return Answers(call.part("type"))


def keep_draft(call: PageCall) -> Response:
    """Save what was typed beside the officer's key. A record that is or may be sealed or marked leaves no draft."""
    questions = _list_questions(call, call.part("type"))
    answers, _lines = _parse_form(call, questions)
    readers = _named_readers(call)
    is_secret = call.field(":sealed") or call.field(":origin") or must_choose_readers(answers, readers)
    if names := [file.name for file in listed_uploads(call, call.fields(":file"))]:
        answers.open_texts["photos"] = names  # the files themselves are held only in memory
    if is_gone(call.session, answers):
        return Response(status_code=204)
    unsent, began_ms = call.shift.typed, answers.began_ms
    inputs = PageInputs([(name, text) for name, text in call.inputs if name != ":once"], wall_ms())
    reported = unsent.forms.get(_address(answers.type, began_ms))  # it may be later than this request
    is_outdated = reported is not None and reported.list_protection() != TypedForm("", *inputs).list_protection()
    may_keep = not (is_secret or is_outdated or unsent.sent_forms.get(str(began_ms)))
    if may_keep and keep(call.session, as_draft(answers, questions), readers=readers, inputs=inputs):
        unsent.saved_drafts.add(began_ms)
    else:
        unsent.saved_drafts.discard(began_ms)
        drop(call.session, answers)
    return Response(status_code=204)


def drop_draft(call: PageCall) -> Response:
    """Delete a draft."""
    type_name, began_ms = call.part("type"), call.number(":began")
    drop(call.session, Answers(type_name, began_ms=began_ms))
    call.shift.typed.forms.pop(_address(type_name, began_ms), None)
    return call.go(call.back())


def write(call: PageCall) -> Response:
    """Sign a new record with its files, and go to its screen or to its case."""
    session, questions, record = call.session, _list_questions(call, call.part("type")), ""
    answers, lines = _parse_form(call, questions)
    case, source = (call.field(name) if call.field(":link") else "" for name in (":case", ":source"))
    session.hit = "auto"  # as the terminal's form does without an option
    add_implied_answers(session, questions, answers)  # so that a question which they answer is not reported as open

    def close_form(record_id: str) -> None:
        # After this, a draft that is still under way is not kept.
        call.shift.sent_forms.add(f"/r/{record_id}", str(answers.began_ms))
        call.shift.typed.forms.pop(_address(answers.type, answers.began_ms), None)
        call.shift.typed.saved_drafts.discard(answers.began_ms)

    def sign() -> WriteResult:
        nonlocal record
        readers = _require_readers(call, answers)
        complete_links(answers, source)
        fields, ties = answers.fields(questions), _list_ties(call, case)
        if call.field(":origin") == "sealed" and not is_sealed(fields, readers=readers):
            _confirm_if_plain(call, answers.type, fields, readers)
        try:
            with open_uploads(call) as files:
                written = submit_form(session, questions, answers, readers=readers, files=files, ties=ties).written
        except HamkorError as error:
            if error.is_kept:
                close_form("kept")
            raise
        record = written.ids[0].hex()
        close_form(record)
        if answers.type == "alert" and handling_level(fields.get("handling")) and not case:  # it is logged all the same
            call.shift.give_purpose(_("its writer has just signed it"), f"/r/{record}", is_typed=False)
        return written

    refusal = refuse_open_lines(answers, questions, lines, lambda: _describe_wrong_readers(call, answers))
    return refusal or call.run(sign, lambda: f"/r/{case or record}")


def _confirm_if_plain(call: PageCall, type_name: str, fields: Mapping[str, Value], readers: Readers) -> None:
    """Ask before a sealed record's words are signed for all, as in an exhibit whose seizure was taken out."""
    if not Protector(call.session).plan(type_name, fields, readers).is_sealed:
        question = _("This form began with a sealed record, but it is no longer sealed. Let every agency read it?")
        agreed(YesOrNo(question, _("Let every agency read it")), default=False)  # the page has no other answer


def _describe_wrong_readers(call: PageCall, answers: Answers) -> str:
    """Say that the readers are missing, or that one of them is unknown; "" if they are in order."""
    if answers.type in ADDRESSED and not _named_readers(call):
        return ""  # its readers are the addressees, who have a line of their own
    try:
        if readers := _require_readers(call, answers):
            ReaderPlanner(call.session).resolve(answers.type, answers.given, readers)
    except UnansweredError as unclear:
        return " ".join(unclear.lines) or unclear.question
    except UsageError as error:
        return notice_of(error).text
    return _("Choose who may read it.") if must_choose_readers(answers, readers) else ""


def _list_ties(call: PageCall, case_id: str) -> list[PendingTie]:
    """Return the tie to the case on which a form was begun, or those to the records for which a case is opened."""
    if case_id:
        return [PendingTie(PART_OF, target_of(call.session, case_id, "case").record.hex())]
    if not call.field(":link"):
        return []
    is_by_name = dict.fromkeys(call.fields(":member-by-name"), True) | dict.fromkeys(call.fields(":member"), False)
    return [PendingTie(INCLUDES, id_, flag) for id_, flag in is_by_name.items()]


def _begin(call: PageCall) -> int:
    """Return the time that names a new form. No two are the same, even while an exercise's clock is stopped."""
    call.shift.last_draft_ms = max(wall_ms(), call.shift.last_draft_ms + 1)
    return call.shift.last_draft_ms


def _address(type_name: str, began_ms: int) -> str:
    return f"/new/{type_name}?draft={began_ms}"


def _list_questions(call: PageCall, type_name: str) -> list[Question]:
    return all_questions(call.session, type_name, wall_ms())


def _list_unsaved(call: PageCall, type_name: str, own_key: str) -> dict[int, str]:
    """Return the other forms of this type that are held in memory, without their texts, which may be sealed."""
    keys = [key for key, form in call.shift.typed.forms.copy().items() if form.is_touched and key != own_key]
    begun = (re.fullmatch(rf"/new/{type_name}\?draft=([0-9]{{1,15}})", key) for key in keys)
    return {int(match[1]): _("not saved; it will be lost when hamkor closes") for match in begun if match}


def _default_texts(call: PageCall, empty: Answers) -> dict[str, list[str]]:
    """Return the texts with which an empty form begins."""
    defaults = {
        "seizure": {"seized_at": _("now")},
        "rfi": {"urgency": "normal"},
        "alert": {"kind": "alert", "status": "exercise" if call.workplace.home.exercise else "actual"},
        "case": {"status": "open"},
    }.get(empty.type, {})
    return {name: [text] for name, text in (implied_answers(call.session, empty) | defaults).items()}


def _saved_texts(call: PageCall, draft: SavedDraft, questions: Sequence[Question]) -> dict[str, list[str]]:
    """Return the texts of a saved draft. ":lost" names the files that were chosen for it."""
    answers, handling = draft.answers, draft.answers.given.get("handling")
    lost = {":file": [], ":lost": [*(path.name for path in answers.photos()), *answers.not_understood("photos")]}
    if draft.inputs is not None:
        texts = TypedForm("", *draft.inputs).texts()
        return spell_out_times(call.session, answers.type, questions, texts, draft.inputs.time_ms) | lost
    choices = {  # a terminal has saved it
        ":tlp": [str(handling.get("tlp", ""))] if isinstance(handling, dict) else [],
        ":choice": [EVERY_AGENCY] if answers.is_for_everybody else [],
    }
    return draft_texts(call.session, answers, questions) | choices | lost


def _look_up(call: PageCall, about: str, text: str) -> _KnownSubject | None:
    """Return what is on record about a plate, phone or person, or None if the text is too short to look for."""
    with call.reading() as node:
        prior = find_prior_records(call.session, about, text, node)
        if prior is None:
            return None
        summary, alerts, left_out = prior
        with open_discreet_search(call.session, node) as search:
            other_names = describe_other_names(search, {text: alerts}) if about == "name" else []
    return _KnownSubject(
        summary, f"/found/{call.shift.searches.add(text)}" if summary else "", alerts, [*other_names, *left_out]
    )


def _parse_form(call: PageCall, questions: Sequence[Question]) -> tuple[Answers, FormLines]:
    """Parse the posted form of a new record. Fields of its draft that no question covers are kept."""
    type_name, began_ms = call.part("type"), call.number(":began")
    draft = open_draft(call.session, began_ms)
    presets = draft.answers.given if draft is not None and draft.answers.type == type_name else {}
    presets = current_answers(type_name, presets, questions).given
    if tlp := call.field(":tlp"):
        presets["handling"] = {"tlp": tlp}
    empty = Answers(type_name, given=presets, began_ms=began_ms, is_for_everybody=call.field(":choice") == EVERY_AGENCY)
    empty.has_draft = began_ms in call.shift.typed.saved_drafts
    lines = parse_lines(call, empty, questions)
    return answers_from(empty, lines), lines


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
        raise UsageError("{field}: this field is required", field=TranslatableMessage(noted("Only for")))
    return readers or None


ADDRESSES: Final[dict[str, Responder]] = {
    "GET /new/{type}": new,
    "POST /new/{type}": write,
    "POST /new/{type}/line": read_line,
    "POST /new/{type}/draft": keep_draft,
    "POST /new/{type}/drop": drop_draft,
    "GET /r/{id}/new/{type}": new_from_record,
}
