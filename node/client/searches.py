"""Searches for typed words under both of their readings: «героин за ноябрь» names a period, and is also text."""

import re
from typing import Final

from keys.patterns import LazyPattern
from ledger.search.match_order import rank_match
from node.api.calls.search import FindAnswer, FindRequest
from node.api.request import Purpose, RequestTarget, send
lazy from ledger.search.query import join_query, split_query
lazy from node.client.queries import read_phrase_query

_MAY_BE_PHRASE: Final = LazyPattern(  # a word, a year, a date, or a part of a year; most plates and phones have none
    r"[^\W\d]{3}|(?<!\d)(?:19|20)\d\d(?!\d)|\d\.\d|\b(?:[qh]\d|\d ?(?:m|кв|oy|ой))\b", re.IGNORECASE
)


def find_phrase_query(node: RequestTarget, query: str, purpose: Purpose) -> str:
    """Return the query with its period and its lists of drugs or regions as filters, or "" if it has none."""
    if not _MAY_BE_PHRASE.search(" ".join(word for word in query.split() if ":" not in word)):
        return ""
    return read_phrase_query(node, query, purpose)


def find_either(node: RequestTarget, request: FindRequest, phrase_query: str) -> FindAnswer:
    """Return the records that match the request's words or `phrase_query`, which may be "". Each is counted once."""
    as_text = send(node, request)
    if not phrase_query:
        return as_text
    as_phrase = send(node, _with_fields(request, words=phrase_query, partly=False))
    text_matches = {match["id"]: match for match in as_text["hits"] if "fits" not in match}
    matches = {match["id"]: match for match in as_phrase["hits"]} | text_matches
    answer: FindAnswer = {**as_phrase, **as_text}
    answer["cursor"] = min(as_text["cursor"], as_phrase["cursor"])
    answer["marked_left_out"] = max(as_text["marked_left_out"], as_phrase["marked_left_out"])
    if len(matches) > len(text_matches):  # partial matches would now only be the same words at other times
        answer["hits"] = sorted(matches.values(), key=rank_match)[: request.limit]
        answer.pop("more_partial", None)
    if request.total:
        totals = as_text.get("total", 0), as_phrase.get("total", 0)
        shared = len(text_matches) + len(as_phrase["hits"]) - len(matches)
        if min(totals) > 0 and max(totals) > request.limit:
            shared = _count_shared(node, request, phrase_query)
        answer["total"] = max(sum(totals) - shared, *totals)
    return answer


def _count_shared(node: RequestTarget, request: FindRequest, phrase_query: str) -> int:
    """Count the records that match both readings. The other words of `phrase_query` are among the request's."""
    words = join_query(split_query(request.words)[0], split_query(phrase_query)[1])
    return send(node, _with_fields(request, words=words, partly=False, limit=1)).get("total", 0)


def _with_fields(request: FindRequest, **fields: str | int) -> FindRequest:
    return FindRequest.parse({**request.fields(), **fields})
