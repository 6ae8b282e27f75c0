"""`hamkor audit` as a person runs it: what it prints and writes, on several cores, stopped half way, several files."""

import csv
import io
import json
import os
import signal
import subprocess
import sys
from contextlib import closing
from html.parser import HTMLParser
from pathlib import Path
from typing import Any

import pytest

from keys.errors import LocalError
from ledger.audit import audit_bundle, audit_storage
from ledger.audit.resume_file import Journal
from ledger.audit.state import Options
from ledger.audit.stretch import Checker, Result, Stretch, Task
from ledger.storage import TABLES
from ledger.storage.lmdb_store import open_lmdb
from node.cli import main
from node.cli.commands.audit.worker_processes import on_all_cores
from node.home.derived import scratch_folder
from protocol.acts import Certify, encode_act
from protocol.checkpoint import parse_checkpoint, render_note
from protocol.codec import encode
from protocol.frame import sign_run
from tests.support.audit_runs import branch_of
from tests.support.audit_world import (
    CHARTER,
    CHARTER_FILE,
    NETWORK,
    Log,
    World,
    bundle,
    checkpoint,
    expected_root,
    key,
    record,
    replace_row,
    sound_world,
    store,
)
from tests.support.cluster import until

pytestmark = pytest.mark.live


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("LANG", "C")
    (tmp_path / "charter").write_bytes(CHARTER_FILE)
    return tmp_path


@pytest.fixture(autouse=True)
def two_cores(monkeypatch: pytest.MonkeyPatch) -> None:
    """Also where there is one: alone, this process would check everything itself."""
    monkeypatch.setattr(os, "sched_getaffinity", lambda _process: {0, 1})


@pytest.fixture
def one_core(two_cores: None, monkeypatch: pytest.MonkeyPatch) -> None:
    """Fork no workers, in tests of the options and the wording."""
    monkeypatch.setattr(os, "sched_getaffinity", lambda _process: {0})


def written(folder: Path, name: str, world: World) -> Path:
    (folder / name).write_bytes(bundle(world))
    return folder / name


def on_disk(folder: Path, name: str, world: World) -> Path:
    memory = store(world)
    with closing(open_lmdb(folder / name)) as storage, memory.read() as view, storage.write() as txn:
        for table in TABLES:
            txn.put_many(table, view.scan(table))
    return folder / name


def audit(capsys: pytest.CaptureFixture[str], *words: object) -> tuple[int, Any, str]:
    """Status, the JSON, standard error."""
    status = main(["audit", *map(str, words), "--charter", "charter", "--json"])
    out, error = capsys.readouterr()
    return status, json.loads(out), error


def large_world(entries: int) -> World:
    """Some officers with long logs, signed in one go."""
    world = World({})
    names = [f"officer {number}" for number in range(6)]
    for name in names:
        world.log("mia").certify(name, "officer", "mia")
    for name in names:
        log = Log(name)
        drafts = [("record", record(number), ()) for number in range(entries // len(names))]
        log.rows = list(sign_run(key(name), NETWORK, log.place(), drafts, 1000)[0].rows)
        world.logs[name] = log
    world.run_length = 100
    return world


@pytest.mark.medium
def test_all_cores_find_what_one_finds(folder: Path) -> None:
    world = large_world(6000)
    raw = bundle(world)
    at = raw.index(b"what was seen on day 500")
    for content in (raw, raw[:at] + b"W" + raw[at + 1 :]):
        alone = audit_bundle(io.BytesIO(content), CHARTER)
        assert audit_bundle(io.BytesIO(content), CHARTER, Options(spread=on_all_cores)) == alone
        assert alone.sound == (content == raw)
        assert alone.entries > 5000
    with closing(open_lmdb(on_disk(folder, "store", world), readonly=True)) as storage:
        found = audit_storage(storage, CHARTER, Options(spread=on_all_cores))
        assert found == audit_storage(storage, CHARTER)
        assert found.sound


@pytest.mark.medium
def test_process_that_checks_knows_what_was_checked(monkeypatch: pytest.MonkeyPatch) -> None:
    world = large_world(600)
    runs = [run for run in world.runs() if len(run.rows) == 100]
    tasks = [Stretch(run.key, run.seq, run.prev, run.rows) for run in runs]
    plain = Checker(NETWORK)
    results = [plain.check(task) for task in tasks]
    digests = frozenset(result.digest for result in results if result is not None)
    assert len(digests) == len(tasks) > 4
    for cores in ({0, 1}, {0}):
        monkeypatch.setattr(os, "sched_getaffinity", lambda _process, cores=cores: cores)
        again = list(on_all_cores(Checker(NETWORK, digests), tasks))
        assert [result for _, result in again] == results


class Killing(Checker):
    """Dies with the first thing that it is asked to check."""

    def __call__(self, task: Task) -> Result:
        os.kill(os.getpid(), signal.SIGKILL)
        return None


def test_process_that_is_killed_is_an_error_and_not_a_finding() -> None:
    tasks = [Stretch(run.key, run.seq, run.prev, run.rows) for run in large_world(600).runs()]
    with pytest.raises(LocalError, match="was killed"):
        list(on_all_cores(Killing(NETWORK), tasks))


@pytest.mark.medium
def test_sound_sources_side_by_side(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    world = sound_world()
    checkpoint(world, "node")
    status, found, error = audit(
        capsys, written(folder, "one.bundle", world), on_disk(folder, "home", world)
    )  # fmt: skip
    assert (status, error) == (0, "")
    assert found["verdict"] == "sound"
    assert {source["root"] for source in found["sources"]} == {expected_root(world).hex()}
    assert [source["checkpoints"] for source in found["sources"]] == [1, 1]
    assert (found["faults"], found["notes"]) == ([], [])


@pytest.mark.medium
def test_file_that_was_damaged_on_its_way_accuses_nobody(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    sound = written(folder, "a", sound_world())
    raw = bytearray(sound.read_bytes())
    raw[len(raw) // 3] ^= 1
    (folder / "b").write_bytes(raw)
    status, found, _err = audit(capsys, "a", "b", "--html", "page.html")
    assert (status, found["fault_count"], "damaged" in found["sources"][1]) == (1, 0, True)
    assert "<strong>DAMAGED</strong> · damaged in transit, get new copies: b</p>" in (folder / "page.html").read_text()


@pytest.mark.usefixtures("one_core")
def test_summary_table_and_page_tell_the_same(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    world = sound_world()
    name = "=1+1<script>alert(1)</script>"
    world.log("mia").write(
        encode_act(Certify(key("evil").public, "officer", name, "mia", "", ())), kind="act"
    )  # fmt: skip
    world.log("evil").write(record(1))
    world.log("evil").write(record(2), time_ms=1)
    world.log("stranger").write(record(1))
    whole = sound_world()
    one, other = written(folder, "one.bundle", world), written(folder, "other.bundle", whole)
    words = ["audit", str(one), str(other), "--charter", "charter", "--html", "page.html", "--csv", "table.csv"]
    assert main(words) == 1
    said = capsys.readouterr().out
    for part in ("FAULTY", "SOUND", "time", "uncertified", "held-back", "Comparison of the sources"):
        assert part in said
    rows = list(csv.DictReader(io.StringIO((folder / "table.csv").read_text("utf-8-sig"))))
    assert {(row["kind"], row["class"]) for row in rows} == {
        ("time", "fault"), ("uncertified", "fault"), ("held-back", "fault"),
    }  # fmt: skip
    assert {row["owner"][:2] for row in rows if row["kind"] == "time"} == {"'="}
    page = (folder / "page.html").read_text()
    assert "<script" not in page
    assert "&lt;script&gt;" in page
    tags: list[str] = []

    class Reader(HTMLParser):
        def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
            tags.append(tag)

    Reader().feed(page)
    assert tags.count("tr") - tags.count("thead") == len(rows)
    assert main(words) == 2  # neither is written over
    assert "exists already" in capsys.readouterr().err


@pytest.mark.parametrize("lang", ["uz", "ru"])
@pytest.mark.usefixtures("one_core")
def test_page_and_summary_speak_the_readers_language(
    folder: Path, capsys: pytest.CaptureFixture[str], lang: str
) -> None:
    written(folder, "b", sound_world())
    assert main(["--lang", lang, "audit", "b", "--charter", "charter", "--html", "page.html"]) == 0
    assert "SOUND" not in capsys.readouterr().out
    assert f'lang="{lang}"' in (folder / "page.html").read_text()
    assert main(["--lang", "en", "audit", "b", "--charter", "charter"]) == 0


@pytest.mark.usefixtures("one_core")
def test_since_a_checkpoint_by_its_id_and_by_nothing(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    world = sound_world()
    checkpoint(world, "node")
    mark = world.log("node").ids()[-1].hex()
    world.log("aziza").write(record(1))
    written(folder, "b", world)
    status, found, _ = audit(capsys, "b", "--since", mark[:12])
    assert (status, [note["kind"] for note in found["notes"]]) == (0, ["since"])
    for wrong in ("feedfeedfeed", "nosuchfile", "charter"):
        status, found, error = audit(capsys, "b", "--since", wrong)
        assert (status, found["verdict"]) == (2, "unreadable")
        assert error.count("\n") == 1


@pytest.mark.medium
def test_interrupted_audit_says_how_to_go_on_and_goes_on(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    written(folder, "big.bundle", large_world(9_000))
    status, whole, _ = audit(capsys, "big.bundle")
    assert status == 0
    command = [sys.executable, "-c", STOPPED, "audit", "big.bundle", "--charter", "charter", "--resume", "kept"]
    stopped = subprocess.run(
        command, capture_output=True, text=True, check=False, env=os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}
    )
    assert stopped.returncode == 130, stopped.stderr
    assert "--resume kept" in stopped.stderr
    assert (folder / "kept").stat().st_size > 100
    status, found, error = audit(capsys, "big.bundle", "--resume", "kept")
    assert (status, found, error) == (0, whole, "")
    assert not (folder / "kept").exists()


STOPPED = f"""
import os, signal, sys
import node.cli.commands.audit.audit as auditor
from node.cli import main
told = auditor._AuditRun._save_regularly
def tell(work, entries, part):
    told(work, entries, part)
    if entries > 2000:
        os.kill(os.getpid(), {int(signal.SIGINT)})
auditor._AuditRun._save_regularly = tell
sys.exit(main())
"""


def test_journal_of_another_source_is_said_and_all_is_checked(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    written(folder, "b", sound_world())
    (folder / "kept").write_bytes(Journal(NETWORK, met={bytes(32)}).encode())
    status, found, _ = audit(capsys, "b", "--resume", "kept")
    assert (status, [note["kind"] for note in found["notes"]]) == (0, ["resumed"])
    (folder / "kept").write_bytes(b"what else")
    status, found, _ = audit(capsys, "b", "--resume", "kept")
    assert status == 2
    assert (folder / "kept").read_bytes() == b"what else"


@pytest.mark.usefixtures("one_core")
def test_an_act_of_a_newer_version_gives_no_verdict(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    world = sound_world()
    world.log("mia").write(encode({"act": "retire", "subject": key("node").public}), "act")
    assert main(["audit", str(written(folder, "newer", world)), "--charter", "charter"]) == 1
    assert "NO VERDICT: upgrade hamkor" in capsys.readouterr().out


@pytest.mark.usefixtures("one_core")
def test_summary_and_page_say_until_when_each_agency_attests(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    world = sound_world()
    for name in ("early", "silent", "ahead"):
        world.log("iib").certify(name, "node", "iib")
    checkpoint(world, "early")
    checkpoint(world, "node", time_ms=86_400_000)
    assert main(["audit", str(written(folder, "b", world)), "--charter", "charter", "--html", "page.html"]) == 0
    for text in (capsys.readouterr().out, (folder / "page.html").read_text()):
        assert "iib: until 1970-01-02 05:00 (node); other nodes at least until 1970-01-01 05:00;" in text
        assert "nodes without an agreeing checkpoint in it: 2" in text
        assert "mia: this copy has no checkpoint of its nodes that agrees" in text
    assert [(row["agency"], row["until_ms"]) for row in audit(capsys, "b")[1]["reach"]] == [
        ("iib", 86_400_000),
        ("mia", None),
    ]
    checkpoint(world, "ahead", time_ms=10**14)
    main(["audit", str(written(folder, "b", world)), "--charter", "charter"])
    assert "in the future: a clock is wrong (ahead)" in capsys.readouterr().out


@pytest.mark.medium
def test_altered_copy_is_named_before_any_officer(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    world = sound_world()
    checkpoint(world, "node")
    runs = [replace_row(run, world.log("mia"), 1, lambda row: row.replace(b"aziza", b"Aziza")) for run in world.runs()]
    (folder / "b").write_bytes(bundle(world, runs))
    written(folder, "intact", world)
    assert main(["audit", "b", "intact", "--charter", "charter", "--html", "page.html", "--csv", "table.csv"]) == 1
    said, page = capsys.readouterr().out, (folder / "page.html").read_text()
    assert said.startswith("b: FAULTY: this copy was altered\n")
    assert "aziza" not in said.lower(), "her certificate was altered, and that is not her fault"
    for text in (said, page):
        assert text.index("no evidence against their authors") < text.index("this copy of the log of Missions")
        assert "compared with the other sources only for forks" in text
        assert "the log's author wrote two versions" not in text
    rows = list(csv.DictReader(io.StringIO((folder / "table.csv").read_text("utf-8-sig"))))
    assert "nothing in this copy shows that the author signed it" in rows[0]["means"]
    assert all("no evidence against anybody" in row["means"] for row in rows[1:])


@pytest.mark.usefixtures("one_core")
def test_missing_certificates_are_named_before_the_unchecked_entries(
    folder: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    world = sound_world()
    checkpoint(world, "node")
    del world.log("mia").rows[1:]
    assert main(["audit", str(written(folder, "b", world)), "--charter", "charter", "--html", "page.html"]) == 1
    for text in (capsys.readouterr().out, (folder / "page.html").read_text()):
        phrases = ("FAULTY: this copy lacks certificates", "missing from this copy: 1", "copy is incomplete: 1")
        assert sorted(phrases, key=text.index) == [*phrases]
        assert "no authority" not in text


@pytest.mark.usefixtures("one_core")
def test_signed_note_passes_a_whole_copy_and_fails_one_that_ends_before_it(
    folder: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    world = sound_world()
    written(folder, "cut", world)
    checkpoint(world, "node")
    written(folder, "whole", world)
    entry = world.log("node").entries()[-1]
    (folder / "note").write_bytes(render_note(entry.key, NETWORK, parse_checkpoint(entry.body or b"")))
    assert main(["audit", "whole", "--charter", "charter", "--since", "note", "--html", "page.html"]) == 0
    for text in (capsys.readouterr().out, (folder / "page.html").read_text()):
        assert "unchanged since the earlier audit" in text
        assert "mismatch" not in text
    assert main(["audit", "cut", "--charter", "charter", "--since", "note"]) == 1
    assert "this copy of the log of node (iib): this copy lacks the checkpoint" in " ".join(
        capsys.readouterr().out.split()
    )
    status, _report, error = audit(capsys, "cut", "--since", entry.id.hex())
    assert (status, "signed note" in error, "without --since" in error) == (2, True, False)


@pytest.mark.usefixtures("one_core")
def test_damaged_bundle_still_shows_a_fork(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    world = sound_world()
    (folder / "damaged").write_bytes(bundle(world).replace(b"First team", b"Worst team"))
    world.logs["aziza"] = branch_of(world.log("aziza"), 6, 4)
    _status, report, _error = audit(capsys, "damaged", written(folder, "other", world))
    assert "damaged" in report["sources"][0]
    assert [(fault["kind"], fault["owner"], fault["seq"]) for fault in report["faults"]] == [("fork", "aziza", 6)]


KILLED = f"""
import os, sys
import node.app.auditing.answers as answers
import node.cli.commands.audit.audit as auditor
from node.cli import main
os.sched_getaffinity = lambda _process: {{0, 1}}
def kill(*_arguments):
    os.kill(os.getpid(), {int(signal.SIGKILL)})
if sys.argv.pop() == "signatures":
    auditor._AuditRun._save_regularly = kill
answers.compute_digest = kill
sys.exit(main())
"""


@pytest.mark.medium
@pytest.mark.parametrize("moment", ["signatures", "answers"])
def test_killed_audit_leaves_no_process_and_no_file(folder: Path, moment: str) -> None:
    written(folder, "b", large_world(1200))
    temporary = folder / "temporary"
    temporary.mkdir()
    places = {"XDG_CACHE_HOME": str(temporary), "TMPDIR": str(temporary), "PYTHONPATH": os.pathsep.join(sys.path)}
    command = [sys.executable, "-c", KILLED, "audit", "b", "--charter", "charter", "--answers", moment]
    # The output ends only when the workers, which share it, have ended too.
    killed = subprocess.run(command, capture_output=True, check=False, env=os.environ | places, timeout=60)
    assert killed.returncode == -signal.SIGKILL, killed.stderr
    (scratch,) = temporary.glob("hamkor/*/scratch")
    until(lambda: not any(scratch.iterdir()), "the audit's own index is deleted")
    assert [path for path in temporary.rglob("*") if path.is_file()] == []


def test_any_command_deletes_what_a_power_cut_left_of_an_audit(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    with scratch_folder(bytes(32)) as in_use:
        (in_use / "search.db").write_text("another audit is still running")
        abandoned = in_use.with_name("0123456789abcdef")
        abandoned.mkdir()
        (abandoned / "search.db").write_text("the informant's name")
        assert main(["types"]) == 0
        assert [path for path in tmp_path.rglob("*") if path.is_file()] == [in_use / "search.db"]
