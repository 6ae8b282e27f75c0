"""A reader decrypts all that its key opens, and says so as long as it has not."""

from dataclasses import replace

import pytest

from ledger.compartments.encryption import prepare
from ledger.entries.eraser import ErasedText
from ledger.search.sqlite.projection import MemoryIndex
from ledger.storage.layout import PLACE
from node.requests.sealed.reader import SealedReader
from protocol.acts import Revoke
from protocol.body import encode_record, encode_step
from protocol.compartment import Addition, Grantee, definition, encode_readers, list_definition
from protocol.frame import sign_run
from protocol.sealed_body import contents
from protocol.sealed_keys import KnownPosition, encode_keys, parse_keys
from tests.support.sealed_writers import BOTH, Writers
from tests.support.stripped_rows import stripped

pytestmark = pytest.mark.usefixtures("_in_2026")


@pytest.fixture
def writers():
    return Writers()


@pytest.fixture
def _small_batches(monkeypatch):
    for name in ("reader._PAGE_ENTRIES", "reader._DECRYPT_BATCH", "index._BATCH_ENTRIES"):
        monkeypatch.setattr(f"node.requests.sealed.{name}", 2)
    monkeypatch.setattr("ledger.search.sqlite.projection._CHUNK", 2)


def find(reader, words):
    return [bytes.fromhex(hit["id"]) for hit in reader.answer({"op": "find", "words": words})["answer"]["hits"]]


def attach(writers, record, list_hash):
    file = {"name": "photo.jpg", "size": 9, "sha256": list_hash.hex(), "chunks": list_hash.hex()}
    return writers.add_step("mia", record, "attach", "node", **file)


def text_of(writers, entry_id):
    entry = writers.ledger.entry(entry_id)
    return ErasedText(entry.key, entry.space, entry.body)


def test_answer_waits_for_a_sealed_alert_that_has_just_been_indexed(writers):
    reader = writers.follow()
    alert = writers.add_alert("scc", "node", instruction="Stop")
    writers.index_all()
    while reader.follow(writers.ledger) and reader.is_worth_waiting():  # as the indexer does before it answers
        continue
    assert find(reader, "Stop") == [alert]


@pytest.mark.usefixtures("_small_batches")
def test_reader_never_passes_off_a_part_of_the_entries_as_all(writers):
    first = writers.add("mia", "case", "node", title="Shamol")
    reader, officer, list_hash = writers.follow(), writers.officers["mia"].public, b"f" * 32
    records = [first, *(writers.add("mia", "case", "node", title="Shamol") for _ in range(4))]
    step = attach(writers, first, list_hash)
    writers.index_all()
    has_more = True
    while has_more:
        is_complete = find(reader, "Shamol") == records[::-1] and reader.reach().decrypted.files() == {list_hash}
        assert reader.is_worth_waiting() == (reader.answer(None)["missing"] > 0) == (not is_complete)
        assert is_complete or not reader.reach().is_whole
        assert reader.files() in (None, [[list_hash, step]])
        assert reader.files_gone([text_of(writers, step)]) in (None, [])
        assert reader.for_officer(officer, about=[first]).get("threads") in (None, sorted([first, step]))
        has_more = reader.follow(writers.ledger)
    assert (find(reader, "Shamol"), reader.files()) == (records[::-1], [[list_hash, step]])
    assert reader.reach().is_whole
    assert reader.for_officer(officer, about=[first])["threads"] == sorted([first, step])
    assert "threads" not in reader.for_officer(officer)


def test_files_of_erased_steps_go_unless_another_step_attaches_them(writers):
    record, (first, second, kept) = (
        writers.add("mia", "case", "node", title="Shamol"),
        (b"1" * 32, b"2" * 32, b"3" * 32),
    )
    steps = [attach(writers, record, list_hash) for list_hash in (first, second, kept)]
    texts = [text_of(writers, entry_id) for entry_id in (record, *steps)]
    step_body = encode_step(record, "attach", {"chunks": "4" * 64})
    (no_step,) = writers.seal(writers.officers["mia"], writers.for_agencies(*BOTH), contents("record", (), step_body))
    texts.append(text_of(writers, no_step))
    writers.close(*steps, no_step)
    reader = writers.follow()
    attach(writers, record, kept)
    assert reader.files_gone(texts) is None, "the index does not list the latest step yet"
    assert writers.follow().files_gone(texts) == [first, second]


@pytest.mark.usefixtures("_small_batches")
def test_change_of_members_loses_no_decrypted_record(writers):
    records = [writers.add("mia", "case", "node", title="Shamol") for _ in range(3)]
    writers.follow()
    writers.join("scc", "officer", "Tosheva")
    assert find(writers.follow(), "Shamol") == records[::-1]


@pytest.mark.parametrize("is_read_anew", [False, True])
def test_all_bodies_that_come_late_are_read_and_outdate_the_officers_caches(writers, is_read_anew):
    records = [writers.add("mia", "case", "node", title="Shamol") for _ in range(2)]
    log = writers.ledger.log(writers.officers["mia"].public)
    places = [PLACE.pack(log.number, writers.ledger.entry(record).seq) for record in records]
    with writers.ledger.storage.write() as txn:
        whole_rows = {place: txn.get("rows", place) for place in places}
        for place, row in whole_rows.items():
            txn.put("rows", place, row[:32] + stripped(row[32:]))
    assert (find(writers.follow(), "Shamol"), writers.reader.unread) == ([], 2)
    basis = writers.reader.state()["basis"]
    if is_read_anew:
        writers.close(writers.add("mia", "case", title="the erasure of a plain text starts a new scan"))
    with writers.ledger.storage.write() as txn:
        for place, row in whole_rows.items():
            txn.put("rows", place, row)
    assert (find(writers.follow(), "Shamol"), writers.reader.unread) == (records[::-1], 0)
    assert writers.reader.state()["basis"] != basis


def test_sealed_record_on_a_fork_counts_again_when_its_endorsed_branch_is_complete(writers):
    officer = writers.officers["scc"]

    def sign_case(place):
        body = encode_record("case", {})
        return sign_run(officer, writers.ledger.network_id, place, [("record", body, ())], writers.now_ms)

    def list_statuses():
        return [hit["status"] for hit in writers.ask_node("find", words="Shamol")["hits"]]

    writers.add("scc", "case", "node", title="Shamol")
    other_branch, _ = sign_case(writers.place(officer.public))
    writers.add("scc", "case", "node", title="Shamol")
    last_run, (last_id,) = sign_case(writers.place(officer.public))
    assert list_statuses() == ["ok", "ok"]
    writers.admit(other_branch)
    assert list_statuses() == ["disputed", "ok"]
    writers.act(writers.key("scc"), Revoke(officer.public, last_run.seq, last_id, "lost"))
    assert list_statuses() == ["void", "ok"]
    writers.admit(last_run)
    assert list_statuses() == ["ok", "ok"]


def test_officers_cache_is_outdated_by_the_erasure_of_any_sealed_text(writers):
    records = [writers.add("mia", "case", layer, title="Shamol") for layer in ("officer", "node", "officer")]
    for record in records:
        basis = writers.follow().state()["basis"]
        writers.close(record)
        assert writers.follow().state()["basis"] != basis


@pytest.mark.usefixtures("_small_batches")
def test_officers_cache_is_outdated_by_the_erasure_of_a_text_that_waits_to_be_decrypted(writers):
    reader = writers.follow()
    records = [writers.add("mia", "case", "node") for _ in range(4)]
    writers.index_all()
    while not reader.reach().decrypted.records.items:
        reader.follow(writers.ledger)
    basis = reader.state()["basis"]
    writers.close(records[2])
    assert writers.follow().state()["basis"] != basis


def test_closed_text_is_forgotten_before_the_index_has_followed_the_order(writers):
    closed, kept = (writers.add("mia", "case", "node", title="Shamol") for _ in range(2))
    reader = writers.follow()
    writers.close(closed)
    reader.follow(writers.ledger)
    assert reader.reach().decrypted.records.items.keys() == {kept}


class RacingIndex(MemoryIndex):
    """An index that catches up just when it is asked how far it is, as if another process had filled it."""

    is_racing = False

    def progress(self, ledger):
        if self.is_racing:
            self.is_racing = False
            self.catch_up(ledger)
        return super().progress(ledger)


@pytest.mark.parametrize("is_racing", [False, True])
def test_place_that_a_key_names_is_known_only_with_the_changes_of_readers_before_it(writers, is_racing):
    writers.index = RacingIndex()
    reader = SealedReader(writers.nodes["mia"], writers.index)
    maker, owner = writers.officers["scc"], writers.officers["mia"]
    place = KnownPosition(owner.public, 1)
    for draft in prepare(writers.held(), writers.ring_of(maker), writers.for_officers(*BOTH), writers.entropy).drafts:
        body = encode_keys(replace(parse_keys(draft.body), made=(place,))) if draft.kind == "keys" else draft.body
        writers.draft(maker, draft.kind, draft.space, body)
    writers.follow(reader)
    space = writers.space_of(list_definition(writers.key("mia").public, "shamol"))
    writers.draft(owner, "readers", None, encode_readers(Addition(space, (Grantee(writers.key("scc").public),), ())))
    writers.add("mia", "case", title="the entry at that place")
    writers.index.is_racing = is_racing
    reader.follow(writers.ledger)
    assert not reader.reach().catalogue.knows(place)
    catalogue = writers.follow(reader).reach().catalogue
    assert (catalogue.knows(place), len(catalogue.changes[space])) == (True, 1)


def test_each_entry_is_shown_with_those_who_can_read_that_entry(writers):
    home = writers.for_agencies("mia")
    record = writers.add("mia", "case", home, title="Shamol")
    shared_step = writers.add_step("mia", record, "comment", home, text="for all its readers")
    step_apart = writers.add_step("mia", record, "comment", "node", text="for mia and scc")
    writers.share("mia", record, writers.for_agencies("sss"), [record, shared_step])
    later_step = writers.add_step("mia", record, "comment", home, text="its key is still to be shared")

    def list_readers(entry_id):
        return sorted(row["reader"] for row in writers.ask_node("show", prefix=entry_id.hex())["sealed"]["readers"])

    assert [list_readers(entry_id) for entry_id in (record, shared_step, later_step)] == [["mia", "sss"]] * 3
    assert list_readers(step_apart) == ["mia", "scc"]


def test_compartment_is_credited_to_the_first_valid_entry_that_defines_it(writers):
    thief, body = writers.join("scc", "officer", "thief"), encode_readers(writers.for_agencies(*BOTH))
    writers.draft(thief, "readers", None, body)
    writers.revoke(writers.key("scc"), thief.public, None)
    writers.draft(writers.officers["scc"], "keys", None, body)
    record = writers.add("mia", "case", "node")
    writers.draft(writers.officers["scc"], "readers", None, body)
    assert writers.ask_node("show", prefix=record.hex())["sealed"]["author"]["name"] == "officer mia"


def test_officer_who_has_left_a_unit_waits_for_none_of_its_keys(writers):
    unit, leaver = definition([Grantee(writers.key("scc").public, "scc-1")]), writers.join("scc", "officer", "Tosheva")
    writers.add("scc", "case", unit)
    writers.join("scc", "officer", "Tosheva", unit="scc-2")
    writers.add("scc", "case", unit)
    answer = writers.follow().for_officer(leaver.public)
    assert (answer["keyless"], answer["awaited"]) == ([], None)


def test_newcomer_waits_for_the_keys_of_their_entries_and_of_the_grants_of_those(writers):
    for_scc = writers.for_agencies("scc")
    own, shared = writers.add("scc", "case", for_scc), writers.add("mia", "case", writers.for_agencies("mia"))
    writers.add("mia", "case", writers.for_officers("mia"))
    grant = writers.share("mia", shared, for_scc)
    officer, node = writers.join("scc", "officer", "Tosheva"), writers.join("scc", "node", "laptop")
    reader = writers.follow(SealedReader(node, writers.index))
    expected = [writers.arrival_of(entry_id) for entry_id in (own, shared, grant)]
    assert reader.for_officer(officer.public)["keyless"] == expected
    assert reader.for_officer(writers.officers["scc"].public)["keyless"] == [], "this officer has the keys"
    assert reader.answer({"op": "find", "words": "Shamol"})["awaited"]["count"] == 2
    assert "awaited" not in reader.answer({"op": "records", "type": "case"})


def test_node_seals_for_a_foreign_compartment_only_if_a_record_of_it_was_shared_with_the_node(writers):
    shared_with_us, shared_with_others = writers.for_agencies("scc"), writers.for_officers("scc")
    ours = writers.add("scc", "case", shared_with_us)
    writers.share("scc", ours, writers.for_agencies("mia"))
    theirs = writers.add("scc", "case", shared_with_others)
    writers.share("scc", theirs, writers.for_agencies("sss"))
    writers.share("scc", b"not here".ljust(32), writers.for_agencies("sss"), [theirs])
    reader = writers.follow()

    def seal_for(compartment):
        return reader.seal(writers.space_of(compartment), "consultation", b"\x80", writers.entropy)[-1].space

    own_unit = reader.seal(b"", "search", b"\x80", writers.entropy)[-1].space
    assert (seal_for(shared_with_us), seal_for(shared_with_others)) == (writers.space_of(shared_with_us), own_unit)


def test_what_a_node_seals_for_its_own_people_comes_with_the_keys_to_read_it(writers):
    drafts = writers.follow().seal(b"", "record", encode_record("case", {"title": "Shamol"}), writers.entropy)
    record = writers.sign(writers.nodes["mia"], drafts)[-1]
    assert writers.follow(SealedReader(writers.officers["mia"], writers.index)).reach().decrypted.ledger.opened(record)


def test_entry_whose_key_a_new_node_awaits_is_keyless_even_for_an_officer_who_may_not_read_it(writers):
    case = writers.add("mia", "case", writers.for_agencies("mia"), title="Shamol")
    new_reader = writers.follow(SealedReader(writers.join("mia", "node", "new"), writers.index))
    assert new_reader.for_officer(writers.officers["scc"].public)["keyless"] == [writers.arrival_of(case)]
    assert new_reader.for_officer(writers.officers["mia"].public)["keyless"] == []
