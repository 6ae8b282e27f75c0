"""The requests that compare with the wanted list. `node/requests/search/wanted.py` answers them."""

from collections.abc import Sequence
from typing import NotRequired

from node.api.calls.rows import SealedCoverage, SilentNode
from node.api.calls.search import SearchMatch
from node.api.request import NodeRequest
from node.api.table import Joins, RequestSpec


class ComparedAnswer(SealedCoverage):
    """Every match, and no masked row: a marked record that does not match is shown to nobody."""

    hits: list[SearchMatch]  # with their links
    not_heard: list[SilentNode]
    unreadable: int  # matches on damaged parts of the store
    marked_left_out: int  # marked alerts that may be in force, and were not compared because no purpose was given
    closed: int  # alerts that are left out because their review is overdue
    searched: NotRequired[int]  # marked records that were compared; the node logs and removes this key


_SPEC = RequestSpec("hits", answered_in="search.wanted", searches=True, join="compared", joins=Joins.AWAITED_KEYS)


class WantingRequest(NodeRequest[ComparedAnswer]):
    """Ask "is it wanted?": list the alerts that want some plates, phones or persons, or possibly do."""

    op = "wanting"
    spec = _SPEC
    sought: Sequence[str]  # each a packed `Sought`; if there are none, the answer has the whole list
    with_ended: bool = False  # compare also the alerts that are no longer in force
    other_than: Sequence[bytes] = ()  # alerts that are to be left out
    only_marked: bool = False
    only_sealed: bool = False
    # Compare only whole values with what the alerts want, and log nothing unless one matches (SPEC.md 12).
    is_recognition: bool = False
    is_private: bool = False  # only this node's people may learn of the reading
    candidates: Sequence[bytes] | None = None  # only within the node: no other alert can want any of these values


class WantedAmongRequest(NodeRequest[ComparedAnswer]):
    """Ask the other way round: list those of some marked records that one of these alerts wants."""

    op = "wanted_among"
    spec = _SPEC
    among: Sequence[bytes]
    alerts: Sequence[str]  # each a packed `WantedAlert`
