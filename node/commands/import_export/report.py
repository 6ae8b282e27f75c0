"""`hamkor report`: the paper on a period's seizures, to print and sign."""

import re
import shlex
import sys
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any, Final

from keys.errors import LocalError, UsageError
from keys.files import written_file
from ledger.records.field_values import names
from ledger.records.handling import strictest
from ledger.search.gazetteer import centroid, region_codes, region_name, region_of, substance_name, substance_of
from ledger.search.periods import period
from ledger.search.query import parse_query, split_query, with_period
from node.cli.arguments import Parser, add_own_key, add_why, at_terminal, list_of, runs
from node.client import Node
from node.clock import wall_ms
from node.i18n import _, language
from node.pages.report import render_report
from node.pages.report_paper import nothing_fits, paper_lines, render_paper
from node.record_state import message, state_word
from node.render import alarm, fit, masked_text, note, print_json, say, when
from node.requests.arguments import COUNTED_MAX
from node.session import Session
from node.session.answers import agency_titles, answer_map, answer_rows, open_reading
from node.session.files import check_target, numbered_paths
from node.session.freshness import tell_freshness
from node.session.officer_files import officer_of
from node.session.prompt import line
from node.session.purpose import tell_masked
from node.values import gist, label, type_label
from protocol.codec import Value
from protocol.schema import happened

COUNTED_BY: Final = ("region", "substance", "month", "agency")
_REPORT_ROWS_MAX: Final = 1000
_TOLD_CHARS_MAX: Final = 600


def declare(parser: Parser) -> None:
    """The arguments of `report`."""
    runs(parser, report, _("hamkor report last month"))
    text = _("a period, and words as for find; the annex lists seizures, or what type: names")
    list_of(parser, "words", str, "QUERY", nargs="*", text=text)
    parser.add_argument(
        "-o", "--output", type=Path, metavar="FILE", help=_("the page (default: one named after the day and hour)")
    )
    parser.add_argument("--sealed", action="store_true", help=_("include what is sealed; each sheet says for whom"))
    parser.add_argument("--full", action="store_true", help=_("the working page, with ids, conflicts and requests"))
    add_why(parser)
    add_own_key(parser)


def report(session: Session, *, words: list[str], output: Path | None, sealed: bool = False, full: bool = False) -> int:
    """`report`: one HTML file that needs nothing else."""
    is_new, output = output is None, output or _free_name()
    check_target(output)
    query = _ask_period() if not words and at_terminal() and not session.json else " ".join(words)
    content = gather_report(session, query, sealed=sealed, full=full)
    page = render_report(content, _, language()) if full else render_paper(content)
    mode = 0o600 if content["marked"] or content["sealed"] else 0o666
    try:
        with written_file(output, mode=mode, fresh=is_new) as file:
            file.write(page.encode())
    except OSError as error:
        raise LocalError("{file} cannot be written: {why}", file=output, why=error) from None
    if session.json:
        print_json({"file": str(output), "records": content["found"]})
        return 0
    is_paper_seen = sys.stdout.isatty() and not full
    say(
        "\n".join(paper_lines(content))
        if is_paper_seen
        else _("{file}: {count} records").format(file=output, count=content["found"])
    )
    tell_masked(content["masked"])
    if content["cut"]:
        note(content["cut"])
    if sys.stdout.isatty():
        say(_("Open it in a browser, and print it there with Ctrl-P:"))
        say(f"  xdg-open {shlex.quote(str(output))}")
    if warning := nothing_fits(content):
        alarm(warning)
        note(_("For all seizures of a period, type only: hamkor report"))
    tell_freshness(session)
    return 0


def _free_name() -> Path:
    stem = f"report-{when(wall_ms()).replace(' ', '-').replace(':', '')}"
    return next(path for path in numbered_paths(Path(stem), ".html") if not path.exists())


def _ask_period() -> str:
    """The words of a period, chosen or typed; "" for all time."""
    offered = (_("this month"), _("last month"), _("last week"), _("this year"), _("all time"))
    note(_("For which period? Type a number, or say it: December, 2025, from 1 to 15 March"))
    note("  " + "  ".join(f"{number} {words}" for number, words in enumerate(offered, 1)))
    numbered = {str(number): words for number, words in enumerate(offered, 1)}
    while True:
        try:
            typed = line("  [1] > ") or "1"
        except EOFError:
            raise UsageError(_("no text was given; nothing was done")) from None
        typed = numbered.get(typed, typed)
        if typed.casefold() == offered[-1]:
            return ""
        if days := period(typed, wall_ms()):
            return f"since:{days[0]} until:{days[1]}"
        note("  " + _("{text} is no period that is known here; try: 01.03.2026 - 15.03.2026").format(text=repr(typed)))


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
