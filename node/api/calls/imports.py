"""Requests that serve the import of bundles and tables, and the exchange by USB stick."""

from collections.abc import Sequence
from typing import Annotated, TypedDict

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
        raise LocalError('an import names its file in "path"')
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


class ImportedByOldVersionRequest(NodeRequest[bool]):
    """Ask whether version 0.1 may have imported any record here."""

    op = "imported_by_0_1"


class StickRequest(NodeRequest[None]):
    """Tell the node what other nodes have reported on a stick. Both lists are pairs of a key and a big-endian u64."""

    op = "stick"
    heard: bytes | None  # when each node was last heard, in ms
    held: bytes | None  # how many entries of each log another node holds
    met: bool = False  # the node has caught up and may sign; it answers once its receipts are written


class StickKeyRequest(NodeRequest[bytes | None]):
    """Have the running node use its key for a stick. Give one of the two arguments, 32 bytes each."""

    op = "stick_key"
    ephemeral: bytes | None = None  # get the pad of the node's box for this ephemeral key; None if it is unusable
    digest: bytes | None = None  # get the node's signature on the report with this digest
