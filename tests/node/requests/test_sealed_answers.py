"""What a node answers that is a reader, and one that is not: sealed records beside plain ones, in one ledger."""

from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from pkgutil import resolve_name
from socket import SHUT_WR, socketpair
from threading import Event, Thread
from types import SimpleNamespace

import pytest
import trio

from keys.errors import BusyError, StorageError, UsageError
from ledger.entries.follower import Follower
from ledger.storage.layout import PLACE
from node.api.incomplete import Coverage
from node.app.core.session import SessionMemory
from node.app.news.inbox import load_inbox, mark_read
from node.app.records.stats import double_count_notices
from node.daemon.indexer.channel import IndexerChannel
from node.daemon.indexer.sealed_handler import SealedQuestionHandler
from node.requests.sealed.merge import joined_status
from node.requests.sealed.reader import SealedReader
from node.requests.status.handler import ledger_status
from node.system.descriptors import wait_readable
from node.text.double_counting import uncounted_notes
from protocol.acts import Certify, Revoke
from protocol.body import encode_record, encode_step
from protocol.compartment import Grantee, Space, definition
from protocol.entry import EntryId
from protocol.erasure import Erasure, encode_erasure
from protocol.schema import type_schema
from tests.support.cluster import HANGS_S
from tests.support.sealed_reader import Asked, Office
from tests.support.stripped_rows import stripped

pytestmark = pytest.mark.usefixtures("_in_2026")
WORD = "Zarafshonlik"


@pytest.fixture
def office(tmp_path: Path) -> Office:
    return Office(tmp_path)


@pytest.fixture
def at(office: Office) -> Callable[[str], Asked]:
    return lambda agency: Asked(office, office.key("node", agency))


def test_a_reader_finds_and_shows_what_others_do_not(office: Office, at: Callable[[str], Asked]) -> None:
    mine, theirs = at("mia"), at("scc")
    writer = office.key("officer", "mia")
    plain = office.write(writer, [("record", encode_record("intel", {"narrative": WORD}), ())])[0]
    sealed = office.seal(writer, "record", encode_record("intel", {"narrative": f"{WORD} manba"}))
    step = office.seal(writer, "step", encode_step(sealed, "comment", {"text": "ikkinchi"}), sealed)
    assert mine.found(WORD) == [sealed.hex(), plain.hex()]
    assert mine.found("ikkinchi") == [sealed.hex()]
    assert theirs.found(WORD) == [plain.hex()]
    assert theirs.found("ikkinchi") == []
    assert (mine("find", words=WORD)["sealed_unread"], theirs("find", words=WORD)["sealed_unread"]) == (0, 2)
    shown, hidden = mine("show", prefix=sealed.hex()[:12]), theirs("show", prefix=sealed.hex()[:12])
    assert (shown["fields"], [one["id"] for one in shown["steps"]]) == ({"narrative": f"{WORD} manba"}, [step.hex()])
    assert (hidden["kind"], hidden["fields"]) == ("sealed", {})
    assert hidden["sealed"] == shown["sealed"]
    assert [one["reader"] for one in shown["sealed"]["readers"]] == ["mia"]
    assert len(mine("history", prefix=sealed.hex())["history"]) == 2
    assert theirs("history", prefix=sealed.hex()) == {"sealed": sealed.hex()}
    assert [row["type"] for row in mine("log", newest=True, limit=2)["entries"]] == ["intel", "comment"]
    assert [row["kind"] for row in theirs("log", newest=True, limit=2)["entries"]] == ["sealed", "sealed"]


BOARDS = {
    "requests": "rfi", "alerts": "alert", "procedures": "sop", "custody": "evidence", "operations": "operation",
    "records": "asset",
}  # fmt: skip


def test_a_sealed_and_a_plain_report_of_one_event_count_once(office: Office, at: Callable[[str], Asked]) -> None:
    mine, theirs = at("mia"), at("scc")
    ours, other = office.key("officer", "mia"), office.key("officer", "scc")
    example = type_schema("seizure")["examples"][0]
    plain = office.write(other, [("record", encode_record("seizure", example), ())])[0]
    sealed = office.seal(ours, "record", encode_record("seizure", example))
    again = office.seal(ours, "record", encode_record("seizure", example | {"narrative": "again"}))

    def counted() -> list[int]:
        return [sum(row["count"] for row in asked("stats", by="agency")["rows"]) for asked in (mine, theirs)]

    assert counted() == [3, 1]
    for record, to in ((sealed, plain), (again, sealed)):
        office.seal(ours, "step", encode_step(record, "link", {"to": to.hex(), "relation": "same_event"}), record)
    assert counted() == [2, 1], "the other agency has not said so"
    said = encode_step(plain, "link", {"to": sealed.hex(), "relation": "same_event"})
    office.write(other, [("step", said, (plain,))])
    assert counted() == [1, 1]
    assert mine("stats", by="agency")["same"] == 2
    compared = mine("stats", by="agency", twins=True)
    assert (compared["uncompared"], compared["uncounted"], len(compared["repeated"])) == (0, [], 2)


def test_drug_that_only_the_uncounted_report_names_is_told(office: Office, at: Callable[[str], Asked]) -> None:
    heroin, opium = ({"substance": name, "amount": "200", "unit": "g"} for name in ("heroin", "opium"))
    keys = office.key("officer", "scc"), office.key("officer", "mia")
    first, second = (
        office.write(key, [("record", encode_record("seizure", {"counting_agency": "scc", "items": items}), ())])[0]
        for key, items in zip(keys, ([heroin], [heroin, opium]), strict=True)
    )
    for key, one, other in zip(keys, (first, second), (second, first), strict=True):
        office.write(key, [("step", encode_step(one, "link", {"to": other.hex(), "relation": "same_event"}), (one,))])
    for words, counted in (("", ["heroin"]), ("substance:opium", [])):
        stats = at("mia")("stats", by="substance", words=words, twins=True)
        assert [row["key"] for row in stats["rows"]] == counted
        line = double_count_notices(stats)[1].with_advice()
        assert line.startswith(f"NOT COUNTED: opium 200 g. Report {second.hex()[:7]}")
        assert line.endswith(f"scc can add it: hamkor fix {first.hex()[:7]}")
        assert ": opium 200 g." in uncounted_notes(stats)[0]
    assert not at("mia")("stats", by="substance", words="substance:heroin", twins=True)["uncounted"]


def test_a_node_that_serves_elsewhere_writes_down_who_reads_for_its_own_people(
    office: Office, at: Callable[[str], Asked]
) -> None:
    mine, node = at("mia"), office.key("node", "mia")
    sealed = office.seal(office.key("officer", "mia"), "record", encode_record("intel", {"narrative": WORD}))
    assert mine.found(WORD) == [sealed.hex()]
    entry = office.ledger.entry(sealed)
    assert entry is not None
    there = Space(entry.space or b"")
    *_, before = mine.reader.seal(there, "consultation", b"\x80", office.entropy)
    assert before.space == there
    office.act(office.key("mia"), Certify(node.public, "node", "node mia", "mia", "team", ()))
    assert mine.found(WORD) == [sealed.hex()], "what could be read stays readable"
    *_, after = mine.reader.seal(there, "consultation", b"\x80", office.entropy)
    own = definition([Grantee(office.key("mia").public, "team")])
    assert after.space == own.space(office.ledger.network_id)
    *_, again = mine.reader.seal(Space(b""), "search", b"\x80", office.entropy)
    assert again.space == after.space


def test_news_count_what_others_have_sealed(office: Office, at: Callable[[str], Asked]) -> None:
    mine, ours = at("mia"), office.key("officer", "mia")
    record = office.seal(ours, "record", encode_record("intel", {"narrative": WORD}))
    office.seal(ours, "step", encode_step(record, "comment", {"text": WORD}), record)
    office.seal(office.key("node", "mia"), "step", encode_step(record, "receipt", {"unit": "mia-1"}), record)
    counts = [mine("news", after=-1, by=key.public)["sealed"] for key in (ours, office.key("officer", "scc"))]
    assert counts == [0, 2]


def test_lists_hold_both_the_newest_first(office: Office, at: Callable[[str], Asked]) -> None:
    writer, mine, theirs = office.key("officer", "mia"), at("mia"), at("scc")
    ids = []
    for type_name in BOARDS.values():
        body = encode_record(type_name, type_schema(type_name)["examples"][0])
        plain = office.write(writer, [("record", body, ())])[0]
        ids.append((plain.hex(), office.seal(writer, "record", body).hex()))
    for (op, type_name), (plain, sealed) in zip(BOARDS.items(), ids, strict=True):
        rows = mine(op, type=type_name, all=True)["rows"]
        assert [(row["id"], row.get("sealed")) for row in rows] == [(sealed, True), (plain, None)], op
        hidden = theirs(op, type=type_name, all=True)
        assert ([row["id"] for row in hidden["rows"]], hidden["sealed_unread"]) == ([plain], len(BOARDS)), op
    assert mine("requests", due=True)["rows"][0]["open"]


def test_statistics_are_of_all_that_can_be_read(office: Office, at: Callable[[str], Asked], tmp_path: Path) -> None:
    (tmp_path / "open").mkdir()
    whole, writer = Office(tmp_path / "open"), office.key("officer", "mia")
    reports = [
        {"region": region, "seized_at": f"2026-0{number}-10T10:00:00Z", "items": [
            {"substance": drug, "amount": amount, "unit": unit}
        ]}
        for number, (region, drug, amount, unit) in enumerate([
            ("UZ-SU", "heroin", "2.5", "kg"), ("UZ-SU", "heroin", "40", "ampoule"), ("UZ-TK", "opium", "700.25", "g"),
            ("UZ-TK", "heroin", "0.75", "g"), ("UZ-SA", "cannabis", "3", "plant"),
        ], 1)
    ]  # fmt: skip
    for number, fields in enumerate(reports):
        body = encode_record("seizure", fields)
        whole.write(writer, [("record", body, ())])
        if number % 2:
            office.write(writer, [("record", body, ())])
        else:
            office.seal(writer, "record", body)
    mine, plain = at("mia"), Asked(whole, office.key("node", "mia"))
    for by in ("substance", "region", "month", "agency"):
        for words in ("", "heroin"):
            rows, plain_rows = (ask("stats", by=by, words=words)["rows"] for ask in (mine, plain))
            assert [row | {"sealed": None} for row in rows] == [row | {"sealed": None} for row in plain_rows]


def test_only_what_people_have_sealed_makes_a_search_incomplete(office: Office, at: Callable[[str], Asked]) -> None:
    def count_unread() -> list[int]:
        return [at("scc")(op, **fields)["sealed_unread"] for op, fields in (("find", {"words": WORD}), ("log", {}))]

    office.seal(office.key("node", "mia"), "consultation", b"a reading")
    assert count_unread() == [0, 1]
    office.seal(office.key("officer", "mia"), "record", encode_record("case", {"title": WORD}))
    assert count_unread() == [1, 2]


def test_a_sealed_operation_meets_a_plain_one(office: Office, at: Callable[[str], Asked]) -> None:
    place = {"point": {"latitude": "38.4", "longitude": "67.9"}, "radius_m": 2000}
    window = {"from": "2026-03-14T22:00:00Z", "to": "2026-03-15T06:00:00Z"}
    ours, other = (
        encode_record("operation", {"kind": "search", "lead_unit": unit, "area": place, "window": window})
        for unit in ("mia-1", "scc-1")
    )
    plain = office.write(office.key("officer", "scc"), [("record", other, ())])[0]
    sealed = office.seal(office.key("officer", "mia"), "record", ours)
    found = at("mia")("operations", all=True)
    assert found["answer"] == "conflict"
    assert [[met["id"] for met in row["meets"]] for row in found["rows"]] == [[plain.hex()], [sealed.hex()]]
    assert at("scc")("operations", all=True)["answer"] == "none"


def test_what_is_sealed_on_a_plain_record_shows_with_it(office: Office, at: Callable[[str], Asked]) -> None:
    writer, mine, theirs = office.key("officer", "mia"), at("mia"), at("scc")
    one, two = office.write(writer, [("record", encode_record("case", {"title": f"ish {n}"}), ()) for n in (1, 2)])
    office.seal(writer, "step", encode_step(one, "comment", {"text": WORD}), one)
    office.seal(writer, "step", encode_step(one, "link", {"to": two.hex(), "relation": "related"}), one)
    added = office.seal(writer, "step", encode_step(one, "tag", {"add": ["yashirin", "keyin"]}), one)
    office.seal(writer, "step", encode_step(one, "tag", {"remove": ["keyin"]}), one, added)
    record = encode_record("intel", {"narrative": "x", "links": [{"to": one.hex(), "relation": "about"}]})
    naming = office.seal(writer, "record", record)
    shown = mine("show", prefix=one.hex())
    assert shown["steps"][0]["fields"] == {"text": WORD}
    assert [(link["to"], link["by"]) for link in shown["links"]] == [(two.hex(), ["mia"])]
    assert shown["tags"] == ["yashirin"]
    assert [link["from"] for link in shown["linked_from"]] == [naming.hex()]
    assert len(mine("history", prefix=one.hex())["history"]) == 5
    assert [hit["record"] for hit in mine("find", words=WORD)["hits"]] == [one.hex()]
    hidden = theirs("show", prefix=one.hex())
    assert (hidden["steps"], hidden["tags"], hidden["links"], hidden["linked_from"]) == ([], [], [], [])
    assert theirs.found(WORD) == []


def test_all_readers_of_a_record_read_the_same_whatever_some_are_told_besides(
    office: Office, at: Callable[[str], Asked]
) -> None:
    writer, mine, theirs = office.key("officer", "mia"), at("mia"), at("scc")
    record = office.seal(writer, "record", encode_record("seizure", {"place": "Denov"}), to=("mia", "scc"))
    assert theirs.found("Denov") == mine.found("Denov") == [record.hex()]
    for changes in ({"place": WORD}, {"region": "UZ-SU"}):
        apart = office.seal(writer, "step", encode_step(record, "amend", {"set": changes}), record)  # for mia alone
    office.seal(writer, "step", encode_step(record, "tag", {"add": ["ikkalasi"]}), record, to=("mia", "scc"))
    for asked in (mine, theirs, at("mia")):  # the last one opens all of it at once
        shown = asked("show", prefix=record.hex())
        assert (shown["fields"], shown["tags"], shown["conflicts"]) == ({"place": "Denov"}, ["ikkalasi"], {})
    assert [row["state"] for row in mine("history", prefix=record.hex())["history"]] == ["", "apart", "apart", ""]
    assert apart.hex() in [step["id"] for step in mine("show", prefix=record.hex())["steps"]]


def test_a_newcomer_reads_what_was_there_once_a_node_gives_it_keys(office: Office, at: Callable[[str], Asked]) -> None:
    writer, mine = office.key("officer", "mia"), at("mia")
    records = [office.seal(writer, "record", encode_record("case", {"title": f"{WORD} {n}"})) for n in range(3)]
    laptop = office.join("mia", "node", "laptop")
    new = Asked(office, laptop)
    assert (new.found(WORD), new("find", words=WORD)["sealed_unread"]) == ([], 3)
    office.follow(mine.reader)
    assert [row["name"] for row in mine.reader.lacking()] == ["node mia laptop"]
    later = office.seal(writer, "record", encode_record("case", {"title": f"{WORD} 4"}), to=("mia", "scc"))
    for now_ms in (0, 60_000):
        office.follow(mine.reader)
        drafts, _ = mine.reader.help(now_ms, office.entropy)
        if drafts:
            office.sign(office.key("node", "mia"), [tuple(draft) for draft in drafts])
    assert new.found(WORD) == [known.hex() for known in (later, *records[::-1])]
    assert mine.reader.lacking() == []


def test_what_counts_no_longer_is_no_longer_counted(office: Office, at: Callable[[str], Asked]) -> None:
    thief, mine = office.join("mia", "officer", "thief"), at("mia")
    good = office.seal(thief, "record", encode_record("case", {"title": WORD}))
    bad = office.seal(thief, "record", encode_record("case", {"title": WORD}))
    assert mine.found(WORD) == [bad.hex(), good.hex()]
    office.act(office.key("mia"), Revoke(thief.public, office.ledger.entry(good).seq, good, "lost"))
    hits = mine("find", words=WORD)["hits"]
    assert [(hit["id"], hit["status"]) for hit in hits] == [(bad.hex(), "void"), (good.hex(), "ok")]
    assert [row["id"] for row in mine("records", type="case")["rows"]] == [good.hex()]
    told = joined_status(ledger_status(mine.desk), mine.reader.status())
    assert (told["records"], told["types"], told["sealed_unread"]) == (1, {"case": 1}, 0)


def test_marked_records_are_hidden_from_who_says_no_purpose(office: Office, at: Callable[[str], Asked]) -> None:
    fields = {"narrative": WORD, "handling": {"tlp": "AMBER+STRICT"}}
    office.seal(office.key("officer", "mia"), "record", encode_record("intel", fields))
    mine = at("mia")
    found = mine.desk.disclose({"op": "find"}, mine("find", words="type:intel"))
    [hit] = found["hits"]
    assert (hit["masked"], hit["fields"], hit["sealed"]) == (True, {}, True)


def test_a_body_that_comes_late_is_read_then(office: Office, at: Callable[[str], Asked]) -> None:
    writer, mine = office.key("officer", "mia"), at("mia")
    office.seal(writer, "record", encode_record("case", {"title": "birinchi"}))
    with office.ledger.storage.write() as txn:  # as a relay hands it on that keeps the body back
        place = PLACE.pack(office.ledger.log(writer.public).number, office.ledger.log(writer.public).size - 1)
        whole = txn.get("rows", place)
        txn.put("rows", place, whole[:32] + stripped(whole[32:]))
    assert (mine.found("birinchi"), mine("find", words="birinchi")["sealed_unread"]) == ([], 1)
    with office.ledger.storage.write() as txn:
        txn.put("rows", place, whole)
    assert len(mine.found("birinchi")) == 1
    assert mine("find", words="birinchi")["sealed_unread"] == 0


def test_who_stops_waiting_for_an_answer_spoils_no_other(office: Office) -> None:
    """The daemon and its indexer: a question is given up, another asked, and then the indexer ends."""
    office.seal(office.key("officer", "mia"), "record", encode_record("case", {"title": WORD}))
    while office.projection.catch_up(office.ledger):
        continue
    ours, theirs = socketpair()
    may_answer = Event()

    def answer() -> None:
        answering = SealedQuestionHandler(theirs.detach(), office.projection, Follower(office.ledger.storage))
        may_answer.wait()
        with suppress(EOFError):
            while True:
                wait_readable([answering])
                answering.answer_waiting()
        answering._stream.close()

    async def ask() -> None:
        asking = IndexerChannel(ours, office.key("node", "mia"))
        await asking.start()
        with trio.move_on_after(0.01) as given_up:
            await asking.ask({"op": "read", "question": {"op": "find", "words": "boshqa"}})
        assert given_up.cancelled_caught
        may_answer.set()
        found = await asking.ask({"op": "read", "question": {"op": "find", "words": WORD}})
        assert len(found["answer"]["hits"]) == 1
        with pytest.raises(UsageError, match="statistics can be grouped by"):
            await asking.ask({"op": "read", "question": {"op": "stats", "by": "nothing"}})
        ours.shutdown(SHUT_WR)
        with pytest.raises(BusyError):
            await asking.ask({"op": "status"})

    answering = Thread(target=answer)
    answering.start()
    with ours:
        trio.run(ask)
    answering.join(HANGS_S)
    assert not answering.is_alive()


def test_who_erases_a_record_learns_which_sealed_steps_go_with_it(office: Office, at: Callable[[str], Asked]) -> None:
    writer, other = office.key("officer", "mia"), office.key("officer", "scc")
    both = ("mia", "scc")
    sealed = office.seal(writer, "record", encode_record("case", {"title": WORD}), to=both)
    plain = office.write(writer, [("record", encode_record("case", {"title": "open"}), ())])[0]
    said_on: dict[EntryId, EntryId] = {}
    for record in (sealed, plain):
        said = [
            {"id": office.seal(by, "step", encode_step(record, "comment", {"text": WORD}), record, to=both).hex(),
             "agency": agency}
            for by, agency in ((writer, "mia"), (other, "scc"))
        ]  # fmt: skip
        said_on[record] = EntryId(bytes.fromhex(said[0]["id"]))
        assert at("mia")("erasure", prefix=record.hex())["sealed_steps"] == said
    mine = said_on[sealed]
    body = encode_erasure(Erasure(tuple(sorted((sealed, mine))), "court", "decision 17"))
    office.sign(office.key("mia"), [("erasure", None, body)])  # now nobody opens them, and the second key must know
    found = at("mia")("erasure", prefix=sealed.hex())["sealed_steps"]
    assert [step["agency"] for step in found] == ["mia", "scc"]
    assert found[0]["id"] == mine.hex()


def test_an_erasure_decrypts_nothing_again(office: Office, monkeypatch: pytest.MonkeyPatch) -> None:
    writer, reader = office.key("officer", "mia"), SealedReader(office.key("node", "mia"), office.projection)
    kept, closed = (office.seal(writer, "record", encode_record("case", {"title": WORD})) for _ in range(2))
    plain = office.write(writer, [("record", encode_record("case", {"title": "open"}), ())])[0]

    def follow(entry: EntryId, ground: str | None) -> tuple[object, set[EntryId]]:
        office.sign(office.key("mia"), [("erasure", None, encode_erasure(Erasure((entry,), ground, "decision 17")))])
        while office.projection.catch_up(office.ledger) or reader.follow(office.ledger):
            continue
        return reader._index, set(reader._index.records.items)

    before = follow(plain, "court")
    assert follow(plain, None) == before  # the very same index
    with monkeypatch.context() as patch:
        patch.setattr(type(reader._index), "decrypt", None)
        assert follow(closed, "court")[1] == {kept}
    assert follow(closed, None)[1] == {kept, closed}


def test_an_erased_text_leaves_the_memory_of_its_readers(office: Office, at: Callable[[str], Asked]) -> None:
    mine, writer = at("mia"), office.key("officer", "mia")
    kept, gone = (office.seal(writer, "record", encode_record("case", {"title": WORD})) for _ in range(2))
    assert mine.found(WORD) == [gone.hex(), kept.hex()]
    body = encode_erasure(Erasure((gone,), "court", "decision 17"))
    office.sign(office.key("mia"), [("erasure", None, body)])  # one key closes it, another lets it go
    assert mine.found(WORD) == [kept.hex()]
    admin = office.key("admin", "mia")
    office.act(office.key("mia"), Certify(admin.public, "admin", "admin of mia", "mia", "", ()))
    office.sign(admin, [("erasure", None, body)])
    assert mine.found(WORD) == [kept.hex()]
    entry = office.ledger.entry(gone)
    assert entry is not None
    assert entry.body is None


@pytest.mark.parametrize(
    "place", ["ledger.entries.ledger.Ledger.kept", "ledger.entries.ledger.Ledger.arrived",
              "ledger.search.sqlite.projection._insert", "ledger.search.sqlite.projection._store"],
)  # fmt: skip
def test_what_cannot_be_read_for_a_moment_is_opened_afterwards(
    office: Office, monkeypatch: pytest.MonkeyPatch, place: str
) -> None:
    writer, reader = office.key("officer", "mia"), SealedReader(office.key("node", "mia"), office.projection)
    sealed, again = list[EntryId](), list[int]()
    for fails_at in range(4):
        sealed.append(office.seal(writer, "record", encode_record("intel", {"narrative": f"{WORD} {fails_at}"})))
        office.seal(writer, "step", encode_step(sealed[-1], "comment", {"text": "ikkinchi"}), sealed[-1])
        office.seal(writer, "step", encode_step(sealed[-1], "amend", {"set": {"report_no": "7"}}), sealed[-1])
        while office.projection.catch_up(office.ledger):
            continue
        calls = iter(range(100))
        with monkeypatch.context() as patch:
            real = resolve_name(place)

            def once(*args: object, **named: object) -> object:
                if next(calls) == fails_at:  # noqa: B023
                    raise StorageError("the disk was slow")
                return real(*args, **named)  # noqa: B023

            patch.setattr(place, once)
            for _ in range(10):
                try:
                    reader.follow(office.ledger)
                except StorageError:
                    again.append(fails_at)
        hits = reader.answer({"op": "find", "words": WORD})["answer"]["hits"]
        assert [hit["id"] for hit in hits] == [one.hex() for one in reversed(sealed)]
        assert [hit["id"] for hit in reader.answer({"op": "find", "words": "ikkinchi"})["answer"]["hits"]] != []
    assert again, "nothing failed"


def test_a_running_node_closes_what_is_open_when_another_agency_joins_its_team(office: Office) -> None:
    node, writer, guest = office.key("node", "mia"), office.key("officer", "mia"), office.key("officer", "scc")
    ours = office.seal(writer, "record", encode_record("case", {"title": WORD}))
    both = office.seal(writer, "record", encode_record("case", {"title": WORD}), to=("mia", "scc"))
    office.act(office.key("mia"), Certify(node.public, "node", "node mia", "mia", "team", ()))
    asked = Asked(office, node)
    assert asked.found(WORD) == [both.hex(), ours.hex()]
    office.act(office.key("scc"), Certify(guest.public, "officer", "officer scc", "scc", "team", ("officer",)))
    assert (asked.found(WORD), asked("find", words=WORD)["sealed_unread"]) == ([both.hex()], 1)


def test_a_running_node_hides_what_is_withdrawn_until_that_is_undone(
    office: Office, at: Callable[[str], Asked]
) -> None:
    writer, mine, theirs, both = office.key("officer", "mia"), at("mia"), at("scc"), ("mia", "scc")
    record = office.seal(writer, "record", encode_record("case", {"title": WORD}), to=both)
    assert theirs.found(WORD) == [record.hex()]
    step = office.seal(writer, "step", encode_step(record, "retract", {"reason": "x", "hide": True}), record, to=both)
    assert (theirs.found(WORD), mine.found(WORD)) == ([], [record.hex()])
    office.seal(writer, "step", encode_step(record, "retract", {"undo": True}), record, step, to=both)
    assert theirs.found(WORD) == [record.hex()]


def test_record_is_news_once_when_its_key_comes_after_the_last_look(
    office: Office, at: Callable[[str], Asked], tmp_path: Path
) -> None:
    record = office.seal(office.key("officer", "mia"), "record", encode_record("case", {"title": WORD}))
    key = office.join("mia", "node", "new")
    new, helper = Asked(office, key), at("mia").reader
    node = SimpleNamespace(ask=lambda op, **f: new.reader.for_officer(f["key"]) if op == "unread_for" else new(op, **f))
    node.own_entries = None
    node.coverage = Coverage()
    home = SimpleNamespace(exercise=False, of_account=tmp_path.joinpath, searches_path=tmp_path / "searches")
    session = SimpleNamespace(own_key=lambda: None, purpose=dict, home=home, memory=SessionMemory())
    status = {"node": {"key": key.public.hex(), "unit": "mia-1", "agency": "mia"}}

    def look() -> list[str]:
        office.follow(new.reader)
        inbox = load_inbox(session, node, status)
        mark_read(session, status, inbox)
        return [row["id"] for row in inbox.others]

    assert look() == look() == []
    for now_ms in (0, 60_000, 120_000):
        office.follow(helper)
        if drafts := helper.help(now_ms, office.entropy)[0]:
            office.sign(office.key("node", "mia"), [tuple(draft) for draft in drafts])
    assert (look(), look()) == ([record.hex()], [])


def test_brief_news_counts_sealed_records_instead_of_listing_them_all(
    office: Office, at: Callable[[str], Asked]
) -> None:
    mine, writer = at("mia"), office.key("officer", "mia")
    office.seal(writer, "record", encode_record("case", {"title": "old"}))
    start = mine("news")["cursor"]
    office.write(writer, [("record", encode_record("case", {"title": str(number)}), ()) for number in range(5)])
    sealed = [office.seal(writer, "record", encode_record("case", {"title": str(number)})) for number in range(9)]
    whole, brief = mine("news", after=start), mine("news", after=start, brief=True, limit=2)
    assert brief["rows"][:2] == whole["rows"][:2]
    assert [row["id"] for row in brief["rows"] if row.get("sealed")] == [sealed[-1].hex(), sealed[-2].hex()]
    assert [(group["type"], group["count"]) for group in brief["groups"]] == [("case", 10)]
    assert brief["total"] == whole["total"] == 14


@pytest.mark.parametrize(
    ("op", "fields", "rows"),
    [("stats", {"by": "substance"}, "rows"), ("find", {}, "hits"), ("match_table", {}, "matches")],
)
def test_word_in_a_sealed_comment_selects_its_plain_seizure_for_readers_alone(office, at, op, fields, rows) -> None:
    writer, body = office.key("officer", "mia"), encode_record("seizure", type_schema("seizure")["examples"][0])
    (seizure,) = office.write(writer, [("record", body, ())])
    office.seal(writer, "step", encode_step(seizure, "comment", {"text": WORD}), seizure)
    assert at("mia").in_two_rounds(op, words=WORD, **fields)[rows]
    assert not at("scc").in_two_rounds(op, words=WORD, **fields)[rows]
