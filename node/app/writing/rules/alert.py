"""The rules for writing alerts: a correction must reach the alert in force, and no ended alert returns by itself."""

from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from typing import Final

from keys.errors import HamkorError, UsageError
from keys.translatable import translatable
from ledger.records.causes import ENDING_RELATIONS, alert_is_in_force
from ledger.records.field_values import expiry_ms, names
from ledger.search.reviews import DAY_MS, MONTH_MS, asked_ms, day_of
from node.api.calls.reviews import ReviewRequest, months_of
from node.api.request import send
from node.app.core.interaction import QuestionKind, notify
from node.app.core.session import Session
from node.app.writing.change import RecordChange
from node.app.writing.ended_alerts import find_latest_update, list_end_steps, may_end, plan_ends
from node.app.writing.findings import RuleFinding
from node.app.writing.read import with_assigned
from node.app.writing.returning import ask_what_returns
from node.app.writing.rules.addressed import AddressedRules
from node.app.writing.target import Target, target_of
from node.app.writing.target_meanings import explain_targets
from node.text.i18n import _
from node.text.notices import Notice, notice_of
from node.text.record_state import describe_remaining_update, name_reviving_command, stays_ended_notice
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.field_meanings import texts_holding
from protocol.limits import NEVER_MS
lazy from ledger.search.language.target_parts import split_targets
lazy from ledger.search.language.targets import list_untargeted_plates
lazy from ledger.search.wanted_list import is_meant_target
lazy from node.app.writing.rules import replaced_alert, sighting
lazy from node.app.writing.rules.sighting import complete_sighting, name_untold_alerts, redirect_sighting
lazy from node.app.writing.target_checklist import settle_targets

_REACH_FIELDS: Final = ("targets", "to", "valid_until")  # they say what is wanted, by whom and for how long
_TEXT_FIELDS: Final = ("instruction", "headline")
_SEQUEL_COMMANDS: Final = {"update": "hamkor alert send --update ID", "cancel": "hamkor alert cancel ID"}


class AlertRules(AddressedRules):
    announced_steps: Sequence[str] = ("sighting",)

    def adjust(self, change: RecordChange) -> RecordChange:
        if change.step != "sighting" or change.target is None or not change.target.end_cause:
            return self._with_review_day(change)
        return redirect_sighting(self.session, change, change.target)

    def check(self, change: RecordChange) -> Iterator[RuleFinding]:
        yield from super().check(change)
        if change.target is not None and (change.step == "sighting" or change.fields.get("urgent")):
            yield from self._check_signal(change, change.target)
        if change.target is not None and change.target.end_cause and change.step != "sighting":
            yield from replaced_alert.check_remark(self.session, change, change.target)
        if change.target is not None and change.assigned and not change.target.is_masked:
            yield from self._check_correction(change, change.target)
        if not change.step:
            yield from self._check_sequel(change)
        if change.assigned.get("targets"):
            findings = explain_targets(set(names(change.before.get("targets"))), names(change.assigned["targets"]))
            # Of the many rows of a file, only a doubt is named.
            yield from (finding for finding in findings if finding.kind or not change.position)
        if change.position and (plates := _list_unlisted_plates(change)):
            yield RuleFinding(Notice(_describe_unlisted_plates(plates), kind="target"))

    def _check_signal(self, step: RecordChange, alert: Target) -> Iterator[RuleFinding]:
        if step.step == "sighting":
            return sighting.check_sighting(self.session, step, alert, self.now_ms)
        return sighting.check_urgent_comment(alert, self.agency)

    def _check_sequel(self, change: RecordChange) -> Iterator[RuleFinding]:
        """Check that a new alert can end the earlier ones that it updates or cancels."""
        links = change.fields.get("links")
        all_links = [link for link in links if isinstance(link, dict)] if isinstance(links, list) else []
        ending_links = [link for link in all_links if link.get("relation") in ENDING_RELATIONS]
        if not ending_links and (command := _SEQUEL_COMMANDS.get(str(change.fields.get("kind")))):
            hint = translatable("to end or replace one: {command}", command=command)
            yield RuleFinding.refusal(UsageError("this names no earlier alert, so all targets stay wanted", hint=hint))
        for link in ending_links:
            try:
                earlier = target_of(self.session, str(link["to"]), "alert")
            except HamkorError:  # a program may name an alert that has not arrived yet, or that it cannot read
                continue
            yield from map(RuleFinding, warn_of_foreign_alert(self.session, earlier))
            if link["relation"] == "cancels" and change.fields.get("targets") and may_end(self.session, earlier):
                yield from _check_cancelled_targets(self.session, earlier, names(change.fields["targets"]))
            elif link["relation"] == "updates" and earlier.end_cause == "cancelled":
                text = _("alert {id} is cancelled, so this update will not be in force").format(id=earlier.short)
                yield RuleFinding(
                    Notice(text, is_alarm=True, kind="not_in_force"), QuestionKind.NOT_WANTED, _("Send it?")
                )

    def complete(self, changes: list[RecordChange]) -> list[RecordChange]:
        """Fill in a sighting, and settle whom an alert wants."""
        changes = [self._fill_in(change) for change in super().complete(changes)]
        changes = [settle_targets(self.session, one) if _may_change_targets(one) else one for one in changes]
        if stops := [change for change in changes if change.fields.get("outcome") == "stopped"]:
            for notice in name_untold_alerts(self.session, stops):
                notify(notice)
        return changes

    def _fill_in(self, change: RecordChange) -> RecordChange:
        if change.target is None or change.step != "sighting":
            return change
        return complete_sighting(self.session, change, change.target, self.now_ms)

    def _with_review_day(self, change: RecordChange) -> RecordChange:
        """An alert lapses unless it is reviewed, so one that states a later end is not due for review before that."""
        target, ends_ms = change.target, expiry_ms("alert", change.after) if change.assigned else None
        is_own = target is None or target.agency == self.agency
        if not is_own or ends_ms is None or not self.now_ms + MONTH_MS < ends_ms < NEVER_MS - DAY_MS:
            return change
        if not change.alters("valid_until", "handling") or change.after.get("kind") == "cancel":
            return change
        values = change.after
        if target is not None and target.is_masked:  # the rest of its handling must stay as it is
            values = {**target_of(self.session, target.record.hex(), content=True).values, **change.assigned}
        handling, stated_ms = values.get("handling"), asked_ms(values.get("handling"))
        if stated_ms is not None and stated_ms != asked_ms(change.before.get("handling")):
            return change  # its writer has named the day
        written_ms = self.now_ms if target is None else self.load_record(target)["time_ms"]
        if (stated_ms or written_ms + self._review_months * MONTH_MS) >= ends_ms:
            return change
        parts = handling if isinstance(handling, dict) else {}
        return with_assigned(change, {"handling": {**parts, "review_at": day_of(ends_ms + DAY_MS)}})

    @cached_property
    def _review_months(self) -> int:
        return months_of(send(self.session, ReviewRequest(agency=self.agency, limit=1)), self.agency, "alert")

    def list_new_addressees(self, change: RecordChange) -> list[str]:
        """An update or a cancellation keeps the addressees of the earlier alert, even those that are dissolved."""
        return [] if not change.step and change.after.get("kind") != "alert" else super().list_new_addressees(change)

    def _check_correction(self, change: RecordChange, target: Target) -> Iterator[RuleFinding]:
        ends_ms = expiry_ms("alert", change.after)
        cause = target.cause.removeprefix("expired") or ("expired" if ends_ms and ends_ms <= self.now_ms else "")
        if change.alters("handling"):  # it may move the review day, so `follow_up` looks at the result
            cause = cause.removeprefix("unreviewed")
        elif target.is_lapsed:
            cause = cause or "unreviewed"
        is_in_force = alert_is_in_force(change.after.get("kind"), cause)
        is_unsure = target.is_lapsed and change.alters("handling")
        if is_in_force != alert_is_in_force(change.before.get("kind"), target.cause) and not is_unsure:
            text = _("With this, alert {id} is in force again.") if is_in_force else _("This ends alert {id}.")
            yield RuleFinding(Notice(text.format(id=target.short), is_alarm=True))
        altered = [name for name in _REACH_FIELDS if change.alters(name) and name not in target.conflicting]
        if cause == "replaced" and not altered and change.alters(*_TEXT_FIELDS):
            yield RuleFinding(notice_of(_replaced_error(target)), QuestionKind.NOT_WANTED)
        if is_in_force or not altered:
            return
        if cause == "replaced":
            yield RuleFinding.refusal(_replaced_error(target))
        elif any(self._widens(change, name) for name in altered if name != "to" or cause):
            yield RuleFinding.refusal(_ended_error(target, cause))
        elif cause == target.cause == "expired":
            text = _("{id} is {state}, and a correction does not change that")
            yield RuleFinding(Notice(text.format(id=target.short, state=target.state), kind="not_in_force"))

    def _widens(self, change: RecordChange, name: str) -> bool:
        """Return whether a field only gains. One that also loses a value corrects the past, which is allowed."""
        if name == "valid_until":
            ends_ms, old_ends_ms = expiry_ms("alert", change.after), expiry_ms("alert", change.before)
            return old_ends_ms is not None and (ends_ms is None or ends_ms > max(old_ends_ms, self.now_ms))
        return set(names(change.after.get(name))) > set(names(change.before.get(name)))

    def list_earlier_steps(self, change: RecordChange) -> Sequence[RecordChange]:
        """Return the end of each alert that only this one ends, before a step takes that effect from it."""
        later = change.target
        if later is None or not self._weakens(change, later):
            return ()
        answer = ask_what_returns(self.session, [later.record], has_sealed=later.mine is not None)
        return list_end_steps(self.session, plan_ends(self.session, answer["alerts"]))

    def _weakens(self, change: RecordChange, later: Target) -> bool:
        """Return whether a step may stop an update or a cancellation from ending the alerts that it names."""
        if self.agency != later.agency or later.values.get("kind") == "alert":
            return False
        if change.step == "link":
            return "remove" in change.fields and change.fields.get("relation") in ENDING_RELATIONS
        return "kind" in change.assigned or (change.step == "retract" and "undo" not in change.fields)

    def follow_up(self, signed: Sequence[tuple[RecordChange, EntryId]]) -> Iterator[Notice]:
        yield from super().follow_up(signed)
        for change, entry_id in signed:
            target, is_restored = change.target, change.step == "retract" and "undo" in change.fields
            if target is not None and is_restored and target.end_cause:
                yield stays_ended_notice(target.record.hex())
            elif target is not None and (is_restored or change.step == "review") and not change.position:
                yield from warn_if_not_in_force(self.session, target.record.hex())
            elif target is not None and self._weakens(change, target):  # a person may expect those alerts to return
                yield from map(stays_ended_notice, target.follows)
            if target is not None and change.is_retraction and not change.names.takes_back:  # an undo has said it
                yield from _name_remaining_update(target)
            if target is not None and change.alters("handling") and not change.position:
                yield from self._describe_moved_review(target)
            if not change.position:  # otherwise it is said in `check`, with the row
                yield from _warn_of_unlisted_plates(change, target.short if target else entry_id.hex()[:7])

    def _describe_moved_review(self, before: Target) -> Iterator[Notice]:
        """Say so if a corrected review day has let an alert lapse, or has put it back in force."""
        if before.cause not in ("", "unreviewed"):
            return
        yield from (warnings := warn_if_not_in_force(self.session, before.record.hex()))
        if before.cause and not warnings:
            yield Notice(_("With this, alert {id} is in force again.").format(id=before.short), is_alarm=True)


def _may_change_targets(change: RecordChange) -> bool:
    """`alert send --update` has settled them before its own summary, in `node/app/alerts/alerts.py`."""
    if change.has_settled_targets or change.after.get("kind") == "cancel":
        return False
    if (target := change.target) is None:
        return not change.position or change.fields.get("kind") == "update"
    is_readable = not (target.is_masked or target.cause or "targets" in target.conflicting)
    return is_readable and not change.position and change.step == "amend" and change.alters(*_TEXT_FIELDS, "targets")


def _list_unlisted_plates(change: RecordChange) -> list[str]:
    """Return the plates that only an alert's text names after a change of it, although it has targets."""
    if not change.after.get("targets"):  # then it wants what its text names
        return []
    if change.after.get("kind") == "cancel" or not change.alters("instruction", "headline", "targets"):
        return []
    taken_out = [*(change.names.targets or ()), *names(change.before.get("targets"))]  # she has decided on those
    return list_untargeted_plates(_join_texts(change.after), [*names(change.after.get("targets")), *taken_out])


def _describe_unlisted_plates(plates: Sequence[str]) -> str:
    return _("{plates}: only in the text, so not on the wanted list for cameras.").format(plates=", ".join(plates))


def _warn_of_unlisted_plates(change: RecordChange, short_id: str) -> Iterator[Notice]:
    if plates := _list_unlisted_plates(change):
        assignment = f"targets+={','.join(plates)}"
        advice = _("To add it: {command}").format(command=f"hamkor fix {short_id} {assignment}")
        yield Notice(_describe_unlisted_plates(plates), advice)


def _join_texts(alert: Mapping[str, Value]) -> str:
    return "; ".join(text for _field, text in texts_holding(alert, "prose"))


def _check_cancelled_targets(session: Session, alert: Target, named: Sequence[str]) -> Iterator[RuleFinding]:
    """Refuse a cancellation that names only some targets. Its writer expects the others to stay wanted."""
    latest = find_latest_update(session, alert) or alert
    targets = target_of(session, latest.record.hex(), content=True).all_targets
    if not all(is_meant_target(target, named) for target in split_targets(targets)):
        hint = translatable("to drop some targets, send an update that lists the others")
        yield RuleFinding.refusal(
            UsageError("a cancellation ends all targets of alert {id}", id=latest.short, hint=hint)
        )


def _name_remaining_update(retracted: Target) -> Iterator[Notice]:
    """Whoever retracts an alert that was updated may believe that the search is over."""
    if retracted.end_cause == "replaced" and retracted.successor:
        yield describe_remaining_update(retracted.successor)


def warn_if_not_in_force(session: Session, id_: str) -> list[Notice]:
    """Return a warning if an alert is not in force after a step by which its writer may have meant it to be."""
    alert = target_of(session, id_, "alert")
    if not alert.cause:
        return []
    text = _("alert {id} is not in force: it is {state}").format(id=alert.short, state=alert.state)
    if alert.cause == "replaced":
        advice = _("The alert that replaces it has a review of its own: {command}")
        command = name_reviving_command("unreviewed", alert.successor[:7] or "ID")
    else:
        advice, command = _("To put it back in force: {command}"), name_reviving_command(alert.cause, alert.short)
    return [Notice(text, advice.format(command=command), is_alarm=True, kind="not_in_force")]


def warn_of_foreign_alert(session: Session, earlier: Target) -> Iterator[Notice]:
    """Yield a warning if an alert will stay in force although the officer updates or cancels it."""
    if may_end(session, earlier):
        return
    if earlier.is_unattended:
        warning = _("only a coordinator can end this alert of {agency}; your message will be shown above it")
    else:
        warning = _("only {agency}, which sent the alert, can end it; your message will be shown above it")
    yield Notice(warning.format(agency=earlier.agency), kind="proposal")


def _replaced_error(alert: Target) -> UsageError:
    latest = alert.successor[:7]
    return UsageError(
        "alert {id} was replaced, so this correction would have no effect",
        id=alert.short,
        hint=translatable("correct the alert that replaces it: {command}", command=f"hamkor fix {latest or 'ID'}"),
    )


def _ended_error(alert: Target, cause: str) -> UsageError:
    hint = translatable("see: hamkor {command} --help", command="alert send")
    if command := name_reviving_command(cause, alert.short):
        hint = translatable("send a new alert, or put this one back in force: {command}", command=command)
    return UsageError("alert {id} is not in force, so this correction would have no effect", id=alert.short, hint=hint)
