"""`hamkor find`: find records: words, selectors, places, times."""

import sys
from collections import Counter
from contextlib import redirect_stdout
from itertools import groupby
from typing import Any

from node.api.arguments import LIMIT_MAX
from node.api.incomplete import STATUS
from node.app.core.session import Session
from node.app.core.typed_text import text_of
from node.app.reading.freshness import tell_freshness
from node.app.reading.local_cleanup import note_subjects
from node.app.reading.reader import add_awaited, answer_map, answer_rows, fit_text, open_reading
from node.app.records.find import tell_unsearched, with_saved
from node.cli.commands.read.searches import save_search
from node.cli.parsing.arguments import Parser, add_own_key, add_text, add_why, runs
from node.cli.terminal.output import alarm, bold, hanging, height, note, print_json, say, say_lines, type_shown
from node.cli.terminal.row_lines import hit_line
from node.cli.views.gaps import tell_cut, tell_left_out, tell_masked, tell_missing, tell_nothing, tell_unread
from node.client import Node
from node.text.formatting import last_heard
from node.text.i18n import _
from node.text.record_state import is_alert_in_force, state_word


def declare(parser: Parser) -> None:
    """The arguments of `find`."""
    runs(
        parser,
        find,
        "hamkor find geroin type:seizure region:Surxondaryo since:2026-03 near:38.41,67.96,20 plate:01A777BC",
    )
    add_text(
        parser,
        "words",
        "QUERY",
        _(
            'words, "a phrase", @saved, and type: region: unit: agency: by: since: until: status: substance:'
            " tag: near:LAT,LON,KM plate: phone:"
        ),
    )
    parser.add_argument("--limit", type=int, default=20)
    parser.add_argument("--format", choices=("text", "json", "ids"), default="text")
    parser.add_argument("--save", metavar="NAME", help=_("keep the query, to be used as @NAME"))
    parser.add_argument(
        "--partly", action="store_true", help=_("also list what fits only some words, with --json or --format ids")
    )
    add_why(parser)
    add_own_key(parser)


def find(
    session: Session, *, words: list[str], limit: int, format_: str, save: str | None, partly: bool = False
) -> int:
    """`find`: exit 1 when nothing is known here, 9 when not all could be searched."""
    home = session.home
    query = with_saved(home, text_of(words, _("Plate, phone or name?")))
    if save:
        save_search(home, save, query)
    form = "json" if session.json else format_
    with open_reading(session) as node:
        asked = {"total": form != "json", "partly": partly or form == "text", **session.purpose()}
        answer = answer_map(node.ask("find", words=query, limit=limit, **asked))
        answer.pop("sealed", None)
        rows = answer_rows(answer["hits"])
        hits, near = [row for row in rows if "fits" not in row], [row for row in rows if "fits" in row]
        note_subjects(session, query, hits)
        add_awaited(session, node, answer)
        if form == "json":
            print_json(answer)
        elif form == "ids":
            for hit in rows:
                say(str(hit["id"]))
        elif hits:
            if sys.stdout.isatty():
                say_lines(hanging("", _heading(hits, answer.get("total", 0)), 2, bold))
            for hit in hits:
                hit_line(hit, query)
            tell_masked(hits)
            if len(hits) == limit and sys.stdout.isatty() and "type:" not in query:
                _say_older_alerts(session, node, query, {hit["id"] for hit in hits})
        else:
            _tell_no_hit(node, query, answer, near=bool(near))
    if near and form == "text":
        _say_near(near, limit if len(rows) >= limit else 0, to_stdout=partly or sys.stdout.isatty())
    if form != "json":
        tell_cut(len(hits), answer.get("total"))
        if rows and form == "text" and sys.stdout.isatty():
            _warn(rows, answer_rows(answer["not_heard"]))
        if not hits or answer.get("must_run") or answer.get("keys_awaited") or not sys.stdout.isatty():
            tell_unread(answer)
        tell_left_out(answer)
        tell_unsearched(answer)
        _say_last(session, rows if form == "text" else [])
    if answer.get("coming"):
        return STATUS
    return 0 if hits or (partly and near) else 1


def _say_last(session: Session, rows: list[dict[str, Any]]) -> None:
    """On a terminal: the next command, and whether the node is cut off. The answer is out by then."""
    if rows and sys.stdout.isatty():
        say(_("to read all of it: {command}").format(command=f"hamkor show {rows[0]['short']}"))
    tell_freshness(session)


def _say_older_alerts(session: Session, node: Node, query: str, shown: set[str]) -> None:
    """Alerts in force that the limit has cut off: a list without one would say that there is none."""
    answer = answer_map(node.ask("find", words=f"type:alert {query}", limit=LIMIT_MAX, **session.purpose()))
    older = [hit["short"] for hit in answer_rows(answer["hits"]) if hit["id"] not in shown and is_alert_in_force(hit)]
    if older:
        command = f"hamkor find type:alert {query}"
        alarm(_("ALERTS IN FORCE that are not shown: {count}; {command}").format(count=len(older), command=command))


def _tell_no_hit(node: Node, query: str, answer: dict[str, Any], *, near: bool) -> None:
    if ":" in query:
        from node.app.reading.suggestions import refuse_unknown  # not above: it is needed for selectors only

        refuse_unknown(node, query)
    if near:
        tell_missing(answer.get("not_heard"))
        alarm(_("NO EXACT MATCH. The nearest, best first:"))
    elif answer.get("keys_awaited"):
        note(_("nothing found in what was searched"))
        tell_missing(answer.get("not_heard"))
    else:
        tell_nothing(node, missing=answer.get("not_heard"))


def _say_near(rows: list[dict[str, Any]], cut_at: int, *, to_stdout: bool) -> None:
    """Records that fit some of the words, under those words. A program that reads the hits gets none of them."""
    with redirect_stdout(sys.stdout if to_stdout else sys.stderr):
        for text, group in groupby(rows, key=fit_text):
            say_lines(hanging("", text + ":", 2, bold))
            for row in group:
                hit_line(row, " ".join(row["fits"]))
    if cut_at:
        note(_("more may match in part: --limit {more}").format(more=min(cut_at * 5, 1000)))


def _heading(hits: list[dict[str, Any]], total: object) -> str:
    """What kinds of records were found: a question about a plate is no seizure."""
    kinds = Counter(f"{type_shown(hit)} {state_word(hit)}".strip() for hit in hits)
    listed = ", ".join(f"{kind}: {count}" if len(kinds) > 1 else kind for kind, count in kinds.items())
    is_cut = isinstance(total, int) and total > len(hits)
    count = _("{count} of {all}").format(count=len(hits), all=total) if is_cut else len(hits)
    if not is_cut and all(map(_is_over, hits)):
        return _("NO LONGER IN FORCE: {count} ({kinds})").format(count=count, kinds=listed)
    return _("ON RECORD: {count} ({kinds})").format(count=count, kinds=listed)


def _is_over(hit: dict[str, Any]) -> bool:
    """Whether a hit is retracted, or an alert on which nobody is to act."""
    return bool(hit.get("retracted")) or (hit["type"] == "alert" and not is_alert_in_force(hit))


def _warn(hits: list[dict[str, Any]], silent: list[dict[str, Any]]) -> None:
    """Below the hits: alerts that may have scrolled away, and whose cancellation could not have come."""
    alerts = [*filter(is_alert_in_force, hits)]
    if alerts and 3 * len(hits) > height():
        alarm(_("ALERTS IN FORCE among these: {ids}").format(ids=", ".join(hit["short"] for hit in alerts)))
    for node in silent:
        if any(hit["author"]["unit"] == node["unit"] for hit in alerts):
            note(_("the alert may have changed since: {heard}").format(heard=last_heard(node)))
