"""A command that finds nothing while the officer's key is locked does not exit as if nothing were on record."""

from collections.abc import Iterator
from contextlib import chdir
from pathlib import Path

import pytest

from node.api.incomplete import STATUS
from tests.histories.shifts import unlocked
from tests.support.sealed_town import Town

pytestmark = pytest.mark.medium
SEIZURE = "add seizure seized_at=2026-03-14T21:15 region=UZ-SU vehicles=30B123CA items='heroin 5 kg powder'"
# Each of these has an answer only from the records that Karimov's own key decrypts.
HIDDEN = (
    "find 30B123CA", "find 30B123CA --format ids", "stats", "alert list", "rfi list", "news --since 1d", "news",
    "conflicts", "wanted --key Karimov.key", "consultations",
    "export table.csv type:seizure --sealed", "export table.csv --format unodc --sealed",
)  # fmt: skip


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    town = Town()
    with chdir(folder := tmp_path_factory.mktemp("locked")):
        town.found()
        town.ok("add vehicle plate=01A777BC --yes", "Karimov")
        town.ok("add vehicle plate=10M100MM handling.tlp=AMBER --yes", "Karimov")
        theirs = town.json(f"{SEIZURE} --to Karimov --yes", "Tosheva")["ids"][0]
        ours = town.json(f"{SEIZURE} handling.tlp=RED --to Tosheva --yes", "Karimov")["ids"][0]
        town.ok(f"fix {theirs} place=Denov", "Karimov")
        alert = "add alert kind=alert status=actual to=scc-hq instruction=Stop targets=30B123CA"
        for line in (alert, "add rfi to=scc-hq urgency=routine question=Whose"):
            town.ok(f"{line} --to Karimov --yes", "Tosheva")
        town.ok(f"history {ours} --why 'case 7'", "Karimov")  # `show` would search the plain exhibits too
    return folder


@pytest.fixture
def town(folder: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Town]:
    monkeypatch.setenv("HAMKOR_KEY", "Karimov.key")
    with chdir(folder):
        yield Town()


@pytest.mark.parametrize("line", HIDDEN)
def test_nothing_under_a_locked_key_exits_with_9(town: Town, line: str) -> None:
    assert [town.run(f"{line} {form}")[0] for form in ("", "--json")] == [STATUS, STATUS]
    with unlocked("Karimov"):
        assert (
            town.run(f"{line} --json --why=audit" if line.startswith(("stats", "export")) else f"{line} --json")[0] == 0
        )


def test_a_match_under_a_locked_key_exits_with_9_too(town: Town) -> None:
    assert town.run("find 01A777BC")[0] == STATUS


@pytest.mark.parametrize("line", ["wanted", "forks"])
def test_an_answer_that_the_key_would_not_change_still_exits_with_1(town: Town, line: str) -> None:
    assert town.run(line)[0] == 1


def test_records_for_others_and_marked_ones_still_exit_with_1(town: Town, monkeypatch: pytest.MonkeyPatch) -> None:
    assert town.run("find 10M100MM", "Karimov")[0] == 1
    monkeypatch.setenv("HAMKOR_KEY", "Umarov.key")
    assert town.run("find 30B123CA")[0] == 1
