"""The time zone in which people write and read times: that of Uzbekistan, which has no daylight saving time.

A time that was shown can be typed back, whatever the machine's zone. On the wire and in `--json`, a time is either
independent of zones or names its zone.
"""

from datetime import datetime, timedelta, timezone
from typing import Final

ZONE_OFFSET_S: Final = 5 * 3600
ZONE: Final = timezone(timedelta(seconds=ZONE_OFFSET_S))
ZONE_NAME: Final = "UTC+05:00"
_MS_MAX: Final = 253_402_282_799_999  # the last ms of the year 9999 there


def local(time_ms: int) -> datetime:
    """Convert ms since 1970 to a datetime in Uzbekistan's zone, clamped to the years 1970 to 9999."""
    return datetime.fromtimestamp(max(0, min(time_ms, _MS_MAX)) // 1000, ZONE)


def written(time_ms: int) -> str:
    """Format a time in Uzbekistan's zone, to the minute: 2026-03-14 22:40."""
    return local(time_ms).isoformat(" ")[:16]
