"""The rules for writing questions and tasks: the officer whom one names serves in its unit, and can read it."""

from collections.abc import Iterator, Sequence
from functools import cached_property
from typing import TYPE_CHECKING

from ledger.records.called import list_called_officers, list_meant_officers
from ledger.records.field_values import named_officer, names, request_kind
from ledger.search.language.folding import fold
from node.app.writing.change import RecordChange
from node.app.writing.rules.addressed import AddressedRules
from node.app.writing.rules.common import RuleFinding
from node.text.i18n import _
from node.text.notices import Notice

if TYPE_CHECKING:
    from ledger.authority.careers import Careers
    from ledger.authority.evaluate import Standing


class RequestRules(AddressedRules):
    def check(self, change: RecordChange) -> Iterator[RuleFinding]:
        yield from super().check(change)
        if _names_new_officer(change) and not change.is_imported:
            yield from self._check_officer(change)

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
        yield RuleFinding(notice, question=_("Send it to the unit anyway?"))

    def describe_held_state(self, step: RecordChange) -> str:
        """A second "Done" would only ring the sender again."""
        target = step.target
        if target is None or step.step != "reply" or request_kind(target.values) != "task":
            return super().describe_held_state(step)
        own_unit = self.session.officer.unit
        replies = [reply for reply in self.list_standing_steps(target, "reply") if reply["author"]["unit"] == own_unit]
        if any(reply["fields"] == step.fields for reply in replies):
            return _("Your unit has given this answer to {id} already.").format(id=target.short)
        return ""

    def list_shut_out(self, step: RecordChange) -> Sequence[str]:
        units, target = super().list_shut_out(step), step.target
        if target is None or target.mine is None or target.agency != self.agency or not _names_new_officer(step):
            return units
        from node.app.sealing.addressee_access import find_shut_out_officers  # imported late: few commands seal

        audiences = target.mine.opened.list_compartments(target.record)
        return [*units, *find_shut_out_officers(target.mine.sealed, audiences, step.after, units)]

    @cached_property
    def _careers(self) -> "Careers":
        from node.app.writing.receivers import load_careers  # imported late: few requests name an officer

        return load_careers(self.session)


def _names_new_officer(change: RecordChange) -> bool:
    return bool(named_officer(change.after)) and change.alters("officer", "to")


def _list_officers(officers: "Sequence[Standing]") -> str:
    return ", ".join(sorted({f"{officer.name} ({officer.unit or officer.agency})" for officer in officers}))
