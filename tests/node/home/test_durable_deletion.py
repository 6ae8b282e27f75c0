"""What an erasure deletes is synced before the erasure counts as done."""

import os
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest

from keys.errors import StorageError
from keys.files import delete_durably
from ledger.storage.lmdb_store import LmdbStorage
from node.files.store import FileStore
from protocol.limits import CHUNK_BYTES_MAX
from tests.support.sealed_town import Town, town

__all__ = ["town"]


class DiskWatch:
    """Observes deletions and syncs. `unsynced` has the deleted paths whose folders were not synced since."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.deleted: list[Path] = []
        self.unsynced: set[Path] = set()
        monkeypatch.setattr(os, "unlink", self._watch(os.unlink))
        monkeypatch.setattr(os, "rmdir", self._watch(os.rmdir))
        monkeypatch.setattr(os, "fsync", self._sync)

    def _watch(self, delete: Callable[..., None]) -> Callable[..., None]:
        def delete_and_note(name: Any, *, dir_fd: int | None = None) -> None:
            path = (Path.cwd() if dir_fd is None else _path_of(dir_fd)) / name
            delete(name, dir_fd=dir_fd)
            self.deleted.append(path)
            self.unsynced = {other for other in self.unsynced if not other.is_relative_to(path)} | {path}

        return delete_and_note

    def _sync(self, descriptor: int) -> None:
        self.unsynced = {path for path in self.unsynced if path.parent != _path_of(descriptor)}


def _path_of(descriptor: int) -> Path:
    return Path(f"/proc/self/fd/{descriptor}").readlink()


def test_files_and_folders_are_deleted_and_links_are_not_followed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("a/file", "b/folder/inner/file", "c/stays"):
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).touch()
    (tmp_path / "link").symlink_to("c")
    watch = DiskWatch(monkeypatch)
    watch.unsynced.add(tmp_path / "c/deleted by a killed process")
    names = ("a/file", "b/folder", "link", "c/deleted by a killed process", "never/there")
    delete_durably(*(tmp_path / name for name in names))
    assert sorted(path.name for path in tmp_path.rglob("*")) == ["a", "b", "c", "stays"]
    assert not watch.unsynced


def order_erasure_of_a_photo(town: Town) -> str:
    """Return the command by which the second key erases a record with a photo."""
    Path("photo.jpg").write_bytes(b"passport of Zumrad" * 1000)
    record = town.json("add case title=Denov", "Karimov")["ids"][0]
    town.ok(f"attach {record} photo.jpg", "Karimov")
    line = f"erase {record} --reason 'court order' --yes"
    town.ok("officer new --name Chief --agency mia --unit mia-hq --role coordinator -o Chief.key", secret=True)
    town.ok("certify Chief.card", "mia")
    town.ok(line, "Chief")
    return line


def test_erasure_is_done_only_when_its_deletions_are_synced(town: Town, monkeypatch: pytest.MonkeyPatch) -> None:
    line, scrub, unsynced_when_done = order_erasure_of_a_photo(town), LmdbStorage.scrub, []
    Path("mia-hq/as-of/copy").mkdir(parents=True)
    photo_chunks = {path.absolute() for path in Path("mia-hq/files").glob("??/*")}
    watch = DiskWatch(monkeypatch)

    def scrub_and_look(storage: LmdbStorage) -> bool:
        is_scrubbed = scrub(storage)
        unsynced_when_done.append(set(watch.unsynced))
        return is_scrubbed

    with patch.object(LmdbStorage, "scrub", scrub_and_look):
        town.ok(line, "mia")
    assert len(photo_chunks) == 2
    assert {*photo_chunks, Path("mia-hq/as-of/copy").absolute()} <= set(watch.deleted)
    assert unsynced_when_done == [set()]
    assert not watch.unsynced


def test_backup_lacks_a_file_whose_deletion_was_cut_short(town: Town) -> None:
    line = order_erasure_of_a_photo(town)
    with patch("node.client.offline.scrub"):
        town.ok(line, "mia")
    assert [*Path("mia-hq/files").glob("??/*")]
    town.ok("copy copy")
    assert not [*Path("copy/files").glob("??/*")]


@pytest.mark.parametrize("deleted_count", range(4))
def test_interrupted_deletion_of_a_file_can_be_finished(tmp_path: Path, deleted_count: int) -> None:
    store, unlink, deleted = FileStore(tmp_path / "files"), os.unlink, []
    (tmp_path / "video").write_bytes(b"".join(bytes([number]) * CHUNK_BYTES_MAX for number in range(3)))
    list_hash, _size, _hash = store.add_file(tmp_path / "video")

    def unlink_some(path: Path) -> None:
        if len(deleted) == deleted_count:
            raise OSError(5, "Input/output error")
        unlink(path)
        deleted.append(path)

    with patch("os.unlink", unlink_some), pytest.raises(StorageError, match="cannot be written"):
        store.drop([list_hash], [])
    store.drop([list_hash], [])
    assert not [*tmp_path.glob("files/??/*")]
