"""What an officer adds to a record. Each step runs the command that does the same on a terminal."""

from collections.abc import Callable, Mapping
from typing import Any, Final, NamedTuple

from starlette.responses import Response

from keys.errors import UsageError
from ledger.records.field_values import names
from node.app.core.input_errors import digits
from node.app.core.results import WriteResult
from node.app.forms.questions import Question, step_questions
from node.app.records.links import same
from node.app.records.proposals import accept, settle
from node.app.records.steps import comment, retract
from node.app.records.write import target_of, write_step
from node.app.sealing.share import tell
from node.app.teamwork import reviews
from node.app.teamwork.alerts import alert_send
from node.app.teamwork.exhibits import evidence_give, evidence_take
from node.app.teamwork.inbox import own_unit
from node.text.i18n import _, noted
from node.text.labels import label
from node.text.record_state import has_ended, sender
from node.web.core.request import PageCall
from node.web.screens.files import attach_uploads

_OF_ADDRESSEES: Final = {"alert": ("ack",), "sop": ("ack",), "rfi": ("reply", "delay", "refuse")}
_OF_ANYBODY: Final = {"evidence": ("give", "take"), "asset": ("move", "service"), "intel": ("grade",)}
_TITLES: Final = {
    "ack": noted("Acknowledge"),
    "reply": noted("Answer"),
    "delay": noted("Answer later"),
    "refuse": noted("Refuse to answer"),
    "give": noted("Hand over"),
    "take": noted("Take over"),
    "move": noted("Hand over"),
    "service": noted("Report its condition"),
    "grade": noted("Grade it again"),
    "update": noted("Replace the alert"),
    "cancel": noted("Cancel the alert"),
    "retract": noted("Retract the record"),
    "restore": noted("Restore the record"),
    "tell": noted("Let others read it"),
}
_NOT_TYPED: Final = ("give", "records")  # ids of other entries


class StepForm(NamedTuple):
    """A step that the screen of a record offers."""

    name: str
    title: str
    questions: list[Question]


def offered_steps(call: PageCall, view: Mapping[str, Any]) -> list[StepForm]:
    """The steps that make sense for this officer. The commands decide which are allowed."""
    type_name, to = view["type"], names(view["fields"].get("to"))
    unit = own_unit(call.session, call.status)
    is_settled = type_name == "alert" and any((one["type"], sender(one)) == ("ack", unit) for one in view["steps"])
    is_for_us = (not to or unit in to) and not is_settled
    steps = {
        step: [question for question in step_questions(type_name, step) if question.name not in _NOT_TYPED]
        for step in (*(_OF_ADDRESSEES.get(type_name, ()) if is_for_us else ()), *_OF_ANYBODY.get(type_name, ()))
    }
    if view["author"]["agency"] == call.shift.owner.agency:
        if type_name == "alert" and not has_ended(view):
            steps |= {"update": _one_text("instruction"), "cancel": _one_text("reason")}
        steps |= {"tell": _one_text("recipients")} if view.get("sealed") else {}
        steps |= {"restore": []} if view["retracted"] else {"retract": _one_text("reason")}
    return [StepForm(step, _(_TITLES[step]), questions) for step, questions in steps.items()]


def take_step(call: PageCall) -> Response:
    """Sign a step, and return to the screen of its form."""
    id_, command = digits(call.part("id")), _COMMANDS.get(call.part("step"), _typed_step)
    return call.run(lambda: command(call, id_), lambda: call.back(f"/r/{id_}"))


def _one_text(name: str) -> list[Question]:
    return [Question(name, label(name), str, needed=True)]


def _needed(call: PageCall, name: str) -> str:
    if not call.field(name):
        raise UsageError("{field}: this is needed", field=label(name))
    return call.field(name)


def _typed_step(call: PageCall, id_: str) -> WriteResult:
    """A step that has no rule beyond its schema."""
    target, step = target_of(call.session, id_), call.part("step")
    asked = [one.name for one in step_questions(target.type, step) if one.needed or call.field(one.name)]
    return write_step(call.session, target, step, {name: _needed(call, name) for name in asked})


def _follow_alert(call: PageCall, text: str, *, update: str | None = None, cancel: str | None = None) -> WriteResult:
    return alert_send(
        call.session,
        instruction=[text],
        update=update,
        cancel=cancel,
        to=[],
        headline=None,
        status=None,
        target=[],
        until=None,
        sealed=False,
        fields=[],
        has_seen_readers=True,
    )


def _settle(call: PageCall, id_: str) -> WriteResult:
    """The value is named by the entry that set it: its number may have changed since the screen was made."""
    name = call.field("field")
    entries = [value[0] for value in target_of(call.session, id_, content=True).conflicting.get(name, ())]
    if call.field("entry") not in entries:
        raise UsageError("The record has changed meanwhile. Open it again.")
    return settle(call.session, id_=id_, take=[f"{name}={entries.index(call.field('entry')) + 1}"])


def _review(call: PageCall, id_: str) -> int | WriteResult:
    if call.field("erase"):
        return reviews.erase(call.session, ids=[id_], reason=_needed(call, "reason"))
    return reviews.keep(call.session, ids=[id_], reason=_needed(call, "reason"), until=None)


_COMMANDS: Final[Mapping[str, Callable[[PageCall, str], object]]] = {
    "attach": attach_uploads,
    "settle": _settle,
    "review": _review,
    "comment": lambda call, id_: comment(call.session, id_=id_, text=[_needed(call, "text")], edit=False),
    "retract": lambda call, id_: retract(call.session, id_=id_, reason=[_needed(call, "reason")], undo=False),
    "restore": lambda call, id_: retract(call.session, id_=id_, reason=[], undo=True),
    "accept": lambda call, id_: accept(call.session, id_=id_, decline="" if call.field("no") else None),
    "same": lambda call, id_: same(
        call.session, id_=id_, other=_needed(call, "other"), remove=False, no=bool(call.field("no"))
    ),
    "tell": lambda call, id_: tell(call.session, ids=[id_], to=[_needed(call, "recipients")]),
    "update": lambda call, id_: _follow_alert(call, _needed(call, "instruction"), update=id_),
    "cancel": lambda call, id_: _follow_alert(call, _needed(call, "reason"), cancel=id_),
    "give": lambda call, id_: evidence_give(
        call.session,
        id_=id_,
        to=_needed(call, "to"),
        seal=_needed(call, "seal_no"),
        mass=_needed(call, "net_mass_g"),
        reason=call.field("reason"),
        fields=[],
    ),
    "take": lambda call, id_: evidence_take(
        call.session,
        id_=id_,
        seal=_needed(call, "seal_no"),
        mass=_needed(call, "net_mass_g"),
        remark=call.field("remark"),
        fields=[],
    ),
}
