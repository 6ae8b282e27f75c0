"""Answers the requests about checkpoints and receipts, from `node/requests/core/checkpoints.py`."""

from node.api.calls.checkpoints import CheckpointRequest, CheckpointsRequest, ReceiptsRequest
from node.requests.core.sources import Handlers

HANDLERS: Handlers = [
    CheckpointsRequest.answered_by(lambda sources, _: sources.checkpoints.status()["nodes"]),
    CheckpointRequest.answered_by(lambda sources, request: sources.checkpoints.show_checkpoint(request)),
    ReceiptsRequest.answered_by(lambda sources, request: sources.checkpoints.list_receipts(request)),
]
