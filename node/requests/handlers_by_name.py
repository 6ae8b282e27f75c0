"""The function that answers each request from the ledger and its index.

There is one small table for each subject of `node/api/table.py`. Its code is loaded when a request first needs it,
because a stopped node answers in the command's own process, and a command sends only a few requests.
"""

from collections.abc import Callable
from functools import cache
from typing import Final

from node.api.request import Handler
from node.api.table import spec_of
from node.requests.core.sources import Sources

_Table = list[tuple[str, Handler[Sources]]]


def find_handler(op: str) -> Handler[Sources] | None:
    """Return the function that checks a request and answers it; None if the ledger alone cannot answer `op`."""
    subject = spec_of(op).subject
    return _load_subject(subject)[op] if subject else None


def load_all_handlers() -> None:
    """Load the code of every handler. A daemon does so when it starts, as an upgrade may replace the files later."""
    for subject in _TABLES:
        _load_subject(subject)


@cache
def _load_subject(subject: str) -> dict[str, Handler[Sources]]:
    return dict(_TABLES[subject]())


def _records() -> _Table:
    from node.api.calls.records import HistoryRequest, MarksRequest, RecordRequest, ShowRequest
    from node.requests.records import record

    return [
        ShowRequest.answered_by(record.show),
        HistoryRequest.answered_by(record.history),
        RecordRequest.answered_by(record.record),
        MarksRequest.answered_by(record.marks),
    ]


def _erasures() -> _Table:
    from node.api.calls.erasures import ErasureRequest, GoneRequest, ReturningRequest, VoidRequest
    from node.requests.erasures.erasures import gone, void_view
    from node.requests.erasures.returning import list_returning
    from node.requests.records import record

    return [
        ErasureRequest.answered_by(record.erasure),
        VoidRequest.answered_by(lambda sources, request: void_view(sources.ledger, request.name, request.key)),
        ReturningRequest.answered_by(
            lambda sources, request: list_returning(sources.ledger, sources.index, request, sources.clock())
        ),
        GoneRequest.answered_by(lambda sources, request: gone(sources.ledger, request.ids)),
    ]


def _search() -> _Table:
    from node.api.calls.search import FindRequest
    from node.requests.search import search

    return [FindRequest.answered_by(search.find)]


def _match_table() -> _Table:
    from node.api.calls.match_table import MatchTableRequest
    from node.requests.search.match_table import match_table

    return [MatchTableRequest.answered_by(match_table)]


def _states() -> _Table:
    from node.api.calls.states import PlainStatesRequest, StatesRequest
    from node.requests.records import states

    return [
        StatesRequest.answered_by(states.states),
        PlainStatesRequest.answered_by(states.states),
    ]


def _selection() -> _Table:
    from node.api.calls.selection import SelectRequest
    from node.requests.search.selection import select

    return [SelectRequest.answered_by(select)]


def _changes() -> _Table:
    from node.requests.changed_ids import ChangedIdsRequest, list_changed_ids

    _op, handler = ChangedIdsRequest.answered_by(list_changed_ids)
    return [("changes", handler), ("wanted", handler)]


def _seizures() -> _Table:
    from node.api.calls import seizures as calls
    from node.requests.search import search, seizures

    return [
        calls.StatsRequest.answered_by(search.stats),
        calls.SameRequest.answered_by(seizures.same),
        calls.SeizureFactsRequest.answered_by(seizures.facts),
        calls.SeizureBriefsRequest.answered_by(seizures.briefs),
        calls.SeizureQuestionsRequest.answered_by(seizures.questions),
    ]


def _upkeep() -> _Table:
    from node.api.calls.upkeep import ConflictsRequest, ReviewRequest
    from node.requests.search import search

    return [
        ConflictsRequest.answered_by(search.conflicts),
        ReviewRequest.answered_by(lambda sources, request: sources.reviews.list_due(request)),
    ]


def _news() -> _Table:
    from node.api.calls.news import NewsAnswer, NewsRequest
    from node.requests.news.news import News

    def list_news(sources: Sources, request: NewsRequest) -> NewsAnswer:
        news = News(sources.ledger, sources.index, sources.me, is_past=sources.is_past)
        return news.list_news(request, sources.clock(), sources.searched.outside.steps.get("", ()))

    return [NewsRequest.answered_by(list_news)]


def _teamwork() -> _Table:
    from node.api.calls import teamwork as calls
    from node.requests.questions import waiting

    return [
        calls.RfisRequest.answered_by(lambda sources, request: sources.boards.list_rfis(request)),
        calls.AlertsRequest.answered_by(lambda sources, request: sources.boards.list_alerts(request)),
        calls.ProceduresRequest.answered_by(lambda sources, _: sources.boards.list_procedures()),
        calls.CustodyRequest.answered_by(lambda sources, request: sources.boards.list_exhibits(request)),
        calls.MovesRequest.answered_by(lambda sources, request: sources.boards.list_moves(request)),
        calls.OperationsRequest.answered_by(lambda sources, request: sources.boards.list_operations(request)),
        calls.RecordsRequest.answered_by(lambda sources, request: sources.boards.list_records(request)),
        calls.WaitingRequest.answered_by(waiting.waiting),
        calls.ProgressRequest.answered_by(waiting.progress),
    ]


def _cases() -> _Table:
    from node.api.calls.cases import TransfersRequest
    from node.requests.news.transfers import list_transferred

    return [TransfersRequest.answered_by(list_transferred)]


def _signals() -> _Table:
    from node.api.calls.signals import NewSeizuresRequest, SightingsRequest, SignalsRequest
    from node.requests.alerts import signals

    return [
        SignalsRequest.answered_by(signals.list_signals),
        SightingsRequest.answered_by(signals.list_sightings),
        NewSeizuresRequest.answered_by(signals.list_new_seizures),
    ]


def _hits() -> _Table:
    from node.api.calls.hits import DesksRequest
    from node.requests.sealed.sealed_rows import list_desks

    return [DesksRequest.answered_by(lambda sources, _: list_desks(sources.ledger))]


def _readings() -> _Table:
    from node.api.calls.readings import ConsultationsRequest, ConsultRequest, EndReadingRequest, SignedRequest
    from node.requests.auditing import consultations

    return [
        ConsultationsRequest.answered_by(consultations.consultations),
        ConsultRequest.answered_by(consultations.consult),
        SignedRequest.answered_by(consultations.signed),
        EndReadingRequest.answered_by(consultations.end_reading),
    ]


def _inquiries() -> _Table:
    from node.api.calls.auditing import KnowledgeRequest, RemovedRequest
    from node.requests.auditing.knowledge import knowledge
    from node.requests.auditing.removals import removed

    return [KnowledgeRequest.answered_by(knowledge), RemovedRequest.answered_by(removed)]


def _logs() -> _Table:
    from node.api.calls.logs import ForksRequest, LogRequest
    from node.requests.records import logs

    return [LogRequest.answered_by(logs.log), ForksRequest.answered_by(logs.forks)]


def _sealed() -> _Table:
    from node.api.calls.sealed import ActsRequest, SealedRequest
    from node.requests.sealed.sealed_rows import list_acts, list_sealed

    return [
        ActsRequest.answered_by(lambda sources, request: list_acts(sources.ledger, request)),
        SealedRequest.answered_by(lambda sources, request: list_sealed(sources.ledger, sources.index, request)),
    ]


def _checkpoints() -> _Table:
    from node.api.calls.checkpoints import CheckpointRequest, CheckpointsRequest, ReceiptsRequest

    return [
        CheckpointsRequest.answered_by(lambda sources, _: sources.checkpoints.status()["nodes"]),
        CheckpointRequest.answered_by(lambda sources, request: sources.checkpoints.show_checkpoint(request)),
        ReceiptsRequest.answered_by(lambda sources, request: sources.checkpoints.list_receipts(request)),
    ]


def _members() -> _Table:
    from node.api.calls.members import AgenciesRequest, CannotRequest, TeamsRequest, UnitsRequest, WhoRequest
    from node.requests.members import members
    from node.requests.members.teams import teams_view

    return [
        WhoRequest.answered_by(members.who),
        AgenciesRequest.answered_by(members.agencies),
        TeamsRequest.answered_by(lambda sources, _: teams_view(sources.ledger)),
        UnitsRequest.answered_by(members.units),
        CannotRequest.answered_by(members.cannot),
    ]


def _writing() -> _Table:
    from node.api.calls.writing import PrepareRequest, StoredRequest
    from node.requests.writing import next_entry

    return [PrepareRequest.answered_by(next_entry.prepare), StoredRequest.answered_by(next_entry.is_stored)]


def _imports() -> _Table:
    from node.api.calls.tables import EditionsRequest, ImportedRowsRequest, RegistersRequest
    from node.requests import tables as table_imports

    return [
        ImportedRowsRequest.answered_by(table_imports.imported_rows),
        RegistersRequest.answered_by(table_imports.registers),
        EditionsRequest.answered_by(table_imports.editions),
    ]


def _status() -> _Table:
    """Return the handler for a ledger that belongs to no node. A node answers "status" itself, with more facts."""
    from node.api.calls.status import StatusRequest
    from node.requests.status.handler import ledger_status

    return [(StatusRequest.op, lambda sources, _: ledger_status(sources))]


_TABLES: Final[dict[str, Callable[[], _Table]]] = {
    "records": _records,
    "erasures": _erasures,
    "search": _search,
    "states": _states,
    "selection": _selection,
    "changes": _changes,
    "match_table": _match_table,
    "seizures": _seizures,
    "upkeep": _upkeep,
    "news": _news,
    "teamwork": _teamwork,
    "cases": _cases,
    "signals": _signals,
    "hits": _hits,
    "readings": _readings,
    "inquiries": _inquiries,
    "logs": _logs,
    "sealed": _sealed,
    "checkpoints": _checkpoints,
    "members": _members,
    "writing": _writing,
    "imports": _imports,
    "status": _status,
}
