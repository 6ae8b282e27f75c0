"""Suggest the nearest match for a mistyped id."""

from difflib import get_close_matches
from typing import Final

from keys.errors import LocalError
from keys.translatable import translatable
from node.api.calls.search import FindRequest
from node.api.request import send
from node.client import Node

_RECENT_RECORDS_MAX: Final = 1000


def nearest_ids(node: Node, digits: str) -> str:
    """List the id prefixes of recent records that are similar to `digits`; "" if there are none."""
    matches = send(node, FindRequest(words="since:1971", limit=_RECENT_RECORDS_MAX))["hits"]
    prefixes = dict.fromkeys(match["id"][: len(digits)] for match in matches)
    return ", ".join(get_close_matches(digits, prefixes, 2, 0.7))


def no_such(node: Node, digits: str) -> LocalError:
    """Return the error for an id prefix that matches no entry."""
    if similar_ids := nearest_ids(node, digits):
        return LocalError(
            "no entry on this node has an id that begins with {id}; the nearest is {near}", id=digits, near=similar_ids
        )
    return LocalError(
        "no entry on this node has an id that begins with {id}",
        hint=translatable("search for it with: hamkor find WORDS"),
        id=digits,
    )
