"""The records that are due for review, and each record's review dates (SPEC.md 10.3)."""

from collections.abc import Callable, Mapping
from typing import Final

from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.records.document import Document
from ledger.records.handling import document_mark
from ledger.records.view import author_view, short_id, summary
from ledger.search.index import Due, Index
from ledger.search.reviews import last_review, review_ms
from node.requests.views.alert_chain import ended, validity
from protocol.codec import Value
from protocol.schema import review_months

_ROWS_MAX: Final = 1000


class Reviews:
    """Reads one ledger; `me` is the node's own key, whose agency's records are meant where none is named."""

    def __init__(self, ledger: Ledger, search: Index, me: PublicKey | None, clock: Callable[[], int]) -> None:
        self._ledger = ledger
        self._search = search
        self._me = me
        self._clock = clock

    def review(self, request: Mapping[str, Value]) -> Value:
        """Records of `agency` ("*": of all) that are due, the longest first; with the times that types have."""
        now_ms, agency = self._clock(), self._agency(request.get("agency"))
        found = sorted(self._search.due(now_ms, agency, _ROWS_MAX), key=lambda due: due.due_ms)
        rows: list[Value] = [row for due in found if (row := self._row(due)) is not None]
        said: list[Value] = [
            {"agency": of, "type": name, "months": term.months, "closed_days": term.closed_days}
            for (of, name), term in sorted(self._search.terms().said.items())
        ]
        return {
            "rows": rows,
            "now_ms": now_ms,
            "count": self._search.count_due(now_ms, agency),
            "months": {**review_months()},
            "said": said,
        }

    def count(self) -> int:
        """How many records of the node's own agency are due."""
        agency = self._agency(None)
        return self._search.count_due(self._clock(), agency) if agency else 0

    def closed(self) -> int:
        """How many records searches leave out, as nobody looked at them for long."""
        return self._search.count_due(self._clock(), closed=True)

    def of(self, type_name: str, document: Document) -> dict[str, Value]:
        """A record's review state: "ended_ms", "review_ms", "due", "closed", "reviewed"."""
        now_ms, terms = self._clock(), self._search.terms()
        found = ended(type_name, document.fields(), now_ms)
        due_ms = terms.due_ms(review_ms(document, self._ledger.charter.founded_ms), document.agency, type_name)
        found |= {"review_ms": due_ms} | ({"due": True} if due_ms <= now_ms else {})
        if terms.closes_ms(due_ms, document.agency, type_name) <= now_ms:
            found["closed"] = True
        last = last_review(document)
        if last is not None:
            found["reviewed"] = {
                "time_ms": last.time_ms,
                "author": author_view(self._ledger.authority, last.author),
                "reason": str(last.value.get("reason")) if isinstance(last.value, dict) else "",
            }
        return found

    def _agency(self, named: Value) -> str:
        if isinstance(named, str) and named:
            return "" if named == "*" else named
        me = self._ledger.authority.of(self._me) if self._me is not None else None
        return me.agency if me is not None else ""

    def _row(self, due: Due) -> dict[str, Value] | None:
        found = self._search.document(self._ledger, due.record)
        if found is None:
            return None
        document = found[1]
        return {
            "id": due.record.hex(),
            "short": short_id(self._ledger, due.record),
            "kind": "record",
            "type": due.type,
            "author": author_view(self._ledger.authority, document.author),
            "time_ms": document.time_ms,
            "due_ms": due.due_ms,
            "closed": due.closed,
            "marked": document_mark(document),
            "summary": summary(document.fields()),
            **validity(self._ledger, self._search, due.type, document, self._clock()),
        }
