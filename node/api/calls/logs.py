"""Requests about entries as they stand in their logs."""

from typing import Annotated, NotRequired, TypedDict

from node.api.arguments import AnyText, RowLimit, WholeNumber, read_required_text
from node.api.calls.readings import ConsultationsAnswer
from node.api.calls.rows import Author, EntryView, SealedCoverage
from node.api.request import NodeRequest, StreamRequest
from node.api.table import AS_SIGNED, NO_RECORDS, RequestSpec, SealedScope

type _KeyName = Annotated[str, lambda raw, name: read_required_text(raw, name) if raw else None]


class LogRow(EntryView):
    arrival: int
    erases: NotRequired[list[str]]  # for an order to erase: the ids of the entries that it names
    cancels_erasure: NotRequired[list[str]]  # the same for an entry that takes such an order back


class LogAnswer(SealedCoverage):
    entries: list[LogRow]
    cursor: int  # pass this to get the next page
    # Only for a key, and only if it may have signed entries that its log here does not have: "revoked" or "forked"
    incomplete: NotRequired[list[str]]
    # Only for a period:
    total: NotRequired[int]
    keys: NotRequired[list[str]]  # whose entries these are: a person may have had several keys
    readings: NotRequired[ConsultationsAnswer]  # the command adds them


class LogRequest(NodeRequest[LogAnswer]):
    """List entries in the order in which they arrived here, or one key's entries in the order of its log."""

    op = "log"
    spec = RequestSpec(
        "entries",
        answered_in="records.logs",
        stream=True,
        index=False,
        join="log",
        lists_node_entries=True,
        scope=SealedScope.NAMED_ENTRIES,
    )
    cursor: WholeNumber = 0  # the first arrival, or with `key` the first seq
    limit: RowLimit = 100
    key: _KeyName | None = None  # the key's owner, or its first digits
    newest: bool = False  # the last entries, instead of those from `cursor` on
    # With `key`: only what was written in this period, oldest first. `cursor` is then how many entries to skip.
    since: AnyText | None = None  # a time as in a query
    until: AnyText | None = None


class FollowLogRequest(StreamRequest[LogRow]):
    """Follow the entries as they arrive. The arguments are those of `LogRequest`."""

    op = "log"
    cursor: int | None = None  # by default, from now on
    limit: RowLimit = 100
    key: _KeyName | None = None


class ArrivalsRequest(StreamRequest[int]):
    """Follow the number of entries that have arrived: it is sent at once, and whenever it grows."""

    op = "arrivals"
    spec = RequestSpec(stream=True, index=False, no_join=NO_RECORDS)


class ForkRow(TypedDict):
    author: Author
    seq: int
    ids: list[str]  # of the two entries


class ForksRequest(NodeRequest[list[ForkRow]]):
    """List the keys that are proved to have signed two entries at the same position."""

    op = "forks"
    spec = RequestSpec(answered_in="records.logs", index=False, no_join=AS_SIGNED)
