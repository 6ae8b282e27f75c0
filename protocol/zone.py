"""The zone in which people write and read times: Uzbekistan's, all over the country, all the year.

A time that was shown can be typed back, whatever the machine's zone. On the wire and in `--json` a time has no zone, or
names it.
"""

from datetime import UTC, datetime, timedelta, timezone
from typing import Final

ZONE: Final = timezone(timedelta(hours=5))
ZONE_NAME: Final = "UTC+05:00"
_MS_MAX: Final = 253_402_282_799_999  # the last ms of the year 9999 there


def local(time_ms: int) -> datetime:
    """The time in that zone, no earlier than 1970 and no later than a calendar reaches."""
    return datetime.fromtimestamp(max(0, min(time_ms, _MS_MAX)) // 1000, UTC).astimezone(ZONE)


def written(time_ms: int) -> str:
    """A time as it is shown, to the minute: 2026-03-14 22:40."""
    return local(time_ms).strftime("%Y-%m-%d %H:%M")
