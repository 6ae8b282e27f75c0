"""The request by which a command learns which program the running node is."""

from typing import TypedDict

from node.api.request import NodeRequest
from node.api.table import NO_RECORDS, RequestSpec


class ProgramAnswer(TypedDict):
    release: str
    replaced: bool  # its files have changed since it started, as in an upgrade within one release


class ProgramRequest(NodeRequest[ProgramAnswer]):
    """Ask a running node for its release."""

    op = "program"
    spec = RequestSpec(action=True, no_join=NO_RECORDS)
