"""The whole ledgers among the vectors: admission and audit find what the hand-written cases say counts."""

from io import BytesIO

import pytest

from ledger.audit import audit_bundle
from ledger.compartments.teams import voices
from protocol.vectors.vector_cast import ROOTS, founded
from tests.conformance.bundles import Case, imported, name_of, synced, valid


@pytest.mark.parametrize("case", valid("ledger"), ids=name_of)
def test_what_counts_in_a_ledger(case: Case) -> None:
    raw = bytes.fromhex(case["hex"])
    report = audit_bundle(BytesIO(raw), founded().charter)
    assert report.root.hex() == case["root"]
    forked = "fork" in case["name"]
    faults = {fault.kind for fault in report.faults}
    assert faults - ({"fork"} if forked else {"uncertified"}) == set(case.get("faults", ()))

    ledger = imported(raw)
    assert ledger.root().hex() == synced(raw).root().hex() == case["root"]
    assert bool(ledger.authority.unknown) == ("unknown-act" in faults)
    sizes = {key: size for key, size, _ in case["logs"]}
    found = {key: ledger.log(bytes.fromhex(key)) for key in sizes}  # type: ignore[arg-type]
    assert {key: log.size if log else 0 for key, log in found.items()} == sizes
    founders = {key.public for key in ROOTS.values()}
    standings = {key.hex(): known.rank for key, known in ledger.authority.standings.items() if key not in founders}
    assert standings == case["standing"]
    if "units" in case:
        units = {code: [unit.title, [*unit.regions]] for code, unit in ledger.authority.units.items()}
        assert units == case["units"]
    heard = voices(ledger)
    for asker, unit, agencies in case.get("speaks", ()):
        assert [one for one in sorted(ROOTS) if heard.hears(asker, unit, one)] == agencies, (asker, unit)


@pytest.mark.parametrize("case", valid("audit"), ids=name_of)
def test_what_an_audit_finds(case: Case) -> None:
    report = audit_bundle(BytesIO(bytes.fromhex(case["hex"])), founded().charter)
    assert (report.root.hex(), sorted(fault.kind for fault in report.faults)) == (case["root"], case["faults"])
    assert sorted({note.kind for note in report.notes}) == case["notes"]
