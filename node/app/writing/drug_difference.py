"""Compares the drug that a laboratory has found in an exhibit with the one that the exhibit's seizure states."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from shlex import quote

from ledger.search.language.gazetteer import substance_name
from node.api.calls.states import StateRow
from node.api.calls.teamwork import ExhibitRow, ResultRow
from node.app.core.session import Session
from node.app.forms.substances import read_drug
from node.app.reading.linked import RecordLookup, load_linked
from node.text.i18n import _, language
from node.text.notices import Notice


@dataclass(frozen=True, slots=True)
class DrugDifference:
    """That a seizure does not have the drug which was found in its exhibit."""

    seizure: StateRow
    found: str
    stated: Mapping[int, str]  # the drugs that the exhibit may be of, by their positions in the seizure's items

    @property
    def position(self) -> int | None:
        """The item to correct, or None if only a person can tell which it is."""
        return next(iter(self.stated)) if len(self.stated) == 1 else None

    @property
    def text(self) -> str:
        stated = ", ".join(dict.fromkeys(substance_name(code, language()) for code in self.stated.values()))
        text = _("The laboratory has found {found}, but the seizure {id} says {stated}.")
        return text.format(found=substance_name(self.found, language()), id=self.seizure["short"], stated=stated)

    def is_correctable_by(self, agency: str) -> bool:
        """Return whether the agency's correction takes effect at once. Any other agency's is a proposal."""
        return agency == self.seizure["author"]["agency"]

    def to_notice(self, agency: str) -> Notice:
        """Return the difference, with the command by which an officer of this agency puts it right."""
        command = f"hamkor fix {self.seizure['short']}"
        if self.position is not None:
            command += " " + quote(f"items[{self.position}].substance={self.found}")
        if self.is_correctable_by(agency):
            advice = _("To correct the seizure: {command}")
        else:
            advice = _("To propose a correction: {command}")
        return Notice(self.text, advice.format(command=command), is_alarm=True, kind="differs")


def compare_drug(found: str, exhibit: ExhibitRow, seizure: StateRow) -> DrugDifference | None:
    """Return how a drug differs from the seizure's, or None if it does not or if there is nothing to correct."""
    items = seizure["fields"].get("items")
    if seizure["type"] != "seizure" or seizure["retracted"] or not isinstance(items, list):
        return None
    drugs = {position: str(drug.get("substance")) for position, drug in enumerate(items) if isinstance(drug, dict)}
    # Of several drugs, an exhibit that is called "heroin 2 kg" is the heroin.
    named = read_drug(str(exhibit["object"])).value.code
    stated = {position: code for position, code in drugs.items() if code == named} or drugs
    if not stated or found in stated.values():
        return None
    return DrugDifference(seizure, found, stated)


def load_drug_differences(
    session: Session, node: RecordLookup, exhibits: Sequence[ExhibitRow]
) -> dict[str, DrugDifference]:
    """Return, by the exhibit's id, where its last result differs from its seizure. Cost: at most one request."""
    examined = [(exhibit, result) for exhibit in exhibits if (result := _find_last_result(exhibit))]
    seizure_ids = (exhibit.get("seizure", "") for exhibit, _result in examined)
    seizures = {row["id"]: row for row in load_linked(session, node, seizure_ids)}
    differences = {}
    for exhibit, result in examined:
        seizure = seizures.get(exhibit.get("seizure", ""))
        if seizure and (difference := compare_drug(str(result["substance"]), exhibit, seizure)):
            differences[exhibit["id"]] = difference
    return differences


def _find_last_result(exhibit: ExhibitRow) -> ResultRow | None:
    """Return the last result that stands. One by a unit that has held the exhibit goes before any other."""
    naming = (result for result in exhibit.get("results") or () if result["substance"])
    standing = [result for result in naming if not result["is_withdrawn"]]
    by_holders = [result for result in standing if result["has_held"]]
    return (by_holders or standing)[-1] if standing else None
