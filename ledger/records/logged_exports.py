"""Tells which readings say that a bundle or a copy of the ledger left a node, and what it may have held (SPEC.md 12).

Such a file has every record that the node had, so its reading does not list them. It gives the date of the latest
entry in the file instead. A record with a later date was not in it, whichever clock was right.
"""

import re
from typing import Final, NamedTuple

from protocol.body import Consultation
from protocol.limits import CONSULTED_MAX, SEQ_MAX

_COMMAND: Final = re.compile(r"(.*) \(all up to ([0-9]{1,16})\)")
# The purpose begins with this, in the language of its writer. Before version 0.8.0, nothing else marked an export.
_SUMMARY: Final = re.compile(
    r"(?:a bundle; marked records in it|to‘plam; undagi belgili yozuvlar|пакет; записей с пометкой в нём)"
    r": [0-9]+(?:: |$)"
)


class LoggedExport(NamedTuple):
    command: str
    purpose: str  # the person's own words; "" if they gave none
    latest_ms: int  # it may have held each record whose header is not dated later; -1 if it names all marked ones


def name_export(command: str, latest_ms: int) -> str:
    """Return the `command` of the reading of an export in which no header is dated after `latest_ms`."""
    return f"{command} (all up to {latest_ms})"


def read_export(reading: Consultation, time_ms: int) -> LoggedExport | None:
    """Return what a reading at this time says of an export; None if it is any other reading."""
    summary = _SUMMARY.match(reading.why)
    purpose = reading.why[summary.end() :] if summary else reading.why
    if command := _COMMAND.fullmatch(reading.command):
        return LoggedExport(command[1], purpose, min(int(command[2]), SEQ_MAX))
    if summary is None:
        return None
    if len(reading.records) < CONSULTED_MAX and reading.command not in ("backup", "copy"):
        return None  # such bundles name all their marked records, and each may have others
    # An earlier release named only the latest records. For the others, only its clock can tell.
    return LoggedExport(reading.command, purpose, time_ms if len(reading.records) == CONSULTED_MAX else -1)


def series_of(reading: Consultation, export: LoggedExport) -> tuple[bytes, str, str, str]:
    """Return what the repeated exports of one node have in common, such as its nightly backups."""
    return reading.officer or b"", reading.user, export.command, export.purpose
