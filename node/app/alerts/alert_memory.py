"""Remembers, beside an officer's key, the state in which they were last told of each alert. It holds no text."""

from collections.abc import Iterable, Mapping
from hashlib import sha256
from threading import Lock
from typing import Final, NamedTuple

from keys.patterns import WHOLE_ID
from node.app.core.officer_files import own_file, read_own, write_own
from node.app.core.session import Session
from protocol import list_limits
from protocol.codec import Value

IN_FORCE: Final = "in force"
ENDED: Final = "ended"
CANCELLATION: Final = "cancellation"  # it stands, and only ends another alert
UNKNOWN: Final = ""  # release 0.5.0 remembered only which text was dismissed

_WRITING: Final = Lock()


class RememberedAlert(NamedTuple):
    state: str
    text_digest: str  # changes with the alert's text, and tells nothing about it
    turn: int = 0  # how often the state or the text has changed
    waits: bool = False  # the officer has yet to dismiss the card of this turn
    changed_ms: int = 0  # when this turn was noticed, if it began with a change of state
    needs_dismissal: bool = False  # any acknowledgement is older than this turn
    needs_key: bool = False  # only a sealed entry says that it has ended
    retractions: str = ""  # of a marked alert, whose state is hidden: the ids that change with its retraction

    @property
    def version(self) -> str:
        """What tells this turn's card from every other card, also from an earlier one in the same state."""
        return sha256(f"{self.text_digest} {self.turn}".encode()).hexdigest()[:12]

    @property
    def is_followed(self) -> bool:
        """Whether the alert's end would be news, or its card is still shown."""
        return self.waits or self.state in (IN_FORCE, UNKNOWN)


type AlertMemory = dict[str, RememberedAlert]  # by the alert's id


def read_alert_memory(session: Session) -> AlertMemory:
    """Return what is remembered, the oldest first. Damaged rows are left out, so their alerts get a card again."""
    stored = read_own(own_file(session, "dismissed"))
    return {id_: alert for id_, raw in stored.items() if WHOLE_ID.fullmatch(id_) and (alert := _parse_alert(raw))}


def save_alert_memory(session: Session, before: Mapping[str, RememberedAlert], after: AlertMemory) -> None:
    """Save what differs between the two, except for the alerts that another request has changed meanwhile."""
    changed = {id_: alert for id_, alert in after.items() if alert != before.get(id_)}
    if not changed:
        return
    with _WRITING:
        memory = read_alert_memory(session)
        for id_, alert in changed.items():
            if memory.get(id_) == before.get(id_):
                memory.pop(id_, None)
                memory[id_] = alert
        _write_memory(session, memory)


def dismiss_alarm_cards(session: Session, names: Iterable[str]) -> None:
    """Remember that the officer has seen these cards. Each name is an id and a version; an outdated one is ignored."""
    with _WRITING:
        memory = read_alert_memory(session)
        for id_, _space, version in (name.partition(" ") for name in names):
            if id_ in memory and memory[id_].version == version:
                memory[id_] = memory[id_]._replace(waits=False)
        _write_memory(session, memory)


def _write_memory(session: Session, memory: AlertMemory) -> None:
    """Write the file. If it is full, the oldest alerts that have ended are forgotten first."""
    by_importance = sorted(memory.items(), key=lambda row: row[1].is_followed)
    kept_alerts = by_importance[-list_limits.PAGE_DISMISSED_ALERTS :]
    write_own(own_file(session, "dismissed"), {id_: [*alert] for id_, alert in kept_alerts})


def _parse_alert(raw: Value) -> RememberedAlert | None:
    match raw:
        case str() as text_digest:
            return RememberedAlert(UNKNOWN, text_digest)
        case [str() as state, str() as digest, int() as turn, waits, int() as changed_ms, dismissal, key, str() as ids]:
            return RememberedAlert(state, digest, turn, bool(waits), changed_ms, bool(dismissal), bool(key), ids)
        case _:
            return None
