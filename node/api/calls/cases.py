"""The request for the cases that are being handed over, or have been."""

from collections.abc import Sequence

from node.api.arguments import AnyText
from node.api.calls.rows import SealedCoverage, SummaryRow
from node.api.request import NodeRequest
from node.api.table import RequestSpec


class TransferredCaseRow(SummaryRow):
    """A case that has a "handover"."""

    reasons: dict[str, str]  # what the steps of its handover say, by their ids


class TransfersAnswer(SealedCoverage):
    rows: list[TransferredCaseRow]  # the newest first


class TransfersRequest(NodeRequest[TransfersAnswer]):
    """List the cases that an agency has transferred or was offered, and its own that continue an erased one."""

    op = "transfers"
    spec = RequestSpec("rows", answered_in="news.transfers", join="rows")
    agency: AnyText = ""
    only: Sequence[bytes] = ()  # list these cases instead
