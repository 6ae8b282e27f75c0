"""Compares the drug that a laboratory has found in an exhibit with the one that the exhibit's seizure states."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from shlex import quote

from ledger.records.field_values import decimal
from ledger.records.holder_statements import LATER
from ledger.search.language.findings import confirms, read_finding
from ledger.search.language.gazetteer import substance_name
from node.api.calls.exhibits import ExhibitRow, ResultRow
from node.api.calls.records import ShowAnswer
from node.api.calls.states import StateRow
from node.app.case_contents.exhibits import find_exhibit_ids, load_exhibits
from node.app.core.interaction import notify
from node.app.core.session import Session
from node.app.forms.substances import read_drug
from node.app.reading.linked import RecordLookup, load_linked
from node.client import Node
from node.text.holder_statements import describe_outsider
from node.text.i18n import _, language
from node.text.labels import value_text
from node.text.notices import Notice
from node.text.record_state import sender_name


@dataclass(frozen=True, slots=True)
class DrugDifference:
    """That a seizure does not have the drug which was found in its exhibit."""

    seizure: StateRow
    found: str
    stated: Mapping[int, str]  # the drugs that the exhibit may be of, by their positions in the seizure's items
    exhibit: ExhibitRow
    result: ResultRow | None = None  # None while it is being written

    @property
    def position(self) -> int | None:
        """The item to correct, or None if only a person can tell which it is."""
        return next(iter(self.stated)) if len(self.stated) == 1 and read_finding(self.found) == "named" else None

    @property
    def text(self) -> str:
        stated = ", ".join(dict.fromkeys(substance_name(code, language()) for code in self.stated.values()))
        text = _("The laboratory has found {found}, but the seizure {id} says {stated}.")
        if read_finding(self.found) == "none":
            text = _("The laboratory has found no drug, but the seizure {id} says {stated}.")
        text = text.format(found=substance_name(self.found, language()), id=self.seizure["short"], stated=stated)
        if self.result is None:
            return text
        source = _("Exhibit {exhibit}, report {number} of {unit}.").format(
            exhibit=value_text(self.exhibit["exhibit_no"]),
            number=value_text(self.result["report_no"]),
            unit=sender_name(self.result),
        )
        outsider = "" if self.result["has_held"] else f"{describe_outsider(self.result)}."
        return " ".join(f"{text} {source} {outsider}".split())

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


def compare_drug(
    found: str, exhibit: ExhibitRow, seizure: StateRow, found_with: Collection[str] = ()
) -> DrugDifference | None:
    """Return how a drug differs from the seizure's, or None if it does not or if there is nothing to correct.

    `found_with` has the other substances in the same report. Caffeine beside the heroin contradicts nothing.
    """
    stated = list_possible_drugs(exhibit, seizure)
    findings = {found, *(found_with if read_finding(found) == "named" else ())}
    if not stated or any(confirms(finding, drug) for finding in findings for drug in stated.values()):
        return None
    return DrugDifference(seizure, found, stated, exhibit)


def list_possible_drugs(exhibit: ExhibitRow, seizure: StateRow) -> dict[int, str]:
    """Return the drugs of a seizure that an exhibit may be of, by their positions in its items."""
    items = seizure["fields"].get("items")
    if seizure["type"] != "seizure" or seizure["retracted"] or not isinstance(items, list):
        return {}
    drugs = {position: str(drug.get("substance")) for position, drug in enumerate(items) if isinstance(drug, dict)}
    # Of several drugs, an exhibit that is called "heroin 2 kg" is the heroin.
    named = read_drug(str(exhibit["object"])).value.code
    return {position: code for position, code in drugs.items() if code == named} or drugs


def load_drug_differences(session: Session, node: RecordLookup, exhibits: Sequence[ExhibitRow]) -> list[DrugDifference]:
    """Return a difference for each standing result that contradicts its seizure. Cost: at most one request."""
    examined = [(exhibit, result) for exhibit in exhibits for result in _list_standing_results(exhibit)]
    seizure_ids = dict.fromkeys(exhibit.get("seizure", "") for exhibit, _result in examined)
    seizures = {row["id"]: row for row in load_linked(session, node, seizure_ids)}
    differences = []
    for exhibit, result in examined:
        seizure = seizures.get(exhibit.get("seizure", ""))
        found_with = list_drugs_in_report(exhibit, sender_name(result), result)
        if seizure and (difference := compare_drug(str(result["substance"]), exhibit, seizure, found_with)):
            differences.append(replace(difference, result=result))
    return differences


def list_drugs_in_report(exhibit: ExhibitRow, unit: str, stated: Mapping[str, object]) -> set[str]:
    """Return the substances in a unit's standing results that belong to the same report as the `stated` one.

    They cite one number and leave one mass. «б/н» is no number. A result that was added after the handover may be a
    correction, so the earlier ones do not excuse it.
    """

    def identify(result: Mapping[str, object]) -> tuple[object, ...]:
        return result["report_no"], decimal(str(result.get("net_mass_g"))), result.get("timing") == LATER

    if not any(map(str.isdigit, str(stated["report_no"]))):
        return set()
    results = (result for result in _list_standing_results(exhibit) if sender_name(result) == unit)
    return {str(result["substance"]) for result in results if identify(result) == identify(stated)}


def _list_standing_results(exhibit: ExhibitRow) -> list[ResultRow]:
    return [result for result in exhibit.get("results") or () if result["substance"] and not result["is_withdrawn"]]


def find_contradictions(session: Session, node: Node, seizure: ShowAnswer) -> list[DrugDifference]:
    """Return `load_drug_differences` for the exhibits of one seizure."""
    return load_drug_differences(session, node, load_exhibits_of(session, node, seizure))


def load_exhibits_of(session: Session, node: Node, seizure: ShowAnswer) -> Sequence[ExhibitRow]:
    if seizure["type"] != "seizure" or seizure.get("masked") or "links" not in seizure:
        return []
    return load_exhibits(session, node, find_exhibit_ids(session, node, seizure))


@contextmanager
def warning_of_marked_exhibits(node: Node) -> Iterator[None]:
    """Look for a seizure's contradictions without making the answer about the seizure itself a partial one."""
    with node.coverage.unchanged():
        marked_count = node.coverage.marked
        yield
        if node.coverage.marked > marked_count:
            text = _("A laboratory's results on marked exhibits were not looked at.")
            notify(Notice(text, _("add --why TEXT to include them")))
