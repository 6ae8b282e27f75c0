"""What a terminal is told before any table of figures."""

from node.app.reading.gaps import no_match_notice
from node.app.records.stats import StatsResult
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.client import Node
from node.system.clock import wall_ms
lazy from node.app.records.empty_answer import explain_empty_figures
lazy from node.text.queries import query_notice


def introduce_figures(session: TerminalSession, node: Node, outcome: StatsResult) -> bool:
    """Say how the words were read and what the figures lack. Return False, and say why, if there are none."""
    if outcome.query:
        print_notices([query_notice(outcome.query, wall_ms())])
    print_notices(outcome.gap_notices)
    if outcome.is_empty:
        print_notices([no_match_notice(node, outcome.query), *explain_empty_figures(session, node, outcome.query)])
    return not outcome.is_empty
