"""The store on disk: the common suite, growth, full maps, second openers, and processes that are killed."""

import os
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from random import Random

import pytest
from hypothesis import HealthCheck, settings

import ledger.storage.buffered_table as gathered
import ledger.storage.lmdb_store as module
import ledger.storage.tiers as tiers
from keys.errors import HomeError, StorageError
from ledger.storage.fresh_copy import FreshCopy
from ledger.storage.lmdb_store import LmdbStorage, open_lmdb
from node.home.restart import mark_unreadable
from node.home.store_repair import repair_store
from tests.support.cluster import HANGS_S
from tests.support.paths import ROOT
from tests.support.storage_suite import StorageMachine, StorageSuite, enter, fill, keys

pytestmark = pytest.mark.live
MIB = 1024 * 1024


@pytest.fixture
def storage(tmp_path: Path) -> Iterator[LmdbStorage]:
    opened = open_lmdb(tmp_path / "store")
    yield opened
    opened.close()


class TestLmdbStorage(StorageSuite):
    pass


class LmdbMachine(StorageMachine):
    def open(self) -> LmdbStorage:
        self.folder = tempfile.TemporaryDirectory()
        return open_lmdb(Path(self.folder.name))

    def teardown(self) -> None:
        super().teardown()
        if hasattr(self, "folder"):
            self.folder.cleanup()


TestLmdbMachine = LmdbMachine.TestCase
TestLmdbMachine.settings = settings(
    max_examples=20, stateful_step_count=30, deadline=None, suppress_health_check=[HealthCheck.too_slow]
)


class TieredMachine(LmdbMachine):
    """With so little room in the newer tiers that pairs move on all the time."""

    def __init__(self) -> None:
        self.usual = tiers.SHARES, tiers.FEW, gathered.SHARE, gathered.FEW, gathered.SMALL
        tiers.SHARES, tiers.FEW, gathered.SHARE, gathered.FEW, gathered.SMALL = (2, 5), 0, 3, 2, 40
        super().__init__()

    def teardown(self) -> None:
        super().teardown()
        tiers.SHARES, tiers.FEW, gathered.SHARE, gathered.FEW, gathered.SMALL = self.usual


TestTieredMachine = TieredMachine.TestCase
TestTieredMachine.settings = settings(TestLmdbMachine.settings, max_examples=40)


@pytest.fixture
def small(monkeypatch: pytest.MonkeyPatch) -> None:
    """A map of 1 MiB, so that growth is cheap to provoke."""
    monkeypatch.setattr(module, "MAP_BYTES_INITIAL", MIB)
    monkeypatch.setattr(module, "ROOM_MIN", MIB)


def pairs(first: int, count: int, size: int = 1000) -> Iterator[tuple[bytes, bytes]]:
    rng = Random(first)
    return ((number.to_bytes(8, "big"), rng.randbytes(size)) for number in range(first, first + count))


@pytest.mark.usefixtures("small")
def test_store_grows_beyond_its_first_map(storage: LmdbStorage) -> None:
    for batch in range(20):
        with storage.write() as txn:
            txn.put_many("rows", pairs(batch * 500, 500))
    assert storage.size_bytes() > 8 * MIB
    with storage.read() as view:
        assert sum(1 for _ in view.scan("rows")) == 10_000


@pytest.mark.usefixtures("small")
def test_transaction_larger_than_the_room_fails_whole_and_fits_later(storage: LmdbStorage) -> None:
    fill(storage, "rows", [b"kept"])
    failures, message = 0, ""
    while True:
        try:
            with storage.write() as txn:
                txn.put_many("rows", pairs(0, 20_000))
        except StorageError as error:
            failures += 1
            message = str(error)
            with storage.read() as view:
                assert keys(view, "rows") == [b"kept"]
        else:
            break
    assert 1 <= failures <= 3
    assert "try again" in message
    with storage.read() as view:
        assert sum(1 for _ in view.scan("rows")) == 20_001


@pytest.mark.usefixtures("small")
def test_reserved_room_is_there(storage: LmdbStorage) -> None:
    storage.reserve(30 * MIB)
    with storage.write() as txn:
        txn.put_many("rows", pairs(0, 20_000))
    assert storage.size_bytes() > 19 * MIB


@pytest.mark.usefixtures("small")
def test_full_store_refuses_changes_nothing_and_stays_readable(tmp_path: Path) -> None:
    storage = open_lmdb(tmp_path, size_bytes_max=4 * MIB)
    written, message = 0, ""
    while not message:
        try:
            with storage.write() as txn:
                txn.put_many("rows", pairs(written, 100))
            written += 100
        except StorageError as error:
            message = str(error)
    assert "store_mib_max" in message
    assert 2000 < written <= 4100
    with pytest.raises(StorageError, match="nothing was changed"), storage.write() as txn:
        txn.put_many("rows", pairs(50_000, 5000))
    with storage.read() as view:
        assert [key for key, _ in view.scan("rows")] == [key for key, _ in pairs(0, written)]
    storage.close()
    larger = open_lmdb(tmp_path, size_bytes_max=8 * MIB)
    with larger.write() as txn:
        txn.put_many("rows", pairs(written, 1000))
    larger.close()
    assert (tmp_path / "data.mdb").stat().st_size <= 8 * MIB


@pytest.mark.usefixtures("small")
def test_swallowed_full_map_still_undoes_the_transaction(tmp_path: Path) -> None:
    storage = open_lmdb(tmp_path, size_bytes_max=2 * MIB)

    def write_on_regardless() -> None:
        with storage.write() as txn:
            txn.put("rows", b"a", b"")
            try:
                txn.put_many("rows", pairs(0, 5000))
            except StorageError:
                txn.put("ids", b"b", b"")

    with pytest.raises(StorageError, match="cannot be used"):
        write_on_regardless()
    with storage.read() as view:
        assert keys(view, "rows") == keys(view, "ids") == []
    storage.close()


@pytest.mark.usefixtures("small")
def test_growth_leaves_open_views_valid(storage: LmdbStorage, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(module, "RESIZE_WAIT_S", 0.05)
    fill(storage, "rows", [b"a"])
    failed: list[StorageError] = []

    def write() -> None:
        try:
            for batch in range(10):
                with storage.write() as txn:
                    txn.put_many("ids", pairs(batch * 500, 500))
        except StorageError as error:
            failed.append(error)

    with storage.read() as view:
        writer = threading.Thread(target=write)
        writer.start()
        writer.join(HANGS_S)
        assert not writer.is_alive()
        assert keys(view, "rows") == [b"a"]
        assert view.last("ids") is None
    assert len(failed) == 1  # the map could not move under the view: refused, not damaged
    with storage.write() as txn:
        txn.put_many("ids", pairs(0, 500))


@pytest.mark.usefixtures("small")
def test_readers_and_a_growing_writer_share_the_store(storage: LmdbStorage) -> None:
    done = threading.Event()
    problems: list[str] = []

    def read() -> None:
        try:
            while not done.is_set():
                with storage.read() as outer, storage.read() as inner:
                    counts = [sum(1 for _ in view.scan("rows")) for view in (outer, inner)]
                    if counts[0] % 200 or counts[1] % 200 or counts[0] > counts[1]:
                        problems.append(f"{counts}")
        except Exception as error:  # reported by the main thread
            problems.append(repr(error))

    readers = [threading.Thread(target=read) for _ in range(2)]
    for reader in readers:
        reader.start()
    for batch in range(40):
        with storage.write() as txn:
            txn.put_many("rows", pairs(batch * 200, 200))
    done.set()
    for reader in readers:
        reader.join(HANGS_S)
    assert problems == []
    assert storage.size_bytes() > 7 * MIB


def test_second_owner_is_refused_and_told_who_is_first(storage: LmdbStorage) -> None:
    with pytest.raises(HomeError, match=f"pid {os.getpid()}"):
        open_lmdb(storage.path)
    code = "import sys; from pathlib import Path; from ledger.storage.lmdb_store import open_lmdb"
    code += "; open_lmdb(Path(sys.argv[1]))"
    other = subprocess.run(
        [sys.executable, "-c", code, str(storage.path)],
        cwd=ROOT,
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    assert f"HomeInUseError: another hamkor process (pid {os.getpid()})" in other.stderr.replace("keys.errors.", "")
    fill(storage, "rows", [b"a"])


def test_closed_store_can_be_owned_again(storage: LmdbStorage) -> None:
    fill(storage, "rows", [b"a"])
    storage.close()
    again = open_lmdb(storage.path)
    with again.read() as view:
        assert keys(view, "rows") == [b"a"]
    again.close()


def test_store_is_private(storage: LmdbStorage) -> None:
    fill(storage, "rows", [b"a"])
    assert storage.path.stat().st_mode & 0o777 == 0o700
    assert {path.stat().st_mode & 0o777 for path in storage.path.iterdir()} == {0o600}


READ_ALONG = """
import sys
from pathlib import Path
from ledger.storage.lmdb_store import open_lmdb
storage = open_lmdb(Path(sys.argv[1]), readonly=True)
for line in sys.stdin:
    with storage.read() as view:
        print(sum(1 for _ in view.scan("rows")), flush=True)
try:
    storage.write().__enter__()
except Exception as error:
    print(type(error).__name__)
"""


@pytest.mark.usefixtures("small")
def test_reader_in_another_process_follows_growth(storage: LmdbStorage) -> None:
    fill(storage, "rows", [b"a"])
    with subprocess.Popen(
        [sys.executable, "-c", READ_ALONG, str(storage.path)],
        cwd=ROOT, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
    ) as other:  # fmt: skip
        assert other.stdin is not None
        assert other.stdout is not None
        counts = []
        for batch in range(8):
            other.stdin.write("\n")
            other.stdin.flush()
            counts.append(int(other.stdout.readline()))
            with storage.write() as txn:
                txn.put_many("rows", pairs(batch * 1000, 1000))
        other.stdin.close()
        assert other.stdout.readline().strip() == "StorageError"
    assert counts == [1 + 1000 * batch for batch in range(8)]
    assert storage.size_bytes() > 7 * MIB


def test_nothing_to_read_is_said_so(tmp_path: Path) -> None:
    with pytest.raises(HomeError, match="no store"):
        open_lmdb(tmp_path / "missing", readonly=True)
    assert not (tmp_path / "missing").exists()


def test_damaged_file_is_a_clear_error(storage: LmdbStorage) -> None:
    fill(storage, "rows", [b"a"])
    storage.close()
    (storage.path / "data.mdb").write_bytes(b"not a database" * 1000)
    with pytest.raises(StorageError, match="damaged"):
        open_lmdb(storage.path)


def test_truncated_file_is_a_clear_error(storage: LmdbStorage) -> None:
    (storage.path / "data.mdb").write_bytes(b"")
    storage.close()
    with (storage.path / "data.mdb").open("wb") as file:
        file.write(b"\x00" * 100)
    with pytest.raises(StorageError, match="is damaged"):
        open_lmdb(storage.path)


def test_folder_that_cannot_be_made_is_a_clear_error(tmp_path: Path) -> None:
    (tmp_path / "file").write_bytes(b"")
    with pytest.raises(StorageError, match="cannot be opened"):
        open_lmdb(tmp_path / "file" / "store")


WRITE_UNTIL_KILLED = """
import sys
from pathlib import Path
from ledger.storage.lmdb_store import open_lmdb
storage = open_lmdb(Path(sys.argv[1]))
batch = 0
while True:
    with storage.write() as txn:
        txn.put_many("rows", [((batch * 100 + n).to_bytes(8, "big"), bytes(500)) for n in range(50)])
        if batch == int(sys.argv[2]):
            print("in the middle", flush=True)
            sys.stdin.read()
        txn.put_many("rows", [((batch * 100 + n).to_bytes(8, "big"), bytes(500)) for n in range(50, 100)])
    print(batch, flush=True)
    batch += 1
"""


@pytest.mark.crash
@pytest.mark.parametrize("victim", [0, 1, 7])
def test_killed_in_a_transaction_loses_nothing_committed(tmp_path: Path, victim: int) -> None:
    with subprocess.Popen(
        [sys.executable, "-c", WRITE_UNTIL_KILLED, str(tmp_path), str(victim)],
        cwd=ROOT, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
    ) as writer:  # fmt: skip
        assert writer.stdout is not None
        acknowledged = 0
        while (line := writer.stdout.readline().strip()) != "in the middle":
            acknowledged = int(line) + 1
        writer.send_signal(signal.SIGKILL)
        writer.wait(120)
    storage = open_lmdb(tmp_path)  # the dead owner's lock is gone
    with storage.read() as view:
        assert keys(view, "rows") == [number.to_bytes(8, "big") for number in range(acknowledged * 100)]
    fill(storage, "ids", [b"a"])
    storage.close()
    assert acknowledged == victim


FILL_A_LIMITED_DISK = """
import os, resource, signal, sys
from pathlib import Path
from ledger.storage.lmdb_store import open_lmdb
signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
storage = open_lmdb(Path(sys.argv[1]))
with storage.write() as txn:
    txn.put("rows", b"kept", b"")
resource.setrlimit(resource.RLIMIT_FSIZE, (256 * 1024, 256 * 1024))
try:
    with storage.write() as txn:
        txn.put_many("rows", [(n.to_bytes(8, "big"), os.urandom(1000)) for n in range(1000)])
except Exception as error:
    print(type(error).__name__, error)
with storage.read() as view:
    print([key for key, _ in view.scan("rows")])
"""


@pytest.mark.crash
def test_disk_that_refuses_a_write_changes_nothing(tmp_path: Path) -> None:
    run = subprocess.run(
        [sys.executable, "-c", FILL_A_LIMITED_DISK, str(tmp_path)],
        cwd=ROOT, capture_output=True, text=True, timeout=120, check=True,
    )  # fmt: skip
    first, second = run.stdout.splitlines()
    assert first.startswith("DiskFullError the disk that holds")
    assert second == "[b'kept']"
    storage = open_lmdb(tmp_path)
    with storage.read() as view:
        assert keys(view, "rows") == [b"kept"]
    storage.close()


def test_close_waits_for_the_writer(storage: LmdbStorage) -> None:
    started, finish = threading.Event(), threading.Event()

    def write() -> None:
        with storage.write() as txn:
            txn.put("rows", b"a", b"")
            started.set()
            finish.wait(120)

    writer = threading.Thread(target=write)
    writer.start()
    assert started.wait(120)
    closer = threading.Thread(target=storage.close)
    closer.start()
    finish.set()
    writer.join(HANGS_S)
    closer.join(HANGS_S)
    with pytest.raises(StorageError, match="closed"):
        enter(storage.read())
    again = open_lmdb(storage.path)
    with again.read() as view:
        assert keys(view, "rows") == [b"a"]
    again.close()


def test_scrubbed_store_holds_nothing_that_was_deleted_and_all_that_was_not(storage: LmdbStorage) -> None:
    """LMDB keeps what was deleted in free pages and in gaps of live ones; another reader finds the new file."""
    rng, secret = Random(5), b"marker-word-77"
    rows = {n.to_bytes(12, "big"): rng.randbytes(rng.choice((60, 300, 9000))) for n in range(3000)}
    for start in range(0, 3000, 100):  # many ways to lie on a page
        part = dict(list(rows.items())[start : start + 100])
        with storage.write() as txn:
            txn.put_many("rows", part.items())
            for at, (key, value) in enumerate(part.items()):
                txn.put("branches", key, (secret if at % 2 else b"") + value)
                txn.put("meta", key, secret * (at % 90) + value[:50])
    with storage.write() as txn:
        for key, value in rows.items():
            txn.delete("branches", key)
            txn.put("branches", key, value)
            txn.put("meta", key, value[:50])
    data = storage.path / "data.mdb"
    assert secret in data.read_bytes()
    reader = subprocess.Popen(
        [sys.executable, "-c", _LOOKS_TWICE, str(storage.path)], cwd=ROOT, stdin=subprocess.PIPE, stdout=subprocess.PIPE
    )
    assert reader.stdout is not None
    assert reader.stdout.readline() == b"None\n"
    with storage.read():
        module.RESIZE_WAIT_S, before = 0.01, module.RESIZE_WAIT_S
        try:
            assert not storage.scrub()  # this view would be lost
        finally:
            module.RESIZE_WAIT_S = before
    assert storage.scrub()
    assert secret not in data.read_bytes()
    assert sorted(path.name for path in storage.path.iterdir()) == ["data.mdb", "lock.mdb", "owner.lock"]
    with storage.write() as txn:
        txn.put("meta", b"later", b"1")
    with storage.read() as view:
        assert dict(view.scan("rows")) == dict(view.scan("branches")) == rows
    assert reader.communicate(b"\n")[0] == b"b'1'\n"


def test_scrubbed_store_holds_nothing_of_what_was_in_memory_when_a_large_value_was_written(
    storage: LmdbStorage,
) -> None:
    """Such a value has pages of its own, and LMDB writes them whole: behind it stands what they held before."""
    secret = b"marker-word-77"
    for key, value in ((b"gone", secret * 200), (b"stays", bytes(2100))):
        with storage.write() as txn:
            txn.put("meta", key, value)
    with storage.write() as txn:
        txn.delete("meta", b"gone")
    data = storage.path / "data.mdb"
    assert secret in data.read_bytes()
    assert storage.scrub()
    assert secret not in data.read_bytes()
    with storage.read() as view:
        assert dict(view.scan("meta")) == {b"stays": bytes(2100)}


_LOOKS_TWICE = """
import sys
from pathlib import Path
from ledger.storage.lmdb_store import open_lmdb
storage = open_lmdb(Path(sys.argv[1]), readonly=True)
for _ in range(2):
    with storage.read() as view:
        print(view.get("meta", b"later"), flush=True)
    sys.stdin.readline()
"""


def test_reader_that_was_killed_keeps_no_room(storage: LmdbStorage) -> None:
    """Its slot would hold back all pages that it could see, for as long as the owner runs."""
    fill(storage, "rows", [b"a"])
    script = (
        "import os, sys; from pathlib import Path; from ledger.storage.lmdb_store import open_lmdb\n"
        "with open_lmdb(Path(sys.argv[1]), readonly=True).read() as view: os.kill(os.getpid(), 9)"
    )
    done = subprocess.run([sys.executable, "-c", script, str(storage.path)], cwd=ROOT, check=False)
    assert done.returncode == -signal.SIGKILL
    sizes = []
    for number in range(3 * module._LOOK_EVERY):
        with storage.write() as txn:
            txn.put("meta", b"x", number.to_bytes(8, "big") * 1000)
        sizes.append(storage.size_bytes())
    assert sizes[-1] == sizes[module._LOOK_EVERY + 10]


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can leave files that others cannot use")
def test_what_root_does_to_a_store_leaves_it_to_whose_folder_it_is_in(tmp_path: Path) -> None:
    """Else a service whose node was made, or had a text erased, with sudo cannot open its own store."""
    os.chown(tmp_path, 1234, 1234)
    with closing(open_lmdb(tmp_path / "home" / "store")) as storage:
        with storage.write() as txn:
            txn.put("meta", b"a", b"b")
        assert storage.scrub()
        with storage.read() as view:
            storage.copy_to(tmp_path / "copy" / "store", view)
    mark_unreadable(tmp_path / "home" / "store")
    assert repair_store(tmp_path / "home" / "store") == "lost"
    open_lmdb(tmp_path / "home" / "store").close()
    left = {path.name for path in tmp_path.rglob("*") if path.stat().st_uid != 1234}
    assert not left


@pytest.mark.parametrize("keys_max", [5, 100_000])
def test_scrub_keeps_all_that_is_written_meanwhile(
    storage: LmdbStorage, monkeypatch: pytest.MonkeyPatch, keys_max: int
) -> None:
    """The writer takes its turn whenever the copy is synced and writers are not held."""
    rng, expected = Random(keys_max), {table: dict[bytes, bytes]() for table in ("rows", "ids", "meta")}
    writes_left = 40

    def write_something() -> None:
        with storage.write() as txn:
            for table, pairs in expected.items():
                for key in rng.sample(sorted(pairs), min(2, len(pairs))):
                    txn.delete(table, key)
                    del pairs[key]
                keys = sorted(rng.randrange(9999).to_bytes(12, "big") for _ in range(rng.choice((2, 3, 300))))
                first, *others = {key: rng.randbytes(12) for key in keys}.items()
                txn.put(table, *first)
                txn.put_many(table, others)
                pairs.update([first, *others])

    def sync_and_write(copy: FreshCopy) -> None:
        nonlocal writes_left
        sync(copy)
        if writes_left and not storage._write_lock.locked():
            writes_left -= 1
            write_something()

    monkeypatch.setattr("ledger.storage.tiers.SHARES", (8, 64))
    for name, value in (("_BATCH_PAIRS", 50), ("_UNSYNCED_BYTES_MAX", 1000), ("_KEYS_MAX", keys_max)):
        monkeypatch.setattr(f"ledger.storage.fresh_copy.{name}", value)
    for _ in range(10):
        write_something()
    sync = FreshCopy._sync
    monkeypatch.setattr(FreshCopy, "_sync", sync_and_write)
    assert storage.scrub()
    assert writes_left < 30
    with storage.read() as view:
        assert {table: dict(view.scan(table)) for table in expected} == expected


def test_writers_wait_for_a_scrub_that_may_fill_the_disk(storage: LmdbStorage, monkeypatch: pytest.MonkeyPatch) -> None:
    fill(storage, "rows", [b"a"])
    were_writers_held: list[bool] = []
    monkeypatch.setattr(FreshCopy, "_sync", lambda _: were_writers_held.append(storage._write_lock.locked()))
    monkeypatch.setattr(module, "ROOM_MIN", 1 << 60)
    assert storage.scrub()
    assert were_writers_held == [True]
