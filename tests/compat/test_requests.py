"""Today's program gives the answers of the last release, on homes that the code of that release has filled.

The homes hold reader lists, shared records, hit entries and a file on a USB drive.
"""

import json
import os
import re
import subprocess
import sys
from functools import cache
from pathlib import Path

import pytest

from tests.support.paths import ROOT
from tests.support.released import released_program, without_additions

pytestmark = pytest.mark.live

TYPE_COMMANDS = """
import contextlib, io, json, os, shlex, sys
from keys.keyfile import COSTS
from node.cli import main

COSTS["interactive"] = COSTS["none"]  # what a key costs to open is not the subject here
outputs = []
for line in json.load(sys.stdin):
    words = shlex.split(line.format(*(answer.get("ids", [""])[0] for answer in outputs[::-1])))
    if "--key" in words or "--kdf" in words:
        source, sink = os.pipe()
        os.write(sink, b"a long secret\\n" * 2)
        words += ["--passphrase-fd", str(source)]
    with contextlib.redirect_stdout(io.StringIO()) as output:
        status = main([*([] if "--home" in words else ["--home", "hq"]), *words, "--json"])
    assert status in (0, 1, 9) and output.getvalue(), (line, status)  # 9: not every desk has answered
    outputs.append(json.loads(output.getvalue()))
print(json.dumps(outputs))
"""
NODE = "--agency scc --listen /ip4/127.0.0.1/tcp/0 --no-passphrase"
HISTORY = [  # {0} is the id that the line before has written, {1} that of the one before it
    "agency new scc --title Customs --key scc.key --kdf interactive",
    "charter draft scc.card --network test --threshold 1 -o charter",
    "charter sign charter --key scc.key",
    f"init --charter charter --name hq --unit scc-hq {NODE}",
    f"--home imt-4 init --charter charter --name imt-4 --unit imt-4 {NODE}",
    "officer new --name Tosheva --agency scc --unit scc-hq --role coordinator -o t.key --kdf interactive",
    "officer new --name Aliyev --agency scc --unit imt-4 -o a.key --kdf interactive",
    "certify hq/node.card imt-4/node.card t.card a.card --key scc.key",
    "desk --phone '+998 71 120 76 00' --yes --key scc.key",
    "add seizure seized_at=2026-03-14T22:40 region=Surxondaryo 'items=geroin 2 kg kukun' vehicles=01A777BC --key t.key",
    "comment {0} Denov --key t.key",
    "fix {1} place=Sariosiyo --key t.key",
    "add evidence exhibit_no=E-17 object=packets seal_no=A1 net_mass_g=100 --key t.key",
    "evidence give {0} --to imt-4 --seal A1 --mass 100 --key t.key",
    "alert send --to imt-4 --target 01A777BC Stop --key t.key",
    "rfi new --to imt-4 Whose --key t.key",
    "add case title=Marked handling.tlp=AMBER --key t.key",
    "add case title=Shamol --to scc-hq --yes --key t.key",
    "readers shamol --add imt-4 --yes --key t.key",
    "tell {1} --to shamol --yes --key t.key",
    "hit 01B204CA --keep --why 'case 7' --wait 0 --key t.key",
    "stick usb",
]
ASK_EVERYTHING = """
import json, sys
from pathlib import Path
from keys.errors import HamkorError
from node.client import open_node
from node.home import open_home

with open_node(open_home(Path("hq"))) as node:
    ids = {hit["type"]: hit["id"] for hit in node.ask("find", words="type:seizure,evidence,alert")["hits"]}
    key = bytes.fromhex(node.ask("show", prefix=ids["seizure"])["author"]["key"])
    arguments = {
        "prefix": ids["seizure"], "words": "geroin", "type": "seizure", "name": "Tosheva", "agency": "scc",
        "unit": "imt-4", "can": "sealed", "keys": [key], "record": bytes.fromhex(ids["evidence"]), "after": -1,
        "records": [bytes.fromhex(known) for known in ids.values()], "days": [20526], "key": key, "by": "region",
    }
    answers = {}
    for op, names in json.load(sys.stdin).items():
        try:
            answers[op] = node.ask(op, **{name: arguments[name] for name in names.split()})
        except HamkorError as error:
            answers[op] = {"refused": type(error).__name__}
print(json.dumps(answers, default=bytes.hex))
"""
LIST_REQUESTS = """
import json
from node.api.table import load_all_specs

print(json.dumps([op for op, spec in load_all_specs().items() if spec.answered_in]))
"""
ARGUMENTS = {
    **dict.fromkeys(("show", "history", "record", "erasure", "receipts"), "prefix"),
    **dict.fromkeys(("same", "marks", "progress", "seizure_briefs"), "records"),
    **dict.fromkeys(("review", "seizure_questions"), "agency"),
    **dict.fromkeys(("find", "match_table"), "words"),
    "records": "type", "who": "name", "waiting": "unit", "cannot": "can keys", "moves": "record",
    "news": "after", "seizure_facts": "days", "prepare": "key", "stats": "by",
}  # fmt: skip
NEED_MORE = {"signed", "void"}  # asked without what they need, so both must refuse alike
VARYING = {"now_ms", "free_bytes", "room_bytes", "disk", "program", "programs"}


def run_program(source: Path, folder: Path, program: str, given: object = None) -> str:
    done = subprocess.run(
        [sys.executable, "-c", program], cwd=folder, env=os.environ | {"PYTHONPATH": str(source)},
        input=json.dumps(given), capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert done.returncode == 0, done.stderr
    return done.stdout


def type_commands(source: Path, folder: Path, *lines: str) -> list:
    return json.loads(run_program(source, folder, TYPE_COMMANDS, lines))


def stable(answer):
    """Return an answer without the keys whose values differ from one moment or version to the next."""
    if isinstance(answer, dict):
        varying = VARYING | ({"cursor"} if isinstance(answer.get("cursor"), str) else set())  # a feed's has the time
        return {name: stable(value) for name, value in answer.items() if name not in varying}
    return [stable(value) for value in answer] if isinstance(answer, list) else answer


@pytest.fixture(scope="module")
def release(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return released_program(tmp_path_factory.getbasetemp())


@pytest.fixture(scope="module")
def homes(release: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("homes")
    (folder / "usb").mkdir()
    type_commands(release, folder, *HISTORY)
    return folder


@cache
def request_names(source: Path) -> list[str]:
    """Return the requests that a program answers from a ledger and its index."""
    return json.loads(run_program(source, source, LIST_REQUESTS))


def ask_everything(source: Path, release: Path, homes: Path) -> dict:
    requests = {op: ARGUMENTS.get(op, "") for op in request_names(release)}
    return stable(json.loads(run_program(source, homes, ASK_EVERYTHING, requests)))


@pytest.mark.medium
def test_every_request_gets_the_answer_that_the_release_gave(release: Path, homes: Path) -> None:
    then = ask_everything(release, release, homes)
    assert {op for op, answer in then.items() if isinstance(answer, dict) and "refused" in answer} <= NEED_MORE
    assert len(then["find"]["hits"]) == len(then["alerts"]["rows"]) == len(then["moves"]) == 1
    assert without_additions(ask_everything(ROOT, release, homes), then) == then


@pytest.mark.medium
def test_cursor_of_the_release_starts_the_feed_again_and_skips_nothing(release: Path, homes: Path) -> None:
    (then,) = type_commands(release, homes, "changes")
    (today,) = type_commands(ROOT, homes, f"changes --since {then['cursor']}")
    assert today["reset"]
    assert [row["id"] for row in today["rows"]] == [row["id"] for row in then["rows"]] != []


@pytest.mark.medium
def test_lists_shared_records_and_targets_read_as_they_did(release: Path, homes: Path) -> None:
    lines = ("readers --key t.key", "find Shamol --key a.key", "hits --key t.key", "desk")
    then = stable(type_commands(release, homes, *lines))
    assert "01B204CA" in json.dumps(then[2])
    assert [hit["fields"]["title"] for hit in then[1]["hits"]] == ["Shamol"]
    assert without_additions(stable(type_commands(ROOT, homes, *lines)), then) == then


@pytest.mark.medium
def test_usb_drive_and_example_programs_of_the_release_work(release: Path, homes: Path) -> None:
    type_commands(ROOT, homes, "--home imt-4 stick usb", "export ledger.bundle")
    examples = re.findall(r"```python\n(.*?)```", (release / "README.md").read_text(), re.DOTALL)
    (totals,) = [example for example in examples if ".stats(" in example]  # `test_library.py` tries those that write
    assert run_program(ROOT, homes, totals.replace("imt-1", "hq").replace("opium", "heroin")) == "UZ-SU 1 2000\n"
