"""Keeps an alert ended when the later alert that ends it is erased, retracted or changed (SPEC.md 11.2).

That is needed for the chains of earlier releases, which wrote no step `end`.
"""

from collections.abc import Iterable, Sequence
from contextlib import suppress

from keys.errors import BusyError, HamkorError, IndexBehindError, StorageError, UsageError
from keys.translatable import translatable
from node.api.calls.erasures import ReturningAlertRow
from node.api.calls.members import WhoRequest
from node.api.calls.states import StatesRequest
from node.api.request import send
from node.api.row_state import list_update_ids
from node.app.core.session import Session
from node.app.writing.change import RecordChange
from node.app.writing.read import read_step
from node.app.writing.target import Target, target_of
lazy from node.app.reading.reader import open_reading


def plan_ends(session: Session, returning: Iterable[ReturningAlertRow]) -> list[tuple[Target, str]]:
    """Return each alert that needs its end written so that it does not return, with the cause.

    Raises UsageError, naming who can write it, if this key cannot.
    """
    owner, plan = session.key[1], list[tuple[Target, str]]()
    for row in returning:
        alert = None
        with suppress(HamkorError):  # it is gone, or this key cannot read it
            alert = target_of(session, row["id"], "alert")
        if row["elsewhere"] and (alert is None or alert.agency != row["agency"] or alert.end_cause):
            continue
        if alert is None or owner.rank != "officer" or owner.agency != alert.agency:
            raise UsageError(
                "this would put alert {id} back in force, and this key cannot write its end; nothing was signed",
                id=row["id"][:7],
                hint=translatable("a coordinator of {agency} who can read it must do this first", agency=row["agency"]),
            )
        plan.append((alert, row["cause"]))
    return plan


def list_end_steps(session: Session, plan: Sequence[tuple[Target, str]]) -> list[RecordChange]:
    return [read_step(session, alert, "end", {"cause": cause}) for alert, cause in plan]


def may_end(session: Session, alert: Target) -> bool:
    """Return whether the officer is of the sending agency, or is a coordinator while nobody answers for the alert."""
    owner = session.key[1]
    if owner.agency == alert.agency or not alert.is_unattended:
        return owner.agency == alert.agency
    return any("coordinator" in chain[0]["roles"] for chain in send(session, WhoRequest(name=owner.public.hex())))


def find_latest_update(session: Session, alert: Target) -> Target | None:
    """Return the last update of a replaced alert that the officer can read. This logs no reading of a marked one."""
    latest, passed = alert, set[str]()
    while latest.end_cause:
        successor_id = _find_update_id(session, latest)
        if not successor_id or successor_id in passed:
            break
        passed.add(successor_id)
        try:
            latest = target_of(session, successor_id, "alert")
        except BusyError, IndexBehindError, StorageError:
            raise
        except HamkorError:  # it was erased, or this officer cannot read it
            break
    return None if latest is alert else latest


def _find_update_id(session: Session, alert: Target) -> str:
    session.signer(session.key[0])  # signing needs the key anyway, and a locked one would miss a sealed update
    with open_reading(session) as node:
        rows = send(node, StatesRequest(records=[alert.record]))["rows"]
    return next((update_id for row in rows for update_id in list_update_ids(row)), "")
