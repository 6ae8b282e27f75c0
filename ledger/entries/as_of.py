"""Rebuilds a node's ledger as of a checkpoint, by admitting exactly the entries of that state into an empty one.

    stated = checkpoint_at(reader, node, time_ms)        # that node's last checkpoint by then, by its clock
    lacking(reader, stated.state)                        # must be empty, or the state cannot be shown
    replay(storage, ledger, stated.state)                # ledger: new, see `ledger.create`
    survey(reader of ledger).root == stated.whole.root   # the caller checks this

Ordinary admission then decides again which entries counted. Acts are replayed first, then the other entries in the
order in which they arrived *here*.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from typing import Final, cast

from keys.signing import PublicKey, verify
from ledger.entries.checkpoint_store import Stated, latest
from ledger.entries.ingest import Offered
from ledger.entries.ledger import Ledger
from ledger.entries.rows import held_id, log_of, read_row_content, seqs_of
from ledger.storage import Reader, Storage
from ledger.storage.layout import ARRIVAL, PLACE, U32, U64, LogState
from protocol.checkpoint import State
from protocol.codec import unpack_row
from protocol.entry import EntryId, NetworkId, Place, open_row, signed_bytes
from protocol.frame import Run
from protocol.limits import FRAME_BYTES_TARGET

_ROWS_MAX: Final = 1000  # in one run
_BATCH_ROWS: Final = 4000  # admitted in one transaction, and read in one view
_BATCH_BYTES: Final = 8 * FRAME_BYTES_TARGET


@dataclass(frozen=True, slots=True)
class Lacking:
    """The entries of one log that a state needs and that are not stored here.

    `other` is True if the log is long enough here, but follows another branch.
    """

    key: PublicKey
    count: int
    other: bool


def checkpoint_at(reader: Reader, node: PublicKey, time_ms: int) -> Stated | None:
    """Return the node's last complete checkpoint that counts and is dated at or before `time_ms`, or None.

    Dates never go back along a log, so this is a binary search. Cost: O(log n) reads, plus that of `latest`.
    """
    log = log_of(reader, node)
    low, high = 0, log.size if log is not None else 0
    while log is not None and low < high:
        middle = (low + high) // 2
        if read_row_content(reader, log, middle).time_ms <= time_ms:
            low = middle + 1
        else:
            high = middle
    return latest(reader, node, low)


def lacking(reader: Reader, state: State) -> list[Lacking]:
    """Return the parts of a checkpoint's state that are missing here, ordered by key.

    Cost: O(logs + entries on other branches).
    """
    missing = []
    for key in sorted(state):
        size, last_id = state[key]
        log = log_of(reader, key)
        stored_count = log.held if log is not None else 0
        if log is None or _read_branch_rows(reader, log, size, last_id) is None:
            missing.append(Lacking(key, max(1, size - stored_count), stored_count >= size))
    return missing


def replay(source: Storage, target: Ledger, state: State, told: Callable[[int], object] = lambda _: None) -> None:
    """Copy the entries of a checkpoint's state from `source` into `target`, as far as `target` admits them.

    `told` is a progress callback: it gets the number of entries admitted so far. Cost: that of admission, 10 us an
    entry and 55 us for each group in which they arrived. Each view of `source` stays open for one batch only. Raises
    StorageError.
    """
    with source.read() as reader:
        keys_with_acts = [key for key, (size, _) in state.items() if _has_act(reader, key, size)]
    _admit_remaining(source, target, state, keys_with_acts)
    planned = {key: _count_stored(target, key) for key in state}
    arrival: int | None = 0
    while arrival is not None:
        with source.read() as reader:
            runs, arrival = _read_batch(reader, state, planned, arrival)
        _admit(target, runs)
        told(target.arrival())
    _admit_remaining(source, target, state, state)
    told(target.arrival())


# -- in the order of arrival ----------------------------------------------------------------------


def _read_batch(
    reader: Reader, state: State, planned: dict[PublicKey, int], arrival: int
) -> tuple[list[Run], int | None]:
    """Return the state's next runs from `arrival` on, and the arrival number to continue from (None at the end).

    `planned` says how far each log has been read, and is updated. A group of entries that does not continue its log is
    left for `_admit_remaining`.
    """
    runs: list[Run] = []
    row_count = size_bytes = 0
    for arrival_key, packed_group in reader.scan("arrivals", U64.pack(arrival)):
        if row_count >= _BATCH_ROWS or size_bytes >= _BATCH_BYTES:
            return runs, U64.unpack(arrival_key)[0]
        log_number, first, count = ARRIVAL.unpack(packed_group)
        key = PublicKey(reader.get("numbers", U32.pack(log_number)) or b"")
        log = log_of(reader, key)
        seq, stop = planned.get(key, 0), min(first + count, state[key][0] if key in state else 0)
        while log is not None and first <= seq < stop:
            run_rows = _read_rows(reader, log, seq, stop)
            if not run_rows:
                break  # these rows were replaced by another branch
            runs.append(Run(key, seq, held_id(reader, log, seq - 1), run_rows))
            row_count, size_bytes = row_count + len(run_rows), size_bytes + sum(map(len, run_rows))
            seq = planned[key] = seq + len(run_rows)
    return runs, None


def _admit(target: Ledger, runs: Iterable[Run]) -> None:
    """Commit and apply the runs in one transaction. Each is a separate item, so a refused one stops no other."""
    items: list[Offered] = [(run,) for run in runs]
    if items:
        target.apply(target.commit(items))


# -- log by log -----------------------------------------------------------------------------------


def _admit_remaining(source: Storage, target: Ledger, state: State, keys: Iterable[PublicKey]) -> None:
    """Copy what `target` still lacks of the state's logs with these keys, until no more is admitted.

    This takes several rounds, because a log waits for the acts that certify its key.
    """
    unfinished_keys = sorted(keys)
    previous_arrival = -1
    while unfinished_keys and target.arrival() != previous_arrival:
        previous_arrival = target.arrival()
        for key in unfinished_keys:
            seq, has_grown = _count_stored(target, key), True
            while has_grown and seq < state[key][0]:
                with source.read() as reader:
                    run = _read_next_run(reader, target.network_id, key, seq, *state[key])
                if run is not None:
                    _admit(target, [run])
                stored_count = _count_stored(target, key)
                has_grown = stored_count > seq
                seq = stored_count
        unfinished_keys = [key for key in unfinished_keys if _count_stored(target, key) < state[key][0]]


def _read_next_run(
    reader: Reader, network_id: NetworkId, key: PublicKey, first: int, size: int, last_id: EntryId
) -> Run | None:
    """Return a run from seq `first` of the log that has `size` entries and ends with `last_id`, or None.

    The run ends on an entry whose own signature is valid. It may follow a branch that is stored beside the log.
    """
    log = log_of(reader, key)
    branch_rows = _read_branch_rows(reader, log, size, last_id) if log is not None else None
    if log is None or branch_rows is None:
        return None
    branch_start = size - len(branch_rows)  # from here on the state follows another branch
    if first < branch_start:
        prev = held_id(reader, log, first - 1)
        rows = list(_read_rows(reader, log, first, branch_start))
        if first + len(rows) == branch_start:
            rows += [row for _, row in branch_rows[: _ROWS_MAX - len(rows)]]
    else:
        next_rows = branch_rows[first - branch_start :][:_ROWS_MAX]
        prev = branch_rows[first - branch_start - 1][0] if first > branch_start else held_id(reader, log, first - 1)
        rows = [row for _, row in next_rows]
    entries, place = [], Place(key, first, prev)
    for row in rows:
        entries.append(open_row(row, place))
        place = entries[-1].after
    while entries and not verify(key, signed_bytes(network_id, entries[-1].header), entries[-1].signature):
        entries.pop()
    return Run(key, first, prev, tuple(rows[: len(entries)])) if entries else None


def _read_branch_rows(
    reader: Reader, log: LogState, size: int, last_id: EntryId
) -> Sequence[tuple[EntryId, bytes]] | None:
    """Return (id, row) for the part of the chain ending at `last_id` that is on another branch than the log.

    `size` is the chain's length. The result is in log order. It is empty if the whole chain is in the log, and None if
    some of the chain is not stored.
    """
    branch_rows: list[tuple[EntryId, bytes]] = []
    entry_id: EntryId | None = last_id
    for seq in range(size - 1, -1, -1):
        if seq < log.held and held_id(reader, log, seq) == entry_id:
            break
        raw = reader.get("branches", entry_id or b"\x00")
        if raw is None:
            return None
        _, prev, row = unpack_row(raw)
        branch_rows.append((entry_id or EntryId(b""), cast("bytes", row)))
        entry_id = EntryId(cast("bytes", prev)) if prev else None
    return branch_rows[::-1]


# -- rows -----------------------------------------------------------------------------------------


def _count_stored(ledger: Ledger, key: PublicKey) -> int:
    """Return how many entries of the key's log are stored, whether they count or not."""
    log = ledger.log(key)
    return log.held if log is not None else 0


def _has_act(reader: Reader, key: PublicKey, size: int) -> bool:
    """Return True if there is an act among the first `size` entries of the key's log."""
    log = log_of(reader, key)
    return log is not None and next(seqs_of(reader, log, "act", 0, size), None) is not None


def _read_rows(reader: Reader, log: LogState, first: int, stop: int) -> tuple[bytes, ...]:
    """Return the log's stored rows from `first` to below `stop`: as many as fit in a run, but at least one."""
    rows: list[bytes] = []
    size_bytes = 0
    for _, raw in reader.scan("rows", PLACE.pack(log.number, first), PLACE.pack(log.number, stop)):
        size_bytes += len(raw)
        if rows and (size_bytes > FRAME_BYTES_TARGET or len(rows) == _ROWS_MAX):
            break
        rows.append(raw[32:])
    return tuple(rows)
