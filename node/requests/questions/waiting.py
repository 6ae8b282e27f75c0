"""Lists what waits for a unit and what it waits for: unacknowledged alerts, unanswered questions, and exhibits.

The index knows which records are open, so the oldest of them is found behind any number of newer ones.
"""

from collections.abc import Iterator
from functools import partial

from keys.signing import PublicKey
from ledger.records.called import is_called
from ledger.search.language.folding import fold
from ledger.search.operations import step_operations
from node.api.calls.alerts import AlertRow, OwedList, ProgressAnswer, ProgressRequest
from node.api.calls.questions import UnlistedWork, WaitingAnswer, WaitingRequest, WaitingRow
from node.api.row_duties import have_name_in_common, is_held_by, pending_gives_to, units_owing
from node.requests.alerts.board import AlertBoard
from node.requests.core.addressees import list_called_names
from node.requests.core.boards import BoardBuilder
from node.requests.core.rows import clamp_rows, writer_row
from node.requests.core.sources import Handlers, Sources
from node.requests.exhibits.board import ExhibitBoard
from node.requests.exhibits.erased_exhibits import list_erased_exhibits
from node.requests.questions.board import QuestionBoard
from node.requests.questions.stand_ins import list_stand_ins
from protocol import list_limits
from protocol.ids import EntryId
from protocol.limits import SEQ_MAX


def waiting(sources: Sources, request: WaitingRequest) -> WaitingAnswer:
    """Return the open work that is addressed to a unit, followed by the work that it has sent or holds."""
    now_ms = sources.clock()
    incoming: list[WaitingRow] = []
    outgoing: list[WaitingRow] = []
    owed_alerts, awaited_alerts = _add_messages(sources, request, "alert", incoming, outgoing)
    if request.recent_max:
        _add_recent_alerts(sources, request, incoming, outgoing)
    owed_questions, awaited_questions = _add_messages(sources, request, "rfi", incoming, outgoing)
    held_exhibits = _add_exhibits(sources, request, incoming, outgoing)
    unlisted_count = owed_alerts + awaited_alerts + owed_questions + awaited_questions + held_exhibits
    answer: WaitingAnswer = {
        "rows": incoming + outgoing,
        "total": len(incoming) + len(outgoing) + unlisted_count,
        "now_ms": now_ms,
    }
    reader = sources.ledger.authority.of(PublicKey(request.by or sources.me or b""))
    if stand_ins := list_stand_ins(sources, request.unit, reader.agency if reader else ""):
        answer["stand_ins"] = stand_ins
    if request.owed_max is not None or request.own_max is not None:
        answer["unlisted"] = UnlistedWork(
            owed_alerts=owed_alerts,
            owed_questions=owed_questions,
            awaited_alerts=awaited_alerts,
            awaited_questions=awaited_questions,
            held_exhibits=held_exhibits,
        )
    return answer


def _add_messages(
    sources: Sources, request: WaitingRequest, type_name: str, incoming: list[WaitingRow], outgoing: list[WaitingRow]
) -> tuple[int, int]:
    """Add the rows of the open alerts or questions to the two lists. Return how many more belong in each."""
    unit, boards, duties, now_ms = request.unit, BoardBuilder(sources), sources.duties, sources.clock()
    own_keys = [] if request.by is None else [request.by]
    owed_max, own_max = clamp_rows(request.owed_max), clamp_rows(request.own_max)
    # A screen gets one row for all the rows of a wanted list.
    joins_lists = type_name == "alert" and request.owed_max is not None
    select_owed = partial(duties.owed, type_name, unit, with_lists=not joins_lists)
    select_awaited = partial(duties.awaited, type_name, unit, own_keys)
    to_answer = boards.with_followed(select_owed(owed_max), select_owed)
    awaited = boards.with_followed(select_awaited(own_max), select_awaited)
    build_rows = AlertBoard(sources).alert_rows if type_name == "alert" else QuestionBoard(sources).request_rows
    ids = [record.id for record in sorted({*to_answer.records, *awaited.records})]
    for row in build_rows(sources.documents(ids), now_ms):
        owing = units_owing(row, marked_too=False)
        if unit in owing:
            incoming.append(row)
        elif owing and (bytes.fromhex(row["author"]["key"]) in own_keys or (unit and row["author"]["unit"] == unit)):
            outgoing.append(row)
    unlisted_count = to_answer.unlisted
    wanted_ids = set(request.also)
    if unlisted_count and type_name == "rfi":
        wanted_ids.update(_list_meant_for_caller(sources, request, owed_max))
    wanted_ids -= {record.id for record in to_answer.records}
    if unlisted_count and wanted_ids:
        all_owed = select_owed(SEQ_MAX).records
        for row in build_rows(sources.documents([record.id for record in all_owed if record.id in wanted_ids]), now_ms):
            incoming.append(row)
            unlisted_count -= 1
    if joins_lists:
        incoming += _list_wanted_lists(sources, request)
    return unlisted_count, awaited.unlisted


def _list_wanted_lists(sources: Sources, request: WaitingRequest) -> Iterator[AlertRow]:
    """Yield the oldest row of each list that waits. It stays the same while further rows arrive, so it rings once."""
    now_ms, asked_ids = sources.clock(), set(request.also)
    for name, ids in sources.index.owed_lists(request.unit, now_ms):
        owed = OwedList(name=name, size=len(ids))
        if not asked_ids.isdisjoint(ids):
            owed["ids"] = [id_.hex() for id_ in ids[: list_limits.LIST_ROWS_ACKNOWLEDGED]]
        for row in AlertBoard(sources).alert_rows(sources.documents(ids[:1]), now_ms):
            yield {**row, "wanted_list": owed}


def _list_meant_for_caller(sources: Sources, request: WaitingRequest, most: int) -> list[EntryId]:
    """Return the requests that name the caller, who must find them however many more urgent ones the unit has."""
    authority = sources.ledger.authority
    caller = authority.of(PublicKey(request.by)) if request.by else None
    if caller is None:
        return []
    is_own_name = partial(is_called, authority, caller, fold=fold)
    return sources.duties.owed_by_name(request.unit, is_own_name, most)


def _add_recent_alerts(
    sources: Sources, request: WaitingRequest, incoming: list[WaitingRow], outgoing: list[WaitingRow]
) -> None:
    """Add the unit's recent alerts that need nothing more of it, and say in each who has acknowledged it."""
    index, unit, now_ms = sources.index, request.unit, sources.clock()
    listed_ids, dismissed_ids = {row["id"] for row in (*incoming, *outgoing)}, set(request.dismissed)
    recent = index.recent_alerts(unit, now_ms, clamp_rows(request.recent_max))
    undismissed_ids = (id_ for id_, is_amended in recent if is_amended or id_ not in dismissed_ids)
    ids = [id_ for id_ in undismissed_ids if id_.hex() not in listed_ids]
    rows = AlertBoard(sources).alert_rows(sources.documents(ids), now_ms)
    outgoing += [row for row in rows if unit not in units_owing(row, marked_too=False)]
    _name_acknowledgers(sources, unit, outgoing)


def _name_acknowledgers(sources: Sources, unit: str, rows: list[WaitingRow]) -> None:
    """Note in each alert that the unit has acknowledged which of its officers have done so."""
    ledger, index = sources.ledger, sources.index
    for row in rows:
        for state in row["units"] if "message" in row else ():
            if state["unit"] == unit and (first_ms := state["acknowledged_ms"]) is not None:
                steps = step_operations(ledger, index.workflow_steps_of(bytes.fromhex(row["id"])))
                acks = [step for step in steps if step.step == "ack" and step.time_ms >= first_ms]
                officers = (writer_row(ledger, ack.author, ack.id) for ack in sorted(acks, key=lambda ack: ack.time_ms))
                state["acknowledged_by"] = [
                    officer for officer in officers if unit in (officer["unit"], officer["agency"])
                ]


def _add_exhibits(
    sources: Sources, request: WaitingRequest, incoming: list[WaitingRow], outgoing: list[WaitingRow]
) -> int:
    """Add the rows of the exhibits that the unit must take or holds. Return how many more it holds."""
    boards, unlisted_count = ExhibitBoard(sources), 0
    exhibit_row = partial(boards.exhibit_row, receivers=boards.receivers(), caller=request.by)
    if request.exhibits:
        holdings, unlisted_count = sources.duties.held(request.unit, request.own_max)
        exhibits = map(exhibit_row, sources.documents([record.id for record in holdings]))
        outgoing += [exhibit for exhibit in exhibits if exhibit["marked"] or is_held_by(exhibit, request.unit)]
        outgoing += [
            exhibit
            for exhibit in list_erased_exhibits(sources.ledger, sources.index)
            if is_held_by(exhibit, request.unit)
        ]
    receivers = [
        to
        for to in (sources.index.list_receivers() if request.given else ())
        if have_name_in_common(list_called_names(sources.ledger, to), request.given)
    ]
    for exhibit in map(exhibit_row, sources.documents(sources.index.given_to(receivers))):
        may_be_listed = sources.access.allows(exhibit["marked"])  # to whom it was given is part of its content
        if may_be_listed and pending_gives_to(exhibit, request.given) and exhibit not in outgoing:
            incoming.append(exhibit)
    return unlisted_count


def progress(sources: Sources, request: ProgressRequest) -> ProgressAnswer:
    rows = AlertBoard(sources).alert_rows(sources.documents(request.records), sources.clock())
    return {"rows": [{"id": row["id"], "time_ms": row["time_ms"], "units": row["units"]} for row in rows]}


HANDLERS: Handlers = [WaitingRequest.answered_by(waiting), ProgressRequest.answered_by(progress)]
