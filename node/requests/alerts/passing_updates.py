"""Leaves out of a list the updates of an alert that were replaced in turn, if they are many.

An alert that is updated at every sighting would otherwise fill each list with its old versions, and hide the rest. The
first alert and the latest update keep their rows. So does each update that says more than its successor does.
"""

from collections.abc import Callable, Collection
from typing import Final

from ledger.entries.ledger import Ledger
from ledger.search.index import Hit
from ledger.search.operations import step_operations
from node.api.calls.search import FindRequest
from node.requests.core.sources import Sources
from protocol import list_limits
from protocol.entry import EntryId
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

_BATCH_GROWTH: Final = 16


def find_without_passing_updates(
    sources: Sources, search: Callable[[int], list[Hit]], request: FindRequest
) -> tuple[list[Hit], dict[str, list[str]]]:
    """Return the first hits of a search, and by the id of a hit the passing updates for which it stands."""
    hits = search(request.limit)
    if request.updates_max is None:
        return hits, {}
    longer_hits, count = hits, request.limit
    while True:
        successors = _find_successors(sources, longer_hits)
        if len(longer_hits) < count or len(longer_hits) - len(successors) >= request.limit:
            break
        count *= _BATCH_GROWTH
        longer_hits = search(count)
    if len(successors) <= request.updates_max:
        return hits, {}
    predecessors: dict[EntryId, list[EntryId]] = {}
    for record, successor in successors.items():
        predecessors.setdefault(successor, []).append(record)
    kept_hits = [hit for hit in longer_hits if hit.id not in successors][: request.limit]
    replaced_updates: dict[str, list[str]] = {}
    for hit in kept_hits:
        earlier_ids = predecessors.get(hit.id, [])
        for record in earlier_ids:  # the list grows
            earlier_ids += predecessors.get(record, ())
        if earlier_ids:
            replaced_updates[hit.id.hex()] = [record.hex() for record in earlier_ids]
    return kept_hits, replaced_updates


def _find_successors(sources: Sources, hits: Collection[Hit]) -> dict[EntryId, EntryId]:
    """Return the hits for which their successor can stand, since it matches alike and wants the same targets."""
    kinds = {hit.id: (hit.alike, hit.is_earlier) for hit in hits}
    return {
        record: update.successor
        for record, update in sources.index.passing_updates([*kinds]).items()
        if kinds.get(update.successor) == kinds[record]
        and update.has_same_targets
        and update.has_only_routine_steps("sighting")
        and sources.access.allows(update.is_marked)  # whether its targets have changed is content
    }


def find_passing_news(ledger: Ledger, index: SearchIndex, records: Collection[EntryId]) -> list[EntryId]:
    """Return those of these new records that were replaced before the reader saw them, and have no other news."""
    passing = [
        record
        for record, update in index.passing_updates([*records]).items()
        if update.has_only_routine_steps()
        # Whether an acknowledgement of a marked alert has a text is content.
        and not ("ack" in update.step_names and (update.is_marked or _has_remark(ledger, index, record)))
    ]
    return passing if len(passing) > list_limits.LATER_UPDATES else []


def _has_remark(ledger: Ledger, index: SearchIndex, alert: EntryId) -> bool:
    return any(ack.fields.get("text") for ack in step_operations(ledger, index.steps_named(alert, ["ack"])))
