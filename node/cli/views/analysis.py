"""Prints the breakdowns and rankings of `hamkor stats`."""

from dataclasses import asdict, replace
from decimal import Decimal
from typing import Any

from keys.errors import UsageError
from ledger.search.analysed_values import SUBJECT_KINDS
from node.app.analysis.analysis_tables import describe_overlap, list_ranking_lines, list_tables
from node.app.analysis.breakdown import list_totals, load_counted_items
from node.app.analysis.groupings import read_groupings
from node.app.analysis.rankings import rank_subjects
from node.app.reading.gaps import no_match_notice
from node.app.reading.reader import open_reading
from node.cli.terminal.output import note, print_json, say_lines, table
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.cli.views.figures import introduce_figures
from node.cli.views.gaps import choose_limit, print_cut_notice
from node.system.clock import wall_ms
from node.text.cut_list import cut_by_option
from node.text.i18n import _
from node.text.mass_column import mass_column
from node.text.notices import Notice
from node.text.prompter import shows_codes
from node.text.queries import describe_query, query_notice
from protocol import list_limits


def print_analysis(
    session: TerminalSession, words: str, by: str, *, compare: bool, shared: bool, limit: int | None
) -> int:
    groupings = read_groupings(by)
    is_ranking = groupings[0] in SUBJECT_KINDS
    if compare if is_ranking else shared:
        raise UsageError("--shared is for plate, phone and person, and --compare is for all other figures")
    if is_ranking:
        return _print_ranking(session, words, groupings[0], shared=shared, limit=limit)
    with open_reading(session) as node:
        items = load_counted_items(session, node, words, groupings, compares=compare)
        figures = items.tabulate()
        listed = cut_by_option(figures.rows[: max(1, limit) if limit is not None else None], len(figures.rows))
        shown = replace(figures, rows=listed.rows)
        if session.json:
            totals = {
                "rows": list_totals(shown),
                "total": asdict(figures.tally().amounts),
                "query_before": items.query_before,
            }
            print_json(
                _with_decimals_as_text({**items.stats.describe_for_programs(), "by": ",".join(items.by), **totals})
            )
            return 0 if figures.rows else 1
        if not introduce_figures(session, node, items.stats) and not figures.rows:
            return 1
    if items.query_before:
        note(_("before: {amount}").format(amount=describe_query(items.query_before, wall_ms())))
    masses = (figures.tally(row.key).mass_g for row in figures.rows)
    tables = (
        list_tables(shown, lambda grams: grams, _("grams"))
        if shows_codes()
        else list_tables(shown, mass_column(masses), _("mass"))
    )
    for number, (head, *lines) in enumerate(tables if figures.rows else ()):
        say_lines([""] * number)
        table([*map(str, head)], lines, numbers_from=1)
    print_cut_notice(listed)
    print_notices([*map(Notice, describe_overlap(figures)), *items.stats.double_count_notices])
    return 0 if figures.rows else 1


def _print_ranking(session: TerminalSession, words: str, kind: str, *, shared: bool, limit: int | None) -> int:
    with open_reading(session) as node:
        rows_max = max(1, choose_limit(session, limit, list_limits.FIND_ROWS))
        ranking = rank_subjects(session, node, kind, words, shared=shared, limit=rows_max)
        listed = ranking.listed
        if session.json:
            rows = [row.describe_for_programs() for row in listed.rows]
            print_json({"by": kind, "query": ranking.query, "rows": rows, **listed.json_keys()})
        else:
            print_notices([query_notice(ranking.query, wall_ms())] if ranking.query else [])
            print_notices([] if listed.rows else [no_match_notice(node, ranking.query)])
    if listed.rows and not session.json:
        head, *lines = list_ranking_lines(ranking)
        table([*map(str, head)], lines)
        print_cut_notice(listed)
    print_notices(ranking.notices)
    return 0 if listed.rows else 1


def _with_decimals_as_text(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: _with_decimals_as_text(part) for key, part in value.items()}
    if isinstance(value, list):
        return [*map(_with_decimals_as_text, value)]
    return f"{value:f}" if isinstance(value, Decimal) else value
