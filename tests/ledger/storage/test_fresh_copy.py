"""The copy that an erasure makes loses nothing, and holds up no writer for long."""

from contextlib import closing, contextmanager

import lmdb
import pytest

from ledger.storage.fresh_copy import ChangedKeys, FreshCopy
from sim.machines.disk import MemoryStorage


@pytest.fixture(autouse=True)
def _small_batches(monkeypatch):
    monkeypatch.setattr("ledger.storage.fresh_copy._BATCH_PAIRS", 4)
    monkeypatch.setattr("ledger.storage.fresh_copy._BATCH_BYTES", 100)


def copy_into(folder, pairs, changed):
    """Copy from a table "meta" with these pairs. Return what the copy holds, and how many views that took."""
    original, views = MemoryStorage(), []
    with original.write() as txn:
        txn.put_many("meta", sorted(pairs.items()))

    @contextmanager
    def read():
        with original.read() as view:
            views.append(view)
            yield view

    with closing(FreshCopy(folder, ["meta"], read, lambda: 1 << 20)) as copy:
        copy.take(changed)
    with lmdb.open(str(folder), max_dbs=1) as environment:
        table = environment.open_db(b"meta")
        with environment.begin(db=table) as txn:
            return dict(txn.cursor()), len(views)


def test_key_with_an_empty_value_that_is_written_during_an_erasure_is_kept(tmp_path):
    changed = ChangedKeys()
    changed.add("meta", [b"empty", b"deleted"])
    assert copy_into(tmp_path, {b"empty": b""}, changed)[0] == {b"empty": b""}


@pytest.mark.parametrize(("value_bytes", "batch_count"), [(1, 2), (50, 4)])
def test_no_view_stays_open_for_many_pairs_or_many_bytes(tmp_path, value_bytes, batch_count):
    pairs, changed = {bytes([number]): bytes(value_bytes) for number in range(8)}, ChangedKeys()
    changed.add_table("meta")
    assert copy_into(tmp_path, pairs, changed) == (pairs, batch_count + 1)  # the last view finds nothing


def test_writers_are_not_held_while_a_whole_table_or_many_keys_are_left_to_copy():
    few, many, whole = ChangedKeys(), ChangedKeys(), ChangedKeys()
    few.add("meta", [b"1", b"2", b"3", b"4"])
    for table in ("meta", "ids"):
        many.add(table, [b"1", b"2", b"3"])
    whole.add_table("meta")
    assert [changed.is_small() for changed in (few, many, whole)] == [True, False, False]
