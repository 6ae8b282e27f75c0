"""`hamkor report`: one page to look at or print: map, timeline, tables."""

from collections.abc import Mapping
from pathlib import Path
from typing import Any, Final

from keys.errors import LocalError
from keys.files import written_file
from ledger.records.handling import strictest
from ledger.records.workflow import names
from ledger.search.gazetteer import centroid, region_codes, region_name, substance_name
from node.cli.arguments import Parser, add_why, list_of, runs
from node.clock import wall_ms
from node.i18n import _, language
from node.render import fit, masked_text, print_json, say, when
from node.session import Session
from node.session.answers import answer_map, answer_rows, open_reading
from node.session.files import check_target
from node.session.purpose import tell_masked
from node.values import gist
from protocol.codec import Value
from protocol.schema import happened

COUNTED_BY: Final = ("region", "substance", "month", "agency")
_REPORT_ROWS_MAX: Final = 1000
_TOLD_CHARS_MAX: Final = 600


def declare(parser: Parser) -> None:
    """The arguments of `report`."""
    runs(parser, report, "hamkor report since:2026 -o report.html")
    list_of(parser, "words", str, "QUERY", nargs="*")
    parser.add_argument(
        "-o", "--output", type=Path, metavar="FILE", help=_("the page (default: one named after the day and hour)")
    )
    add_why(parser)


# -- a page to look at --------------------------------------------------------------------------------


def report(session: Session, *, words: list[str], output: Path | None) -> int:
    """`report`: one HTML file that needs nothing else."""
    from node.pages.report import render_report

    output = output or Path(f"report-{when(wall_ms()).replace(' ', '-').replace(':', '')}.html")
    check_target(output)
    query = " ".join(words)
    with open_reading(session) as node:
        status, why = answer_map(node.ask("status")), session.purpose()
        found = answer_map(node.ask("find", words=query or "since:1970", limit=_REPORT_ROWS_MAX, **why))
        counted = {by: answer_map(node.ask("stats", words=query, by=by, **why)) for by in COUNTED_BY}
        conflicts = answer_rows(node.ask("conflicts", **why))
        requests = answer_rows(answer_map(node.ask("requests", due=True, **why))["rows"])
    hits = answer_rows(found["hits"])
    lacking = max(int(str(answer.get("not_searched") or 0)) for answer in (found, *counted.values()))
    left_out = max(int(str(answer.get("marked_left_out") or 0)) for answer in (found, *counted.values()))
    told = _report(query, status, hits, counted, conflicts, requests) | {"not_searched": lacking}
    shown = [row for row in (*hits, *conflicts, *requests) if not row.get("masked")]
    told |= {"marked": strictest(*(row["marked"] for row in shown)), "marked_left_out": left_out}
    told |= {"sealed": any(row.get("sealed") for row in shown)}
    page = render_report(told, _, language())
    try:
        with written_file(output, mode=0o600 if told["marked"] or told["sealed"] else 0o666) as file:
            file.write(page.encode())
    except OSError as error:
        raise LocalError("{file} cannot be written: {why}", file=output, why=error) from None
    if session.json:
        print_json({"file": str(output), "records": len(hits)})
    else:
        say(_("{file}: {count} records").format(file=output, count=len(hits)))
        tell_masked(hits)
    return 0


def _report(
    words: str, status: Mapping[str, Value], hits: list[dict[str, Any]], counted: Mapping[str, Mapping[str, Value]],
    conflicts: list[dict[str, Any]], requests: list[dict[str, Any]],
) -> dict[str, Any]:  # fmt: skip
    """The content of the page."""
    by = {name: answer_rows(answer["rows"]) for name, answer in counted.items()}
    lang = language()
    regions = {row["key"]: row for row in by["region"]}
    node = status.get("node")
    possibly = counted["region"]["possibly"]
    return {
        "query": words, "made_ms": wall_ms(), "network": status["network"], "entries": status["entries"],
        "node": node.get("name", "") if isinstance(node, dict) else "", "not_heard": status.get("not_heard") or [],
        "records": [_report_row(hit) for hit in hits], "records_total": len(hits) if words else status["records"],
        "regions": {
            code: {
                "name": region_name(code, lang), "centroid": centroid(code),
                "count": regions.get(code, {}).get("count", 0), "mass_g": regions.get(code, {}).get("mass_g", "0"),
            }
            for code in region_codes()
        },
        "substances": [
            {"substance": row["key"], "name": substance_name(row["key"], lang), **row} for row in by["substance"]
        ],
        "months": [{"month": row["key"], **row} for row in by["month"]],
        "agencies": [{"agency": row["key"], **row} for row in by["agency"]],
        "double": {"same": counted["region"]["same"], "possibly": len(possibly) if isinstance(possibly, list) else 0},
        "conflicts": [
            {
                "id": row["id"], "short": row["short"], "type": row["type"], "field": field,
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
                "id": row["id"], "short": row["short"], "question": masked_text(row) or row["question"],
                "from": row["author"]["unit"], "to": names(row["to"]), "urgency": row["urgency"],
                "due_ms": row["due_ms"] if row["due_ms"] != 2**53 else None,
                "state": "overdue" if row["late"] else next(
                    (unit["state"] for unit in row["units"] if unit["state"] not in ("replied", "refused")), ""
                ),
            }
            for row in requests
        ],
    }  # fmt: skip


def _own_text(fields: Mapping[str, Value]) -> str:
    """A report's own text, shortened to fit the page."""
    parts = [str(fields[name]) for name in ("report_no", "synopsis", "narrative") if fields.get(name)]
    return fit(", ".join(parts), _TOLD_CHARS_MAX)


def _report_row(hit: dict[str, Any]) -> dict[str, Any]:
    fields = hit.get("fields") or {}
    author = hit["author"]
    return {
        "id": hit["id"], "short": hit["short"], "type": hit["type"], "time_ms": hit["time_ms"],
        "time": happened(fields) or "", "region": region_name(str(fields.get("region") or ""), language()),
        "place": fields.get("place", ""), "agency": author["agency"], "unit": author["unit"], "author": author["name"],
        "summary": masked_text(hit) or gist(fields) or _own_text(fields) or hit.get("summary", ""),
        "conflicts": len(hit.get("conflicts") or {}),
        "status": "retracted" if hit.get("retracted") else hit["status"],
        "marked": "" if hit.get("masked") else hit["marked"], "sealed": bool(hit.get("sealed")),
    }  # fmt: skip
