"""The request for the records that arrived or changed lately."""

from collections.abc import Sequence
from typing import Final, NotRequired, TypedDict

from node.api.arguments import AnyText
from node.api.calls.rows import Author, EntryView, Fields, FieldValue, SealedCoverage, SummaryRow
from node.api.request import NodeRequest
from node.api.table import Joins, RequestSpec

IMPORTED_ROWS_MIN: Final = 4  # from this many on, a screen may show the rows of one imported file as one line
ANSWER_STEPS: Final = ("reply", "refuse", "delay")  # the steps that count as an answer to a request for information


class NewsStep(EntryView):
    given: NotRequired[Fields]  # for a step that takes an exhibit: the fields of the step that gave it


class NewsRow(SummaryRow):
    """A record that is new, or that has new steps by other people than the caller."""

    kind: str
    arrival: int  # of its latest entry
    to: list[str]
    new: bool  # the record itself is new
    for_us: bool  # it is addressed to the caller's unit
    ours: bool  # the caller's unit wrote it
    mine: bool  # the caller wrote it
    message: str  # the whole text of an alert or a question
    happened: FieldValue  # when the event took place
    steps: list[NewsStep]
    people: list[str]  # the persons and phone numbers in it
    import_file: FieldValue
    narrative: NotRequired[FieldValue]  # of an intelligence report or a sealed record
    report_no: NotRequired[FieldValue]  # of an intelligence report
    vehicles: NotRequired[FieldValue]  # of an intelligence report
    alert_kind: NotRequired[FieldValue]
    alert_status: NotRequired[FieldValue]
    precedence: NotRequired[FieldValue]
    rfi_kind: NotRequired[str]  # of a request: these two are "kind" and "officer" in `RfiRow`
    officer: NotRequired[str]
    owed: NotRequired[bool]  # in a brief answer: the caller's unit must acknowledge or answer this new record


class NewsGroup(TypedDict):
    """Records of one kind that a brief answer counts instead of listing them.

    A marked record counts only by its type and author.
    """

    type: str
    author: Author
    cause: str  # "retracted", "expired" or ""
    import_file: str  # "" for records that were not imported, and for those on which somebody has written
    owed: bool  # the caller's unit must acknowledge or answer them
    new: NotRequired[bool]  # the records themselves are new, and not only steps on them
    count: int


class LostStepsRow(TypedDict):
    """Another agency's record that was closed or erased, and the caller's steps with it."""

    id: str
    short: str
    state: str
    steps: int
    author: Author


class NewsPage(SealedCoverage):
    """The news after one arrival."""

    rows: list[NewsRow]  # the latest arrival first
    start: int  # the arrival after which the news begins
    now_ms: int
    more: bool  # the list was cut
    total: int  # how many records have news
    groups: NotRequired[list[NewsGroup]]  # only in a brief answer
    sealed: int  # how many entries other people have sealed since, for anybody
    closed: int  # the same count among the arrivals in the request's `closed`


class NewsAnswer(NewsPage):
    cursor: int  # pass this as `after` the next time
    lost_steps: list[LostStepsRow]


class NewsRequest(NodeRequest[NewsAnswer]):
    """List the records that arrived or got new steps. It uses arrival order: old entries may arrive late."""

    op = "news"
    spec = RequestSpec("rows", answered_in="news.news", join="news", joins=Joins.NEW_STEPS)
    after: int | None = None  # an arrival
    since: AnyText | None = None  # a time as in a query, such as "24h"; it takes precedence over `after`
    by: bytes | None = None  # the caller's key
    limit: int | None = None  # rows that concern the caller are listed beyond it
    brief: bool = False  # count all other records in "groups"
    also: Sequence[bytes] = ()  # with `brief`: list these records instead of counting them
    author: bytes | None = None  # with `brief`: leave out the new records of all other keys
    closed: Sequence[int] = ()  # arrivals of sealed entries that are to be counted
