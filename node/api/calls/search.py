"""Requests that search for records."""

from collections.abc import Sequence
from typing import NotRequired, TypedDict, final

from node.api.arguments import MatchLimit, Queries, RequiredText, Truthy
from node.api.calls.rows import (
    EntryView,
    FieldVersion,
    HeldLog,
    IncomingEntries,
    LinkRow,
    SealedCoverage,
    SilentNode,
    StoreDamage,
    UnloggedRecords,
    WrongClock,
)
from node.api.request import NodeRequest, StreamRequest
from node.api.table import Joins, RequestSpec


@final
class SearchMatch(EntryView):
    """A record that matches, with its current fields; or a step whose record cannot be read here."""

    summary: str
    arrival: int
    matched: list[str]  # the steps in which the words were found
    step_arrival: NotRequired[int]  # of the latest step in "matched"; the match is ranked by it
    alike: NotRequired[bool | None]  # it matches only by a similar spelling, or by its person
    # If the query is one person: "same" if the record words that person otherwise, or a `Doubt` about who it is.
    # Beside "wanted": a `WantedDoubt`, or "mention" if the alert does not want what its words were found for.
    comparison: NotRequired[str]
    characters: NotRequired[str]  # beside the comparison "characters": those that both texts have
    wanted: NotRequired[str]  # of an alert in force, set by a look-up: "wanted", "possibly_wanted" or "known"
    # The words are not in its present fields, but in an "earlier" value, a "proposal", or a side of a "conflict".
    only_in: NotRequired[str]
    conflicts: NotRequired[dict[str, list[FieldVersion]]]
    proposals: NotRequired[int | None]
    tags: NotRequired[list[str]]
    links: NotRequired[list[LinkRow]]  # only if they were asked for
    remarks: NotRequired[list[EntryView]]  # the latest replies and comments
    remarks_more: NotRequired[int]
    counted_as: NotRequired[str]  # for a second report of a seizure: the report that statistics count
    replaced_updates: NotRequired[list[str]]  # of an alert: the earlier updates that match too, and have no rows
    # Only in a watch, for a record that it has reported before:
    change: NotRequired[str]  # "corrected", "marked", "restored", or a cause of `ledger/records/state.py`
    reason: NotRequired[str]  # the words of whoever retracted, cancelled or erased it
    changed: NotRequired[list[str]]  # the fields that were corrected
    # Only for a partial match:
    fits: NotRequired[list[str]]  # the words of the query that it matches
    fit: NotRequired[int | None]  # their weight
    weak: NotRequired[bool | None]  # it shares a single word
    fallback: NotRequired[bool]  # it is listed only because nothing matches better
    near_alert: NotRequired[bool]  # an alert in force that may name the person, or lacks one word while none has all


class FindAnswer(SealedCoverage):
    """The matches, newest first, and what the search could not cover."""

    format: int
    hits: list[SearchMatch]
    total: NotRequired[int]  # only if it was asked for
    list_rows_left_out: NotRequired[int]  # see `FindRequest.list_rows_max`
    more_partial: NotRequired[bool]  # the limit has cut off some partial matches
    cursor: int  # how many arrivals the index had
    not_heard: list[SilentNode]
    unreadable: int  # matches on damaged parts of the store
    sealed: bool  # there may be sealed entries that were not searched
    marked_left_out: int  # marked records that were not searched, because no purpose was given
    closed: int  # records left out because their review is overdue
    not_searched: NotRequired[int]  # entries that the index lacks
    coming: NotRequired[IncomingEntries]
    held_back: NotRequired[list[HeldLog]]
    no_room_to_log: NotRequired[UnloggedRecords]
    damaged: NotRequired[StoreDamage]
    clock: NotRequired[WrongClock]
    # Only within the node, for "watch": how far alerts were searched, and both cursors of the decrypted entries.
    alerts_cursor: NotRequired[int]
    sealed_cursor: NotRequired[int]
    sealed_alerts_cursor: NotRequired[int]
    searched: NotRequired[int]  # marked records that were searched; the node logs and removes this key


class FindRequest(NodeRequest[FindAnswer]):
    """Search for the records that match a query."""

    op = "find"
    spec = RequestSpec(
        "hits",
        answered_in="search.search",
        counts=True,
        searches=True,
        join="matches",
        joins=Joins.MATCHING_STEPS | Joins.LONE_STEPS | Joins.AWAITED_KEYS,
    )
    words: RequiredText
    limit: MatchLimit = 50
    after: int | None = None  # only records that arrived or changed after this arrival
    # Only within the node, for "watch": search one batch after `after`, and the unexpired alerts after this arrival.
    alerts_after: int | None = None
    total: bool = False  # also count the matches beyond the limit
    of_records: Sequence[bytes] = ()  # if any are given: search for any of these ids instead of the query's words
    any_words: Queries = ()  # likewise: search for the words of any of these queries
    partly: bool = False  # fill the list with records that match only some of the words
    links: bool = False  # include each record's links
    # If any are named, a row may be brief, which costs half as much: it has only these fields, the whole id as "short",
    # and no summary, tags, links, refs or matching steps.
    brief_fields: Sequence[str] = ()
    earlier: bool = True  # also list the records that have the words only in values that do not count now
    is_name: bool = False  # the words are one person's name, so they must stand together
    unexpired_alerts: bool = False  # list only alerts, and skip those that are known to have ended
    # If more matches than this are updates that were replaced in turn, they get no rows: see "replaced_updates".
    updates_max: int | None = None
    list_rows_max: int | None = None  # further rows of imported wanted lists that are in force are only counted
    counted_seizures: bool = False  # only seizures that statistics count are wanted, so other records may be skipped


class IndexLag(TypedDict):
    missing: int  # entries that the search index lacks
    why: str


@final
class IndexLagItem(TypedDict):
    """A warning in a stream of matches. Tell it from a match with `"behind" in item`."""

    behind: IndexLag
    held_back: NotRequired[list[HeldLog]]  # then the index may lack nothing, but the node does
    damaged: NotRequired[StoreDamage]
    clock: NotRequired[WrongClock]
    marked_left_out: NotRequired[int]  # marked records, which are not searched without a purpose
    locked: NotRequired[int]  # new entries for the officer, whose key is locked; the client's wrapper adds it


class WatchRequest(StreamRequest[SearchMatch | IndexLagItem]):
    """Follow the records and steps that match a query, as they arrive, and the changes to those records.

    Only the client's wrapper that opens sealed records gives `unread_for`, the officer's key. It then also gets items
    {"unread": arrivals}, which it replaces with the matches among those entries. An empty list says that
    texts may have been erased, or have started or stopped counting.
    """

    op = "watch"
    spec = RequestSpec(
        stream=True,
        rows_of="find",
        no_join='it sends the rows of "find"; `node/app/reading/sealed_stream.py` adds those of the officer\'s key',
    )
    words: RequiredText
    tell_behind: Truthy = False  # send an `IndexLagItem` for each new reason to doubt the matches
    unread_for: bytes | None = None
