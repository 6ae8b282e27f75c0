"""The rules for writing exhibits: the mass fits the seizure, only the holder gives, and only the receiver takes."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cached_property
from typing import Final, cast

from keys.errors import UsageError
from keys.translatable import translatable
from keys.workplace import workplace_of
from ledger.records.conditions import find_new_claim, to_compared_fields
from ledger.records.exhibit_accounts import ACCOUNT, OUTSIDE, RESULT, has_claim
from ledger.records.exhibits import ANSWER_STEPS, RECALL, REJECT
from ledger.records.field_values import decimal, names
from ledger.records.holder_statements import CUSTODY_STEPS
from ledger.records.qualifiers import with_qualifiers
from ledger.records.seized_items import mass_of
from node.api.calls.exhibits import CustodyMove
from node.api.calls.records import ShowRequest
from node.api.request import send
from node.api.row_state import workplace_in
from node.app.case_contents.exhibit_condition import condition_in, find_receipt, last_condition
from node.app.core.interaction import QuestionKind, YesOrNo, accepts, can_ask
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.app.writing.change import RecordChange
from node.app.writing.custody import (
    check_calling_off,
    check_holder,
    check_taker,
    find_move,
    given_twice_notice,
    is_called_off,
    list_reclaimable,
    load_exhibit,
    require_mass,
    warn_before_giving,
    warn_before_taking,
    without_marked_values,
)
from node.app.writing.findings import RuleFinding
from node.app.writing.read import read_steps
from node.app.writing.rules.amounts import doubt_large_changes
from node.app.writing.rules.common import Rules
from node.app.writing.target import Target
from node.text.changes import describe_condition_changes, describe_exhibit_handover_differences
from node.text.holder_statements import describe_differences
from node.text.i18n import _
from node.text.labels import amount_text, describe_item, name_item, type_label
from node.text.notices import Notice
from protocol.codec import Value
from protocol.entry import EntryId
lazy from node.app.forms.unit_lookup import UnitNames
lazy from node.app.writing.receivers import ReceiverCheck
lazy from node.app.writing.rules.holder_statement import StatementRules

_RATIO_MAX: Final = 100  # one packet of many is usual, and a wrong unit makes a factor of 1000


class ExhibitRules(Rules):
    announced_steps: Sequence[str] = CUSTODY_STEPS

    def __init__(self, session: Session) -> None:
        super().__init__(session)
        self._first_steps: dict[tuple[EntryId, Value], RecordChange] = {}  # by exhibit and the `give` that they answer

    def check(self, change: RecordChange) -> Iterator[RuleFinding]:
        yield from super().check(change)
        if change.target is not None:
            yield from self._check_handover(change, change.target)
        if change.target is not None and change.step in (RESULT, ACCOUNT):
            _refuse_filled_fields(change, {})
            yield from self._statement_rules.check(change, change.target)
        if change.target is not None and change.step == "withdraw" and change.fields.get("kind") in (RESULT, ACCOUNT):
            yield from self._statement_rules.check_withdrawal(change, change.target)
        if change.target is not None and (self.session.purpose() or not change.target.marked):
            yield from doubt_large_changes(change)
        if change.target is not None and change.before.get("record") and change.alters("record"):
            yield from self._warn_of_untied_results(change.target)
        is_single = not change.position  # each row of a file would cost a reading
        if is_single and change.alters("record"):
            yield from self._check_source(change.after.get("record"))
        is_compared = is_single and change.alters("net_mass_g", "record")
        if is_compared and (warning := _describe_mismatch(self.session, change.after)):
            yield RuleFinding(Notice(warning, is_alarm=True), QuestionKind.AMOUNT, _("Is this mass right?"))

    def _check_source(self, source_id: Value) -> Iterator[RuleFinding]:
        """A plate that is typed for the seizure also finds the alert that led to it, and the vehicle."""
        if not isinstance(source_id, str) or not source_id:
            return
        with open_reading(self.session) as node:
            source = send(node, ShowRequest(prefix=source_id, is_unshown=True))
        if source is not None and source["type"] in ("alert", "vehicle", "phone"):
            text = _("{id} is no seizure, but of the type «{type}».").format(
                id=source["short"], type=type_label(source["type"])
            )
            yield RuleFinding(Notice(text, is_alarm=True), QuestionKind.VALUE)

    def _warn_of_untied_results(self, exhibit: Target) -> Iterator[RuleFinding]:
        results = () if exhibit.cause else load_exhibit(self.session, exhibit).get("results", ())
        if any(not result["is_withdrawn"] for result in results):
            text = _("The laboratory's results on this exhibit will no longer be shown with its earlier seizure.")
            yield RuleFinding(Notice(text, is_alarm=True, kind="custody"))

    def _check_handover(self, step: RecordChange, exhibit: Target) -> Iterator[RuleFinding]:
        give_id = str(step.fields.get("give"))
        if step.step == "give":
            yield from self._check_giving(step, exhibit)
        elif step.step == "take":
            yield from _check_taking(step, check_taker(self.session, exhibit, give_id))
        elif step.step == "reclaim":
            [give] = list_reclaimable(self.session, exhibit, give_id)
            text = _("This undoes the handover {id}, and all that follow from it.").format(id=give["short"])
            question = _("Does your unit still have the exhibit?")
            yield RuleFinding(Notice(text, kind="custody"), QuestionKind.CONFIRMATION, question, is_yes_usual=True)
        elif step.step in (RECALL, REJECT) and not self._is_called_off_already(step):
            check_calling_off(self.session, exhibit, step.step, give_id)
        if step.step in ANSWER_STEPS and self._find_earlier_in_file(step, exhibit):
            raise UsageError("no handover is pending")

    def _check_giving(self, give: RecordChange, exhibit: Target) -> Iterator[RuleFinding]:
        moves, for_dissolved = check_holder(self.session, exhibit)
        _refuse_filled_fields(give, for_dissolved)
        yield from map(RuleFinding, warn_before_giving(moves, for_dissolved))
        if exhibit.marked:
            text = _("This exhibit is marked, so it does not wait on its receiver's first screen. Tell them its id.")
            yield RuleFinding(Notice(text, kind="custody"))
        if earlier := self._find_earlier_in_file(give, exhibit):
            yield RuleFinding(given_twice_notice(str(earlier.fields["to"])))
        last = last_condition(load_exhibit(self.session, exhibit), self.session.officer.unit)
        require_mass(give.fields, last.mass_g)
        changes = describe_condition_changes({**last.fields}, {**give.fields})
        if has_claim(give.fields):
            compared = to_compared_fields("give", give.fields, find_new_claim(give.fields, [last.mass_g]))
            changes = [*describe_differences(last.fields, compared).values()]
        changes = without_marked_values(self.session, exhibit, changes)
        yield from (RuleFinding(Notice(text, is_alarm=True, kind="differs")) for text in changes)
        if changes:
            text = _("A sample, a result or a new seal counts only if it is recorded before the handover.")
            yield RuleFinding(Notice(text, command=f"hamkor evidence record {exhibit.short}"))
            text = _("To {unit}: {condition}").format(unit=give.fields["to"], condition=condition_in(give.fields).text)
            yield RuleFinding(Notice(text), QuestionKind.FACT, YesOrNo(_("Hand it over?"), _("Hand over")))

    def _find_earlier_in_file(self, step: RecordChange, exhibit: Target) -> RecordChange | None:
        """Return an earlier line that gives the same exhibit, or answers the same handover. The node knows neither."""
        first = self._first_steps.setdefault((exhibit.record, step.fields.get("give")), step)
        return None if first.position == step.position else first

    def _is_called_off_already(self, step: RecordChange) -> bool:
        if step.target is None or step.step not in (RECALL, REJECT):
            return False
        move = find_move(self.session, step.target, str(step.fields["give"]))
        return move is not None and is_called_off(move)

    def describe_held_state(self, step: RecordChange) -> str:
        if self._is_called_off_already(step):
            return _("the handover is already withdrawn or declined")
        if step.target is not None and step.step in (RESULT, ACCOUNT):
            return self._statement_rules.describe_repetition(step, step.target)
        return super().describe_held_state(step)

    def complete(self, changes: list[RecordChange]) -> list[RecordChange]:
        return [*map(self._complete, changes)]

    def _complete(self, change: RecordChange) -> RecordChange:
        if change.target is not None and change.step in (RESULT, ACCOUNT):
            return self._statement_rules.complete(change, change.target)
        return self._complete_giving(change) if change.step == "give" else change

    def list_earlier_steps(self, change: RecordChange) -> Sequence[RecordChange]:
        if change.target is not None and change.step == ACCOUNT:
            return self._statement_rules.list_earlier_steps(change, change.target)
        return ()

    def _complete_giving(self, give: RecordChange) -> RecordChange:
        """Add the receipt that a `give` follows, and any dissolved unit. Raises UsageError for any but the holder."""
        assert give.target is not None, "a step has a record"
        _moves, for_dissolved = check_holder(self.session, give.target)
        fields, officer = {**give.fields, **for_dissolved}, self.session.officer
        receipt = find_receipt(load_exhibit(self.session, give.target), workplace_of(officer))
        if receipt is not None and not for_dissolved:
            fields["after"] = receipt["id"]
        if not give.position:
            fields["to"] = self._resolve_receiver(str(fields["to"]))
        if self._receiver_check.is_outside(str(fields["to"])):
            fields[OUTSIDE] = True
        completed = read_steps(self.session, give.target, "give", [(give.position, fields)])[0]
        self._receiver_check.confirm_outsider(completed)
        return replace(completed, typed=give.typed)

    def list_shut_out(self, step: RecordChange) -> Sequence[str]:
        return self._receiver_check.list_shut_out(step) if step.step == "give" else ()

    @cached_property
    def _receiver_check(self) -> "ReceiverCheck":
        return ReceiverCheck(self.session)

    @cached_property
    def _statement_rules(self) -> "StatementRules":
        return StatementRules(self.session)

    def _resolve_receiver(self, typed_name: str) -> str:
        """Return the unit that a word such as "customs" means, if the person agrees: it could be an officer's name."""
        with self.session.node() as node:
            units = UnitNames(node).match_exactly(typed_name)
        if len(units) != 1 or units[0] == typed_name:
            return typed_name
        question = _("Does {name} mean {unit}?").format(name=f"«{typed_name}»", unit=units[0])
        is_meant = accepts(
            self.session, QuestionKind.OFFER, YesOrNo(question, units[0], _("Keep it as typed")), default=True
        )
        return units[0] if is_meant else typed_name

    def list_addressees(self, change: RecordChange) -> Iterable[str]:
        return names(change.fields.get("to")) if change.step == "give" else ()

    def follow_up(self, signed: Sequence[tuple[RecordChange, EntryId]]) -> Iterator[Notice]:
        yield from super().follow_up(signed)
        for step, _entry_id in signed:
            if step.target is not None and step.step in (RECALL, REJECT):
                yield self._describe_calling_off(step.target, str(step.fields["give"]))
            elif step.target is not None and step.step == RESULT:
                yield from self._statement_rules.offer_correction(step, step.target)
        (change, entry_id), *others = signed
        if not (change.step or others) and can_ask():
            yield Notice("", _("To hand it over: hamkor evidence give {id}").format(id=entry_id.hex()[:7]))

    def _describe_calling_off(self, exhibit: Target, give_id: str) -> Notice:
        move = find_move(self.session, exhibit, give_id)
        assert move is not None, "it was checked before signing"
        give = move["give"]
        text = _("The handover to {taker} is called off, and the exhibit stays with {unit}.")
        return Notice(text.format(taker=give.get("to", "-"), unit=workplace_in(give["author"])))


def _refuse_filled_fields(step: RecordChange, known: Mapping[str, Value]) -> None:
    for name in ("after", "for_unit", "give", OUTSIDE):
        if name in step.fields and step.fields[name] != known.get(name):
            raise UsageError("{field} is filled in by hamkor; leave it out", field=name)


def _check_taking(take: RecordChange, move: CustodyMove) -> Iterator[RuleFinding]:
    """Compare the seal and the mass with those that the giver stated."""
    yield from map(RuleFinding, warn_before_taking(move))
    give = move["give"]
    require_mass(take.fields, give.get("net_mass_g"))
    if has_claim(take.fields) and give.get("outside") is not True:
        raise UsageError(
            "only an exhibit that returns from outside the network can have lost grams on the way; nothing was written",
            hint=translatable("state the seal and the mass that you see, and add a remark"),
        )
    differences = describe_exhibit_handover_differences(give, {**take.fields})
    for text in differences:
        kind = QuestionKind.FACT if text == differences[-1] else None
        question = _("Accept the exhibit and record this difference?")
        yield RuleFinding(Notice(text, is_alarm=True, kind="differs"), kind, question)
    if differences and give.get("outside") is True and not has_claim(take.fields):
        text = _("If it was opened outside the network, say how many grams were used there, even if that is 0.")
        yield RuleFinding(Notice(text, _("add --analysed GRAMS, --kept GRAMS or --dried GRAMS")))
    if not differences and can_ask() and give.get("net_mass_g") and not has_claim(take.fields):
        text = _("Seal and mass match the handover: {seal}, {mass}")
        yield RuleFinding(Notice(text.format(seal=give.get("seal_no"), mass=amount_text(str(give["net_mass_g"]), "g"))))


def _describe_mismatch(session: Session, fields: Mapping[str, Value]) -> str:
    """Return the warning, or "". The exhibit is compared with the drug that it names, or else with all of them."""
    seizure_id, mass_g = fields.get("record"), decimal(fields.get("net_mass_g"))
    if not isinstance(seizure_id, str) or mass_g is None:
        return ""
    with open_reading(session) as node:
        seizure = send(node, ShowRequest(prefix=seizure_id, **session.purpose()))
    if seizure is None or seizure.get("masked") or seizure.get("type") != "seizure":
        return ""
    items = cast("list[Value]", with_qualifiers(seizure.get("fields") or {}).get("items") or [])
    drugs = [drug for drug in items if isinstance(drug, dict)]
    drugs = [drug for drug in drugs if fields.get("object") in (name_item(drug), describe_item(drug))] or drugs
    masses_g = [grams for drug in drugs if (grams := decimal(mass_of(drug)))]
    if not masses_g:
        return ""
    is_too_light = mass_g * _RATIO_MAX < min(masses_g)
    is_too_heavy = len(masses_g) == len(drugs) and mass_g > sum(masses_g) * _RATIO_MAX
    if not (is_too_light or is_too_heavy):
        return ""
    warning = _("The exhibit weighs {mass}, but the seizure has {drugs}. Check the unit: g or kg.")
    return warning.format(mass=amount_text(f"{mass_g:f}", "g"), drugs="; ".join(map(describe_item, drugs)))
