"""Reads the decrypted steps whose records are in another index, such as a sealed comment on a plain record."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import cast

from keys.signing import PublicKey
from ledger.entries.in_memory import InMemory
from ledger.records.document import Operation, fold_steps
from ledger.records.view import document_view, entry_view, history_view
from ledger.records.withdrawals import find_withdrawn
from ledger.search.index import MatchKind
from ledger.search.operations import step_operations
from ledger.search.query import Query
from node.api.arguments import Request
from node.api.calls.search import FindRequest
from node.api.table import Joins
from node.requests.core.sources import Sources
from node.requests.sealed.open_records import DecryptedRecords
from node.requests.search.search import parse_search
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.limits import SEQ_MAX


@dataclass(frozen=True, slots=True)
class LoneSteps:
    """The lone steps of one index of decrypted entries."""

    sources: Sources
    records: DecryptedRecords

    def list_elsewhere(self, question: Request, joins: Joins) -> list[Value]:
        """Return the "steps" of the argument "elsewhere": those that have the words of a search, or that are news."""
        if not self.records.foreign_records():
            return []
        if Joins.NEW_STEPS in joins:
            arrived_entries = self.sources.index.came(
                cast("int", question["after"]), SEQ_MAX, cast("bytes", question["by"] or b"")
            )
            return [
                [record, step, arrival, 0, ""]
                for arrival, step, record in arrived_entries
                if record not in self.records.items
            ]
        has_words = bool(str(question.get("words") or "").strip())
        if Joins.MATCHING_STEPS not in joins or not has_words:
            return []
        request = FindRequest.parse({**question, "limit": 1})
        query = parse_search(self.sources, request)[0]
        matching = self._find_matching(query, -1 if request.after is None else request.after)
        steps_after = question.get("steps_after")
        last_seen = steps_after if isinstance(steps_after, int) else -1
        return [
            [self.records.record_of(step), step, arrival, int(kind), query.exact]
            for step, kind in matching.items()
            if (arrival := self.records.items[step].arrival) > last_seen
        ]

    def _find_matching(self, query: Query, after: int) -> dict[EntryId, MatchKind]:
        """Return the lone steps that have the words of a query, and how each makes its record match."""
        index = self.sources.index
        words = Query(exact=query.exact, coarse=query.coarse)
        kinds = index.match_kinds(words, SEQ_MAX, now_ms=self.sources.clock(), after=after) if query.exact else {}
        ids = index.ids_of(number for number, kind in kinds.items() if kind >= MatchKind.LONE_STEP)
        withdrawn = {
            step for record in {*map(self.records.record_of, ids.values())} for step in self._withdrawn(record)
        }
        return {
            step: MatchKind(kinds[number].is_alike + (MatchKind.EARLIER if step in withdrawn else 0))
            for number, step in ids.items()
        }

    def views(self, records: Iterable[str]) -> Mapping[str, Value]:
        """Return the steps on those of the records that have any, by hexadecimal id."""
        stepped = {record.hex(): record for record in self.records.foreign_records()}
        return {hex_id: self._step_views(stepped[hex_id]) for hex_id in records if hex_id in stepped}

    def additions(self, record: EntryId) -> dict[str, Value]:
        """Return the steps on a record, with their tags, links and files."""
        operations = step_operations(self.sources.ledger, self.sources.index.steps_of(record))
        view = document_view(self.sources.ledger, fold_steps("", operations))
        creation = Operation(record, PublicKey(b""), "", 0, "", {}, ())  # these steps change none of its fields
        history = cast("list[dict[str, Value]]", history_view(self.sources.ledger, creation, operations))
        changes: Value = {str(row["id"]): row["changes"] for row in history}
        added = {name: view[name] for name in ("tags", "links", "files")}
        return {"steps": self._step_views(record), "changes": changes, **added}

    def _step_views(self, record: EntryId) -> list[Value]:
        ledger, withdrawn = cast("InMemory", self.sources.ledger), self._withdrawn(record)
        return [
            entry_view(ledger, entry) | ({"caveat": "withdrawn"} if entry.id in withdrawn else {})
            for entry in map(ledger.opened, self.sources.index.steps_of(record))
            if entry is not None
        ]

    def _withdrawn(self, record: EntryId) -> set[EntryId]:
        operations = step_operations(self.sources.ledger, self.sources.index.steps_of(record))
        return set(find_withdrawn(fold_steps("", operations), operations))
