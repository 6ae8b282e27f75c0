"""The seal and the mass of an exhibit, as a step of its custody states them."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from ledger.records.exhibit_accounts import has_claim
from node.api.calls.exhibits import CustodyStep, ExhibitRow
from node.text.holder_statements import list_statements
from node.text.i18n import _
from node.text.labels import format_amount_for_reader
from node.text.record_state import sender_name


@dataclass(frozen=True, slots=True)
class ExhibitCondition:
    """The number of an exhibit's seal and its net mass, as one signer has seen them."""

    seal_no: str
    mass_g: str

    @property
    def text(self) -> str:
        """Such as "seal A111111, 3400 g", without what was not stated."""
        seal = _("seal {seal}").format(seal=self.seal_no) if self.seal_no else ""
        return ", ".join(filter(None, (seal, self.mass_g and format_amount_for_reader(self.mass_g, "g"))))

    @property
    def fields(self) -> dict[str, str]:
        return {"seal_no": self.seal_no, "net_mass_g": self.mass_g}


def last_condition(exhibit: ExhibitRow, unit: str = "") -> ExhibitCondition:
    """Return the seal and mass that an exhibit's holder has stated last.

    If it was given twice and has several holders, `unit` says which one is meant.
    """
    moves = exhibit.get("moves") or ()
    takes = [move["take"] for move in moves if move["take"] is not None and move.get("taker_holds", True)]
    own_takes = [take for take in takes if unit == sender_name(take)]
    return condition_since(exhibit, (own_takes or takes)[-1] if takes else exhibit)


def find_receipt(exhibit: ExhibitRow, unit: str) -> CustodyStep | ExhibitRow | None:
    """Return the `take` by which a unit got an exhibit last, or the exhibit if it has only registered it, or None."""
    receipts: list[CustodyStep | ExhibitRow] = [exhibit, *filter(None, (move["take"] for move in exhibit["moves"]))]
    return next((receipt for receipt in reversed(receipts) if sender_name(receipt) == unit), None)


def condition_since(exhibit: ExhibitRow, receipt: CustodyStep | ExhibitRow) -> ExhibitCondition:
    """Return the seal and mass of a receipt, as the results and accounts that belong to it have changed them."""
    condition = condition_in(receipt)
    if receipt is exhibit and exhibit.get("moves"):  # it may have been registered without them
        given = condition_in(exhibit["moves"][0]["give"])
        condition = ExhibitCondition(condition.seal_no or given.seal_no, condition.mass_g or given.mass_g)
    for step in _list_steps_since(exhibit, receipt["id"]):
        stated = condition_in(step)
        condition = ExhibitCondition(stated.seal_no or condition.seal_no, stated.mass_g or condition.mass_g)
    return condition


def _list_steps_since(exhibit: ExhibitRow, receipt_id: str) -> Iterator[Mapping[str, object]]:
    """Yield the statements that belong to a receipt, and its `give` steps that say where grams have gone, in order."""
    standing = [row for row in list_statements(exhibit) if row.get("is_in_sequence") and row["receipt"] == receipt_id]
    for give in (move["give"] for move in exhibit.get("moves") or ()):
        yield from (statement for statement in standing if statement.get("precedes") == give["id"])
        if give.get("after") == receipt_id and has_claim(give):
            yield give
    yield from (statement for statement in standing if not statement.get("precedes"))


def condition_in(fields: Mapping[str, object]) -> ExhibitCondition:
    """Return the seal and mass that an exhibit's record, or a step of its custody, states."""
    return ExhibitCondition(str(fields.get("seal_no") or ""), str(fields.get("net_mass_g") or ""))
