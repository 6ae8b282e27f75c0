"""Tries a query's words on fields that the index has no row for, such as an earlier version of a record."""

import sqlite3
from collections.abc import Mapping, Sequence

from ledger.search.query import Query
from ledger.search.sqlite.index_rows import record_words
from protocol.codec import Value


class WordCheck:
    """An index of one row at a time, in memory. It reads the words as the real index does. Close it after use."""

    def __init__(self, query: Query, *, with_alike: bool) -> None:
        """`with_alike` says whether a similar spelling matches too."""
        self._matches = [f"text : ({query.exact})"] if query.exact else []
        if with_alike and query.coarse:
            self._matches.append(f"{{text coarse}} : ({query.coarse})")
        self._db = sqlite3.connect(":memory:")
        self._db.execute(
            "CREATE VIRTUAL TABLE words USING fts5 (text, coarse, tokenize = 'unicode61 remove_diacritics 2')"
        )

    def has_words(self, versions: Sequence[Mapping[str, Value]]) -> bool:
        """Return whether a record with one of these sets of fields would match."""
        self._db.execute("DELETE FROM words")
        self._db.executemany("INSERT INTO words VALUES (?, ?)", (record_words("", fields) for fields in versions))
        cursors = (self._db.execute("SELECT 1 FROM words WHERE words MATCH ?", (match,)) for match in self._matches)
        return any(rows.fetchall() for rows in cursors)

    def close(self) -> None:
        self._db.close()
