"""Send, replace and cancel alerts."""

from ledger.records.field_values import message_of, names
from node.app.core.interaction import can_ask
from node.app.core.plain_text_rules import Readers
from node.app.core.results import DECLINED, WriteResult
from node.app.core.session import Session
from node.app.core.typed_text import text_to_sign
from node.app.records.write import Target, target_of, write_record
from node.app.teamwork.boards import check_addressees, given_values, how_to_send, tell_public, units_meant
from node.cli.terminal.output import note
from node.text.i18n import _
from node.text.notices import Notice


def alert_send(
    session: Session,
    *,
    instruction: list[str],
    to: list[str],
    headline: str | None,
    status: str | None,
    target: list[str],
    until: str | None,
    update: str | None,
    cancel: str | None,
    sealed: bool,
    fields: list[str],
    has_seen_readers: bool = False,
) -> WriteResult:
    """`alert send`: to units; with --update or --cancel, about an earlier one."""
    status = status or ("exercise" if session.home.exercise else "actual")
    if to or not (update or cancel):
        to = units_meant(session, to)
    values = given_values(
        fields,
        to=list(to),
        headline=headline,
        status=status,
        valid_until=until,
        targets=list(target),
        kind="alert",
    )
    readers: Readers = None
    earlier, secret = update or cancel, sealed
    if earlier:
        before = target_of(session, earlier, "alert", content=not to)
        relation = "updates" if update else "cancels"
        values |= {"kind": "update" if update else "cancel"}
        values["links"] = [{"to": before.record.hex(), "relation": relation}]
        values.setdefault("to", before.values.get("to"))
        secret = secret or before.is_secret
        _tell_earlier(session, before, to)
        if before.mine is not None:  # it names a sealed one: for the same people, if for no others
            readers = list(to) or before.readers
    if sealed and readers is None:
        readers = names(values.get("to"))  # without any, nothing is written
    if not instruction:
        check_addressees(session, to)
    if readers is None:
        again = f"cancel {cancel[:7]}" if cancel else f"send --update {update[:7]}" if update else "send"
        tell_public(session, names(values.get("to")), f"alert {again}")
        if (how := how_to_send(session) if instruction and not has_seen_readers else "plain") is None:
            return DECLINED
        readers = names(values.get("to")) if how == "sealed" else None
    question = _("Why is it cancelled?") if cancel else _("What are they to do?")
    with text_to_sign(session, instruction, question, earlier or ",".join(to), secret=secret) as text:
        values = given_values([], instruction=text) | values
        written = write_record(session, "alert", values, to_units=True, readers=readers)
    if can_ask() and not (session.json or cancel):
        cancel_command = f"hamkor alert cancel {written.ids[0].hex()[:7]}"
        return written.with_notices(
            Notice("", _("who has read it: {command}").format(command="hamkor alert list")),
            Notice("", _("to cancel it: {command}").format(command=cancel_command)),
        )
    return written


def _tell_earlier(session: Session, before: Target, to: list[str]) -> None:
    """Say which alert is cancelled or replaced, and for whom it will not end."""
    if session.json:
        return
    if not before.marked:
        note(_("it had said: {text}").format(text=message_of("alert", before.values).replace("\n", " ")))
    if session.key[1].agency != before.agency:
        note(
            _("the alert is {agency}'s, and only they can end it; your word will stand above it").format(
                agency=before.agency
            )
        )
    if to and (rest := [unit for unit in before.to if unit not in to]):
        note(_("the alert also went to {units}, who are not in --to").format(units=", ".join(rest)))
