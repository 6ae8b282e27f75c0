"""One program, written against a release, runs on that release and on today's code; today's opens what it stored."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.released import RELEASES, ROOT, released_program, without_additions

pytestmark = pytest.mark.live

PROGRAM = """
import argparse, contextlib, io, json, os, shlex, sys
from node.cli import build_parser, main
from node.commands import agency, common, reading, steward, writing

parser = build_parser()

def call(function, line, signs=False):
    words = ["--home", "home", *shlex.split(line), "--json"]
    if signs:
        source, sink = os.pipe()
        os.write(sink, b"a long secret\\n")
        words += ["--passphrase-fd", str(source)]
    with contextlib.redirect_stdout(io.StringIO()) as out:
        status = function(parser.parse_args(words)) if function else main(words)
    assert status == 0, line
    return json.loads(out.getvalue())

if "write" in sys.argv:
    call(agency.new_agency, "agency new scc --title Customs --key scc.key --kdf interactive", True)
    call(agency.draft, "charter draft scc.card --network test --threshold 1 -o charter")
    call(agency.sign, "charter sign charter --key scc.key", True)
    call(steward.init, "init --charter charter --name hq --agency scc --unit hq --no-passphrase")
    call(agency.new_officer,
         "officer new --name Tosheva --agency scc --unit hq --role coordinator -o t.key --kdf interactive", True)
    call(agency.certify, "certify home/node.card t.card --key scc.key", True)
    (plain,) = call(writing.add, "add case title=Termiz --key t.key", True)["ids"]
    call(writing.comment, f"comment {plain} Denov --key t.key", True)
    if "sealed" in sys.argv:
        call(writing.add, "add case title=Shamol --to scc --yes --key t.key", True)
        (wrong,) = call(writing.add, "add case title=Xato --key t.key", True)["ids"]
        for key in ("t.key", "scc.key"):
            call(None, f"erase {wrong} --reason mistake --yes --key {key}", True)

if "table" in sys.argv:
    print(json.dumps(call(None, "import t.csv --type case --map t.toml --key t.key", True)))
    sys.exit()

sealed = "sealed" in sys.argv
hits = call(reading.find, "find type:case" + " --key t.key" * sealed, sealed)["hits"]
(plain,) = [hit["id"] for hit in hits if hit["fields"]["title"] == "Termiz"]
audit = call(None, "audit home --charter charter")
print(json.dumps({
    "titles": sorted(hit["fields"]["title"] for hit in hits),
    "record": call(reading.show, f"show {plain}"),
    "audit": [audit["verdict"], audit["root"]],
    "home": str(common.home_path(argparse.Namespace(home="elsewhere"))),
}))
"""


def run(source: Path, folder: Path, *words: str) -> dict:
    done = subprocess.run(
        [sys.executable, "-c", PROGRAM, *words], cwd=folder, env=os.environ | {"PYTHONPATH": str(source)},
        stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


@pytest.mark.slow
@pytest.mark.ci
@pytest.mark.parametrize(("commit", "kind"), [(RELEASES[0], "plain"), *((commit, "sealed") for commit in RELEASES[1:])])
def test_what_a_release_stored_gives_the_same_answers_today(commit, kind, tmp_path, tmp_path_factory):
    then = run(released_program(tmp_path_factory.getbasetemp(), commit), tmp_path, "write", kind)
    assert then["titles"] == (["Shamol", "Termiz"] if kind == "sealed" else ["Termiz"])
    assert without_additions(run(ROOT, tmp_path, kind), then) == then


@pytest.mark.slow
@pytest.mark.ci
@pytest.mark.parametrize("commit", RELEASES)
def test_rows_that_a_release_imported_are_not_imported_again(commit, tmp_path, tmp_path_factory):
    (tmp_path / "t.toml").write_text('[fields]\ntitle = "Name"\n')
    (tmp_path / "t.csv").write_text("Name,Note\nDenov,a\nDenov,a\n")
    assert run(released_program(tmp_path_factory.getbasetemp(), commit), tmp_path, "write", "table")["written"] == 2
    (tmp_path / "t.csv").write_text("Name,Note\nDenov,a\nDenov,a\nOybek,b\n")
    today = run(ROOT, tmp_path, "table")
    assert (today["known"], today["written"]) == (2, 1)


@pytest.mark.slow
@pytest.mark.ci
def test_released_functions_still_found_a_network_and_write(tmp_path):
    today = run(ROOT, tmp_path, "write", "sealed")
    assert (today["titles"], today["audit"][0]) == (["Shamol", "Termiz"], "sound")
