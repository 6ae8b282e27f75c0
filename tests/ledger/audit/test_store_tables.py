"""Each kind of damage to a store's tables is named, and not only the faults that follow from it."""

from dataclasses import replace

import pytest

from keys.errors import DamagedError
from ledger.audit.run import audit_source, audit_storage
from ledger.audit.source import StoreSource
from ledger.audit.state import Options
from ledger.storage.layout import ARRIVAL, PLACE, U32, U64, kind_key
from protocol.codec import encode
from tests.support.audit_world import CHARTER, Log, fork_at, mountain, record, sound_world, store

WORLD = sound_world()
WORLD.log("node").write(b"\x80", kind="actor")  # begins like "act"
WORLD.log("node").write(b"\x80", kind="tca")  # is as long as "act"
NODE, AZIZA, BOBUR = 3, 4, 5  # the numbers of their logs in the store
LOG, LAST_KEY = WORLD.log("aziza"), max(log.key for log in WORLD.logs.values())
IDS = LOG.ids()
BRANCH = Log("aziza", LOG.rows[:6])
BRANCH.write(record(100))
BRANCH.write(record(101))
FIRST, SECOND = BRANCH.ids()[6:]

UNKNOWN_BRANCH = "this entry in table branches cannot be read, or belongs to an unknown log"
UNREADABLE_STATE = "the state of this log in table logs cannot be read"
NO_PREVIOUS = "this entry is stored on another branch of the log, but the previous entry is missing"


def on_branch(entry_id=FIRST, number=AZIZA, seq=6, prev=IDS[5], row=BRANCH.rows[6]):
    return "branches", entry_id, encode([PLACE.pack(number, seq), prev, row])


def listed_as(kind, number, seq):
    index_key = kind_key(kind, PLACE.pack(number, seq))
    return [("kinds", index_key, b"")], f"table kinds lists {index_key.hex()}, but that entry is not there"


def row_with_other_first_byte():
    log = WORLD.log("mia")
    return "rows", PLACE.pack(0, 1), log.ids()[1] + b"\x95" + log.rows[1][1:]


DAMAGE = {  # the changes as (table, key, value or None to delete), and how the fault begins
    "branch without its id": ([on_branch()], "table ids does not point to this entry"),
    "branch that is a row": ([on_branch(IDS[6], row=LOG.rows[6])], "tables rows and branches both hold this entry"),
    "branch after nothing": ([on_branch(SECOND, seq=7, prev=FIRST, row=BRANCH.rows[7])], NO_PREVIOUS),
    "branch after another seq": ([on_branch(), on_branch(SECOND, seq=8, prev=FIRST, row=BRANCH.rows[7])], NO_PREVIOUS),
    "first entry with a previous": ([on_branch(seq=0)], NO_PREVIOUS),
    "branch of no log": ([on_branch(number=99)], UNKNOWN_BRANCH),
    "branch under a short id": ([on_branch(FIRST[:31])], UNKNOWN_BRANCH),
    "unreadable branch": ([("branches", FIRST, b"\xff")], UNKNOWN_BRANCH),
    "unreadable row of a branch": ([on_branch(row=b"\x90")], "format: "),
    "row under another id": (
        [("rows", PLACE.pack(AZIZA, 9), bytes(32) + LOG.rows[9])],
        "the row is stored under id 00",
    ),
    "unlisted log": ([("logs", LOG.key, None)], "the store has 10 rows of this log, but table logs does not"),
    "unreadable state": ([("logs", LOG.key, b"\xff")], UNREADABLE_STATE),
    "state of the last log": (
        [("logs", LAST_KEY, encode([99, 77, None, 0, [], 0, None]))],
        "the log's size is stored as 77",
    ),
    "state with a peak that is no hash": (
        [("logs", LOG.key, encode([AZIZA, 10, IDS[9], 1009, [*mountain(IDS), 7], 10, None]))],
        UNREADABLE_STATE,
    ),
    "state under a short key": ([("logs", b"key", encode([77, 0, None, 0, [], 0, None]))], UNREADABLE_STATE),
    "state of a log without rows": (
        [("logs", bytes(32), encode([77, 3, None, 0, [], 0, None]))],
        "the log's size is stored as 3",
    ),
    "short number": ([("numbers", b"\x07", LOG.key)], "table numbers contains 07, which is not the number of any log"),
    "number of a short key": ([("numbers", U32.pack(77), b"key")], "table numbers contains 0000004d, which is not"),
    "second number": (
        [("numbers", U32.pack(77), LOG.key)],
        "table numbers gives this log number 77, table logs has number 4",
    ),
    "no numbers": (
        [("numbers", U32.pack(number), None) for number in range(6)],
        f"table numbers does not give number {[log.key for log in WORLD.logs.values()].index(LAST_KEY)} to this log",
    ),
    "last id": ([("ids", b"\xff" * 32, PLACE.pack(AZIZA, 4))], "table ids points to place"),
    "kind of no row": listed_as("act", AZIZA, 10),
    "kind that is never listed": listed_as("record", AZIZA, 5),
    "longer kind": listed_as("act", NODE, 1),
    "other kind": listed_as("act", NODE, 2),
    "kind of an unreadable row": ([row_with_other_first_byte()], listed_as("act", 0, 1)[1]),
    "short arrival number": ([("arrivals", b"\x07", ARRIVAL.pack(AZIZA, 10, 1))], "table arrivals contains 07, which"),
    "short range of arrivals": ([("arrivals", U64.pack(99), b"x")], "table arrivals contains 0000000000000063, which"),
    "arrivals that overlap": ([("arrivals", U64.pack(0), ARRIVAL.pack(0, 0, 2))], "table arrivals continues at 1"),
    "arrival out of order": (
        [("arrivals", U64.pack(99), ARRIVAL.pack(AZIZA, 12, 1))],
        "arrival 99 starts at entry 12 of the log",
    ),
    "arrival numbers that are skipped": (
        [("arrivals", U64.pack(0), None)],
        "the arrival counter is 28, but the arrivals end at 28 and skip 1 numbers",
    ),
    "more arrivals than rows": (
        [("arrivals", U64.pack(99), ARRIVAL.pack(BOBUR, 10, 2))],
        "table arrivals lists 12 entries of this log",
    ),
}


def test_the_store_is_sound_before_it_is_damaged():
    assert audit_storage(store(WORLD), CHARTER).faults == ()


@pytest.mark.parametrize(("changes", "reason"), DAMAGE.values(), ids=DAMAGE)
def test_damage_is_named(changes, reason):
    storage = store(WORLD)
    with storage.write() as txn:
        for table, table_key, value in changes:
            if value is None:
                txn.delete(table, table_key)
            else:
                txn.put(table, table_key, value)
    faults = audit_storage(storage, CHARTER).faults
    reasons = [fault.found if fault.kind == "index" else f"{fault.kind}: {fault.found}" for fault in faults]
    assert any(found.startswith(reason) for found in reasons), reasons


def test_of_the_ids_of_rows_and_branches_only_one_that_leads_nowhere_is_named():
    storage = store(replace(WORLD, forks=[fork_at(LOG, 6)]))
    with storage.write() as txn:
        txn.put(*on_branch())
        for entry_id in (FIRST, SECOND):
            txn.put("ids", entry_id, PLACE.pack(AZIZA, 6))
    faults = audit_storage(storage, CHARTER).faults
    assert [fault.id for fault in faults if fault.kind == "index"] == [SECOND]


class WatchedView:
    """A view of a store that lists the tables which are scanned. It may overstate their sizes, as any store may."""

    def __init__(self, view, overstated_by):
        self.get, self.get_many, self._view, self._overstated_by = view.get, view.get_many, view, overstated_by
        self.scanned_tables = []

    def count_max(self, table):
        return self._view.count_max(table) + self._overstated_by

    def scan(self, table, start=b"", stop=None):
        self.scanned_tables.append(table)
        return self._view.scan(table, start, stop)


@pytest.mark.parametrize(("overstated_by", "scans"), [(0, 0), (5, 1)])
def test_sound_indexes_are_at_most_counted_even_if_the_store_has_branches(overstated_by, scans):
    restarted = Log("aziza")
    restarted.write(record(100))
    storage = store(replace(WORLD, forks=[fork_at(LOG, 0)]))
    with storage.write() as txn:
        for entry_id, seq, prev, row in (
            (restarted.ids()[0], 0, b"", restarted.rows[0]),
            (FIRST, 6, IDS[5], BRANCH.rows[6]),
            (SECOND, 7, FIRST, BRANCH.rows[7]),
        ):
            txn.put(*on_branch(entry_id, seq=seq, prev=prev, row=row))
            txn.put("ids", entry_id, PLACE.pack(AZIZA, seq))
    with storage.read() as view:
        watched = WatchedView(view, overstated_by)
        report = audit_source(StoreSource(watched, CHARTER), CHARTER, Options()).report
    assert [fault.kind for fault in report.faults] == ["fork"]
    assert [watched.scanned_tables.count(table) for table in ("ids", "kinds")] == [scans, scans]


class DamagedView:
    """A view of a store in which a scan of all rows cannot read those from `first` to just before `beyond`."""

    def __init__(self, view, first, beyond):
        self.get, self.get_many, self.count_max = view.get, view.get_many, view.count_max
        self._view, self._first, self._beyond = view, first, beyond

    def scan(self, table, start=b"", stop=None):
        if table == "rows" and stop is None and start <= self._first:
            yield from self._view.scan(table, start, self._first)
            raise DamagedError("damaged", self._first, self._beyond)
        yield from self._view.scan(table, start, stop)


def audit_damaged(first, beyond):
    with store(WORLD).read() as view:
        return audit_source(StoreSource(DamagedView(view, first, beyond), CHARTER), CHARTER, Options()).report


@pytest.mark.parametrize("first", [b"no place", PLACE.pack(99, 0)])
def test_damaged_block_of_no_known_log_is_named(first):
    assert [(fault.kind, fault.found) for fault in audit_damaged(first, None).faults] == [
        ("format", f"a block of rows, from {first.hex()} on, is damaged and cannot be read")
    ]


@pytest.mark.parametrize(("beyond", "last_lost"), [(PLACE.pack(AZIZA, 8), 7), (PLACE.pack(BOBUR, 0), 9)])
def test_damaged_block_loses_the_entries_up_to_the_next_block_or_the_end_of_its_log(beyond, last_lost):
    faults = audit_damaged(PLACE.pack(AZIZA, 4), beyond).faults
    assert [(fault.owner, fault.found) for fault in faults if fault.kind == "format"] == [
        ("aziza", f"the block that holds entries 4 to {last_lost} of the log is damaged and cannot be read")
    ]
