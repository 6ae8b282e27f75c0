"""Honest nodes on which the same entries count have one ledger, whatever else each of them holds (SPEC.md 4.4)."""

from hashlib import sha256
from io import BytesIO
from random import Random

import pytest

from keys.signing import PublicKey
from ledger.audit import audit_bundle
from ledger.entries.ledger import Ledger, create
from ledger.entries.what_if import not_for_all
from protocol.acts import Certify, Revoke, encode_act
from protocol.body import encode_address, encode_record
from protocol.bundle import BundleWriter
from protocol.card import consent_bytes
from protocol.charter import encode_charter_file
from protocol.entry import open_row, sign_row
from protocol.frame import Run, encode_frame
from protocol.message import Frame
from sim.machines.disk import MemoryStorage
from tests.support.stripped_rows import stripped
from tests.vectors.fixtures.ledger import Script, signer
from tests.vectors.fixtures.vector_cast import NETWORK, founded

SPACE = sha256(b"a compartment").digest()


def empty() -> Ledger:
    return create(MemoryStorage(), encode_charter_file(founded()))


def run_of(script: Script, who: str, first: int = 0, stop: int | None = None, *, bare: bool = False) -> Run:
    """Entries of a log. bare: as a relay may send them, without the bodies of those that have a space."""
    rows = [row for _, row in script.entries[who][first:stop]]
    if bare:
        rows = [stripped(row) for row in rows]
    before = script.entries[who][first - 1][0].id if first else None
    return Run(signer(who).public, first, before, tuple(rows))


def give(ledger: Ledger, *runs: Run) -> None:
    for run in runs:
        result = ledger.commit([(run,)])
        assert result.outcomes[0].refused is None
        ledger.apply(result)


def audited(*runs: Run) -> bytes:
    parts: list[bytes] = []
    writer = BundleWriter(parts.append, NETWORK)
    for number, run in enumerate(runs):
        writer.add(Frame(number, encode_frame([run], compress=False)))
    writer.close()
    return audit_bundle(BytesIO(b"".join(parts)), founded().charter).root


def agency_of(ledger: Ledger, who: str) -> str | None:
    standing = ledger.authority.of(signer(who).public)
    return None if standing is None else standing.agency


def test_consent_in_a_void_certificate_is_not_read() -> None:
    """A revoked admin of mia has certified an officer of scc, and that certificate holds a consent to mia."""
    script = Script()
    script.certify("mia", "admin one", "admin", "mia", consenting=True)
    script.certify("admin one", "officer two", "officer", "mia", consenting=True)
    script.certify("admin one", "officer one", "officer", "mia", consenting=True)
    script.revoke("mia", "admin one", 1)
    script.certify("scc", "officer one", "officer", "scc")
    script.records("officer one", 2)
    early, late = empty(), empty()
    give(early, run_of(script, "mia"))  # it hears of the revocation first, and takes no void entry
    give(late, run_of(script, "mia", 0, 1), run_of(script, "admin one"), run_of(script, "mia", 1))
    for ledger in (early, late):
        give(ledger, *(run_of(script, who) for who in ("mia", "scc", "admin one", "officer one")))
        assert agency_of(ledger, "officer one") == "scc"
    held = [ledger.log(signer("admin one").public) for ledger in (early, late)]
    assert [log.held for log in held if log is not None] == [1, 2]
    assert early.root() == late.root()
    assert audited(*(run_of(script, who) for who in script.entries)) == early.root()


@pytest.mark.parametrize("taking", ["officer", "admin"])
def test_consent_given_to_an_admin_of_ones_own_agency_keeps_others_away(taking: str) -> None:
    """A root key outranks an admin; it cannot make the admin's officer its own all the same."""
    for thief in ("mia", "ncdc", "scc"):
        own = "scc" if thief == "mia" else "mia"
        script = Script()
        script.certify(own, "admin one", "admin", own, consenting=True)
        script.certify("admin one", "officer one", "officer", own, consenting=True)
        script.certify(thief, "officer one", taking, thief)
        script.revoke(thief, "officer one", 0)
        ledger = empty()
        give(ledger, *(run_of(script, who) for who in (own, thief, "admin one")))
        assert agency_of(ledger, "officer one") == own
        assert ledger.authority.may_write(signer("officer one").public)


def test_act_with_a_space_says_nothing_with_its_body_or_without() -> None:
    script = Script()
    key = signer("officer one")
    act = Certify(key.public, "officer", "one", "mia", "", (), key.sign(consent_bytes("mia")))
    script.write("mia", "act", encode_act(act), space=SPACE)
    script.records("officer one", 1)
    roots = set()
    for bare in (False, True):
        ledger = empty()
        give(ledger, run_of(script, "mia", bare=bare), run_of(script, "officer one"))
        assert agency_of(ledger, "officer one") is None
        assert [apart.id for apart in not_for_all(ledger)] == [script.entries["mia"][0][0].id]
        roots |= {ledger.root(), audited(run_of(script, "mia", bare=bare))}
    assert len(roots) == 1
    script.act("mia", act)  # written again, for everybody
    give(ledger, run_of(script, "mia", bare=True), run_of(script, "officer one"))
    assert agency_of(ledger, "officer one") == "mia"
    assert not_for_all(ledger) == []


def test_address_with_a_space_is_none() -> None:
    script = Script()
    script.certify("mia", "node one", "node", "mia", consenting=True)
    script.write("node one", "address", encode_address(["/ip4/192.0.2.1/tcp/1"]))
    script.write("node one", "address", encode_address(["/ip4/192.0.2.2/tcp/1"]), space=SPACE)
    ledger = empty()
    give(ledger, run_of(script, "mia"), run_of(script, "node one"))
    node: PublicKey = signer("node one").public
    assert ledger.addresses() == {node: ("/ip4/192.0.2.1/tcp/1",)}


def dated(script: Script, who: str, before: int, time_ms: int) -> Run:
    """One record after that many entries of a log, signed for another branch, with a date of its own."""
    key = signer(who)
    place = script.entries[who][before - 1][0].after
    body = encode_record("sitrep", {"text": "another"})
    row = sign_row(key, NETWORK, place, kind="record", body=body, time_ms=time_ms)
    return Run(key.public, place.seq, place.prev, (row,))


@pytest.mark.parametrize("back_ms", [0, 1])
def test_branch_that_is_dated_back_is_held_by_nobody(back_ms: int) -> None:
    """Who holds nothing of the log yet must be able to take the endorsed branch as one chain."""
    script = Script()
    script.certify("mia", "officer one", "officer", "mia", consenting=True)
    script.records("officer one", 3)
    before = script.entries["officer one"][0][0]
    branch = dated(script, "officer one", 1, before.time_ms - back_ms)
    last = open_row(branch.rows[0], branch.place)
    script.act("mia", Revoke(last.key, last.seq, last.id, "copied"))
    first, second = empty(), empty()
    give(first, run_of(script, "mia", 0, 1), run_of(script, "officer one"), branch, run_of(script, "mia", 1), branch)
    [(_, _, proof)] = first.forks()
    second.apply(second.commit([(run_of(script, "mia"),), proof]))
    whole = Run(last.key, 0, None, (script.entries["officer one"][0][1], *branch.rows))
    result = second.commit([(whole,)])
    second.apply(result)
    assert (result.outcomes[0].refused is None) == (back_ms == 0)
    second.apply(second.commit([(run_of(script, "officer one", 0, 1),), (branch,)]))
    assert first.root() == second.root()
    assert first.heads.get(last.key).size == (1 if back_ms else 2)


def intrigue(rng: Random) -> Script:
    """Agencies and admins that certify, take and revoke the same few keys, with their consent or without."""
    script = Script()
    people = ("admin one", "admin two", "officer one", "officer two")
    of = {"mia": "mia", "scc": "scc", "admin one": "mia", "admin two": "scc"}
    for agency, admin in (("mia", "admin one"), ("scc", "admin two")):
        script.certify(agency, admin, "admin", agency, consenting=rng.random() < 0.8)
    for _ in range(rng.randint(6, 20)):
        who, whose = rng.choice(list(of)), rng.choice(people)
        match rng.randrange(6):
            case 0:
                script.revoke(who, whose, rng.randint(0, len(script.entries.get(whose, ()))))
            case 1:
                script.records(whose, 1)
            case _:
                rank = rng.choice(("admin", "node", "officer", "officer"))
                script.certify(who, whose, rank, of[who], consenting=rng.random() < 0.6)
    return script


def told(script: Script, rng: Random) -> Ledger:
    """A ledger to which entries come one by one in any order, again and again until nothing is new."""
    ledger, arrived = empty(), -1
    runs = [run_of(script, who, at, at + 1) for who, log in script.entries.items() for at in range(len(log))]
    while arrived != ledger.arrival():
        arrived = ledger.arrival()
        for _ in range(3):
            rng.shuffle(runs)
            for run in runs:
                ledger.apply(ledger.commit([(run,)]))
    return ledger


@pytest.mark.medium
@pytest.mark.parametrize("seed", range(40))
def test_in_whatever_order_entries_come_there_is_one_ledger(seed: int) -> None:
    """Void entries are held here and not there: a node takes in none that it knows to be void."""
    rng = Random(seed)
    script = intrigue(rng)
    ledgers = [told(script, rng) for _ in range(3)]
    whole = audited(*(run_of(script, who) for who in script.entries))
    assert {ledger.root() for ledger in ledgers} == {whole}
    assert ledgers[0].authority == ledgers[1].authority == ledgers[2].authority
