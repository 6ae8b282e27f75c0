"""The records that changed since the user last looked. It goes by arrival, because old entries may arrive late.

Nodes' own entries (receipts, checkpoints) are not news, and neither are the caller's.
"""

import re
from collections.abc import Mapping
from typing import Final

from keys.signing import PublicKey
from ledger.entries.in_memory import InMemory
from ledger.entries.ledger import Ledger
from ledger.entries.lost_steps import lost_steps
from ledger.records.field_values import message_of, names
from ledger.records.handling import document_mark
from ledger.records.view import author_view, entry_view, plain, short_id, summary
from ledger.search.index import Index
from ledger.search.language.moments import span
from node.requests.views.alert_chain import validity
from node.requests.views.sealed_rows import stretches
from node.text.entities import people_in
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.limits import SEQ_MAX
from protocol.schema import happened

NEWS_MAX: Final = 500  # records in one answer; the latest are kept
_ENTRIES_MAX: Final = 4000  # looked at
_PAGE: Final = 1000  # entries
_ID: Final = re.compile("[0-9a-f]{64}")


class News:
    """Reads one ledger; `me` is the node's own key."""

    def __init__(self, ledger: Ledger, projection: Index, me: PublicKey | None) -> None:
        self._ledger = ledger
        self._projection = projection
        self._me = me

    def news(self, request: Mapping[str, Value], now_ms: int) -> Value:
        """Records that came, or on which something came, after arrival `after`, or at `since` (as in a query) or later.

        by: the key of whoever asks. "cursor" is what to give as `after` the next time; "sealed" counts what others
        have sealed, for whomever. Rows are by arrival, the latest first.
        limit: of rows, but for those that concern the asker.
        closed: arrivals of sealed entries; "closed" counts these in the same way.
        "lost_steps": other agencies' records that were closed or erased since, and the asker's steps with them.
        """
        after = request.get("after")
        start = after if type(after) is int else -1
        if request.get("since"):
            start = self._arrival_at(span("since", str(request["since"]), now_ms)[0])
        cursor = self._projection.cursor() - 1
        if start > cursor:  # of a home that was made anew
            start = -1
        lost = self._lost(start, request.get("by"))
        return self.after(start, request, now_ms) | {"cursor": cursor, "lost_steps": lost}

    def _lost(self, start: int, by: Value) -> list[Value]:
        found = lost_steps(self._ledger, PublicKey(by), start + 1) if isinstance(by, bytes) else []
        return [
            {
                "id": record.id.hex(),
                "short": short_id(self._ledger, record.id),
                "state": state,
                "steps": steps,
                "author": author_view(self._ledger.authority, record.key),
            }
            for record, state, steps in found[-NEWS_MAX:]
        ]

    def after(self, start: int, request: Mapping[str, Value], now_ms: int) -> dict[str, Value]:
        """The same from an arrival on, without a cursor."""
        by = request.get("by")
        key = by if isinstance(by, bytes) else b""
        arrived = self._projection.came(start, _ENTRIES_MAX)
        limit = request.get("limit")
        most = min(max(1, limit), NEWS_MAX) if type(limit) is int else NEWS_MAX
        rows = self._rows(arrived, key, now_ms, most)
        more = len(rows) == most or len(arrived) == _ENTRIES_MAX
        if more:  # an answer is not lost behind somebody's import
            rows |= self._rows(self._projection.came_for(start, key, _ENTRIES_MAX), key, now_ms, NEWS_MAX)
        closed = request.get("closed")
        arrivals = sorted(one for one in closed if type(one) is int and one >= 0) if isinstance(closed, list) else []
        return {
            "rows": [*sorted(rows.values(), key=lambda row: -int(str(row["arrival"])))],
            "start": start,
            "now_ms": now_ms,
            "more": more,
            "total": max(len(rows), self._projection.count_came(start, key) if more else 0),
            "sealed": self._count_sealed(self._projection.sealed(start + 1, SEQ_MAX), by),
            "closed": self._count_sealed(arrivals, by),
        }

    def _rows(
        self, arrived: list[tuple[int, EntryId, EntryId]], by: bytes, now_ms: int, most: int
    ) -> dict[EntryId, dict[str, Value]]:
        came: dict[EntryId, list[EntryId]] = {}
        last: dict[EntryId, int] = {}
        for arrival, entry, record in arrived:
            came.setdefault(record, []).append(entry)
            last.setdefault(record, arrival)
        rows: dict[EntryId, dict[str, Value]] = {}
        for record, entries in came.items():
            row = self._row(record, entries, by, now_ms)
            if row is not None:
                rows[record] = row | {"arrival": last[record]}
            if len(rows) == most:
                break
        return rows

    def _count_sealed(self, arrivals: list[int], by: Value) -> int:
        """How many of these entries people have sealed, other than whoever asks."""
        authority, count = self._ledger.authority, 0
        for first, many in stretches(arrivals):
            for row in self._ledger.kept(first, many)[0]:
                standing = authority.of(row.key) if row.kind == "sealed" and row.arrival < first + many else None
                count += standing is not None and standing.rank != "node" and row.key != by
        return count

    def _row(self, record: EntryId, entries: list[EntryId], by: bytes, now_ms: int) -> dict[str, Value] | None:
        """A record's news row; None if it has no news. entries: its new entries, latest first."""
        found = next(self._projection.documents(self._ledger, [record]), None)
        if found is None:
            return None
        type_name, _entry, document = found
        authority = self._ledger.authority
        steps: list[Value] = []
        for known in reversed(entries):
            entry = self._ledger.entry(known) if known != record else None
            standing = authority.of(entry.key) if entry is not None else None
            if entry is not None and entry.key != by and standing is not None and standing.rank != "node":
                steps.append(self._with_given(entry_view(self._ledger, entry)))
        fresh = record in entries and document.author != by
        if not steps and not fresh:
            return None
        mine = authority.unit_of(self._me) if self._me is not None else ""
        unit = (authority.unit_of(PublicKey(by)) if by else "") or mine
        fields, author = document.fields(), author_view(authority, document.author)
        to = names(fields.get("to"))
        return {
            "id": record.hex(),
            "short": short_id(self._ledger, record),
            "kind": "record",
            "type": type_name,
            "author": author,
            "time_ms": document.time_ms,
            "to": list(to),
            "new": fresh,
            "for_us": unit != "" and unit in to,
            "ours": unit != "" and author["unit"] == unit,
            "mine": document.author == by,
            "marked": document_mark(document),
            "summary": str(fields.get("headline") or fields.get("instruction") or summary(fields)),
            **{one: plain(fields.get(one)) for one in ("report_no", "vehicles", "narrative") if type_name == "intel"},
            "message": message_of(type_name, fields),
            "happened": plain(happened(fields)),
            "steps": steps,
            **({"narrative": plain(fields.get("narrative"))} if isinstance(self._ledger, InMemory) else {}),  # sealed
            "import_file": plain(fields.get("import_file")),
            "people": [*people_in(fields)],
            **{f"alert_{name}": plain(fields.get(name)) for name in ("kind", "status") if type_name == "alert"},
            **validity(self._ledger, self._projection, type_name, document, now_ms),
        }

    def _with_given(self, step: dict[str, Value]) -> dict[str, Value]:
        """A step; one that takes an exhibit with the seal and mass that were given, for the giver to compare."""
        named = step["fields"].get("give") if step["type"] == "take" and isinstance(step["fields"], dict) else None
        give = self._ledger.entry(bytes.fromhex(named)) if isinstance(named, str) and _ID.fullmatch(named) else None
        view = entry_view(self._ledger, give) if give is not None else {}
        is_its = (view.get("type"), view.get("record")) == ("give", step.get("record"))  # another may be marked
        return step | {"given": view["fields"]} if is_its else step

    def _arrival_at(self, time_ms: int) -> int:
        """The last arrival that is surely from before a time: that of this node's last own entry dated before it.

        Cost: reads what came since.
        """
        stop = self._ledger.arrival()
        while stop > 0:
            first = max(0, stop - _PAGE)
            for item in reversed(self._ledger.arrived(first, stop - first)[0]):
                if item.entry.key == self._me and item.entry.time_ms < time_ms:
                    return item.arrival
            stop = first
        return -1
