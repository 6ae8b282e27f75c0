"""Finds the word or filter that has emptied an answer, and counts the records that match without it.

Each count is a request of the command's own kind, with its purpose. So it covers only what the command could list, and
the marked records in it become part of the command's logged reading.
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from functools import cache
from typing import Final, NamedTuple

from ledger.search.language.misread_words import refuse_misread_words
from ledger.search.language.plate_numbers import read_plate
from ledger.search.language.selectors import phone_written
from ledger.search.query import join_query, split_query
from node.api.calls.search import FindRequest
from node.api.calls.seizures import StatsRequest
from node.api.request import send
from node.app.core.purpose_readers import Errand
from node.app.core.session import Session
from node.app.reading.doubts import keeping_coverage
from node.app.reading.purpose import looking_aside
from node.client import Node
from node.system.clock import wall_ms
from node.text.i18n import _
from node.text.notices import Notice
from node.text.queries import describe_query

_PARTS_MAX: Final = 12  # of a longer query, the words are only left out all at once


class _QueryPart(NamedTuple):
    """One word or phrase, all values of one filter, or the period."""

    words: tuple[tuple[str, bool], ...] = ()
    filters: tuple[tuple[str, str], ...] = ()


def explain_empty_search(
    session: Session,
    node: Node,
    query: str,
    *,
    limit: int,
    earlier: bool = True,
    absent_words: Collection[str] = (),
) -> list[Notice]:
    """Say which part of a query leaves a search without matches.

    `limit` is how many the command would list. `absent_words` are known to be in no record.
    """
    words, _filters = split_query(query)
    text, purpose = " ".join(word for word, _is_phrase in words), session.purpose()
    is_one_number = len(words) > 1 and bool(read_plate(text) or phone_written(text))

    def count(words: str) -> int:
        if not words:  # that everything matches nothing at all says nothing
            return 0
        if any(word in absent_words for word in words.split()):
            return 0
        request = FindRequest(words=words, limit=limit if purpose else 1, total=True, earlier=earlier, **purpose)
        return send(node, request).get("total", 0)

    with keeping_coverage(node), looking_aside(session, Errand.HINT):
        return _explain(_split_parts(query, joins_words=is_one_number), count)


def explain_empty_figures(session: Session, node: Node, query: str) -> list[Notice]:
    """Say which part of a query leaves the figures without a seizure. Raises UsageError if it was misread."""
    refuse_misread_words(query)

    def count(words: str) -> int:
        request = StatsRequest(words=words, by="month", **session.purpose())
        return sum(row["count"] for row in send(node, request)["rows"])

    with keeping_coverage(node), looking_aside(session, Errand.HINT):
        return _explain(_split_parts(query), count)


def _explain(parts: Sequence[_QueryPart], count: Callable[[str], int]) -> list[Notice]:
    """Try leaving out each word; else each filter; else the words that occur nowhere; else all words."""
    count = cache(count)
    words = [part for part in parts if part.words]

    def list_attempts() -> Iterator[list[list[_QueryPart]]]:
        if len(parts) <= _PARTS_MAX:
            yield [[part] for part in words]
            yield [[part] for part in parts if part.filters]
            yield [[part for part in words if not count(_join([part]))]]
        yield [words]

    for attempts in list_attempts():
        counts = [(omitted, count(_join(parts, omitted))) for omitted in attempts if omitted]
        if notices := [_describe(omitted, number) for omitted, number in counts if number]:
            return notices
    return []


def _describe(omitted: Sequence[_QueryPart], count: int) -> Notice:
    if omitted[0].words:
        part = ", ".join("«" + " ".join(word for word, _is_phrase in part.words) + "»" for part in omitted)
    else:
        part = f"«{describe_query(_join(omitted), wall_ms())}»"
    return Notice(_("records that match without {part}: {count}").format(part=part, count=count), kind="empty")


def _split_parts(query: str, *, joins_words: bool = False) -> list[_QueryPart]:
    words, filters = split_query(query)
    by_name: dict[str, list[tuple[str, str]]] = {}
    for name, value in filters:
        by_name.setdefault("since" if name == "until" else name, []).append((name, value))
    word_groups = [words] if joins_words else [[word] for word in dict.fromkeys(words)]
    return [
        *(_QueryPart(words=tuple(group)) for group in word_groups),
        *(_QueryPart(filters=tuple(group)) for group in by_name.values()),
    ]


def _join(parts: Sequence[_QueryPart], omitted: Collection[_QueryPart] = ()) -> str:
    kept_parts = [part for part in parts if part not in omitted]
    words = (word for part in kept_parts for word in part.words)
    filters = (pair for part in kept_parts for pair in part.filters)
    return join_query(words, filters)
