"""Lay out the handovers of cases for the news at a terminal."""

from node.app.news.case_handovers import CaseNews, WaitingCase
from node.cli.terminal.output import bold, hanging_lines, red
from node.text.case_handovers import describe_offer, describe_wait
from node.text.summaries import row_text, with_protections


def to_take_lines(waiting: WaitingCase) -> list[str]:
    case, transfer = waiting
    return [
        *_title_lines(waiting),
        *hanging_lines(" " * 6, describe_offer(transfer, case["reasons"]), 8),
        " " * 6 + bold(f"hamkor step {case['short']} takeover"),
    ]


def awaited_case_lines(waiting: WaitingCase) -> list[str]:
    return [*_title_lines(waiting), *hanging_lines(" " * 6, describe_wait(waiting.transfer), 8)]


def outcome_lines(outcome: CaseNews) -> list[str]:
    lines = _title_lines(outcome)
    for fact in outcome.facts:
        lines += hanging_lines(" " * 6, fact.text, 8, red if fact.is_alarm else str)
    return lines


def _title_lines(row: WaitingCase | CaseNews) -> list[str]:
    return hanging_lines("  " + bold(row.case["short"]) + "  ", with_protections(row.case, row_text(row.case)), 6)
