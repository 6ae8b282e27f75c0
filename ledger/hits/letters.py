"""The entries that a desk is about to write, and how much fits in one (SPEC.md 20.4)."""

from bisect import bisect_left
from collections.abc import Iterable
from typing import Final, NamedTuple

from ledger.hits.papers import Circles, HitMessages
from protocol.codec import encode
from protocol.hit import HitBody, row_to_lists

ROWS_AT_ONCE: Final = 500  # in an entry that is not a round
_DAY_MS: Final = 86_400_000
_ROUND_BYTES: Final = 2048
_ROUND_BYTES_MAX: Final = 16_384
_TARGET_BYTES: Final = 32  # added to a round for each kept target
_FRAME_BYTES: Final = 384  # a round's overhead besides its rows: field names, lengths, and the minimum padding


class OutgoingHitMessage(NamedTuple):
    """The body of an entry that a desk is about to write, and the readers to seal it for."""

    readers: Circles
    body: HitBody


def day_of(time_ms: int) -> int:
    """Return the day number that quotas and salts use. Days run from midnight to midnight, UTC."""
    return time_ms // _DAY_MS


def round_start_ms(papers: HitMessages, kind: str, readers: Circles, now_ms: int) -> int | None:
    """Return when the present period began, or None if it already has a round of `kind` for these readers."""
    round_ms = papers.desk.body.round_ms
    start_ms, times = now_ms - now_ms % round_ms, papers.rounds.get((kind, readers), [])
    index = bisect_left(times, start_ms)
    return None if index < len(times) and times[index] < start_ms + round_ms else start_ms


def round_bytes(kept_count: int) -> int:
    """Return the size of a round for a unit that keeps this many targets."""
    return min(_ROUND_BYTES + _TARGET_BYTES * kept_count, _ROUND_BYTES_MAX)


def take_fitting_rows[Row: tuple[object, ...]](rows: Iterable[Row], size_bytes: int) -> list[Row]:
    """Return the first rows, as many as fit in a round of this size."""
    free_bytes, fitting_rows = size_bytes - _FRAME_BYTES, []
    for row in rows:
        free_bytes -= len(encode(row_to_lists(row)))
        if free_bytes < 0:
            break
        fitting_rows.append(row)
    return fitting_rows
