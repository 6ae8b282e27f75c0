"""`init`, `restore`, `copy` and `backup` can be repeated after a power cut at any of their syncs."""

import fcntl
import os
import shutil
from collections.abc import Iterator
from pathlib import Path
from unittest.mock import patch

import pytest

from keys.keyfile import read_owner
from node.home import open_home
from node.home.layout import SETTINGS, UNFINISHED, create_home
from node.home.settings import Settings
from tests.support.sealed_town import NODE, Town, town

__all__ = ["town"]
INIT = f"init --charter mia-hq/charter --name imt-9 --agency mia --unit imt-9 {NODE}"


def states_at_each_sync(town: Town, line: str, folder: str, at: str) -> Iterator[None]:
    """Run a command, and then put its folder back into each state that it had at a sync."""
    states: list[Path] = []

    def copy_state(_descriptor: int) -> None:
        if not Path(folder).exists():
            return
        states.append(Path(f"state-{len(states)}"))
        shutil.copytree(folder, states[-1])

    with patch("os.fsync", copy_state):
        town.ok(line, at=at)
    assert len(states) > 5
    for state in states:
        shutil.rmtree(folder)
        state.rename(folder)
        with patch("os.fsync"):
            yield


@pytest.mark.medium
@pytest.mark.parametrize("line", [INIT, f"restore copy {NODE}"])
def test_new_node_is_complete_or_can_be_made_again(town: Town, line: str) -> None:
    town.ok("copy copy")
    for _ in states_at_each_sync(town, line, "new", at="new"):
        if not Path("new", SETTINGS).exists():
            town.ok(line, at="new")
            assert not [*Path("new").glob(".*")]
            assert not Path("new", UNFINISHED).exists()
        assert town.json("status", at="new")["unwell"] == []
        assert Path("new/node.card").exists()


def test_folder_that_version_0_5_left_without_a_key_is_made_again(town: Town) -> None:
    create_home(Path("new"), Path("mia-hq/charter").read_bytes(), Settings())
    assert "was interrupted" in town.refused("rekey", at="new")
    town.ok(f"{INIT} --if-missing", at="new")
    assert town.json("status", at="new")["unwell"] == []


@pytest.mark.parametrize("has_signed", [True, False])
def test_init_deletes_neither_a_key_that_has_signed_nor_one_that_it_did_not_make(town: Town, has_signed: bool) -> None:
    town.ok(INIT, at="new")
    home, key = open_home("new"), Path("new/node.key").read_bytes()
    if has_signed:
        home.open_mark(read_owner(home.key_path).public).advance(0, bytes(range(32)))
    home.settings_path.unlink()
    Path("new", UNFINISHED).write_text("node.key\nnode.key.mark\n" if has_signed else "search.db\n../mia-hq\n")
    assert "never overwritten" in town.refused(INIT, at="new")
    assert home.key_path.read_bytes() == key
    assert home.mark_path.exists()
    assert Path("mia-hq", SETTINGS).exists()


@pytest.mark.medium
def test_backup_removes_what_an_interrupted_one_left(town: Town) -> None:
    for _ in states_at_each_sync(town, "backup copies", "copies", at="mia-hq"):
        town.ok("backup copies")
        assert all((dated / SETTINGS).exists() for dated in Path("copies").iterdir())
        assert not [*Path("copies").rglob("*.tmp")]


def test_backup_leaves_what_is_not_its_own_partial_folder(town: Town) -> None:
    town.ok("backup copies")
    [damaged] = Path("copies").iterdir()
    (damaged / SETTINGS).unlink()
    partial, in_progress, with_notes = (Path(f"copies/hamkor-2020-01-0{day}-000000") for day in (1, 2, 3))
    for folder in (partial, in_progress, with_notes, Path("copies/hamkor-old")):
        (folder / "store").mkdir(parents=True)
    (with_notes / "notes.txt").touch()
    (abandoned := Path("mia-hq/.outbox.json.99999999.tmp")).touch()
    before = {*Path("copies").iterdir()}
    descriptor = os.open(in_progress, os.O_RDONLY)
    fcntl.flock(descriptor, fcntl.LOCK_EX)
    town.ok("backup copies")
    os.close(descriptor)
    assert before - {*Path("copies").iterdir()} == {partial}
    assert not abandoned.exists()


def test_interrupted_copy_can_be_repeated(town: Town) -> None:
    Path("copy/store").mkdir(parents=True)
    assert "exists already" in town.refused("copy copy")
    Path("copy", UNFINISHED).touch()
    town.ok("copy copy")
