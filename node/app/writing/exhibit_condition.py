"""The seal and the mass of an exhibit, which each side of a handover states."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from node.api.calls.teamwork import CustodyMove
from node.text.i18n import _
from node.text.labels import format_amount_for_reader


@dataclass(frozen=True, slots=True)
class ExhibitCondition:
    """The number of an exhibit's seal and its net mass, as one side of a handover has seen them."""

    seal_no: str
    mass_g: str

    @property
    def text(self) -> str:
        """Such as "seal A111111, 3400 g", without what was not stated."""
        seal = _("seal {seal}").format(seal=self.seal_no) if self.seal_no else ""
        return ", ".join(filter(None, (seal, self.mass_g and format_amount_for_reader(self.mass_g, "g"))))


def last_condition(registered: Mapping[str, object], moves: Sequence[CustodyMove], unit: str = "") -> ExhibitCondition:
    """Return the seal and mass under which the holder took an exhibit, or else those with which it was registered.

    If it was given twice and has several holders, `unit` says which one is meant.
    """
    takes = [move["take"] for move in moves if move["take"] is not None and move.get("taker_holds", True)]
    own_takes = [take for take in takes if unit == (take["author"]["unit"] or take["author"]["agency"])]
    return condition_in((own_takes or takes)[-1] if takes else registered)


def condition_in(fields: Mapping[str, object]) -> ExhibitCondition:
    """Return the seal and mass that an exhibit's record, or one side of a handover, states."""
    return ExhibitCondition(str(fields.get("seal_no") or ""), str(fields.get("net_mass_g") or ""))
