"""Reads an exercise's ledger for scoring, while its node runs or long after.

with board_of(home) as board:
    board.records("type:alert 01B204CA")
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from typing import Final

from keys.errors import FormatError
from ledger.entries.ledger import Ledger
from ledger.records.field_values import names
from ledger.records.view import author_view, summary, writer_view
from ledger.search.operations import step_operations
from ledger.search.query import parse_query, wanted_authors
from ledger.search.sqlite.sqlite_index import SearchIndex
from node.app.core.store import open_reader
from node.client.local_index import up_to_date
from node.home import Home
from protocol.acts import Certify, Revoke, parse_act
from protocol.codec import Value

_NODE_STEPS: Final = ("receipt", "read")  # steps that no officer writes
_ACTS: Final[Mapping[str, type[Certify | Revoke]]] = {"certify": Certify, "revoke": Revoke}
_RECORDS_MAX: Final = 1000  # for one search


@dataclass(frozen=True, slots=True)
class Deed:
    """Something that a team did in the ledger (a record, a step on one, or an act), and who did it."""

    id: str
    type: str  # the record's type, or the act's name
    step: str  # empty for the record itself
    agency: str
    unit: str
    time_ms: int
    to: tuple[str, ...]  # units to which the record is addressed
    summary: str

    def is_by(self, who: str) -> bool:
        """Return whether `who`, a team or agency@team, is the author."""
        agency, _at, unit = who.rpartition("@")
        return self.unit == unit and agency in ("", self.agency)


class Board:
    """Finds the unsealed records, steps and acts of one ledger for scoring."""

    def __init__(self, ledger: Ledger, search: SearchIndex, now_ms: int) -> None:
        self._ledger, self._search, self._now_ms = ledger, search, now_ms
        self._search_cache: dict[str, Sequence[Deed]] = {}

    def records(self, words: str) -> Sequence[Deed]:
        """Return the records that the search `words` finds, oldest first."""
        if words not in self._search_cache:
            query, ledger = parse_query(words, self._now_ms), self._ledger
            authors = wanted_authors(query, ledger.authority)
            hits = self._search.find(query, _RECORDS_MAX, now_ms=self._now_ms, authors=authors)
            deeds = [
                self._make_deed(entry.id.hex(), type_name, "", document.author, document.time_ms, document.fields())
                for type_name, entry, document in self._search.documents(ledger, [hit.id for hit in hits])
            ]
            self._search_cache[words] = sorted(deeds, key=lambda deed: (deed.time_ms, deed.id))
        return self._search_cache[words]

    def steps(self, record: Deed) -> Sequence[Deed]:
        """Return the steps that officers wrote on a record, oldest first."""
        steps = step_operations(self._ledger, self._search.steps_of(bytes.fromhex(record.id)))
        deeds = [self._make_deed(op.id.hex(), record.type, op.step, op.author, op.time_ms, op.fields) for op in steps]
        return sorted(
            (deed for deed in deeds if deed.step not in _NODE_STEPS), key=lambda deed: (deed.time_ms, deed.id)
        )

    def acts(self, name: str, key: str) -> Sequence[Deed]:
        """Return the acts of kind `name` whose subject is the key called `key`, oldest first."""
        deeds = []
        for stored_act in self._ledger.acts:
            entry = self._ledger.entry(stored_act.id)
            with suppress(FormatError):  # a malformed act has no effect
                act = parse_act(stored_act.body or b"")
                if entry is None or not isinstance(act, (Certify, Revoke)) or not isinstance(act, _ACTS[name]):
                    continue
                if author_view(self._ledger.authority, act.subject)["name"] == key:
                    deeds.append(self._make_deed(stored_act.id.hex(), name, "", stored_act.key, entry.time_ms, {}))
        return sorted(deeds, key=lambda deed: (deed.time_ms, deed.id))

    def _make_deed(
        self, entry_id: str, type_name: str, step: str, author: bytes, time_ms: int, fields: Mapping[str, Value]
    ) -> Deed:
        author_info = writer_view(self._ledger, author, bytes.fromhex(entry_id))
        to = names(fields.get("to")) if not step else ()
        about = summary(dict(fields))
        return Deed(
            entry_id, type_name, step, str(author_info["agency"]), str(author_info["unit"]), time_ms, tuple(to), about
        )


@contextmanager
def board_of(home: Home, now_ms: int) -> Iterator[Board]:
    """Open a Board on the current state of a home's ledger. Its node may be running."""
    with open_reader(home) as ledger:
        search = up_to_date(home, ledger)
        try:
            yield Board(ledger, search, now_ms)
        finally:
            search.close()
