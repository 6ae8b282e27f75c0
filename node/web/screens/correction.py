"""The form that corrects a record, or proposes a correction to another agency."""

from dataclasses import replace
from functools import partial
from hashlib import sha256
from typing import Final

from starlette.responses import Response

from keys.errors import UsageError
from ledger.records.field_values import names
from node.app.alerts.alert_ends import load_chain
from node.app.alerts.alert_updates import list_kept_fields, list_replaced_alerts
from node.app.alerts.alerts import send_alert
from node.app.core.input_errors import parse_id_prefix
from node.app.core.named_marks import list_edited_parts
from node.app.core.results import WriteResult
from node.app.forms.questions import Question
from node.app.merging.three_way import ThreeWayMerge
from node.app.questions.sending import Audience
from node.app.records.correct import changed_fields, current_answers, read_form_correction
from node.app.submission.all_fields import all_questions
from node.app.submission.answers import move_plate_words
from node.app.writing.path import write_changes
from node.app.writing.target import Target, target_of
from node.system.clock import wall_ms
from node.web.core.form_view import parse_lines, refuse_open_lines, render_form
from node.web.core.lines import answers_from
from node.web.core.request import PageCall, Responder
from protocol.codec import Value


def show_form(call: PageCall, *, is_update: bool = False) -> Response:
    """Show the form filled with a record's fields, or with the correction that the officer has not finished."""
    id_, unsent = parse_id_prefix(call.part("id")), call.shift.typed
    target = target_of(call.session, id_, content=bool(call.session.why))
    if target.marked and not call.session.why:
        return call.go(f"/r/{id_}")
    if is_update:
        alerts = list_replaced_alerts(call.session, load_chain(call.session, id_))
        if not call.session.why and (marked := next((alert for alert in alerts if alert.marked), None)):
            return call.go(f"/r/{marked.record.hex()[:20]}")
        target = replace(target, values=list_kept_fields(alerts))
    questions = _list_questions(call, target.type, is_update=is_update)
    key = f"/r/{target.record.hex()[:20]}/{'update' if is_update else 'correct'}"
    texts = unsent.forms[key].texts() if key in unsent.forms else {}
    token = "".join(texts.get(":seen", ()))
    # The token follows from what the form shows, so a tab can bring its form back after the station has restarted.
    present = sha256(repr((key, target.live, target.values)).encode()).hexdigest()[:16]
    is_continued = token == present or unsent.corrections.get(token) is not None
    if not is_continued:
        texts, token = current_answers(target.type, target.values, questions).lines, present
    if token == present:
        unsent.corrections.add(replace(target, mine=None), token)
    values = {"target": target, "token": token, "key": key, "is_continued": is_continued, "is_update": is_update}
    return render_form(call, target.type, questions, texts, **values)


def _list_questions(call: PageCall, type_name: str, *, is_update: bool) -> list[Question]:
    questions = all_questions(call.session, type_name, wall_ms(), is_correction=True)
    return [question for question in questions if not is_update or question.name != "kind"]


def correct(call: PageCall, *, is_update: bool = False) -> Response:
    """Sign what differs from the record as the form showed it, so that a colleague's later change is not undone."""
    original = call.shift.typed.corrections.get(call.field(":seen"))
    if original is None:
        raise UsageError("The record has changed since you opened it. Open it again.")
    questions = _list_questions(call, original.type, is_update=is_update)
    before = current_answers(original.type, original.values, questions)
    lines = parse_lines(call, before, questions)
    after = answers_from(before, lines)

    updates: list[str] = []

    def sign() -> WriteResult:
        move_plate_words(questions, after)
        changed = changed_fields(before.fields(questions), after.fields(questions))
        if is_update:
            return _send_update(call, original, changed, updates)
        current = target_of(call.session, original.record.hex())
        # The step replaces only what the form showed, so only a conflict from that time can be lost by it.
        unsettled = {
            name: values
            for name, values in original.conflicting.items()
            if name in current.conflicting or current.marked
        }
        as_shown = replace(current, live=original.live, saw=original.saw, values=original.values, is_masked=False)
        as_shown = replace(as_shown, conflicting=unsettled, merged=original.merged)
        return write_changes(call.session, [read_form_correction(call.session, as_shown, changed)])

    id_ = parse_id_prefix(call.part("id"))
    return refuse_open_lines(after, questions, lines) or call.run(sign, lambda: f"/r/{updates[0] if updates else id_}")


def _send_update(call: PageCall, alert: Target, changed: dict[str, Value], new_ids: list[str]) -> WriteResult:
    """Replace an alert with one that differs in these fields, and add its id to `new_ids`."""
    named_mark_parts = list_edited_parts(alert.values, changed)
    current = list_kept_fields(list_replaced_alerts(call.session, load_chain(call.session, alert.record.hex())))
    merge = ThreeWayMerge(
        overrides=True
    )  # a colleague may have added a target or an addressee since the form was opened
    for name in changed.keys() & {"targets", "to"}:
        shown, typed, present = (fields.get(name) or [] for fields in (alert.values, changed, current))
        changed[name] = merge.apply(name, shown, typed, present) or None
    to = names(changed.pop("to", None))
    # The form has shown the targets, so whoever takes one out has named it.
    kept = changed.get("targets", current.get("targets"))
    dropped = [target for target in names(current.get("targets")) if target not in names(kept)]
    written = send_alert(
        call.session,
        "",
        audience=Audience.EVERY_AGENCY,
        to=to,
        replaces=alert.record.hex(),
        fields=changed,
        named_mark_parts=named_mark_parts,
        named_targets=dropped,
    )
    new_ids += [new_id.hex()[:20] for new_id in written.ids]
    return written


ADDRESSES: Final[dict[str, Responder]] = {
    "GET /r/{id}/correct": show_form,
    "POST /r/{id}/correct": correct,
    "GET /r/{id}/update": partial(show_form, is_update=True),
    "POST /r/{id}/update": partial(correct, is_update=True),
}
