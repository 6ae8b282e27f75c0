"""Pieces of a file that no list names are deleted, since no erasure would reach them. Nothing else is."""

import os
from pathlib import Path
from random import Random
from types import SimpleNamespace

import pytest

from node.app.admin import copy
from node.files.store import FileStore
from node.home import Home
from node.home.copies import ORIGIN
from node.home.stray_chunks import UNDER_WAY_S, sweep_home
from protocol.limits import CHUNK_BYTES_MAX
from tests.support.sealed_town import town as town

pytestmark = pytest.mark.live  # the machine's clock dates the files


class Folder:
    def __init__(self, path):
        self.home, self.store, self.attached = Home(path), FileStore(Home(path).files_path), set()

    def add(self, seed, size_bytes=2 * CHUNK_BYTES_MAX + 64, key=None):
        """By default, the last piece has the size of a list."""
        (self.home.path / "file").write_bytes(Random(seed).randbytes(size_bytes))
        return self.store.add_file(self.home.path / "file", key)[0]

    def add_without_list(self, seed):
        self.store.path(self.add(seed)).unlink()

    def pieces(self):
        return set(self.home.files_path.glob("??/*"))

    def let_time_pass(self):
        for path in self.pieces():
            os.utime(path, (0, path.stat().st_mtime - UNDER_WAY_S - 1))

    def sweep(self):
        return sweep_home(self.home, SimpleNamespace(attached=lambda: self.attached))


@pytest.fixture
def folder(tmp_path):
    return Folder(tmp_path)


def test_only_pieces_without_a_list_go(folder):
    folder.add(1, size_bytes=0)
    folder.store.unpin(folder.add(2, key=bytes(32)))  # sealed, and nothing says that it is wanted
    partial, awaited = folder.add(3), folder.add(4)
    folder.attached = {partial, awaited}
    for piece in (folder.store.listed_chunks(partial)[0], *folder.store.listed_chunks(awaited)):
        folder.store.path(piece).unlink()
    kept = folder.pieces()
    folder.add_without_list(5)
    folder.let_time_pass()
    assert folder.sweep()
    assert folder.pieces() == kept


def test_recent_pieces_may_be_on_their_way_unless_they_came_from_a_backup(folder):
    folder.add_without_list(1)
    assert not folder.sweep()
    assert len(folder.pieces()) == 3
    (folder.home.path / ORIGIN).touch()
    for path in (*folder.pieces(), folder.home.path / ORIGIN):
        os.utime(path, (0, path.stat().st_mtime - 5))
    assert folder.sweep()
    assert not folder.pieces()


def test_file_that_is_being_attached_stays_however_long_that_takes(folder, monkeypatch):
    save = FileStore.save

    def save_after_a_sweep(store, content):
        folder.let_time_pass()
        folder.sweep()
        return save(store, content)

    monkeypatch.setattr(FileStore, "save", save_after_a_sweep)
    assert folder.store.is_whole(folder.add(1))


def test_pieces_of_a_file_with_a_damaged_list_stay(folder):
    folder.attached = {list_hash := folder.add(1)}
    folder.store.path(list_hash).write_bytes(b"")
    folder.let_time_pass()
    folder.sweep()
    assert len(folder.pieces()) == 4


def find_traces(home):
    return [path for path in Path(home).rglob("files/??/*") if b"Zumrad" in path.read_bytes()]


def test_backup_keeps_no_file_that_its_ledger_does_not_name(town, monkeypatch):
    """The step of a file that is attached meanwhile may be erased before a restored node hears of it."""
    case, save_files = town.json("add case title=Denov", "Karimov")["ids"][0], copy.save_files
    FileStore(Path("mia-hq/files")).save(b"a piece of Zumrad's video, whose list was erased")
    Path("later").write_text("Zumrad's photo")
    later = FileStore(Path("mia-hq/files")).add_file(Path("later"))[0]
    known_files = set()

    def attach_and_save(*homes):
        known_files.add(later)
        save_files(*homes)

    Path("earlier").write_text("the protocol")
    town.ok(f"attach {case} earlier", "Karimov")
    attached = copy.attached
    monkeypatch.setattr(copy, "attached", lambda view: attached(view) | known_files)
    monkeypatch.setattr(copy, "save_files", attach_and_save)
    town.ok("copy backup")
    assert not find_traces("backup")
    assert len([*Path("backup/files").glob("??/*")]) == 2


@pytest.mark.parametrize("home", ["new", "backup"])
def test_restored_node_has_none_of_the_strays_in_an_earlier_backup(town, home):
    town.ok("copy backup")
    FileStore(Path("backup/files")).save(b"a piece of Zumrad's video")
    town.ok("restore backup --listen /ip4/127.0.0.1/tcp/0 --no-passphrase --yes", at=home)
    assert not find_traces(home)
