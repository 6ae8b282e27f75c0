"""A write that is cut short for lack of room is never blamed on the disk, and one that fails otherwise still is."""

import errno
import resource
from contextlib import closing, contextmanager
from random import Random
from shutil import disk_usage

import lmdb
import pytest

from keys.errors import DiskFullError, StorageError
from ledger.storage.lmdb_store import open_lmdb
from node.api.errors import error_value
from node.home.restart import mark_unreadable
from node.home.store_repair import repair_store
from tests.support.small_disk import small as small

MIB = 1 << 20


def put_values(storage, count):
    with storage.write() as txn:
        for number in range(count):
            txn.put("forks", bytes([number + 1]), Random(number).randbytes(300_000))


@pytest.fixture
def storage(small):
    with closing(open_lmdb(small / "store")) as storage:
        put_values(storage, 12)
        yield storage


def fill(disk, free_bytes):
    (disk / "filler").write_bytes(bytes(disk_usage(disk).free - free_bytes))


@contextmanager
def files_limited_to(size_bytes):
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (size_bytes, limits[1]))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)


@pytest.mark.parametrize("free_bytes", [0, 8192, MIB + 8192, 2 * MIB + 20_480])
def test_commit_and_wipe_on_a_full_disk_say_that_it_is_full(small, storage, free_bytes):
    fill(small, free_bytes)
    with pytest.raises(DiskFullError, match="too full to rewrite the store, which needs up to 4 MiB"):
        storage.scrub()
    with pytest.raises(DiskFullError) as refusal:
        put_values(storage, 20)
    assert error_value(refusal.value)["kind"] == "DiskFullError"


def test_commit_beyond_the_largest_allowed_file_is_no_fault_of_the_disk(tmp_path):
    with closing(open_lmdb(tmp_path / "store")) as storage, files_limited_to(MIB + 8192), pytest.raises(DiskFullError):
        put_values(storage, 12)


def test_copy_names_the_disk_that_is_full(small, tmp_path):
    fill(small, MIB)
    with closing(open_lmdb(tmp_path / "store")) as storage:
        put_values(storage, 12)
        with storage.read() as view, pytest.raises(DiskFullError, match=str(small)):
            storage.copy_to(small / "copy", view)


def test_repair_without_room_gives_up_no_entries(small, storage):
    storage.close()
    mark_unreadable(storage.path)
    fill(small, 5 * MIB)  # enough for its first copy, and not for the second
    with pytest.raises(StorageError, match="twice as much free space"):
        repair_store(storage.path)
    with closing(open_lmdb(storage.path)) as reopened, reopened.read() as view:
        assert view.count_max("forks") == 12


def test_disk_with_room_that_refuses_a_write_is_failing(tmp_path):
    error = lmdb.Error("Input/output error")
    error.code = errno.EIO
    with closing(open_lmdb(tmp_path / "store")) as storage:
        assert "is failing" in str(storage._convert_error(error))
