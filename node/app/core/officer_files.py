"""An officer's reading position and unsent drafts: small files of mode 0600 beside their key file.

They are not in the home, which may belong to another account and be shared by several officers.
"""

import json
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

from keys.errors import HamkorError, LocalError
from keys.files import replace_file
from keys.keyfile import KeyOwner, read_owner
from node.app.core.interaction import notify
from node.app.core.session import Session
from node.home import Home
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value


def officer_of(session: Session) -> tuple[Path, KeyOwner] | None:
    """The officer's key file and its owner: the one named, or the only one in the home; None if there is none."""
    path = session.own_key()
    if path is None:
        return None
    with suppress(HamkorError):  # a bad key file is reported when somebody signs with it
        owner = read_owner(path)
        return (path, owner) if owner.rank == "officer" else None
    return None


def own_file(session: Session, what: str) -> Path:
    """The officer's file of that kind; the home's, where no officer is known."""
    officer = officer_of(session)
    return officer[0].with_name(f"{officer[0].name}.{what}") if officer else session.home.of_account(f"nobody.{what}")


def read_own(path: Path) -> dict[str, Value]:
    """The content of such a file; {} if it is missing or unreadable."""
    try:
        found = json.loads(path.read_text(encoding="utf-8"))
    except (OSError, ValueError):
        return {}
    return found if isinstance(found, dict) else {}


def write_own(path: Path, content: Mapping[str, Value]) -> None:
    """Save the file. If that fails, warn and continue."""
    try:
        replace_file(path, (json.dumps(content, ensure_ascii=False, indent=1) + "\n").encode())
    except OSError as error:
        notify(Notice(_("{path} cannot be written: {why}").format(path=path, why=error.strerror)))


def last_look(session: Session, node: str) -> tuple[int, int | None]:
    """(arrival, ms) up to which the officer has seen the news of a node, named by its key; (-1, None): never."""
    match read_own(own_file(session, "seen")).get(node):
        case [int() as arrival, int() as time_ms]:
            return arrival, time_ms
        case _:
            return -1, None


def looked(session: Session, node: str, arrival: int, time_ms: int) -> None:
    """Remember up to where the news were shown."""
    path = own_file(session, "seen")
    write_own(path, read_own(path) | {node: [arrival, time_ms]})


def unopened_at_last_look(session: Session, node: str) -> set[int]:
    """The arrivals of the sealed entries that the news could not show yet."""
    arrivals = read_own(own_file(session, "seen")).get(f"{node} unopened")
    return {one for one in arrivals if type(one) is int} if isinstance(arrivals, list) else set()


def keep_unopened(session: Session, node: str, arrivals: set[int]) -> None:
    """Remember them for the next look."""
    if arrivals != unopened_at_last_look(session, node):
        path = own_file(session, "seen")
        write_own(path, read_own(path) | {f"{node} unopened": [*sorted(arrivals)]})


def saved_searches(home: Home) -> dict[str, str]:
    """Name -> query. Raises LocalError."""
    try:
        found = json.loads(home.searches_path.read_text(encoding="utf-8"))
    except FileNotFoundError:
        return {}
    except (OSError, ValueError) as error:
        raise LocalError("{searches_path}: {error}", searches_path=home.searches_path, error=error) from None
    return {str(name): str(words) for name, words in found.items()} if isinstance(found, dict) else {}
