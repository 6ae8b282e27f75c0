"""An officer's reading position and unsent drafts: small files of mode 0600 beside their key file.

They are not in the home, which may belong to another account and be shared by several officers.
"""

import fcntl
import json
import os
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from keys.errors import HamkorError, LocalError
from keys.files import discard_durably, replace_file
from keys.keyfile import KeyOwner, read_owner
from node.app.core.interaction import notify
from node.app.core.session import Session
from node.home import Home
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value


def officer_of(session: Session) -> tuple[Path, KeyOwner] | None:
    """Return the session's officer key file and its owner, or None if no officer's key is known. Asks nothing."""
    path = session.own_key()
    if path is None:
        return None
    with suppress(HamkorError):  # a bad key file is reported when somebody signs with it
        owner = read_owner(path)
        return (path, owner) if owner.rank == "officer" else None
    return None


def public_key_of(officer: tuple[Path, KeyOwner] | None) -> bytes | None:
    """Return the public key of the officer that `officer_of` has found, or None if it has found none."""
    return officer[1].public if officer else None


def own_file(session: Session, what: str) -> Path:
    """Return the path of the officer's file with the suffix `what`, or of the account's if no officer is known."""
    officer = officer_of(session)
    return officer[0].with_name(f"{officer[0].name}.{what}") if officer else session.home.of_account(f"nobody.{what}")


def read_own(path: Path) -> dict[str, Value]:
    """Return the JSON object in such a file, or {} if it is missing or unreadable."""
    try:
        content = json.loads(path.read_text())
    except OSError, ValueError:
        return {}
    return content if isinstance(content, dict) else {}


def write_own(path: Path, content: Mapping[str, Value]) -> None:
    """Save such a file. If that fails, warn and continue."""
    try:
        replace_file(path, (json.dumps(content, ensure_ascii=False, indent=1) + "\n").encode())
    except OSError as error:
        notify(Notice(_("{path} cannot be written: {why}").format(path=path, why=error.strerror)))


@contextmanager
def _hold_lock_file(path: Path) -> Iterator[None]:
    """Lock a file that exists only meanwhile. One that a crash leaves behind does no harm. Raises OSError."""
    while True:
        with os.fdopen(os.open(path, os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW, 0o600), "rb") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not os.fstat(lock.fileno()).st_nlink:  # whoever had it before has removed it
                continue
            try:
                yield
            finally:
                discard_durably(path)
            return


def read_seen(session: Session) -> dict[str, Value]:
    """Return what the officer has been shown, and what they last looked up."""
    return read_own(own_file(session, "seen"))


@contextmanager
def changing_seen(session: Session) -> Iterator[dict[str, Value]]:
    """Provide `read_seen` to a block that sets or removes keys, and save the result. Nothing else writes that file."""
    path = own_file(session, "seen")
    with ExitStack() as at_end:
        # The file itself is replaced by each change, and its folder may be a home, which other work locks for long.
        with suppress(OSError):  # `write_own` reports a folder that cannot be used
            at_end.enter_context(_hold_lock_file(path.with_name(f".{path.name}.lock")))
        before = read_own(path)
        seen = dict(before)
        yield seen
        if seen != before:
            write_own(path, seen)


def last_look(session: Session, node: str) -> tuple[int, int | None]:
    """Return (arrival number, time in ms) up to which the officer has seen a node's news, or (-1, None) if never."""
    match read_seen(session).get(node):
        case [int() as arrival, int() as time_ms]:
            return arrival, time_ms
        case _:
            return -1, None


def looked(session: Session, node: str, arrival: int, time_ms: int) -> None:
    """Remember up to which arrival and time the officer has seen the news of the node with the key `node`."""
    with changing_seen(session) as seen:
        seen[node] = [arrival, time_ms]


def unopened_at_last_look(session: Session, node: str) -> set[int]:
    """Return the arrival numbers of the sealed entries that the news could not decrypt last time."""
    arrivals = read_seen(session).get(f"{node} unopened")
    return {arrival for arrival in arrivals if type(arrival) is int} if isinstance(arrivals, list) else set()


def keep_unopened(session: Session, node: str, arrivals: set[int]) -> None:
    """Remember the arrival numbers of sealed entries that the news could not decrypt, for the next time."""
    if arrivals != unopened_at_last_look(session, node):
        with changing_seen(session) as seen:
            seen[f"{node} unopened"] = [*sorted(arrivals)]


def saved_searches(home: Home) -> dict[str, str]:
    """Return the home's saved searches, as name -> query. Raises LocalError."""
    try:
        content = json.loads(home.searches_path.read_text())
    except FileNotFoundError:
        return {}
    except (OSError, ValueError) as error:
        raise LocalError("{searches_path}: {error}", searches_path=home.searches_path, error=error) from None
    return {str(name): str(words) for name, words in content.items()} if isinstance(content, dict) else {}
