"""The time zone in which people write and read times: that of Uzbekistan, which has no daylight saving time.

A time that was shown can be typed back, whatever the machine's zone. On the wire and in `--json`, a time is either
independent of zones or names its zone.
"""

import re
from datetime import datetime, timedelta, timezone
from typing import Final

from keys.patterns import LazyPattern

ZONE_OFFSET_S: Final = 5 * 3600
ZONE: Final = timezone(timedelta(seconds=ZONE_OFFSET_S))
ZONE_NAME: Final = str(ZONE)  # UTC+05:00
ZONE_SUFFIX: Final = ZONE_NAME.removeprefix("UTC")  # as RFC 3339 writes it
_MS_MAX: Final = (253_402_300_800 - ZONE_OFFSET_S) * 1000 - 1  # the last ms of the year 9999 there
_ISO_TIME: Final = LazyPattern(
    r"(\d{4}(?:-\d\d-\d\d|\d{4}|-W\d\d(?:-\d)?|W\d\d\d?))"
    r"(?:[Tt ]((?:[01]\d|2[0-3])(?:(?P<colon>:?)\d\d(?:(?P=colon)\d\d(?:[.,]\d+)?)?)?)"
    r"(?: ?(Z|[+-]\d\d(?:(?P<zone_colon>:?)[0-5]\d(?:(?P=zone_colon)[0-5]\d)?)?))?)?",
    re.ASCII,
)


def parse_iso(text: str) -> datetime:
    """Parse an ISO 8601 day or time, with or without a zone. Raises ValueError for any other text.

    What `datetime.fromisoformat` accepts changes with Python's version, as for "21,15" and "24:00". Nodes must agree,
    so it is given only what all versions read alike.
    """
    match = _ISO_TIME.fullmatch(text)
    if match is None:
        raise ValueError("not an ISO 8601 time")
    return datetime.fromisoformat(f"{match[1]}T{match[2] or '00'}{match[4] or ''}")  # noqa: TID251


def local(time_ms: int) -> datetime:
    """Convert ms since 1970 to a datetime in Uzbekistan's zone, clamped to the years 1970 to 9999."""
    return datetime.fromtimestamp(max(0, min(time_ms, _MS_MAX)) // 1000, ZONE)


def written(time_ms: int) -> str:
    """Format a time in Uzbekistan's zone, to the minute: 2026-03-14 22:40."""
    return local(time_ms).isoformat(" ")[:16]
