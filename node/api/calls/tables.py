"""Requests that serve the import of bundles and tables, and the exchange by USB stick."""

from collections.abc import Sequence
from typing import Annotated, Literal, NotRequired, Required, TypedDict

from keys.errors import LocalError
from node.api.arguments import AnyText
from node.api.calls.rows import Fields, FieldValue
from node.api.request import NodeRequest
from node.api.table import NO_RECORDS, WRITER_DECRYPTS, RequestSpec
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
    spec = RequestSpec(action=True, operating=True, file_argument="path", no_join=NO_RECORDS)
    path: Annotated[str, _read_path]


# "absent": it is retracted because its row was gone. "undone": its edition was. "sealed": only its readers can tell.
type RecordStatus = Literal["stands", "retracted", "absent", "undone", "closed", "erased", "sealed"]


class ImportedRecordRow(TypedDict, total=False):
    """A record that an import wrote. One whose text cannot be read has only the first two keys."""

    record: Required[bytes]
    status: Required[RecordStatus]
    type: str
    time_ms: int
    is_marked: bool
    is_touched: bool  # steps have changed it, so that a new step has something to replace
    is_edited: bool  # an officer has corrected it, so its content is not what was imported
    edition: str
    register: str
    has_source: bool  # otherwise that name is only the file's
    is_named: bool  # somebody has given the register that name
    key: str
    digest: bytes  # the `row_digest` of its present content
    handling: FieldValue
    tags: list[str]
    fields: Fields  # only on request
    has_remarks: bool  # a comment or a file; only on request


class ImportedRowsRequest(NodeRequest[list[ImportedRecordRow]]):
    """Ask what has become of imported records. Those that are not here or do not count are left out.

    So are marked records, unless a purpose is given.
    """

    op = "imported_rows"
    spec = RequestSpec(answered_in="tables", whole=True, answers=False, no_join=WRITER_DECRYPTS)
    records: Sequence[bytes] = ()
    digests: Sequence[bytes] = ()  # also find the records that have, or were signed with, such a `row_digest`
    with_fields: bool = False
    with_remarks: bool = False


class RegisterRow(TypedDict):
    key: int  # see `register_key`
    size: int  # its unretracted records
    records: list[bytes]


class RegistersRequest(NodeRequest[list[RegisterRow]]):
    """List an agency's registers of one type, the latest first."""

    op = "registers"
    spec = RequestSpec(answered_in="tables", whole=True, answers=False, no_join=WRITER_DECRYPTS)
    agency: AnyText
    type: AnyText
    whole: Sequence[int] = ()  # these come with all their records, the latest first; if none, the latest get a few


class EditionRow(TypedDict):
    """What one import has signed."""

    edition: str
    time_ms: int
    author: str
    file: str  # "" if all its records are marked, and no purpose is given
    step: str  # the type of its first step, if it is a change to many records
    counts: dict[str, int]  # by "new", and by the actions of `EditionStep`
    registers: list[int]  # that its records are in now
    marked_record: NotRequired[bytes]  # the one from which `file` was read, if that is marked
    entries: list[list[bytes]]  # only for `entries_of`; each is a record, and its own id or that of a step on it


class EditionsRequest(NodeRequest[list[EditionRow]]):
    """List an agency's editions, the oldest first. The file of marked records is read only if a purpose is given."""

    op = "editions"
    spec = RequestSpec(answered_in="tables", whole=True, answers=False, no_join=WRITER_DECRYPTS)
    agency: AnyText
    entries_of: AnyText | None = None  # list only this edition, with its entries


class ImportProtection(TypedDict):
    """How all rows of an import were protected, whatever each said itself."""

    is_sealed: bool
    mark: str


class RowNotesAnswer(TypedDict):
    is_empty: bool  # nothing was ever noted at this node
    has_sealed: bool  # some notes are about sealed records
    by_id: list[list[bytes]]  # each is an id that was asked about, and its record
    by_digest: list[list[bytes]]  # likewise; a digest may have several
    of_source: list[bytes]
    protection: NotRequired[ImportProtection]  # of the last import of `protection_of`, if that is noted


class RowNotesRequest(NodeRequest[RowNotesAnswer]):
    """Look up which records this node has noted for imported rows. All ids and digests are hashes of 16 bytes."""

    op = "row_notes"
    spec = RequestSpec(action=True, no_join=NO_RECORDS)
    ids: Sequence[bytes] = ()
    digests: Sequence[bytes] = ()
    source: bytes | None = None  # leave out the ids that were noted for another one
    records_of: bytes | None = None  # list the latest records of this source
    protection_of: bytes | None = None  # a register or a header


class NoteImportsRequest(NodeRequest[None]):
    """Note durably which rows become which records. A client does so before it submits those records."""

    op = "note_imports"
    spec = RequestSpec(action=True, no_join=NO_RECORDS)
    rows: Sequence[bytes] = ()  # each is the row's id, its record's id and its digest
    source: bytes | None = None
    are_sealed: bool = False
    protection_of: bytes | None = None  # a register or a header that is now imported with `are_sealed` and `mark`
    mark: str = ""
    records: Sequence[bytes] = ()  # unsealed records that are about to be erased; they say which rows they came from


class StickRequest(NodeRequest[None]):
    """Tell the node what other nodes have reported on a stick. Both lists are pairs of a key and a big-endian u64."""

    op = "stick"
    spec = RequestSpec(action=True, operating=True, no_join=NO_RECORDS)
    heard: bytes | None  # when each node was last heard, in ms
    held: bytes | None  # how many entries of each log another node holds
    whole: Sequence[bytes] = ()  # the nodes of whose report this one now holds all that it would take
    met: bool = False  # the node has caught up and may sign; it answers once its receipts are written


class StickKeyRequest(NodeRequest[bytes | None]):
    """Have the running node use its key for a stick. Give one of the two arguments, 32 bytes each."""

    op = "stick_key"
    spec = RequestSpec(action=True, operating=True, no_join=NO_RECORDS)
    ephemeral: bytes | None = None  # get the pad of the node's box for this ephemeral key; None if it is unusable
    digest: bytes | None = None  # get the node's signature on the report with this digest
