"""The rows that several answers share.

Without a purpose, the row of a marked record is masked (`node/api/masking.py`). It keeps its keys, but its content is
blanked: a text becomes "", a list or map becomes empty, and a number or flag becomes None. The types allow for that.
"""

from typing import Any, Final, NotRequired, TypedDict

type FieldValue = Any  # the value of a record's own field: any program may have written it, so check it before use
type Fields = dict[str, FieldValue]
type SentenceParts = (
    str | list[Any]
)  # a sentence that can still be translated: see `keys.translatable.deserialize_message`
type SignedRow = list[bytes | None]  # an entry as it was signed: header, signature, and body (None if it is not here)

REMARK_STEPS: Final = frozenset({"reply", "refuse", "delay", "comment", "ack", "sighting"})  # a match's "remarks"


class Author(TypedDict):
    """The owner of a key. For a key without a certificate, the rank is "uncertified" and the names are empty."""

    key: str
    name: str
    agency: str
    unit: str  # the unit that the key speaks for
    rank: str
    claims: NotRequired[str]  # a unit in its certificate that belongs to another agency


class Authored(TypedDict):
    """Any row that names its author."""

    author: Author


class SilentNode(TypedDict):
    """A node that cannot be reached now, so its latest entries may be missing here."""

    name: str
    unit: str
    heard_ms: int | None  # None: never


class Maskable(TypedDict):
    """A row that shows the content of one record, unless it is masked."""

    marked: str  # the record's handling mark; "" if it has none
    masked: NotRequired[bool]
    retracted: NotRequired[str | None]  # the reason, if the record was retracted


class RelatedAlert(Maskable):
    """An alert that cancels or updates another, or that is cancelled or updated."""

    id: str
    short: str
    time_ms: int
    author: Author
    to: list[str]
    relation: str  # "cancels", "updates" or ""
    text: str
    targets: NotRequired[list[str]]  # only in "follows"
    binding: NotRequired[bool]  # only in "followed_by": it is from the agency that raised the earlier alert
    order_ms: NotRequired[int]  # only in "followed_by": its time, but never before the alert that it names
    updates_left_out: NotRequired[int]  # only in "followed_by": it lacks so many updates, which were replaced in turn
    sealed: NotRequired[bool]
    is_ended_by_writer: NotRequired[bool]  # only in "follows": whoever wrote the later alert has ended this one


class AlertEndRow(TypedDict):
    """The step that ends an alert. It has no text, and everybody who has the alert may know of it."""

    id: str
    short: str
    cause: str  # "cancelled" or "replaced"
    time_ms: int
    author: Author


class TransferAnswerRow(TypedDict):
    """A step that answers the transfer of a case, by somebody who may."""

    id: str
    time_ms: int
    author: Author
    step: str  # "takeover", "reject" or "recall"
    case: str  # of a takeover: the id of the case that continues this one
    cause: str  # why that case does not stand, such as "retracted", "erased" or "void"
    counts: bool  # False for a takeover that is void


class TransferRow(TypedDict):
    """A step by which a case's agency has offered it to a unit."""

    id: str
    time_ms: int
    author: Author
    to: str
    # "waiting", "taken", "rejected" or "recalled"; "lapsed" if it was taken and no continuing case stands; "needless"
    # if it has no answer, but the case is retracted or was taken by another transfer.
    state: str
    takers: list[list[str]]  # the agency and unit of those who may take it; the unit is "" for officers without one
    answers: list[TransferAnswerRow]
    obstacle: NotRequired[str]  # while it waits: "no_officers" or "cannot_read"


class ContinuedCase(TypedDict):
    id: str
    cause: str  # "erased", "closed" or "void", if it is
    is_retracted: NotRequired[bool]


class CaseHandoverRow(TypedDict):
    """Where the handover of a case stands (SPEC.md 11.7). It has no text, and a masked row has it too."""

    transfers: list[TransferRow]  # the oldest first
    continued_by: list[str]  # the ids of the continuing cases that stand. With any, this case is handed over
    continues: NotRequired[ContinuedCase]  # the earlier case


class StopRow(TypedDict):
    """A sighting that reports a stop, and is not withdrawn."""

    id: str
    author: Author
    time_ms: int  # of the stop
    target: str
    place: str
    has_other_targets: bool


class Validity(TypedDict, total=False):
    """Whether a record is still in force (SPEC.md 11.2). While it simply is, none of these keys is present."""

    ended_ms: int  # when it expired
    lapsed_ms: int  # of an alert: since when searches leave it out, because its review is overdue
    retracted: str | None  # the reason
    followed_by: list[RelatedAlert]  # later alerts that cancel or update it, the decisive one first
    follows: list[RelatedAlert]  # the alerts that it cancels or updates
    end: AlertEndRow
    crossed: str  # a change that another officer may not have seen: see `ledger/search/crossed_ends.py`
    rivals: list[str]  # other updates of the same alert, which are in force too
    unattended: bool  # an alert is in force or has lapsed, and its agency was removed or can no longer read it
    handover: CaseHandoverRow  # of a case that was ever transferred, or that continues another
    stops: list[StopRow]  # only in a search and on the board of alerts: the latest stop of each target of its chain


class ReaderRow(TypedDict):
    """An agency, unit or person that may read a sealed record."""

    reader: str
    people: list[str]
    list: NotRequired[str]  # the named list that makes it a reader
    told_by: NotRequired[Author]  # who shared the record with it later
    told_ms: NotRequired[int]


class FormerReader(Author):
    ended: bool  # the key was revoked or is forked


class SealedAccess(TypedDict):
    """Who may read a sealed entry, and who defined its compartment when."""

    readers: list[ReaderRow]
    since_ms: int | None
    author: Author | None
    former: NotRequired[list[FormerReader]]  # they are no longer readers, but they hold its key


class RecordRow(Validity):
    """What every row about one entry or record has. It is also a `Maskable`."""

    id: str
    short: str  # the shortest unambiguous beginning of the id
    type: str  # of the record or step; "" for most other entries
    author: Author
    time_ms: int
    marked: str
    masked: NotRequired[bool]
    sealed: NotRequired[bool | SealedAccess | None]  # it was decrypted; only "show" says who its readers are


class SummaryRow(RecordRow):
    """A record in a list."""

    summary: str


class ResultSummary(TypedDict):
    """What a laboratory has found in an exhibit, as programs and tables get it."""

    id: str
    time_ms: int
    author: Author
    substance: FieldValue  # "no_drug" if it has found none
    purity_pct: FieldValue
    net_mass_g: FieldValue  # what is left
    used_g: FieldValue
    report_no: FieldValue
    has_held: bool  # the author's unit has held the exhibit
    is_withdrawn: bool


class UncountedStep(TypedDict):
    """A step that this node holds, and that counts for nothing."""

    short: str
    time_ms: int
    step: str
    author: Author
    status: str  # "void", "disputed" or "uncertified"; of a proof, also a reason of `ledger/proof/selection.py`


class StepCaveat(TypedDict):
    """Why a step must not be taken at face value. Only the steps that are listed with their record say so."""

    id: str
    # "changed_since": it acknowledges or answers other content than the record has now.
    # "withdrawn": it is a statement or a file that was taken back.
    # "replaced": it is an answer that its unit has replaced by a refusal or a delay.
    # "completes_nothing": it takes an exhibit, but is not the addressee's first take.
    # "given_twice", "not_held": it gives an exhibit that its unit has also given to another, or has never held.
    # "reclaimed": it gave an exhibit for another unit, which has undone that.
    # "order_open": it gives an exhibit, and its position among the handovers is not certain.
    # "no_effect": it ends an alert, or reclaims an exhibit or calls off its handover, but its writer had no right to.
    # "taken_anyway": it withdraws or declines a handover that was completed all the same.
    caveat: NotRequired[str]
    compared: NotRequired[Fields]  # as in `StatementRow`
    last_recorded: NotRequired[Fields]  # of a step that gives an exhibit; see `CustodyMove`
    maybe_recorded: NotRequired[dict[str, list[str]]]  # likewise
    replaces: NotRequired[Fields]  # of an open proposal; see `ProposedChange`


class EntryView(RecordRow, StepCaveat):
    """One entry of a log."""

    kind: str
    seq: int
    refs: list[str]
    status: str  # "ok", or why it does not count or cannot be read
    fields: Fields
    header_ms: NotRequired[int]  # the date in its header, if that differs from "time_ms"
    record: NotRequired[str]  # for a step: the record that it is on
    note: NotRequired[str]  # for an entry without fields: an English sentence about it
    told: NotRequired[SentenceParts | None]  # the same sentence, for translation
    sighting_count: NotRequired[int]  # added by a story: this sighting is the last of so many from one post
    is_of_drill: NotRequired[bool]  # likewise: its alert is only an exercise or a test


class FieldVersion(TypedDict):
    """A value of a field, and the operation that set it."""

    op: str
    short: str
    author: Author
    time_ms: int
    value: NotRequired[FieldValue]
    removed: NotRequired[bool]  # the operation removed the field


class ProposedChange(FieldVersion):
    """An amendment by another agency that the record's own agency has not accepted yet."""

    set: Fields
    # Those fields without the proposal: a list or map as its writer saw it, and any other value as it is now.
    replaces: NotRequired[Fields]
    edition: NotRequired[str]  # in a list of conflicts: the change to many records to which it belongs


class LinkRow(TypedDict):
    """A link from a record to another."""

    relation: str
    to: str
    by: list[str]  # the agencies that added it
    ended: NotRequired[str]  # "erased", "closed" or "void", if the other record is
    sealed: NotRequired[bool]


class OverlappingOperation(TypedDict):
    """Another unit's operation in the same place at the same time."""

    id: str
    short: str
    lead_unit: str
    author: NotRequired[Author]


class KeysAwaited(TypedDict):
    """How many sealed entries a reader cannot open yet, and who can provide their keys."""

    count: int
    helpers: list[str]  # nodes, which provide them without being asked
    people: list[str]


class SealedCoverage(TypedDict, total=False):
    """What an answer says about the sealed entries that it could not include. Absent if there are no sealed entries."""

    sealed_unread: int  # how many nobody here can read
    keys_awaited: KeysAwaited
    must_run: bool  # the node's key has a passphrase, so only the running node opens them


class StoreDamage(TypedDict):
    """The note that a part of the node's store cannot be read."""

    skipped: int  # entries that the search index lacks for that reason; 0 if they were indexed before the damage


class UnloggedRecords(TypedDict):
    """The node ignored a request's purpose, because its disk has no room to log the reading."""

    count: int  # marked records that the answer leaves out or masks


class WithheldTexts(TypedDict):
    """Entries that count have arrived without their texts, as those in an invitation do."""

    authors: list[str]


class WrongClock(TypedDict):
    """The note that the ledger or the linked nodes contradict the clock by which an answer was computed."""

    now_ms: int


class HeldLog(Author):
    """The owner of a log of which this node takes no more entries, for lack of space."""

    stored_bytes: int  # what the log takes here


class IncomingEntries(TypedDict):
    """The progress of a long download from other nodes."""

    here: int
    entries: int  # still to come
    seconds: int | None  # the estimated time left
    linked: bool
    only_node_logs: NotRequired[bool]  # people's logs are here. The answer is still incomplete


class BoardRow(SummaryRow):
    """What the rows of all boards have."""

    to: list[str]
    for_us: bool  # it is addressed to this node's unit
    conflicts: int | None  # how many fields have several values
    uncounted: NotRequired[list[UncountedStep]]  # only if there are any; those that answer a handover are in its move


class BoardAnswer(SealedCoverage):
    """What the answers of all boards have besides their rows."""

    total: int  # there may be more records than rows
    not_heard: list[SilentNode]
    open_unlisted: NotRequired[int]  # of a short list: how many of the records without a row still need attention


class UnauthorisedStep(TypedDict):
    """A step written in a unit's name by somebody who may not speak for it."""

    short: str
    time_ms: int
    step: str
    author: Author
