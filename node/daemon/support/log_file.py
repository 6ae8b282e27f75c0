"""The log of a node: `hamkor.log` in its home, one JSON object a line. Under systemd it also goes to the journal."""

import json
import logging
import sys
from contextlib import suppress
from logging.handlers import RotatingFileHandler
from typing import Final

from keys.files import owned_file
from ledger.entries.ledger import Ledger
from node.home import Home
from node.system.systemd import is_logging_to_journal, journal_line

_BYTES_MAX: Final = 16 * 1024 * 1024
_STANDARD_FIELDS: Final = frozenset(logging.makeLogRecord({}).__dict__) | {"message", "asctime", "taskName"}
_KEY_DIGITS_MIN: Final = 12  # as the log abbreviates keys


def configure_log(home: Home) -> None:
    """Send this process's log to the home. The file is rotated at 16 MiB, and three old ones are kept."""
    with suppress(OSError):  # any problem is reported when the file is opened
        owned_file(home.log_path)
    handlers: list[logging.Handler] = [RotatingFileHandler(home.log_path, maxBytes=_BYTES_MAX, backupCount=3)]
    handlers[0].setFormatter(_JsonLines())
    if is_logging_to_journal():
        handlers.append(logging.StreamHandler(sys.stderr))
        handlers[1].setFormatter(_JournalLines())
    logging.raiseExceptions = False  # on a full disk, a traceback for every line would help nobody
    logging.basicConfig(handlers=handlers, level=home.settings.log_level.upper(), force=True)
    # its errors are dropped handshakes, which we report once
    logging.getLogger("hamkor.libp2p").setLevel(logging.CRITICAL)


def name_peers_in_log(ledger: Ledger) -> None:
    """From now on, add `peer_name` to each line whose `peer` is the beginning of a key that the ledger certifies."""

    def add_name(record: logging.LogRecord) -> bool:
        digits = str(getattr(record, "peer", ""))
        if len(digits) >= _KEY_DIGITS_MIN and not hasattr(record, "peer_name"):
            owners = (owner for key, owner in ledger.authority.standings.items() if key.hex().startswith(digits))
            if (owner := next(owners, None)) is not None:
                record.peer_name = owner.name
        return True

    for handler in logging.getLogger().handlers:
        handler.addFilter(add_name)


def _details(formatter: logging.Formatter, record: logging.LogRecord) -> dict[str, object]:
    """Return what a log record says besides its time, level and event. A peer's name comes first."""
    details: dict[str, object] = {} if record.name == "hamkor" else {"from": record.name}
    if hasattr(record, "peer_name"):
        details["peer_name"] = record.peer_name
    details |= {name: value for name, value in record.__dict__.items() if name not in _STANDARD_FIELDS}
    if record.exc_info:
        details["error"] = formatter.formatException(record.exc_info)
    return details


class _JsonLines(logging.Formatter):
    """Formats each log record as one line of JSON: time, level, event and its details."""

    def format(self, record: logging.LogRecord) -> str:
        line: dict[str, object] = {
            "time": self.formatTime(record, "%Y-%m-%dT%H:%M:%S%z"),
            "level": record.levelname.lower(),
            "event": record.getMessage(),
        }
        return json.dumps(line | _details(self, record), ensure_ascii=False, default=str)


class _JournalLines(logging.Formatter):
    """Formats each log record as one line for the journal, which adds the time itself."""

    def format(self, record: logging.LogRecord) -> str:
        return journal_line(record.levelname.lower(), record.getMessage(), _details(self, record))
