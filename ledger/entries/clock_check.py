"""Checks this machine's clock against the ledger before anything is signed (SPEC.md A.4).

    reason = find_clock_problem(ledger, key, now_ms)     # None: the clock is plausible

A clock that is behind contradicts the founding, or the entries of several agencies. A clock that is ahead contradicts
nothing, because the ledger may have been idle that long; it only grows less likely with the gap. No single agency can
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

# these rest on one clock, which may itself have been wrong
_SINGLE_CLOCK_REASONS: Final = frozenset({"own", "certificate"})


class ClockWarning(NamedTuple):
    """A reason to distrust this machine's clock.

    `why` is "charter", "others", "certificate" or "own" if that date is later than the clock, and "quiet" if the newest
    date in the ledger is long before the clock. `known_ms` is that date.
    """

    why: str
    known_ms: int
    wrong: bool  # the difference is so large that a person is asked before anything is signed

    @property
    def sure(self) -> bool:
        """Whether the doubt is strong enough that an unattended program should wait."""
        return self.wrong and self.why not in _SINGLE_CLOCK_REASONS


def find_clock_problem(ledger: Ledger, key: PublicKey, now_ms: int) -> ClockWarning | None:
    """Return a reason to distrust the time `now_ms` before `key` signs, or None. Cost: O(logs), 0.2 us each."""
    founded_ms = ledger.charter.founded_ms
    if founded_ms > now_ms + CLOCK_WRONG_MS:
        return ClockWarning("charter", founded_ms, wrong=True)
    dates = _collect_last_dates(ledger, key)
    agency_medians = [
        median_low(recent_times)
        for times in dates.values()
        if (recent_times := _select_since(times, now_ms - CLOCK_QUIET_MS))
    ]
    consensus_ms = median_low(agency_medians) if agency_medians else None
    agrees = consensus_ms is not None and consensus_ms <= now_ms + CLOCK_OFF_MS
    if consensus_ms is not None and not agrees and len(agency_medians) > 1:
        return ClockWarning("others", consensus_ms, consensus_ms > now_ms + CLOCK_WRONG_MS)
    newest_by_agency = sorted(
        max(past_times) for times in dates.values() if (past_times := _select_until(times, now_ms + CLOCK_OFF_MS))
    )
    known_ms = max([founded_ms, *newest_by_agency[-2:][:1]])
    source, last_ms = _find_own_date(ledger, key)
    # A date that is a year after all others was itself the wrong one.
    if last_ms > now_ms + CLOCK_OFF_MS and not agrees:
        return ClockWarning(
            source, last_ms, last_ms > now_ms + CLOCK_WRONG_MS and last_ms <= known_ms + CLOCK_ASLEEP_MS
        )
    known_ms = max(known_ms, last_ms if last_ms <= now_ms else 0)
    # A date before CLOCK_FIRST_MS means that everything was dated by a clock that had never been set.
    idle_ms = now_ms - known_ms if known_ms >= CLOCK_FIRST_MS else 0
    if idle_ms > (CLOCK_ASLEEP_MS if agrees else CLOCK_QUIET_MS):  # one agency may be the only one that writes
        return ClockWarning("quiet", known_ms, idle_ms > CLOCK_ASLEEP_MS)
    return None


def _collect_last_dates(ledger: Ledger, key: PublicKey) -> dict[str, list[int]]:
    """Return, by agency, the date of the last entry of each log that counts in full, except the log of `key`."""
    dates_by_agency: dict[str, list[int]] = {}
    for other_key, time_ms in ledger.dates.items():
        standing = ledger.authority.of(other_key)
        if other_key != key and standing is not None and other_key not in ledger.cuts:
            dates_by_agency.setdefault(standing.agency, []).append(time_ms)
    return dates_by_agency


def _select_since(times: Sequence[int], first_ms: int) -> list[int]:
    return [time_ms for time_ms in times if time_ms >= first_ms]


def _select_until(times: Sequence[int], last_ms: int) -> list[int]:
    return [time_ms for time_ms in times if time_ms <= last_ms]


def _find_own_date(ledger: Ledger, key: PublicKey) -> tuple[str, int]:
    """Return ("own", date of the key's last entry), or ("certificate", date of its certificate) if it wrote none.

    The date is 0 if that entry is missing or cannot be read.
    """
    log, standing = ledger.log(key), ledger.authority.of(key)
    source, entry_id = ("own", log.id) if log is not None and log.id is not None else ("certificate", None)
    if entry_id is None and standing is not None:
        entry_id = standing.act
    entry = None
    with suppress(DamagedError):  # a damaged store must not stop a writer, so skip this check
        entry = None if entry_id is None else ledger.entry(entry_id)
    return source, 0 if entry is None else time_of(entry)
