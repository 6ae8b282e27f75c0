"""Suggests the nearest match for a mistyped selector, code or id."""

import re
from collections.abc import Mapping
from difflib import get_close_matches
from typing import Final

from keys.errors import LocalError, UsageError
from ledger.search.language.gazetteer import (
    region_codes,
    region_name,
    region_of,
    substance_codes,
    substance_name,
    substance_of,
)
from ledger.search.query import NAMES
from node.client import Node
from node.text.i18n import language
from protocol.codec import Value
from protocol.schema import type_names

_SELECTOR: Final = re.compile(r'(?<!\S)([^\W\d_]{2,}):("[^"]*"|[^\s"]+)')
_WORDS: Final = ("name", "place", "text")  # what may stand before words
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
_ALIKE: Final = 0.6  # of letters, so that a web address is no selector
_IDS_MAX: Final = 1000  # of the newest records


def refuse_unknown(node: Node, words: str) -> None:
    """After an empty search, raise UsageError with suggestions if a selector or its value is unknown."""
    for typed, given in _SELECTOR.findall(words):
        name = typed.casefold()
        if name not in NAMES and name not in _WORDS:
            if near := get_close_matches(name, NAMES, 1, _ALIKE):
                raise UsageError(
                    "there is no selector {name}; the nearest is {near}", name=f"{name}:", near=f"{near[0]}:"
                )
            continue
        values = _known(node, name)
        for value in given.strip('"').split(",") if values else ():
            if value and not _is_known(name, value, values):
                folded = value.casefold()
                near = get_close_matches(folded, values, 3, _ALIKE) or get_close_matches(folded, values, 1, 0.0)
                raise UsageError(
                    "nothing is known of {name}:{value}; the nearest is {name}:{near}",
                    name=name,
                    value=value,
                    near=", ".join(dict.fromkeys(values[one] for one in near)),
                )


def nearest_ids(node: Node, digits: str) -> str:
    """The ids of recent records that are close to this prefix; "" if there are none."""
    answer = node.ask("find", words="since:1971", limit=_IDS_MAX)
    hits = answer.get("hits") if isinstance(answer, dict) else None
    ids = [hit["id"] for hit in hits if isinstance(hit, dict)] if isinstance(hits, list) else []
    begins = {str(one if isinstance(one, str) else bytes(one).hex())[: len(digits)]: None for one in ids}  # type: ignore[arg-type]
    return ", ".join(get_close_matches(digits, begins, 2, 0.7))


def no_such(node: Node, digits: str) -> LocalError:
    """The error for an id prefix that matches no entry."""
    near = nearest_ids(node, digits)
    if near:
        return LocalError("no entry here begins with {id}; the nearest is {near}", id=digits, near=near)
    return LocalError("no entry here begins with {id}; look for it with: hamkor find WORDS", id=digits)


def _known(node: Node, name: str) -> Mapping[str, str]:
    """Every value of a selector, as it may be typed, and as it is written; none where they are not to be listed."""
    match name:
        case "type":
            return {one: one for one in type_names()}
        case "status":
            return {one: one for one in _STATUSES}
        case "region":
            return {key.casefold(): code for code in region_codes() for key in (code, region_name(code, language()))}
        case "substance":
            return {
                key.casefold(): code for code in substance_codes() for key in (code, substance_name(code, language()))
            }
        case "unit" | "agency":
            rows = node.ask("units")
            found = [row for row in rows if isinstance(row, dict)] if isinstance(rows, list) else []
            if name == "unit":
                return {str(row["unit"]): str(row["unit"]) for row in found}
            return {str(one): str(one) for row in found for one in _list(row["agencies"])}
        case _:
            return {}


def _is_known(name: str, value: str, known: Mapping[str, str]) -> bool:
    if name == "type":
        return any(one.startswith(value.casefold()) for one in known)
    named = {"region": region_of, "substance": substance_of}.get(name)
    return value.casefold() in known or (named is not None and named(value) is not None)


def _list(value: Value) -> list[Value]:
    return value if isinstance(value, list) else []
