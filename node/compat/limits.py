"""Limits that released versions had, and that programs may import. Nothing here obeys them any more."""

from node.api.arguments import LIMIT_MAX
from node.cli.terminal.output import note
from node.text.i18n import _

STEPS_MAX = 1000
HISTORY_MAX = 20_000
MATCHED_MAX = 1000
RECORDS_MAX = 10_000
ROWS_MAX = 1_000_000


def print_limit_notice(count: int, limit: int) -> None:
    """Say how to see more, if the list reached its limit."""
    if count >= limit:
        text = _("showing the newest {count}; for more: --limit {more}")
        note(text.format(count=count, more=min(limit * 5, LIMIT_MAX)))
