"""Prints what ends although nobody decided that."""

from collections.abc import Sequence

from node.app.news.endings import Ending
from node.cli.terminal.output import bold, red, terminal_width
from node.cli.views.news_lines import with_command_at_edge
from node.text.cut_list import cut_list
from node.text.formatting import fit
from node.text.i18n import _


def ending_lines(endings: Sequence[Ending], review_count: int, rows_max: int, more: str) -> list[str]:
    """Return the list under its title, and the count of the records to review. `more` is how to see all rows."""
    listed = cut_list(endings, rows_max, more)
    has_crossed = any(ending.is_crossed for ending in endings)
    title = _("Still wanted?") if has_crossed else _("ending by age")
    lines: list[str] = [bold(title)] if endings else []
    for ending in listed.rows:
        head = f"  {ending.short}  {ending.sentence}"
        lines.append(red(head) + "  " + fit(ending.what, max(terminal_width() - len(head) - 2, len(head))))
        lines.append(f"      {ending.renewing_command}  ·  {ending.ending_command}")
    lines += (f"  {line}" for line in listed.lines())
    if review_count:
        lines.append(with_command_at_edge(f"{_('to review')}: {review_count}", "hamkor review", 0))
    return lines
