"""What an officer is told is written has reached the disk."""

import re
import shutil
import subprocess
from contextlib import closing
from types import SimpleNamespace

import lmdb
import pytest

from ledger.storage import fresh_copy
from ledger.storage.fresh_copy import FreshCopy
from ledger.storage.lmdb_store import open_lmdb
from node.system.subprocesses import python
from tests.support.sealed_town import town

__all__ = ["town"]


def test_store_asks_for_a_sync_of_every_commit(tmp_path, monkeypatch):
    opened, real_open = [], lmdb.open

    def open_and_note(*arguments, **options):
        opened.append(real_open(*arguments, **options))
        return opened[-1]

    monkeypatch.setattr(lmdb, "open", open_and_note)
    with closing(open_lmdb(tmp_path / "store")):
        flags = opened[-1].flags()
    assert [flags[name] for name in ("sync", "metasync", "map_async")] == [True, True, False]


@pytest.mark.live
def test_mark_and_then_the_store_are_synced_before_the_id_is_printed(town, tmp_path):
    trace = tmp_path / "trace"
    strace = ["strace", "-f", "--seccomp-bpf", "-y", "-o", str(trace), "-e", "trace=fsync,fdatasync,write"]
    if not shutil.which("strace") or subprocess.run([*strace, "true"], capture_output=True, check=False).returncode:
        pytest.skip("strace is missing, or may not trace here")
    words = ["add", "vehicle", "plate=01A123BC", "--yes", "--key", "Karimov.key", "--passphrase-fd", "0"]
    command, environment = python("node.cli", "--home", "mia-hq", *words)
    done = subprocess.run(
        [*strace, *command], env=environment, input=b"a long pass phrase 1\n", capture_output=True, check=True
    )
    before_answer, answer, _rest = trace.read_text().partition(f'"{done.stdout[:10].decode()}')
    synced = re.findall(r"sync\(\d+<[^>]*(Karimov\.key\.mark|data\.mdb)", before_answer)
    assert answer
    assert "data.mdb" in synced[synced.index("Karimov.key.mark") :]


def test_entry_that_was_acknowledged_during_a_wipe_is_synced_before_the_new_file_counts(tmp_path, monkeypatch):
    """Otherwise a power cut just after the wipe loses an entry that peers have, and the node looks like a forger."""
    events, real_open, take = [], lmdb.open, FreshCopy.take

    class WatchedEnvironment:
        def __init__(self, *arguments, **options):
            self._environment = real_open(*arguments, **options)

        def __getattr__(self, name):
            events.append(name)
            return getattr(self._environment, name)

    def take_and_write(copy, changed):
        take(copy, changed)
        if changed.whole_tables:
            with storage.write() as txn:
                txn.put("meta", b"entry", b"acknowledged")

    with closing(open_lmdb(tmp_path / "store")) as storage:
        monkeypatch.setattr(fresh_copy, "lmdb", SimpleNamespace(open=WatchedEnvironment, Error=lmdb.Error))
        monkeypatch.setattr(FreshCopy, "take", take_and_write)
        assert storage.scrub()
        with storage.read() as view:
            assert view.get("meta", b"entry") == b"acknowledged"
    assert [name for name in events if name in ("begin", "sync")][-1] == "sync"
