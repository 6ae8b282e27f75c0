"""Requests for a client that opens sealed entries with an officer's own key (SPEC.md 13)."""

from collections.abc import Sequence
from struct import Struct
from typing import Annotated, Any, Final, NotRequired, TypedDict

from keys.errors import UsageError
from node.api.calls.rows import Author, KeysAwaited, SignedRow
from node.api.request import NodeRequest
from node.api.table import AS_SIGNED, NO_RECORDS, RequestSpec
from protocol.codec import Value

type LogPosition = list[Any]  # [key, seq]
MENTION: Final = Struct(">32sQ")  # the id of an act, and the seq of the first entry of a log that names it


class ActsAnswer(TypedDict):
    rows: list[SignedRow]
    after: LogPosition | None  # pass this to get the next page; None after the last one
    forks: list[LogPosition]  # where each forked log first forks


def _read_position(raw: Value, _name: str) -> LogPosition | None:
    match raw:
        case [bytes() as key, seq] if type(seq) is int:
            return [key, seq]
        case _:
            return None


class ActsRequest(NodeRequest[ActsAnswer]):
    """Get a page of acts as they were signed, ordered by key and seq."""

    op = "acts"
    spec = RequestSpec(answered_in="sealed.sealed_rows", index=False, answers=False, no_join=NO_RECORDS)
    after: Annotated[LogPosition, _read_position] | None = None


class SealedAnswer(TypedDict):
    rows: list[list[Any]]  # [arrival, whether it is disputed, header, signature, body]
    cursor: int | None  # pass this to get the next page; None after the last one
    places: NotRequired[list[SignedRow]]  # headers of the entries that these keys name (SPEC.md 13.5)
    # [key, first seq, id of the certificate, unit] for the authors who have several certificates (SPEC.md 11.3)
    postings: NotRequired[list[list[Any]]]
    mentions: NotRequired[list[list[bytes]]]  # [key, its `MENTION`s] for the authors who are or were coordinators
    terms: NotRequired[list[list[Any]]]  # [agency, type, months, days until closed] for the agencies' review terms
    samples: NotRequired[list[list[Any]]]  # like "rows"; present if "samples_for" was given and understood


def _read_cursor(raw: Value, name: str) -> int:
    if type(raw) is not int or raw < 0:
        raise UsageError("{name} must be a whole number", name=name)
    return raw


class SealedRequest(NodeRequest[SealedAnswer]):
    """Get a page of the entries of kinds `readers`, `keys` and `sealed`, as they were signed."""

    op = "sealed"
    spec = RequestSpec(answered_in="sealed.sealed_rows", index=False, answers=False, no_join=AS_SIGNED)
    cursor: Annotated[int, _read_cursor] = 0  # the first arrival
    only: Sequence[int] | None = None  # the arrivals of the `sealed` entries to send; by default all
    but: Sequence[bytes] = ()  # the compartments whose `sealed` entries are not to be sent
    ids: Sequence[bytes] = ()  # with `only`: further entries to send
    # With `only`: add "samples", with an entry under each key in use, and one by this author if they used it.
    samples_for: bytes | None = None
    # Send nothing but the `sealed` entries of these compartments, each as [arrival, id, author, space, body].
    bodies_of: Sequence[bytes] = ()


class ListChange(TypedDict):
    """The last change by which somebody put the officer on a list of readers, or took them off it."""

    list: str
    added: bool
    author: Author
    arrival: int


class CrossedListChange(TypedDict):
    """A reader whom one person added to a list while another removed them."""

    list: str
    reader: str
    added_by: Author
    removed_by: Author


class UnreadForAnswer(TypedDict):
    """Only "arrivals" is present if the node holds no sealed entries."""

    arrivals: list[int]
    has_records: NotRequired[bool]  # not all of them are the readings and receipts that nodes sign
    count: NotRequired[int]  # of the arrivals, even with "brief"
    awaited: NotRequired[KeysAwaited | None]
    lists: NotRequired[list[ListChange]]
    crossed_lists: NotRequired[list[CrossedListChange]]
    keyless: NotRequired[list[int]]  # arrivals of entries for the officer or the node that neither can open yet
    # These two answer "about". They are absent if the node has not looked at all of its sealed entries yet.
    threads: NotRequired[list[bytes]]  # the decrypted entries of those records, and of the alerts related to them
    spaces: NotRequired[list[bytes]]  # the compartments that have entries which only the key may open


class UnreadForRequest(NodeRequest[UnreadForAnswer]):
    """Ask which sealed entries the node cannot read and an officer's key may."""

    op = "unread_for"
    spec = RequestSpec(action=True, no_join=NO_RECORDS)
    key: bytes | None
    brief: bool = False  # one of the arrivals is enough
    about: Sequence[bytes] = ()  # the ids of sealed records or steps


class SealedStateAnswer(TypedDict):
    basis: bytes  # when this changes, discard what was opened
    progress: list[int]  # when this changes, more has arrived


class SealedStateRequest(NodeRequest[SealedStateAnswer]):
    """Ask a running node whether a cache of opened entries is still valid."""

    op = "sealed_state"
    spec = RequestSpec(action=True, no_join=NO_RECORDS)
