"""Send, replace and cancel alerts."""

from collections.abc import Mapping, Sequence

from ledger.records.field_values import extract_message, names
from node.api.calls.teamwork import AlertRow, AlertsRequest
from node.api.request import send
from node.app.core.interaction import can_ask, notify
from node.app.core.plain_text_rules import Readers
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.app.records.write import Target, target_of, write_record
from node.app.teamwork.sending import (
    NO_FIELDS,
    Audience,
    check_addressees,
    declined,
    message_text,
    resolve_units,
    settle_audience,
    stated_fields,
)
from node.text.i18n import _
from node.text.notices import Notice
from node.text.record_state import has_ended
from protocol.codec import Value


def send_alert(
    session: Session,
    instruction: str | None,
    *,
    audience: Audience,
    to: Sequence[str] = (),
    replaces: str | None = None,
    cancels: str | None = None,
    fields: Mapping[str, Value] = NO_FIELDS,
) -> WriteResult:
    """Send an alert to units. If `instruction` is None, the person is asked for it.

    `replaces` or `cancels` is the id of an earlier alert. The new one then goes to the same units unless `to` names
    others, and it is sealed if the earlier one is. `fields` are further fields of the alert, such as its headline.
    """
    earlier_id = replaces or cancels
    if to or not earlier_id:
        to = resolve_units(session, to)
    status = "exercise" if session.home.exercise else "actual"
    alert = stated_fields(to=[*to], status=status, kind="alert") | dict(fields)
    readers: Readers = None
    is_secret = audience is Audience.ADDRESSEES
    earlier = target_of(session, earlier_id, "alert", content=not to) if earlier_id else None
    if earlier is not None:
        alert["kind"] = "update" if replaces else "cancel"
        alert["links"] = [{"to": earlier.record.hex(), "relation": "updates" if replaces else "cancels"}]
        alert.setdefault("to", earlier.values.get("to"))
        is_secret = is_secret or earlier.is_secret
        _quote_earlier(session, earlier, to)
        if earlier.mine is not None:
            readers = [*to] or earlier.readers
    if instruction is None:
        check_addressees(session, to)
    if readers is None:
        units = names(alert.get("to"))
        command = f"cancel {cancels[:7]}" if cancels else f"send --update {replaces[:7]}" if replaces else "send"
        choice = settle_audience(session, audience, units, f"alert {command}", has_text=instruction is not None)
        if choice is None:
            return declined()
        readers = units if choice is Audience.ADDRESSEES else None
    question = _("Why is it cancelled?") if cancels else _("What should they do?")
    with message_text(session, instruction, question, earlier_id or ",".join(to), is_secret=is_secret) as text:
        alert = stated_fields(instruction=text) | alert
        written = write_record(session, "alert", alert, to_units=True, readers=readers)
    if cancels and earlier and earlier.mine is not None and earlier.agency == session.key[1].agency:
        from node.app.hits.keeping import follow_changed_records  # imported late: few alerts are sealed

        with session.node() as node:
            ended_alerts = earlier.mine.opened.records.related_alerts(earlier.record)
            return written.with_notices(*follow_changed_records(session, node, ended_alerts))
    if cancels or session.json or not can_ask():
        return written
    return written.with_notices(
        *_warn_of_unlisted_plates(alert, written.ids[0].hex()[:7]),
        Notice("", _("to see who has read it: {command}").format(command="hamkor alert list")),
        Notice("", _("to cancel it: {command}").format(command=f"hamkor alert cancel {written.ids[0].hex()[:7]}")),
    )


def _warn_of_unlisted_plates(alert: Mapping[str, Value], short_id: str) -> list[Notice]:
    """Warn if an alert has no targets although its text names plates. Only targets reach the wanted list."""
    from ledger.search.language.selectors import plates  # imported late: scripts that send alerts do not need it

    named_plates = [] if alert.get("targets") else plates(str(alert.get("instruction", "")))
    if not named_plates:
        return []
    text = _("{plates}: only in the text, so not on the wanted list for cameras.")
    command = f"hamkor fix {short_id} targets={','.join(named_plates)}"
    return [Notice(text.format(plates=", ".join(named_plates)), _("To add it: {command}").format(command=command))]


def cancellable_alerts(session: Session) -> list[AlertRow]:
    """Return the alerts of the officer's agency that are in force, newest first."""
    with open_reading(session) as node:
        alerts = send(node, AlertsRequest(settled_max=0, **session.purpose()))["rows"]
    return [alert for alert in alerts if alert["author"]["agency"] == session.key[1].agency and is_in_force(alert)]


def is_in_force(alert: AlertRow) -> bool:
    """Return whether units must still act on an alert. A cancellation is never in force."""
    return alert["kind"] != "cancel" and not has_ended(alert)


def _quote_earlier(session: Session, earlier: Target, to: Sequence[str]) -> None:
    """Show the alert that is being cancelled or replaced, and warn if it will stay in force for anybody."""
    if session.json:
        return
    if not earlier.marked:
        text = extract_message("alert", earlier.values).replace("\n", " ")
        notify(Notice(_("earlier text: {text}").format(text=text)))
    if session.key[1].agency != earlier.agency:
        warning = _("only {agency}, which sent the alert, can end it; your message will be shown above it")
        notify(Notice(warning.format(agency=earlier.agency)))
    if to and (omitted_units := [unit for unit in earlier.to if unit not in to]):
        advice = _("the alert also went to {units}, which --to does not include")
        notify(Notice("", advice.format(units=", ".join(omitted_units))))
