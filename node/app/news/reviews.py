"""List the records that are due for review, keep them, and set the review terms (SPEC.md 10.3)."""

from collections.abc import Sequence

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.search.language.moments import span
from ledger.search.reviews import MONTH_MS, day_of
from node.api.calls.reviews import ReviewAnswer, ReviewRequest, months_of
from node.api.request import send
from node.app.core.officer_files import officer_of
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.questions.sending import stated_fields
from node.app.records.local_cleanup import forget_erased_locally
from node.app.writing.path import write_changes, write_record
from node.app.writing.read import read_step
from node.app.writing.target import Target, target_of
from node.client import Node
from node.system.clock import wall_ms
from protocol.schema import type_names


def load_due_records(
    session: Session, node: Node, *, of_all_agencies: bool = False, limit: int | None = None
) -> ReviewAnswer:
    """Return the records that the officer's agency must review now, and delete local copies of erased ones."""
    officer = officer_of(session)
    agency = "*" if of_all_agencies else officer[1].agency if officer else None
    answer = send(node, ReviewRequest(agency=agency, limit=limit, **session.purpose()))
    forget_erased_locally(session, node)
    return answer


def keep_records(session: Session, ids: Sequence[str], reason: str, *, until: str | None = None) -> WriteResult:
    """Keep records of the officer's agency until the day `until`, or else for the review term of their type."""
    now_ms = wall_ms()
    until_ms = span("until", until, now_ms, "future")[0] if until else None
    steps = []
    for target in (target_of(session, id_, steps=()) for id_ in ids):
        day = day_of(until_ms if until_ms is not None else load_usual_review_ms(session, target))
        steps.append(read_step(session, target, "review", {"reason": reason, "review_at": day}))
    return write_changes(session, steps)


def set_review_term(
    session: Session, type_name: str, *, months: int, closed_days: int | None, reason: str | None
) -> WriteResult:
    """Set after how many months the agency reviews records of a type.

    Searches leave a record out once its review is overdue by `closed_days`.
    """
    if type_name not in type_names():
        raise UsageError("there is no type {type}", type=repr(type_name), hint=translatable("see: hamkor types"))
    fields = stated_fields(record_type=type_name, review_months=months, closed_days=closed_days, narrative=reason)
    return write_record(session, "retention", fields)


def load_usual_review_ms(session: Session, target: Target) -> int:
    """Return when a record is due if the review term of its type begins now."""
    months = months_of(send(session, ReviewRequest(agency=target.agency)), target.agency, target.type)
    return wall_ms() + months * MONTH_MS
