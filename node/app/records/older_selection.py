"""Answers the request "select" for a running node that cannot: of version 0.5 or earlier, or without an indexer."""

from node.api.calls.selection import SelectAnswer, SelectRequest
from node.api.calls.states import PlainRecordsRequest, SealedRecordsRequest
from node.api.request import send
from node.app.core.interaction import notify
from node.app.core.session import Session
from node.app.core.store import open_reader
from node.app.reading.gaps import add_node_faults
from node.app.reading.purpose import consult
from node.client import Node
from node.client.local_index import up_to_date
from node.home.layout import is_closed
from node.requests.handlers.router import RequestRouter
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value


def select_at_older_node(session: Session, node: Node, request: SelectRequest) -> SelectAnswer:
    """Select the plain and the sealed records apart, since such a node cannot join them, and warn of that."""
    if request.only_added:
        answer = _empty_answer()
    elif is_closed(session.home):
        answer = _ask_for_plain(node, request)
    else:
        answer = _read_plain(session, node, request)
    if request.plain:
        return answer
    listing = send(node, SealedRecordsRequest.parse(_older_fields(request)))
    answer["sealed_ids"] = [bytes.fromhex(row["id"]) for row in listing["rows"]]
    answer["rows"] += [{"id": row["id"], "marked": row["marked"]} for row in listing["rows"] if row["marked"]]
    answer["marked_left_out"] += listing["marked_left_out"]
    if "sealed_unread" in listing:
        answer["sealed_unread"] = listing["sealed_unread"]
        text = _(
            "The running node is of an older version. Until it is restarted, sealed entries select no plain record."
        )
        notify(Notice(text))
    return answer


def select_in_store(session: Session, node: Node, request: SelectRequest) -> SelectAnswer:
    """Select without the node's index, unless sealed entries may add something: only the node can decrypt them."""
    if request.plain:
        return _read_plain(session, node, request)
    with open_reader(session.home) as ledger:
        has_sealed_entries = bool(up_to_date(session.home, ledger).sealed(0, 1))
    if has_sealed_entries:
        return send(node, request)
    return _empty_answer() if request.only_added else _read_plain(session, node, request)


def _read_plain(session: Session, node: Node, request: SelectRequest) -> SelectAnswer:
    with open_reader(session.home) as ledger:
        answer = request.answer_from(RequestRouter(ledger, up_to_date(session.home, ledger)).look_up(request.as_map()))
    add_node_faults(node)
    consult(session, (bytes.fromhex(row["id"]) for row in answer["rows"]), has_searched=bool(answer.pop("searched")))
    return answer


def _ask_for_plain(node: Node, request: SelectRequest) -> SelectAnswer:
    listing = send(node, PlainRecordsRequest.parse(_older_fields(request)))
    answer = _empty_answer()
    answer["plain_ids"] = [bytes.fromhex(row["id"]) for row in listing["rows"]]
    answer["rows"] = [{"id": row["id"], "marked": row["marked"]} for row in listing["rows"] if row["marked"]]
    answer["marked_left_out"] = listing["marked_left_out"]
    return answer


def _older_fields(request: SelectRequest) -> dict[str, Value]:
    return {name: field for name, field in request.fields().items() if name != "only_added"}


def _empty_answer() -> SelectAnswer:
    return {"plain_ids": [], "sealed_ids": [], "alike_ids": [], "rows": [], "closed": 0, "marked_left_out": 0}
