"""Says in the reader's words how a query was read."""

from collections.abc import Mapping
from datetime import time

from ledger.search.language.gazetteer import region_name, region_of, substance_name, substance_of
from ledger.search.query import parse_query, split_query
from node.text.i18n import _, language
from node.text.labels import code_label, label, type_label
from node.text.notices import Notice
from protocol.zone import local, written


def query_notice(query: str, now_ms: int) -> Notice:
    """Say which period, filters and words an answer is for."""
    return Notice(_("searched for: {query}").format(query=describe_query(query, now_ms)))


def describe_query(query: str, now_ms: int) -> str:
    """Return a query's period, filters and words as a person would say them."""
    terms, filters = split_query(query)
    parsed = parse_query(query, now_ms)
    parts = []
    if parsed.since_ms is not None or parsed.until_ms is not None:
        first = "…" if parsed.since_ms is None else _format_bound(parsed.since_ms, parsed.since_ms)
        last = "…" if parsed.until_ms is None else _format_bound(parsed.until_ms, parsed.until_ms - 1)
        parts.append(first if first == last else f"{first} – {last}")
    values_by_name: dict[str, list[str]] = {}
    for name, values in filters:
        if name not in ("since", "until"):
            values_by_name.setdefault(name, []).append(describe_values(name, values))
    parts += [f"{label(name)}: {', '.join(values)}" for name, values in values_by_name.items()]
    if words := " ".join(word for word, _is_phrase in terms if word):
        parts.append(_("the words «{words}»").format(words=words))
    return "; ".join(parts) or _("all time")


def describe_values(name: str, values: str, agency_titles: Mapping[str, str] | None = None) -> str:
    """Return a filter's values, which are separated by commas, with names in place of codes."""
    if name not in ("type", "agency", "region", "substance", "status"):
        return values
    return ", ".join(_describe_value(name, value, agency_titles or {}) for value in values.split(","))


def _describe_value(name: str, value: str, agency_titles: Mapping[str, str]) -> str:
    match name:
        case "substance":
            return substance_name(substance_of(value) or value, language())
        case "region":
            return region_name(region_of(value) or value, language())
        case "agency":
            return agency_titles.get(value.casefold(), value)
        case _:
            return type_label(value) if name == "type" else code_label(name, value)


def _format_bound(bound_ms: int, inside_ms: int) -> str:
    """Return the time just inside a period's bound, or only its day if the bound is at midnight."""
    return written(inside_ms)[: 10 if local(bound_ms).time() == time() else 16]
