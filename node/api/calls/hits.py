"""Requests of hit/no-hit (SPEC.md 20)."""

from collections.abc import Sequence
from typing import Final, NotRequired, TypedDict

from node.api.arguments import Truthy
from node.api.calls.rows import Author, Maskable, SignedRow
from node.api.request import NodeRequest
from node.api.table import NO_RECORDS, RequestSpec

PROGRESS: Final = ("none", "waits", "partly", "done")  # how far a desk has got with a target, in ascending order
ID_DIGITS_MIN: Final = 6  # a shorter word is not taken as the start of an id


class DesksRequest(NodeRequest[list[SignedRow]]):
    """Get the entries by which agencies name their desks, as they were signed."""

    op = "desks"
    spec = RequestSpec(answered_in="sealed.sealed_rows", index=False, answers=False, no_join=NO_RECORDS)


class HitCallRow(TypedDict):
    """An agency's "call us" about some selectors."""

    selectors: list[str]
    words: str  # to say on the telephone


class HitAgencyRow(TypedDict):
    """What one agency's desk has answered about a target."""

    agency: str
    own: bool
    progress: str  # one of PROGRESS
    phone: str
    nodes: list[str]  # the keys of the nodes at that desk
    calls: list[HitCallRow]
    time_fault: NotRequired[str]  # "late", or "behind" or "ahead", which make the progress "partly"


class HitAskerRow(TypedDict):
    """Somebody who has asked about the selectors of a target."""

    name: str
    agency: str
    unit: str
    phone: str
    why: str
    words: str  # that they will say on the telephone
    time_ms: int
    selectors: list[str]
    keeps: bool  # they go on asking


class HitKeeperRow(TypedDict):
    """Another target with the same readers that keeps some of a target's selectors. No desk reports these."""

    id: str
    author: Author
    until_ms: int
    why: str
    selectors: list[str]  # of the target that it shares them with


class HitTargetRow(Maskable):
    """A target. If its record is marked and no purpose was logged, its words are replaced by dots."""

    id: str
    author: Author
    time_ms: int
    until_ms: int
    mode: str  # "once", "keep" or "silent"
    why: str
    selectors: list[str]
    record: str | None
    readers: list[list[bytes | str]]  # [the agency's root key, unit, name]
    answers: list[HitAgencyRow]
    askers: list[HitAskerRow]
    renewed: NotRequired[bool]  # it has ended, and other targets keep all its selectors
    kept_here: NotRequired[list[HitKeeperRow]]


class MisreadRow(TypedDict):
    """The selectors of a kept target whose forms are not those of their text, so that it misses what was meant."""

    id: str
    selectors: list[str]


class EndingWatchRow(TypedDict):
    """A kept target that ends within a month or has ended, and about which nobody has decided."""

    id: str
    record: str | None
    until_ms: int
    selectors: list[str]  # those that no later target keeps; dots if its record is marked


class HitApprovalRow(TypedDict):
    """Targets or questions that wait for a second person at the desk."""

    agency: str
    name: str  # "" for the questions of another agency, which have none of the optional keys
    ids: list[bytes]
    count: int  # of selectors
    own: NotRequired[bool]
    silent: NotRequired[bool]
    selectors: NotRequired[list[str]]
    why: NotRequired[str]
    marked_records: NotRequired[list[str]]  # those from which the listed selectors come


class HitsAnswer(TypedDict, total=False):
    """One of four: empty if the agency has no desk; only "busy"; only "arrivals"; or all the other keys."""

    busy: bool  # the node has not compared everything yet, so ask again
    arrivals: list[int]  # the officer's key opens more than the node's, so open these entries with it
    rows: list[HitTargetRow]  # the latest last
    total: int
    at_desk: bool
    now_ms: int
    more: int  # inquiries that were too many to report one by one
    waiting: list[HitApprovalRow]
    no_desk: list[str]  # the agencies that have no desk
    marked_left_out: int  # targets of marked records that were not compared with the words
    misread: list[MisreadRow]
    outdated: list[str]  # the records whose targets do not keep what they name now
    ending: list[EndingWatchRow]  # those that are for this key to decide
    first_end_ms: int  # of those, and of all standing targets


class HitsRequest(NodeRequest[HitsAnswer]):
    """List the targets that a key may read."""

    op = "hits"
    spec = RequestSpec(action=True, no_join="`node/requests/sealed/hit_desk.py` answers it from sealed entries alone")
    key: bytes | None = None  # the officer's; by default the node's
    ids: Sequence[bytes] | None = None  # only these targets
    news: Truthy = False  # the targets that had a hit or were asked about, and those in `ids`
    words: str | None = None  # only targets with this id, selector or telephone words
    limit: int | None = None
    settle: Truthy = False  # wait longer for the search index
    review: Truthy = False  # also fill in "misread", "outdated", "ending" and "first_end_ms"
    entries: str | None = None  # answer with the "arrivals" of "all" the key's entries, or of those about its "targets"
