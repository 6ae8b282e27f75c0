"""Runs the node as a systemd service: status messages, the journal, the passphrase, and commands for admins.

The unit is `node/package/debian/hamkor.service`. One that an administrator has written gets the same treatment.
"""

import json
import os
import socket
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Final

from keys.paths import exists, is_dir
from node.system.accounts import is_machine_home

UNIT: Final = Path("/usr/lib/systemd/system/hamkor.service")
BOOTED: Final = Path("/run/systemd/system")  # exists where systemd is the machine's first process: sd_booted(3)
_CREDENTIAL: Final = "hamkor"
_PRIORITIES: Final = {"debug": 7, "info": 6, "warning": 4, "error": 3, "critical": 2}  # as in syslog(3)
_STATUS_CHARS_MAX: Final = 900  # systemd drops a message of over 4096 bytes


def is_service_home(path: Path) -> bool:
    """Return whether the package's service runs the node in this home, or would if it were started."""
    return is_machine_home(path) and exists(UNIT) and is_dir(BOOTED)


def is_supervised() -> bool:
    """Return whether systemd started this process and expects status messages from it."""
    return bool(os.environ.get("NOTIFY_SOCKET"))


def tell_systemd(status: str, *states: str) -> None:
    """Set the line that `systemctl status` shows, and send states such as READY=1. Source: sd_notify(3)."""
    if not is_supervised():
        return
    address = os.environ["NOTIFY_SOCKET"]
    message = "\n".join((*states, f"STATUS={' '.join(status.split())[:_STATUS_CHARS_MAX]}"))
    # The variable may be left over from another service. A node serves all the same; systemd has its time limit.
    with suppress(OSError), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as out:
        out.settimeout(1)
        out.sendto(message.encode(errors="replace"), "\0" + address[1:] if address.startswith("@") else address)


def is_logging_to_journal() -> bool:
    """Return whether standard error leads to the journal. The variable alone may be inherited: systemd.exec(5)."""
    try:
        stream = os.fstat(2)
    except OSError:
        return False
    return os.environ.get("JOURNAL_STREAM") == f"{stream.st_dev}:{stream.st_ino}"


def journal_line(level: str, event: str, details: Mapping[str, object]) -> str:
    """Return a log line with its priority, as in `<6>peer up peer_name="scc-hq"`. Source: sd-daemon(3).

    Unprintable characters are escaped, so that a peer's text cannot begin a line of its own.
    """
    fields = (f"{name}={json.dumps(value, ensure_ascii=False, default=str)}" for name, value in details.items())
    text = "".join(char if char.isprintable() else ascii(char)[1:-1] for char in " ".join((event, *fields)))
    return f"<{_PRIORITIES.get(level, _PRIORITIES['info'])}>{text}"


def passphrase_file() -> Path | None:
    """Return the file in which systemd passes the passphrase of the node's key, or None if it passes none."""
    folder = os.environ.get("CREDENTIALS_DIRECTORY")
    return Path(folder, _CREDENTIAL) if folder and os.path.lexists(Path(folder, _CREDENTIAL)) else None


def systemctl_line(verb: str) -> str:
    """Return the `systemctl` command for the service as this user must type it, with sudo if needed."""
    return f"{_sudo()}systemctl {verb} hamkor"


def passphrase_lines() -> list[str]:
    """Return the command that stores the node's passphrase for systemd, in lines that fit a terminal."""
    # One shell for both halves: sudo within a pipe would compete with the question for the terminal.
    # Before version 258, systemd binds the secret to PCR 7 by default, which a Secure Boot update changes.
    return [
        f"{_sudo()}sh -c 'systemd-ask-password |",
        f"  systemd-creds encrypt --tpm2-pcrs= - /etc/credstore.encrypted/{_CREDENTIAL}'",
    ]


def _sudo() -> str:
    return "sudo " if os.geteuid() != 0 or os.environ.get("SUDO_USER") else ""
