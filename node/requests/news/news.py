"""Lists the records that changed since the user last looked. It uses arrival order: old entries may arrive late.

Entries that nodes write themselves (receipts, checkpoints) are not news, and neither are the caller's own.
"""

from collections.abc import Sequence
from functools import partial
from itertools import islice
from typing import Final

from keys.patterns import WHOLE_ID
from keys.signing import PublicKey
from ledger.entries.arrival_times import last_arrival_before
from ledger.entries.in_memory import InMemory
from ledger.entries.ledger import Ledger
from ledger.entries.lost_steps import find_lost_steps
from ledger.entries.rows import stretches
from ledger.records.document import Document
from ledger.records.field_values import extract_message, named_officer, names, request_kind
from ledger.records.handling import document_mark
from ledger.records.view import plain, short_id, summary
from ledger.search.current import CurrentStates
from ledger.search.language.moments import span
from ledger.search.query import OutsideStep
from node.api.calls.news import LostStepsRow, NewsAnswer, NewsGroup, NewsPage, NewsRequest, NewsRow, NewsStep
from node.api.calls.reviews import ReviewRequest
from node.requests.core.alert_chain import alert_message, validity
from node.requests.core.rows import clamp_rows, entry_row, writer_row
from node.requests.core.sources import Handlers, Sources
from node.requests.news.brief_news import select_news
from node.requests.records.caveats import add_caveats
from node.text.entities import people_in
from protocol import list_limits
from protocol.entry import Entry, EntryId
from protocol.limits import SEQ_MAX
from protocol.schema import happened
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

_BATCH_SIZE: Final = 64  # documents that are in memory at once


class News:
    """Reads one ledger. `me` is the node's own key. `is_past` says that its records may have been marked since."""

    def __init__(self, ledger: Ledger, projection: SearchIndex, me: PublicKey | None, *, is_past: bool = False) -> None:
        self._is_past = is_past
        self._ledger = ledger
        self._projection = projection
        self._me = me

    def list_news(self, request: NewsRequest, now_ms: int, sealed_steps: Sequence[OutsideStep] = ()) -> NewsAnswer:
        """Return the records that arrived or got new steps after the arrival or time that the request names.

        The `sealed_steps` are listed among the others, unopened. Whoever has decrypted them fills in their content.
        """
        start = -1 if request.after is None else request.after
        if request.since:
            since_ms = span("since", request.since, now_ms)[0]
            start = -1 if self._me is None else last_arrival_before(self._ledger, self._me, since_ms)
        if start >= self._ledger.arrival():  # the caller's cursor is from before the home was rebuilt
            start = -1
        cursor = self._projection.cursor() - 1
        if not request.since:  # the index may be being rebuilt, which makes nothing new
            cursor = max(cursor, start)
        lost = self._lost_steps(start, request.by)
        return {**self.after(start, request, now_ms, sealed_steps), "cursor": cursor, "lost_steps": lost}

    def _lost_steps(self, start: int, caller: bytes | None) -> list[LostStepsRow]:
        """Return other agencies' records that were closed or erased after `start`, with the caller's steps on them."""
        losses = find_lost_steps(self._ledger, PublicKey(caller), start + 1) if caller is not None else []
        return [
            {
                "id": record.id.hex(),
                "short": short_id(self._ledger, record.id),
                "state": state,
                "steps": steps,
                "author": writer_row(self._ledger, record.key, record.id),
            }
            for record, state, steps in losses
        ]

    def after(
        self, start: int, request: NewsRequest, now_ms: int, sealed_steps: Sequence[OutsideStep] = ()
    ) -> NewsPage:
        """Return the news after the arrival `start`, ignoring the request's own `after` and `since`."""
        caller = request.by or b""
        stepped = sorted({step.record.id for step in sealed_steps})
        if request.brief and not self._is_past:
            request = NewsRequest.parse({**request.fields(), "also": [*request.also, *stepped]}) if stepped else request
            rows, groups = self._load_brief(start, request, now_ms)
            total = len(rows) + sum(group["count"] for group in groups)
        else:
            (rows, total), groups = self._load_latest(start, request, now_ms), []
        if stepped:
            new_records = self._projection.new_to_read(start, caller, stepped)
            arrived = [(new_records[record], record, record) for record in stepped if record in new_records]
            arrived += self._projection.came_on(stepped, start, caller)
            is_cut, counted = total > len(rows) and not groups, {record for _arrival, _entry, record in arrived}
            arrived += [(step.arrival, step.id, step.record.id) for step in sealed_steps]
            for record, row in self._news_rows(sorted(arrived, reverse=True), caller, now_ms).items():
                total += record not in rows and not (is_cut and record in counted)
                rows[record] = {**rows.get(record, row), **row}
        page: NewsPage = {
            "rows": sorted(rows.values(), key=lambda row: -row["arrival"]),
            "start": start,
            "now_ms": now_ms,
            "more": total > len(rows),
            "total": total,
            "sealed": self._count_sealed(self._projection.sealed(start + 1, SEQ_MAX), caller),
            "closed": self._count_sealed(sorted(arrival for arrival in request.closed if arrival >= 0), caller),
        }
        return {**page, "groups": groups} if request.brief else page

    def _load_latest(self, start: int, request: NewsRequest, now_ms: int) -> tuple[dict[EntryId, NewsRow], int]:
        """Return the rows of the latest news, and how many records have news."""
        caller, index = request.by or b"", self._projection
        rows_max = list_limits.NEWS_ROWS if request.limit is None else max(1, clamp_rows(request.limit))
        arrived = index.came_latest(start, rows_max + 1, caller)
        records = [*dict.fromkeys(record for _arrival, _entry, record in arrived)]
        if len(records) <= rows_max:
            rows = self._news_rows(arrived, caller, now_ms)
            return rows, len(rows)
        rows = self._news_rows([row for row in arrived if row[2] != records[-1]], caller, now_ms)
        # A reply to the caller must not be lost behind somebody's large import.
        rows |= self._news_rows(index.came_for(start, caller, SEQ_MAX), caller, now_ms)
        return rows, max(len(rows), index.count_came(start, caller))

    def _load_brief(
        self, start: int, request: NewsRequest, now_ms: int
    ) -> tuple[dict[EntryId, NewsRow], list[NewsGroup]]:
        """Return the rows and the groups of a brief answer."""
        caller = request.by or b""
        brief = select_news(
            self._ledger,
            self._projection,
            request,
            start=start,
            unit=self._unit_of(caller),
            now_ms=now_ms,
            is_other_person=partial(self._is_other_person, caller=caller),
        )
        arrived = [(arrival, record, record) for record, arrival in brief.listed.items() if arrival > start]
        arrived += self._projection.came_on(brief.listed, start, caller)
        rows = self._news_rows(sorted(arrived, reverse=True), caller, now_ms)
        for record in brief.to_answer.intersection(rows):
            rows[record]["owed"] = True
        return rows, brief.groups

    def _unit_of(self, caller: bytes) -> str:
        """Return the caller's unit, or else the node's."""
        authority = self._ledger.authority
        return authority.unit_of(PublicKey(caller)) or (authority.unit_of(self._me) if self._me is not None else "")

    def _news_rows(
        self, arrived: list[tuple[int, EntryId, EntryId]], caller: bytes, now_ms: int
    ) -> dict[EntryId, NewsRow]:
        """Return a row for each record that has news. `arrived` has (arrival, entry, its record), the latest first."""
        new_entries: dict[EntryId, list[EntryId]] = {}
        last_arrivals: dict[EntryId, int] = {}
        for arrival, entry_id, record in arrived:
            new_entries.setdefault(record, []).append(entry_id)
            last_arrivals.setdefault(record, arrival)
        rows: dict[EntryId, NewsRow] = {}
        unread, states = iter(new_entries), CurrentStates(self._ledger, self._projection, now_ms)
        while records := [*islice(unread, _BATCH_SIZE)]:
            for type_name, _entry, document in [*self._projection.documents(self._ledger, records)]:
                record = document.record
                row = self._news_row(type_name, document, new_entries[record], last_arrivals[record], caller, states)
                if row is not None:
                    rows[record] = row
        return rows

    def _count_sealed(self, arrivals: list[int], caller: bytes) -> int:
        """Count the sealed entries among these arrivals that people other than the caller wrote."""
        sealed_count = 0
        for first, count in stretches(arrivals):
            rows = (row for row in self._ledger.kept(first, count)[0] if row.arrival < first + count)
            sealed_count += sum(row.kind == "sealed" and self._is_other_person(row.key, caller) for row in rows)
        return sealed_count

    def _is_other_person(self, key: PublicKey, caller: bytes) -> bool:
        """Return whether a key is certified, and is neither a node's nor the caller's."""
        standing = self._ledger.authority.of(key)
        return standing is not None and standing.rank != "node" and key != caller

    def _news_row(
        self,
        type_name: str,
        document: Document,
        entry_ids: list[EntryId],
        arrival: int,
        caller: bytes,
        states: CurrentStates,
    ) -> NewsRow | None:
        """Return a record's row, or None if none of its new entries is news. `entry_ids` has the latest first."""
        record = document.record
        step_entries = (self._ledger.entry(entry_id) for entry_id in reversed(entry_ids) if entry_id != record)
        steps = [self._news_step(step) for step in step_entries if step and self._is_other_person(step.key, caller)]
        is_new = record in entry_ids and document.author != caller
        if not steps and not is_new:
            return None
        add_caveats(self._ledger, self._projection, type_name, document, steps)
        unit = self._unit_of(caller)
        fields, author = document.fields(), writer_row(self._ledger, document.author, record)
        addressees = names(fields.get("to"))
        headline = fields.get("headline") or fields.get("instruction") or summary(fields)
        row: NewsRow = {
            "id": record.hex(),
            "short": short_id(self._ledger, record),
            "kind": "record",
            "type": type_name,
            "author": author,
            "time_ms": document.time_ms,
            "arrival": arrival,
            "to": addressees,
            "new": is_new,
            "for_us": unit != "" and unit in addressees,
            "ours": unit != "" and author["unit"] == unit,
            "mine": document.author == caller,
            "marked": document_mark(document),
            "summary": str(headline),
            "message": alert_message(document) if type_name == "alert" else extract_message(type_name, fields),
            "happened": plain(happened(fields)),
            "steps": steps,
            "import_file": plain(fields.get("import_file")),
            "people": people_in(fields),
            **validity(states, type_name, document),
        }
        was_sealed = isinstance(self._ledger, InMemory)
        if type_name == "intel" or was_sealed:
            row["narrative"] = plain(fields.get("narrative"))
        if type_name == "intel":
            row["report_no"] = plain(fields.get("report_no"))
            row["vehicles"] = plain(fields.get("vehicles"))
        if type_name == "rfi":
            row["rfi_kind"], row["officer"] = request_kind(fields), named_officer(fields)
        if type_name == "alert":
            row["alert_kind"] = plain(fields.get("kind"))
            row["alert_status"] = plain(fields.get("status"))
            row["precedence"] = plain(fields.get("precedence"))
        return row

    def _news_step(self, entry: Entry) -> NewsStep:
        """Return a step. One that takes an exhibit includes the seal and mass that were given, for comparison."""
        step: NewsStep = {**entry_row(self._ledger, entry)}
        give_id = step["fields"].get("give") if step["type"] == "take" else None
        if (
            isinstance(give_id, str)
            and WHOLE_ID.fullmatch(give_id)
            and (give := self._ledger.entry(bytes.fromhex(give_id)))
        ):
            give_row = entry_row(self._ledger, give)
            if give_row["type"] == "give" and give_row.get("record") == step.get("record"):  # another may be marked
                step["given"] = give_row["fields"]
        return step


def _list_news(sources: Sources, request: NewsRequest) -> NewsAnswer:
    news = News(sources.ledger, sources.index, sources.me, is_past=sources.is_past)
    return news.list_news(request, sources.clock(), sources.searched.outside.steps.get("", ()))


HANDLERS: Handlers = [
    NewsRequest.answered_by(_list_news),
    ReviewRequest.answered_by(lambda sources, request: sources.reviews.list_due(request)),
]
