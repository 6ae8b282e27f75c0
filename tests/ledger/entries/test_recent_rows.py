"""Rows in memory are those of the store: against a plain list of all that was ever written."""

from hashlib import sha256

import pytest
from hypothesis import given
from hypothesis import strategies as st

from keys.signing import PublicKey
from ledger.entries import recent_rows
from ledger.entries.recent_rows import RecentRows
from protocol.entry import Chain, EntryId, Place
from protocol.frame import Run

LOGS = [PublicKey(bytes([number]) * 32) for number in range(3)]
STEPS = st.lists(
    st.tuples(
        st.integers(0, 2),  # whose log
        st.integers(1, 150),  # rows that come together
        st.integers(0, 400),  # bytes of each
        st.booleans(),  # remembered; else written by another way, like a bundle
    ),
    max_size=12,
)
ASKED = st.tuples(st.integers(0, 2), st.integers(0, 8), st.integers(1, 60_000), st.integers(1, 200))


def row(log: int, seq: int, size: int) -> bytes:
    return f"{log}/{seq}/".encode().ljust(size, b".")


def ids(log: int, first: int, end: int) -> list[EntryId | None]:
    return [EntryId(sha256(b"%d/%d" % (log, seq)).digest()) if seq >= 0 else None for seq in range(first, end)]


@pytest.mark.medium
@given(steps=STEPS, asked=st.lists(ASKED, max_size=8))
def test_recent_rows_are_those_of_the_log(
    steps: list[tuple[int, int, int, bool]], asked: list[tuple[int, int, int, int]]
) -> None:
    rows: list[list[bytes]] = [[], [], []]
    kept = RecentRows()
    for log, count, size, remembered in steps:
        first = len(rows[log])
        rows[log] += [row(log, seq, size) for seq in range(first, first + count)]
        if remembered:
            later = RecentRows()
            prev, *known = ids(log, first - 1, first + count)
            columns = [at for at in known if at is not None], ["record"] * count, [0] * count
            later.add(Chain(Place(LOGS[log], first, prev), rows[log][first:], *columns))
            kept.follow(later)
    for log, back, bytes_max, entries_max in asked:
        end = len(rows[log])
        first = end - back
        found = kept.run(LOGS[log], first, end, bytes_max, entries_max)
        wanted = tuple(rows[log][max(first, 0) :])
        last = [step for step in steps if step[0] == log][-1:]
        size = sum(map(len, wanted)) + 32 * len(wanted)
        fits = len(wanted) == 1 or (len(wanted) <= entries_max and size <= bytes_max)
        if not wanted or first < 0 or not fits:
            assert found is None
        elif found is not None:
            assert found == Run(LOGS[log], first, ids(log, first - 1, first)[0], wanted)
        else:  # it may be forgotten, but not what came just now
            assert not (last and last[0][3] and back <= last[0][1] <= 128)


def test_what_is_remembered_is_bounded_and_the_oldest_goes_first() -> None:
    kept = RecentRows()
    keys = [PublicKey(number.to_bytes(32, "big")) for number in range(100)]
    for key in keys:
        kept.add(Chain(Place(key, 0, None), [bytes(60_000)], [EntryId(key)], ["record"], [0]))
    here = [key for key in keys if kept.run(key, 0, 1, 100_000, 100) is not None]
    assert here == keys[-len(here) :]
    assert recent_rows._BYTES_MAX // 60_000 - 3 < len(here) <= recent_rows._BYTES_MAX // 60_000
