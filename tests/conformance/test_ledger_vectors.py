"""The whole ledgers among the vectors: admission and audit find what the hand-written cases say counts."""

from io import BytesIO

import pytest

from keys.errors import UsageError
from keys.signing import SigningKey
from ledger.audit import audit_bundle, audit_source
from ledger.audit.compare import Compared, Comparison, compare
from ledger.audit.finding import Report
from ledger.audit.source import BundleSource
from ledger.audit.state import Options
from ledger.compartments.teams import voices
from protocol.checkpoint import read_note
from tests.conformance.bundles import CHARTER, Case, imported, name_of, synced, valid
from tests.vectors.fixtures.vector_cast import ROOTS, founded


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


def audited(digits: str, options: Options) -> Compared:
    source = BundleSource(BytesIO(bytes.fromhex(digits)), CHARTER)
    return Compared(digits[-8:], audit_source(source, CHARTER, options), source.ids_at)


def kinds(found: Report | Comparison) -> Case:
    return {"faults": sorted(one.kind for one in found.faults), "notes": sorted({one.kind for one in found.notes})}


@pytest.mark.parametrize("case", valid("audit"), ids=name_of)
def test_what_an_audit_finds(case: Case) -> None:
    key = SigningKey(bytes.fromhex(case["reader"])) if "reader" in case else None
    since = read_note(case["since_note"].encode()) if "since_note" in case else case.get("since")
    if case.get("no_verdict"):
        with pytest.raises(UsageError, match="given with --since"):
            audited(case["hex"], Options(since=since))
        return
    source = audited(case["hex"], Options(since=since, key=key))
    assert case == case | {"root": source.audited.report.root.hex()} | kinds(source.audited.report)
    report = source.audited.report
    assert report.altered == case.get("altered", False)
    assert [fault.kind for fault in report.faults if fault.cause == "unchecked"] == case.get("unchecked", [])
    if "reach" in case:
        assert case["reach"] == (report.reach and {agency.agency: agency.until_ms for agency in report.reach})
    if beside := case.get("beside"):
        assert beside == beside | kinds(compare([source, audited(beside["hex"], Options())]))
