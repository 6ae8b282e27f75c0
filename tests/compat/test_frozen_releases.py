"""The homes, keys, bundles, proofs and backups of every release open, and say what that release said of them."""

import json
import shlex
import shutil
import subprocess
import time
from contextlib import chdir
from pathlib import Path

import pytest

from keys.keyfile import read_owner
from keys.mark import Mark
from tests.age.towns import days_from_now
from tests.compat.freeze import FOLDER
from tests.compat.frozen_answers import read_answers
from tests.support.released import RELEASES, without_additions
from tests.support.sealed_town import NODE, Town

TOWN = Town()


def releases_since(first):
    return pytest.mark.parametrize("frozen", [*RELEASES][[*RELEASES].index(first) :], indirect=True)


@pytest.fixture
def frozen(request, tmp_path):
    """Unpack a release's data on the day after it was made, and return what the release said of it."""
    subprocess.run(["tar", "-xf", FOLDER / f"{request.param}.tar.xz", "-C", tmp_path], check=True)
    said = json.loads((FOLDER / f"{request.param}.json").read_text())
    for path in tmp_path.rglob("*.key.mark"):  # a key that was copied signs nothing until its mark is renewed
        mark = Mark.open(path, read_owner(path.with_suffix("")).public)
        mark.adopt(0 if mark.seq is None else mark.seq + 1, mark.id)
    with chdir(tmp_path), days_from_now((said["frozen_at"] - time.time_ns() / 10**9) / 86400 + 1):
        yield said | {"version": request.param}


def run(words):
    return TOWN.run(shlex.join(words[2:]), at=words[1], secret="--key" in words)[:2]


def list_titles(home):
    return sorted(hit["fields"].get("title", "") for hit in TOWN.json("find type:case", at=home)["hits"])


@releases_since("0.1.0")
def test_home_gives_the_same_answers_and_its_keys_go_on_signing(frozen):
    assert without_additions(read_answers(run, frozen["version"]), frozen["answers"]) == frozen["answers"]
    assert TOWN.json("verify seizure.proof --charter charter", at="hq")["record"] == frozen["ids"]["seizure"]
    Path("fetched").mkdir()
    TOWN.ok(f"fetch {frozen['ids']['seizure']} -o fetched", at="hq")
    assert Path("fetched/table.csv").read_bytes() == Path("table.csv").read_bytes()

    Path("next.csv").write_text(Path("table.csv").read_text() + "Olot,c\n")
    answer = TOWN.json("import next.csv --type case --map table.toml --yes", "t", at="hq")
    assert (answer["known"], answer["written"]) == (3, 1)
    assert TOWN.json("audit hq --charter charter", at="hq")["verdict"] == "sound"

    TOWN.ok("join post.inv", at="post")
    TOWN.ok("import ledger.bundle", at="post")
    assert {*list_titles("hq")} - {*list_titles("post")} <= {"Olot", "Shamol", "Void"}  # new, sealed and void


@releases_since("0.3.0")
def test_backup_drive_and_cursor_are_read(frozen):
    page = TOWN.json(f"changes --since {frozen['cursor']}", at="hq")
    assert page["reset"]
    assert frozen["ids"]["seizure"] in [row["id"] for row in page["rows"]]
    TOWN.run("stick usb", at="post")
    assert "Oybek" in list_titles("post")
    shutil.rmtree("hq")
    TOWN.ok(f"restore {next(Path('backups').glob('hamkor-*'))} --yes {NODE}", at="hq")
    assert "Oybek" in list_titles("hq")


@pytest.mark.parametrize("frozen", ["0.1.0", "0.9.0"], indirect=True)
@pytest.mark.usefixtures("frozen")
def test_table_that_a_release_imported_is_a_register():
    Path("next.csv").write_text("Name,Note\nDenov,a\nDenov,a\n")
    answer = TOWN.json("import next.csv --type case --map table.toml --yes", "t", at="hq")
    assert (answer["written"], [row["summary"] for row in answer["gone"]]) == (0, ["Oybek"])
