"""The rules for writing that hold for records of every type, and the methods with which a type adds its own."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from shlex import quote
from typing import Final

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.records.document import LINK, TAG
from ledger.records.field_values import time_ms
from ledger.records.imported import is_retracted_by_import
from node.api.calls.records import ShowAnswer, ShowRequest
from node.api.calls.rows import EntryView
from node.api.request import send
from node.app.core.plain_text_rules import refuse_mark
from node.app.core.session import Session
from node.app.forms.value_doubts import ValueDoubts
from node.app.writing.change import RecordChange, WriteChanges, is_retraction_settled
from node.app.writing.findings import RuleFinding
from node.app.writing.rules.steps import (
    check_answer,
    check_new_links,
    check_proposal_answer,
    check_review,
    check_withdrawal,
)
from node.app.writing.target import Target
from node.system.clock import wall_ms
from node.text.i18n import _
from node.text.labels import label, relation_label, value_text
from node.text.notices import Notice, NoticeKind, notice_of
from protocol.entry import EntryId

_END_FIELDS: Final = {"alert": "valid_until", "intel": "expires_at", "rfi": "due_at"}


class Rules:
    """The rules for the changes of one command. The path calls the methods in the order in which they stand."""

    announced_steps: Sequence[str] = ("reply",)  # before these, a person is told if every agency will read them

    def __init__(self, session: Session) -> None:
        self.session = session
        self.agency = session.key[1].agency
        self.now_ms = wall_ms()
        self._doubts = ValueDoubts(session)

    def adjust(self, change: RecordChange) -> RecordChange:
        """Return a change with the record or the values that follow from it, before anything is checked or shown."""
        return change

    def check(self, change: RecordChange) -> Iterator[RuleFinding]:
        """Yield what is wrong or doubtful about the record that would result."""
        if (name := _END_FIELDS.get(change.type)) and change.alters(name):
            ends_ms = time_ms(change.after.get(name))
            if ends_ms is not None and ends_ms <= self.now_ms:
                error = UsageError(
                    "{field}: {time} has already passed", field=label(name), time=value_text(change.after[name])
                )
                is_useless = (
                    change.type == "alert" and change.after.get("kind") != "cancel" and not change.names.takes_back
                )
                if is_useless:
                    yield RuleFinding.refusal(error)
                elif not change.position:  # an old register is full of them
                    yield RuleFinding(notice_of(error))
        if change.assigned and not change.names.takes_back:
            for kind, text in self._doubts.describe(change.after, change.before):
                yield RuleFinding(Notice(text, is_alarm=True), kind)
        if change.target is not None:
            yield from self._check_step(change, change.target)
        yield from map(RuleFinding.refusal, check_new_links(self.session, change))

    def _check_step(self, change: RecordChange, target: Target) -> Iterator[RuleFinding]:
        if not change.is_sealed:
            refuse_mark(change.before, change.assigned)
        if change.step == "review":
            yield from map(RuleFinding.refusal, check_review(change, target, self.agency, self.now_ms))
        elif change.step in ("accept", "decline"):
            yield from map(RuleFinding.refusal, check_proposal_answer(self.session, change, target))
        elif change.step == "withdraw" or change.fields.get("detach"):
            yield from map(RuleFinding.refusal, check_withdrawal(target, self.agency))
        yield from map(RuleFinding, check_answer(change, target, self.now_ms))
        may_move_review = target.cause == "unreviewed" and change.alters("handling")
        if change.assigned and target.cause not in ("", "expired") and not may_move_review:
            text = _("{id} is {state}, and a correction does not change that")
            kind: NoticeKind = "not_in_force" if target.type == "alert" else ""
            yield RuleFinding(Notice(text.format(id=target.short, state=target.state), kind=kind))
        yield from map(RuleFinding.refusal, self._check_removals(change, target))

    def _check_removals(self, change: RecordChange, target: Target) -> Iterator[UsageError]:
        """Yield an error for each tag or link that would stay although the step is to remove it."""
        removed = change.fields.get("remove")
        for slot, (before, after) in change.members.items():
            name = slot.removeprefix(TAG) if slot.startswith(TAG) else ""
            if not (name in removed if isinstance(removed, list) else removed):
                continue
            if before and before == after:
                yield UsageError(
                    "only {agencies} can remove {what}; nothing was written",
                    agencies=", ".join(sorted({target.agency, *before})),
                    what=f"«{name or relation_label(str(change.fields.get('relation', 'related')))}»",
                    hint=translatable("to object to it: hamkor comment {id}", id=target.short),
                )
            elif not before and not name:
                yield from list_other_links(target, str(change.fields["to"]))

    def is_held(self, step: RecordChange) -> bool:
        """Return whether a step is not needed, as `write_changes` would find."""
        return self.notice_of_held_state(self.adjust(step)) is not None

    def notice_of_held_state(self, step: RecordChange) -> Notice | None:
        """Return `describe_held_state` as a notice. A type whose notice names other records overrides this."""
        sentence = self.describe_held_state(step)
        return Notice(sentence) if sentence else None

    def describe_held_state(self, step: RecordChange) -> str:
        """Return a sentence if the state that a step asks for holds already, and otherwise ""."""
        target = step.target
        assert target is not None, "a step has a record"
        if step.step in ("amend", "retract") and self._has_proposed(step, target):
            return _("Your agency has proposed that for {id} already.").format(id=target.short)
        if step.step == "retract" and is_retraction_settled(target) and not step.fields.get("hide"):
            if "undo" in step.fields:
                return "" if target.cause == "retracted" else _("{id} is not retracted").format(id=target.short)
            is_judged = target.retraction and not is_retracted_by_import(target.retraction)  # or its row may return
            return _("{id} is retracted already").format(id=target.short) if is_judged else ""
        if step.step == "ack" and not step.fields and self._has_acknowledged(target):
            return _("You have acknowledged {id} already.").format(id=target.short)
        is_same = all(before == after for before, after in step.members.values())
        if (step.step == "amend" and not step.assigned) or (step.members and is_same):
            return _("{id} is like that already, so it was not changed.").format(id=target.short)
        return ""

    def _has_proposed(self, step: RecordChange, target: Target) -> bool:
        """Return whether an equal proposal is open. One that sets no field retracts the record, or restores it."""
        is_needed = bool(step.assigned) or (
            step.step == "retract" and ("undo" in step.fields) == bool(target.retraction)
        )
        own_proposals = (proposal for proposal in target.proposals.values() if proposal["agency"] == self.agency)
        return is_needed and any(proposal["set"] == step.assigned for proposal in own_proposals)

    def _has_acknowledged(self, target: Target) -> bool:
        """Return whether the officer has acknowledged the record's present text for their present unit."""
        officer = self.session.officer
        if target.acknowledgers is not None and officer.public.hex() not in target.acknowledgers:
            return False
        authors = (step["author"] for step in self.list_standing_steps(target, "ack"))
        return any((author["key"], author["unit"]) == (officer.public.hex(), officer.unit) for author in authors)

    def list_standing_steps(self, target: Target, step_type: str) -> list[EntryView]:
        """Return a record's steps of one type that count, and that are about its present text."""
        steps = (step for step in self.load_record(target)["steps"] if step["type"] == step_type)
        return [step for step in steps if step["status"] == "ok" and not step.get("caveat")]

    def load_record(self, target: Target) -> ShowAnswer:
        """Return a record with its steps. A marked one is masked, so no reading is logged."""
        request = ShowRequest(prefix=target.record.hex())
        if target.mine is None:
            record = send(self.session, request)
        else:
            record = request.answer_from(target.mine.desk.look_up(request.as_map()))
        assert record is not None, "a target is on the node"
        return record

    def complete(self, changes: list[RecordChange]) -> list[RecordChange]:
        """Return the changes with what only the ledger or the person's answer can add to them. Raises UsageError."""
        return changes

    def list_shut_out(self, step: RecordChange) -> Sequence[str]:
        """Return those whom a step on a sealed record newly addresses, although they cannot read the record."""
        return ()

    def with_companions(self, change: RecordChange) -> RecordChange:
        """Return a change with the `earlier` steps that it needs, and with all else that is agreed to go with it."""
        earlier = self.list_earlier_steps(change)
        return replace(change, earlier=[*change.earlier, *earlier]) if earlier else change

    def list_earlier_steps(self, change: RecordChange) -> Sequence[RecordChange]:
        """Return the steps that must be signed before a change, so that it changes nothing else."""
        return ()

    def prepare(self, change: RecordChange, write: WriteChanges) -> RecordChange:
        """Sign what a change depends on, and return the change that names it. It follows the review."""
        return change

    def list_addressees(self, change: RecordChange) -> Iterable[str]:
        """Return the units that a change must reach to count as sent."""
        return ()

    def follow_up(self, signed: Sequence[tuple[RecordChange, EntryId]]) -> Iterator[Notice]:
        """Yield what the officer should know once the changes are signed."""
        for change, entry_id in signed:
            if change.step == "amend" and change.target and change.target.agency != self.agency and not change.position:
                text = _("this is a proposal, because the record belongs to {agency}")
                advice = _("its officers can accept it with: hamkor accept {id}").format(id=entry_id.hex()[:7])
                yield Notice(text.format(agency=change.target.agency), advice, kind="proposal")
        if days := {str(change.fields["review_at"]) for change, _entry_id in signed if change.step == "review"}:
            yield Notice(_("next review on {days}").format(days=", ".join(sorted(days))))


def list_other_links(source: Target, other_id: str) -> Iterator[UsageError]:
    """Yield an error for each link from `source` to a record, for somebody who has tried to remove another one."""
    for slot in source.members or ():
        relation, _colon, linked_id = slot.removeprefix(LINK).rpartition(":")
        if slot.startswith(LINK) and linked_id == other_id:
            yield UsageError(
                "there is no such link, but {id} has the link «{relation}» to {other}; nothing was written",
                id=source.short,
                relation=relation_label(relation),
                other=other_id[:7],
                hint=translatable(
                    "to remove that one: {command}",
                    command=f"hamkor link {source.short} {other_id[:7]} --relation {quote(relation)} --remove",
                ),
            )
