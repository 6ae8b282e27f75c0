"""Finds the records that this node holds, that its own people wrote, and that a revocation has made void."""

from typing import Final

from ledger.authority.evaluate import Standing
from ledger.entries.ledger import Ledger
from ledger.records.document import fold_steps
from ledger.search.operations import list_uncounted, step_operations
from node.api.calls.status import WRITTEN_AGAIN, VoidRecord, VoidRecords
from node.requests.core.rows import entry_row
from node.requests.core.sources import Sources
from protocol import list_limits
from protocol.entry import Entry

_EXAMINED_MAX: Final = 500  # void entries of one key; a thief may have written any number


def find_void_records(sources: Sources) -> VoidRecords | None:
    """Return the void records that nobody has written again, taken back or erased, or None if there are none.

    They are those of the node's unit, and those of its agency unless the key was stolen. A sealed entry is listed
    whatever it holds. No row has any content of a record.
    """
    ledger = sources.ledger
    me = ledger.authority.of(sources.me) if sources.me is not None else None
    entries: list[Entry] = []
    unexamined = 0
    for key, size in sorted(ledger.cuts.items()):
        author, log = ledger.authority.of(key), ledger.log(key)
        if me is not None and author is not None and log is not None and _is_own_officer(ledger, author, me):
            stored = [arrived.entry for arrived in ledger.log_entries(key, size, _EXAMINED_MAX)]
            readable = [entry for entry in stored if entry.kind in ("record", "sealed") and entry.body is not None]
            rewritten = sources.index.link_targets([entry.id for entry in readable], WRITTEN_AGAIN)
            entries += [entry for entry in readable if entry.id not in rewritten and ledger.status(entry) == "void"]
            unexamined += log.held - size - len(stored)
    entries = [entry for entry in entries if not _is_given_up(sources, entry)]
    if not entries and not unexamined:
        return None
    entries.sort(key=lambda entry: (-entry.time_ms, entry.id))
    return {
        "count": len(entries),
        "rows": [_describe(ledger, entry) for entry in entries[: list_limits.VOID_RECORDS]],
        "unexamined": unexamined,
    }


def _is_given_up(sources: Sources, entry: Entry) -> bool:
    ledger, step_ids = sources.ledger, sources.index.all_steps_of(entry.id)
    author = ledger.authority.of(entry.key)
    steps = [*step_operations(ledger, step_ids), *(step for step, _status in list_uncounted(ledger, step_ids))]
    return author is not None and fold_steps(author.agency, steps).is_given_up


def _is_own_officer(ledger: Ledger, author: Standing, node: Standing) -> bool:
    if author.rank != "officer" or author.ended is None:
        return False
    has_served_here = any(past.unit == node.serves for past in ledger.postings.careers.of(author.key))
    return has_served_here or (author.agency == node.agency and author.ended.reason != "stolen")


def _describe(ledger: Ledger, entry: Entry) -> VoidRecord:
    view = entry_row(ledger, entry)
    return {"id": view["id"], "short": view["short"], "type": view["type"], "author": view["author"]}
