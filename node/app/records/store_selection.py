"""Answers the request "select" for a running node whose indexer has stalled."""

from node.api.calls.selection import SelectAnswer, SelectRequest
from node.api.request import send
from node.app.core.session import Session
from node.app.core.store import open_reader
from node.app.reading.gaps import add_node_faults
from node.app.reading.purpose import consult
from node.client import Node
from node.client.local_index import up_to_date
from node.requests.router import RequestRouter


def select_in_store(session: Session, node: Node, request: SelectRequest) -> SelectAnswer:
    """Select without the node's index, unless sealed entries may add something: only the node can decrypt them."""
    if session.omits_sealed:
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


def _empty_answer() -> SelectAnswer:
    return {"plain_ids": [], "sealed_ids": [], "alike_ids": [], "rows": [], "closed": 0, "marked_left_out": 0}
