"""Requests that add entries to a node, and that ask whether they have left it."""

from collections.abc import Mapping, Sequence
from typing import Annotated, NotRequired, Self, TypedDict

from keys.errors import FormatError
from node.api.calls.rows import SilentNode
from node.api.request import NodeRequest
from node.api.table import AS_SIGNED, NO_RECORDS, RequestSpec
from protocol.codec import Value


class ClockDoubt(TypedDict):
    """A reason to distrust a clock: see `ledger.entries.clock_check.ClockWarning`."""

    why: str
    known_ms: int
    wrong: bool  # ask a person before anything is signed


class PrepareAnswer(TypedDict):
    """Where the next entry of a log goes."""

    network_id: bytes
    seq: int
    prev: bytes | None
    time_ms_min: int
    name: str  # of the key's owner
    acts: list[bytes]  # that the entry should refer to
    certificate: NotRequired[bytes | None]  # that each record and step should refer to
    whole: bool  # this node has everything that another node holds
    awaited: str  # why to wait, if this node is still getting a lost store back
    clock: ClockDoubt | None


def _read_public_key(raw: Value, _name: str) -> bytes:
    if not isinstance(raw, bytes) or len(raw) != 32:
        raise FormatError('"key" must be a public key of 32 bytes')
    return raw


class PrepareRequest(NodeRequest[PrepareAnswer]):
    """Ask where a key's next entry goes. The node raises AdmissionError if the key may not write this kind."""

    op = "prepare"
    spec = RequestSpec(answered_in="writing.next_entry", index=False, answers=False, long=False, no_join=NO_RECORDS)
    key: Annotated[bytes, _read_public_key]
    kind: Annotated[str, lambda raw, _name: str(raw)] = "record"
    can: Sequence[str] = ()  # the capabilities that every node must have to read the entry correctly
    now_ms: int | None = None  # the clock that the caller will sign by; by default the node's


class StoredRequest(NodeRequest[bool]):
    """Ask whether the node's store has an entry. Unlike "prepare", this is answered for a key that may not write."""

    op = "stored"
    spec = RequestSpec(answered_in="writing.next_entry", index=False, answers=False, long=False, no_join=AS_SIGNED)
    id: bytes


class SubmitAnswer(TypedDict):
    admitted: int
    duplicates: int


class SubmitRequest(NodeRequest[SubmitAnswer]):
    """Hand in signed entries of one log. The node answers once they are durable."""

    op = "submit"
    spec = RequestSpec(action=True, no_join=NO_RECORDS)
    key: bytes
    seq: int  # of the first row
    prev: bytes | None  # the id of the entry before it
    rows: Sequence[bytes]

    @classmethod
    def parse(cls, raw: Mapping[str, Value]) -> Self:
        """Check the shape of a submitted run; admission checks its content. Raises FormatError."""
        match raw:
            case {"key": bytes() as key, "seq": int() as seq, "prev": None | bytes(), "rows": [*rows]} if rows:
                if len(key) != 32 or seq < 0 or not all(isinstance(row, bytes) for row in rows):
                    raise FormatError("a submitted run must have a 32-byte key, a seq, and rows of bytes")
                return super().parse(raw)
            case _:
                raise FormatError('a submitted run must be {"key", "seq", "prev", "rows"}')

    def fields(self) -> dict[str, Value]:
        """Return the arguments. "prev" is sent even if it is None, as it is for the first entry of a log."""
        return super().fields() | {"prev": self.prev}


class LinkedNode(TypedDict):
    name: str
    unit: str
    agency: str
    holds: bool  # it has confirmed the entry that was asked about


class UnsentEntryRow(TypedDict):
    short: str
    kind: str
    type: str


class SentAnswer(TypedDict):
    unsent: int  # entries that were written here and that no other node has confirmed
    first: NotRequired[list[UnsentEntryRow]]  # the oldest of them, if they were asked for
    linked: list[LinkedNode]
    not_heard: list[SilentNode]
    unit: str  # this node's
    # Only from a running node:
    offline: NotRequired[bool]
    sealed: NotRequired[bool]  # the entry that was asked about is sealed


class SentRequest(NodeRequest[SentAnswer]):
    """Ask what waits to be sent, and which linked nodes hold an entry."""

    op = "sent"
    spec = RequestSpec(action=True, no_join=NO_RECORDS)
    id: bytes | None = None
    named: bool = False  # list the oldest unsent entries
