"""The form with which an officer on the road reports that a wanted target was stopped, or only seen."""

from collections.abc import Callable, Sequence
from typing import Final, cast

from starlette.responses import Response

from ledger.records.field_values import names
from ledger.search.language.target_parts import list_target_choices, split_targets
from ledger.search.wanted_list import Sought, find_target_of, is_meant_target, read_sought
from node.api.calls.states import StateRow
from node.api.wanted_alerts import list_alert_targets
from node.app.alerts.alert_updates import list_kept_fields
from node.app.alerts.alerts import send_alert
from node.app.analysis.dossier import load_dossier
from node.app.core.input_errors import parse_id_prefix
from node.app.core.interaction import YesOrNo, agreed, notify
from node.app.core.results import WriteResult
from node.app.forms.points import parse_point
from node.app.forms.questions import step_questions
from node.app.questions.sending import Audience, declined, stated_fields
from node.app.records.show import load_entry
from node.app.subjects.identity import Subject, read_subject
from node.app.subjects.wanted import to_sought
from node.app.writing.path import write_step
from node.app.writing.target import target_of
from node.text.i18n import _
from node.text.labels import label
from node.text.notices import Notice
from node.web.core.form_errors import read_every
from node.web.core.lines import typed_time_ms
from node.web.core.request import PageCall, Responder
from protocol.codec import Value


def sighting_form(call: PageCall) -> Response:
    """Show the form. If a look-up has led to it, the target is the one that was looked up."""
    token, record_address = call.part("token"), f"/r/{parse_id_prefix(call.part('id'))}"
    with call.reading() as node:
        alert = load_entry(call.session, node, call.part("id"), asks_purpose=False).entry
    if alert is None or alert["type"] != "alert" or "summary" not in alert:
        return call.go(record_address)
    targets = list_alert_targets(cast("StateRow", alert))
    words = call.shift.searches.get(token) or ""
    chosen = _find_looked_up(call, words, split_targets(targets))
    if not (words or chosen):  # she has come from her look-up by way of the alert's own screen
        chosen = _find_looked_up(call, call.shift.last_search, split_targets(targets))
    if alert.get("masked") and read_subject(words):  # she knows of it only what she has looked up
        chosen = words
    choices = list_target_choices(targets, str(alert["fields"].get("instruction", "")))
    if targets and words and not (chosen or is_meant_target(words, choices)):
        choices.append(words)  # it is only similar to a target, so a true report must name it as it is
    return call.screen(
        "sighting",
        renews=False,
        view=alert,
        targets=choices,
        chosen=chosen,
        words=words,
        back=f"/found/{token}" if words else record_address,
    )


def sign_sighting(call: PageCall, id_: str) -> WriteResult:
    """Write the sighting of a form. The pressed button gives its outcome."""
    readers: dict[str, Callable[[], Value]] = {
        "outcome": lambda: call.required("outcome"),
        "seen_at": lambda: _read_time(call),
        "position": lambda: _read_position(call),
    }
    texts = {"target": ", ".join(filter(None, call.fields("target")))} | {
        name: call.field(name) for name in ("place", "text")
    }
    fields, alert = stated_fields(**read_every(readers), **texts), target_of(call.session, id_, "alert")
    written = write_step(call.session, alert, "sighting", fields)
    if written.ids and fields["outcome"] == "stopped":
        call.shift.reported_stop = alert.record.hex(), written.ids[0].hex()
    return written


def cancel_found(call: PageCall) -> Response:
    """Cancel an alert from the card of a stop or a seizure, once the sender has seen all the targets that it has."""
    id_ = parse_id_prefix(call.part("id"))

    def cancel() -> WriteResult:
        targets = ", ".join(names(list_kept_fields([target_of(call.session, id_, "alert")]).get("targets")))
        question = _("Cancel the alert? Nobody will look for these any more: {targets}").format(targets=targets)
        question = question if targets else _("Cancel the alert {id}?").format(id=id_[:7])
        # The reason names no seizure and no place, since the alert may have more readers than those.
        reason = _("The search is over.")
        notify(Notice(f"{label('reason')}: {reason}", kind="summary"))
        if not agreed(YesOrNo(question, _("Cancel the alert")), default=False):
            return declined()
        return send_alert(call.session, reason, audience=Audience.EVERY_AGENCY, cancels=id_, confirms=False)

    return call.run(cancel, call.back)


def _find_looked_up(call: PageCall, words: str, targets: Sequence[str]) -> str:
    """Return the target that a search was surely for, or without one the only target; otherwise ""."""
    if len(targets) == 1 and (not words or is_meant_target(words, targets)):
        return targets[0]
    subject = read_subject(words)
    match = find_target_of([to_sought(subject)] if subject else read_sought(words), targets)
    if match is None and subject is not None:
        match = find_target_of(_list_other_names(call, subject, words), targets)
    if match is None or match.doubt:
        return ""
    has_namesakes = match.person is not None and sum(is_meant_target(words, [target]) for target in targets) > 1
    return "" if has_namesakes else match.target


def _list_other_names(call: PageCall, subject: Subject, words: str) -> list[Sought]:
    if subject.person is None:
        return []
    with call.reading() as node:
        dossier = load_dossier(call.session, node, words)
    return [to_sought(name.subject) for name in dossier.followed.group.undisputed_names] if dossier else []


def _read_time(call: PageCall) -> str:
    """Return the time as of when it was typed, or when the button was first pressed: the phone may be out of range."""
    text, typed_ms = call.field("seen_at"), typed_time_ms(call.field(":seen_at"))
    question = next(question for question in step_questions("alert", "sighting") if question.name == "seen_at")
    if typed_ms is None or question.as_of is None:
        return text
    return str(question.as_of(typed_ms).read(text or _("now")))


def _read_position(call: PageCall) -> Value:
    if not call.field("position"):
        return None
    point = parse_point(call.session, call.field("position"))
    if isinstance(point, dict) and call.field("position.accuracy_m"):
        return point | {"accuracy_m": call.field("position.accuracy_m")}
    return point


ADDRESSES: Final[dict[str, Responder]] = {
    "POST /r/{id}/found": cancel_found,
    "GET /r/{id}/sighting": sighting_form,
    "GET /found/{token}/sighting/{id}": sighting_form,  # a purpose that was given for the look-up holds here too
}
