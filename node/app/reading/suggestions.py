"""Suggest the nearest match for a mistyped selector, code or id."""

import re
from collections.abc import Mapping
from difflib import get_close_matches
from typing import Final

from keys.errors import LocalError, UsageError
from keys.translatable import translatable
from ledger.search.language.gazetteer import (
    region_codes,
    region_name,
    region_of,
    substance_codes,
    substance_name,
    substance_of,
)
from ledger.search.query import NAMES, PLAIN_WORD_PREFIXES
from node.api.calls.members import UnitsRequest
from node.api.calls.search import FindRequest
from node.api.request import send
from node.client import Node
from node.text.i18n import language
from protocol.schema import type_names

_SELECTOR: Final = re.compile(r'(?<!\S)([^\W\d_]{2,}):("[^"]*"|[^\s"]+)')
_STATUSES: Final = (
    "open",
    "suspended",
    "closed",
    "undelivered",
    "acknowledged",
    "delayed",
    "replied",
    "refused",
    "overdue",
    "answered",
    "unanswered",
    "unacknowledged",
    "pending",
    "disputed",
    "uncertified",
    "void",
)
_SIMILARITY_MIN: Final = 0.6  # high enough that a web address is not taken for a mistyped selector
_RECENT_RECORDS_MAX: Final = 1000


def refuse_unknown(node: Node, words: str) -> None:
    """After an empty search, raise UsageError with suggestions if a selector or its value is unknown."""
    for typed_name, typed_values in _SELECTOR.findall(words):
        name = typed_name.casefold()
        if name in NAMES or name in PLAIN_WORD_PREFIXES:
            _check_values(name, typed_values.strip('"').split(","), _load_choices(node, name))
        elif similar := get_close_matches(name, NAMES, 1, _SIMILARITY_MIN):
            raise UsageError(
                "there is no search filter {name}; the nearest is {near}", name=f"{name}:", near=f"{similar[0]}:"
            )


def _check_values(name: str, values: list[str], choices: Mapping[str, str]) -> None:
    """Raise UsageError with the nearest choices if the selector `name` has fixed choices and a value is none."""
    for value in filter(None, values if choices else ()):
        if not _is_valid(name, value, choices):
            folded = value.casefold()
            similar = get_close_matches(folded, choices, 3, _SIMILARITY_MIN)
            similar = similar or get_close_matches(folded, choices, 1, 0.0)
            raise UsageError(
                "unknown value {name}:{value}; the nearest is {name}:{near}",
                name=name,
                value=value,
                near=", ".join(dict.fromkeys(choices[spelling] for spelling in similar)),
            )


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


def _load_choices(node: Node, name: str) -> Mapping[str, str]:
    """Map each way to type a selector's value to its code. The map is empty if the selector takes any value."""
    match name:
        case "type":
            return {type_name: type_name for type_name in type_names()}
        case "status":
            return {status: status for status in _STATUSES}
        case "region":
            return {key.casefold(): code for code in region_codes() for key in (code, region_name(code, language()))}
        case "substance":
            return {
                key.casefold(): code for code in substance_codes() for key in (code, substance_name(code, language()))
            }
        case "unit":
            return {row["unit"]: row["unit"] for row in send(node, UnitsRequest())}
        case "agency":
            return {agency: agency for row in send(node, UnitsRequest()) for agency in row["agencies"]}
        case _:
            return {}


def _is_valid(name: str, value: str, choices: Mapping[str, str]) -> bool:
    """Return whether the selector `name` accepts a value. A type may be abbreviated."""
    if name == "type":
        return any(choice.startswith(value.casefold()) for choice in choices)
    find_code = {"region": region_of, "substance": substance_of}.get(name)
    return value.casefold() in choices or (find_code is not None and find_code(value) is not None)
