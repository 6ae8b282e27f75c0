"""Lists who owes what, for one reader. Without a purpose, only a marked record's public facts select or rank it."""

from collections.abc import Callable, Collection
from dataclasses import dataclass

from ledger.entries.ledger import Ledger
from node.requests.readings.access import Access
from protocol.entry import EntryId
lazy from ledger.search.open_work import AlarmCardReader, Shortlist
lazy from ledger.search.overdue import OverdueRecord, list_overdue
lazy from ledger.search.sqlite.sqlite_index import SearchIndex
lazy from node.requests.core.rows import clamp_rows


@dataclass(frozen=True, slots=True)
class Duties:
    """The index's lists of open work. `BoardTables` says what each of them has."""

    ledger: Ledger
    index: SearchIndex
    access: Access
    now_ms: int

    def board(self, type_name: str, most: int, settled_max: int) -> tuple[Shortlist, list[EntryId]]:
        return self.index.board(type_name, self.now_ms, most, settled_max, has_purpose=self.access.has_purpose)

    def owed(self, type_name: str, unit: str, most: int, *, with_lists: bool) -> Shortlist:
        has_purpose = self.access.has_purpose
        return self.index.owed(type_name, unit, self.now_ms, most, has_purpose=has_purpose, with_lists=with_lists)

    def owed_by_name(self, unit: str, is_own_name: Callable[[str], bool], most: int) -> list[EntryId]:
        return self.index.owed_by_name(unit, is_own_name, most, has_purpose=self.access.has_purpose)

    def awaited(self, type_name: str, unit: str, authors: Collection[bytes], most: int) -> Shortlist:
        return self.index.awaited(type_name, unit, authors, self.now_ms, most, has_purpose=self.access.has_purpose)

    def held(self, unit: str, most: int | None) -> Shortlist:
        """Who holds a marked exhibit is part of its content. So only a whole list has those without a purpose."""
        return self.index.held(unit, clamp_rows(most), with_marked=self.access.has_purpose or most is None)

    def overdue(self) -> list[OverdueRecord]:
        return list_overdue(self.ledger, self.index, self.now_ms, marked=self.access.has_purpose)

    def card_reader(self, unit: str, key: bytes | None) -> AlarmCardReader:
        return AlarmCardReader(unit, key, self.now_ms, has_purpose=self.access.has_purpose)
