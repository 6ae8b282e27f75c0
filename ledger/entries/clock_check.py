"""Checks this machine's clock against the ledger before anything is signed (SPEC.md A.4).

    found = doubt(ledger, key, now_ms)      # None: the clock is plausible

A clock that is behind contradicts the founding, or the entries of several agencies. A clock that is ahead contradicts
nothing, because the ledger may have been silent that long; it only grows less likely with the gap. No single agency can
shift the check: it uses the median of recent dates, first over logs and then over agencies.
"""

from collections.abc import Sequence
from contextlib import suppress
from statistics import median_low
from typing import Final, NamedTuple

from keys.errors import DamagedError
from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from protocol.body import time_of
from protocol.limits import CLOCK_ASLEEP_MS, CLOCK_FIRST_MS, CLOCK_OFF_MS, CLOCK_QUIET_MS, CLOCK_WRONG_MS

_ONE_WORD: Final = frozenset({"own", "certificate"})  # by one clock, which may have been the wrong one


class Doubt(NamedTuple):
    """A reason to distrust a clock.

    why: "charter", "others", "certificate" or "own" if that date is later than the clock; "quiet" if the newest date in
    the ledger is long before the clock.
    """

    why: str
    known_ms: int
    wrong: bool  # so much that a person is asked before anything is signed

    @property
    def sure(self) -> bool:
        """Whether the doubt is strong enough that an unattended program should wait."""
        return self.wrong and self.why not in _ONE_WORD


def doubt(ledger: Ledger, key: PublicKey, now_ms: int) -> Doubt | None:
    """A reason to distrust the time `now_ms` before `key` signs, if any. Cost: O(logs), 0.2 us each."""
    founded_ms = ledger.charter.founded_ms
    if founded_ms > now_ms + CLOCK_WRONG_MS:
        return Doubt("charter", founded_ms, wrong=True)
    dates = _dates(ledger, key)
    voices = [median_low(lately) for times in dates.values() if (lately := _since(times, now_ms - CLOCK_QUIET_MS))]
    said_ms = median_low(voices) if voices else None
    agrees = said_ms is not None and said_ms <= now_ms + CLOCK_OFF_MS
    if said_ms is not None and not agrees and len(voices) > 1:
        return Doubt("others", said_ms, said_ms > now_ms + CLOCK_WRONG_MS)
    newest = sorted(max(before) for times in dates.values() if (before := _until(times, now_ms + CLOCK_OFF_MS)))
    known_ms = max([founded_ms, *newest[-2:][:1]])
    why, last_ms = _own(ledger, key)
    if last_ms > now_ms + CLOCK_OFF_MS and not agrees:  # a date a year after all others was the wrong one itself
        return Doubt(why, last_ms, last_ms > now_ms + CLOCK_WRONG_MS and last_ms <= known_ms + CLOCK_ASLEEP_MS)
    known_ms = max(known_ms, last_ms if last_ms <= now_ms else 0)
    silent_ms = now_ms - known_ms if known_ms >= CLOCK_FIRST_MS else 0  # all is dated by a clock that knew no date
    if silent_ms > (CLOCK_ASLEEP_MS if agrees else CLOCK_QUIET_MS):  # one agency may be alone in writing
        return Doubt("quiet", known_ms, silent_ms > CLOCK_ASLEEP_MS)
    return None


def _dates(ledger: Ledger, key: PublicKey) -> dict[str, list[int]]:
    """The dates of the last entries of all logs but `key`'s that count whole, by agency."""
    found: dict[str, list[int]] = {}
    for other, time_ms in ledger.dates.items():
        standing = ledger.authority.of(other)
        if other != key and standing is not None and other not in ledger.cuts:
            found.setdefault(standing.agency, []).append(time_ms)
    return found


def _since(times: Sequence[int], first_ms: int) -> list[int]:
    return [time_ms for time_ms in times if time_ms >= first_ms]


def _until(times: Sequence[int], last_ms: int) -> list[int]:
    return [time_ms for time_ms in times if time_ms <= last_ms]


def _own(ledger: Ledger, key: PublicKey) -> tuple[str, int]:
    """When `key` last wrote, by its word; else when it was certified; else 0."""
    log, standing = ledger.log(key), ledger.authority.of(key)
    why, known = ("own", log.id) if log is not None and log.id is not None else ("certificate", None)
    if known is None and standing is not None:
        known = standing.act
    entry = None
    with suppress(DamagedError):  # a damaged store must not stop a writer, so skip this check
        entry = None if known is None else ledger.entry(known)
    return why, 0 if entry is None else time_of(entry)
