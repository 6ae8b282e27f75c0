"""The rules for writing questions and tasks: whom they name, and what an answer means and replaces."""

from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from typing import TYPE_CHECKING

from keys.errors import UsageError
from keys.workplace import workplace_of
from ledger.authority.units import owner_of
from ledger.records.called import list_called_officers, list_meant_officers
from ledger.records.field_values import REPLACING_STEPS, named_officer, names, request_kind
from ledger.search.language.folding import fold
from node.api.calls.questions import RfisRequest
from node.api.request import send
from node.app.core.interaction import QuestionKind, YesOrNo
from node.app.writing.change import RecordChange
from node.app.writing.findings import RuleFinding
from node.app.writing.read import with_filled_fields
from node.app.writing.rules.addressed import AddressedRules
from node.app.writing.target import Target
from node.text.i18n import _
from node.text.labels import answer_text, says_done
from node.text.notices import Notice
from protocol.codec import Value
lazy from node.app.sealing.addressee_access import find_shut_out_officers
lazy from node.app.writing.receivers import load_careers
lazy from node.app.writing.sister_tasks import offer_for_sister_tasks

if TYPE_CHECKING:
    from ledger.authority.careers import Careers
    from ledger.authority.evaluate import Standing


class RequestRules(AddressedRules):
    def check(self, change: RecordChange) -> Iterator[RuleFinding]:
        yield from super().check(change)
        if _names_new_officer(change):
            yield from self._check_officer(change)
        if change.target is not None and change.step == "reply":
            yield from self._check_reply(change, change.target)
        if "instead_of" in change.fields:
            yield RuleFinding.refusal(UsageError("{field} is filled in by hamkor; leave it out", field="instead_of"))
        if replaced_ids := self._list_replaced(change):
            text = _("This replaces your unit's earlier answer, which no longer counts.")
            yield RuleFinding(Notice(text, records=tuple(replaced_ids)))

    def _check_reply(self, reply: RecordChange, request: Target) -> Iterator[RuleFinding]:
        """Every node takes any reply to a task for "done", whatever its words are."""
        answer, unit = str(reply.fields["answer"]), self.session.officer.unit
        is_pointer = answer == self.session.writing.readers_shown  # to a sealed reply, which was checked
        if says_done(answer) or is_pointer or (unit and unit not in request.to):
            return
        advice = _(
            "To ask back: hamkor comment {id}. If it is not done: hamkor rfi refuse, or hamkor rfi delay"
        ).format(id=request.short)
        if request.is_masked:
            yield RuleFinding(Notice(_("If this is a task, any answer reports it as done."), advice))
        elif request_kind(request.values) == "task":
            question = YesOrNo(_("Is the task done?"), _("Report it as done"))
            yield RuleFinding(
                Notice(_("This answer reports the task as done."), advice), QuestionKind.TASK_DONE, question
            )

    def _list_replaced(self, step: RecordChange) -> list[str]:
        """Return the ids of the unit's answers that a refusal or a delay would replace. They need no purpose."""
        target, own_unit = step.target, self.session.officer.unit
        if target is None or step.step not in REPLACING_STEPS:
            return []
        request = RfisRequest(only=[target.record])
        if target.mine is None:
            rows = send(self.session, request)["rows"]
        else:
            rows = request.answer_from(target.mine.desk.look_up(request.as_map()))["rows"]
        own_units = [own_unit] if own_unit else [unit for unit in target.to if owner_of(unit, {self.agency})]
        states = (state for row in rows if row["id"] == target.record.hex() for state in row["units"])
        return [id_ for state in states if [state["unit"]] == own_units for id_ in state["answers"] if id_]

    def complete(self, changes: list[RecordChange]) -> list[RecordChange]:
        completed = [*map(self._name_replaced, super().complete(changes))]
        match changes:
            case [change] if change.target and change.target.agency == self.agency and not change.position:
                completed += offer_for_sister_tasks(self.session, change, change.target)
        return completed

    def _name_replaced(self, change: RecordChange) -> RecordChange:
        replaced_ids = self._list_replaced(change)
        return with_filled_fields(change, {"instead_of": [*replaced_ids]}) if replaced_ids else change

    def _check_officer(self, change: RecordChange) -> Iterator[RuleFinding]:
        name, units = named_officer(change.after), ", ".join(names(change.after.get("to")))
        meant = list_meant_officers(self._careers, change.after, fold)
        if len(meant) > 1:
            text = _("«{name}» means several officers, and it will wait for each of them: {officers}.")
            yield RuleFinding(Notice(text.format(name=name, officers=_list_officers(meant))))
        if meant:
            return
        text = _("No officer of {units} answers to «{name}», so it will wait only for the unit.")
        sentences = [text.format(units=units, name=name)]
        if elsewhere := list_called_officers(self._careers.authority, name, fold):
            sentences.append(_("In other units: {officers}.").format(officers=_list_officers(elsewhere)))
        notice = Notice(" ".join(sentences), is_alarm=True, kind="no_officer")
        yield RuleFinding(notice, QuestionKind.ADDRESSEE, _("Send it to the unit anyway?"))

    def describe_held_state(self, step: RecordChange) -> str:
        """A second "Done" would only ring the sender again."""
        target = step.target
        if target is None or step.step != "reply" or request_kind(target.values) != "task":
            return super().describe_held_state(step)
        own_unit = self.session.officer.unit
        replies = [reply for reply in self.list_standing_steps(target, "reply") if reply["author"]["unit"] == own_unit]
        if any(_in_own_language(reply["fields"]) == _in_own_language(step.fields) for reply in replies):
            return _("Your unit has given this answer to {id} already.").format(id=target.short)
        return ""

    def list_shut_out(self, step: RecordChange) -> Sequence[str]:
        units, target = super().list_shut_out(step), step.target
        if target is None or target.mine is None or target.agency != self.agency or not _names_new_officer(step):
            return units
        audiences = target.mine.opened.list_compartments(target.record)
        return [*units, *find_shut_out_officers(target.mine.sealed, audiences, step.after, units)]

    @cached_property
    def _careers(self) -> "Careers":
        return load_careers(self.session)


def _in_own_language(reply: Mapping[str, Value]) -> dict[str, Value]:
    return {**reply, "answer": answer_text(str(reply.get("answer")))}


def _names_new_officer(change: RecordChange) -> bool:
    return bool(named_officer(change.after)) and change.alters("officer", "to")


def _list_officers(officers: "Sequence[Standing]") -> str:
    return ", ".join(sorted({f"{officer.name} ({workplace_of(officer)})" for officer in officers}))
