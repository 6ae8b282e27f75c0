"""How targets look on a terminal: in `hit`, `hits` and `news`."""

from node.app.hits.summaries import _Row, answer_lines, target_text
from node.cli.terminal.output import hanging, red
from node.text.i18n import _


def target_lines(row: _Row, now_ms: int) -> list[str]:
    """A target, what was answered, and who has asked about it."""
    head, askers, all_clear = target_text(row, now_ms)
    lines = [*hanging(f"  {row['id'][:7]}  ", head, 11), *answer_lines([row], now_ms, indent=6, briefly=True)]
    for asker in askers:
        lines += hanging(" " * 6, asker, 8, red)
    return lines + hanging(" " * 6, all_clear, 6) if all_clear else lines


def waiting_lines(group: _Row) -> list[str]:
    """Something that waits for a second person at the desk."""
    if not group["name"]:
        text = _("asks beyond a day's measure: {count} more").format(count=group["count"])
        return hanging(f"  {group['agency']}  ", text, 6)
    if group["silent"]:
        text = _("{name} wants to keep in silence: {what}")
    else:
        text = _("{name} asks beyond a day's measure: {count} more, such as {what}")
    text = text.format(name=group["name"], count=group["count"], what=", ".join(group["selectors"]))
    return hanging(f"  {group['ids'][0].hex()[:7]}  ", text + (f"; «{group['why']}»" if group["why"] else ""), 11)
