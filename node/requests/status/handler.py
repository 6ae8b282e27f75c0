"""Answers `status`: reads the source of each row in `facts.py`."""

from operator import attrgetter
from typing import cast

from node.api.arguments import Request
from node.requests.status.facts import FACTS
from node.requests.status.node_state import NodeState
from node.requests.views.sources import Sources
from protocol.codec import Value


def read_facts(state: NodeState, live: object = None) -> dict[str, Value]:
    """Every fact that has a source here. live: the `LiveStatus` of a running node."""
    facts: dict[str, object] = {}
    for fact in FACTS:
        if fact.live and live is not None:
            value = attrgetter(fact.live)(live)
            facts[fact.key] = value() if callable(value) else value
        elif fact.source is not None and (state.home is not None or not fact.home):
            facts[fact.key] = fact.source(state)
    return cast("dict[str, Value]", facts)


def status(sources: Sources, _: Request) -> Value:
    """The answer of a desk that belongs to no node."""
    return ledger_status(sources)


def ledger_status(sources: Sources, counts: dict[str, int] | None = None, *, indexed: bool = True) -> dict[str, Value]:
    """The facts of a ledger alone. For the arguments see `NodeState`."""
    return read_facts(NodeState(sources, counts=counts, indexed=indexed))
