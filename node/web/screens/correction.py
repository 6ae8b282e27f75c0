"""The form that corrects a record, or proposes a correction to another agency."""

from dataclasses import replace
from typing import Final

from starlette.responses import Response

from keys.errors import UsageError
from node.app.core.input_errors import parse_id_prefix
from node.app.core.results import WriteResult
from node.app.records.correct import changed_fields, correct_record, current_answers
from node.app.records.write import target_of
from node.app.submission.all_fields import all_questions
from node.app.submission.answers import move_plate_words
from node.system.clock import wall_ms
from node.web.core.form_view import parse_lines, refuse_open_line, render_form
from node.web.core.lines import answers_from
from node.web.core.request import PageCall, Responder


def show_form(call: PageCall) -> Response:
    """Show the form filled with a record's fields, or with the correction that the officer has not finished."""
    id_, unsent = parse_id_prefix(call.part("id")), call.shift.typed
    target = target_of(call.session, id_, content=bool(call.session.why))
    if target.marked and not call.session.why:
        return call.go(f"/r/{id_}")
    questions = all_questions(call.session, target.type, wall_ms(), is_correction=True)
    key = f"/r/{target.record.hex()[:20]}/correct"
    texts = unsent.forms[key].texts() if key in unsent.forms else {}
    token = "".join(texts.get(":seen", ()))
    is_continued = unsent.corrections.get(token) is not None
    if not is_continued:
        texts = current_answers(target.type, target.values, questions).lines
        token = unsent.corrections.add(replace(target, mine=None))
    values = {"target": target, "token": token, "key": key, "is_continued": is_continued}
    return render_form(call, target.type, questions, texts, **values)


def correct(call: PageCall) -> Response:
    """Sign what differs from the record as the form showed it, so that a colleague's later change is not undone."""
    original = call.shift.typed.corrections.get(call.field(":seen"))
    if original is None:
        raise UsageError("The record has changed since you opened it. Open it again.")
    questions = all_questions(call.session, original.type, wall_ms(), is_correction=True)
    before = current_answers(original.type, original.values, questions)
    lines = parse_lines(call, before, questions)
    after = answers_from(before, lines)

    def sign() -> WriteResult:
        move_plate_words(questions, after)
        changed = changed_fields(before.fields(questions), after.fields(questions))
        current = target_of(call.session, original.record.hex())
        # The step replaces only what the form showed, so only a conflict from that time can be lost by it.
        unsettled = {
            name: values
            for name, values in original.conflicting.items()
            if name in current.conflicting or current.marked
        }
        target = replace(
            current, live=original.live, values=original.values, conflicting=unsettled, merged=original.merged
        )
        return correct_record(call.session, target, changed)

    return refuse_open_line(after, questions, lines) or call.run(sign, lambda: f"/r/{parse_id_prefix(call.part('id'))}")


ADDRESSES: Final[dict[str, Responder]] = {"GET /r/{id}/correct": show_form, "POST /r/{id}/correct": correct}
