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
    """Send this process's log to the home. The file is rotated at 16 MiB, and three old ones are kept."""
    with suppress(OSError):  # any problem is reported when the file is opened
        owned_file(home.log_path)
    handler = RotatingFileHandler(home.log_path, maxBytes=_BYTES_MAX, backupCount=3, encoding="utf-8")
    handler.setFormatter(_JsonLines())
    logging.raiseExceptions = False  # on a full disk, a traceback for every line would help nobody
    logging.basicConfig(handlers=[handler], level=home.settings.log_level.upper(), force=True)
    # its errors are dropped handshakes, which we report once
    logging.getLogger("hamkor.libp2p").setLevel(logging.CRITICAL)


class _JsonLines(logging.Formatter):
    """Formats each log record as one line of JSON: time, level, event and its details."""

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
