"""The rules for writing exhibits: the mass fits the seizure, only the holder gives, and only the receiver takes."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from typing import TYPE_CHECKING, Final

from ledger.records.field_values import decimal, names
from ledger.records.seized_items import mass_of
from node.api.calls.records import ShowRequest
from node.api.request import send
from node.app.core.interaction import agreed, can_ask
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.app.writing.change import RecordChange
from node.app.writing.custody import check_calling_off, check_holder, check_taker, list_reclaimable
from node.app.writing.read import read_steps
from node.app.writing.rules.amounts import doubt_large_changes
from node.app.writing.rules.common import RuleFinding, Rules
from node.text.i18n import _
from node.text.labels import amount_text, describe_item
from node.text.notices import Notice
from protocol.codec import Value
from protocol.entry import EntryId

if TYPE_CHECKING:
    from node.app.writing.receivers import ReceiverCheck

_RATIO_MAX: Final = 100  # one packet of many is usual, and a wrong unit makes a factor of 1000


class ExhibitRules(Rules):
    def check(self, change: RecordChange) -> Iterator[RuleFinding]:
        yield from super().check(change)
        if change.target is not None and change.step == "take":
            check_taker(self.session, change.target, [str(change.fields["give"])])
        if change.target is not None and change.step == "reclaim":
            list_reclaimable(self.session, change.target, str(change.fields["give"]))
        if change.target is not None and change.step in ("recall", "reject"):
            check_calling_off(self.session, change.target, change.step, str(change.fields["give"]))
        if change.target is not None and (self.session.purpose() or not change.target.marked):
            yield from doubt_large_changes(change)
        is_single = not (change.position or change.is_imported)  # each row of a file would cost a reading
        is_compared = is_single and change.alters("net_mass_g", "record")
        if is_compared and (warning := _describe_mismatch(self.session, change.after)):
            yield RuleFinding(Notice(warning, is_alarm=True), question=_("Is this mass right?"))

    def complete(self, changes: list[RecordChange]) -> list[RecordChange]:
        return [self._complete_giving(change) if change.step == "give" else change for change in changes]

    def _complete_giving(self, give: RecordChange) -> RecordChange:
        """Add the dissolved unit for which a step is written, if any. Raises UsageError for any but the holder."""
        assert give.target is not None, "a step has a record"
        _moves, for_dissolved = check_holder(self.session, give.target)
        fields = {**give.fields, **for_dissolved}
        if self.session.is_answering and not give.position:
            fields["to"] = self._resolve_receiver(str(fields["to"]))
        completed = read_steps(self.session, give.target, "give", [(give.position, fields)])[0]
        self._receiver_check.confirm_outsider(completed)
        return completed

    def list_shut_out(self, step: RecordChange) -> Sequence[str]:
        return self._receiver_check.list_shut_out(step) if step.step == "give" else ()

    @cached_property
    def _receiver_check(self) -> "ReceiverCheck":
        from node.app.writing.receivers import ReceiverCheck  # imported late: only a handover needs the members

        return ReceiverCheck(self.session)

    def _resolve_receiver(self, typed_name: str) -> str:
        """Return the unit that a word such as "customs" means, if the person agrees: it could be an officer's name."""
        from node.app.forms.unit_lookup import UnitNames  # imported late: scripts do not need it

        with self.session.node() as node:
            units = UnitNames(node).match_exactly(typed_name)
        if len(units) != 1 or units[0] == typed_name:
            return typed_name
        is_meant = agreed(_("Does {name} mean {unit}?").format(name=f"«{typed_name}»", unit=units[0]))
        return units[0] if is_meant else typed_name

    def list_addressees(self, change: RecordChange) -> Iterable[str]:
        return names(change.fields.get("to")) if change.step == "give" else ()

    def follow_up(self, signed: Sequence[tuple[RecordChange, EntryId]]) -> Iterator[Notice]:
        yield from super().follow_up(signed)
        (change, entry_id), *others = signed
        if not (change.step or others) and can_ask():
            yield Notice("", _("To hand it over: hamkor evidence give {id}").format(id=entry_id.hex()[:7]))


def _describe_mismatch(session: Session, fields: Mapping[str, Value]) -> str:
    """Return the warning, or "". The exhibit is compared with the drug that it names, or else with all of them."""
    seizure_id, mass_g = fields.get("record"), decimal(fields.get("net_mass_g"))
    if not isinstance(seizure_id, str) or mass_g is None:
        return ""
    with open_reading(session) as node:
        seizure = send(node, ShowRequest(prefix=seizure_id, **session.purpose()))
    if seizure is None or seizure.get("masked") or seizure.get("type") != "seizure":
        return ""
    drugs = [drug for drug in (seizure.get("fields") or {}).get("items") or () if isinstance(drug, dict)]
    drugs = [drug for drug in drugs if describe_item(drug) == fields.get("object")] or drugs
    masses_g = [grams for drug in drugs if (grams := decimal(mass_of(drug)))]
    if not masses_g:
        return ""
    is_too_light = mass_g * _RATIO_MAX < min(masses_g)
    is_too_heavy = len(masses_g) == len(drugs) and mass_g > sum(masses_g) * _RATIO_MAX
    if not (is_too_light or is_too_heavy):
        return ""
    warning = _("The exhibit weighs {mass}, but the seizure has {drugs}. Check the unit: g or kg.")
    return warning.format(mass=amount_text(f"{mass_g:f}", "g"), drugs="; ".join(map(describe_item, drugs)))
