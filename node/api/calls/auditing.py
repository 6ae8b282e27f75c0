"""The questions of an auditor: who knew about something, and what was removed."""

from typing import NotRequired, TypedDict

from node.api.arguments import AnyText, MatchLimit, SoughtText, WholeNumber
from node.api.calls.readings import LoggedReading, ReadingRow
from node.api.calls.rows import Author, Maskable
from node.api.request import NodeRequest
from node.api.table import AS_SIGNED, RequestSpec


class NamingRecord(Maskable):
    """A record that names what was asked about, now or in an earlier version, or is in the chain of such an alert."""

    id: str
    short: str
    type: str
    status: str
    similar: bool | None  # it has the name in another spelling, so it may be about somebody else
    comparison: NotRequired[str]  # why it is only possibly about the person, as in a match of `find`
    named_by: NotRequired[list[str]]  # the ids of the steps that brought it, if the record was written without it
    by_chain: NotRequired[bool]  # it is listed only because updates or a cancellation connect it with such an alert
    updates: NotRequired[list[str]]  # the short ids of the listed alerts that it updates
    cancels: NotRequired[list[str]]
    ended: NotRequired[str]  # why an alert is not in force: "cancelled", "replaced", "expired" or "retracted"


class KnowledgeEvent(TypedDict):
    """Evidence that somebody had or knew one of those records."""

    time_ms: int  # by the clock of whoever signed it
    what: str  # "wrote", "received", "acknowledged" or "read"
    records: list[str]  # their short ids
    who: Author | None  # an officer or a node; None for a reading that names only an account
    how: str  # "record", a step's name, "checkpoint" (the node had it by then) or "consultation"
    entry: str | None  # the id of the evidence; None for a reading that is not an entry yet
    status: str  # of that entry
    of_end: NotRequired[bool]  # what was received is not the alert, but the step that ends it
    # Why it is no evidence that they knew what was asked about. "removed": the text that they saw had lost it again.
    # "dated_before" the step that brought it, or later and "not_shown" to have seen that step.
    doubt: NotRequired[str]
    reading: NotRequired[LoggedReading | ReadingRow]


class AgencyKnowledge(TypedDict):
    """The earliest of one agency's events that are in no doubt."""

    agency: str
    held_ms: int
    read_ms: int | None  # or wrote, or acknowledged


class KnowledgeAnswer(TypedDict):
    agencies: NotRequired[list[AgencyKnowledge]]  # of all events, the first to hold it first
    records: list[NamingRecord]
    events: list[KnowledgeEvent]  # oldest first
    total: int  # of the events
    cursor: int  # pass this to get the next events
    marked_left_out: int  # marked records that were not searched, because no purpose was given
    closed: int  # records that were not searched, because their review is overdue
    similar: int  # records that were left out, because they only have a similar number
    other_persons: NotRequired[int]  # records that were left out, because the name is somebody else's there
    before_named: NotRequired[int]  # events that were left out, because their records did not name it yet
    searched: NotRequired[int]  # marked records that were searched; the node logs and removes this key


class KnowledgeRequest(NodeRequest[KnowledgeAnswer | None]):
    """List who wrote, received, acknowledged and read the unsealed records that match `words`.

    With `record`, it is that record and those that link to it; the answer is None if there is no such record.
    An alert brings its updates and its cancellation with it.
    """

    op = "knowledge"
    spec = RequestSpec("records", answered_in="auditing.knowledge", patient=True, searches=True, no_join=AS_SIGNED)
    words: AnyText | None = None  # a query
    is_name: bool = False  # the words are one person's name
    person: SoughtText | None = None  # with `is_name`: all that is known, such as a patronymic or a date of birth
    record: AnyText | None = None  # the first digits of its id, or of the id of a step on it
    since: AnyText | None = None  # a time as in a query
    until: AnyText | None = None
    cursor: WholeNumber = 0  # how many events to skip
    limit: MatchLimit = 100


class Remover(TypedDict):
    """An order to erase, a retraction, or the act that made an entry void."""

    author: Author | None  # None: the council
    time_ms: int | None
    ground: str | None  # of an order to erase
    reason: str


class RemovedRow(Maskable):
    id: str
    short: str
    kind: str
    record: str  # for a withdrawn comment or file, the id of its record; otherwise `id`
    status: str  # "erased", "closed" (until a second key agrees), "retracted" or "void"
    author: Author
    time_ms: int  # when it was written
    removed_ms: int
    by: list[Remover]


class RemovedAnswer(TypedDict):
    rows: list[RemovedRow]  # the latest removal first
    total: int
    cursor: int  # pass this to get the next rows
    marked_left_out: int  # marked records of which it is not said whether they are retracted, for lack of a purpose
    searched: NotRequired[int]


class RemovedRequest(NodeRequest[RemovedAnswer]):
    """List the texts that were erased or closed. Steps that went with their record are not listed."""

    op = "removed"
    spec = RequestSpec("rows", answered_in="auditing.removals", patient=True, searches=True, no_join=AS_SIGNED)
    all: bool = False  # also what is retracted or void
    since: AnyText | None = None  # a time as in a query, for the time of removal
    until: AnyText | None = None
    cursor: WholeNumber = 0  # how many rows to skip
    limit: MatchLimit = 100
