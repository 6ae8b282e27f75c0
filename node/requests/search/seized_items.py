"""Lists the items behind the statistics with some of their seizures' fields, so that a client can group them."""

import json
from collections.abc import Sequence
from typing import Any, Final

from ledger.entries.in_memory import InMemory
from ledger.search.analysed_values import ITEM_FIELDS
from ledger.search.query import Query
from node.requests.core.sources import Sources
from protocol.own_fields import is_own

_FIELDS_MAX: Final = 2


def describe_items(
    sources: Sources, query: Query, authors: frozenset[bytes] | None, names: Sequence[str]
) -> tuple[list[list[Any]], list[str]]:
    """Return "items" and "own_fields" of a `StatsAnswer`. A closed seizure is counted, but gives none of its texts."""
    rows, all_names, is_sealed = list[list[Any]](), set[str](), isinstance(sources.ledger, InMemory)
    for item in sources.searched.seized_items(query, authors):
        values = json.loads(item.values) if item.values and not item.is_closed else {}
        all_names.update(values)
        row: list[Any] = [*item[:5], is_sealed, *item[8:12]]
        for name in names[:_FIELDS_MAX]:
            texts = values.get(name, [])
            if name in ITEM_FIELDS:
                texts = texts[item.number : item.number + 1]
            row.append(None if item.is_closed else texts)
        rows.append(row)
    return rows, sorted(name for name in all_names if is_own(name))
