"""Checks ledgers and proofs, trusting only the charter. A failure is an exception, so that nobody overlooks it."""

from collections.abc import Mapping, Sequence
from os import PathLike
from pathlib import Path
from typing import TYPE_CHECKING, Any

from hamkor._call import calling
from hamkor._errors import VerificationError
from hamkor._results import Audited, Proven
lazy from ledger.audit.state import Options
lazy from ledger.proof.summary import proof_view
lazy from ledger.proof.verdict import PROVEN, verify_file
lazy from node.app.auditing.given_files import read_charter, read_proof_file
lazy from node.app.auditing.sources import audit_sources

if TYPE_CHECKING:
    from ledger.proof.verdict import Verdict


def audit(source: str | PathLike[str], *, charter: str | PathLike[str], answers: bool = False) -> Audited:
    """Check every entry of a bundle or a node folder. Raises VerificationError if there is a fault.

    With `answers`, also derive every record's state, and compare it with the folder's search index.
    """
    with calling():
        trusted, charter_file = read_charter(Path(charter))
        result = audit_sources([Path(source)], trusted, Options(), charter_file=charter_file if answers else None)
        report = result.sources[0].audited.report
        if not report.sound:
            details = [*result.damaged.values(), *(fault.detail for fault in report.faults)]
            raise _failure("damaged" if result.damaged else report.faults[0].kind, details)
        return Audited(report.root.hex(), report.entries, tuple(str(note.detail) for note in report.notes))


def verify(proof: str | PathLike[str], *, charter: str | PathLike[str]) -> Proven:
    """Return what the proof in a file proves. Raises VerificationError unless it is proven."""
    with calling():
        trusted, _charter_file = read_charter(Path(charter))
        verdict = verify_file(read_proof_file(Path(proof)), trusted)
        if verdict.verdict != PROVEN:
            raise _failure(verdict.reason or verdict.verdict, [verdict.detail] if verdict.detail else [])
        return to_proven(verdict, proof_view(verdict, trusted))


def to_proven(verdict: "Verdict", view: Mapping[str, Any]) -> Proven:
    """Return what a proven proof says, given its `proof_view`."""
    sides = {field["field"]: [side["value"] for side in field["values"]] for field in view["fields"]}
    undisputed = {name: values[0] for name, values in sides.items() if len(values) == 1}
    conflicts = {name: values for name, values in sides.items() if len(values) > 1}
    return Proven(
        id=view["record"],
        type=view["type"],
        fields=undisputed,
        conflicts=conflicts,
        retracted=view["retracted"],
        is_erased=bool(view["erased"]),
        attested_by=tuple(verdict.entries[0].agencies),
        not_attested=tuple(proved.entry.id.hex() for proved in verdict.list_unattested()),
    )


def _failure(reason: str, details: Sequence[str]) -> VerificationError:
    error = VerificationError("\n  ".join([reason, *details[:10]]))
    error.reason, error.details = reason, tuple(map(str, details))
    return error
