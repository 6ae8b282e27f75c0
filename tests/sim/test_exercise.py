"""An exercise as an instructor runs it: played over real nodes, told afterwards, and kept apart from a real ledger."""

import json
import os
import re
import signal
import subprocess
import sys
from pathlib import Path
from typing import TextIO

import pytest

from node.api.row_state import is_in_force
from node.app.network.local_nodes import until
from node.cli import main
from node.cli.parsing.arguments import Parser
from node.system.clock import follow_clock_file
from sim.exercise.command import add, shipped
from sim.exercise.network import opened
from tests.support.cluster import Cluster
from tests.support.paths import ROOT
from tests.support.small_exercise import SMALL


def end(pid: int) -> None:
    """End a node that a command has left running, and wait until it has."""
    os.kill(pid, signal.SIGTERM)
    until(lambda: not Path(f"/proc/{pid}").exists(), 60, "it has ended")


def exercise(*words: object) -> int:
    """`hamkor exercise ...`, also where the program was installed before it had this command."""
    parser = Parser(prog="hamkor")
    add(parser.add_subparsers(parser_class=Parser))
    args = parser.parse_args(["exercise", *map(str, words)])
    return int(args.run(args))


@pytest.mark.live
@pytest.mark.slow
def test_demonstration_is_told_as_an_exercise_and_fits_no_real_ledger(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    kept, page = tmp_path / "kept", tmp_path / "debrief.html"
    command = [sys.executable, "-m", "node.cli", "--lang", "en", "demo", "--json", "--keep", str(kept)]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False, timeout=600)
    for pid in map(int, done.stderr.partition(" kill ")[2].partition("\n")[0].split()):
        end(pid)
    assert done.returncode == 0, done.stderr[-2000:]
    assert "node.cli page" in done.stderr
    story, _heading, next_steps = done.stderr.partition("The network is left running")
    assert max(map(len, story.splitlines())) <= 80
    assert re.findall(r"^(\d)\. ", story, re.MULTILINE) == list("12345678")
    assert ("27 of 27" in story, "docs/setup.md" in next_steps) == (True, True)
    apart = re.findall(r"^   \S+ +([0-9a-f]{32})$", story.partition("\n5. ")[0], re.MULTILINE)
    assert len(set(apart)) == 2, "the two sides of the cut have different roots"
    assert "Every node has both comments" in story
    seat, search = (line for line in next_steps.splitlines() if line.startswith("   . ") or " find " in line)
    subprocess.run(["sh", "-ec", f"{seat}\n{search}"], cwd=ROOT, capture_output=True, check=True)
    alerts = subprocess.check_output([*command[:3], "--home", kept / "oct", "alert", "list", "--json"], cwd=ROOT)
    assert not any(map(is_in_force, json.loads(alerts)["rows"])), "the story says that the search is over"
    investigator = [*command[:3], "--lang", "en", "--home", kept / "imt-2"]
    search = ["find", "type:case", "agency:sss", "--format", "ids"]
    (own_case,) = subprocess.check_output([*investigator, *search], cwd=ROOT, text=True).split()
    case_file = " ".join(subprocess.check_output([*investigator, "show", own_case], cwd=ROOT, text=True).split())
    for told in ("continues case", "petrol stations", "Done", "opium 7.2 kg", "X-204"):
        assert told in case_file, case_file
    assert "reports that the truck is stopped" in story
    shown = json.loads(done.stdout)
    assert set(shown) == {
        "nodes", "entries", "records", "conflicts", "same", "roots", "converged", "audit", "seconds",
    }  # fmt: skip
    assert "nowhere on its disk" in " ".join(story.split()), "what is sealed for two agencies"
    assert (shown["nodes"], shown["converged"], shown["conflicts"], shown["same"]) == (8, True, 0, 1)
    assert (len(shown["roots"]), len(set(shown["roots"].values()))) == (8, 1)
    assert story.count(shown["roots"]["oct"][:32]) == 8
    for unit in ("oct", *(f"imt-{number}" for number in range(1, 7))):
        assert f"@{unit} writes " in done.stderr
    assert (shown["audit"]["verdict"], shown["audit"]["faults"]) == ("sound", [])
    assert shown["audit"]["entries"] == shown["audit"]["signatures"] > shown["records"] > 100
    audit = [*command[:3], "audit", *shown["roots"], "--charter", "oct/charter", "--answers", "--json"]
    audited = json.loads(subprocess.run(audit, cwd=kept, capture_output=True, check=False).stdout)["sources"]
    assert len({report["answers"]["digest"] for report in audited}) == 1
    assert [report["index"] for report in audited] == ["agrees"] * 8
    try:
        assert exercise("debrief", kept, "--html", page, "--json") == 0  # with nothing but what was kept
        told = json.loads(capsys.readouterr().out)
        assert (told["points"], told["points_max"], told["audit"]) == (27, 27, "sound")
        facts = {fact["name"]: fact["teams"] for fact in told["facts"]}
        could_ms, read_ms, acted_ms = facts["it-is-found"]["oct"]  # written by a team without links
        written_ms = next(one["time_ms"] for one in told["expected"] if one["name"] == "second-seizure")
        # The link is due back a minute after the report. The clock also runs while the report is written.
        assert written_ms + 30_000 <= could_ms < read_ms < acted_ms
        assert page.read_text().count("EXERCISE Joint seizure") >= 3  # above, below, and who played

        assert not opened(kept).has("oct", "0" * 64)

        control = ["--home", str(kept / "control")]
        for form in ("bundle", "csv", "i2"):
            assert main([*control, "export", str(tmp_path / form), "--format", form, "--why", "test"]) == 0
        head, *rows = (tmp_path / "csv").read_text().splitlines()
        at = head.split(",").index("exercise")
        assert rows
        assert all("EXERCISE Joint seizure" in row for row in rows), at
        assert all("EXERCISE" in row for row in (tmp_path / "i2").read_text("utf-8-sig").splitlines()[1:])
        assert "EXERCISE Joint seizure, 2026-03-14" in capsys.readouterr().err

        real = Cluster.found(tmp_path / "real", 1).nodes[0].home
        assert main(["--home", str(real.path), "status", "--json"]) in (0, 1)
        before = json.loads(capsys.readouterr().out)["entries"]
        assert main(["--home", str(real.path), "import", str(tmp_path / "bundle")]) != 0
        assert "network" in capsys.readouterr().err
        assert main(["--home", str(real.path), "status", "--json"]) in (0, 1)
        assert json.loads(capsys.readouterr().out)["entries"] == before
    finally:
        follow_clock_file(None)


@pytest.mark.live
@pytest.mark.slow
def test_instructor_leads_leaves_and_goes_on(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    case, kept = tmp_path / "small.toml", tmp_path / "kept"
    case.write_text(SMALL)
    files: list[TextIO] = []

    def typed(text: str) -> None:
        reading, writing = os.pipe()
        os.write(writing, text.encode())
        os.close(writing)
        files.append(os.fdopen(reading))
        monkeypatch.setattr(sys, "stdin", files[-1])

    try:
        typed("cut imt-1\nsay imt-1 Salom, дача\ntell turck\ntell truck\n")
        assert exercise("start", case, "--keep", kept) == 0
        shown = capsys.readouterr()
        assert f"hamkor exercise start {kept}" in shown.err
        assert "there is no unsent event 'turck'; the remaining events are truck, next" in shown.out

        home, key = ((kept / name).resolve() for name in ("imt-1", "keys/scc@imt-1.key"))
        assert f"export HAMKOR_HOME={home}\nexport HAMKOR_KEY={key}\n" == (kept / "imt-1.sh").read_text()
        monkeypatch.setenv("HAMKOR_KEY", str(key))
        assert main(["--home", str(home), "news"]) == 0
        told = capsys.readouterr()
        assert "Salom, дача" in told.out  # though it had no links
        assert "not a key" not in told.out  # that is for the other team
        assert told.err.startswith("EXERCISE Small, 2026-03-14 22:3")

        assert main(["--home", str(home), "alert", "send", "--to", "imt-4", "Stop 01B204CA"]) == 0
        capsys.readouterr()
        assert main(["--home", str(home), "find", "type:alert", "--json"]) == 0
        assert json.loads(capsys.readouterr().out)["hits"][0]["fields"]["status"] == "exercise"

        typed("end\n")
        assert exercise("start", kept, "--json") == 0
        found = json.loads(capsys.readouterr().out)
        assert (found["points"], found["points_max"], found["audit"]) == (0, 0, "sound")
        assert exercise("debrief", kept) == 0
        assert "not yet due: the exercise ended at 22:3" in capsys.readouterr().out  # it was told before
    finally:
        for file in files:
            file.close()
        follow_clock_file(None)


@pytest.mark.live
@pytest.mark.slow
@pytest.mark.parametrize("name", shipped())
def test_shipped_case_is_played_to_its_end(name: str, capsys: pytest.CaptureFixture[str]) -> None:
    try:
        assert exercise("play", name, "--auto", "--json") == 0, capsys.readouterr().err[-2000:]
    finally:
        follow_clock_file(None)
