"""What the indexes of decrypted entries know about the records of another index.

A sealed comment makes its plain record match a search, and a sealed report may join two others. The index that holds
such an entry finds this out (`node/requests/sealed/index.py`), and the request is then answered again with the argument
"elsewhere". That is a map of lists, which hold ids and no content:

    steps       [record, step, arrival, kind of match, FTS5 expression] for sealed steps on plain records. In news,
                which has no words, the expression is empty
    counted_as  [report, the report that counts in its place]
    selected    the reports of a seizure that another index has a matching report of
    followed    the alerts that an alert in another index cancels or updates

Anybody may send it, so it must not reveal more than the request itself would.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ledger.entries.in_memory import InMemory
from ledger.entries.ledger import Ledger
from ledger.search.index import MatchKind
from ledger.search.query import OutsideStep, Query
from node.api.arguments import Request
from protocol.codec import Value
from protocol.entry import Entry, EntryId


@dataclass(frozen=True, slots=True)
class Elsewhere:
    """The argument "elsewhere", as far as it concerns one ledger."""

    steps: Mapping[str, Sequence[OutsideStep]] = field(default_factory=dict)  # by the expression that they match
    counted_as: Mapping[bytes, bytes] = field(default_factory=dict)
    selected: frozenset[Entry] = frozenset()
    followed: frozenset[bytes] = frozenset()
    # In a ledger of decrypted entries: the plain records that stand for their sealed steps in the answer.
    adopted: frozenset[bytes] = frozenset()

    def apply(self, query: Query) -> Query:
        """Return a query that also matches what the other indexes have found."""
        steps = self.steps.get(query.exact, ()) if query.exact else ()
        return replace(query, matched_steps=tuple(steps), matched_elsewhere=self.selected)

    def records(self) -> list[EntryId]:
        """Return the ids of the records of this ledger that the sealed steps are on."""
        return sorted({step.record.id for steps in self.steps.values() for step in steps})


def read_elsewhere(ledger: Ledger, request: Request) -> Elsewhere:
    """Parse the argument "elsewhere" of a request. What is malformed, or is not about this ledger, is skipped."""
    raw = request.get("elsewhere")
    lists = {name: rows for name, rows in raw.items() if isinstance(rows, list)} if isinstance(raw, dict) else {}
    is_plain = not isinstance(ledger, InMemory)  # a step in another compartment has no effect on a sealed record
    steps: dict[str, list[OutsideStep]] = {}
    for row in lists.get("steps", ()) if is_plain else ():
        match row:
            case [bytes() as record_id, bytes() as step_id, int() as arrival, int() as kind, str() as expression]:
                record, step = _load(ledger, record_id, "record"), _load(ledger, step_id, "sealed")
                if record and step and 0 <= kind <= MatchKind.EARLIER_ALIKE:
                    steps.setdefault(expression, []).append(OutsideStep(record, step.id, arrival, kind))
            case _:
                continue
    counted_as = {}
    for row in lists.get("counted_as", ()) if not is_plain else ():  # a plain report never yields to a sealed one
        match row:
            case [bytes() as report, bytes() as counted] if len(counted) == len(report):
                counted_as[report] = counted
            case _:
                continue
    selected = (_load(ledger, record, "record") for record in lists.get("selected", ()))
    followed = frozenset(record for record in lists.get("followed", ()) if isinstance(record, bytes))
    adopted = request.get("adopted")
    adopted_ids = [record for record in adopted if isinstance(record, bytes)] if isinstance(adopted, list) else []
    return Elsewhere(steps, counted_as, frozenset(filter(None, selected)), followed, frozenset(adopted_ids))


def add_elsewhere(request: Request, more: Mapping[str, Any]) -> dict[str, Value]:
    """Return the request with these lists added to its argument "elsewhere". What it has already takes precedence."""
    raw = request.get("elsewhere")
    given_rows = {name: rows for name, rows in raw.items() if isinstance(rows, list)} if isinstance(raw, dict) else {}
    return {
        **request,
        "elsewhere": {name: [*more.get(name, ()), *given_rows.get(name, ())] for name in {*more, *given_rows}},
    }


def _load(ledger: Ledger, entry_id: Value, kind: str) -> Entry | None:
    entries = ledger.entries_of([entry_id]) if isinstance(entry_id, bytes) and len(entry_id) == 32 else []
    return next((entry for entry in entries if entry.kind == kind), None)
