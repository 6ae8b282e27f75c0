"""Requests to a running node about attached files."""

from typing import NotRequired, TypedDict

from node.api.request import NodeRequest
from node.api.table import NO_RECORDS, RequestSpec


class FetchAnswer(TypedDict):
    missing: int  # chunks; while the list of chunks is missing, it is the only one that is counted
    chunks: int
    rate: NotRequired[int]  # bytes a second


class FetchRequest(NodeRequest[FetchAnswer]):
    """Have the node download a file from its peers, and get the progress."""

    op = "fetch"
    spec = RequestSpec(action=True, no_join=NO_RECORDS)
    chunks: bytes  # the hash of the file's list of chunks


class ChunkRequest(NodeRequest[bytes | None]):
    """Store a chunk and get its hash, or get a chunk by its hash (None if it is not here).

    This is for accounts that cannot read the node's folder.
    """

    op = "chunk"
    spec = RequestSpec(action=True, no_join=NO_RECORDS)
    content: bytes | None = None  # to store
    chunk: bytes | None = None  # the hash of the chunk to get
    pin: bool = False  # that chunk is the list of a sealed file that is being attached
    step: bytes | None = None  # the id of the step that has attached that file
