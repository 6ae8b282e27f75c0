"""What was known: reading commands on what another node attested, typed at a home, with and without its daemon."""

import json
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest

from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from protocol.acts import Certify, encode_act
from protocol.frame import sign_run
from tests.support.cluster import seeded
from tests.support.erasures import certify_chiefs
from tests.support.office import SEIZURE
from tests.support.past import DAY_MS, FIRST_MS, Past

pytestmark = pytest.mark.live


@pytest.fixture(scope="module")
def past(tmp_path_factory: pytest.TempPathFactory) -> Past:
    return Past(tmp_path_factory.mktemp("past"))


@pytest.fixture(params=["stopped", "running"])
def anyhow(request: pytest.FixtureRequest, past: Past) -> Iterator[Past]:
    """With the daemon of the home, and without."""
    node = past.office.nodes[0]
    if request.param == "running":
        past.office.cluster.start([node], linked=False)
    yield past
    node.kill() if request.param == "running" else None


def hits(out: str) -> dict[str, Any]:
    return {hit["id"]: hit for hit in json.loads(out)["hits"]}


@pytest.mark.medium
def test_find_shows_what_was_known_then_and_says_when_that_was(anyhow: Past) -> None:
    out = anyhow.ok("node-1", anyhow.first[:12], "find", "type:seizure")
    head, *lines = out.splitlines()
    assert anyhow.first[:7] in head
    assert "node-1 (mia/unit-1)" in head
    assert "2026-03-01" in head
    assert len(lines) == 2
    found = hits(
        anyhow.ok("unit-1", "2026-03-02T04:59", "find", "type:seizure", "--json")
    )  # in Tashkent; a minute before
    assert set(found) == {anyhow.early, anyhow.secret}
    assert found[anyhow.early]["fields"]["place"] == "Early yard"
    later = hits(anyhow.ok("unit-1", "2026-03-02", "find", "type:seizure", "--json"))
    assert set(later) == {anyhow.early, anyhow.secret, anyhow.late}
    assert later[anyhow.early]["fields"]["place"] == "Moved yard"


@pytest.mark.medium
def test_show_history_and_statistics_are_of_then(anyhow: Past) -> None:
    assert "Early yard" in anyhow.ok("node-1", anyhow.first, "show", anyhow.early)
    assert "Moved yard" not in anyhow.ok("node-1", anyhow.first, "history", anyhow.early)
    assert "Moved yard" in anyhow.ok("node-1", anyhow.second, "history", anyhow.early)
    for moment, count in ((anyhow.first, 1), (anyhow.second, 2)):  # and one that is marked
        assert (
            json.loads(anyhow.ok("node-1", moment, "stats", "--json", "--allow=without-marked"))["rows"][0]["count"]
            == count
        )
        counted = json.loads(anyhow.ok("node-1", moment, "stats", "--json", "--why", "yearly"))
        assert counted["rows"][0]["count"] == count + 1
    status, _, err = anyhow.run("node-1", anyhow.first, "show", anyhow.late)
    assert (status, "nothing on record here" in err) == (1, True)


@pytest.mark.medium
def test_marked_records_of_then_are_read_for_a_purpose_that_the_home_itself_notes(anyhow: Past) -> None:
    assert "Secret" not in anyhow.ok("node-1", anyhow.first, "find", "heroin")
    status, out, err = anyhow.run("node-1", anyhow.first, "show", anyhow.secret)
    assert (status, "--why" in err, "Secret" in out) == (2, True, False)
    before = readings(anyhow)
    copy = anyhow.copies / anyhow.first
    assert "hamkor as-of" in anyhow.office.run(0, "--home", copy, "show", anyhow.secret, "--why", "unseen")[2]
    assert "Secret yard" in anyhow.ok("node-1", anyhow.first, "show", anyhow.secret, "--why", "court 12")
    after = readings(anyhow)
    assert len(after) == len(before) + 1
    assert {"why": "court 12", "command": "as-of show"}.items() <= after[0].items()


@pytest.mark.medium
def test_what_is_marked_now_needs_a_purpose_also_where_it_was_open_then(past: Past) -> None:
    record = past.office.write(0, *SEIZURE, "place=Open yard", by=0)
    then = past.attest(FIRST_MS + 7 * DAY_MS // 4)
    assert "Open yard" in past.ok("node-1", then, "show", record)
    past.office.ok(0, "fix", record, "handling.tlp=AMBER", by=0)
    assert "AMBER" in past.run("node-1", then, "show", record)[2]
    assert "Open yard" not in past.ok("node-1", then, "find", "heroin") + past.ok("node-1", then, "history", past.early)
    assert "Open yard" in past.ok("node-1", then, "show", record, "--why", "case 9")


@pytest.mark.medium
def test_proof_of_a_marked_record_is_written_for_a_purpose_only(past: Past, tmp_path: Path) -> None:
    words = ("prove", past.secret, "-o", tmp_path / "proof.html", "--partial")
    status, _, err = past.office.run(0, *words)
    assert (status, "AMBER" in err, (tmp_path / "proof.html").exists()) == (2, True, False)
    past.office.ok(0, *words, "--why", "for the court")
    page = (tmp_path / "proof.html").read_text()
    assert ("Secret yard" in page, "TLP:AMBER" in page) == (True, True)
    assert {"why": "for the court", "command": "prove"}.items() <= readings(past)[0].items()


def readings(past: Past) -> list[dict[str, Any]]:
    """Those of the secret record, the newest first, written and waiting."""
    answer = json.loads(past.office.run(0, "consultations", past.secret, "--json")[1])
    rows: list[dict[str, Any]] = [*answer["pending"], *answer["rows"]]
    return sorted(rows, key=lambda row: -int(row["time_ms"]))


@pytest.mark.medium
def test_copy_is_kept_used_again_made_anew_when_deleted_and_bounded(past: Past) -> None:
    past.ok("node-1", past.first, "find", "heroin")
    made = (past.copies / past.first / "store" / "data.mdb").stat()
    past.ok("node-1", past.first, "find", "heroin")
    again = (past.copies / past.first / "store" / "data.mdb").stat()
    assert (made.st_ino, made.st_mtime_ns) == (again.st_ino, again.st_mtime_ns)
    more = [past.attest(FIRST_MS + (2 + number) * DAY_MS) for number in range(5)]
    (past.copies / f".{more[0]}.part").mkdir()  # a run that was interrupted
    for known in more:
        past.ok("node-1", known, "find", "heroin")
    assert {path.name for path in past.copies.iterdir()} == {".lock", *more[1:]}
    assert len(hits(past.ok("node-1", past.first, "find", "type:seizure", "--json"))) == 2


@pytest.mark.medium
def test_checkpoint_that_does_not_add_up_is_told_and_shows_nothing(past: Past) -> None:
    lie = past.attest(FIRST_MS + 10 * DAY_MS, root=bytes(32))
    status, out, err = past.run("node-1", lie, "find", "heroin")
    assert (status, out) == (1, "")
    assert "does not match the checkpoint" in err
    assert not (past.copies / lie).exists()
    past.attest(FIRST_MS + 11 * DAY_MS)


@pytest.mark.medium
def test_what_is_not_here_is_counted_by_log(past: Past) -> None:
    with closing(open_lmdb(past.office.nodes[0].home.store_path, readonly=True)) as storage:
        ledger = load(storage)
        size = ledger.heads.get(past.witness.public).size
        run = ledger.run(past.witness.public, 0, size)
        assert run is not None
    other = past.office.nodes[1].home
    with closing(open_lmdb(other.store_path)) as storage:
        assert load(storage).commit([(run,)]).outcomes[0].refused is None
    status, _, err = past.office.run(1, "as-of", "node-1", past.second, "find", "heroin")
    assert status == 1
    assert "officer 0 (mia): 4 entries are missing" in err


def test_what_was_closed_or_erased_since_is_neither_shown_nor_in_any_copy(past: Past) -> None:
    record = past.office.write(0, *SEIZURE, "place=Vanished yard", by=0)
    then = past.attest(FIRST_MS + 12 * DAY_MS)
    assert "Vanished" in past.ok("node-1", then, "show", record)
    past.office.cluster.start(past.office.nodes[:1], linked=False)
    chiefs = certify_chiefs(past.office)
    past.office.nodes[0].stop()
    words = ("erase", record, "--reason", "asked for", "--ground", "person", "--yes")
    for by, state in zip(chiefs, ("CLOSED", "ERASED"), strict=True):
        past.office.ok(0, *words, by=by)
        shown = past.ok("node-1", then, "show", record)
        assert (state in shown, "request of the person: asked for" in shown, "Vanished" in shown) == (True, True, False)
        assert past.run("node-1", then, "find", "vanished")[:2][0] == 1
        assert "will be erased" in past.run("node-1", then, "history", record)[2] or state == "ERASED"
    home = past.office.nodes[0].home.path
    assert not [path for path in home.rglob("*") if path.is_file() and b"anished" in path.read_bytes()]
    assert "since erased, which may have been counted before: 1" in past.run("node-1", then, "stats")[2]


@pytest.mark.parametrize(
    ("words", "status", "told"),
    [
        (("node-1", "2026-02-01", "find", "heroin"), 1, "from that time or earlier"),
        (("nobody", "7d", "find", "heroin"), 2, "no node has the name"),
        (("node-1", "0123456789", "find", "heroin"), 2, "not a complete checkpoint"),
        (("node-1", "someday", "find", "heroin"), 2, "is not a valid time"),
        (("node-1", "7d", "add", "seizure"), 2, "as-of needs a command"),
        (("node-1", "7d", "log", "--follow"), 2, "as-of needs a command"),
        (("node-1", "7d", "find"), 2, "required"),
        (("node-1", "7d"), 2, "arguments: find"),
    ],
)
@pytest.mark.medium
def test_what_cannot_be_asked_is_said(past: Past, words: tuple[str, ...], status: int, told: str) -> None:
    found, out, err = past.run(*words)
    assert (found, out) == (status, "")
    assert told in err


@pytest.mark.medium
def test_of_several_nodes_of_a_unit_all_are_listed(past: Past) -> None:
    root = seeded("test", "mia")
    with closing(open_lmdb(past.office.nodes[0].home.store_path)) as storage:
        ledger = load(storage)
        act = Certify(seeded("second").public, "node", "node-9", "mia", "unit-1", ())
        run, _ = sign_run(root, ledger.network_id, ledger.log(root.public).next, [("act", encode_act(act), ())], 2)  # type: ignore[union-attr]
        assert ledger.commit([(run,)]).outcomes[0].refused is None
    status, out, err = past.run("unit-1", "7d", "find", "type:seizure")
    assert (status, "matches all of these" in err) == (2, True)
    assert "node-1" in out
    assert "node-9" in out
    listed = json.loads(past.run("unit-1", "7d", "find", "type:seizure", "--json")[1])
    assert {row["name"]: row["checkpoint"] is None for row in listed} == {"node-1": False, "node-9": True}
    prefix = past.witness.public.hex()[:10]
    assert len(hits(past.ok(prefix, past.first, "find", "type:seizure", "--json"))) == 2
