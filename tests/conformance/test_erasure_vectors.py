"""`erasure.json`: a node closes and erases what the cases say, and the auditor excuses no other missing text."""

from io import BytesIO

import pytest

from ledger.audit import audit_bundle, audit_storage
from tests.conformance.bundles import CHARTER, Case, entries_in, imported, name_of, synced, valid
from tests.support.vector_erasures import without_texts

CASES = valid("erasure")
ORDERED_ONCE = ("a key withdraws its order", "an order after its key's cutoff is void")  # that excuses a missing text


@pytest.mark.parametrize("case", CASES, ids=name_of)
def test_node_closes_and_erases(case: Case) -> None:
    raw = bytes.fromhex(case["hex"])
    for ledger in (imported(raw), synced(raw)):
        held = [entry for sent, _ in entries_in(raw) if (entry := ledger.entry(sent.id)) is not None]
        for state in ("closed", "erased"):
            assert sorted(entry.id.hex() for entry in held if ledger.text_state(entry) == state) == case[state]
        assert {entry.id.hex() for entry in held if entry.body is None} == {*case["closed"], *case["erased"]}
    assert not audit_storage(ledger.storage, CHARTER).faults


@pytest.mark.parametrize("case", CASES, ids=name_of)
def test_auditor_misses_every_text_that_was_not_erased(case: Case) -> None:
    raw = without_texts(case)
    ledger = imported(raw)
    bare = {one.id.hex() for one, _ in entries_in(raw) if one.body is None and ledger.status(one) == "ok"}
    missing = {fault.id.hex() for fault in audit_bundle(BytesIO(raw), CHARTER).faults if fault.kind == "missing"}
    assert missing == bare - set(case["closed" if case["name"] in ORDERED_ONCE else "erased"])
