"""The rules for what is stated of an exhibit between its handovers: a laboratory's result, and a holder's account.

Anybody may sign a result, so its rules only say how it will be shown. Only the holder signs an account.
"""

from collections.abc import Iterator, Sequence
from decimal import Decimal
from functools import cached_property
from typing import Final

from keys.errors import UsageError
from keys.translatable import translatable
from keys.workplace import workplace_of
from ledger.records.conditions import to_compared_fields
from ledger.records.exhibit_accounts import (
    ACCOUNT,
    CAME_BACK,
    DRIED,
    GONE,
    MISSING,
    NO_DRUG,
    RESULT,
    has_claim,
    is_same_analysis,
    may_use_up,
    says_missing,
    sum_claimed,
)
from ledger.records.exhibits import RECALL
from ledger.records.field_values import decimal
from ledger.records.holder_statements import LATER
from node.api.calls.exhibits import CustodyMove, ExhibitRow, StatementRow
from node.api.row_duties import holder, holding_units, is_pending
from node.app.case_contents.drug_difference import compare_drug, list_drugs_in_report, list_possible_drugs
from node.app.case_contents.exhibit_condition import condition_since, find_receipt, last_condition
from node.app.core.interaction import QuestionKind
from node.app.core.session import Session
from node.app.reading.linked import load_linked
from node.app.reading.reader import open_reading
from node.app.writing.change import RecordChange
from node.app.writing.custody import check_not_gone, is_called_off, load_exhibit, require_mass, without_marked_values
from node.app.writing.findings import RuleFinding
from node.app.writing.read import read_step, with_filled_fields
from node.app.writing.receivers import ReceiverCheck
from node.app.writing.target import Target
from node.text.holder_statements import describe_differences, list_statements
from node.text.i18n import _
from node.text.labels import code_label, label
from node.text.notices import Notice
from node.text.record_state import sender_name

_FILLED_FIELDS: Final = ("after", "give", "substance_as_written")
_PURE: Final = 100  # percent


def _name_of(statement: StatementRow) -> str:
    return ACCOUNT if "what" in statement else RESULT


def _is_stated(result: RecordChange, exhibit: ExhibitRow) -> bool:
    """Return whether a step in the chain has accounted for the analysis that a result reports."""
    sides = [
        (name, side)
        for move in exhibit["moves"]
        for name, side in (("give", move["give"]), ("take", move["take"]))
        if side
    ]
    standing = [(_name_of(step), step) for step in list_statements(exhibit) if step.get("is_in_sequence")]
    return any(is_same_analysis(result.fields, name, step) for name, step in (*sides, *standing))


def _check_figures(account: RecordChange, exhibit: ExhibitRow) -> None:
    """Raise UsageError unless an account has the masses that go with what has happened."""
    fields, what = account.fields, account.fields["what"]
    if decimal(fields.get("used_g")) and not may_use_up(ACCOUNT, fields):
        raise UsageError("only a sample, or what was used up, accounts for a loss; nothing was written")
    if what in ("sampled", DRIED) and "used_g" not in fields and not has_claim(fields):
        name, option = ("dried_g", "--dried") if what == DRIED else ("used_g", "--used")
        hint = translatable("give it with {option} GRAMS", option=option)
        raise UsageError("{field}: this field is required", field=label(name), hint=hint)
    if what in MISSING and (decimal(fields.get("net_mass_g")) != 0 or has_claim(fields)):
        raise UsageError("a missing exhibit is stated with a mass of 0; if only a part is missing, weigh the rest")
    require_mass(fields, last_condition(exhibit).mass_g)


class StatementRules:
    """Checks the results and accounts of one command."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._unit = workplace_of(session.officer)

    def check(self, step: RecordChange, exhibit: Target) -> Iterator[RuleFinding]:
        if self._find_repeated(step, exhibit) is not None:
            return
        if step.step == ACCOUNT:
            self._check_account(step, exhibit)
            if step.fields["what"] == "given_to_court":
                text = _("This ends the chain of custody. If the court will return the exhibit, hand it over instead.")
                yield RuleFinding(Notice(text, kind="custody"))
        else:
            yield from self._check_result(step, exhibit)
        yield from self._compare(step, exhibit)

    def _check_result(self, result: RecordChange, exhibit: Target) -> Iterator[RuleFinding]:
        if (decimal(result.fields.get("purity_pct")) or 0) > _PURE:
            raise UsageError("{field}: at most 100", field=label("purity_pct"))
        if result.fields.get("substance") == NO_DRUG and decimal(result.fields.get("purity_pct")):
            raise UsageError("a result that has found no drug has no purity; nothing was written")
        if exhibit.cause:
            text = _("{id} is {state}, so nobody is waiting for this")
            yield RuleFinding(Notice(text.format(id=exhibit.short, state=exhibit.state), kind="not_in_force"))
        row = load_exhibit(self._session, exhibit)
        if row.get("gone") and decimal(result.fields.get("used_g")):
            text = _("The exhibit is recorded as gone, so this result accounts for no loss.")
            yield RuleFinding(
                Notice(text, is_alarm=True, kind="custody"), QuestionKind.FACT, _("Report the result anyway?")
            )
        if find_receipt(row, self._unit) is None:
            text = _("{unit} has not signed for this exhibit, and the list will say so beside the result.")
            notice = Notice(text.format(unit=self._unit), is_alarm=True, kind="custody")
            yield RuleFinding(notice, QuestionKind.FACT, _("Report the result anyway?"))

    def _check_account(self, account: RecordChange, exhibit: Target) -> None:
        """Raise UsageError unless the officer's unit has the exhibit, or has given it to somebody outside."""
        row, what = load_exhibit(self._session, exhibit), account.fields["what"]
        if self._unit not in holding_units(row):
            raise UsageError("{unit} holds this exhibit, and only its holder can record that", unit=holder(row))
        check_not_gone(row)
        _check_figures(account, row)
        trip = self._find_trip(account, exhibit)
        for move in row["moves"]:
            if move is not trip and is_pending(move) and move.get("may_recall"):
                command = f"hamkor evidence withdraw {move['give']['short']}"
                raise UsageError(
                    "the exhibit is on its way to {taker}; nothing was written",
                    taker=str(move["give"].get("to")),
                    hint=translatable("To withdraw that handover first: {command}", command=command),
                )
        if what == CAME_BACK and trip is None:
            raise UsageError("this exhibit was not given to anybody outside the network; nothing was written")

    def check_withdrawal(self, withdrawal: RecordChange, exhibit: Target) -> Iterator[RuleFinding]:
        """Say what else changes in the chain when a statement is withdrawn."""
        row = load_exhibit(self._session, exhibit)
        standing = [statement for statement in list_statements(row) if statement.get("is_in_sequence")]
        for statement in standing:
            if statement["id"] != withdrawal.fields.get("comment"):
                continue
            is_followed = statement["give"] or statement.get("precedes") or statement is not standing[-1]
            if is_followed and (decimal(statement["used_g"]) or statement.get("seal_no")):
                text = _(
                    "Later steps are compared with this one. A sample or a new seal that this statement accounts "
                    "for may become an alarm, and no new statement can remove that."
                )
                advice = _("To put only its words right, leave it and add a comment or a second result.")
                yield RuleFinding(
                    Notice(text, advice, is_alarm=True, kind="custody"), QuestionKind.CUSTODY, _("Withdraw it anyway?")
                )
            elif any(move.get("ended_by") == statement["id"] for move in row["moves"]):
                text = _("Its handover stays ended. If the exhibit is still outside, hand it over again.")
                yield RuleFinding(Notice(text, is_alarm=True, kind="custody"))

    def _find_trip(self, account: RecordChange, exhibit: Target) -> CustodyMove | None:
        """Return the handover to somebody outside the network that an account ends, if it is of such a kind."""
        moves, what = load_exhibit(self._session, exhibit)["moves"], account.fields.get("what")
        if what not in (CAME_BACK, *GONE):
            return None
        candidates = [move for move in moves if is_pending(move)]
        if not candidates and what == CAME_BACK:  # it was withdrawn by hand, or an earlier account of it was
            candidates = [move for move in moves[-1:] if is_called_off(move) and not move.get("ended_by")]
        own_moves = (move for move in candidates if move.get("may_recall"))
        return next((move for move in own_moves if self._receivers.is_outside(str(move["give"].get("to")))), None)

    def _compare(self, step: RecordChange, exhibit: Target) -> Iterator[RuleFinding]:
        """Show the difference from the unit's last statement, which the lists and proofs will then show too."""
        row = load_exhibit(self._session, exhibit)
        if says_missing(step.step, step.fields):
            text = _("This is an alarm that stays in the chain of custody, also if the exhibit is found.")
            yield RuleFinding(Notice(text, is_alarm=True, kind="custody"), QuestionKind.CONFIRMATION, _("Sign this?"))
            return
        if (receipt := find_receipt(row, self._unit)) is None:
            return
        used_g = sum_claimed(step.step, step.fields)
        if step.step == RESULT and _is_stated(step, row):
            yield RuleFinding(Notice(_("The chain has these figures already, so they count once."), kind="custody"))
            return
        figures = (receipt["id"], decimal(step.fields.get("net_mass_g")), used_g)
        standing = (statement for statement in list_statements(row) if statement.get("is_in_sequence"))
        if row.get("gone") or figures in [
            (statement["receipt"], decimal(statement["net_mass_g"]), sum_claimed(_name_of(statement), statement))
            for statement in standing
        ]:
            used_g = Decimal(0)
        compared = to_compared_fields(step.step, step.fields, used_g)
        lines = [*describe_differences(condition_since(row, receipt).fields, compared).values()]
        lines = without_marked_values(self._session, exhibit, lines)
        for line in lines:
            kind = QuestionKind.FACT if line == lines[-1] else None
            yield RuleFinding(Notice(line, is_alarm=True, kind="differs"), kind, _("Sign it with this difference?"))

    def complete(self, step: RecordChange, exhibit: Target) -> RecordChange:
        """Add the receipt that a statement follows, and the handover that it ends."""
        receipt, trip = find_receipt(load_exhibit(self._session, exhibit), self._unit), self._find_trip(step, exhibit)
        filled = {"after": receipt["id"]} if receipt else {}
        return with_filled_fields(step, filled | ({"give": trip["give"]["id"]} if trip else {}))

    def list_earlier_steps(self, account: RecordChange, exhibit: Target) -> Sequence[RecordChange]:
        """Return the `recall` of the handover that an account ends, without which that would stay pending."""
        trip = self._find_trip(account, exhibit)
        if trip is None or not is_pending(trip):
            return ()
        reason = code_label("what", account.fields["what"])  # for the nodes that do not know the account
        return [read_step(self._session, exhibit, RECALL, {"give": trip["give"]["id"], "reason": reason})]

    def describe_repetition(self, step: RecordChange, exhibit: Target) -> str:
        """Return a sentence if the unit has signed this very statement since it received the exhibit."""
        earlier = self._find_repeated(step, exhibit)
        return _("Your unit has reported this already, as {id}.").format(id=earlier["short"]) if earlier else ""

    def _find_repeated(self, step: RecordChange, exhibit: Target) -> StatementRow | None:
        row = load_exhibit(self._session, exhibit)
        receipt = find_receipt(row, self._unit)
        own = [
            statement
            for statement in list_statements(row)
            if not statement["is_withdrawn"] and sender_name(statement) == self._unit
        ]
        if step.step == ACCOUNT:  # the same weighing may well be repeated after something else has happened
            has_left = any(map(is_pending, row["moves"])) or (own and own[-1].get("precedes"))
            own = (
                []
                if has_left or receipt is None
                else [statement for statement in own[-1:] if statement["receipt"] == receipt["id"]]
            )
        stated = {name: value for name, value in step.fields.items() if name not in _FILLED_FIELDS}
        return next((statement for statement in own if stated.items() <= statement.items()), None)

    def offer_correction(self, result: RecordChange, exhibit: Target) -> Iterator[Notice]:
        """Yield how to correct the exhibit's seizure, if that states another drug."""
        row = load_exhibit(self._session, exhibit)
        if not (seizure_id := row.get("seizure")):
            text = _("The drug was not compared with a seizure's, because the exhibit names none.")
            yield Notice(text, command=f"hamkor fix {exhibit.short} record=SEIZURE")
            return
        with open_reading(self._session) as node:
            seizures = load_linked(self._session, node, [seizure_id])
        timing = "" if self._unit in holding_units(row) and not any(map(is_pending, row["moves"])) else LATER
        found_substance = str(result.fields["substance"])
        others = list_drugs_in_report(row, self._unit, {**result.fields, "timing": timing})
        if not seizures or seizures[0].get("masked"):
            text = _("The drug was not compared with the seizure's: that is marked, sealed for others or not here.")
            yield Notice(text)
        elif difference := compare_drug(found_substance, row, seizures[0], others):
            yield difference.to_notice(self._session.officer.agency)
        elif others - {found_substance}:
            text = _("The same report names another substance too, so both are taken as parts of one mixture.")
            yield Notice(text, _("If the other result is wrong, withdraw it."), kind="custody")
        elif len({*list_possible_drugs(row, seizures[0]).values()}) > 1:
            text = _("The seizure has several drugs, and the exhibit's description names none. Compare them yourself.")
            yield Notice(text, command=f"hamkor show {seizures[0]['short']}")

    @cached_property
    def _receivers(self) -> ReceiverCheck:
        return ReceiverCheck(self._session)
