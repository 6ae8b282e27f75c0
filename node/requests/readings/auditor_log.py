"""Logs the readings of marked records in a bundle or a copy, where no node could write them into the ledger."""

import json
import os
from collections.abc import Sequence

from keys.errors import LocalError
from keys.files import sync_folder
from ledger.entries.ledger import Ledger
from node.home import Home
from node.home.derived import reading_log_path
from node.requests.readings.journal import ReadingJournal
from node.requests.readings.journal_lines import JournalLine


class AuditorLog(ReadingJournal):
    """Appends a line of JSON for each reading. `pending` lists only those that the copied node had yet to sign."""

    def __init__(self, derived: Home, ledger: Ledger) -> None:
        super().__init__(derived.journal_path, ledger, None, copies=False)
        self._log_path = reading_log_path(derived)
        self._source = {"source": os.path.abspath(derived.source or ""), "root": ledger.root().hex()}  # noqa: PTH100
        self._logged: list[JournalLine] = []

    def open_lines(self, reading: str) -> list[JournalLine]:
        """Return the lines of a command's reading. They cannot be replaced, so their `added_ns` is 0."""
        return [line for line in self._logged if line.reading == reading]

    def add(self, notes: Sequence[JournalLine]) -> None:
        """Append the readings durably. Raises LocalError."""
        readings = [
            {"time_ms": note.time_ms, "user": note.read.user, "command": note.read.command, "why": note.read.why}
            | {"records": [record.hex() for record in note.read.records], **self._source}
            for note in notes
        ]
        lines = "".join(json.dumps(reading, ensure_ascii=False) + "\n" for reading in readings)
        try:
            with open(self._log_path, "ab", opener=lambda path, flags: os.open(path, flags, 0o600)) as file:
                file.write(lines.encode(errors="backslashreplace"))
                file.flush()
                os.fsync(file.fileno())
            sync_folder(self._log_path.parent)
        except OSError as error:
            raise LocalError(
                "the journal of readings {path} cannot be used: {strerror}; no marked record is shown until this is "
                "fixed",
                path=self._log_path,
                strerror=error,
            ) from None
        self._logged += notes
