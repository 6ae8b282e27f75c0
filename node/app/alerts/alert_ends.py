"""Writes the step that ends an alert, and the one that puts it back in force (SPEC.md 11.2).

An alert and its updates and cancellations form a chain. Its members may be plain, or sealed for different readers.
"""

from collections.abc import Collection
from dataclasses import dataclass, replace

from keys.errors import BusyError, HamkorError, IndexBehindError, StorageError, UsageError
from keys.translatable import translatable
from ledger.records.document import ENDED
from node.api.calls.records import ChainMember
from node.api.calls.rows import RelatedAlert
from node.api.row_state import is_in_force
from node.app.core.interaction import notify
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.linked import load_states_by_id
from node.app.reading.reader import open_reading
from node.app.writing.change import RecordChange
from node.app.writing.path import write_changes
from node.app.writing.read import read_step
from node.app.writing.rules.alert import warn_if_not_in_force
from node.app.writing.target import Target, target_of
from node.text.i18n import _
from node.text.notices import Notice
from protocol.body import END_CAUSES


@dataclass(frozen=True, slots=True)
class AlertChain:
    """The members of a chain that the officer can read, by id."""

    named: Target
    members: dict[str, ChainMember]

    @property
    def latest(self) -> list[ChainMember]:
        """The alerts that no update replaces. There are several if officers updated one alert while apart."""
        alerts = [row for row in self.members.values() if row["relation"] != "cancels" and not row["is_retracted"]]
        replaced_ids = {earlier for row in alerts for earlier in row["follows"]}
        outdated_ids = self._with_earlier(replaced_ids)  # an update between them may have been retracted
        return [row for row in alerts if row["id"] not in (outdated_ids if row["cause"] else replaced_ids)]

    def _with_earlier(self, ids: Collection[str]) -> set[str]:
        reached, waiting = set[str](), [*ids]
        while waiting:
            if (id_ := waiting.pop()) in self.members and id_ not in reached:
                reached.add(id_)
                waiting += self.members[id_]["follows"]
        return reached

    @property
    def first(self) -> list[ChainMember]:
        """The alerts with which the chain begins."""
        alerts = (row for row in self.members.values() if row["relation"] != "cancels")
        return [row for row in alerts if self.members.keys().isdisjoint(row["follows"])]

    @property
    def has_unreadable_update(self) -> bool:
        followed_ids = {earlier for row in self.members.values() for earlier in row["follows"]}
        return any(row["cause"] == "replaced" and row["id"] not in followed_ids for row in self.latest)

    def load(self, session: Session, member: ChainMember) -> Target:
        return self.named if member["id"] == self.named.record.hex() else _load_alert(session, member["id"])


def load_chain(session: Session, id_: str) -> AlertChain:
    """Return the chain of the alert with this id. Raises UsageError if the id is a step's or a cancellation's."""
    named = target_of(session, id_, "alert", content=True, steps=())
    if named.values.get("kind") == "cancel" and not named.crossed:  # a correction may have made it one
        raise UsageError(
            "{id} is a cancellation",
            id=id_,
            hint=translatable("to put its alert back in force: hamkor alert cancel ALERT --undo"),
        )
    chain = AlertChain(named, {row["id"]: row for row in named.chain})
    tried_ids = set(chain.members)
    while ids := _list_linked_ids(session, chain) - tried_ids:
        tried_ids |= ids
        for other_id in sorted(ids):
            try:
                if other_id not in chain.members and (other := _load_alert(session, other_id)).agency == named.agency:
                    chain.members.update((row["id"], row) for row in other.chain)
            except BusyError, IndexBehindError, StorageError:
                raise  # a chain that is cut short would leave an alert in force
            except HamkorError:
                continue  # it is erased, or sealed for others
    return chain


def _load_alert(session: Session, id_: str) -> Target:
    return target_of(session, id_, "alert", content=True)


def _list_linked_ids(session: Session, chain: AlertChain) -> set[str]:
    """Return the alerts that the members follow, and the sealed ones that may follow a plain member that has ended."""
    ids = {earlier for row in chain.members.values() for earlier in row["follows"]}
    if ended_ids := [row["id"] for row in chain.members.values() if row["cause"]]:
        with open_reading(session) as node:
            rows = load_states_by_id(node, ended_ids, {}, is_shown=False).values()
        ids.update(later["id"] for row in rows for later in row.get("followed_by", ()) if later["binding"])
    return ids


def list_alerts_to_cancel(session: Session, chain: AlertChain) -> list[Target]:
    """Return the alerts on which a cancellation writes its end: the latest, and the first for unknown updates."""
    members = {row["id"]: row for row in (*chain.latest, *chain.first)}
    alerts = [chain.load(session, row) for row in members.values()]
    alerts = [alert for alert in alerts if ENDED + "cancelled" not in alert.live or alert.end_cause != "cancelled"]
    if chain.named.crossed and chain.named not in alerts:  # a further end settles that
        alerts.append(chain.named)
    return alerts


def load_own_updates(session: Session, foreign: Target) -> list[Target]:
    """Return the updates of another agency's alert that the officer's cancellation of it ends (rule 5)."""
    with open_reading(session) as node:
        rows = load_states_by_id(node, [foreign.record.hex()], {}, is_shown=False).values()
    followers = (later for row in rows for later in row.get("followed_by", ()) if later["relation"] == "updates")
    own_ids = [later["id"] for later in followers if later["author"]["agency"] == session.key[1].agency]
    latest_ids = {row["id"] for id_ in own_ids for row in load_chain(session, id_).latest}
    updates = (_load_alert(session, id_) for id_ in sorted(latest_ids))
    return [update for update in updates if not update.cause and (update.mine is None) == (foreign.mine is None)]


def warn_of_foreign_updates(session: Session, chain: AlertChain) -> list[Notice]:
    """Name the updates in force by other agencies, which a cancellation of the chain does not end."""
    with open_reading(session) as node:
        rows = load_states_by_id(node, chain.members, {}, is_shown=False).values()
        ids = [later["id"] for row in rows for later in row.get("followed_by", ()) if _is_foreign_update(later)]
        followers = load_states_by_id(node, ids, {}, is_shown=False).values()
    text = _("The update {id} stays in force until {agency}, which wrote it, cancels it.")
    return [
        Notice(text.format(id=update["short"], agency=update["author"]["agency"]), is_alarm=True)
        for update in filter(is_in_force, followers)
    ]


def _is_foreign_update(later: RelatedAlert) -> bool:
    return later["relation"] == "updates" and not later["binding"]


def restore_alert(session: Session, id_: str) -> WriteResult:
    """Put a cancelled alert back in force, or one whose update was retracted. Its cancellations are retracted."""
    chain = load_chain(session, id_)
    named, short = chain.named, chain.named.record.hex()[:7]
    if chain.members[named.record.hex()]["is_retracted"]:
        raise UsageError("{id} is retracted", id=short, hint=translatable("see: hamkor retract {id} --undo", id=short))
    latest_ids = [row["id"] for row in chain.latest]
    names = ", ".join(alert_id[:7] for alert_id in latest_ids)
    if not any(row["cause"] for row in chain.latest):
        unchanged = WriteResult(notices=(Notice(_("{id} is not cancelled").format(id=names)),))
        return unchanged.with_notices(*_warn_of_other_ends(session, latest_ids))
    if session.key[1].agency != named.agency and session.key[1].agency != named.ended_by:
        raise UsageError("only {agency}, which sent the alert, can put it back in force", agency=named.agency)
    if any(row.get("is_final") for row in chain.latest):
        raise UsageError(
            "{id} updates an alert that was cancelled and then erased, so it cannot be put back in force",
            id=names,
            hint=translatable("see: hamkor {command} --help", command="alert send"),
        )
    if latest_ids != [named.record.hex()]:
        notify(Notice(_("{id} was replaced by {later}, which will be in force again").format(id=short, later=names)))
    retracted = replace(_retract_cancellations(session, chain), notices=())  # those say that the alert stays ended
    written = retracted + write_changes(session, _list_undoing_steps(session, chain, latest_ids))
    restored = Notice(_("{id} is no longer cancelled or replaced").format(id=names))
    return written.with_notices(restored, *_warn_of_other_ends(session, latest_ids))


def _warn_of_other_ends(session: Session, ids: Collection[str]) -> list[Notice]:
    """Say which of these alerts have expired or lapsed meanwhile."""
    return [warning for id_ in ids for warning in warn_if_not_in_force(session, id_)]


def _retract_cancellations(session: Session, chain: AlertChain) -> WriteResult:
    """Retract the cancellations of a chain that still stand, and say so."""
    cancellations = [row for row in chain.members.values() if row["relation"] == "cancels"]
    reason = {"reason": _("The alert is in force again.")}
    standing = [chain.load(session, row) for row in cancellations if not row["is_retracted"]]
    for alert in standing:
        notify(Notice(_("This retracts the cancellation {id}.").format(id=alert.short)))
    return write_changes(session, [read_step(session, alert, "retract", reason) for alert in standing])


def _list_undoing_steps(session: Session, chain: AlertChain, latest_ids: Collection[str]) -> list[RecordChange]:
    """Return the steps that undo the ends in a chain. An alert that is not among the latest stays replaced."""
    steps = []
    for member in chain.members.values():
        if member["relation"] == "cancels":
            continue
        alert = _load_alert(session, member["id"])  # again, since retracting a cancellation may have written its end
        slots = [ENDED + cause for cause in END_CAUSES if cause == "cancelled" or member["id"] in latest_ids]
        if len(refs := alert.refs(slots)) > 1:
            steps.append(read_step(session, alert, "end", {"undo": True}, refs))
    return steps
