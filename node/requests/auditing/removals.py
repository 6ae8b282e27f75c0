"""Answers what was erased, retracted or made void, by whom and why."""

from collections.abc import Iterable, Iterator
from heapq import nlargest
from itertools import chain
from typing import NamedTuple

from ledger.entries.closed_texts import list_named_texts
from ledger.entries.eraser import NAMED
from ledger.entries.ledger import Ledger
from ledger.records.document import RETRACTED, WITHDRAWN, Document, Operation, changes
from ledger.records.handling import document_mark
from ledger.records.view import short_id
from ledger.records.withdrawals import find_withdrawn, list_withdrawing_agencies
from ledger.search.operations import step_operations
from node.api.calls.auditing import RemovedAnswer, RemovedRequest, RemovedRow, Remover
from node.requests.core.periods import period_ms
from node.requests.core.rows import writer_row
from node.requests.core.sources import Handlers, Sources
from node.requests.erasures.erasures import gone_view
from protocol.body import time_of
from protocol.entry import Entry, EntryId


class _Removal(NamedTuple):
    entry: Entry
    status: str
    by: list[Remover]
    mark: str = ""  # of a retracted record, whose reason is part of its content
    record: EntryId | None = None  # for a withdrawn comment or file

    @property
    def time_ms(self) -> int:
        return max((remover["time_ms"] or 0 for remover in self.by), default=self.entry.time_ms)


def removed(sources: Sources, request: RemovedRequest) -> RemovedAnswer:
    """Return a page of the removals, the latest first, and count them all."""
    since_ms, until_ms = period_ms(request.since, request.until, sources.clock())
    ledger, total = sources.ledger, 0

    def list_in_period() -> Iterator[_Removal]:
        nonlocal total
        others = chain(_list_retracted(sources), _list_void(ledger)) if request.all else ()
        for removal in chain(_list_erased(ledger), others):
            if since_ms <= removal.time_ms < until_ms:
                total += 1
                yield removal

    latest = nlargest(request.cursor + request.limit, list_in_period(), lambda row: (row.time_ms, row.entry.id))
    rows = [_make_row(ledger, removal) for removal in latest[request.cursor :]]
    marked_count = sources.index.marked() if request.all else 0
    return {
        "rows": rows,
        "total": total,
        "cursor": request.cursor + len(rows),
        **sources.access.count_marked(marked_count),
    }


def _list_erased(ledger: Ledger) -> Iterator[_Removal]:
    with ledger.storage.read() as view:
        ids = [entry_id for entry_id, state in list_named_texts(view) if state != NAMED]
    for entry in filter(None, map(ledger.entry, ids)):
        if (erasure_view := gone_view(ledger, entry)) is not None:
            latest_orders = {
                order["author"]["key"]: order for order in sorted(erasure_view["words"], key=lambda row: row["seq"])
            }
            orders = [order for order in latest_orders.values() if order["ground"]]
            # An erased text stays erased even if its orders have ceased to count.
            shown_orders = [order for order in orders if order["counts"]] or orders
            by: list[Remover] = [
                {
                    "author": order["author"],
                    "time_ms": order["time_ms"],
                    "ground": order["ground"],
                    "reason": order["reason"],
                }
                for order in shown_orders
            ]
            yield _Removal(entry, erasure_view["state"], sorted(by, key=lambda remover: remover["time_ms"] or 0))


def _list_retracted(sources: Sources) -> Iterator[_Removal]:
    """Yield the retracted records, and the comments and files that were withdrawn from any record."""
    ledger = sources.ledger
    for _type, entry, document in sources.index.documents(ledger, sources.index.retracted()):
        if not sources.access.allows(mark := document_mark(document)):
            continue
        steps = {step.id: step for step in step_operations(ledger, sources.index.steps_of(entry.id))}
        if document.retracted is not None:
            retractions = [steps[op] for op, value in document.slots[RETRACTED].items() if value.value and op in steps]
            yield _Removal(entry, "retracted", _describe_removers(ledger, retractions), mark)
        for withdrawn in ledger.entries_of(find_withdrawn(document, [*steps.values()])):
            withdrawals = _find_withdrawals(document, steps[withdrawn.id], steps.values())
            yield _Removal(withdrawn, "retracted", _describe_removers(ledger, withdrawals), mark, entry.id)


def _find_withdrawals(document: Document, withdrawn: Operation, steps: Iterable[Operation]) -> list[Operation]:
    """Return the steps that have taken back a comment, or removed the file that a step attached."""
    agencies = list_withdrawing_agencies(withdrawn.step, withdrawn.agency, document.agency)
    standing_ids = document.slots.get(WITHDRAWN + withdrawn.id.hex(), {})
    removals = [(slot, None) for slot, _value in changes(withdrawn)]

    def takes_back(step: Operation) -> bool:
        return step.id in standing_ids or (bool(removals) and [*changes(step)] == removals)

    return [step for step in steps if step.agency in agencies and takes_back(step)]


def _describe_removers(ledger: Ledger, steps: Iterable[Operation]) -> list[Remover]:
    return [
        {
            "author": writer_row(ledger, step.author, step.id),
            "time_ms": step.time_ms,
            "ground": None,
            "reason": str(step.fields.get("reason") or ""),
        }
        for step in sorted(steps, key=lambda step: (step.time_ms, step.id))
    ]


def _list_void(ledger: Ledger) -> Iterator[_Removal]:
    """Yield the stored entries after a key's cutoff, except erased ones, which are listed as such."""
    for key, size in sorted(ledger.cuts.items()):
        standing = ledger.authority.of(key)
        by: list[Remover] = []
        if standing is not None and (ended := standing.ended) is not None:
            act = ledger.entry(ended.act)
            author = None if ended.by is None else writer_row(ledger, ended.by, ended.act)
            by = [{"author": author, "time_ms": act.time_ms if act else None, "ground": None, "reason": ended.reason}]
        first = size
        while page := ledger.log_entries(key, first):
            first += len(page)
            for entry in (arrived.entry for arrived in page):
                if ledger.status(entry) in ("void", "uncertified") and gone_view(ledger, entry) is None:
                    yield _Removal(entry, "void", by)


def _make_row(ledger: Ledger, removal: _Removal) -> RemovedRow:
    entry = removal.entry
    return {
        "id": entry.id.hex(),
        "short": short_id(ledger, entry.id),
        "kind": entry.kind,
        "status": removal.status,
        "marked": removal.mark,
        "record": (removal.record or entry.id).hex(),
        "author": writer_row(ledger, entry.key, entry.id),
        "time_ms": time_of(entry),
        "removed_ms": removal.time_ms,
        "by": removal.by,
    }


HANDLERS: Handlers = [RemovedRequest.answered_by(removed)]
