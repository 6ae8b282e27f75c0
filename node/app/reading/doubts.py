"""Decides whether the answers that a session has got may be taken as whole. Each front end says so in its own way."""

from collections.abc import Iterator
from contextlib import contextmanager
from copy import deepcopy
from typing import TYPE_CHECKING, Final

from node.api.incomplete import FAULTS, Coverage

if TYPE_CHECKING:
    from node.app.core.session import Session
    from node.client import Node

_PASSING_FAULTS: Final = frozenset({"behind", "coming"})


def list_faults(coverage: Coverage) -> list[str]:
    """Return the reasons why records that the reader should have got may be missing, the gravest first."""
    return [name for name in coverage.reasons() if name in FAULTS]


def will_pass(coverage: Coverage) -> bool:
    """Return whether every fault ends by itself, so that it is worth waiting and asking again."""
    return _PASSING_FAULTS.issuperset(list_faults(coverage))


def must_be_repeated(session: "Session", *, has_succeeded: bool) -> bool:
    """Return whether a finished action has relied on an index that lags. One that has written must not run again."""
    has_written = has_succeeded and session.memory.has_signed and not session.only_reads
    return session.coverage.is_lagging and not has_written


@contextmanager
def keeping_coverage(node: "Node") -> Iterator[None]:
    """Keep the doubts about other queries out of what the command says about its own answer."""
    before = deepcopy(vars(node.coverage))
    try:
        yield
    finally:
        vars(node.coverage).update(before)
