"""Requests for signals: the sightings, urgent comments, urgent requests, answers and seizures that may get a card.

The node only selects. `node/app/alerts/signals.py` decides whom each concerns.
"""

from collections.abc import Sequence
from typing import NotRequired

from node.api.arguments import AnyText
from node.api.calls.rows import EntryView, Maskable, SealedCoverage
from node.api.request import NodeRequest


class SignalRow(EntryView):
    """A step that counts and is not withdrawn."""

    first_alert: str  # of the chain that its record is in; otherwise the record itself
    statement: NotRequired[EntryView]  # of a step `withdraw` that has its effect: what it withdraws or restores


class SignalsAnswer(SealedCoverage):
    rows: list[SignalRow]  # the newest first
    requests: list[str]  # the ids of the requests that wait for the unit and may be urgent
    sent: list[str]  # the ids of the unit's own alerts that may be in force, and of those that they have replaced
    node: str  # the node's key, to which a cursor belongs


class SignalsRequest(NodeRequest[SignalsAnswer]):
    """List the latest signals on the alerts from or to a unit, and on its urgent requests."""

    op = "signals"
    unit: AnyText
    by: bytes | None = None  # also those on what this key wrote
    is_unshown: bool = False  # nobody will see the rows, so an exercise does not count them as read


class NewSeizureRow(Maskable):
    id: str
    time_ms: int
    seq: int  # how many steps it has
    sealed: NotRequired[bool]


class NewSeizuresAnswer(SealedCoverage):
    rows: list[NewSeizureRow]
    cursor: int  # pass this as `after` the next time


class NewSeizuresRequest(NodeRequest[NewSeizuresAnswer]):
    """List the seizures that were written lately, without their content."""

    op = "new_seizures"
    since_ms: int = 0
    after: int = -1  # only those that arrived or changed after this arrival; sealed ones are always listed


class SightingsAnswer(SealedCoverage):
    rows: list[EntryView]  # the newest first


class SightingsRequest(NodeRequest[SightingsAnswer]):
    """List the steps `sighting` that count and are not withdrawn."""

    op = "sightings"
    records: Sequence[bytes] = ()  # all those on these alerts' chains; if none are given, the latest on any
