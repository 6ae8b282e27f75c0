"""Decides whether the answers that a session has got may be taken as whole. Each front end says so in its own way."""

from collections.abc import Iterator
from contextlib import contextmanager
from copy import deepcopy
from typing import TYPE_CHECKING, Final

from node.api.incomplete import FAULTS, Claim, Coverage
from node.app.core.interaction import QuestionKind, is_accepted_unasked

if TYPE_CHECKING:
    from node.app.core.session import Session
    from node.client import Node

_PASSING_FAULTS: Final = frozenset({"behind", "coming"})


def will_pass(coverage: Coverage) -> bool:
    """Return whether every fault ends by itself, so that it is worth waiting and asking again."""
    return _PASSING_FAULTS.issuperset(FAULTS.intersection(coverage.reasons()))


def must_be_repeated(session: "Session") -> bool:
    """Return whether a finished action has given an incomplete answer. One that has written must not run again."""
    return session.coverage.is_incomplete and not has_written(session)


def has_written(session: "Session") -> bool:
    return session.writing.has_signed and not session.only_reads


def claim_all_records(session: "Session", marked_left_out: int) -> None:
    """Record that the answer is a total or a whole list, which is wrong without the marked records that it leaves out.

    Their number must depend only on what is public about them (SPEC.md 12).
    """
    session.coverage.claims(Claim.ALL)
    if not is_accepted_unasked(session, QuestionKind.WITHOUT_MARKED):
        session.coverage.missing_marked = marked_left_out


@contextmanager
def keeping_coverage(node: "Node") -> Iterator[None]:
    """Keep the doubts about other queries out of what the command says about its own answer."""
    before = deepcopy(vars(node.coverage))
    try:
        yield
    finally:
        vars(node.coverage).update(before)
