"""The rules for writing cases: the steps by which one is handed over, and what its retraction means."""

from collections.abc import Iterable, Iterator, Sequence
from copy import copy
from dataclasses import replace
from functools import cached_property
from typing import TYPE_CHECKING

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.records.case_words import ANSWERS, CASE_HANDOVER_STEPS, CONTINUES, RECALL, TAKEOVER, TRANSFER
from node.api.calls.records import ShowAnswer, ShowRequest
from node.api.calls.rows import TransferRow
from node.api.incomplete import Coverage
from node.api.request import send
from node.app.core.kept_entries import send_kept_entries
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.app.writing.addressees import list_units, unknown_unit_errors
from node.app.writing.change import AgreedSharing, RecordChange, WriteChanges
from node.app.writing.findings import RuleFinding
from node.app.writing.read import read_step
from node.app.writing.rules.common import Rules
from node.app.writing.shown import notify_once
from node.app.writing.target import Target
from node.app.writing.transfer_checks import check_transfer, choose_transfer, describe_answered
from node.text.case_handovers import describe_loss_of_continuation
from node.text.coverage import explain_doubts
from node.text.i18n import _
from node.text.notices import Notice
from protocol.entry import EntryId
lazy from node.app.case_contents.contents import load_case_contents
lazy from node.app.case_contents.members import is_readable
lazy from node.app.case_contents.open_items import describe_staying_exhibits
lazy from node.app.sealing.addressee_access import find_shut_out_units
lazy from node.app.sealing.share import share_as_agreed
lazy from node.app.writing.case_sharing import offer_case_records
lazy from node.app.writing.inherited_members import plan_ties
lazy from node.app.writing.record_readers import ReaderPlanner
lazy from node.app.writing.takeover import plan_takeover, write_own_case

if TYPE_CHECKING:  # reading a whole case takes much code, which few changes need
    from node.app.writing.takeover import TakeoverPlan


class CaseRules(Rules):
    announced_steps: Sequence[str] = CASE_HANDOVER_STEPS

    def __init__(self, session: Session) -> None:
        super().__init__(session)
        self._cases: dict[EntryId, ShowAnswer] = {}
        self._plans: dict[EntryId, TakeoverPlan] = {}
        self._sharings: dict[EntryId, list[AgreedSharing]] = {}  # of the records of each case
        self._first_positions: dict[EntryId, str] = {}  # of the step of each case's handover

    def check(self, change: RecordChange) -> Iterator[RuleFinding]:
        yield from super().check(change)
        case = change.target
        if case is None:
            return
        if change.step in CASE_HANDOVER_STEPS:
            yield from self._check_handover(change, case)
        elif change.step == "link" and change.fields.get("relation") == CONTINUES:
            self._check_source_link(change, case)
        elif change.step == "retract" and case.agency == self.agency:
            yield from self._check_retraction(change, case)

    def _check_handover(self, step: RecordChange, case: Target) -> Iterator[RuleFinding]:
        if self._first_positions.setdefault(case.record, step.position) != step.position:
            raise UsageError("a file can have only one step of a case's handover")
        if "case" in step.fields:
            raise UsageError("{field} is filled in by hamkor; leave it out", field="case")
        if self._describe_reached(step, case) is not None:
            return
        if step.step == TRANSFER:
            yield from map(RuleFinding.refusal, unknown_unit_errors(self._existing_units, [str(step.fields["to"])]))
            yield from self._list_staying_exhibits(case, str(step.fields["to"]))
        elif step.step == TAKEOVER:
            yield from self._plan_takeover(case)
            yield from self._list_staying_exhibits(case, self._choose_transfer(step, case)["to"])

    def _plan_takeover(self, case: Target) -> Iterator[RuleFinding]:
        plan = self._plans[case.record] = plan_takeover(self.session, case)
        text = _("Your agency gets a case of its own that continues {id}. Records in it: {count}")
        yield RuleFinding(Notice(text.format(id=case.short, count=len(plan.member_ids))))
        if plan.unreadable_count:
            text = _("Records of this case that are erased, sealed for others or not on this node: {count}")
            yield RuleFinding(Notice(text.format(count=plan.unreadable_count), is_alarm=True, kind="cannot_read"))

    def _list_staying_exhibits(self, case: Target, unit: str) -> Iterator[RuleFinding]:
        reading = copy(self.session)
        reading.coverage = Coverage()  # what it leaves out is said now, to a program too, and not after signing
        with open_reading(reading) as node:
            row = send(node, ShowRequest(prefix=case.record.hex(), **reading.purpose()))
            exhibits = (
                load_case_contents(reading, node, row).list_exhibits_not_at(unit) if row and is_readable(row) else []
            )
        if exhibits:
            yield RuleFinding(describe_staying_exhibits(exhibits))
        yield from map(RuleFinding, explain_doubts(reading.coverage))

    def _check_source_link(self, link: RecordChange, case: Target) -> None:
        """Without that link, the limits of the first agency would no longer apply."""
        source = self._load_case(case).get("handover", {}).get("continues")
        is_live_source = source is not None and source["id"] == link.fields["to"] and not source["cause"]
        if is_live_source or not link.fields.get("remove"):
            hint = translatable("to give a case back, retract the one that continues it")
            raise UsageError(
                "only a takeover links a case to the one that it continues, and that link stays", hint=hint
            )

    def _check_retraction(self, retraction: RecordChange, case: Target) -> Iterator[RuleFinding]:
        if retraction.fields.get("undo"):
            return
        row = self._load_case(case)
        if case.continues:
            yield RuleFinding(Notice(describe_loss_of_continuation(row), is_alarm=True))
        for later_id in row["handover"]["continued_by"] if "handover" in row else ():
            text = _("Case {id} continues this one. It stays, and its agency is told.")
            yield RuleFinding(Notice(text.format(id=later_id[:7]), records=(later_id,)))

    def notice_of_held_state(self, step: RecordChange) -> Notice | None:
        if step.target is not None and step.step in CASE_HANDOVER_STEPS:
            return self._describe_reached(step, step.target)
        return super().notice_of_held_state(step)

    def _describe_reached(self, step: RecordChange, case: Target) -> Notice | None:
        """Return a notice if a step of a handover is needless. Raises UsageError if it cannot be written."""
        if step.step == TRANSFER:
            return check_transfer(self._load_case(case), self.session.officer, str(step.fields["to"]))
        return describe_answered(self._load_case(case), self._choose_transfer(step, case))

    def _choose_transfer(self, answer: RecordChange, case: Target) -> TransferRow:
        is_named_by_id = case.step is not None and case.step["type"] == TRANSFER
        named_id = str(answer.fields.get("transfer", case.named if is_named_by_id else ""))
        return choose_transfer(self._load_case(case), self.session.officer, answer.step, named_id)

    def list_shut_out(self, step: RecordChange) -> Sequence[str]:
        case = step.target
        if case is None or case.mine is None or step.step != TRANSFER:
            return ()
        audiences = case.mine.opened.list_compartments(case.record)
        return find_shut_out_units(case.mine.sealed, audiences, [str(step.fields["to"])])

    def with_companions(self, change: RecordChange) -> RecordChange:
        if change.target is not None and (change.step == TRANSFER or change.told):
            self._sharings[change.target.record] = self._offer_records(change, change.target)
        return super().with_companions(change)

    def list_earlier_steps(self, change: RecordChange) -> Sequence[RecordChange]:
        """Before a case is hidden from other agencies, a case that continues it gets ties of its own to its records."""
        if change.target is None or not change.fields.get("hide"):
            return ()
        ties, notices = plan_ties(self.session, [change.target.record.hex()], has_sealed=True)
        notify_once(self.session, notices)
        return ties

    def prepare(self, change: RecordChange, write: WriteChanges) -> RecordChange:
        case = change.target
        for sharing in self._sharings.pop(case.record, ()) if case else ():
            share_as_agreed(self.session, *sharing)
        if case is None or change.step not in ANSWERS:
            return change
        transfer = self._choose_transfer(change, case)
        fields = {**change.fields, "transfer": transfer["id"]}
        if change.step == TAKEOVER:
            fields["case"] = write_own_case(self.session, case, self._plans[case.record], transfer["to"], write)
        answer = read_step(self.session, case, change.step, fields, case.refs((), transfer["id"]))
        return replace(change, fields=answer.fields, draft=answer.draft)

    def _offer_records(self, change: RecordChange, case: Target) -> list[AgreedSharing]:
        """Offer a case's sealed records to the unit that is to take it over, and to its new readers."""
        audiences = [*change.told]
        if change.step == TRANSFER:
            audiences.append(ReaderPlanner(self.session).define([str(change.fields["to"])]))
        return offer_case_records(self.session, case.record, audiences)

    def list_addressees(self, change: RecordChange) -> Iterable[str]:
        if change.step == TRANSFER:
            return [str(change.fields["to"])]
        if change.target is None or change.step not in ANSWERS:
            return ()
        transfer = self._choose_transfer(change, change.target)
        return filter(None, [transfer["to"] if change.step == RECALL else transfer["author"]["unit"]])

    def follow_up(self, signed: Sequence[tuple[RecordChange, EntryId]]) -> Iterator[Notice]:
        yield from super().follow_up(signed)
        for change, _entry_id in signed:
            if change.step == TAKEOVER:
                own_id = str(change.fields["case"])
                text = _("Your agency continues it as case {id}.").format(id=own_id[:7])
                yield Notice(text, command=f"hamkor show {own_id[:7]}", kind="taken_over", records=(own_id,))
            elif change.step == TRANSFER:
                yield Notice(_("The case stays yours until {unit} takes it over.").format(unit=change.fields["to"]))

    def _load_case(self, case: Target) -> ShowAnswer:
        """Return a case's row for its "handover", which needs no purpose."""
        if case.record not in self._cases:
            self.session.memory.opened.clear()
            with open_reading(self.session) as node:
                # What a crash has left with the key would be sent with this step, and so is part of the state.
                send_kept_entries(self.session, node)
                row = send(node, ShowRequest(prefix=case.record.hex(), is_unshown=True))
            assert row is not None, "a target is on the node"
            self._cases[case.record] = row
        return self._cases[case.record]

    @cached_property
    def _existing_units(self) -> list[str]:
        with self.session.node() as node:
            return list_units(node)
