"""Send, replace and cancel alerts."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.records.field_values import expiry_ms, extract_message, names
from ledger.records.handling import handling_level, is_weaker, keep_mark
from ledger.search.language.ids_in_text import find_ids
from ledger.search.reviews import asked_ms, day_of
from node.api.calls.alerts import AlertRow, AlertsRequest
from node.api.calls.members import UnitsRequest
from node.api.request import send
from node.api.row_state import is_in_force
from node.app.alerts.alert_ends import list_alerts_to_cancel, load_chain, load_own_updates, warn_of_foreign_updates
from node.app.alerts.alert_updates import (
    describe_update,
    find_kept_review_ms,
    list_kept_fields,
    list_replaced_alerts,
    without_past_review_day,
)
from node.app.core.interaction import ask_text, can_ask, notify
from node.app.core.named_marks import list_assigned_parts
from node.app.core.plain_text_rules import Readers
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.news.reviews import keep_records
from node.app.questions.sending import (
    NO_FIELDS,
    Audience,
    ask_for_code,
    ask_for_end,
    check_addressees,
    message_text,
    resolve_units,
    stated_fields,
    unless_declined,
    warn_before_typing,
    write_message,
)
from node.app.reading.reader import open_reading
from node.app.writing.change import CommandNames, RecordChange
from node.app.writing.ended_alerts import list_end_steps, may_end
from node.app.writing.findings import tell_findings
from node.app.writing.path import WriteBatch
from node.app.writing.read import read_record
from node.app.writing.rules.alert import warn_of_foreign_alert
from node.app.writing.rules.replaced_alert import warn_of_unmarked_update
from node.app.writing.shown import notify_once
from node.app.writing.target import Target
from node.app.writing.target_meanings import explain_targets
from node.system.clock import wall_ms
from node.text.i18n import _
from node.text.notices import Notice
from node.text.summaries import row_text
from protocol.codec import Value
from protocol.limits import NEVER_MS
lazy from ledger.search.language.target_parts import split_targets
lazy from ledger.search.named_targets import list_wanted
lazy from node.app.hits.auto_watch import warn_of_lasting_watches, warn_of_unwatched
lazy from node.app.hits.keeping import follow_changed_records
lazy from node.app.writing.gate.alert_targets import wanted_now
lazy from node.app.writing.gate.kept_targets import without_targets
lazy from node.app.writing.target_checklist import settle_targets

_PRECEDENCES: Final = ("routine", "priority", "immediate", "flash")


@dataclass(frozen=True, slots=True)
class _Sequel:
    """How a new alert follows earlier ones."""

    fields: dict[str, Value]  # that it takes from them
    linked: Sequence[Target] = ()  # the alerts that it names
    ended: Sequence[Target] = ()  # the alerts on which its writer signs an end
    is_done: bool = False  # they are cancelled already
    own_updates: Sequence[Target] = ()  # of another agency's alert, which a cancellation of that ends all the same
    named_targets: Sequence[str] = ()  # those of the alert whose id a cancellation gives

    @property
    def follows_sealed(self) -> bool:
        return any(earlier.mine is not None for earlier in self.linked)

    @property
    def follows_secret(self) -> bool:
        return any(earlier.is_secret for earlier in self.linked)


@unless_declined
def send_alert(
    session: Session,
    instruction: str | None,
    *,
    audience: Audience,
    to: Sequence[str] = (),
    replaces: str | None = None,
    cancels: str | None = None,
    fields: Mapping[str, Value] = NO_FIELDS,
    dropped: Sequence[str] = (),
    named_targets: Sequence[str] = (),
    confirms: bool = True,
    named_mark_parts: Collection[str] | None = None,
) -> WriteResult:
    """Send an alert to units. If `instruction` is None, the person is asked for it, unless an update changes a field.

    `replaces` or `cancels` is the id of an earlier alert. The new one then goes to the same units unless `to` names
    others, and it is as protected as the earlier one. `fields` are further fields of the alert, such as its headline.
    An update keeps all that it does not name; None removes a field. It also keeps the earlier targets, apart from
    those that are `dropped`, and the `named_targets` that `fields` leave out. With `confirms`, a person is asked first.
    `named_mark_parts` is for a form that showed the mark; by default they are the parts that `fields` state.
    """
    if instruction is None and replaces and (to or fields or dropped):
        instruction = ""  # the earlier one is kept
    if instruction is None:
        _check_text_can_be_asked(is_cancellation=bool(cancels))
    earlier_id = replaces or cancels
    if to or not earlier_id:
        to = resolve_units(session, to)
    may_ask = confirms and session.is_answering
    sequel = _plan_sequel(
        session, replaces, cancels, to, has_targets="targets" in fields or bool(dropped), may_ask=may_ask
    )
    if sequel.is_done:
        return WriteResult(notices=(Notice(_("{id} is cancelled already").format(id=sequel.linked[0].short)),))

    alert = sequel.fields | stated_fields(to=[*to]) | dict(fields)
    alert |= _ask_targets() if instruction is None and not earlier_id and "targets" not in fields else {}
    typed_targets = names((fields if earlier_id else alert).get("targets"))
    if dropped:
        alert["targets"] = [*without_targets(names(alert.get("targets")), dropped, sequel.ended)]
    named_parts = list_assigned_parts(fields) if named_mark_parts is None else named_mark_parts
    alert["handling"] = keep_mark(alert.get("handling"), handling_level(sequel.fields.get("handling")), named_parts)
    if replaces:
        alert["handling"] = _renew_review_day(alert["handling"], fields)
    for earlier in sequel.linked:
        _quote_earlier(session, earlier, to)
    units = names(alert.get("to"))
    _check_new_addressees(session, sequel, units)

    named = CommandNames([*sequel.named_targets, *split_targets([*dropped, *named_targets])])
    draft = _AlertDraft(session, sequel, alert, to, typed_targets, named, named_parts)
    command, is_dialogue = _name_command(replaces, cancels), instruction is None and not earlier_id
    audience = Audience.EVERY_AGENCY if sequel.follows_sealed else audience  # of those who read the earlier alert
    if instruction is None:
        draft.show_targets()
        warn_before_typing(session, audience, command)
    question = _("Why is it cancelled?") if cancels else _("What should they do?")
    is_secret = audience is Audience.ADDRESSEES or sequel.follows_secret
    with message_text(session, instruction, question, earlier_id or ",".join(to), is_secret=is_secret) as text:
        alert["instruction"] = fields.get("instruction") or text or alert.get("instruction")
        alert |= _ask_urgency_and_end(alert) if is_dialogue and session.is_answering else {}
        if is_dialogue or (replaces and may_ask and sequel.ended and session.passphrase_fd is None):
            draft.batch.shown.confirms = True
        elif not (confirms or replaces):
            draft.batch.shown.confirms = False
        written = write_message(session, draft.read, audience, command, draft.batch, units)
    written = written.with_notices(*draft.follow_up(written.ids[0].hex()))
    if cancels or not can_ask():
        return written
    return written.with_notices(
        Notice("", _("to see who has read it: {command}").format(command="hamkor alert list")),
        Notice("", _("to cancel it: {command}").format(command=f"hamkor alert cancel {written.ids[0].hex()[:7]}")),
    )


@dataclass(slots=True)
class _AlertDraft:
    """An alert whose fields are settled. It is read again if the officer chooses to seal it after all."""

    session: Session
    sequel: _Sequel
    fields: Mapping[str, Value]
    to: Sequence[str]  # as they were named
    typed_targets: Sequence[str]
    named: CommandNames
    named_mark_parts: Collection[str]
    batch: WriteBatch = field(default_factory=WriteBatch)
    _change: RecordChange = field(init=False)

    @property
    def _is_update(self) -> bool:
        return self.sequel.fields["kind"] == "update"

    def show_targets(self) -> None:
        """Show how the targets are understood that the officer has typed, unless the alert has them already."""
        kept_targets = names(self.sequel.fields.get("targets"))
        tell_findings(self.session, [*explain_targets(kept_targets, self.typed_targets)])

    def _pass_over_kept_targets(self) -> None:
        """They were explained when they were new, and those of a marked alert must not be shown."""
        wanted = [wanted_now(alert, if_in_force=True) for alert in self.sequel.ended]
        targets = [target for alert in wanted for target in (*alert.targets, *list_wanted(alert))]
        targets += names(self.fields.get("targets"))
        kept_notices = [finding.notice for finding in explain_targets((), targets)]
        self.session.writing.shown.update(notice.text for notice in kept_notices)
        self.session.accepted_warnings.update(kept_notices)

    def read(self, audience: Audience) -> list[RecordChange]:
        session, sequel = self.session, self.sequel
        readers: Readers = [*self.to] if sequel.follows_sealed else None  # without names, the earlier alert's readers
        if audience is Audience.ADDRESSEES:
            readers = _list_existing(session, names(self.fields.get("to"))) or [session.key[1].agency]
        self.show_targets()
        change = read_record(session, "alert", stated_fields(**self.fields), readers=readers)
        change.named_mark_parts, change.kept_ids = self.named_mark_parts, [*find_ids(sequel.fields)]
        change.ends, change.names = [*sequel.ended, *sequel.own_updates], self.named
        cause = "replaced" if self._is_update else "cancelled"
        change.later = list_end_steps(session, [(alert, cause) for alert in sequel.ended])
        if self._is_update:
            self._pass_over_kept_targets()
            change = settle_targets(session, change)
            self.batch.shown.lines = _describe_update(session, sequel, change.fields)
        self._change = change
        return [change]

    def follow_up(self, alert_id: str) -> list[Notice]:
        """Do what is left once the alert is signed, and return what to say."""
        session, sequel, fields = self.session, self.sequel, self._change.fields
        if not self._is_update:
            return _end_watches(session, sequel)
        if (kept_ms := find_kept_review_ms(session, sequel.ended, fields)) is not None:
            _keep_update(session, alert_id, kept_ms)
        is_sealed = sequel.follows_sealed or self._change.readers
        return _warn_of_unchanged_watches(session, sequel, fields) if is_sealed else []


def _keep_update(session: Session, update_id: str, until_ms: int) -> None:
    reason = _("The alert that this one updates was kept until then.")
    keep_records(session, [update_id], reason, until=day_of(until_ms))


def _renew_review_day(handling: Value, stated: Mapping[str, Value]) -> Value:
    """Return an update's handling without a review day that is past, or that was kept although the end is new."""
    has_new_end = "valid_until" in stated and not asked_ms(stated.get("handling"))
    return without_past_review_day(handling, NEVER_MS if has_new_end else wall_ms())


def _ask_urgency_and_end(stated: Mapping[str, Value]) -> dict[str, Value]:
    precedence = stated.get("precedence") or ask_for_code(_("How urgent is it?"), "precedence", _PRECEDENCES)
    end = stated.get("valid_until") or ask_for_end(_("Until when? Type nothing if it has no end."))
    return stated_fields(precedence=precedence, valid_until=end)


def _ask_targets() -> dict[str, Value]:
    targets: list[Value] = []
    question = _("Who or what is wanted? Type one plate, phone, document or name, or nothing to go on.")
    while target := ask_text(question).strip():
        targets.append(target)
        question = _("Anything else that is wanted? Type nothing to go on.")
    return {"targets": targets} if targets else {}


def _warn_of_unchanged_watches(session: Session, sequel: _Sequel, update: Mapping[str, Value]) -> list[Notice]:
    """An update starts no watch, since its alert may have a silent one. Nor does it end any."""
    lasting = warn_of_lasting_watches(session, sequel.fields, update) if sequel.follows_sealed and sequel.ended else []
    return [*warn_of_unwatched(session, "alert", sequel.fields, update), *lasting]


def _check_text_can_be_asked(*, is_cancellation: bool) -> None:
    """Raise UsageError if there is nobody to ask for the missing text."""
    if not can_ask():
        raise UsageError("a reason is required") if is_cancellation else UsageError("the alert has no text")


def _check_new_addressees(session: Session, sequel: _Sequel, units: Sequence[str]) -> None:
    """Check the units that the alert does not take from an earlier one. Those may have been dissolved since."""
    new_units = [unit for unit in units if unit not in names(sequel.fields.get("to"))]
    if new_units:
        check_addressees(session, new_units)


def _name_command(replaces: str | None, cancels: str | None) -> str:
    """Return the command that sends this alert, for the advice on how to seal it."""
    if cancels:
        return f"alert cancel {cancels[:7]}"
    if replaces:
        return f"alert send --update {replaces[:7]}"
    return "alert send"


def _plan_sequel(
    session: Session, replaces: str | None, cancels: str | None, to: Sequence[str], *, has_targets: bool, may_ask: bool
) -> _Sequel:
    """Plan an update, a cancellation, or an alert that follows none."""
    if replaces:
        # A script that only changes the text must not bring back the targets of a crossed correction.
        return _plan_update(session, replaces, with_crossed=has_targets or may_ask)
    if cancels:
        return _plan_cancellation(session, cancels, to)
    return _Sequel({"kind": "alert", "status": "exercise" if session.home.exercise else "actual"})


def _plan_update(session: Session, id_: str, *, with_crossed: bool) -> _Sequel:
    """Plan an update of the alerts of a chain that are in force: one, or all of those that are in conflict."""
    chain = load_chain(session, id_)
    alerts = list_replaced_alerts(session, chain, with_crossed=with_crossed)
    if all(is_weaker(alert.marked, chain.named.marked) for alert in alerts):
        notify_once(session, warn_of_unmarked_update(chain.named.marked, alerts[0]))
    fields, is_binding = list_kept_fields(alerts), may_end(session, alerts[0])
    if not is_binding:  # the alert stays in force, and its targets must end with it
        fields = {name: value for name, value in fields.items() if name not in ("targets", "tags", "links")}
    kept_links = fields.get("links")
    links: list[Value] = [{"to": alert.record.hex(), "relation": "updates"} for alert in alerts]
    fields |= {"kind": "update", "links": links + (kept_links if isinstance(kept_links, list) else [])}
    return _Sequel(fields, alerts, alerts if is_binding else ())


def _plan_cancellation(session: Session, id_: str, to: Sequence[str]) -> _Sequel:
    """Plan the cancellation of an alert with its updates. It goes to their addressees, as far as those still exist.

    A cancelled alert is cancelled again only in order to tell the units `to`.
    """
    chain = load_chain(session, id_)
    named, alerts = chain.named, list_alerts_to_cancel(session, chain)
    if not (alerts or to) and all(row["cause"] == "cancelled" for row in chain.latest):
        return _Sequel({}, [named], is_done=True)
    is_binding = any(may_end(session, alert) for alert in alerts)
    update_ids = [row["id"] for row in chain.latest if row["id"] != named.record.hex() and not row["cause"]]
    updates = [alert for alert in alerts if alert.record.hex() in update_ids]
    if is_binding and chain.has_unreadable_update:
        text = _("It has an update that you cannot read. If that one is sealed, one of its readers must cancel it.")
        notify(Notice(text, is_alarm=True))
    if is_binding:
        notify_once(session, warn_of_foreign_updates(session, chain))
    if chain.members[named.record.hex()]["cause"] and not to:  # it takes the targets and readers of what is in force
        named = max(updates, key=lambda alert: (alert.mine is not None, alert.is_secret), default=named)
    ending_updates = updates if is_binding else load_own_updates(session, named)
    notify_once(
        session, (Notice(_("This also cancels the update {id}.").format(id=one.short)) for one in ending_updates)
    )
    alike = [alert for alert in (chain.named, named, *alerts) if alert.readers == named.readers]
    units = [*dict.fromkeys(unit for alert in alike for unit in alert.to)]
    fields: dict[str, Value] = {
        "kind": "cancel",
        "status": named.values.get("status"),
        "to": [*(_list_existing(session, units) or units)],
        "links": [{"to": named.record.hex(), "relation": "cancels"}],
    }
    named_targets = list_wanted(wanted_now(chain.named, if_in_force=True))
    if is_binding:
        return _Sequel(fields, [named], alerts, named_targets=named_targets)
    return _Sequel(fields, [named], own_updates=ending_updates, named_targets=named_targets)


def _list_existing(session: Session, units: Sequence[str]) -> list[str]:
    """Return those of the units that have not been dissolved."""
    existing_units = {row["unit"] for row in send(session, UnitsRequest())}
    return [unit for unit in units if unit in existing_units]


def _describe_update(session: Session, sequel: _Sequel, update: Mapping[str, Value]) -> list[str]:
    """Return a line for all that an update changes. Raises UsageError if it would not be in force."""
    ends_ms = expiry_ms("alert", update)
    if ends_ms is not None and ends_ms <= wall_ms() and update["valid_until"] == sequel.fields.get("valid_until"):
        raise UsageError(
            "the alert has expired, and an update keeps its end; nothing was written",
            hint=translatable("give a new end with --until"),
        )
    lines = [*describe_update(session, sequel.ended, update)]
    if due_ms := find_kept_review_ms(session, sequel.ended, update) or asked_ms(update.get("handling")):
        lines.append(_("The update is due for review on {day}.").format(day=day_of(due_ms)))
    if not lines and any(alert.marked for alert in sequel.linked) and not session.purpose():
        lines.append(_("marked"))  # or the review would list all that the update takes from that alert
    return lines


def _end_watches(session: Session, sequel: _Sequel) -> list[Notice]:
    """A cancelled sealed alert also loses the targets that its desk kept."""
    sealed = next((alert for alert in sequel.ended if alert.mine is not None), None)
    if sealed is None or sealed.mine is None or sealed.agency != session.key[1].agency:
        return []
    with session.node() as node:
        return [*follow_changed_records(session, node, sealed.mine.opened.records.related_alerts(sealed.record))]


def cancellable_alerts(session: Session) -> list[AlertRow]:
    """Return the alerts in force that are of the officer's agency or that nobody answers for, newest first."""
    with open_reading(session) as node:
        alerts = send(node, AlertsRequest(settled_max=0, **session.purpose()))["rows"]
    agency, in_force = session.key[1].agency, filter(is_in_force, alerts)
    return [alert for alert in in_force if alert["author"]["agency"] == agency or alert.get("unattended")]


def describe_alerts_left(session: Session, agency: str) -> list[Notice]:
    """List the alerts in force that an agency leaves behind if it is removed."""
    with open_reading(session) as node:
        answer = send(node, AlertsRequest(settled_max=0))
    alerts = [alert for alert in answer["rows"] if alert["author"]["agency"] == agency and is_in_force(alert)]
    text = _("alerts of {agency} that stay in force: {count}").format(agency=agency, count=len(alerts))
    advice = _("After the removal a coordinator can end each: {command}").format(command="hamkor alert cancel ID")
    notices = (
        [Notice(text, advice), *(Notice(f"  {row['short']}  {row_text(row)}") for row in alerts)] if alerts else []
    )
    if count := answer.get("sealed_unread"):
        notices.append(Notice(_("sealed entries that cannot be read here: {count}").format(count=count)))
    return notices


def _quote_earlier(session: Session, earlier: Target, to: Sequence[str]) -> None:
    """Show the alert that is being cancelled or replaced, and warn if it will stay in force for anybody."""
    if not earlier.marked:
        text = extract_message("alert", earlier.values).replace("\n", " ")
        notify(Notice(_("earlier text: {text}").format(text=text), is_detail=True))
    notify_once(session, warn_of_foreign_alert(session, earlier))
    if not to:  # it goes to the same units
        return
    if omitted_units := [unit for unit in earlier.to if unit not in to]:
        advice = _("the alert also went to {units}, which --to does not include")
        notify(Notice("", advice.format(units=", ".join(omitted_units))))
