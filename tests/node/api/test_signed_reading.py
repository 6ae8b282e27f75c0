"""Who reads marked records signs that reading, for these records and once; who does not is not named."""

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from keys.errors import FormatError, UsageError
from keys.signing import SigningKey
from ledger.entries.ledger import create
from ledger.search.sqlite.projection import Projection
from node.api.signed_reading import check_purpose, check_read, sign_reading
from node.requests.readings.journal import ReadingJournal
from node.requests.router import RequestRouter
from protocol.acts import Certify, encode_act
from protocol.body import encode_consultation, encode_record, encode_search
from protocol.codec import Value
from protocol.entry import EntryId, Place
from protocol.reading_signature import encode_reading
from sim.machines.disk import MemoryStorage
from sim.machines.founding import found, key_of, sign_run
from tests.support.ledgers import ids_of

pytestmark = pytest.mark.usefixtures("_in_2026")
NAME = "signed readings"
ROOT, NODE, OFFICER, OTHER = (key_of(NAME, name) for name in ("scc", "node", "officer", "other"))
WHY = "case 7"


class Office:
    """A node's desk, with two marked records and one that is not."""

    def __init__(self, folder: Path) -> None:
        self.ledger = create(MemoryStorage(), found(NAME))
        named = (("node", NODE), ("officer", OFFICER), ("officer", OTHER))
        acts = [Certify(key.public, rank, f"a {rank}", "scc", "", ()) for rank, key in named]
        self.write(ROOT, [("act", encode_act(act)) for act in acts])
        marked = {"handling": {"tlp": "AMBER"}}
        bodies = [encode_record("intel", {"narrative": f"secret {at}", **marked}) for at in range(2)]
        bodies.append(encode_record("intel", {"narrative": "open"}))
        self.ids = self.write(OFFICER, [("record", body) for body in bodies])
        self.index = Projection(folder / "search.db")
        self.journal = ReadingJournal(folder / "journal", self.ledger, NODE.public)
        self.desk = RequestRouter(self.ledger, self.index, NODE.public, journal=self.journal)
        self.catch_up()

    def write(self, signer: SigningKey, drafts: list[tuple[str, bytes]], time_ms: int = 10**12) -> list[EntryId]:
        head = self.ledger.heads.get(signer.public)
        run = sign_run(self.ledger.charter, signer, Place(head.key, head.size, head.id), drafts, time_ms)
        result = self.ledger.commit([(run,)])
        assert result.outcomes[0].refused is None
        self.ledger.apply(result)
        return ids_of(run)

    def catch_up(self) -> None:
        while self.index.catch_up(self.ledger):
            continue

    def ask(self, op: str, **more: Any) -> dict[str, Any]:
        answer = self.desk.answer({"op": op, "why": WHY, "command": "show", "user": "aziza"} | more)
        assert isinstance(answer, dict)
        return answer

    def show(self, known: bytes, **more: Any) -> dict[str, Any]:
        return self.ask("show", prefix=known.hex(), **more)

    def to_sign(self, known: bytes) -> dict[str, Any]:
        """What the officer is given to sign before a record is shown."""
        answer = self.show(known, officer=OFFICER.public, sign=True)
        assert answer.keys() == {"to_sign"}
        return dict(answer["to_sign"])

    def signed(self, given: Value, by: SigningKey = OFFICER, command: str = "show", why: str = WHY) -> dict[str, Any]:
        return self.ask("signed", **sign_reading(by, given, command, why))


@pytest.fixture
def office(tmp_path: Path) -> Office:
    return Office(tmp_path)


def test_signed_reading_names_the_officer_and_another_names_the_account(office: Office) -> None:
    assert office.signed(office.to_sign(office.ids[0]))["answer"]["fields"]["narrative"] == "secret 0"
    assert office.show(office.ids[0], officer=OTHER.public)["fields"]["narrative"] == "secret 0"
    signed, not_signed = office.journal.pending()
    assert (signed.read.officer, signed.read.user, signed.read.signed is not None) == (OFFICER.public, "aziza", True)
    assert (not_signed.read.officer, not_signed.read.user, not_signed.read.signed) == (None, "aziza", None)


def test_signature_opens_what_it_is_for_and_once(office: Office) -> None:
    given = office.to_sign(office.ids[0])
    office.signed(given)
    with pytest.raises(UsageError, match="does not match this reading"):
        office.signed(given)
    for wrong in ({"by": OTHER}, {"why": "another case"}, {"command": "find"}):
        with pytest.raises(UsageError, match="does not match this reading"):
            office.signed(office.to_sign(office.ids[0]), **wrong)  # type: ignore[arg-type]
    one, other = office.to_sign(office.ids[0]), office.to_sign(office.ids[1])
    with pytest.raises(UsageError, match="does not match this reading"):
        office.signed(one | {"time_ms": other["time_ms"]})
    assert len(office.journal.pending()) == 1


def test_nothing_is_told_before_the_signature_and_then_what_was_signed(office: Office) -> None:
    asked = {"words": "secret", "officer": OFFICER.public, "sign": True}
    found, none = office.ask("find", **asked), office.ask("find", **asked | {"words": "sacred"})
    assert [{name: type(value) for name, value in one["to_sign"].items()} for one in (found, none)] == [
        {"network_id": bytes, "node": bytes, "read": bytes, "time_ms": int}
    ] * 2
    assert office.journal.pending() == []
    told = office.signed(found["to_sign"])
    shown = {bytes.fromhex(hit["id"]) for hit in told["answer"]["hits"]}
    assert shown == set(office.ids[:2])
    check_read(found["to_sign"], told["read"], shown)
    for read, records in ((told["read"], set()), ([[bytes(16), office.ids[:2]]], shown), ([], shown), (None, shown)):
        with pytest.raises(FormatError, match="different records"):
            check_read(found["to_sign"], read, records)
    assert len(office.journal.pending()) == 1


def test_a_search_through_marked_records_that_finds_none_is_noted_too(office: Office) -> None:
    assert office.ask("find", words="sacred")["hits"] == []
    given = office.ask("find", words="sacred", officer=OFFICER.public, sign=True)["to_sign"]
    assert office.signed(given)["answer"]["hits"] == []
    assert office.ask("find", words="type:seizure")["hits"] == [], "that tells no more than anybody is told"
    assert office.ask("find", words="sacred", why="")["hits"] == []
    assert [(note.read.records, note.read.officer) for note in office.journal.pending()] == [
        ((), None),
        ((), OFFICER.public),
    ]
    for note in office.journal.pending():
        office.write(NODE, [("search", encode_search(note.read))], note.time_ms)
    assert office.journal.next() is None
    office.catch_up()
    rows = office.ask("consultations")["rows"]
    listed = sorted((row["records"], row["signed"], row["why"]) for row in rows)  # both may have the same millisecond
    assert listed == [([], False, WHY), ([], True, WHY)]


def test_another_form_is_refused(office: Office) -> None:
    for wrong in ({"time_ms": "now", "signature": bytes(64)}, {"time_ms": 1}, {}):
        with pytest.raises(FormatError, match="a signed reading needs the time of its request"):
            office.ask("signed", **wrong)
    with pytest.raises(UsageError, match="does not match this reading"):
        office.ask("signed", time_ms=1, signature=bytes(64))
    with pytest.raises(FormatError, match="the node's answer cannot be understood"):
        sign_reading(OFFICER, {"time_ms": 1}, "show", WHY)
    assert office.journal.pending() == []


def test_entry_before_a_consultation_says_whether_it_is_signed(office: Office) -> None:
    office.signed(office.to_sign(office.ids[0]))
    [note] = office.journal.pending()
    assert note.read.signed is not None
    plain = encode_consultation(replace(note.read, signed=None))
    drafts = [("reading", encode_reading(note.read.signed)), ("consultation", plain), ("consultation", plain)]
    office.write(NODE, drafts, note.time_ms)
    office.catch_up()
    answer = office.desk.answer({"op": "consultations"})
    assert isinstance(answer, dict)
    rows: Any = answer["rows"]
    assert sorted((row["officer"]["name"], row["signed"]) for row in rows) == [
        ("a officer", False),
        ("a officer", True),
    ]


def test_signature_for_a_key_that_the_node_had_is_left_out(office: Office, tmp_path: Path) -> None:
    office.signed(office.to_sign(office.ids[0]))
    [note] = office.journal.pending()
    assert office.journal.holds(note)
    renewed = ReadingJournal(tmp_path / "journal", office.ledger, OTHER.public)
    assert renewed.next() == note
    assert not renewed.holds(note)


@pytest.mark.parametrize("why", [".", "...", "a", "ab cd", "14/26", "12345", "_____", "?!"])
def test_what_has_no_word_is_no_purpose(office: Office, why: str) -> None:
    with pytest.raises(UsageError, match="say in words"):
        office.show(office.ids[0], why=why)
    assert office.journal.pending() == []
    assert office.show(office.ids[2], why=why)["fields"]["narrative"] == "open"


@pytest.mark.parametrize("why", ["case 7", "ИШ 14/26: текширув", "o‘g‘ri izi", "14-son ish"])
def test_a_word_in_any_alphabet_is_one(why: str) -> None:
    check_purpose(why)


def test_search_that_finds_none_asks_for_no_signature_unless_the_program_has_offered_one(office: Office) -> None:
    answer = office.ask("find", words="sacred", officer=OFFICER.public, public_why="none", signs_public_why=True)
    assert answer["hits"] == []
    assert [(note.read.why, note.read.signed) for note in office.journal.pending()] == [("none", None)]
