"""The station's folder, its log and settings, and the address at which each home was last served."""

import fcntl
import hmac
import json
import logging
import os
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

from keys.entropy import system_entropy
from keys.errors import UsageError
from keys.files import replace_file
from keys.paths import exists
from keys.translatable import translatable
from node.app.core.officer_files import read_own
from node.app.core.session import Session
from node.system.accounts import account_folder
from node.system.clock import machine_ms

LOCK_MINUTES: Final = 10
_LOCK_MINUTES_RANGE: Final = range(2, 481)  # an open window asks once a minute, and a shift lasts eight hours
_LOG_BYTES_MAX: Final = 16 << 20  # about 100,000 lines; one older file is kept


def station_folder() -> Path:
    """Return the folder with this account's certificates, devices and log. It need not exist."""
    return account_folder() / ".hamkor-station"


@contextmanager
def changing_folder() -> Iterator[Path]:
    """Yield the station's folder, creating it if necessary. Other threads and processes wait to change it."""
    (folder := station_folder()).mkdir(mode=0o700, exist_ok=True)
    descriptor = os.open(folder, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield folder
    finally:
        os.close(descriptor)


def log_event(event: str, **details: str) -> None:
    """Append a line of JSON to `station.log`. A full disk must not keep a device paired, so it is only reported."""
    time = datetime.fromtimestamp(machine_ms() // 1000, UTC).isoformat()
    line = json.dumps({"time": time, "event": event, **details}, ensure_ascii=False)
    try:
        with changing_folder() as folder, (folder / "station.log").open("ab") as log:
            log.write(f"{line}\n".encode(errors="replace"))
            if log.tell() > _LOG_BYTES_MAX:
                (folder / "station.log").replace(folder / "station.log.1")
    except OSError as error:
        logging.getLogger("hamkor").warning("station.log cannot be written (%s): %s", error.strerror, line)


def lock_minutes() -> int:
    """Return the time without contact after which this account's stations lock a device."""
    minutes = read_own(station_folder() / "settings.json").get("lock_minutes")
    return minutes if isinstance(minutes, int) and minutes in _LOCK_MINUTES_RANGE else LOCK_MINUTES


def set_lock_minutes(minutes: int) -> None:
    """Change `lock_minutes`, also for a station that runs. Raises UsageError or OSError."""
    if minutes not in (allowed := _LOCK_MINUTES_RANGE):
        raise UsageError(
            "the time until a device locks must be from {least} to {most} minutes", least=allowed[0], most=allowed[-1]
        )
    with changing_folder() as folder:
        replace_file(folder / "settings.json", json.dumps({"lock_minutes": minutes}).encode())
    log_event("lock time set", minutes=str(minutes))


def tab_secret(device_file: Path, officer_key: bytes) -> str:
    """Return the key for what an officer has left unsent in a device's tabs. It is the same after a restart."""
    with changing_folder() as folder:
        if not exists(path := folder / "tabs.secret"):
            replace_file(path, system_entropy(32))
        return hmac.new(path.read_bytes(), officer_key + device_file.name.encode(), "sha256").hexdigest()


def remember_address(home_path: Path, address: str) -> None:
    """Note the HOST:PORT at which a home is served. Raises OSError."""
    with changing_folder() as folder:
        addresses = served_addresses() | {str(home_path.resolve()): address}
        replace_file(folder / "addresses.json", json.dumps(addresses).encode())


def served_addresses() -> dict[str, str]:
    """Return the HOST:PORT at which each home was last served, by the home's path."""
    return {home: str(address) for home, address in read_own(station_folder() / "addresses.json").items()}


def last_served(session: Session) -> tuple[str, str]:
    """Return the path and HOST:PORT of the session's home or, if it names none, of the only one. Raises UsageError."""
    addresses, home = served_addresses(), str(session.home_path.resolve())
    if home in addresses:
        return home, addresses[home]
    if len(addresses) == 1 and not (session.home_option or os.environ.get("HAMKOR_HOME")):
        return addresses.popitem()
    raise UsageError(
        "this account has no station for the node in {path} yet",
        hint=translatable("start one first: hamkor page --serve HOST"),
        path=home,
    )
