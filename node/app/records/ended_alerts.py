"""Keeps an alert ended when the later alert that ends it is erased, retracted or changed (SPEC.md 11.2).

That is needed for the chains of earlier releases, which wrote no step `end`.
"""

from collections.abc import Iterable, Sequence
from contextlib import suppress

from keys.errors import HamkorError, UsageError
from keys.translatable import translatable
from node.api.calls.erasures import ReturningAlertRow
from node.app.core.session import Session
from node.app.records.returning import ask_what_returns
from node.app.records.write import Target, target_of, write_step
from node.text.notices import Notice
from node.text.record_state import stays_ended_notice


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


def write_ends(session: Session, plan: Sequence[tuple[Target, str]]) -> None:
    for alert, cause in plan:
        write_step(session, alert, "end", {"cause": cause})


def keep_earlier_alerts_ended(session: Session, later: Target) -> list[Notice]:
    """Write the end of each alert that only `later` ends, before a step takes that effect from it.

    Returns a notice for each alert that it cancels or replaces, because a person may expect that alert to return.
    """
    if later.type != "alert" or session.key[1].agency != later.agency:
        return []
    if later.values.get("kind") == "alert":  # it ends no other, and the question would wait for the whole index
        return []
    answer = ask_what_returns(session, [later.record], has_sealed=later.mine is not None)
    write_ends(session, plan_ends(session, answer["alerts"]))
    return [stays_ended_notice(earlier) for earlier in later.follows]
