"""`posting.json`: a node, its index and the auditor find the unit in which each entry was written."""

from io import BytesIO

import pytest

from keys.signing import PublicKey
from ledger.audit.run import audit_bundle
from ledger.entries.ledger import Ledger, create
from ledger.search.sqlite.projection import MemoryIndex
from protocol.bundle import read_bundle
from sim.machines.disk import MemoryStorage
from tests.conformance.bundles import CHARTER, CHARTER_FILE, Case, imported, name_of, valid


def indexed_units(index: MemoryIndex, key: bytes) -> list[str]:
    with index.connection() as db:
        sql = "SELECT unit FROM docs JOIN authors ON number = author WHERE key = ? ORDER BY seq"
        return [unit for (unit,) in db.execute(sql, (key,))]


def follow(index: MemoryIndex, ledger: Ledger) -> None:
    while index.catch_up(ledger):
        continue


@pytest.mark.parametrize("case", valid("posting"), ids=name_of)
def test_node_finds_the_unit_of_each_entry(case: Case) -> None:
    ledger, key = imported(bytes.fromhex(case["hex"])), PublicKey(bytes.fromhex(case["key"]))
    assert [ledger.postings.at(key, seq).unit for seq in range(ledger.log(key).size)] == case["units"]


@pytest.mark.parametrize("order", ["as signed", "acts last"])
@pytest.mark.parametrize("case", valid("posting"), ids=name_of)
def test_index_follows_entry_by_entry(case: Case, order: str) -> None:
    ledger, index, key = create(MemoryStorage(), CHARTER_FILE), MemoryIndex(), bytes.fromhex(case["key"])
    frames = [message.frame for message in read_bundle(BytesIO(bytes.fromhex(case["hex"])))]
    records = [frame for frame in frames if b"a case" in frame]
    for frame in frames if order == "as signed" else [sent for act in frames for sent in (act, *records)]:
        ledger.apply(ledger.commit([frame]))
        follow(index, ledger)
    assert indexed_units(index, key) == case["units"]


@pytest.mark.parametrize("case", valid("posting"), ids=name_of)
def test_audit_notes_entries_under_a_superseded_certificate(case: Case) -> None:
    raw, key = bytes.fromhex(case["hex"]), PublicKey(bytes.fromhex(case["key"]))
    report, ledger = audit_bundle(BytesIO(raw), CHARTER), imported(raw)
    noted = {note.seq: note.means.rpartition(" ")[2] for note in report.notes if note.kind == "superseded"}
    present, size = ledger.authority.of(key).act, len(case["units"])
    starts = [
        run.first_seq for run in ledger.postings.of(key) if run.certificate.act != present and run.first_seq < size
    ]
    assert report.sound
    assert noted == {seq: case["units"][seq] for seq in starts}
