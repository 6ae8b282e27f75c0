"""Released functions and methods that take a request as a plain map, where today's take a checked request."""

from collections.abc import Callable
from typing import Any

from keys.signing import SigningKey
from ledger.entries.ledger import Ledger
from ledger.search.index import Index
from node.api.arguments import Request
from node.api.calls.checkpoints import CheckpointRequest, NoteRequest, ReceiptsRequest
from node.api.calls.news import NewsRequest
from node.api.calls.sealed import ActsRequest, SealedRequest
from node.api.calls.seizures import SameRequest
from node.api.calls.teamwork import (
    AlertsRequest,
    CustodyRequest,
    MovesRequest,
    OperationsRequest,
    RecordsRequest,
    RfisRequest,
)
from node.api.calls.upkeep import ReviewRequest
from node.requests.handlers.router import RequestRouter
from node.requests.handlers.witness_note import sign_witness_note
from node.requests.views.boards import Boards
from node.requests.views.checkpoints import CheckpointRequests
from node.requests.views.news import News
from node.requests.views.reviews import Reviews
from node.requests.views.same_event import list_same_seizures
from node.requests.views.sealed_rows import list_acts, list_sealed


def _desk_method(op: str) -> Callable[[RequestRouter, Request], Any]:
    """Return a method of `RequestRouter` that looks up the answer to one kind of request."""

    def method(self: RequestRouter, request: Request) -> Any:
        return self.look_up({**request, "op": op})

    return method


cannot = _desk_method("cannot")
consult = _desk_method("consult")
consultations = _desk_method("consultations")
erasure = _desk_method("erasure")
find = _desk_method("find")
history = _desk_method("history")
imported = _desk_method("imported")
log = _desk_method("log")
marks = _desk_method("marks")
prepare = _desk_method("prepare")
record = _desk_method("record")
show = _desk_method("show")
signed = _desk_method("signed")
stats = _desk_method("stats")
who = _desk_method("who")


def conflicts(self: RequestRouter, _: Request) -> Any:
    return self.look_up({**_, "op": "conflicts"})


def forks(self: RequestRouter, _: Request) -> Any:
    return self.look_up({"op": "forks"})


def requests(self: Boards, request: Request) -> Any:
    return self.list_rfis(RfisRequest.parse(request))


def alerts(self: Boards, _: Request) -> Any:
    return self.list_alerts(AlertsRequest())


def procedures(self: Boards, _: Request) -> Any:
    return self.list_procedures()


def custody(self: Boards, _: Request) -> Any:
    return self.list_exhibits(CustodyRequest())


def moves(self: Boards, request: Request) -> Any:
    return self.list_moves(MovesRequest.parse(request))


def operations(self: Boards, request: Request) -> Any:
    return self.list_operations(OperationsRequest.parse(request))


def records(self: Boards, request: Request) -> Any:
    return self.list_records(RecordsRequest.parse(request))


def checkpoints(self: CheckpointRequests, _: Request) -> Any:
    return self.status()["nodes"]


def checkpoint(self: CheckpointRequests, request: Request) -> Any:
    return self.show_checkpoint(CheckpointRequest.parse(request))


def receipts(self: CheckpointRequests, request: Request) -> Any:
    return self.list_receipts(ReceiptsRequest.parse(request))


def review(self: Reviews, request: Request) -> Any:
    return self.list_due(ReviewRequest.parse(request))


def news(self: News, request: Request, now_ms: int) -> Any:
    return self.list_news(NewsRequest.parse(request), now_ms)


def same_view(ledger: Ledger, search: Index, request: Request) -> Any:
    return list_same_seizures(ledger, search, SameRequest.parse(request))


def acts_page(ledger: Ledger, request: Request) -> Any:
    return list_acts(ledger, ActsRequest.parse(request))


def sealed_page(ledger: Ledger, search: Index, request: Request) -> Any:
    return list_sealed(ledger, search, SealedRequest.parse(request))


def followed_note(signer: SigningKey, ledger: Ledger, request: Request) -> Any:
    return sign_witness_note(signer, ledger, NoteRequest.parse(request))
