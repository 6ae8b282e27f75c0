"""The audit of homes with revoked officers, fallen admins, settled forks: sound, and of the ledger's own root."""

from collections.abc import Callable
from io import BytesIO
from random import Random

import pytest

from keys.signing import SigningKey
from ledger.audit import audit_bundle, audit_storage
from ledger.audit.authority import HeldAct, judge_held
from ledger.audit.finding import Report
from ledger.entries.ledger import Ledger, create, load
from protocol.acts import Act, Approve, Propose, Rekey, Threshold, encode_act
from protocol.bundle import BundleWriter
from protocol.codec import decode, encode
from protocol.entry import EntryId
from protocol.frame import encode_frame
from protocol.message import Frame
from sim.machines.disk import MemoryStorage
from sim.machines.founding import AGENCIES
from tests.support.fallen_keys import CASES, IDS, NEW, fork_endorsed, root_log
from tests.support.forked_logs import (
    ADMINS,
    BRANCHES,
    CERTIFIED,
    CHARTER,
    MAIN,
    OFFICER,
    ROOTS,
    Chain,
    admit,
    chain,
    settle,
    spoil,
)


def everything_first(case: list[Chain]) -> Ledger:
    """A home that took in all of it before it knew better: first what falls, then the acts by which it fell."""
    ledger = create(MemoryStorage(), CHARTER)
    roots = {ROOTS[name].public for name in AGENCIES}
    mia = next(item for item in case if item.run.key == ROOTS["mia"].public)
    others = [item for item in case if item.run.key not in roots]
    for run in (mia.part(0, 1), *(item.run for item in others), mia.run, *(item.run for item in others)):
        admit(ledger, run)
    return settle(ledger, case, Random(1))


def exported(ledger: Ledger) -> bytes:
    """What the node sends of its ledger, and the proofs that it holds."""
    out = BytesIO()
    writer = BundleWriter(out.write, ledger.network_id)
    for number, head in enumerate(ledger.heads):
        first = 0
        while (run := ledger.run(head.key, first, head.size)) is not None:
            writer.add(Frame(number, encode_frame([run])))
            first = run.end
    for _, _, proof in ledger.forks():
        writer.add(proof)
    writer.close()
    return out.getvalue()


def kinds(report: Report) -> set[str]:
    return {note.kind for note in report.notes}


@pytest.mark.medium
@pytest.mark.parametrize(("case", "expected"), CASES, ids=IDS)
def test_home_with_what_fell_is_sound_and_has_the_ledgers_root(
    case: Callable[[], list[Chain]], expected: set[str]
) -> None:
    noted: set[str] = set()
    for seed in range(4):
        ledger = (
            everything_first(case()) if seed == 0 else settle(create(MemoryStorage(), CHARTER), case(), Random(seed))
        )
        report = audit_storage(ledger.storage, ledger.charter)
        assert report.faults == ()
        assert report.root == ledger.root()
        noted |= kinds(report)  # what never was admitted is not there to be noted
        assert all(note.owner and note.agency for note in report.notes)
        bundle = audit_bundle(BytesIO(exported(ledger)), ledger.charter)
        assert bundle.faults == ()
        assert bundle.root == ledger.root()
    assert noted == expected


def test_unsettled_fork_is_its_authors_fault_and_names_him() -> None:
    ledger = settle(
        create(MemoryStorage(), CHARTER), [root_log("mia", CERTIFIED), ADMINS, BRANCHES["signed"], MAIN], Random(1)
    )
    report = audit_storage(ledger.storage, ledger.charter)
    (fault,) = report.faults
    assert (fault.kind, fault.key, fault.seq, fault.owner, fault.agency) == ("fork", OFFICER.public, 5, "o", "mia")
    assert kinds(report) == {"disputed"}
    assert report.root == ledger.root()


def test_settled_fork_names_the_act_that_settled_it() -> None:
    case = fork_endorsed()
    ledger = everything_first(case)
    notes = audit_storage(ledger.storage, ledger.charter).notes
    (fork,) = (note for note in notes if note.kind == "fork")
    assert case[0].entries[1].id.hex() in fork.detail


def test_author_whom_nobody_ever_certified_is_a_fault() -> None:
    ledger = settle(create(MemoryStorage(), CHARTER), [root_log("mia", CERTIFIED), ADMINS, MAIN], Random(1))
    with ledger.storage.write() as txn:  # the admin's certificate for the officer is taken away
        for place, raw in list(txn.scan("rows")):
            if raw[:32] == ADMINS.entries[0].id:
                fields = decode(raw[32:], size_max=4096)
                assert isinstance(fields, list)
                fields[4] = [ADMINS.entries[0].body_size, ADMINS.entries[0].body_hash]
                txn.put("rows", place, raw[:32] + encode(fields))
    report = audit_storage(ledger.storage, ledger.charter)
    assert [(fault.kind, fault.key) for fault in report.faults if fault.kind != "index"] == [
        ("missing", ADMINS.entries[0].key), ("uncertified", OFFICER.public)
    ]  # fmt: skip


# -- table branches -----------------------------------------------------------------------------------


def way_made() -> Ledger:
    """MAIN was held first and made way for the branch, entries 5 to 11."""
    case = fork_endorsed()
    ledger = create(MemoryStorage(), CHARTER)
    for run in (case[0].part(0, 1), ADMINS.run, MAIN.run, case[2].run, case[0].part(1, 2), case[2].run):
        admit(ledger, run)
    assert audit_storage(ledger.storage, ledger.charter).faults == ()
    return ledger


def aside(ledger: Ledger) -> list[tuple[bytes, bytes]]:
    with ledger.storage.read() as view:
        found = list(view.scan("branches"))
    assert len(found) == 11  # with what the branch holds after the cutoff
    return found


def test_entries_that_made_way_are_read_counted_and_shown_as_void() -> None:
    ledger = way_made()
    report = audit_storage(ledger.storage, ledger.charter)
    assert report.entries == ledger.entries + len(aside(ledger))
    assert kinds(report) == {"fork", "void"}
    assert any(note.kind == "void" and "11 entries" in note.detail for note in report.notes)


@pytest.mark.parametrize(
    ("change", "expected"),
    [
        (lambda raw: raw.replace(b"main", b"mist"), {"hash"}),
        (lambda raw: raw[:-1], {"index"}),
        (lambda _: b"\xff", {"index"}),
        (None, {"index"}),
    ],
)
def test_tampering_with_an_entry_that_made_way_is_found(
    change: Callable[[bytes], bytes] | None, expected: set[str]
) -> None:
    ledger = way_made()
    known, raw = next(item for item in aside(ledger) if item[0] == MAIN.entries[6].id)
    with ledger.storage.write() as txn:
        if change is None:
            txn.delete("branches", known)
        else:
            txn.put("branches", known, change(raw))
    found = {fault.kind for fault in audit_storage(ledger.storage, ledger.charter).faults}
    assert expected <= found <= expected | {"index"}


def test_gap_among_arrivals_is_a_fault_where_nothing_made_way() -> None:
    ledger = settle(create(MemoryStorage(), CHARTER), [root_log("mia", CERTIFIED), ADMINS, MAIN], Random(1))
    with ledger.storage.write() as txn:
        number = txn.get("meta", b"arrival") or b""
        txn.put("meta", b"arrival", (int.from_bytes(number, "big") + 1).to_bytes(8, "big"))
    assert [fault.kind for fault in audit_storage(ledger.storage, ledger.charter).faults] == ["index"]


# -- which acts are read ------------------------------------------------------------------------------


def test_act_on_a_branch_that_undoes_its_own_endorsement_is_not_read() -> None:
    """mia's branch raises the threshold, so that mia's new key fails, which alone endorses the branch: a circle."""
    charter = load(create(MemoryStorage(), CHARTER).storage).charter
    held: list[HeldAct] = []

    def say(signer: SigningKey, seq: int, act: Act, refs: tuple[EntryId, ...] = ()) -> EntryId:
        known = EntryId(bytes([len(held) + 1]) * 32)
        held.append(HeldAct(signer.public, seq, known, refs, encode_act(act)))
        return known

    higher = say(ROOTS["scc"], 0, Propose(Threshold(4)))
    say(ROOTS["sss"], 0, Approve(higher))
    yes = say(ROOTS["mia"], 3, Approve(higher))
    new = say(ROOTS["ncdc"], 0, Propose(Rekey("mia", NEW.public, 3, yes)))
    say(ROOTS["sss"], 1, Approve(new), (yes,))
    say(ROOTS["scc"], 1, Approve(new), (yes,))
    branch = [act for act in held if act.key == ROOTS["mia"].public]
    found = judge_held(charter, held, {ROOTS["mia"].public: 2}, lambda cutoff: branch if cutoff.id == yes else None)
    assert found.passed == (new,)
    assert found.threshold == 3


def test_what_counts_ends_where_the_author_signed_well() -> None:
    """The last entry held has a signature that fails: a fault, and it does not count, as nobody could pass it on."""
    ledger = settle(create(MemoryStorage(), CHARTER), [root_log("mia", CERTIFIED), ADMINS, MAIN], Random(1))
    whole = audit_storage(ledger.storage, ledger.charter)
    ids = [entry.id for entry in MAIN.entries]
    forged = spoil(MAIN, OFFICER, len(ids) - 1)
    out = BytesIO()
    writer = BundleWriter(out.write, ledger.network_id)
    for number, run in enumerate((root_log("mia", CERTIFIED).run, ADMINS.run, forged.run)):
        writer.add(Frame(number, encode_frame([run])))
    writer.close()
    report = audit_bundle(BytesIO(out.getvalue()), ledger.charter)
    assert [(fault.kind, fault.seq) for fault in report.faults] == [("signature", len(ids) - 1)]
    assert [(note.kind, note.seq) for note in report.notes] == [("disputed", len(ids) - 1)]
    shorter = settle(
        create(MemoryStorage(), CHARTER),
        [root_log("mia", CERTIFIED), ADMINS, chain(OFFICER, [], MAIN, len(ids) - 1)],
        Random(1),
    )
    assert report.root == shorter.root() != whole.root
