"""A search index of names."""

import sqlite3
from collections.abc import Iterator
from weakref import finalize

from ledger.search.index_terms import SearchText, index_words
from ledger.search.query import Query, parse_query

NOW = 1_797_600_000_000


class Index:
    """The words of some texts, as the search index has them."""

    def __init__(self, texts: list[list[str]], tokens: list[list[str]] | None = None) -> None:
        self._db = sqlite3.connect(":memory:")
        finalize(self, self._db.close)
        self._db.execute(
            "CREATE VIRTUAL TABLE words USING fts5 (text, coarse, content = '', columnsize = 0,"
            " tokenize = 'unicode61 remove_diacritics 2')"
        )
        said = [SearchText(one, (), more) for one, more in zip(texts, tokens or [[]] * len(texts), strict=True)]
        rows = [(number, *words) for number, words in enumerate(index_words(said))]
        self._db.executemany("INSERT INTO words (rowid, text, coarse) VALUES (?, ?, ?)", rows)

    def find(self, text: str) -> Iterator[int]:
        """Which of the texts are found: first those that are written so."""
        return self.matching(parse_query(text, NOW))

    def matching(self, query: Query) -> Iterator[int]:
        found: set[int] = set()
        for expression, column in ((query.exact, "text"), (query.coarse, "{text coarse}")):
            if not expression:
                continue
            for (row,) in self._db.execute(
                "SELECT rowid FROM words WHERE words MATCH ?", (f"{column} : ({expression})",)
            ):
                if row not in found:
                    found.add(row)
                    yield row
