"""Lists the records that are due for review, and gives each record's review dates (SPEC.md 10.3)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from ledger.records.causes import alert_is_in_force
from ledger.records.field_values import time_ms
from ledger.records.handling import document_mark
from ledger.records.view import short_id, summary
from ledger.search.alert_ends import is_unattended
from ledger.search.crossed_ends import find_crossed_change, list_ending_corrections
from ledger.search.current import CurrentStates
from ledger.search.index import Due
from ledger.search.reviews import MONTH_MS, Term, last_review, review_ms
from node.api.row_state import is_lapsed, public_cause_in
from node.requests.core.alert_chain import alert_message, validity
from node.requests.core.rows import clamp_rows, writer_row
from protocol.entry import EntryId
from protocol.limits import NEVER_MS
from protocol.schema import review_months

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence

    from keys.signing import PublicKey
    from ledger.entries.ledger import Ledger
    from ledger.records.document import Document
    from ledger.records.state import RecordState
    from ledger.search.query import Query
    from ledger.search.sqlite.sqlite_index import SearchIndex
    from node.api.calls.records import ReviewState
    from node.api.calls.reviews import ReviewAnswer, ReviewRequest, ReviewRow


class Reviews:
    """Reads one ledger. `me` is the node's key: its agency's records are meant if no agency is named."""

    def __init__(self, ledger: Ledger, search: SearchIndex, me: PublicKey | None, clock: Callable[[], int]) -> None:
        self._ledger = ledger
        self._search = search
        self._me = me
        self._clock = clock

    def list_due(self, request: ReviewRequest) -> ReviewAnswer:
        """Return the records that are due for review, the longest overdue first, and the review terms."""
        now_ms = self._clock()
        agency = "" if request.agency == "*" else request.agency or self._own_agency()
        due_records = [] if request.lapsing else self._search.due(now_ms, agency, clamp_rows(request.limit))
        states = CurrentStates(self._ledger, self._search, now_ms)
        due_rows = filter(None, (self._review_row(due, states) for due in due_records))
        rows = [*due_rows]
        if request.lapsing:
            rows = [*self._lapsing_rows(agency, now_ms)]
            listed_ids = {row["id"] for row in rows}
            rows += (row for row in self._crossed_rows(agency, states, now_ms) if row["id"] not in listed_ids)
        answer: ReviewAnswer = {
            "rows": rows,
            "now_ms": now_ms,
            "count": len(rows) if request.lapsing else self._search.count_due(now_ms, agency),
            "months": dict(review_months()),
            "said": [
                {"agency": owner, "type": type_name, "months": term.months, "closed_days": term.closed_days}
                for (owner, type_name), term in sorted(self._search.terms().said.items())
            ],
        }
        if request.term_type:
            term = Term(request.term_months, request.term_closed_days)
            counts = self._search.count_changed_by(term, now_ms, agency, request.term_type)
            answer["would_close"], answer["would_open"] = counts
        return answer

    def _lapsing_rows(self, agency: str, now_ms: int) -> Iterator[ReviewRow]:
        """Yield the alerts that searches leave out now or within a month, unless they have ended or will by then.

        They are those of `agency`, and those that nobody answers for: no other agency would be told of these.
        A marked alert is listed even if it has expired, since its end is a secret. That it is a cancellation is none.
        """
        terms, states = self._search.terms(), CurrentStates(self._ledger, self._search, now_ms)
        owners = sorted({standing.agency for standing in self._ledger.authority.standings.values()})
        closing = (due for owner in owners for due in self._search.closing_alerts(owner, now_ms, now_ms + MONTH_MS))
        alerts = {due.record: due for due in closing if due.agency == agency or self._is_unattended(due, states)}
        for _entry, state in states.with_entries(alerts):
            closes_ms = terms.closes_ms(alerts[state.id].due_ms, alerts[state.id].agency, "alert")
            if (row := self._review_row(alerts[state.id], states)) is None:
                continue
            will_lapse = alert_is_in_force(state.fields.get("kind"), state.cause) and state.until_ms == closes_ms
            may_lapse = state.mark and not public_cause_in(row) and state.fields.get("kind") != "cancel"
            if state.document is not None and (will_lapse or is_lapsed(row) or may_lapse):
                yield {**row, "closes_ms": closes_ms, "message": alert_message(state.document)}

    def _crossed_rows(self, agency: str, states: CurrentStates, now_ms: int) -> Iterator[ReviewRow]:
        """Yield the alerts whose end has crossed a change, unless time has ended them and their updates anyway."""
        unsettled_ids = (listed.record for listed in self._search.listed("alert", unsettled=True))
        alert_ids = sorted({*self._search.possibly_crossed_alerts(agency), *unsettled_ids})
        for _entry, state in states.with_entries(alert_ids):
            if state.document is None or state.document.agency != agency:
                continue
            if not (crossed := find_crossed_change(self._ledger, states.chains, state)):
                continue
            later_alerts = (later.alert for later in states.chains.follow(state.id, agency) if later.is_binding)
            update_ids = [EntryId(alert.record) for alert in later_alerts if alert.relation == "updates"]
            updates = (update for _entry, update in states.with_entries(update_ids))
            is_cut_short = crossed == "correction" and not state.closed_ms and list_ending_corrections(state.document)
            if not is_cut_short and all(_is_outdated(alert, now_ms) for alert in (state, *updates)):
                continue
            since_ms = state.end.step.time_ms if state.end else state.document.time_ms
            due = Due(0, state.id, agency, "alert", due_ms=since_ms, closed=False)
            if row := self._review_row(due, states):
                yield {**row, "closes_ms": due.due_ms, "message": alert_message(state.document)}

    def _is_unattended(self, due: Due, states: CurrentStates) -> bool:
        alert = states.chains.read_alert(due.record)
        return alert is not None and is_unattended(self._ledger, alert)

    def count(self) -> int:
        """Return how many records of the node's own agency are due for review."""
        agency = self._own_agency()
        return self._search.count_due(self._clock(), agency) if agency else 0

    def closed(self, types: Sequence[str] = ()) -> int:
        """Return how many records of these types, or of any, searches leave out because their review is overdue."""
        return self._search.count_due(self._clock(), closed=True, types=types)

    def closed_to_figures(self, query: Query) -> int:
        """Return how many closed seizures the statistics may lack. They count, but their words are not searched."""
        return self.closed(("seizure",)) if query.exact else 0

    def of(self, type_name: str, document: Document, current: RecordState | None = None) -> ReviewState:
        """Return when a record is due for review, whether it is closed or expired, and who last reviewed it.

        `current` is its state, if the caller has computed that already.
        """
        now_ms, terms = self._clock(), self._search.terms()
        due_ms = terms.due_ms(review_ms(document, self._ledger.charter.founded_ms), document.agency, type_name)
        state: ReviewState = {"review_ms": due_ms}
        current = current or CurrentStates(self._ledger, self._search, now_ms).of_document(type_name, document)
        if current.expired_ms is not None:
            state["ended_ms"] = current.expired_ms
        if due_ms <= now_ms:
            state["due"] = True
        if current.cause == "unreviewed":
            state["closed"] = True
        review = last_review(document)
        if review is not None:
            state["reviewed"] = {
                "time_ms": review.time_ms,
                "author": writer_row(self._ledger, review.author, review.op),
                "reason": str(review.value.get("reason")) if isinstance(review.value, dict) else "",
            }
        return state

    def _own_agency(self) -> str:
        """Return the node's agency, or "" if it has no certificate."""
        standing = self._ledger.authority.of(self._me) if self._me is not None else None
        return standing.agency if standing is not None else ""

    def _review_row(self, due: Due, states: CurrentStates) -> ReviewRow | None:
        """Return the row of a record that is due, or None if it cannot be read."""
        stored = self._search.document(self._ledger, due.record)
        if stored is None:
            return None
        _entry, document = stored
        row: ReviewRow = {
            "id": due.record.hex(),
            "short": short_id(self._ledger, due.record),
            "kind": "record",
            "type": due.type,
            "author": writer_row(self._ledger, document.author, document.record),
            "time_ms": document.time_ms,
            "due_ms": due.due_ms,
            "closed": due.closed,
            "marked": document_mark(document),
            "summary": summary(document.fields()),
            **validity(states, due.type, document),
        }
        return row


def _is_outdated(alert: RecordState, now_ms: int) -> bool:
    """Return whether an alert is known to have expired or lapsed. A marked one's expiry is a secret."""
    sides = alert.document.conflicts().get("valid_until", ()) if alert.document else ()
    has_later_end = any((time_ms(side.value) or NEVER_MS) > now_ms for side in sides)
    return alert.closed_ms is not None or (alert.expired_ms is not None and not alert.mark and not has_later_end)
