"""An audit of what is sealed: counted without a key, opened with a reader's, and what does not open is named."""

from collections.abc import Sequence
from dataclasses import replace
from io import BytesIO
from typing import Any

import pytest

from keys.entropy import system_entropy
from keys.sealing import SECRET_BYTES, Secret
from keys.signing import PublicKey, SigningKey
from ledger.audit import audit_bundle, audit_storage
from ledger.audit.authority import HeldAct, judge
from ledger.audit.finding import Report
from ledger.audit.readership import Readership
from ledger.audit.state import Options
from ledger.compartments.encryption import prepare
from ledger.compartments.ring import Ring, seal_to
from ledger.compartments.scope import compartment
from node.home.bundle_export import write_bundle
from protocol.acts import Certify, Rekey, Remove
from protocol.body import encode_record
from protocol.compartment import Addition, Definition, Grantee, Removal, definition, encode_readers
from protocol.entry import EntryId
from protocol.erasure import Erasure, encode_erasure
from protocol.grant import GRANT, Grant, encode_grant
from protocol.sealed_body import body_key, contents, context_of, seal_content
from protocol.sealed_keys import Keys, encode_keys, epoch_name, proof_of
from tests.support.ledgers import World
from tests.support.signed_logs import NETWORK, SignedLogs, circle, kinds_and_ids, seal_body, secret_of

KARIMOV, SAIDOVA, TOSHEVA = (
    f"officer {agency} {name} ({agency})"
    for agency, name in (("mia", "Karimov"), ("scc", "Saidova"), ("mia", "Tosheva"))
)


class Case(World):
    """A report by mia's Karimov for mia's people and scc's Saidova; ncdc's Nazarov is a stranger to it."""

    def __post_init__(self) -> None:
        super().__post_init__()
        self.writer, self.saidova, self.stranger = (
            self.certify(self.key(agency), "officer", agency, name)
            for agency, name in (("mia", "Karimov"), ("scc", "Saidova"), ("ncdc", "Nazarov"))
        )
        self.where = definition(
            [Grantee(self.key("mia").public), Grantee(self.key("scc").public, name="officer scc Saidova")]
        )
        self.space = self.where.space(self.ledger.network_id)
        self.report_of(self.where)

    def report_of(self, where: Definition, by: SigningKey | None = None) -> EntryId:
        return self.seal(by or self.writer, where, contents("record", (), encode_record("intel", {"text": "maxfiy"})))[
            0
        ]

    def audit(self, key: SigningKey | None = None) -> Report:
        report = audit_storage(self.ledger.storage, self.charter, Options(key=key))
        stream = BytesIO()
        write_bundle(
            self.ledger, stream.write, {key: 0 for key in self.ledger.authority.standings if self.ledger.log(key)}
        )
        assert audit_bundle(BytesIO(stream.getvalue()), self.charter, Options(key=key)).sealed == report.sealed
        return report

    def claim(self, by: SigningKey, people: Sequence[PublicKey], *, wrong: Sequence[PublicKey] = ()) -> EntryId:
        """A key of one's own for the compartment, given to these; those of `wrong` get boxes that do not open."""
        secret = Secret(system_entropy(SECRET_BYTES))
        boxes = {one: bytes(80) if one in wrong else seal_to(secret, by.public, one) or b"" for one in people}
        keys = Keys(epoch_name(secret, self.space), boxes, made=(), proof=proof_of(secret, by.public))
        return self.draft(by, "keys", self.space, encode_keys(keys))


@pytest.fixture
def case() -> Case:
    return Case()


def rows(report: Report) -> Any:
    assert report.sealed is not None
    return report.sealed["compartments"]


def told(findings: Any) -> list[tuple[str, bytes | None]]:
    return [(one.kind, one.id) for one in findings]


def test_without_a_key_it_is_sound_and_says_how_much_is_sealed_for_whom_and_by_whose_word(case: Case) -> None:
    case.report_of(case.where, case.saidova)
    report = case.audit()
    assert (report.faults, report.notes) == ((), ())
    assert report.sealed is not None
    assert report.sealed["entries"] == 2
    [row] = rows(report)
    assert (row["space"], row["entries"], row["by"]) == (case.space.hex(), 2, KARIMOV)
    assert row["since_ms"] < row["first_ms"] < case.now_ms
    assert sorted(row["readers"]) == ["mia", "scc officer scc Saidova"]
    assert row["people"] == [KARIMOV, SAIDOVA]
    assert (row["once"], row["without_key"], "opened" in row) == ([], [], False)


def test_a_ledger_in_which_nothing_is_sealed_says_nothing_of_it() -> None:
    assert "sealed" not in audit_storage(World().ledger.storage, World().charter).to_json()


def test_a_readers_key_opens_all_of_it_and_a_strangers_nothing(case: Case) -> None:
    case.report_of(definition([Grantee(case.key("scc").public)]), case.saidova)
    for key, opened in ((case.writer, [1, 0]), (case.saidova, [1, 1]), (case.stranger, [0, 0])):
        report = case.audit(key)
        assert (report.sound, report.notes, [row["opened"] for row in rows(report)]) == (True, (), opened)


def test_of_an_erased_text_it_says_by_whom_and_why(case: Case) -> None:
    known = case.report_of(case.where)
    admin = case.certify(case.key("mia"), "admin", "mia", "Rahimova")
    for signer in (case.key("mia"), admin):
        case.write(signer, [("erasure", encode_erasure(Erasure((known,), "court", "as ordered")), ())])
    for report in (case.audit(), case.audit(case.writer)):
        assert (report.sound, told(report.notes)) == (True, [("erased", known)])
        assert "Rahimova" in report.notes[0].means
        assert "as ordered" in report.notes[0].means


def test_who_has_left_is_told_apart_from_who_reads_and_newcomers_without_a_key_are_named(case: Case) -> None:
    case.revoke(case.key("scc"), case.saidova.public, None)
    case.certify(case.key("mia"), "officer", "mia", "Tosheva")
    [row] = rows(case.audit())
    assert (row["once"], row["without_key"]) == ([SAIDOVA], [TOSHEVA])
    assert row["people"] == [KARIMOV, TOSHEVA]
    case.report_of(case.where)
    report = case.audit(case.writer)
    assert report.sound
    assert (rows(report)[0]["once"], rows(report)[0]["without_key"]) == ([SAIDOVA], [])


def test_what_is_sealed_for_an_ended_key_by_who_had_heard_of_it_is_noted(case: Case) -> None:
    pen = prepare(case.held(), Ring(case.writer), case.where, system_entropy)
    late = pen.seal(contents("record", (), b"\x80"))
    end = case.revoke(case.key("scc"), case.saidova.public, None)
    case.draft(case.writer, *late)
    assert case.audit().notes == (), "who has not heard is to blame for nothing"
    case.draft(case.writer, *late, refs=[end])
    assert case.audit().notes == (), "it may have come while this was being sealed"
    known = case.draft(case.writer, *late)
    assert told(case.audit().notes) == [("late", known)]
    fresh = case.report_of(case.where)
    assert told(case.audit(case.writer).notes) == [("late", known)], fresh


def test_what_a_reader_seals_under_an_outsiders_key_is_noted(case: Case) -> None:
    secret = Secret(system_entropy(SECRET_BYTES))
    boxes = {
        one: seal_to(secret, case.stranger.public, one) or b"" for one in (case.writer.public, case.saidova.public)
    }
    offered = encode_keys(Keys(epoch_name(secret, case.space), boxes, made=()))
    case.draft(case.stranger, "keys", case.space, offered)
    known = []
    for who in (case.writer, case.stranger):
        context = context_of(case.ledger.network_id, who.public, case.space)
        body = seal_content(contents("record", (), b""), secret, case.space, context, system_entropy)
        known.append(case.draft(who, "sealed", case.space, body))
    assert told(case.audit().notes) == [("foreign", known[0])]


def test_lists_with_an_owner_are_read_as_nodes_read_them(case: Case) -> None:
    mia, scc = case.key("mia").public, case.key("scc").public
    where = definition([Grantee(mia), Grantee(scc)], owner=mia, nonce=bytes(16))
    space, ncdc = where.space(case.ledger.network_id), Grantee(case.key("ncdc").public)
    case.report_of(where)
    changes = [
        (case.writer, Removal(space, (Grantee(scc),))), (case.writer, Addition(space, (ncdc,), ())),
        (case.stranger, Removal(space, (Grantee(mia),))), (case.saidova, Addition(space, (Grantee(scc),), ())),
    ]  # fmt: skip
    for who, change in changes:
        case.draft(who, "readers", None, encode_readers(change))
        [row] = [one for one in rows(case.audit()) if one["space"] == space.hex()]
        people = compartment(case.held(), where).people
        standing = case.ledger.authority.standings
        assert row["people"] == sorted(f"{standing[key].name} ({standing[key].agency})" for key in people)
    assert row["readers"] == sorted(["mia", "ncdc"], key=lambda name: case.key(name).public)


def test_wrong_boxes_and_keys_for_strangers_are_faults_of_who_gave_them(case: Case) -> None:
    people = [case.writer.public, case.saidova.public]
    wrong = case.claim(case.writer, people, wrong=[case.saidova.public])
    leak = case.claim(case.writer, [*people, case.stranger.public])
    report = case.audit(case.writer)
    assert told(report.faults) == [("boxes", wrong), ("given", leak)] or told(report.faults) == [
        ("given", leak), ("boxes", wrong),
    ]  # fmt: skip
    assert {one.owner for one in report.faults} == {"officer mia Karimov"}
    assert told(case.audit(case.saidova).faults) == [("boxes", wrong), ("given", leak)]
    blind = case.audit()
    assert (blind.sound, told(blind.notes)) == (True, [("given", leak)])


def test_what_an_outsider_says_of_keys_harms_nobody(case: Case) -> None:
    held = case.held()
    [given] = held.epochs[case.space]
    copied = case.draft(case.stranger, "keys", case.space, encode_keys(replace(given.keys, made=None)))
    case.claim(case.stranger, [case.stranger.public])
    report = case.audit(case.writer)
    assert (report.sound, told(report.notes)) == (True, [("boxes", copied)])
    assert case.audit().notes == ()


def test_bodies_that_were_sealed_wrongly_are_named(case: Case) -> None:
    pen = prepare(case.held(), Ring(case.writer), case.where, system_entropy)
    good = pen.seal(contents("record", (), b"\x80")).body
    broken = case.draft(case.writer, "sealed", case.space, good[:-1] + bytes([good[-1] ^ 1]))
    moved = case.draft(case.saidova, "sealed", case.space, good)
    none = case.draft(case.writer, "sealed", case.space, b"\x02" + good[1:])
    plain = case.draft(case.writer, "sealed", None, good)
    report = case.audit(case.saidova)
    assert sorted(told(report.faults)) == sorted([("sealed", broken), ("sealed", moved)])
    assert sorted(told(report.notes)) == sorted([("malformed", none), ("malformed", plain)])
    assert rows(report)[0]["opened"] == 1
    assert case.audit().sound


def test_nothing_is_held_against_authors_who_knew_certificates_that_are_not_here(case: Case) -> None:
    secret = Secret(system_entropy(SECRET_BYTES))
    boxes = {one: seal_to(secret, case.writer.public, one) or b"" for one in (case.writer.public, case.stranger.public)}
    proof = proof_of(secret, case.writer.public)
    body = encode_keys(Keys(epoch_name(secret, case.space), boxes, made=(), proof=proof))
    leak = case.draft(case.writer, "keys", case.space, body, refs=[EntryId(bytes([7]) * 32)])
    report = case.audit(case.writer)
    assert (report.sound, told(report.notes)) == (True, [("given", leak)])


def test_circles_and_persons_are_the_same_people_as_for_nodes(case: Case) -> None:
    """Through a new root key, a removed agency, a move to another unit, a revocation."""
    admin = case.certify(case.key("mia"), "admin", "mia")
    case.certify(admin, "node", "mia", "terminal")
    moved = case.certify(admin, "officer", "mia", "Umarov")
    case.act(case.key("mia"), Certify(moved.public, "officer", "Umarov", "mia", "imt-4", ()))
    case.act(admin, Certify(case.key("n").public, "node", "mia-hq", "mia", "", ()))
    last = case.place(case.key("mia").public)
    second = case.key("mia", "second")
    case.decide(Rekey("mia", second.public, last.seq - 1, last.prev), "ncdc", "scc", "sss")
    case.certify(second, "officer", "mia", "second", "Aliyev")
    case.revoke(case.key("ncdc"), case.stranger.public, None)
    case.decide(Remove("scc", ()), "ncdc", "sss", "mod")
    acts = [HeldAct(one.key, one.seq, one.id, tuple(one.refs), one.body or b"") for one in case.ledger.acts]
    mine, theirs = Readership(case.charter, judge(case.charter, acts), acts, ()), case.held().people
    assert mine.roots == theirs.roots
    assert len(theirs.readers) > 5
    for reader, keys in theirs.readers.items():
        assert mine.now(reader) == keys, reader


@pytest.mark.parametrize("size_bytes", [32, 31], ids=["another key", "no key"])
def test_grant_whose_key_does_not_decrypt_its_entry_is_named(case: Case, size_bytes: int) -> None:
    shared = case.report_of(case.where)
    pen = prepare(case.held(), Ring(case.writer), case.where, system_entropy)
    keys = pen.seal(contents(GRANT, (), bytes(size_bytes))).body
    grant = case.draft(case.writer, GRANT, case.space, encode_grant(Grant(shared, (shared,), keys)))
    (fault,) = case.audit(case.saidova).faults
    assert (fault.kind, fault.id) == ("boxes", grant)
    assert fault.found == "a key shared in this entry does not decrypt the entry that it is for"


def test_writer_has_heard_of_a_revocation_however_many_older_acts_they_name(case: Case) -> None:
    late = prepare(case.held(), Ring(case.writer), case.where, system_entropy).seal(contents("record", (), b"\x80"))
    for number in range(30):
        case.certify(case.key("scc"), "officer", "scc", number)
    case.revoke(case.key("scc"), case.saidova.public, None)
    acts = [row.entry.id for row in case.ledger.log_entries(case.key("scc").public, 0, 32)]
    case.draft(case.writer, *late, refs=sorted(acts))
    known = case.draft(case.writer, *late)
    assert told(case.audit().notes) == [("late", known)]


def test_outsiders_who_claim_a_readers_key_do_not_make_it_foreign(case: Case) -> None:
    rows = case.ledger.log_entries(case.writer.public, 0, 10)
    (offer,) = (row.entry for row in rows if (row.entry.kind, row.entry.space) == ("keys", case.space))
    for number in range(6):  # so that one of them is read after the writer
        case.draft(case.certify(case.key("ncdc"), "officer", "ncdc", number), "keys", case.space, offer.body)
    assert "foreign" not in {note.kind for note in case.audit().notes}


def test_void_entry_gives_no_key_to_a_stranger(case: Case) -> None:
    known = case.claim(case.saidova, [case.stranger.public])
    assert ("given", known) in told(case.audit().notes)
    case.revoke(case.key("scc"), case.saidova.public, None)
    assert ("given", known) not in told(audit_storage(case.ledger.storage, case.charter).notes)


def test_each_of_two_wrong_grants_for_one_entry_is_named(case: Case) -> None:
    shared = case.report_of(case.where)
    keys = prepare(case.held(), Ring(case.writer), case.where, system_entropy).seal(contents(GRANT, (), bytes(32))).body
    grants = [
        case.draft(case.writer, GRANT, case.space, encode_grant(Grant(shared, (shared,), keys))) for _ in range(2)
    ]
    assert [fault.id for fault in case.audit(case.saidova).faults] == grants


@pytest.fixture
def logs():
    """Aziza and Bobur serve in mia, and Saida in scc."""
    logs = SignedLogs()
    for agency, name in (("mia", "aziza"), ("mia", "bobur"), ("scc", "saida")):
        logs.certify(agency, name)
    return logs


def grant_key(logs, space, word, entry_id, entry_word):
    """Let Aziza give the readers of `space` the key of her entry, which is sealed under the epoch `entry_word`."""
    entry = logs.entries[entry_id]
    key = body_key(entry.body, secret_of(entry_word), context_of(NETWORK, entry.key, entry.space))
    grant = Grant(entry_id, (entry_id,), seal_body("aziza", space, word, GRANT, key))
    logs.write("aziza", GRANT, encode_grant(grant), space=space)


def test_reader_opens_every_valid_sealed_entry_that_a_box_a_circle_a_newer_key_or_a_grant_leads_to(logs):
    space, other_space = logs.define("aziza", circle("mia")), logs.define("aziza", circle("scc"))
    logs.give("aziza", space, "older", carries=["oldest"])
    logs.give(
        "aziza", space, "for the circle", circles=[logs.give_circle_key("aziza", circle("mia"), "circle", ["bobur"])]
    )
    logs.give("aziza", space, "for bobur", ["bobur"], carries=["older"])
    logs.give("aziza", space, "for aziza", ["aziza"])
    for word in ("oldest", "older", "for the circle", "for bobur", "for aziza"):
        logs.seal("aziza", space, word)
    shared, also_shared, _not_shared = (logs.seal("aziza", other_space, word) for word in ("one", "two", "three"))
    grant_key(logs, space, "for bobur", shared, "one")
    grant_key(logs, space, "for bobur", also_shared, "two")
    logs.write("aziza", "keys", seal_body("aziza", space, "for bobur"), space=space)  # malformed
    logs.seal("saida", space, "for bobur")
    logs.revoke("scc", "saida")
    report = logs.audit("bobur")
    assert report.faults == ()
    assert [(row["entries"], row["opened"]) for row in report.sealed["compartments"]] == [(5, 4), (3, 2)]


def test_wrong_boxes_for_people_and_circles_and_wrong_older_keys_are_counted_together(logs):
    space = logs.define("aziza", circle("mia"))
    circle_key = logs.give_circle_key("aziza", circle("mia"), "circle", ["aziza"])
    broken = ["aziza", "saida", circle_key, "older"]
    people = ["aziza", "bobur", "saida"]
    entry = logs.give("aziza", space, "epoch", people, circles=[circle_key], carries=["older", "oldest"], broken=broken)
    (fault,) = logs.audit("bobur").faults  # the outsider's box gives her nothing, so it is no leak
    assert (fault.kind, fault.id) == ("boxes", entry)
    assert fault.found.startswith("4 of the keys in this entry cannot be decrypted")


def test_only_a_readers_valid_entry_is_at_fault_for_a_box_that_the_auditor_cannot_open(logs):
    space = logs.define("aziza", circle("mia"))
    by_reader = logs.give("aziza", space, "first", ["bobur"], broken=["bobur"])
    logs.give("saida", space, "second", ["bobur"], broken=["bobur"])
    logs.give("aziza", space, "void", ["bobur"], broken=["bobur"])
    logs.revoke("mia", "aziza", by_reader)
    assert kinds_and_ids(logs.audit("bobur").faults) == [("boxes", by_reader)]


def test_key_for_another_circle_is_a_leak_but_none_is_while_the_readers_are_unknown(logs):
    outside_circle = logs.give_circle_key("saida", circle("scc"), "circle", ["saida"])
    leak = logs.give("aziza", logs.define("aziza", circle("mia")), "epoch", ["bobur"], circles=[outside_circle])
    logs.give("aziza", bytes(32), "epoch", ["bobur", "saida"])
    report = logs.audit("bobur")
    assert (kinds_and_ids(report.faults), report.notes) == ([("given", leak)], ())


def test_entry_that_its_readers_cannot_open_is_a_fault_even_if_a_grant_opens_it(logs):
    space = logs.define("aziza", circle("mia"))
    logs.give("aziza", space, "epoch", ["bobur"])
    body = seal_body("aziza", space, "private")
    mislabelled = body.replace(epoch_name(secret_of("private"), space), epoch_name(secret_of("epoch"), space))
    entry = logs.write("aziza", "sealed", mislabelled, space=space)
    grant_key(logs, space, "epoch", entry, "private")
    assert kinds_and_ids(logs.audit("bobur").faults) == [("sealed", entry)]
