"""Looks up earlier records of the plates, phones and persons in a new record. The result is not stored."""

from collections.abc import Iterable, Mapping
from itertools import islice
from typing import Final

from ledger.search.selectors import phone_key
from node.i18n import _
from node.render import note, when
from node.session import Session
from node.session.answers import answer_map, answer_rows
from node.values import type_label
from protocol.codec import Value
from protocol.schema import happened

_NAMED: Final = {
    "plate": "plate", "vehicles": "plate", "msisdn": "phone", "phones": "phone", "suspects": "name", "names": "name",
}  # fmt: skip
_TELLING: Final = ("alert", "seizure")  # the types that are listed first
_UNITS_MAX: Final = 4  # that know of somebody, in a line
LOOKED_UP_MAX: Final = 100  # for one command


def known(session: Session, about: str, value: str) -> str:
    """Whether a plate, phone or person is known here, and to whom."""
    told = known_as(session, about, value)
    if not told:
        return _("{what}: not known here").format(what=value) if told is not None else ""
    return _("{what}: KNOWN: {told}").format(what=value, told=told)


def known_as(session: Session, about: str, value: str) -> str | None:
    """A summary of the records about a plate, phone or person: their types, dates and authors.

    None: nothing was asked.
    """
    if about == "name":
        words = " ".join(
            word for word in "".join(one if one.isalnum() else " " for one in value).split() if len(word) > 2
        )
    else:
        words = f"{about}:{phone_key(value) or value}" if about == "phone" else f"{about}:{value}"
    if not words:
        return None
    answer = answer_map(session.ask("find", words=words, limit=50, **session.purpose()))
    hits = answer_rows(answer["hits"])
    if not hits:
        return ""
    kinds: dict[str, list[str]] = {}
    for hit in hits:
        day = str(happened(hit["fields"] or {}) or when(hit["time_ms"]))[:10]
        kinds.setdefault(str(hit["type"]), []).append(day)
    listed = sorted(kinds.items(), key=lambda kind: (kind[0] not in _TELLING, kind[0]))
    message = _("{count} {type} {day}")
    records = ", ".join(message.format(count=len(days), type=type_label(name), day=max(days)) for name, days in listed)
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
