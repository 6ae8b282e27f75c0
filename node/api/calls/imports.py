"""Requests that serve the import of bundles and tables, and the exchange by USB stick."""

from collections.abc import Sequence
from typing import Annotated, Literal, NotRequired, TypedDict

from keys.errors import LocalError
from node.api.arguments import AnyText
from node.api.request import NodeRequest
from protocol.codec import Value


class ImportAnswer(TypedDict):
    """How many entries of a bundle had each outcome."""

    admitted: int
    duplicates: int
    set_aside: dict[str, int]  # by reason
    forks: int
    diverged: int  # logs
    bodies: int  # that arrived for entries that were here without them


def _read_path(raw: Value, _name: str) -> str:
    if not isinstance(raw, str):
        raise LocalError('an import must give its file in "path"')
    return raw


class ImportRequest(NodeRequest[ImportAnswer]):
    """Admit the bundle in a file, wholly or not at all."""

    op = "import"
    path: Annotated[str, _read_path]


class ImportedRequest(NodeRequest[list[str]]):
    """Ask which rows of a table were imported already. Marked records count only if a purpose is given."""

    op = "imported"
    ids: Sequence[str] = ()  # import ids; one of 64 hexadecimal digits is a record's own id
    file: str | None = None  # instead, list the ids of the records that were imported from this file
    agency: AnyText | None = None  # only this agency's records


RecordStatus = Literal["stands", "retracted", "undone", "closed", "erased", "sealed"]


class ImportedRecordRow(TypedDict):
    """A record that an import wrote. "undone": an import retracted it. "sealed": only its readers can tell more."""

    record: bytes
    status: RecordStatus
    import_id: NotRequired[str]  # if it was found by that
    is_absent: NotRequired[bool]  # it is retracted only because its source had lost its row
    is_untouched: NotRequired[bool]  # no step has changed it, so a step on it has nothing to replace
    has_void_retraction: NotRequired[bool]  # for `voided_source`: the last step that retracted or restored it is void
    copy_of: NotRequired[bytes]  # for `copies_of`: the void record


class ImportedRecordsRequest(NodeRequest[list[ImportedRecordRow]]):
    """Ask what has become of imported records. Those that are not here or do not count are left out.

    Marked records are found by an import id only if a purpose is given.
    """

    op = "imported_records"
    records: Sequence[bytes] = ()
    ids: Sequence[str] = ()  # import ids
    agency: AnyText | None = None  # whose records these ids may find
    voided_source: AnyText | None = None  # also find this source's records that have a void correction or retraction
    voided_type: AnyText | None = None  # only those of this type
    copies_of: Sequence[bytes] = ()  # also find the records that have the import id of a void one among these


class RowNoteRow(TypedDict):
    at: int  # the index of the row's id in the request
    record: bytes
    is_same: bool | None  # its content is as it was last imported; None if that is not known
    is_same_source: bool | None  # None if it came from no source


class AlikeRecords(TypedDict):
    digest: bytes
    records: list[bytes]


class OriginRow(TypedDict):
    handle: int
    record: bytes


class ImportProtection(TypedDict):
    """How all rows of an import were protected, whatever each said itself."""

    is_sealed: bool
    mark: str


class ImportNotesAnswer(TypedDict):
    is_empty: bool  # nothing was ever noted at this node
    has_sealed: bool  # some notes are about sealed records
    notes: list[RowNoteRow]
    alike: list[AlikeRecords]  # for the digests of rows that are not noted with that digest
    origin: list[OriginRow]  # a page; ask again until it is empty
    protection: NotRequired[ImportProtection]  # of the last import of `protection_of`, if that is noted


class ImportNotesRequest(NodeRequest[ImportNotesAnswer]):
    """Look up what this node has noted about imported rows. All ids and digests are hashes of 16 bytes."""

    op = "import_notes"
    ids: Sequence[bytes] = ()
    digests: Sequence[bytes] = ()  # of the content of each of those rows
    source: bytes | None = None
    origin: bytes | None = None  # list the rows that this source or sheet had
    after: int = 0  # the last handle of the page before
    protection_of: bytes | None = None  # a source or a sheet


class NoteImportsRequest(NodeRequest[None]):
    """Note durably which rows become which records. A client does so before it submits those records."""

    op = "note_imports"
    rows: Sequence[bytes] = ()  # each is the row's id, its record's id, and its digest unless that is unknown
    origin: bytes | None = None
    source: bytes | None = None
    are_sealed: bool = False
    protection_of: bytes | None = None  # a source or a sheet that is now imported with `are_sealed` and `mark`
    mark: str = ""
    detach: Sequence[int] = ()  # the handles of rows that their origin no longer has
    supersede: Sequence[int] = ()  # likewise, and their records now say something else
    records: Sequence[bytes] = ()  # unsealed records that are about to be erased; they say which rows they came from


class ImportedByOldVersionRequest(NodeRequest[bool]):
    """Ask whether version 0.1 may have imported any record here."""

    op = "imported_by_0_1"


class StickRequest(NodeRequest[None]):
    """Tell the node what other nodes have reported on a stick. Both lists are pairs of a key and a big-endian u64."""

    op = "stick"
    heard: bytes | None  # when each node was last heard, in ms
    held: bytes | None  # how many entries of each log another node holds
    whole: Sequence[bytes] = ()  # the nodes of whose report this one now holds all that it would take
    met: bool = False  # the node has caught up and may sign; it answers once its receipts are written


class StickKeyRequest(NodeRequest[bytes | None]):
    """Have the running node use its key for a stick. Give one of the two arguments, 32 bytes each."""

    op = "stick_key"
    ephemeral: bytes | None = None  # get the pad of the node's box for this ephemeral key; None if it is unusable
    digest: bytes | None = None  # get the node's signature on the report with this digest
