"""Erased texts: they go where they are, and do not come back; all else stands."""

from collections.abc import Iterator
from itertools import permutations
from pathlib import Path

import pytest

from keys.errors import LocalError
from ledger.entries.eraser import is_erased, void_texts
from ledger.entries.late_bodies import wanted
from ledger.entries.ledger import Ledger, create, load
from ledger.proof.build import build_erased
from ledger.proof.verdict import verify_proof
from ledger.search.sqlite.comparison import CheckpointComparison
from ledger.search.sqlite.projection import Projection
from ledger.storage.layout import FORMAT, FORMAT_ERASED
from node.files.store import FileStore
from node.home import Home
from node.home.scrub import drop_sealed_files, scrub
from node.requests.erasures.erasures import erasure_view
from node.requests.router import RequestRouter
from protocol.acts import Certify
from protocol.body import encode_address
from protocol.entry import Entry, EntryId
from protocol.frame import Run
from protocol.proof import encode_payload, parse_payload
from protocol.version import THIS, encode_version
from sim.machines.disk import MemoryStorage
from tests.support.erasing_office import MARK, Office


@pytest.fixture
def office() -> Office:
    return Office()


def held(ledger: Ledger) -> bytes:
    """All that the store holds."""
    with ledger.storage.read() as view:
        return b"".join(
            key + value for table in ("rows", "branches", "meta", "forks") for key, value in view.scan(table)
        )


def runs(ledger: Ledger) -> Iterator[Run]:
    for head in ledger.heads:
        run = ledger.run(head.key, 0, head.size)
        assert run is not None
        yield run


def test_one_key_destroys_nothing_and_the_second_lets_the_text_go_everywhere_in_the_store(office: Office) -> None:
    ledger, root = office.ledger, office.ledger.root()
    office.erase(office.chiefs[0], office.gone)
    office.erase(office.chiefs[0], office.gone)
    assert held(ledger).count(MARK.encode()) == 3
    closed = [ledger.entry(known) for known in (office.gone, *office.steps)]
    assert [entry.body for entry in closed if entry is not None] == [None] * 3  # but nobody reads it
    assert not any(MARK.encode() in (row.body or b"") for row in ledger.kept(0, 1000)[0])
    office.erase(office.chiefs[0], office.gone, ground=None)
    assert sum(MARK.encode() in (row.body or b"") for row in ledger.kept(0, 1000)[0]) == 3
    office.erase(office.chiefs[0], office.gone)
    office.erase(office.chiefs[1], office.gone)
    assert MARK.encode() not in held(ledger)
    assert not any(MARK.encode() in row for run in runs(ledger) for row in run.rows)  # nor is it in memory
    for known in (office.gone, *office.steps):
        entry = ledger.entry(known)
        assert entry is not None
        assert entry.body is None
        assert is_erased_in(ledger, known)
    for known in (office.kept, office.receipt):
        assert (entry := ledger.entry(known)) is not None
        assert entry.body is not None
    assert ledger.root() != root  # the erasures count, and nothing else changed
    assert load(ledger.storage).root() == ledger.root()
    assert wanted(ledger, 0)[0] == []
    with ledger.storage.read() as view:
        assert view.get("meta", b"format") == FORMAT_ERASED != FORMAT


def is_erased_in(ledger: Ledger, known: EntryId) -> bool:
    with ledger.storage.read() as view:
        return is_erased(view, known)


def test_text_does_not_come_back_with_an_old_bundle(office: Office) -> None:
    old = list(runs(office.ledger))
    for chief in office.chiefs:
        office.erase(chief, office.gone)
    for run in old:
        outcome = office.ledger.commit([(run,)]).outcomes[0]
        assert (outcome.refused, outcome.new, outcome.late) == (None, [], [])
    late = office.step(office.other, office.gone, "comment", text=f"{MARK} 4, by one who had not heard")
    assert office.ledger.entry(late) is not None
    assert MARK.encode() not in held(office.ledger)


def test_any_order_of_arrival_ends_the_same(office: Office) -> None:
    """Also where erasures come first, or before the acts that let their authors write them."""
    old = list(runs(office.ledger))
    for chief in office.chiefs:
        office.erase(chief, office.gone)
    new = [run for run in runs(office.ledger) if run.key in {chief.public for chief in office.chiefs}]
    acts = [run for run in old if run.key in (office.key("mia").public, office.key("scc").public)]
    rest = [run for run in old if run not in acts]
    for order in permutations([rest[:1], rest[1:], new[:1], new[1:]]):
        ledger = create(MemoryStorage(), office.ledger.charter_file)
        for run in [*acts, *(run for part in order for run in part)]:
            ledger.apply(ledger.commit([(run,)]))
        assert ledger.root() == office.ledger.root()
        assert MARK.encode() not in held(ledger)
        assert wanted(ledger, 0)[0] == []
        assert all(is_erased_in(ledger, known) for known in (office.gone, *office.steps))


def test_others_and_words_taken_back_or_void_erase_nothing(office: Office) -> None:
    office.erase(office.officer, office.gone)
    office.erase(office.other, office.gone)
    office.erase(office.key("scc"), office.gone)
    office.erase(office.chiefs[0], office.gone)
    office.erase(office.chiefs[0], office.gone, ground=None)
    office.erase(office.chiefs[1], office.gone)
    assert held(office.ledger).count(MARK.encode()) == 3
    office.revoke(office.key("mia"), office.chiefs[1].public, None)
    office.erase(office.chiefs[0], office.gone)
    assert held(office.ledger).count(MARK.encode()) == 3
    office.erase(office.key("mia"), office.gone)
    assert MARK.encode() not in held(office.ledger)


def test_erasure_that_becomes_void_later_still_explains_the_hole(office: Office) -> None:
    for chief in office.chiefs:
        office.erase(chief, office.gone)
    for chief in office.chiefs:
        office.revoke(office.key("mia"), chief.public, None)
    assert is_erased_in(office.ledger, office.gone)
    assert wanted(office.ledger, 0)[0] == []


def stands(office: Office, index: Projection, known: EntryId) -> object:
    """What is said of the node that was certified."""
    comparison = CheckpointComparison(index)
    while index.catch_up(office.ledger) or comparison.compare(office.ledger, 0):
        continue
    view = erasure_view(office.ledger, index, entry_of(office.ledger, known), None, None)
    assert isinstance(view, dict)
    assert isinstance(view["nodes"], list)
    return [row["state"] for row in view["nodes"] if isinstance(row, dict)]


def test_a_text_is_gone_where_a_node_has_attested_its_erasures_and_stays_so(office: Office, tmp_path: Path) -> None:
    index = Projection(tmp_path / "search.db")
    office.write(office.node, [("version", encode_version(THIS), ()), ("address", encode_address([]), ())])
    office.erase(office.chiefs[0], office.gone)
    office.checkpoint(office.node)
    office.erase(office.chiefs[1], office.gone)
    texts = (office.gone, *office.steps)  # one of the steps is by another agency
    assert [stands(office, index, known) for known in texts] == [["unheard"]] * 3
    office.checkpoint(office.node)
    assert [stands(office, index, known) for known in texts] == [["gone"]] * 3
    for chief in office.chiefs:
        office.revoke(office.key("mia"), chief.public, None)
    office.checkpoint(office.node)
    assert [stands(office, index, known) for known in texts] == [["gone"]] * 3


def test_that_an_erased_text_stood_there_can_be_proved_while_two_of_the_words_count(office: Office) -> None:
    words = {office.erase(chief, office.gone) for chief in office.chiefs}
    for known in (office.gone, office.steps[1]):
        proof = build_erased(office.ledger, known)
        verdict = verify_proof(proof, office.charter)
        assert (verdict.reason, verdict.erased, verdict.record) == ("threshold", True, office.gone)
        assert {one.entry.id for one in verdict.entries} == {office.gone, known, *words}
        assert proof == parse_payload(encode_payload(proof))
    office.revoke(office.key("mia"), office.chiefs[0].public, None)
    with pytest.raises(LocalError, match="too few of the keys"):
        build_erased(office.ledger, office.gone)


def test_a_record_shows_that_a_step_on_it_was_erased(office: Office, tmp_path: Path) -> None:
    index = Projection(tmp_path / "search.db")
    desk = RequestRouter(office.ledger, index)

    def shown(op: str, name: str) -> list[object]:
        while index.catch_up(office.ledger):
            continue
        found = desk.look_up({"op": op, "prefix": office.gone.hex()})
        assert isinstance(found, dict)
        assert isinstance(found[name], list)
        return [(row["id"], row.get("status", row.get("state"))) for row in found[name] if isinstance(row, dict)]

    step, other, receipt = (known.hex() for known in (*office.steps, office.receipt))
    for chief, state in zip(office.chiefs, ("closed", "erased"), strict=True):
        office.erase(chief, office.steps[0])
        assert shown("show", "steps") == [(step, state), (other, "ok"), (receipt, "ok")]
        assert (step, state) in shown("history", "history")


def test_void_keys_stay_since_others_may_have_sealed_with_them(office: Office) -> None:
    office.draft(office.officer, "keys", bytes(32), b"any")
    office.revoke(office.key("mia"), office.officer.public, office.kept)
    log = office.ledger.log(office.officer.public)
    assert log is not None
    with office.ledger.storage.read() as view:
        assert [kind for _, kind, _ in void_texts(view, log)] == ["record", "step"]


def test_what_a_revocation_cut_goes_in_the_same_way_and_stays_gone_when_that_becomes_void(office: Office) -> None:
    ledger, root = office.ledger, office.key("mia")
    admin = office.certify(root, "admin", "mia")
    office.revoke(admin, office.officer.public, office.kept)
    assert ledger.status(entry_of(ledger, office.gone)) == "void"
    for chief in office.chiefs:
        office.erase(chief, office.gone)
    assert MARK.encode() not in held(ledger)
    office.revoke(root, admin.public, None)
    assert ledger.status(entry_of(ledger, office.gone)) == "ok", "the revocation is void, so it counts again"
    other = create(MemoryStorage(), ledger.charter_file)
    for _ in range(4):
        for run in runs(ledger):
            other.apply(other.commit([(run,)]))
    assert other.root() == ledger.root()
    for one in (ledger, other):
        assert MARK.encode() not in held(one)
        assert wanted(one, 0)[0] == [], "nobody is asked for it"


def test_text_of_a_key_whose_certificate_is_void_goes_by_the_agency_that_gave_it(office: Office) -> None:
    root = office.key("mia")
    admin = office.certify(root, "admin", "mia")
    thief = office.key("thief")
    office.act(admin, Certify(thief.public, "officer", "t", "mia", "", ()))
    known = office.record(thief, narrative=f"{MARK} by a thief")
    office.revoke(root, admin.public, None)
    assert ledger_status(office, known) == "uncertified"
    office.erase(office.key("scc"), known)
    office.erase(office.chiefs[0], office.gone, known)
    assert f"{MARK} by a thief".encode() in held(office.ledger)
    office.erase(root, office.gone, known)
    assert MARK.encode() not in held(office.ledger)


def ledger_status(office: Office, known: EntryId) -> str:
    return office.ledger.status(entry_of(office.ledger, known))


def entry_of(ledger: Ledger, known: EntryId) -> Entry:
    entry = ledger.entry(known)
    assert entry is not None
    return entry


def test_what_decides_cannot_be_erased(office: Office) -> None:
    act = office.ledger.run(office.key("mia").public, 0, 1)
    assert act is not None
    known = office.ledger.ids_at(act.key, [0])[0][1]
    for chief in office.chiefs:
        office.erase(chief, known)
    entry = office.ledger.entry(known)
    assert entry is not None
    assert entry.body is not None


def test_a_key_under_which_others_may_have_sealed_cannot_be_erased(office: Office) -> None:
    known = office.draft(office.officer, "keys", None, b"boxes")
    for chief in office.chiefs:
        office.erase(chief, known)
    assert entry_of(office.ledger, known).body == b"boxes"


def test_reader_cannot_delete_a_sealed_file_by_attaching_and_erasing_it(office: Office, tmp_path: Path) -> None:
    home = Home(tmp_path)
    store = FileStore(home.files_path)
    (tmp_path / "photo").write_bytes(b"another agency's")
    sealed = store.add_file(tmp_path / "photo", bytes(32))[0]
    borrowed = store.save(sealed + (store.read(sealed) or b""))  # a list of the same chunks
    steps = [office.step(office.officer, office.kept, "attach", chunks=one.hex()) for one in (sealed, borrowed)]
    for chief in office.chiefs:
        office.erase(chief, *steps)
    assert scrub(home, office.ledger)
    assert store.is_whole(sealed)
    assert not store.has(borrowed)
    drop_sealed_files(home, office.ledger, [sealed])
    assert not store.has(sealed)


def test_text_that_is_erased_during_a_scrub_needs_another(office: Office) -> None:
    def erase_another(_gone: set[bytes], _kept: set[bytes]) -> None:
        for chief in office.chiefs:
            office.erase(chief, office.kept)

    for chief in office.chiefs:
        office.erase(chief, office.gone)
    assert not office.ledger.scrub(erase_another)
    assert not office.ledger.is_scrubbed()
    assert office.ledger.scrub(lambda _gone, _kept: None)
    assert office.ledger.is_scrubbed()
