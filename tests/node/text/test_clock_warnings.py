"""Clocks: a wrong one is noticed before anything is signed by it, and one that was wrong does not stay wrong."""

from contextlib import closing
from pathlib import Path

import pytest

from keys.errors import ClockError, FormatError
from keys.signing import SigningKey
from ledger.entries.clock_check import ClockWarning, find_clock_problem
from ledger.entries.ledger import Ledger, create, load
from ledger.records.field_values import HOUR_MS
from ledger.search.sqlite.projection import Projection
from ledger.storage.lmdb_store import open_lmdb
from node.requests.router import RequestRouter
from node.requests.status.clocks import clock_view
from node.text.clock_warnings import check_clock, check_founding_date, clock_rows
from protocol.acts import Certify, encode_act
from protocol.body import encode_record, encode_step, parse_record, parse_step, time_of, with_time, written_ms
from protocol.codec import decode, encode
from protocol.entry import EntryId, Place
from protocol.frame import Draft, dated, sign_run
from protocol.limits import BODY_BYTES_MAX, CLOCK_FIRST_MS
from sim.machines.disk import MemoryStorage
from sim.machines.founding import START_WALL_MS, found, key_of
from tests.support.cluster import Cluster

NAME = "clock tests"
DAY = 24 * HOUR_MS
T = START_WALL_MS + 100 * DAY  # what time it is
AHEAD = T + 400 * DAY  # what the wrong clock said
PEOPLE = ("scc", "mia", "sss")


def officer(agency: str, number: int = 0) -> SigningKey:
    return key_of(NAME, agency, "officer", number)


def node(agency: str) -> SigningKey:
    return key_of(NAME, agency, "node")


def write(ledger: Ledger, signer: SigningKey, drafts: list[Draft], now_ms: int) -> list[EntryId]:
    """As every writer of this program does: the log does not go back, the entries say when they were written."""
    log = ledger.log(signer.public)
    header_ms = max(now_ms, log.time_ms if log is not None else 0)
    place = Place(signer.public, log.size if log is not None else 0, log.id if log is not None else None)
    run, ids = sign_run(signer, ledger.network_id, place, dated(drafts, now_ms, header_ms), header_ms)
    result = ledger.commit([(run,)])
    assert result.outcomes[0].refused is None
    ledger.apply(result)
    return ids


def record(type_name: str = "case", **fields: object) -> list[Draft]:
    return [("record", encode_record(type_name, fields or {"title": "konvoy"}), ())]


@pytest.fixture
def ledger() -> Ledger:
    """Three agencies that certified two officers and a node each, 100 days ago."""
    made = create(MemoryStorage(), found(NAME))
    for agency in PEOPLE:
        acts = [Certify(officer(agency, n).public, "officer", f"{agency} {n}", agency, agency, ()) for n in range(2)]
        acts.append(Certify(node(agency).public, "node", f"{agency}-hq", agency, agency, ()))
        write(made, key_of(NAME, agency), [("act", encode_act(act), ()) for act in acts], START_WALL_MS)
    return made


# -- before it is signed --------------------------------------------------------------------------


def test_right_clock_is_not_doubted(ledger: Ledger) -> None:
    for agency in PEOPLE:
        write(ledger, officer(agency), record(), T - DAY)
    assert find_clock_problem(ledger, officer("scc").public, T) is None


def test_who_writes_first_has_only_the_charter_to_go_by() -> None:
    empty = create(MemoryStorage(), found(NAME))
    assert find_clock_problem(empty, key_of(NAME, "scc").public, START_WALL_MS) is None
    assert find_clock_problem(empty, key_of(NAME, "scc").public, T) == ClockWarning("quiet", START_WALL_MS, wrong=False)


def test_clock_from_before_the_founding_is_wrong_for_everybody(ledger: Ledger) -> None:
    found_ = find_clock_problem(ledger, officer("scc").public, 100_000_000)
    assert found_ == ClockWarning("charter", START_WALL_MS, wrong=True)
    assert found_.sure


def test_clock_behind_what_several_agencies_wrote_is_wrong(ledger: Ledger) -> None:
    for agency in PEOPLE:
        write(ledger, officer(agency), record(), T)
    me = officer("scc", 1).public
    assert find_clock_problem(ledger, me, T - 20 * DAY) == ClockWarning("others", T, wrong=True)
    assert find_clock_problem(ledger, me, T - 3 * HOUR_MS) == ClockWarning("others", T, wrong=False)
    assert find_clock_problem(ledger, me, T - HOUR_MS // 2) is None


def test_one_agency_that_dates_ahead_moves_nobodys_clock(ledger: Ledger) -> None:
    for agency in PEOPLE:
        write(ledger, officer(agency), record(), T)
    for number in range(20):
        liar = key_of(NAME, "liar", number)
        act = Certify(liar.public, "officer", f"liar {number}", "mia", "mia", ())
        write(ledger, key_of(NAME, "mia"), [("act", encode_act(act), ())], AHEAD)
        write(ledger, liar, record(), AHEAD)
    assert find_clock_problem(ledger, officer("scc", 1).public, T + HOUR_MS) is None
    assert find_clock_problem(ledger, node("sss").public, T + HOUR_MS) is None
    ahead = find_clock_problem(ledger, officer("scc", 1).public, AHEAD)  # nor does it make a wrong one look right
    assert ahead is not None
    assert ahead.wrong


def test_ledger_that_was_silent_for_months_is_still_written(ledger: Ledger) -> None:
    for agency in PEOPLE:
        write(ledger, officer(agency), record(), T)
    for months in (2, 6, 11):
        assert find_clock_problem(ledger, node("scc").public, T + 30 * months * DAY + DAY) == ClockWarning(
            "quiet", T, wrong=False
        )
    year_later = find_clock_problem(ledger, node("scc").public, T + 400 * DAY)
    assert year_later == ClockWarning("quiet", T, wrong=True)
    for agency in ("mia", "sss"):  # what others write shows that the time has passed
        write(ledger, officer(agency), record(), T + 400 * DAY)
    assert find_clock_problem(ledger, node("scc").public, T + 400 * DAY) is None


def test_own_log_that_ran_ahead_is_no_reason_where_others_wrote_lately(ledger: Ledger) -> None:
    write(ledger, officer("scc"), record(), T + 40 * DAY)
    alone = find_clock_problem(ledger, officer("scc").public, T)
    assert alone == ClockWarning("own", T + 40 * DAY, wrong=True)
    assert not alone.sure  # a node, which can ask nobody, goes on
    write(ledger, officer("mia"), record(), T)
    assert find_clock_problem(ledger, officer("scc").public, T) is None


def test_date_a_year_after_all_others_is_the_wrong_one_itself(ledger: Ledger) -> None:
    write(ledger, officer("scc"), record(), AHEAD)
    assert find_clock_problem(ledger, officer("scc").public, T) == ClockWarning("own", AHEAD, wrong=False)


def test_ledger_founded_by_a_clock_without_a_date_is_written_as_ever(tmp_path: Path) -> None:
    cluster = Cluster.found(tmp_path, 1, 1)
    with closing(open_lmdb(cluster.nodes[0].home.store_path)) as storage:
        old = load(storage)
        assert old.charter.founded_ms == 1
        assert find_clock_problem(old, cluster.officers[0].public, T) is None


def test_who_insisted_once_need_not_again(ledger: Ledger) -> None:
    write(ledger, officer("scc"), record(), T + 40 * DAY)
    assert find_clock_problem(ledger, officer("scc").public, T) is not None
    write(ledger, officer("scc"), record(), T)
    later = find_clock_problem(ledger, officer("scc").public, T + HOUR_MS)
    assert later is None or not later.wrong


def test_certificate_that_is_later_than_the_clock(ledger: Ledger) -> None:
    new = key_of(NAME, "new")
    act = Certify(new.public, "officer", "new", "scc", "scc", ())
    write(ledger, key_of(NAME, "scc"), [("act", encode_act(act), ())], T)
    found_ = find_clock_problem(ledger, new.public, START_WALL_MS + 40 * DAY)
    assert found_ == ClockWarning("certificate", T, wrong=True)


def test_person_is_told_both_times_and_may_insist(capsys: pytest.CaptureFixture[str]) -> None:
    wrong = {"why": "charter", "known_ms": START_WALL_MS, "wrong": True}
    with pytest.raises(ClockError, match=r"1970-01-0.*2026-01-01.*--clock-is-right"):
        check_clock(wrong, 100_000_000, insisted=False)
    check_clock(wrong, 100_000_000, insisted=True)
    check_clock(None, 100_000_000, insisted=False)
    assert capsys.readouterr().err == ""
    check_clock(wrong | {"why": "quiet", "wrong": False}, T, insisted=False)
    assert "2026-04-11" in capsys.readouterr().err


def test_charter_is_held_to_the_clock_of_each_who_signs_it() -> None:
    check_founding_date(T, T + 90 * DAY, insisted=False)
    with pytest.raises(ClockError, match="this charter is dated"):
        check_founding_date(T + 2 * DAY, T, insisted=False)
    with pytest.raises(ClockError, match="which is too early to be correct"):
        check_founding_date(CLOCK_FIRST_MS - 1, T, insisted=False)
    check_founding_date(T + 2 * DAY, T, insisted=True)


# -- what the bodies say --------------------------------------------------------------------------


def test_time_stands_beside_the_fields_and_counts_where_it_is_earlier() -> None:
    body = with_time(encode_record("case", {"title": "x"}), T)
    assert decode(body, size_max=BODY_BYTES_MAX) == {"fields": {"title": "x"}, "time_ms": T, "type": "case"}
    said = parse_record(body)
    assert (said.type, said.fields, said.time_ms) == ("case", {"title": "x"}, T)
    assert parse_step(with_time(encode_step(EntryId(bytes(32)), "ack", {}), T)).time_ms == T
    assert written_ms(T, AHEAD) == T
    assert written_ms(T, T - 1) == T - 1
    assert written_ms(None, T) == T


@pytest.mark.parametrize("value", [-1, 2**53, "2026", True, None, [], b""])
def test_what_is_no_time_is_ignored(value: object) -> None:
    assert parse_record(encode({"fields": {}, "time_ms": value, "type": "case"})).time_ms is None  # type: ignore[dict-item]


def test_drafts_say_nothing_of_time_where_the_log_is_not_ahead() -> None:
    drafts = record()
    assert dated(drafts, T, T + 30_000) == drafts
    assert dated(drafts, T, AHEAD) != drafts
    odd: list[Draft] = [("record", b"no map", ()), ("act", b"\x80", ()), ("record", bytes(BODY_BYTES_MAX), ())]
    assert dated(odd, T, AHEAD) == odd


def test_body_that_is_full_keeps_its_logs_date() -> None:
    with pytest.raises(FormatError):
        with_time(encode_record("case", {"title": "x" * (BODY_BYTES_MAX - 40)}), T)


# -- what is shown, found and timed ---------------------------------------------------------------


@pytest.fixture
def desk(ledger: Ledger, tmp_path: Path) -> RequestRouter:
    """The node of scc and an officer of mia signed by a clock that was 400 days ahead; then it was set."""
    write(ledger, officer("mia"), record(title="wrong"), AHEAD)
    write(ledger, node("scc"), [("address", encode({"addresses": []}), ())], AHEAD)
    [asked] = write(ledger, officer("mia"), record("rfi", to=["scc"], question="who?", urgency="urgent"), T)
    write(ledger, node("scc"), [("step", encode_step(asked, "receipt", {"unit": "scc"}), (asked,))], T + HOUR_MS)
    comment = encode_step(asked, "comment", {"text": "soon"})
    write(ledger, officer("mia"), [("step", comment, (asked,))], T + 2 * HOUR_MS)
    projection = Projection(tmp_path / "search.db")
    while projection.catch_up(ledger, 3):
        continue
    made = RequestRouter(ledger, projection, node("scc").public, clock=lambda: T + 3 * HOUR_MS)
    made.asked = asked  # type: ignore[attr-defined]
    return made


def rows(answer: object, name: str) -> list[dict[str, object]]:
    assert isinstance(answer, dict)
    return answer[name]


def test_find_goes_by_when_it_was_written(desk: RequestRouter) -> None:
    def types(words: str) -> list[object]:
        return [hit["type"] for hit in rows(desk.answer({"op": "find", "words": words}), "hits")]

    assert types("who until:2026-04-12") == ["rfi"]
    assert types("type:rfi since:2026-04-10") == ["rfi"]
    assert types("type:rfi since:2026-04-13") == []
    assert types("status:overdue") == []


def test_request_is_timed_by_when_it_was_received(desk: RequestRouter) -> None:
    [row] = rows(desk.answer({"op": "requests"}), "rows")
    assert row["time_ms"] == T
    [unit] = row["units"]  # type: ignore[misc]
    assert (unit["received_ms"], unit["due_ms"]) == (T + HOUR_MS, T + 9 * HOUR_MS)  # type: ignore[index]


def test_history_log_and_show_name_both_times(desk: RequestRouter) -> None:
    asked = desk.asked.hex()  # type: ignore[attr-defined]
    history = rows(desk.answer({"op": "history", "prefix": asked}), "history")
    assert [(row["step"], row["time_ms"]) for row in history] == [
        ("created", T), ("receipt", T + HOUR_MS), ("comment", T + 2 * HOUR_MS)
    ]  # fmt: skip
    shown = desk.answer({"op": "show", "prefix": asked})
    assert isinstance(shown, dict)
    assert (shown["time_ms"], shown["header_ms"]) == (T, AHEAD)
    entries = rows(desk.answer({"op": "log", "limit": 3, "newest": True}), "entries")
    assert [entry["time_ms"] for entry in entries] == [T, T + HOUR_MS, T + 2 * HOUR_MS]
    assert all(entry["header_ms"] == AHEAD for entry in entries)


def test_time_of_an_entry_is_that_of_its_body(desk: RequestRouter) -> None:
    entry = desk.ledger.entry(desk.asked)  # type: ignore[attr-defined]
    assert entry is not None
    assert (time_of(entry), entry.time_ms) == (T, AHEAD)


# -- whose clock it is ----------------------------------------------------------------------------


def told(ledger: Ledger, now_ms: int, linked: dict[str, int | None]) -> list[str]:
    peers = {node(agency).public: off for agency, off in linked.items()}
    return [text for _, text in clock_rows({"clock": clock_view(ledger, node("scc").public, now_ms, peers)})]


def test_status_names_the_machine_whose_clock_is_off(ledger: Ledger) -> None:
    for agency in PEOPLE:
        write(ledger, officer(agency), record(), T)
    assert told(ledger, T, {"mia": 0, "sss": -1000}) == []
    ahead, behind = told(ledger, T, {"mia": 5 * HOUR_MS, "sss": None}), told(ledger, T, {"mia": -2 * DAY, "sss": 0})
    assert ahead == ["the clock of mia-hq is 5 h 0 min ahead of this machine's"]
    assert behind == ["the clock of mia-hq is 2 d 0 h behind this machine's"]
    own = told(ledger, T + 5 * HOUR_MS, {"mia": -5 * HOUR_MS, "sss": -5 * HOUR_MS})
    assert own[0] == "this machine's clock is 5 h 0 min ahead of the connected nodes"
    [wrong] = told(ledger, T + 400 * DAY, {"mia": -400 * DAY, "sss": -400 * DAY})
    assert "this node signs nothing until the clock is corrected" in wrong


def test_status_names_a_log_that_stays_ahead_after_the_clock_was_set(ledger: Ledger) -> None:
    for agency in PEOPLE:
        write(ledger, officer(agency), record(), T)
    write(ledger, node("mia"), [("address", encode({"addresses": []}), ())], T + 40 * DAY)
    assert told(ledger, T, {}) == ["mia-hq dates its entries 40 d 0 h in the future"]
    [line] = told(ledger, T, {"mia": 0})
    assert "hamkor rekey" in line
