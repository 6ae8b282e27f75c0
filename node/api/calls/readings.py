"""Requests that list and log who reads marked records (SPEC.md 12).

Any request with a purpose may also carry "officer" and "sign". The node then answers with a `SignatureWanted` and
holds the real answer back: see `node/api/signed_reading.py`. The client's wrapper of `Node` does that exchange, so
only the two requests here that take part in it directly declare it.
"""

from collections.abc import Sequence
from typing import Any, NotRequired, TypedDict

from node.api.arguments import AnyText, MatchLimit
from node.api.calls.rows import Author, SealedCoverage
from node.api.request import NodeRequest
from node.api.table import NO_RECORDS, RequestSpec


class RecordReference(TypedDict):
    id: str
    short: str


class ReadingRow(TypedDict):
    """One reading of marked records."""

    time_ms: int
    officer: Author | None
    user: str  # the account on the node's machine
    why: str
    command: str
    records: list[RecordReference]  # empty for a search that found nothing
    signed: bool  # by the officer
    # Only for a bundle or a copy of the ledger, which may have held more than `records`:
    held_up_to_ms: NotRequired[int]  # each record whose header is not dated later
    may_have_held: NotRequired[bool]  # the record that was asked about, which it does not name
    count: NotRequired[int]  # if the row stands for several
    first_ms: NotRequired[int]  # when the first of those was made


class LoggedReading(ReadingRow):
    """A reading that has become an entry."""

    id: str
    short: str
    node: Author
    status: str
    sealed: NotRequired[bool]


class ConsultationsAnswer(SealedCoverage):
    rows: list[LoggedReading]  # newest first
    pending: list[ReadingRow]  # in this node's journal, and not entries yet; the latest, oldest first
    pending_total: NotRequired[int]  # if those are not all
    total: int
    is_known: NotRequired[bool]  # with `about`: it names an entry or a key


class ConsultationsRequest(NodeRequest[ConsultationsAnswer]):
    """List who has read marked records."""

    op = "consultations"
    spec = RequestSpec(
        answered_in="auditing.consultations", patient=True, reads_journal=True, join="rows", lists_node_entries=True
    )
    about: AnyText | None = None  # the first digits of a record's id, an officer or an account
    keys: Sequence[bytes] = ()  # in place of `about`: exactly these officers
    since: AnyText | None = None  # a time as in a query
    until: AnyText | None = None
    limit: MatchLimit = 100
    groups_exports: bool = False  # the latest of a node's repeated exports stands for all of them


class ReadingStatement(TypedDict):
    """What an officer signs before being shown marked records."""

    network_id: bytes
    node: bytes
    read: bytes  # a Merkle root over the records
    time_ms: int


class SignatureWanted(TypedDict):
    to_sign: ReadingStatement
    cursor: NotRequired[int]  # of the answer that is held back, if it has one


class ConsultRequest(NodeRequest[int | SignatureWanted]):
    """Log a reading by a command that reads the store itself. The answer is how many of the records are here.

    Without anything to log, it only fails if a reading could not be logged now.
    """

    op = "consult"
    spec = RequestSpec(answered_in="auditing.consultations", answers=False, long=False, no_join=NO_RECORDS)
    records: Sequence[bytes]
    searched: bool = False  # log it even if none of them is here
    is_private: bool = False  # as in a search
    is_export: bool = False  # they leave in a bundle or a backup, which must work on a nearly full disk too
    officer: bytes | None = None
    sign: bool = False  # the officer will sign the reading


class SignedAnswer(TypedDict):
    answer: Any  # the answer that was held back, of whichever request
    read: list[list[Any]]  # [salt, ids of records] for each part of the reading


class SignedRequest(NodeRequest[SignedAnswer]):
    """Send the signature for a `ReadingStatement`, and get the answer that was held back for it."""

    op = "signed"
    spec = RequestSpec(
        answered_in="auditing.consultations",
        index=False,
        answers=False,
        long=False,
        releases=True,
        writes_journal=True,
        gives_receipt=True,
        no_join=NO_RECORDS,
    )
    time_ms: int
    signature: bytes


class EndReadingRequest(NodeRequest[None]):
    """Say that no further request will have this `reading`, so that the node writes it into its log without delay."""

    op = "end_reading"
    spec = RequestSpec(
        answered_in="auditing.consultations",
        index=False,
        answers=False,
        long=False,
        writes_journal=True,
        no_join=NO_RECORDS,
    )
