"""The request by which a command learns whether the running node was restarted since an upgrade."""

from typing import TypedDict

from node.api.request import NodeRequest
from node.api.table import NO_RECORDS, RequestSpec


class ProgramAnswer(TypedDict):
    replaced: bool  # its files have changed since it started, as in an upgrade within one release


class ProgramRequest(NodeRequest[ProgramAnswer]):
    """Ask a running node whether it still runs the installed program."""

    op = "program"
    spec = RequestSpec(action=True, no_join=NO_RECORDS)
