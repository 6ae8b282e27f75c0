"""The released functions that kept, for the whole process, the warning that an answer was incomplete."""

from node.api.incomplete import Coverage
from node.text.coverage import coverage_warning
from protocol.codec import Value

Coverage.observers[:] = [Coverage()]


def hear(beside: Value) -> None:
    Coverage.observers[0].add(beside)


def is_partial() -> bool:
    return Coverage.observers[0].is_partial


def heard() -> str:
    """Return the warning about all answers since the last call, or "" if they were complete."""
    warning = coverage_warning(Coverage.observers[0])
    Coverage.observers[0].clear()
    return warning.with_advice() if warning else ""
