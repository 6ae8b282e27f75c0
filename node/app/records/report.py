"""Collect the contents of the report on a period's seizures."""

import re
from collections.abc import Callable, Mapping
from typing import Any, Final

from ledger.records.field_values import names
from ledger.records.handling import strictest
from ledger.search.language.gazetteer import (
    centroid,
    region_codes,
    region_name,
    region_of,
    substance_name,
    substance_of,
)
from ledger.search.query import parse_query, split_query, with_period
from node.api.arguments import COUNTED_MAX
from node.app.core.officer_files import officer_of
from node.app.core.session import Session
from node.app.reading.reader import agency_titles, answer_map, answer_rows, open_reading
from node.client import Node
from node.system.clock import wall_ms
from node.text.formatting import fit, masked_text
from node.text.i18n import _, language
from node.text.labels import gist, label, type_label
from node.text.record_state import message, state_word
from protocol.codec import Value
from protocol.schema import happened

COUNTED_BY: Final = ("region", "substance", "month", "agency")
_REPORT_ROWS_MAX: Final = 1000
_TOLD_CHARS_MAX: Final = 600


def gather_report(session: Session, words: str, *, sealed: bool, full: bool) -> dict[str, Any]:
    """What the pages show. sealed: with sealed records. full: with all that only the working page shows."""
    words = with_period(words, wall_ms())
    scope: dict[str, Value] = session.purpose() | ({} if sealed else {"plain": True})
    with open_reading(session) as node:
        status, titles = answer_map(node.ask("status")), agency_titles(node)
        listed = answer_map(node.ask("find", words=words or "since:1970", limit=_REPORT_ROWS_MAX, total=True, **scope))
        counted: dict[str, Any] = {
            by: node.ask("stats", words=words, by=by, twins=by == "region", **scope) for by in COUNTED_BY
        }
        conflicts = answer_rows(node.ask("conflicts", **scope)) if full else []
        requests = answer_rows(answer_map(node.ask("requests", due=True, **scope))["rows"]) if full else []
        doubles = {"repeated": [], "alike": [], "compared": 0} | counted["region"]  # an older node has none of them
        every, repeated = answer_rows(listed["hits"]), set(doubles["repeated"])
        found = len(every) if full else sum(_counts(hit) and hit["id"] not in repeated for hit in every)
        if not full and not parse_query(words, wall_ms()).types:
            listed = _seizures_among(listed, node, words, scope)
            every = answer_rows(listed["hits"])
        hits = every if full else [hit for hit in every if _counts(hit) and hit["id"] not in repeated]
        seconds = tuple(row["report"] for row in doubles.get("uncounted", ()))
        quoted = hits + [hit for hit in every if hit["id"].startswith(seconds)]  # their marks apply to the paper, too
        readers = {hit["id"]: _readers(node, hit["id"], titles) for hit in quoted if hit.get("sealed")}
    content = _report(words, status, hits, counted, conflicts, requests)
    pairs = [*doubles["possibly"], *doubles["alike"]]
    doubtful = tuple(short for pair in pairs for short in pair)
    for row in content["records"]:
        row["readers"], row["doubtful"] = readers.get(row["id"], ""), row["id"].startswith(doubtful)
        row["agency_name"] = titles.get(row["agency"], row["agency"])
    for row in content["agencies"]:
        row["name"] = titles.get(row["agency"], row["agency"])
    for name in ("not_searched", "marked_left_out"):
        content[name] = max(int(str(answer.get(name) or 0)) for answer in (listed, *counted.values()))
    shown = [row for row in (*quoted, *conflicts, *requests) if not row.get("masked")]
    total, query = int(str(listed.get("total", len(every)))), parse_query(words, wall_ms())
    cut = _("The list has the newest {shown} of {total} records. The figures count all.")
    cut = cut.format(shown=len(every), total=f"{total}{'+' * (total >= COUNTED_MAX)}") if total > len(every) else ""
    officer = officer_of(session)
    return content | {
        "marked": strictest(*(row["marked"] for row in shown)),
        "masked": [hit for hit in every if hit.get("masked")],
        "sealed": any(row.get("sealed") for row in shown) or (sealed and bool(cut)),
        "with_sealed": sealed,
        "readers": _common_readers(set(readers.values()), cut=bool(cut)),
        "records_total": total,
        "cut": cut,
        "found": found,
        "since_ms": query.since_ms,
        "until_ms": query.until_ms,
        "selection": _selection(words, titles),
        "maker": f"{officer[1].name}, {titles.get(officer[1].agency, officer[1].agency)}" if officer else "",
        "double": {"same": len(repeated), "possibly": len(pairs), "compared": doubles["compared"]}
        | {name: doubles[name] for name in ("uncounted", "uncompared") if doubles.get(name)},
    }


def _seizures_among(listed: dict[str, Value], node: Node, words: str, scope: Mapping[str, Value]) -> dict[str, Value]:
    """A search's answer without other records. If it was cut, these may have pushed seizures out: it is asked again."""
    hits = answer_rows(listed["hits"])
    if int(str(listed.get("total", len(hits)))) > len(hits):
        return answer_map(node.ask("find", words=f"type:seizure {words}", limit=_REPORT_ROWS_MAX, total=True, **scope))
    seizures: list[Value] = [hit for hit in hits if hit["type"] == "seizure"]
    return listed | {"hits": seizures, "total": len(seizures)}


def _counts(hit: Mapping[str, Any]) -> bool:
    """Whether a record belongs on the paper. The figures, too, leave out what only sounds like the query."""
    return hit["status"] == "ok" and not any(hit.get(flaw) for flaw in ("retracted", "masked", "alike"))


def _readers(node: Node, record: str, titles: Mapping[str, Value]) -> str:
    """For whom a record is sealed."""
    compartment = answer_map(node.ask("show", prefix=record)).get("sealed")
    rows = answer_rows(compartment["readers"]) if isinstance(compartment, dict) else []
    names_ = [re.split("[/ ]", row["reader"], maxsplit=1) for row in rows]
    return "; ".join(", ".join([str(titles.get(agency, agency)), *rest]) for agency, *rest in names_) or "?"


def _common_readers(lists: set[str], *, cut: bool) -> str:
    """For whom the whole paper is. A reader of one record need not be a reader of the others."""
    return lists.pop() if len(lists) == 1 and not cut else _("those who may read every sealed record in it")


def _selection(words: str, titles: Mapping[str, Value]) -> str:
    """What a query asks for besides its period, with names in place of codes."""
    typed, selectors = split_query(words)
    parts = [f"«{' '.join(word for word, _phrase in typed)}»"] if typed else []
    named: dict[str, Callable[[str], str]] = {
        "type": type_label,
        "agency": lambda code: str(titles.get(code.casefold(), code)),
        "region": lambda name: region_name(region_of(name) or name, language()),
        "substance": lambda name: substance_name(substance_of(name) or name, language()),
    }
    for name, values in selectors:
        if name in named:
            parts.append(", ".join(map(named[name], values.split(","))))
        elif name not in ("since", "until"):
            parts.append(f"{label(name)} {values}")
    return "; ".join(parts)


def _report(
    words: str,
    status: Mapping[str, Value],
    hits: list[dict[str, Any]],
    counted: Mapping[str, Mapping[str, Value]],
    conflicts: list[dict[str, Any]],
    requests: list[dict[str, Any]],
) -> dict[str, Any]:
    """The content of the page."""
    by = {name: answer_rows(answer["rows"]) for name, answer in counted.items()}
    lang = language()
    regions = {row["key"]: row for row in by["region"]}
    node = status.get("node")
    return {
        "query": words,
        "made_ms": wall_ms(),
        "network": status["network"],
        "entries": status["entries"],
        "node": node.get("name", "") if isinstance(node, dict) else "",
        "not_heard": status.get("not_heard") or [],
        "records": [_report_row(hit) for hit in hits],
        "regions": {
            code: {
                "name": region_name(code, lang),
                "centroid": centroid(code),
                "count": regions.get(code, {}).get("count", 0),
                "mass_g": regions.get(code, {}).get("mass_g", "0"),
            }
            for code in region_codes()
        },
        "substances": [
            {"substance": row["key"], "name": substance_name(row["key"], lang), **row} for row in by["substance"]
        ],
        "months": [{"month": row["key"], **row} for row in by["month"]],
        "agencies": [{"agency": row["key"], **row} for row in by["agency"]],
        "conflicts": [
            {
                "id": row["id"],
                "short": row["short"],
                "type": row["type"],
                "field": field,
                "values": [
                    {"value": said.get("value"), "who": said["author"]["name"], "time_ms": said["time_ms"]}
                    for said in values
                ],
            }
            for row in conflicts
            for field, values in row["conflicts"].items()
        ],
        "requests": [
            {
                "id": row["id"],
                "short": row["short"],
                "question": masked_text(row) or row["question"],
                "from": row["author"]["unit"],
                "to": names(row["to"]),
                "urgency": row["urgency"],
                "due_ms": row["due_ms"] if row["due_ms"] != 2**53 else None,
                "state": "overdue"
                if row["late"]
                else next((unit["state"] for unit in row["units"] if unit["state"] not in ("replied", "refused")), ""),
            }
            for row in requests
        ],
    }


def _own_text(fields: Mapping[str, Value]) -> str:
    """A report's own text, shortened to fit the page."""
    parts = [str(fields[name]) for name in ("report_no", "synopsis", "narrative") if fields.get(name)]
    return fit(", ".join(parts), _TOLD_CHARS_MAX)


def _report_row(hit: dict[str, Any]) -> dict[str, Any]:
    fields = hit.get("fields") or {}
    text = message(hit) or gist(fields | {"place": ""}) or _own_text(fields)
    author = hit["author"]
    return {
        "id": hit["id"],
        "short": hit["short"],
        "type": hit["type"],
        "time_ms": hit["time_ms"],
        "time": happened(fields) or "",
        "region": region_name(str(fields.get("region") or ""), language()),
        "place": fields.get("place", ""),
        "agency": author["agency"],
        "unit": author["unit"],
        "author": author["name"],
        "summary": masked_text(hit) or text or hit.get("summary", ""),
        "conflicts": len(hit.get("conflicts") or {}),
        "state": state_word(hit),
        "status": hit["status"],
        "marked": "" if hit.get("masked") else hit["marked"],
        "sealed": bool(hit.get("sealed")),
    }
