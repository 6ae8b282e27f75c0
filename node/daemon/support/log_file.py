"""The log of a node: `hamkor.log` in its home, one JSON object a line."""

import json
import logging
from contextlib import suppress
from logging.handlers import RotatingFileHandler
from typing import Final

from keys.files import owned_file
from node.home import Home

_BYTES_MAX: Final = 16 * 1024 * 1024


def configure_log(home: Home) -> None:
    """Write the log of this process to the home, rotated at 16 MiB, three old ones kept."""
    with suppress(OSError):  # whatever is wrong with it shows when it is opened
        owned_file(home.log_path)
    handler = RotatingFileHandler(home.log_path, maxBytes=_BYTES_MAX, backupCount=3, encoding="utf-8")
    handler.setFormatter(_JsonLines())
    logging.raiseExceptions = False  # where the disk is full, a page on standard error for each line helps nobody
    logging.basicConfig(handlers=[handler], level=home.settings.log_level.upper(), force=True)
    logging.getLogger("hamkor.libp2p").setLevel(logging.CRITICAL)  # its errors are dropped handshakes: told once, by us


class _JsonLines(logging.Formatter):
    """One JSON object a line: time, level, event, and what belongs to it."""

    _STANDARD: Final = frozenset(logging.makeLogRecord({}).__dict__) | {"message", "asctime", "taskName"}

    def format(self, record: logging.LogRecord) -> str:
        line: dict[str, object] = {
            "time": self.formatTime(record, "%Y-%m-%dT%H:%M:%S%z"),
            "level": record.levelname.lower(),
            "event": record.getMessage(),
        }
        if record.name != "hamkor":
            line["from"] = record.name
        line |= {name: value for name, value in record.__dict__.items() if name not in self._STANDARD}
        if record.exc_info:
            line["error"] = self.formatException(record.exc_info)
        return json.dumps(line, ensure_ascii=False, default=str)
