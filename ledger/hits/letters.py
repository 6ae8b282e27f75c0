"""What a desk is about to write, and how much goes into one entry (SPEC.md 20.4)."""

from bisect import bisect_left
from collections.abc import Iterable
from typing import Final, NamedTuple, TypeVar

from ledger.hits.papers import Circles, Papers
from protocol.codec import encode
from protocol.hit import HitBody, plain_row

ROWS_AT_ONCE: Final = 500  # in an entry that is written at once
_DAY_MS: Final = 86_400_000
_ROUND_BYTES: Final = 2048
_ROUND_BYTES_MAX: Final = 16_384
_TARGET_BYTES: Final = 32  # more in a round, for each kept target
_FRAME_BYTES: Final = 384  # of a round beside its rows: names, lengths, and the least fill
_Row = TypeVar("_Row", bound=tuple[object, ...])


class Letter(NamedTuple):
    """A body, to be sealed for these readers."""

    readers: Circles
    body: HitBody


def day_of(time_ms: int) -> int:
    """The day by which measures and salts go: from midnight to midnight, UTC."""
    return time_ms // _DAY_MS


def round_start_ms(papers: Papers, kind: str, readers: Circles, now_ms: int) -> int | None:
    """When the present period began; None if it has its round for these readers."""
    round_ms = papers.desk.said.round_ms
    start_ms, times = now_ms - now_ms % round_ms, papers.rounds.get((kind, readers), [])
    at = bisect_left(times, start_ms)
    return None if at < len(times) and times[at] < start_ms + round_ms else start_ms


def round_bytes(kept: int) -> int:
    """The size of a round for a unit that keeps so many targets."""
    return min(_ROUND_BYTES + _TARGET_BYTES * kept, _ROUND_BYTES_MAX)


def fitting(rows: Iterable[_Row], size: int) -> list[_Row]:
    """The first rows, as many as a round of that size has room for."""
    room, found = size - _FRAME_BYTES, []
    for row in rows:
        room -= len(encode(plain_row(row)))
        if room < 0:
            break
        found.append(row)
    return found
