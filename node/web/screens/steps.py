"""The forms with which an officer adds a step to a record, and the action that each of them runs."""

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import Final, NamedTuple

from starlette.responses import Response

from keys.errors import UsageError
from ledger.records.document import FIELD
from ledger.records.exhibit_accounts import MISSING
from ledger.records.field_values import decimal
from node.api.calls.records import ShowAnswer
from node.app.alerts.alert_ends import restore_alert
from node.app.alerts.alerts import send_alert
from node.app.alerts.wanted_lists import acknowledge_list
from node.app.case_contents.exhibit_condition import ExhibitCondition
from node.app.core.input_errors import parse_id_prefix
from node.app.core.results import WriteResult
from node.app.exhibits.assets import move_asset, record_service
from node.app.exhibits.exhibits import (
    begin_calling_off,
    begin_taking,
    call_off_exhibit_handover,
    find_held_exhibit,
    give_exhibit,
    take_exhibit,
)
from node.app.exhibits.lab_results import write_statement
from node.app.forms.defaults import other_units
from node.app.forms.item_lines import parse_grams
from node.app.forms.questions import MASS_FIELDS, Question, step_questions
from node.app.news.reviews import keep_records
from node.app.presentation.steps import acknowledge
from node.app.questions.rfi import delay, refuse, reply_to
from node.app.questions.sending import Audience, check_unchanged, stated_fields
from node.app.questions.tasks import report_done
from node.app.records.erase import erase_texts
from node.app.records.proposals import accept, settle_target
from node.app.records.steps import check_has_no_command, comment, retract
from node.app.writing.exhibit_protection import share_records
from node.app.writing.path import write_step
from node.app.writing.receivers import list_receivers
from node.app.writing.target import target_of
from node.text.i18n import _, noted
from node.text.labels import label
from node.text.tasks import is_task
from node.web.core.form_errors import read_every
from node.web.core.lines import typed_time_ms
from node.web.core.request import PageCall, Responder
from node.web.screens.case import take_over
from node.web.screens.files import attach_uploads
from node.web.screens.same_person import answer_same
from node.web.screens.sighting import sign_sighting
from node.web.screens.tasks import correct_seized_drug, give_tasks, list_units_for_task
from protocol.codec import Value
from protocol.field_meanings import kind_of

_TITLES: Final = {
    "ack": noted("Acknowledge"),
    "reply": noted("Answer"),
    "reply-sealed": noted("Answer sealed"),
    "delay": noted("Answer later"),
    "refuse": noted("Refuse to answer"),
    "done": noted("Done"),
    "task": noted("Give a task"),
    "result": noted("Report a laboratory result"),
    "account": noted("Record what has happened to it"),
    "give": noted("Hand over"),
    "take": noted("Take over"),
    "reclaim": noted("Reclaim"),
    "recall": noted("Withdraw the handover"),
    "reject": noted("Decline the exhibit"),
    "transfer": noted("Hand the case over"),
    "takeover": noted("Take the case over"),
    "move": noted("Hand over"),
    "service": noted("Report its condition"),
    "grade": noted("Grade it again"),
    "sighting": noted("Report a stop"),
    "update": noted("Update"),
    "cancel": noted("Cancel the alert"),
    "reinstate": noted("Put it back in force"),
    "retract": noted("Retract the record"),
    "restore": noted("Restore the record"),
    "tell": noted("Let others read it"),
}
_CASE_TITLES: Final = {**_TITLES, "reject": noted("Decline the case")}
_TASK_TITLES: Final = {
    **_TITLES,
    "reply-sealed": noted("Done, with a sealed report"),
    "delay": noted("Name a later time"),
    "refuse": noted("Refuse the task"),
    "retract": noted("Call off"),
}
_TEXT_FIELDS: Final = {  # of the forms that do not follow a step's schema
    "reply-sealed": ("answer",),
    "sighting": (),  # it has a screen of its own
    "update": ("instruction",),
    "cancel": ("reason",),
    "tell": ("recipients",),
    "retract": ("reason",),
    "done": ("remark",),
    "task": (),
    "restore": (),
    "reinstate": (),
}
_UNASKED_KINDS: Final = ("filled", "record")  # nobody types an id, or what the program knows better


class StepForm(NamedTuple):
    """A step that the screen of a record offers."""

    name: str
    title: str
    questions: list[Question]
    receivers: Sequence[tuple[str, str]] = ()  # (name, label) of those who are offered for the field `to`

    @property
    def is_immediate(self) -> bool:
        """Whether the step is signed by one tap if it is the main action."""
        return self.name in ("ack", "done", "restore", "takeover")


def build_step_forms(call: PageCall, record: ShowAnswer, steps: Sequence[str]) -> dict[str, StepForm]:
    """Return the form of each of these steps on a record, by the step's name."""
    receivers = list_receivers(call.session) if "give" in steps else []
    if "transfer" in steps:
        receivers = other_units(call.session)
    titles = _CASE_TITLES if record["type"] == "case" else _TITLES
    if is_task(record):
        titles = _TASK_TITLES
    forms = {step: StepForm(step, _(titles[step]), _build_questions(record["type"], step), receivers) for step in steps}
    if "task" in forms:
        forms["task"] = forms["task"]._replace(receivers=list_units_for_task(call))
    return forms


def take_step(call: PageCall) -> Response:
    """Sign a step, and return to the screen of its form."""
    if call.part("step") == "takeover":  # it leads to another record
        return take_over(call)
    id_, action = parse_id_prefix(call.part("id")), _ACTIONS.get(call.part("step"), _write_other_step)
    return call.run(lambda: action(call, id_), lambda: call.back(f"/r/{id_}"))


def _build_questions(type_name: str, step: str) -> list[Question]:
    if step in _TEXT_FIELDS:
        return [Question(name, label(name), str, needed=step != "done") for name in _TEXT_FIELDS[step]]
    questions = step_questions(type_name, step)
    return [question for question in questions if kind_of(type_name, question.name, step) not in _UNASKED_KINDS]


def _seen(call: PageCall) -> str | None:
    """Return the amendments of the text that the form showed, or None if the form does not say."""
    return call.field(":amendments") if call.fields(":amendments") else None


def _read_fields(call: PageCall, type_name: str, step: str, optional: Sequence[str] = ()) -> dict[str, Value]:
    """Return the form's values for the fields in a step's schema. Raises UsageError if a required one is empty.

    Every action of a form that follows a schema passes all of these on, so that no answer is dropped.
    """
    readers: dict[str, Callable[[], Value]] = {}
    for question in step_questions(type_name, step):
        is_required = question.needed and kind_of(type_name, question.name, step) != "filled"
        if (is_required and question.name not in optional) or call.field(question.name):
            readers[question.name] = partial(_read_field, call, question)
    return read_every(readers)


def _read_field(call: PageCall, question: Question) -> str:
    """Return a field's text. A time is spelt out as of when it was typed, which may be long before it is sent."""
    text, typed_ms = call.required(question.name), typed_time_ms(call.field(f":{question.name}"))
    if question.name in MASS_FIELDS:
        return parse_grams(text)
    return str(question.as_of(typed_ms).read(text)) if question.as_of and typed_ms else text


def _delay(call: PageCall, id_: str) -> WriteResult:
    fields = _read_fields(call, "rfi", "delay")
    return delay(call.session, id_, str(fields.pop("reason")), until=str(fields.pop("until")), fields=fields)


def _refuse(call: PageCall, id_: str) -> WriteResult:
    fields = _read_fields(call, "rfi", "refuse")
    return refuse(call.session, id_, str(fields.pop("reason")), fields, seen=_seen(call))


def _write_other_step(call: PageCall, id_: str) -> WriteResult:
    """Write a step that has no rule beyond its schema."""
    target, step = target_of(call.session, id_), call.part("step")
    check_has_no_command(step)
    return write_step(call.session, target, step, _read_fields(call, target.type, step))


def _acknowledge(call: PageCall, id_: str) -> WriteResult:
    if size := decimal(call.field("list-size")):
        return acknowledge_list(call.session, id_, size=max(1, int(size)))
    return acknowledge(call.session, id_, fields=stated_fields(text=call.field("text")), seen=_seen(call))


def _reply(call: PageCall, id_: str) -> WriteResult:
    is_sealed = call.part("step") == "reply-sealed" or call.is_chosen("sealed")
    fields = _read_fields(call, "rfi", "reply")
    return reply_to(call.session, id_, str(fields.pop("answer")), is_sealed=is_sealed, fields=fields, seen=_seen(call))


def _follow_alert(call: PageCall, text: str, *, replaces: str | None = None, cancels: str | None = None) -> WriteResult:
    """Replace or cancel an alert. The form is on that alert's screen, so its readers are the choice of readers."""
    check_unchanged(target_of(call.session, replaces or cancels or "", "alert"), _seen(call))
    return send_alert(
        call.session, text, audience=Audience.EVERY_AGENCY, replaces=replaces, cancels=cancels, confirms=False
    )


def _give(call: PageCall, id_: str) -> WriteResult:
    fields = _read_fields(call, "evidence", "give")
    exhibit = find_held_exhibit(call.session, id_)
    condition, receiver = _take_out_condition(fields), str(fields.pop("to"))
    return give_exhibit(call.session, exhibit, condition, to=receiver, fields=fields)


def _take(call: PageCall, id_: str) -> WriteResult:
    fields = _read_fields(call, "evidence", call.part("step"))
    handover = begin_taking(call.session, id_, reclaims=call.part("step") == "reclaim")
    condition = _take_out_condition(fields)
    return take_exhibit(call.session, handover, condition, fields)


def _take_out_condition(fields: dict[str, Value]) -> ExhibitCondition:
    return ExhibitCondition(str(fields.pop("seal_no")), str(fields.pop("net_mass_g", "")))


def _write_statement(call: PageCall, id_: str) -> WriteResult:
    is_missing = call.field("what") in MISSING  # its seal and mass are filled in
    fields = _read_fields(call, "evidence", call.part("step"), optional=("seal_no",) if is_missing else ())
    return write_statement(call.session, id_, call.part("step"), fields)


def _call_off(call: PageCall, id_: str) -> WriteResult:
    if (target := target_of(call.session, id_)).type == "case":
        return write_step(call.session, target, call.part("step"), _read_fields(call, "case", call.part("step")))
    reason = call.required("reason")
    return call_off_exhibit_handover(call.session, begin_calling_off(call.session, id_, call.part("step")), reason)


def _settle(call: PageCall, id_: str) -> WriteResult:
    """Choose one value of a field, or of each of its elements that are in conflict.

    Positions may have changed since the form was shown, so it names the entries whose values it offered.
    """
    name, target = call.field("field"), target_of(call.session, id_, content=True)
    entries = [version[0] for version in target.conflicting.get(name, ())]
    if call.field("entry") in entries:
        return settle_target(call.session, target, [f"{name}={entries.index(call.field('entry')) + 1}"])
    if not entries or name not in target.merged or call.field("sides").split() != list(target.live[FIELD + name]):
        raise UsageError("The record has changed since you opened it. Open it again.")
    elements = enumerate(target.merged[name].conflicts(), 1)
    choices = [f"{element}={call.field(f'element {number}')}" for number, element in elements]
    return settle_target(call.session, target, choices)


def _review(call: PageCall, id_: str) -> WriteResult:
    if call.is_chosen("erase"):
        return erase_texts(call.session, ids=[id_], reason=call.required("reason"))
    return keep_records(call.session, [id_], call.required("reason"))


_ACTIONS: Final[Mapping[str, Callable[[PageCall, str], WriteResult]]] = {
    "attach": attach_uploads,
    "settle": _settle,
    "review": _review,
    "comment": lambda call, id_: comment(
        call.session, id_=id_, text=[call.required("text")], is_urgent=call.field("urgent") == "1"
    ),
    "retract": lambda call, id_: retract(call.session, id_=id_, reason=[call.required("reason")], undo=False),
    "restore": lambda call, id_: retract(call.session, id_=id_, reason=[], undo=True),
    "accept": lambda call, id_: accept(call.session, id_=id_, decline="" if call.is_chosen("no") else None),
    "same": answer_same,
    "sighting": sign_sighting,
    "tell": lambda call, id_: share_records(call.session, ids=[id_], to=[call.required("recipients")]),
    "ack": _acknowledge,
    "reply": _reply,
    "reply-sealed": _reply,
    "delay": _delay,
    "refuse": _refuse,
    "done": lambda call, id_: report_done(call.session, id_, call.field("remark"), seen=_seen(call)),
    "task": give_tasks,
    "result": _write_statement,
    "account": _write_statement,
    "correct-drug": correct_seized_drug,
    "update": lambda call, id_: _follow_alert(call, call.required("instruction"), replaces=id_),
    "cancel": lambda call, id_: _follow_alert(call, call.required("reason"), cancels=id_),
    "reinstate": lambda call, id_: restore_alert(call.session, id_),
    "give": _give,
    "take": _take,
    "reclaim": _take,
    "recall": _call_off,
    "reject": _call_off,
    "move": lambda call, id_: move_asset(call.session, id_, _read_fields(call, "asset", "move")),
    "service": lambda call, id_: record_service(call.session, id_, _read_fields(call, "asset", "service")),
}
ADDRESSES: Final[dict[str, Responder]] = {"POST /r/{id}/step/{step}": take_step}
