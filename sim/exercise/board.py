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
from ledger.records.view import author_view, summary
from ledger.search.operations import step_operations
from ledger.search.query import parse_query, wanted_authors
from ledger.search.sqlite.sqlite_index import Search
from node.app.reading.store import open_reader
from node.client.offline import up_to_date
from node.home import Home
from protocol.acts import Certify, Revoke, parse_act
from protocol.codec import Value

_BY_NODES: Final = ("receipt", "read")  # steps that no officer writes
_ACTS: Final[Mapping[str, type[Certify | Revoke]]] = {"certify": Certify, "revoke": Revoke}
_RECORDS_MAX: Final = 1000  # that one search finds


@dataclass(frozen=True, slots=True)
class Deed:
    """A record, a step on one, or an act, and who wrote it."""

    id: str
    type: str  # of the record; or the act's name
    step: str  # empty: the record itself
    agency: str
    unit: str
    time_ms: int
    to: tuple[str, ...]  # units to which the record is addressed
    summary: str

    def is_by(self, who: str) -> bool:
        """Whether a team, or agency@team, did it."""
        agency, _at, unit = who.rpartition("@")
        return self.unit == unit and agency in ("", self.agency)


class Board:
    """The plain records of one ledger."""

    def __init__(self, ledger: Ledger, search: Search, now_ms: int) -> None:
        self._ledger, self._search, self._now_ms = ledger, search, now_ms
        self._found: dict[str, Sequence[Deed]] = {}

    def records(self, words: str) -> Sequence[Deed]:
        """The records that a search finds, oldest first."""
        if words not in self._found:
            query, ledger = parse_query(words, self._now_ms), self._ledger
            authors = wanted_authors(query, ledger.authority)
            hits = self._search.find(query, _RECORDS_MAX, now_ms=self._now_ms, authors=authors)
            found = [
                self._deed(entry.id.hex(), type_name, "", document.author, document.time_ms, document.fields())
                for type_name, entry, document in self._search.documents(ledger, [hit.id for hit in hits])
            ]
            self._found[words] = sorted(found, key=lambda deed: (deed.time_ms, deed.id))
        return self._found[words]

    def steps(self, record: Deed) -> Sequence[Deed]:
        """Officers' steps on a record, oldest first."""
        steps = step_operations(self._ledger, self._search.steps_of(bytes.fromhex(record.id)))
        found = [self._deed(op.id.hex(), record.type, op.step, op.author, op.time_ms, op.fields) for op in steps]
        return sorted((one for one in found if one.step not in _BY_NODES), key=lambda deed: (deed.time_ms, deed.id))

    def acts(self, name: str, key: str) -> Sequence[Deed]:
        """The acts of that name about the key that is called so, oldest first."""
        found = []
        for item in self._ledger.acts:
            entry = self._ledger.entry(item.id)
            with suppress(FormatError):  # it has no effect
                act = parse_act(item.body or b"")
                if entry is None or not isinstance(act, (Certify, Revoke)) or not isinstance(act, _ACTS[name]):
                    continue
                if author_view(self._ledger.authority, act.subject)["name"] == key:
                    found.append(self._deed(item.id.hex(), name, "", item.key, entry.time_ms, {}))
        return sorted(found, key=lambda deed: (deed.time_ms, deed.id))

    def _deed(
        self, known: str, type_name: str, step: str, author: bytes, time_ms: int, fields: Mapping[str, Value]
    ) -> Deed:
        who = author_view(self._ledger.authority, author)
        to = names(fields.get("to")) if not step else ()
        about = summary(dict(fields))
        return Deed(known, type_name, step, str(who["agency"]), str(who["unit"]), time_ms, tuple(to), about)


@contextmanager
def board_of(home: Home, now_ms: int) -> Iterator[Board]:
    """The board of a home, as its ledger is now; its node may be running."""
    with open_reader(home) as ledger:
        search = up_to_date(home, ledger)
        try:
            yield Board(ledger, search, now_ms)
        finally:
            search.close()
