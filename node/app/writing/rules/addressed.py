"""The rules for writing questions, procedures and alerts, which are for the units in their field `to`."""

from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property

from ledger.records.field_values import names
from node.app.core.interaction import QuestionKind, has_action_signed
from node.app.writing.addressees import list_units, unknown_unit_errors
from node.app.writing.change import RecordChange
from node.app.writing.findings import RuleFinding
from node.app.writing.rules.common import Rules
from node.text.i18n import _
from node.text.notices import Notice
lazy from node.app.sealing.addressee_access import find_shut_out_units


class AddressedRules(Rules):
    def check(self, change: RecordChange) -> Iterator[RuleFinding]:
        yield from super().check(change)
        if new_units := self.list_new_addressees(change):
            yield from map(RuleFinding.refusal, unknown_unit_errors(self._existing_units, new_units))
        if units := self._list_former_readers(change):
            text = _("{units} can no longer read this record, and will not learn of this.").format(
                units=", ".join(units)
            )
            notice = Notice(text, _("Share it with them again, or telephone."), is_alarm=True, kind="cannot_read")
            # A step that only completes what is signed already cannot be declined any more.
            yield RuleFinding(notice, None if has_action_signed() else QuestionKind.FACT, _("Send it?"))

    def _list_former_readers(self, step: RecordChange) -> list[str]:
        """Return those for whom a step is meant, and who have lost its sealed record, as by leaving a list."""
        target = step.target
        if target is None or target.mine is None or target.record not in target.mine.opened.records.items:
            return []
        units = [unit for unit in self._list_counterparts(step) if unit in (target.unit, *target.to)]
        return find_shut_out_units(target.mine.sealed, target.mine.opened.list_compartments(target.record), units)

    def list_new_addressees(self, change: RecordChange) -> list[str]:
        """Return the units that the change brings in."""
        return [unit for unit in names(change.after.get("to")) if unit not in names(change.before.get("to"))]

    def list_shut_out(self, step: RecordChange) -> Sequence[str]:
        """Another agency's proposal addresses nobody until it is accepted."""
        target, units = step.target, self.list_new_addressees(step)
        if target is None or target.mine is None or target.agency != self.agency or not units:
            return ()
        return find_shut_out_units(target.mine.sealed, target.mine.opened.list_compartments(target.record), units)

    def list_addressees(self, change: RecordChange) -> Iterable[str]:
        former_readers = self._list_former_readers(change)
        return [unit for unit in self._list_counterparts(change) if unit not in former_readers]

    def _list_counterparts(self, change: RecordChange) -> Iterable[str]:
        """The sender's steps are for the addressees, and theirs for the sender."""
        target = change.target
        if target is not None and self.session.officer.unit != target.unit:
            return filter(None, [target.unit])
        return names(change.after.get("to")) or (target.to if target else ())

    @cached_property
    def _existing_units(self) -> list[str]:
        with self.session.node() as node:
            return list_units(node)
