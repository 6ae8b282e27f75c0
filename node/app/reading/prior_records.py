"""Looks up earlier records of the plates, phones and persons in a new record. The result is not stored."""

import re
from collections.abc import Iterable, Mapping, Sequence
from itertools import groupby, islice
from typing import Any, Final

from ledger.search.language.selectors import phone_key
from node.app.core.session import Session
from node.app.reading.reader import answer_map, answer_rows, fit_text
from node.cli.terminal.output import note
from node.text.i18n import _
from node.text.labels import type_label
from node.text.record_state import days_of, state_word
from protocol.codec import Value

_NAMED: Final = {
    "plate": "plate",
    "vehicles": "plate",
    "msisdn": "phone",
    "phones": "phone",
    "suspects": "name",
    "names": "name",
}
_TELLING: Final = ("alert", "seizure")  # the types that are listed first
_HITS_MAX: Final = 50
_GROUPS_MAX: Final = 3  # of records that fit the same words, in a line
_UNITS_MAX: Final = 4  # that know of somebody, in a line
LOOKED_UP_MAX: Final = 100  # for one command


def known(session: Session, about: str, value: str) -> str:
    """Whether a plate, phone or person is known here, and to whom."""
    hits = _look_up(session, about, value)
    if hits is None:
        return ""
    if any("fits" not in hit for hit in hits):
        return _("{what}: KNOWN: {told}").format(what=value, told=_summary(hits))
    if any(not hit["weak"] for hit in hits):
        return _("{what}: KNOWN IN PART: {told}").format(what=value, told=_summary(hits))
    return "; ".join(filter(None, (_("{what}: not known here").format(what=value), _summary(hits))))


def known_as(session: Session, about: str, value: str) -> str | None:
    """What records there are of a plate, phone or person, except those that share a single word with it.

    None: nothing was asked.
    """
    hits = _look_up(session, about, value)
    return None if hits is None else _summary([hit for hit in hits if not hit.get("weak")])


def _look_up(session: Session, about: str, value: str) -> list[dict[str, Any]] | None:
    """What `find` shows for it; None if there is nothing to look for."""
    if about == "name":
        words = re.sub('[":]', " ", value) if re.search(r"\w{3}", value) else ""
    else:
        words = f"{about}:{phone_key(value) or value}" if about == "phone" else f"{about}:{value}"
    if not words:
        return None
    answer = answer_map(session.ask("find", words=words, limit=_HITS_MAX, partly=True, **session.purpose()))
    hits = answer_rows(answer["hits"])
    cut = hits[-1].get("fits", []) if len(hits) >= _HITS_MAX else None
    return [hit | {"cut": hit.get("fits", []) == cut} for hit in hits if not hit.get("retracted")]


def _summary(hits: Sequence[Mapping[str, Any]]) -> str:
    """The records that fit all of it, then those that fit some words, the best first."""
    groups = [(words, list(group)) for words, group in groupby(hits, key=lambda hit: hit.get("fits"))]
    parts = [(f"{fit_text(group[0])}: " if words else "") + _counted(group) for words, group in groups[:_GROUPS_MAX]]
    return "; ".join([*parts, "…"] if groups[_GROUPS_MAX:] else parts)


def _counted(hits: Sequence[Mapping[str, Any]]) -> str:
    """How many records of which type, when, and who wrote them."""
    at_least = "+" if hits[0]["cut"] else ""
    kinds: dict[str, list[str]] = {}
    for hit in sorted(hits, key=lambda hit: (hit["type"] not in _TELLING, hit["type"])):
        kinds.setdefault(f"{type_label(hit['type'])} {state_word(hit)}".strip(), []).append(days_of(hit)[0])
    records = ", ".join(
        _("{count} {type} {day}").format(count=f"{len(days)}{at_least}", type=name, day=max(days))
        for name, days in kinds.items()
    )
    units = list(dict.fromkeys(str(hit["author"]["unit"] or hit["author"]["agency"] or "?") for hit in hits))
    more = ", …" if len(units) > _UNITS_MAX else ""
    return f"{records} ({', '.join(units[:_UNITS_MAX])}{more})"


def named_in(fields: Mapping[str, Value]) -> list[tuple[str, str]]:
    """("plate", "phone" or "name", value) for each value in such a field."""
    found = []
    for name, about in _NAMED.items():
        value = fields.get(name)
        for one in value if isinstance(value, list) else [value]:
            text = one.get("name") if isinstance(one, dict) else one
            if isinstance(text, str) and text:
                found.append((about, text))
    return found


def tell_known(session: Session, records: Iterable[Mapping[str, Value]], left: int = LOOKED_UP_MAX) -> int:
    """Say which of them are known here, before they are written; returns how many more may be looked up."""
    if session.json or not left:
        return left
    things = dict.fromkeys(thing for fields in records for thing in named_in(fields))
    for about, value in islice(things, left):
        if told := known_as(session, about, value):
            note(_("{what} is also known: {told}").format(what=value, told=told))
    return max(0, left - len(things))
