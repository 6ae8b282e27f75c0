"""`opened.json`: whoever opens sealed records shows, counts, writes and hands on what the cases say."""

from collections.abc import Callable
from contextlib import closing
from io import BytesIO
from pathlib import Path
from random import Random
from typing import Any, NamedTuple

import pytest

from keys.signing import SigningKey
from ledger.audit import audit_bundle
from ledger.audit.run import Options
from ledger.entries.ledger import Ledger
from ledger.search.sqlite.projection import MemoryIndex
from node.app.core.store import open_reader
from node.app.reading.sealed import note_reading
from node.app.records.erase import _group_into_orders
from node.app.sealing.sealed_writing import seal
from node.app.writing.exhibit_protection import share_records
from node.client.sealed_access import fetch
from node.requests.readings.journal import ReadingJournal
from node.requests.readings.journal_lines import JournalLine
from node.requests.sealed.hit_desk import HitDesk
from node.requests.sealed.reader import SealedReader
from protocol.body import Consultation, encode_step, parse_step
from protocol.entry import EntryId
from protocol.grant import parse_grant
from protocol.sealed_keys import parse_keys
from tests.conformance.bundles import CHARTER, Case, imported, name_of, valid
from tests.support.vector_homes import new_home, officer_at, take_in

pytestmark = pytest.mark.usefixtures("_in_2026")


class Holder(NamedTuple):
    key: SigningKey
    ledger: Ledger
    reader: SealedReader
    folder: Path

    def ask(self, op: str, **question: Any) -> Any:
        return self.reader.answer({"op": op, **question})["answer"]

    @property
    def journal(self) -> ReadingJournal:
        return ReadingJournal(self.folder / "journal", self.ledger, self.key.public)


def hands(_case: Case, holder: Holder) -> Case:
    drafts, after_ms = holder.reader.help(0, Random(0).randbytes)
    assert drafts == []
    if after_ms is None:
        return {"hands": None}
    assert holder.reader.help(after_ms - 1, Random(0).randbytes) == ([], 1)
    keys, handed = holder.reader.help(after_ms, Random(0).randbytes)[0]
    epoch, grant = parse_keys(keys.body), parse_grant(handed.body)
    return {"hands": {
        "after_ms": after_ms, "space": handed.space.hex(), "record": grant.record.hex(), "tell": grant.tell.hex(),
        "entries": [*map(bytes.hex, grant.entries)], "to": [*map(bytes.hex, (*epoch.people, *epoch.circles))],
    }}  # fmt: skip


def writes(case: Case, holder: Holder) -> Case:
    home, record = new_home(holder.folder), EntryId(bytes.fromhex(case["record"]))
    take_in(home, case["hex"])
    session, draft = officer_at(home, holder.key), ("step", encode_step(record, "comment", {"text": "seen"}), (record,))
    session.yes = True
    if case["does"] == "tell":
        share_records(session, ids=[case["record"]], to=["scc-hq"])
    with session.node() as node:
        mine = fetch(home, node).open(holder.key)
        if case["does"] == "comment":
            seal(session, node, mine, mine.courier.audiences(record).home, [draft])
        elif case["does"] == "read":
            note_reading(session, node, mine, [record], "show", "a request")
        inside = fetch(home, node).open(SigningKey(bytes.fromhex(case["opened_by"]))).opened.records.items
    with open_reader(home) as ledger:
        new = [one.entry for one in ledger.log_entries(holder.key.public) if one.entry.kind != "keys"]
        assert {known for entry in new for known in entry.refs} <= {act.id for act in ledger.acts}
    opened = [inside[entry.id].entry if entry.kind == "sealed" else entry for entry in new]
    kinds = [parse_step(entry.body).step if entry.kind == "step" else entry.kind for entry in opened]
    written = {(kind, entry.space and entry.space.hex()) for kind, entry in zip(kinds, new, strict=True)}
    return {"writes": sorted(map(list, written))}


def shows(case: Case, holder: Holder) -> Case:
    shown, steps = holder.ask("show", prefix=case["record"]), holder.ask("steps", record=case["record"])
    return {"fields": shown and shown["fields"], "steps": sorted(step["id"] for step in steps)}


def receipts(_case: Case, holder: Holder) -> Case:
    return {"for": {record.hex(): holder.journal.space(record).hex() for record in holder.reader.receipts_due()}}


def consults(case: Case, holder: Holder) -> Case:
    def space_of(records: tuple[EntryId, ...]) -> str | None:
        space = holder.journal.space_of(JournalLine(0, Consultation(records, "", None, "", ""), own=not records))
        return None if space is None else holder.reader.seal(space, "note", b"", Random(0).randbytes)[-1].space.hex()

    parts = holder.journal.parts([EntryId(bytes.fromhex(known)) for known in case["read"]])
    consultations = sorted([[*map(bytes.hex, part)], space_of(part)] for part in parts)
    return {"consultations": consultations, "search": space_of(())}


def counts(_case: Case, holder: Holder) -> Case:
    return {"uncounted": sorted(map(bytes.hex, holder.reader.reach().decrypted.desk.searched.counted_elsewhere()))}


def erases(case: Case, holder: Holder) -> Case:
    row = {"id": case["record"], "sealed_steps": holder.ask("steps", record=case["record"])}
    [order] = _group_into_orders("mia", [row])
    return {"names": sorted(map(bytes.hex, order))}


def desk(_case: Case, holder: Holder) -> Case:
    work = HitDesk(holder.reader)
    naming = [*work.work(0, 0, Random(0).randbytes)[0], *work.work(0, 60_000, Random(0).randbytes)[0]][-1]
    targets = work._update_clerk(holder.reader.reach()).papers.targets
    return {"targets": sorted(map(bytes.hex, targets)), "space": naming.space.hex()}


def audits(case: Case, holder: Holder) -> Case:
    report = audit_bundle(BytesIO(bytes.fromhex(case["hex"])), CHARTER, Options(key=holder.key))
    assert {fault.kind for fault in report.faults} <= {"hit"}
    return {"faults": [fault.id.hex() for fault in report.faults]}


PLAYS: dict[str, Callable[[Case, Holder], Case]] = {
    play.__name__: play for play in (hands, writes, shows, receipts, consults, counts, erases, desk, audits)
}


@pytest.mark.parametrize("case", valid("opened"), ids=name_of)
def test_what_follows_from_sealed_records(case: Case, tmp_path: Path) -> None:
    key, ledger = SigningKey(bytes.fromhex(case["seed"])), imported(bytes.fromhex(case["hex"]))
    with closing(MemoryIndex()) as index:
        reader = SealedReader(key, index)
        while index.catch_up(ledger) or reader.follow(ledger):
            continue
        found = PLAYS[case["is"]](case, Holder(key, ledger, reader, tmp_path))
    assert found == {name: case[name] for name in found}
